package picture

import (
	"image/color"
	"strings"
)

// The size of a letter in pixels, and its width with the gap behind it.
const (
	letterWidth  = 5
	LetterHeight = 7
	advance      = letterWidth + 1
)

// TextWidth returns the width of a label in pixels.
func TextWidth(text string) int { return max(0, len(text)*advance-1) }

// DrawText draws a label in capitals, with its top left corner at x and y. A character that the font
// lacks is drawn as a box.
func (c *Canvas) DrawText(x, y int, text string, colour color.RGBA) {
	c.forEachTextPixel(text, func(along, down int) { c.rgba.SetRGBA(x+along, y+down, colour) })
}

// DrawVerticalText draws a label that reads upwards, with its lower left corner at x and y. The letters take
// LetterHeight pixels to the right of x.
func (c *Canvas) DrawVerticalText(x, y int, text string, colour color.RGBA) {
	c.forEachTextPixel(text, func(along, down int) { c.rgba.SetRGBA(x+down, y-along, colour) })
}

// forEachTextPixel calls dot for each pixel of a label, with the distances along the line and down from its
// top.
func (c *Canvas) forEachTextPixel(text string, dot func(along, down int)) {
	for i, ch := range []byte(strings.ToUpper(text)) {
		at := strings.IndexByte(alphabet, ch)
		for row := range LetterHeight {
			bits := fallbackGlyph[row]
			if at >= 0 {
				bits = font[at][row]
			}
			for col := range letterWidth {
				if bits[col] != ' ' {
					dot(i*advance+col, row)
				}
			}
		}
	}
}
