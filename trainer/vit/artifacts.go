package vit

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/trainer/data"
	"swath/trainer/picture"
)

// The names of the artifacts.
const (
	confusionCSV = "confusion-matrix.csv"
	confusionPNG = "confusion-matrix.png"
	attentionPNG = "attention-maps.png"
)

const (
	maxDrawnClasses = 500 // classes in the picture of a confusion matrix; the table has all
	attentionImages = 8
	attentionLayers = 12 // at most; evenly spread over the model's layers
	attentionSide   = 112
	margin          = 8
)

// writeArtifacts writes two artifacts into a directory. One is the confusion matrix of the test images, as a table and as a
// image, with a row for each true class and a column for each predicted class. The other is an image of the class
// token's attention on some test images.
func writeArtifacts(dir string, m *Model, d *data.Dataset, test *evaluation) error {
	if err := writeConfusion(filepath.Join(dir, confusionCSV), d.Classes, test.confusion); err != nil {
		return fmt.Errorf("writing the confusion matrix: %w", err)
	}
	if len(d.Classes) <= maxDrawnClasses {
		c := drawConfusion(d.Classes, test)
		if err := c.Save(filepath.Join(dir, confusionPNG)); err != nil {
			return err
		}
	}
	c, err := drawAttention(m, d)
	if err != nil {
		return fmt.Errorf("drawing attention: %w", err)
	}
	return c.Save(filepath.Join(dir, attentionPNG))
}

// className returns the name of a label. A model may have more labels than its dataset has classes.
func className(classes []string, label int) string {
	if label < len(classes) {
		return classes[label]
	}
	return "label " + strconv.Itoa(label)
}

// escapeForSpreadsheet keeps a spreadsheet from evaluating a class name such as +ve. It matches sweeps.EscapeForSpreadsheet, which trainers cannot import.
func escapeForSpreadsheet(name string) string {
	if _, err := strconv.ParseFloat(name, 64); err != nil && len(name) > 1 && strings.ContainsRune("=+-@\t\r", rune(name[0])) {
		return "'" + name
	}
	return name
}

// writeConfusion writes counts[true][predicted] with the names of the classes.
func writeConfusion(path string, classes []string, counts [][]int) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, f.Close()) }()
	w := csv.NewWriter(f)
	row := []string{"true \\ predicted"}
	for predicted := range counts[0] {
		row = append(row, escapeForSpreadsheet(className(classes, predicted)))
	}
	if err := w.Write(row); err != nil {
		return err
	}
	for label, predictions := range counts {
		row = append(row[:0], escapeForSpreadsheet(classes[label]))
		for _, n := range predictions {
			row = append(row, strconv.Itoa(n))
		}
		if err := w.Write(row); err != nil {
			return err
		}
	}
	w.Flush()
	return w.Error()
}

// drawConfusion draws a confusion matrix. The colour of a field is its share of the row, so that classes of different
// sizes are comparable. The number in the field is its count.
func drawConfusion(classes []string, test *evaluation) *picture.Canvas {
	n := len(classes)
	columns := n
	for predicted := n; predicted < len(test.confusion[0]); predicted++ {
		for _, row := range test.confusion {
			if row[predicted] > 0 { // labels without images are drawn only if the model predicted them
				columns = predicted + 1
			}
		}
	}
	columns = min(columns, maxDrawnClasses)
	cell := max(2, min(40, 1200/max(n, columns)))
	labelled := cell > picture.LetterHeight
	title := fmt.Sprintf("%d test images, accuracy %.1f %%", test.Images, 100*test.accuracy())
	const hint = "rows: true, columns: predicted"
	left, top := margin, 2*margin+2*(picture.LetterHeight+4)
	if labelled {
		widest := 0
		for label := range columns {
			widest = max(widest, picture.TextWidth(className(classes, label)))
		}
		left, top = left+widest+margin, top+widest
	}
	c := picture.New(max(left+columns*cell, picture.TextWidth(title)+margin, picture.TextWidth(hint)+margin)+margin, top+n*cell+margin)
	c.DrawText(margin, margin, title, picture.Black)
	c.DrawText(margin, margin+picture.LetterHeight+4, hint, picture.Grey)
	middle := (cell - picture.LetterHeight) / 2
	for label, row := range test.confusion {
		total := 0
		for _, count := range row {
			total += count
		}
		y := top + label*cell
		if labelled {
			c.DrawText(left-margin-picture.TextWidth(classes[label]), y+middle, classes[label], picture.Black)
		}
		for predicted, count := range row[:columns] {
			x := left + predicted*cell
			background := picture.HeatColor(float64(count) / float64(max(total, 1)))
			c.Fill(x, y, cell, cell, background)
			if text := strconv.Itoa(count); picture.TextWidth(text) < cell-1 {
				c.DrawText(x+(cell-picture.TextWidth(text))/2, y+middle, text, picture.TextColor(background))
			}
		}
	}
	if labelled {
		for predicted := range columns {
			c.DrawVerticalText(left+predicted*cell+middle, top-margin/2, className(classes, predicted), picture.Black)
		}
	}
	return c
}

