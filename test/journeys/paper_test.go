//go:build system && linux

package journeys_test

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"swath/test/harness"
)

// TestTableForAPaper tunes two methods by their validation accuracy, and recomputes the LaTeX table of their test accuracies. The script
// prints both under one name.
func TestTableForAPaper(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	script, err := os.ReadFile("testdata/paper.py")
	must(t, err)
	laptop.write("project/train.py", string(script))
	laptop.write("project/sweep.yaml", `name: paper
program: train.py
method: grid
metric: {name: val_acc, goal: maximize}
parameters:
  method: {values: ["[ours]", β-VAE], role: compare}
  lr: {values: [0.01, 0.1]}
  seed: {values: [1, 2, 3]}
`)
	run := laptop.ok("swath run sweep.yaml").WantStdout(t, "method=[ours]: test_val_acc")
	laptop.ok("swath status paper").WantStdout(t, "method=[ours]: test_val_acc", "(mean over seeds)", "train_loss")
	if strings.Contains(run.Err, "warning") {
		t.Errorf("the sweep has a warning:\n%s", run.Transcript())
	}
	checkPaperWinner(t, laptop, run)
	laptop.ok("swath plot paper --metric train_loss -o ~/loss.svg")
	laptop.ok("swath plot paper/best -o ~/winner.svg").WantStderr(t, "val_acc")
	table := laptop.ok("swath compare paper --metric test_val_acc --format latex").Out

	for _, want := range []struct {
		method, cell, lr string
		bold             bool
	}{{"[ours]", "{}[ours]", "0.01", true}, {"β-VAE", `\ensuremath{\beta}-VAE`, "0.1", false}} {
		var sum, squares float64
		for seed := 1; seed <= 3; seed++ {
			_, text, _ := strings.Cut(laptop.ok(fmt.Sprintf("python3 train.py --method '%s' --lr %s --seed %d", want.method, want.lr, seed)).Out, "test set\nval_acc: ")
			v, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
			must(t, err)
			sum, squares = sum+v, squares+v*v
		}
		const critical = 4.3027 // of Student's t with two degrees of freedom
		mean, half := sum/3, critical*math.Sqrt((squares-sum*sum/3)/2/3)
		row := regexp.MustCompile(regexp.QuoteMeta(want.cell) + ` & \$(\\mathbf\{)?([\d.]+) \\pm ([\d.]+).* lr=` + want.lr + ` &`).FindStringSubmatch(table)
		if row == nil {
			t.Fatalf("the table has no row for %s with lr=%s:\n%s", want.method, want.lr, table)
		}
		rounded := func(v float64) string { return strconv.FormatFloat(v, 'f', len(row[2])-len("0."), 64) }
		if row[2] != rounded(mean) || row[3] != rounded(half) || (row[1] != "") != want.bold {
			t.Errorf("%s should have %.5f ± %.5f, and bold: %t:\n%s", want.method, mean, half, want.bold, table)
		}
	}

	if _, err := exec.LookPath("pdflatex"); err == nil { // the cells above are checked either way
		laptop.write("project/paper.tex", `\documentclass{article}\usepackage{booktabs}\begin{document}`+"\n"+table+`\end{document}`)
		laptop.ok("pdflatex -halt-on-error -interaction=nonstopmode paper.tex").WantStdout(t, "Output written on paper.pdf")
	}
}

// checkPaperWinner compares the winner, its quoted line and its model with plain runs of the best configuration.
func checkPaperWinner(t *testing.T, laptop *machine, run harness.Outcome) {
	t.Helper()
	var index int
	var line, score, model string
	for _, r := range harness.ParseRows(t, laptop.ok("swath results paper --format jsonl")) {
		if r.Params["method"] != "[ours]" || r.Params["lr"] != 0.01 {
			continue
		}
		plain := laptop.ok(fmt.Sprint("python3 train.py --method '[ours]' --lr 0.01 --seed ", r.Params["seed"])).Out
		for _, m := range regexp.MustCompile(`Epoch .* val_acc: (\S+)`).FindAllStringSubmatch(plain, -1) {
			if m[1] > score { // they have the same number of digits
				index, line, score, model = r.Index, m[0], m[1], laptop.read("project/model.txt")
			}
		}
	}
	run.WantStdout(t, fmt.Sprint("best trial: ", index), "printed:    "+line)
	laptop.ok("swath explain paper/best").WantStdout(t, "> "+line)
	laptop.ok("swath checkpoints get paper/best --out ~/best")
	if got := laptop.read("best/model.txt"); got != model {
		t.Errorf("the best model is %q, want %q", got, model)
	}
}
