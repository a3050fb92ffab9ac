package smoke

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"swath/results/analysis"
	"swath/test/harness"
)

// scoredWinner is a winner in any JSON output.
type scoredWinner struct {
	BestTrial int64 `json:"best_trial"`
	Score     analysis.Score
}

// equals allows for the last bits of a sum, which depend on the order of the trials.
func (w scoredWinner) equals(other scoredWinner) bool {
	isSameKind := w.BestTrial == other.BestTrial && w.Score.Count == other.Score.Count && w.Score.Basis == other.Score.Basis && w.Score.Lost == other.Score.Lost
	return isSameKind && isSameNumber(w.Score.Value, other.Score.Value) && isSameNumber(w.Score.CI, other.Score.CI)
}

func isSameNumber(a, b analysis.NullFloat) bool {
	return cmp.Equal(float64(a), float64(b), cmpopts.EquateApprox(1e-10, 1e-12), cmpopts.EquateNaNs())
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
	browser, address := c.logIn(ui.AwaitStdout(`(http://\S+)`))
	api := address + "/api/sweeps/s"
	outputs := map[string][]scoredWinner{
		"status":      status.winners(),
		"compare":     decodeLines[struct{ Rows []scoredWinner }](c.t, compared)[0].Rows,
		"GET /best":   decodeLines[[]scoredWinner](c.t, c.get(browser, api+"/best"))[0],
		"GET /answer": decodeLines[scoredSummary](c.t, c.get(browser, api+"/answer"))[0].winners(),
	}
	for _, s := range decodeLines[struct{ Standings analysis.Standings }](c.t, c.get(browser, api+"/answer?labelled=true"))[0].Standings.Leaders {
		if s.Place == 0 {
			outputs["the leaderboard"] = append(outputs["the leaderboard"], scoredWinner{s.BestTrial, s.Score})
		}
	}
	if status.Parts != nil {
		outputs["the table of status"] = status.Table.Rows
	}
	type releasedRow struct{ Mean, CI analysis.NullFloat }
	releasedRows := decodeLines[struct{ Rows []releasedRow }](c.t, compared)[0].Rows
	for _, w := range winners {
		for what, got := range outputs {
			if !slices.ContainsFunc(got, w.equals) {
				c.t.Errorf("%s has %#v, want %#v", what, got, w)
			}
		}
		hasScore := func(r releasedRow) bool { return isSameNumber(r.Mean, w.Score.Value) && isSameNumber(r.CI, w.Score.CI) }
		if !slices.ContainsFunc(releasedRows, hasScore) {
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

// logIn opens the link of `swath ui` as a browser does. The link has a key, except on Linux, which recognizes the owner without one.
func (c *contest) logIn(link string) (browser *http.Client, address string) {
	address, key, hasKey := strings.Cut(link, "#key=")
	address = strings.TrimSuffix(address, "/")
	jar, _ := cookiejar.New(nil) // it cannot fail without options
	browser = &http.Client{Jar: jar}
	if !hasKey {
		return browser, address
	}
	r, err := browser.Post(address+"/api/login", "application/json", strings.NewReader(`{"key": "`+key+`"}`)) //nolint:noctx // of this test's own server
	if err != nil {
		c.t.Fatal(err)
	}
	_ = r.Body.Close() // a refusal fails the next request
	return browser, address
}

func (c *contest) get(browser *http.Client, url string) string {
	r, err := browser.Get(url) //nolint:noctx // of this test's own server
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
