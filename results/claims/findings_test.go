package claims_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/results/claims"
	"swath/sweeps"
	"swath/sweeps/library"
	"swath/sweeps/spec"
)

var (
	studyName = regexp.MustCompile(`@([a-z-]+)`)
	// resultTable matches the first table of a section: the values of the parameter, and the rows of results below them.
	resultTable = regexp.MustCompile(`(?m)^\|[^|]+\|(.+)\|\n\|[-:|]+\n((?:\|.+\|\n)+)`)
	claimRow    = regexp.MustCompile(`(?m)^\| ([^|]+) \| (supported|not supported|undecided) \|([^|]+)\|$`)
)

// TestVerdictsInFindings recomputes the verdicts and the column "Seeds needed" of docs/findings.md from the page's tables and the
// library's claims, by the method that the page describes. It also covers the studies that have no exported data.
func TestVerdictsInFindings(t *testing.T) {
	testutil.Slow(t)
	page, err := os.ReadFile("../../docs/findings.md")
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for section := range strings.SplitSeq(string(page), "\n## ") {
		for _, row := range claimRow.FindAllStringSubmatch(section, -1) {
			checked++
			t.Run(row[1], func(t *testing.T) {
				t.Parallel()
				s := publishedIn(t, section, row[1])
				verdict, seeds := s.verdict(t, 1, func() float64 { return 0 }), ""
				if verdict == claims.Undecided {
					seeds = s.seedsNeeded(t)
				}
				if row[2] != string(verdict) || strings.TrimSpace(row[3]) != seeds {
					t.Errorf("the page has %q, want the verdict %q and %q seeds", row[0], verdict, seeds)
				}
			})
		}
	}
	if checked == 0 {
		t.Error("the page has no claims")
	}
}

// publishedResult is a claim of a library sweep, with the results that the page gives for the sweep.
type publishedResult struct {
	source     string
	claim      int
	noise      float64
	objective  string
	parameters []string                      // those that the sweep varies; none for a baseline
	results    map[string]map[string]float64 // by the parameters' normalized values, then by metric
}

func publishedIn(t *testing.T, section, claim string) publishedResult {
	t.Helper()
	study, ok := library.Get(studyName.FindStringSubmatch(section)[1])
	if !ok {
		t.Fatal("the library has no such sweep")
	}
	study.Source = bytes.ReplaceAll(study.Source, []byte("val_accuracy"), []byte("test_accuracy")) // as in the published runs
	file, err := spec.Parse(study.Source, "study.yaml")
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(file.Claims, func(c spec.Claim) bool { return c.Text == claim })
	if at < 0 {
		t.Fatal("the sweep file has no such claim")
	}
	s := publishedResult{
		source: string(study.Source), claim: at, noise: file.Claims[at].Noise, objective: file.Objective.Name,
		results: map[string]map[string]float64{},
	}
	for _, c := range file.Claims {
		if c.Parameter != "" && !slices.Contains(s.parameters, c.Parameter) {
			s.parameters = append(s.parameters, c.Parameter)
		}
	}
	table := resultTable.FindStringSubmatch(section)
	values := strings.Split(table[1], "|")
	if len(s.parameters) == 0 { // a baseline's columns are seeds of one configuration, so they are averaged
		values = make([]string, len(values))
	}
	columns := map[string]float64{}
	for column, value := range values {
		value = normalized(value)
		if columns[value]++; s.results[value] == nil {
			s.results[value] = map[string]float64{}
		}
		for i, row := range strings.Split(strings.TrimSpace(table[2]), "\n") {
			cells := strings.Split(row, "|")[1:]
			metric := map[string]string{"D(x)": "d_x", "D(G(z))": "d_g_z1"}[strings.TrimSpace(cells[0])]
			if i == 0 {
				metric = s.objective
			}
			if metric != "" {
				mean, _, _ := strings.Cut(cells[1+column], "±")
				s.results[value][metric] += (parsed(t, mean) - s.results[value][metric]) / columns[value]
			}
		}
	}
	return s
}

// normalized makes the page's spelling of a parameter's value match the sweep file's: 2e-4 and 0.0002, or DCGAN and dcgan.
func normalized(value string) string {
	value = strings.ToLower(strings.TrimSpace(value))
	if n, err := strconv.ParseFloat(value, 64); err == nil {
		return fmt.Sprint(n)
	}
	return value
}

func parsed(t *testing.T, text string) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// verdict judges the claim in a sweep with that many seeds, whose objective is the published one plus noise.
func (s publishedResult) verdict(t *testing.T, seeds int, noise func() float64) claims.Verdict {
	t.Helper()
	return findingsOf(t, fmt.Sprintf("%s\nrepeat: %d\n", s.source, seeds), func(p sweeps.Params) map[string]float64 {
		var column []string
		for _, name := range s.parameters {
			value, _ := p.Get(name)
			column = append(column, normalized(fmt.Sprint(value)))
		}
		metrics := maps.Clone(s.results[strings.Join(column, ", ")])
		if metrics != nil {
			metrics[s.objective] += noise()
		}
		return metrics
	})[s.claim].Verdict
}

// seedsNeeded returns the fewest seeds with which 80% of simulated sweeps decide the claim, if the results are the true means.
func (s publishedResult) seedsNeeded(t *testing.T) string {
	t.Helper()
	const simulated = 200
	r := rand.New(rand.NewPCG(1, 2))
	for _, seeds := range []int{2, 3, 5, 10, 20} {
		decided := 0
		for range simulated {
			if s.verdict(t, seeds, func() float64 { return s.noise * r.NormFloat64() }) != claims.Undecided {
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
