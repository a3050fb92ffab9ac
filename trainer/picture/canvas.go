// Package picture draws the pictures that trainers keep as artifacts: images of a data
// set, maps of numbers as colours, and short labels. It needs no font and no C.
//
// Vocabulary. A [Canvas] is a picture that is being drawn. Its unit is the pixel, and its origin the top left corner. [HeatColor]
// returns the colour of a number between 0 and 1.
//
// Rules. Drawing beyond the edge is cut off, and no input makes it fail. The same calls produce the same bytes.
package picture

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"os"
)

// Colours of labels and backgrounds.
var (
	White = color.RGBA{255, 255, 255, 255}
	Black = color.RGBA{0, 0, 0, 255}
	Grey  = color.RGBA{128, 128, 128, 255}
)

// Canvas is a picture being drawn.
type Canvas struct{ rgba *image.RGBA }

// New returns a white canvas.
func New(width, height int) *Canvas {
	c := &Canvas{image.NewRGBA(image.Rect(0, 0, width, height))}
	c.Fill(0, 0, width, height, White)
	return c
}

// Fill draws a rectangle.
func (c *Canvas) Fill(x, y, width, height int, colour color.RGBA) {
	draw.Draw(c.rgba, image.Rect(x, y, x+width, y+height), image.NewUniform(colour), image.Point{}, draw.Src)
}

// DrawImage draws an image of height × width pixels as side × side pixels of the canvas, each with the colour of the nearest
// pixel of the image. The image has one plane for each channel: one for grey, or red, green and blue.
func (c *Canvas) DrawImage(x, y, side int, planes []uint8, channels, height, width int) {
	plane := height * width
	for dy := range side {
		for dx := range side {
			at := dy*height/side*width + dx*width/side
			p := color.RGBA{A: 255}
			if channels == 1 {
				p.R, p.G, p.B = planes[at], planes[at], planes[at]
			} else {
				p.R, p.G, p.B = planes[at], planes[plane+at], planes[2*plane+at]
			}
			c.rgba.SetRGBA(x+dx, y+dy, p)
		}
	}
}

// DrawHeatmap draws rows × columns numbers between 0 and 1 as side × side pixels in the colours of [HeatColor].
func (c *Canvas) DrawHeatmap(x, y, side int, values []float32, rows, columns int) {
	for dy := range side {
		for dx := range side {
			c.rgba.SetRGBA(x+dx, y+dy, HeatColor(float64(values[dy*rows/side*columns+dx*columns/side])))
		}
	}
}

// viridis has colours at equal distances along the colour map viridis (van der Walt and Smith 2015).
var viridis = [...]color.RGBA{
	{68, 1, 84, 255}, {72, 40, 120, 255}, {62, 73, 137, 255}, {49, 104, 142, 255}, {38, 130, 142, 255},
	{31, 158, 137, 255}, {53, 183, 121, 255}, {110, 206, 88, 255}, {181, 222, 43, 255}, {253, 231, 37, 255},
}

// HeatColor returns the colour of a number, from dark blue at 0 to yellow at 1. Numbers beyond these ends have the colour of the
// nearer end, and NaN that of 0.
func HeatColor(v float64) color.RGBA {
	if !(v > 0) { // NaN too
		return viridis[0]
	}
	at := min(v, 1) * float64(len(viridis)-1)
	i := min(int(at), len(viridis)-2)
	share := at - float64(i)
	mix := func(a, b uint8) uint8 { return uint8(float64(a) + share*(float64(b)-float64(a)) + 0.5) }
	a, b := viridis[i], viridis[i+1]
	return color.RGBA{mix(a.R, b.R), mix(a.G, b.G), mix(a.B, b.B), 255}
}

// TextColor returns the colour, black or white, that is readable on a background.
func TextColor(background color.RGBA) color.RGBA {
	if 299*int(background.R)+587*int(background.G)+114*int(background.B) > 128*1000 {
		return Black
	}
	return White
}

// Save writes the picture as a PNG. It writes no temporary file, so a process that is killed meanwhile leaves none behind.
// It may leave a partial picture, which the next attempt draws again.
func (c *Canvas) Save(path string) error {
	var b bytes.Buffer
	if err := png.Encode(&b, c.rgba); err != nil {
		return fmt.Errorf("drawing %s: %w", path, err)
	}
	if err := os.WriteFile(path, b.Bytes(), 0o644); err != nil {
		return fmt.Errorf("saving an image: %w", errors.Join(err, os.RemoveAll(path)))
	}
	return nil
}
