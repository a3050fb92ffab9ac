package plot

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"io"
	"math"
	"time"

	"codeberg.org/go-pdf/fpdf"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/vg"
)

// pdfCanvas draws a page of a PDF. It replaces the canvas of gonum/plot, which writes every letter as one byte, so that … and λ
// are wrong, and which embeds the whole font.
type pdfCanvas struct {
	doc             *fpdf.Fpdf
	width, height   vg.Length
	lineWidth       vg.Length       // the width of lines
	savedLineWidths []vg.Length     // the widths that Pop goes back to
	fonts           map[string]bool // that the document has
	images          int
}

func newPDF(width, height vg.Length) *pdfCanvas {
	c := &pdfCanvas{width: width, height: height, fonts: map[string]bool{}, doc: fpdf.NewCustom(&fpdf.InitType{
		UnitStr: "pt", Size: fpdf.SizeType{Wd: width.Points(), Ht: height.Points()},
	})}
	c.doc.SetCatalogSort(true)
	c.doc.SetCreationDate(epoch) // the same figure is the same file
	c.doc.SetModificationDate(epoch)
	c.doc.SetMargins(0, 0, 0)
	c.doc.SetAutoPageBreak(false, 0)
	c.doc.AddPage()
	vg.Initialize(c)
	return c
}

var epoch = time.Unix(0, 0).UTC()

// Size returns the width and the height of the page.
func (c *pdfCanvas) Size() (width, height vg.Length) { return c.width, c.height }

// toPDFCoordinates converts a point to coordinates that start at the upper edge.
func (c *pdfCanvas) toPDFCoordinates(p vg.Point) (x, y float64) {
	return p.X.Points(), (c.height - p.Y).Points()
}

// SetLineWidth is part of [vg.Canvas], as are the methods below.
func (c *pdfCanvas) SetLineWidth(width vg.Length) {
	c.lineWidth = width
	c.doc.SetLineWidth(width.Points())
}

func (c *pdfCanvas) SetLineDash(pattern []vg.Length, offset vg.Length) {
	dashes := make([]float64, len(pattern))
	for i, d := range pattern {
		dashes[i] = d.Points()
	}
	c.doc.SetDashPattern(dashes, offset.Points())
}

func (c *pdfCanvas) SetColor(clr color.Color) {
	if clr == nil {
		clr = color.Black
	}
	n := color.NRGBAModel.Convert(clr).(color.NRGBA)
	r := int(n.R)
	g := int(n.G)
	b := int(n.B)
	c.doc.SetFillColor(r, g, b)
	c.doc.SetDrawColor(r, g, b)
	c.doc.SetTextColor(r, g, b)
	c.doc.SetAlpha(float64(n.A)/255, "Normal")
}

func (c *pdfCanvas) Rotate(radians float64) {
	c.doc.TransformRotate(radians*180/math.Pi, 0, c.height.Points())
}

func (c *pdfCanvas) Translate(by vg.Point) { c.doc.TransformTranslate(by.X.Points(), -by.Y.Points()) }

func (c *pdfCanvas) Scale(x, y float64) { c.doc.TransformScale(100*x, 100*y, 0, c.height.Points()) }

func (c *pdfCanvas) Push() {
	c.savedLineWidths = append(c.savedLineWidths, c.lineWidth)
	c.doc.TransformBegin()
}

func (c *pdfCanvas) Pop() {
	c.doc.TransformEnd()
	last := len(c.savedLineWidths) - 1
	c.lineWidth, c.savedLineWidths = c.savedLineWidths[last], c.savedLineWidths[:last]
}

func (c *pdfCanvas) Stroke(path vg.Path) {
	if c.lineWidth > 0 {
		c.draw(path, "D")
	}
}

func (c *pdfCanvas) Fill(path vg.Path) { c.draw(path, "F") }

func (c *pdfCanvas) draw(path vg.Path, how string) {
	for _, part := range path {
		x, y := c.toPDFCoordinates(part.Pos)
		switch part.Type {
		case vg.MoveComp:
			c.doc.MoveTo(x, y)
		case vg.LineComp:
			c.doc.LineTo(x, y)
		case vg.ArcComp:
			r := part.Radius.Points()
			from := part.Start * 180 / math.Pi
			c.doc.ArcTo(x, y, r, r, 0, from, from+part.Angle*180/math.Pi)
		case vg.CurveComp:
			x0, y0 := c.toPDFCoordinates(part.Control[0])
			x1, y1 := c.toPDFCoordinates(part.Control[len(part.Control)-1])
			c.doc.CurveBezierCubicTo(x0, y0, x1, y1, x, y)
		case vg.CloseComp:
			c.doc.ClosePath()
		}
	}
	c.doc.DrawPath(how)
}

// FillString writes text that can be searched and copied. The file contains only the letters of the font that it uses. The font
// must have all letters of the text: fpdf panics otherwise.
func (c *pdfCanvas) FillString(face font.Face, at vg.Point, text string) {
	name := face.Name()
	if !c.fonts[name] {
		var source bytes.Buffer
		if _, err := face.Face.WriteSourceTo(nil, &source); err != nil {
			c.doc.SetError(err)
			return
		}
		c.doc.AddUTF8FontFromBytes(name, "", source.Bytes())
		c.fonts[name] = true
	}
	c.doc.SetFont(name, "", face.Font.Size.Points())
	x, y := c.toPDFCoordinates(at)
	c.doc.Text(x, y, text)
}

func (c *pdfCanvas) DrawImage(at vg.Rectangle, img image.Image) {
	var b bytes.Buffer
	if err := png.Encode(&b, img); err != nil {
		c.doc.SetError(err)
		return
	}
	c.images++
	name := fmt.Sprint(c.images)
	options := fpdf.ImageOptions{ImageType: "png"}
	c.doc.RegisterImageOptionsReader(name, options, &b)
	x, y := c.toPDFCoordinates(vg.Point{X: at.Min.X, Y: at.Max.Y})
	c.doc.ImageOptions(name, x, y, at.Size().X.Points(), at.Size().Y.Points(), false, options, 0, "")
}

// WriteTo writes the document.
func (c *pdfCanvas) WriteTo(w io.Writer) (int64, error) { return 0, c.doc.Output(w) }
