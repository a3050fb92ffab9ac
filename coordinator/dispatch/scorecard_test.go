package dispatch

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
)

// The scorecard runs unattended sweeps (scorenight_test.go) through misfortunes whose truth is known (scoremisfortunes_test.go), on several
// shapes of cluster. It knows nothing of the rules for failures, so it can compare two versions of them.

const (
	goldenSeeds  = 60
	checkedSeeds = 2 // the invariants are checked only for the first seeds, because that is slow

	scorecardFile = "testdata/scorecard.golden"
	scorecardPage = "../../docs/error-rates.md"
)

var (
	scoreSeeds = flag.Uint64("score.seeds", testutil.Rounds[uint64](1, goldenSeeds), "sweeps for each cell of the scorecard")
	scoreFile  = flag.String("score.file", "", "a file for the cells of the scorecard, as tab-separated values")
)

// score is the result of one night, or the sum of several.
type score struct {
	finished    float64 // the share of the valid configurations
	waste       float64 // the slot time of repeated attempts that did not finish, over that of the ideal sweep
	makespan    float64 // over the ideal; only of sweeps that ended
	stopHours   float64 // from the start of the outage, or else of the sweep, until it stops
	failedHours float64 // the slot time of failed attempts
	misled      float64 // proposals of a search while a valid configuration counted as a bad result
	honestStops float64 // attempts that were stopped, although they neither hung nor were pruned

	// These count nights. A sweep has hung if it has neither ended nor paused. Blame counts only if it hits a healthy worker or GPU.
	nights, ended, paused, hung, blamed, missedRestart float64
}

func (s *score) add(other score) {
	s.finished += other.finished
	s.waste += other.waste
	s.makespan += other.makespan
	s.stopHours += other.stopHours
	s.failedHours += other.failedHours
	s.misled += other.misled
	s.honestStops += other.honestStops
	s.nights += other.nights
	s.ended += other.ended
	s.paused += other.paused
	s.hung += other.hung
	s.blamed += other.blamed
	s.missedRestart += other.missedRestart
}

// scoreCell has the nights of one misfortune on one shape.
type scoreCell struct {
	misfortune
	shape clusterShape
	score
}

func (c scoreCell) mean(sum float64) float64 { return sum / c.nights }

func (c scoreCell) percent(sum float64) float64 { return 100 * sum / c.nights }

func (c scoreCell) meanMakespan() float64 { return c.makespan / max(c.ended, 1) }

// canFinish reports whether a good policy for failures could finish the valid trials.
func (c scoreCell) canFinish() bool { return c.kind != kindHang && !c.kind.isHopeless() }

// isBasic reports whether the cell can finish, and has no GPUs, pruner or restart.
func (c scoreCell) isBasic() bool {
	return c.canFinish() && !c.shape.hasGPUs && !c.shape.hasPruner && !c.restarts
}

