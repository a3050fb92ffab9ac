package claims_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/results/claims"
	"swath/sweeps"
	"swath/sweeps/library"
	"swath/sweeps/spec"
)

var (
	studyCommand = regexp.MustCompile(`swath run @([a-z-]+)`)
	// resultTable matches the first table of a section: the values of the parameter, and the objective below them.
	resultTable = regexp.MustCompile(`(?m)^\|[^|]+\|(.+)\|\n\|[-:|]+\n\|[^|]+\|(.+)\|$`)
	seedsRow    = regexp.MustCompile(`(?m)^\| ([^|]+) \| undecided \| ([^|]+) \|$`)
)

// TestSeedsNeededInFindings recomputes the column "Seeds needed" of docs/findings.md, by the method that the page describes.
func TestSeedsNeededInFindings(t *testing.T) {
	page, err := os.ReadFile("../../docs/findings.md")
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for section := range strings.SplitSeq(string(page), "\n## ") {
		for _, row := range seedsRow.FindAllStringSubmatch(section, -1) {
			checked++
			t.Run(row[1], func(t *testing.T) {
				t.Parallel()
				study, ok := library.Get(studyCommand.FindStringSubmatch(section)[1])
				if !ok {
					t.Fatal("the library has no such sweep")
				}
				if want := seedsNeeded(t, string(study.Source), row[1], measuredIn(t, section)); row[2] != want {
					t.Errorf("the page says %s seeds, want %s", row[2], want)
				}
			})
		}
	}
	if checked == 0 {
		t.Error("the page has no undecided claim with a number of seeds")
	}
}

// measuredIn returns a section's results, by the value of the parameter.
func measuredIn(t *testing.T, section string) map[float64]float64 {
	t.Helper()
	table := resultTable.FindStringSubmatch(section)
	values, results := strings.Split(table[1], "|"), strings.Split(table[2], "|")
	measured := map[float64]float64{}
	for i := range values {
		measured[parsed(t, values[i])] = parsed(t, results[i])
	}
	return measured
}

func parsed(t *testing.T, text string) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// seedsNeeded returns the fewest seeds with which 80% of simulated sweeps decide a claim, if the means are the true values.
func seedsNeeded(t *testing.T, source, text string, means map[float64]float64) string {
	t.Helper()
	file, err := spec.Parse([]byte(source), "study.yaml")
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(file.Claims, func(c spec.Claim) bool { return c.Text == text })
	if at < 0 {
		t.Fatal("the sweep file has no such claim")
	}
	const simulated = 200
	claim, r := file.Claims[at], rand.New(rand.NewPCG(1, 2))
	measure := func(p sweeps.Params) map[string]float64 {
		value, _ := p.Get(claim.Parameter)
		mean, ok := means[parsed(t, fmt.Sprint(value))]
		if !ok {
			return nil
		}
		return map[string]float64{file.Objective.Name: mean + claim.Noise*r.NormFloat64()}
	}
	for _, seeds := range []int{2, 3, 5, 10, 20} {
		repeated, decided := fmt.Sprintf("%s\nrepeat: %d\n", source, seeds), 0
		for range simulated {
			if judged(t, repeated, measure)[at].Verdict != claims.Undecided {
				decided++
			}
		}
		t.Logf("%d seeds decide %d of %d sweeps", seeds, decided, simulated)
		if decided >= simulated*8/10 {
			return strconv.Itoa(seeds)
		}
	}
	return "over 20"
}
