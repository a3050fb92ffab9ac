package scrape_test

import (
	"fmt"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestLinesAboutClassesDoNotCutACurve(t *testing.T) {
	const list = "class 0: 12 of 20\nclass 1: 12 of 20\nclass 2: 9 of 20\n"
	for name, epoch := range map[string]string{
		"a list":                      "Epoch $N val_acc: $V\n" + list,
		"a list before the value":     "Epoch $N\n" + list + "val_acc: $V\n",
		"a list without steps":        "val_acc: $V\n" + list,
		"one class":                   "Epoch $N val_acc: $V\nclass 1: 12 of 20\n",
		"steps":                       "step $N val_acc: $V\nclass 1: 12 of 20\n",
		"an epoch on its own line":    "Epoch $N\nval_acc: $V\nclass 1: 12 of 20\n",
		"titles":                      "Epoch $N val_acc: $V\nClass 0\nval_acc: 0.99\nClass 1\nval_acc: 0.1\n",
		"titles above the same epoch": "Epoch $N val_acc: $V\nClass 0\nEpoch $N val_acc: 0.99\n",
		"titles with numbers":         "Epoch $N val_acc: $V\nClass 0: 20 samples\nval_acc: 0.99\nClass 1: 9 samples\nval_acc: 0.1\n",
	} {
		var epochs []string
		for i, value := range []string{"0.7", "0.9", "0.8"} {
			epochs = append(epochs, strings.NewReplacer("$N", fmt.Sprint(i+1), "$V", value).Replace(epoch))
		}
		const want = "1:0.7 2:0.9 3:0.8"
		rules := [][]sweeps.MetricRule{{{Name: "val_acc"}}}
		for _, title := range []string{"", "Fold 1\n"} {
			if title != "" && !strings.Contains(epoch, "$N") {
				continue
			}
			printed := title + strings.Join(epochs, "")
			if got := curveOf(t, rules, true, printed); got != want {
				t.Errorf("%s, title %q: the curve is %s, want %s", name, title, got, want)
			}
			if got := curveOf(t, rules, false, title+epochs[0], epochs[1]+epochs[2]); got != want {
				t.Errorf("%s, title %q: the resumed curve is %s, want %s", name, title, got, want)
			}
		}
	}
}
