package plot

import (
	"image"
	"regexp"
	"strings"
	"testing"
)

func TestImageLabelsAreComplete(t *testing.T) {
	labels := []string{"learning_rate=0.0002", "model.discriminator.initial_learning_rate=1.5e-05\nwidth=64", "data=" + strings.Repeat("é", 60) + "2"}
	pixel := image.NewGray(image.Rect(0, 0, 1, 1))
	for name, figure := range map[string]Images{
		"rows":    {Rows: labels, Cells: [][]image.Image{{pixel}, {pixel}, {pixel}}},
		"columns": {Columns: labels, Cells: [][]image.Image{{pixel, pixel}, {pixel}}},
	} {
		var svg strings.Builder
		if _, err := Write(&svg, figure, "svg", Column); err != nil {
			t.Fatal(err)
		}
		var lines []string
		for _, match := range regexp.MustCompile(`>([^<>]+)</text>`).FindAllStringSubmatch(svg.String(), -1) {
			lines = append(lines, match[1])
		}
		if want := strings.ReplaceAll(strings.Join(labels, ""), "\n", ""); strings.Join(lines, "") != want {
			t.Errorf("%s: the lines are %q, want all of %q", name, lines, labels)
		}
		for _, number := range []string{"0.0002", "1.5e-05"} {
			if !strings.Contains(strings.Join(lines, "\n"), number) {
				t.Errorf("%s: the lines are %q, want %s in one of them", name, lines, number)
			}
		}
	}
}