func TestScorecard(t *testing.T) {
	testutil.Slow(t)
	rows := misfortunes()
	cellsByRow := make([][]scoreCell, len(rows))
	t.Run("rows", func(t *testing.T) {
		for i, m := range rows {
			t.Run(m.name, func(t *testing.T) {
				t.Parallel()
				cellsByRow[i] = scoreRow(t, m)
			})
		}
	})
	cells := slices.Concat(cellsByRow...)
	if *scoreFile != "" {
		if err := os.WriteFile(*scoreFile, []byte(formatScoreValues(cells)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	hasAllRows := !slices.ContainsFunc(cellsByRow, func(row []scoreCell) bool { return row == nil })
	if *scoreSeeds == goldenSeeds && hasAllRows {
		testutil.Golden(t, scorecardFile, formatScorecard(cells))
	} else if testing.Verbose() {
		t.Log("\n" + formatScorecard(cells))
	}
}

func scoreRow(t *testing.T, m misfortune) (cells []scoreCell) {
	for _, shape := range clusterShapes {
		if m.kind == kindBrokenWorker && shape.workers == 1 { // that is an endless outage
			continue
		}
		cell := scoreCell{misfortune: m, shape: shape}
		for seed := range *scoreSeeds {
			cell.add(runNight(t, m, shape, seed))
		}
		checkScoreCell(t, cell)
		cells = append(cells, cell)
	}
	return cells
}

// checkScoreCell asserts what every policy for failures must achieve. The golden file has the figures that a policy may trade for others.
func checkScoreCell(t *testing.T, c scoreCell) {
	t.Helper()
	wantNone := func(count float64, what string) {
		t.Helper()
		if count != 0 {
			t.Errorf("%s: %.0f %s in %.0f nights, want none", c.shape.name, count, what, c.nights)
		}
	}
	wantNone(c.honestStops, "honest attempts were stopped")
	if c.kind != kindHang {
		wantNone(c.hung, "sweeps neither ended nor paused")
	}
	if c.kind == kindBrokenScript && !c.shape.hasPruner { // a pruned trial finishes before a late crash
		wantNone(c.ended, "sweeps of a broken script ran all their trials")
	}
	failsByChanceOrTime := c.kind == kindChance || c.kind == kindOutage || c.kind == kindEndlessOutage
	if !failsByChanceOrTime { // otherwise a retry that finishes elsewhere looks like a proof
		wantNone(c.blamed, "sweeps blamed a healthy worker or GPU")
	}
	wantNone(c.missedRestart, "outages passed without their restart")
	isIdeal := c.finished == c.nights && c.waste == 0 && math.Abs(c.meanMakespan()-1) < 1e-6
	if c.kind == kindHarmless && !isIdeal {
		t.Errorf("%s: %s, want the ideal sweep", c.shape.name, c.describe())
	}
}

// describe returns the figures of a cell, without those that are zero.
func (c scoreCell) describe() string {
	text := fmt.Sprintf("finished %.1f%%", c.percent(c.finished))
	if c.kind.isHopeless() {
		text = fmt.Sprintf("stops after %.2f h, failures take %.1f h", c.mean(c.stopHours), c.mean(c.failedHours))
	} else if c.ended > 0 {
		text += fmt.Sprintf(", makespan %.2f", c.meanMakespan())
	}
	for _, figure := range []struct {
		format string
		value  float64
	}{
		{", waste %.0f%%", c.percent(c.waste)},
		{", paused %.0f%%", c.percent(c.paused)},
		{", hung %.0f%%", c.percent(c.hung)},
		{", blamed %.0f%%", c.percent(c.blamed)},
		{", misled %.0f", c.mean(c.misled)},
	} {
		if figure.value > 0.5 {
			text += fmt.Sprintf(figure.format, figure.value)
		}
	}
	return text
}

const scorecardLegend = `# Each line has the means of one misfortune on one shape of cluster. Figures that round to zero are omitted.
#   finished  the share of the valid configurations that finished
#   makespan  the duration of the sweeps that ended, over that of the ideal sweep
#   waste     the slot time of retries that did not finish, over that of the ideal sweep
#   paused    the share of sweeps that stayed paused
#   hung      the share of sweeps that neither ended nor paused
#   blamed    the share of sweeps that excluded a healthy worker or GPU
#   misled    the proposals of a search while a valid configuration counted as a bad result
# The summary omits hangs and hopeless sweeps. Its basic cells have no GPUs, pruner or restart.

`

func formatScorecard(cells []scoreCell) string {
	var table strings.Builder
	table.WriteString(scorecardLegend)
	for _, c := range cells {
		fmt.Fprintf(&table, "%-40s | %-20s | %s\n", c.name, c.shape.name, c.describe())
	}
	fmt.Fprintf(&table, "\nBasic cells: %s\n", summarizeScores(cells, scoreCell.isBasic))
	fmt.Fprintf(&table, "All cells: %s\n", summarizeScores(cells, scoreCell.canFinish))
	return table.String()
}

func summarizeScores(cells []scoreCell, includes func(scoreCell) bool) string {
	var count, good int
	var sum float64
	for _, c := range cells {
		if !includes(c) {
			continue
		}
		count++
		sum += c.percent(c.finished)
		if c.percent(c.finished) >= 99 {
			good++
		}
	}
	return fmt.Sprintf("%d of %d finish at least 99%% of their valid trials, and the mean is %.1f%%.", good, count, sum/float64(count))
}

func formatScoreValues(cells []scoreCell) string {
	var table strings.Builder
	table.WriteString("misfortune\tshape\tbasic\thopeless\tfinished\twaste\tmakespan\tpaused\thung\tblamed\tstop_hours\tfailed_hours\tmisled\n")
	for _, c := range cells {
		fmt.Fprintf(&table, "%s\t%s\t%t\t%t", c.name, c.shape.name, c.isBasic(), c.kind.isHopeless())
		for _, value := range []float64{
			c.mean(c.finished), c.mean(c.waste), c.meanMakespan(), c.mean(c.paused), c.mean(c.hung), c.mean(c.blamed),
			c.mean(c.stopHours), c.mean(c.failedHours), c.mean(c.misled),
		} {
			fmt.Fprintf(&table, "\t%.4f", value)
		}
		table.WriteString("\n")
	}
	return table.String()
}

// publishedRows are the rows of the manual's short table: a description, and the name of the misfortune.
var publishedRows = [][2]string{
	{"75% of a random search is invalid", "invalid 75% of random"},
	{"20% of attempts crash by chance", "chance crash 20%"},
	{"An outage of 20 minutes", "outage 20m system"},
	{"An outage of 3 hours", "outage 3h system"},
	{"An outage of 20 minutes at the start", "outage 20m at start system"},
	{"4% of attempts hang", "chance hang"},
	{"The same, among trials of several lengths", "hang + several lengths"},
}

// The manual's table and summary are generated from the golden file. With -update, this test rewrites them.
func TestScorecardInManual(t *testing.T) {
	golden, err := os.ReadFile(scorecardFile)
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(scorecardPage)
	if err != nil {
		t.Fatal(err)
	}
	published := regexp.MustCompile(`(?s)\| Misfortune \|.*?\n- All cells: [^\n]*\n`)
	if !published.Match(page) {
		t.Fatalf("%s has no table of misfortunes with a summary", scorecardPage)
	}
	testutil.Golden(t, scorecardPage, published.ReplaceAllLiteralString(string(page), shortenScorecard(t, string(golden))))
}

// shortenScorecard returns the published rows and the summary of a scorecard, as Markdown.
func shortenScorecard(t *testing.T, scorecard string) string {
	finished := map[[2]string]string{} // by the names of the misfortune and the shape
	for _, match := range regexp.MustCompile(`(?m)^(.+?) +\| (.+?) +\| finished ([\d.]+)%`).FindAllStringSubmatch(scorecard, -1) {
		finished[[2]string{match[1], match[2]}] = strings.TrimSuffix(match[3], ".0")
	}
	var table strings.Builder
	table.WriteString("| Misfortune |")
	for _, shape := range clusterShapes {
		fmt.Fprintf(&table, " %s |", shape.name)
	}
	fmt.Fprintf(&table, "\n|---|%s\n", strings.Repeat("--:|", len(clusterShapes)))
	for _, row := range publishedRows {
		description, name := row[0], row[1]
		if !strings.Contains(scorecard, "\n"+name+"  ") {
			t.Fatalf("%s has no row %q", scorecardFile, name)
		}
		fmt.Fprintf(&table, "| %s |", description)
		for _, shape := range clusterShapes {
			fmt.Fprintf(&table, " %s |", cmp.Or(finished[[2]string{name, shape.name}], "–"))
		}
		table.WriteString("\n")
	}
	table.WriteString("\n")
	for _, summary := range regexp.MustCompile(`(?m)^\w+ cells: .*\n`).FindAllString(scorecard, -1) {
		table.WriteString("- " + summary)
	}
	return table.String()
}