// drawAttention draws test images of as many classes as there is room for. Beside each image are maps of the class
// token's attention to each patch, one for each layer. They show the mean over the heads, with colours scaled from 0 to
// the map's largest value.
func drawAttention(m *Model, d *data.Dataset) (*picture.Canvas, error) {
	c := &m.Config
	idx := d.AlternatingIndices(d.Test, min(attentionImages, c.BatchSize, d.Test.Len()))
	if err := m.EvalBatch().fill(d, d.Test, idx); err != nil {
		return nil, err
	}
	if _, err := m.Evaluate(); err != nil {
		return nil, err
	}
	predicted := m.predictions()
	layers := evenlySpacedIndices(len(m.eval.layers), attentionLayers)

	const lineHeight = picture.LetterHeight + 4
	const rowHeight = attentionSide + 2*lineHeight + margin
	title := "attention of the class token, mean of " + strconv.Itoa(c.Heads) + " heads"
	width := max(margin+(1+len(layers))*(attentionSide+margin), picture.TextWidth(title)+2*margin)
	const headerHeight = 3*margin + 2*lineHeight
	canvas := picture.New(width, headerHeight+len(idx)*rowHeight)
	canvas.DrawText(margin, margin, title, picture.Black)
	for i, l := range layers {
		canvas.DrawText(margin+(1+i)*(attentionSide+margin), 2*margin+lineHeight, fmt.Sprintf("layer %d", l+1), picture.Black)
	}
	patchesPerSide := c.ImageSize / c.PatchSize
	for k, image := range idx {
		y := headerHeight + k*rowHeight
		canvas.DrawImage(margin, y, attentionSide, d.Image(d.Test, image), d.Channels, d.Height, d.Width)
		canvas.DrawText(margin, y+attentionSide+3, className(d.Classes, d.Test.Labels[image]), picture.Black)
		canvas.DrawText(margin, y+attentionSide+3+lineHeight, "seen as "+className(d.Classes, predicted[k]), picture.Grey)
		for i, l := range layers {
			values := m.attentionMap(l, k)
			top := slices.Max(values)
			x := margin + (1+i)*(attentionSide+margin)
			canvas.DrawText(x, y+attentionSide+3, fmt.Sprintf("top %.1f %%", 100*top), picture.Grey)
			for j := range values {
				values[j] /= max(top, 1e-30)
			}
			canvas.DrawHeatmap(x, y, attentionSide, values, patchesPerSide, patchesPerSide)
		}
	}
	return canvas, nil
}

// evenlySpacedIndices returns at most limit of the numbers 0 to n-1, evenly spread. The last number is always among them.
func evenlySpacedIndices(n, limit int) []int {
	count := min(n, limit)
	var numbers []int
	for i := range count {
		numbers = append(numbers, (i+1)*n/count-1)
	}
	return numbers
}
