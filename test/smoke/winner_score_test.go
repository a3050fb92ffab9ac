package smoke

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/results/analysis"
	"swath/test/harness"
)

// scoredWinner is a winner in any JSON output.
type scoredWinner struct {
	BestTrial int64 `json:"best_trial"`
	Score     analysis.Score
}

// scoredSummary is a summary in JSON.
type scoredSummary struct {
	Score    analysis.Score
	Settings []scoredWinner
	Parts    []scoredSummary
	Table    struct{ Rows []scoredWinner }
}

func (s scoredSummary) winners() (list []scoredWinner) {
	for _, part := range s.Parts {
		list = append(list, part.winners()...)
	}
	if s.Parts == nil && len(s.Settings) > 0 {
		return []scoredWinner{{s.Settings[0].BestTrial, s.Score}}
	}
	return list
}

// checkScores checks that all outputs give each winner the value, the interval and the count that `swath best --json` does.
func (c *contest) checkScores(printed string) {
	best := c.swath("best", "s", "--json")
	if c.twoGoals || best.Code != 0 {
		return
	}
	winners := decodeLines[scoredWinner](c.t, best.Out)
	status := decodeLines[struct{ Answer scoredSummary }](c.t, c.swath("status", "s", "--json").Want(c.t, 0).Out)[0].Answer
	compared := c.swath("compare", "s", "--metric", "acc", "--json").Want(c.t, 0).Out
	ui := harness.Start(c.t, "ui", "--no-browser", "--home", filepath.Join(c.dir, "home"), "--http", "127.0.0.1:0")
	defer ui.Stop()
	api := strings.TrimSuffix(ui.AwaitStdout(`(http://\S+)`), "/") + "/api/sweeps/s"
	outputs := map[string][]scoredWinner{
		"status":      status.winners(),
		"compare":     decodeLines[struct{ Rows []scoredWinner }](c.t, compared)[0].Rows,
		"GET /best":   decodeLines[[]scoredWinner](c.t, c.get(api+"/best"))[0],
		"GET /answer": decodeLines[scoredSummary](c.t, c.get(api+"/answer"))[0].winners(),
	}
	if status.Parts != nil {
		outputs["the table of status"] = status.Table.Rows
	}
	type releasedRow struct{ Mean, CI analysis.NullFloat }
	releasedRows := decodeLines[struct{ Rows []releasedRow }](c.t, compared)[0].Rows
	for _, w := range winners {
		for what, got := range outputs {
			if !slices.Contains(got, w) {
				c.t.Errorf("%s has %#v, want %#v", what, got, w)
			}
		}
		if !slices.Contains(releasedRows, releasedRow{w.Score.Value, w.Score.CI}) {
			c.t.Errorf("the rows of compare have %v, want %v", releasedRows, w.Score)
		}
	}

	texts := map[string]string{"swath best": c.swath("best", "s").Out}
	if status.Parts == nil { // a table of parts rounds all its rows alike
		file := filepath.Join(c.dir, "report.md")
		c.swath("report", "s", "-o", file).Want(c.t, 0)
		report, _ := os.ReadFile(file)
		texts["the report"], texts["status"], texts["the final report"] = string(report), c.swath("status", "s").Out, printed
	}
	for what, text := range texts {
		text = strings.Join(strings.Fields(text), " ")
		for _, w := range winners {
			want := "acc " + w.Score.String()
			if what == "the final report" && w.Score.Count == 1 { // it has no line for a mean, but one for the trial
				want = "acc " + analysis.Score{Value: w.Score.Value}.String()
			}
			if count := fmt.Sprintf("mean of %d ", w.Score.Count); !strings.Contains(text, want) || (w.Score.Count > 1 && !strings.Contains(text, count)) {
				c.t.Errorf("%s does not state %s, the %s: %s", what, want, w.Score.DescribeSample(), text)
			}
		}
	}
}

func (c *contest) get(url string) string {
	r, err := http.Get(url) //nolint:noctx // of this test's own server
	if err != nil {
		c.t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }() // it was read
	body, err := io.ReadAll(r.Body)
	if err != nil || r.StatusCode != http.StatusOK {
		c.t.Fatalf("%s: %s, %v: %s", url, r.Status, err, body)
	}
	return string(body)
}
