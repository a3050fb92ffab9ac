package scrape

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestMessageAfterABarIsALineOfItsOwn(t *testing.T) {
	for name, message := range map[string]string{
		"a logger":     "03/04/2026 10:00:00 - INFO - train - epoch %d: val_loss: 0.%[1]d\n",
		"after spaces": "  [2026-03-04 10:00:00] epoch %d val_loss=0.%[1]d\n",
		"plain":        "Epoch %d: val_loss 0.%[1]d\n",
	} {
		var out strings.Builder
		for epoch := 1; epoch <= 3; epoch++ {
			fmt.Fprintf(&out, "\r %d0%%|#   | %[1]d/10 [00:05<00:20,  1.27s/it, lr=[0.1]]", epoch)
			if epoch == 3 { // a message on its own line belongs to the same curve
				out.WriteString("\n")
			}
			fmt.Fprintf(&out, message, epoch)
		}
		points, _, err := ReadAll([]Rule{{Name: "val_loss"}}, strings.NewReader(""), strings.NewReader(out.String()))
		var got []float64
		for _, p := range points {
			if !p.Partial {
				got = append(got, p.Value)
			}
		}
		if err != nil || !slices.Equal(got, []float64{0.1, 0.2, 0.3}) {
			t.Errorf("%s: the final values are %v, error %v", name, got, err)
		}
	}
	for _, line := range []string{" 10%|# | 1/10 [00:05<00:20, 1.27s/it] loss=0.3", " 10%|# | 1/10 [00:05<00:20, 1.27s/it], loss=0.3", " 10%|# | 1/10 [00:05<00:20]\x1b[A", "5%| ["} {
		if at := messageOffsetAfterBar([]byte(line)); at != 0 {
			t.Errorf("%q is split at %d", line, at)
		}
	}
}
