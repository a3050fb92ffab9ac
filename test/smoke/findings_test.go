package smoke_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/sweeps/library"
	"swath/sweeps/spec"
	"swath/test/harness"
)

// TestFindingsFollowFromTheirData imports each study that has an export in docs/findings, as a reader would, and compares
// the results, verdicts and confidence intervals with the study's section of the page.
func TestFindingsFollowFromTheirData(t *testing.T) {
	t.Parallel()
	exports, _ := filepath.Glob("../../docs/findings/*/trials.csv")
	if len(exports) == 0 {
		t.Fatal("there are no exports")
	}
	for _, export := range exports {
		dir := filepath.Dir(export)
		name := filepath.Base(dir)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			section, objective, home := sectionOf(t, name), objectiveOf(t, name), t.TempDir()
			harness.RunInProcess(t, "import", dir, "--goal", objective.goal, "--home", home).Want(t, 0)
			for _, result := range resultsOf(t, name, home) {
				cell := fmt.Sprintf(objective.format, result)
				if !strings.Contains(section, "| "+cell+" |") && !strings.Contains(section, "| "+cell+" ±") {
					t.Errorf("the page lacks %s %s", objective.name, cell)
				}
			}

			verdicts := verdictRow.FindAllString(section, -1)
			if len(verdicts) == 0 {
				return // the DCGAN baseline has no claims
			}
			file := filepath.Join(t.TempDir(), "report.md")
			harness.RunInProcess(t, "report", name, "--claims", "@"+name, "-o", file, "--home", home).Want(t, 0)
			report, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, verdict := range verdicts {
				if !strings.Contains(string(report), verdict) {
					t.Errorf("the page has %q, but the report is\n%s", verdict, report)
				}
			}
			checkIntervals(t, section, string(report))
		})
	}
}

var interval = regexp.MustCompile(`95%\sCI\s(-?[\d.]*\d)\sto\s(-?[\d.]*\d)`)

// checkIntervals checks that the report has each confidence interval of a section. A difference may have the opposite sign.
func checkIntervals(t *testing.T, section, report string) {
	t.Helper()
	report = strings.ReplaceAll(report, "+", "")
	negated := func(number string) string { return strings.TrimPrefix("-"+number, "--") }
	for paragraph := range strings.SplitSeq(section, "\n\n") {
		if strings.Contains(paragraph, "(examples/") { // its figures are those of another study
			continue
		}
		for _, m := range interval.FindAllStringSubmatch(paragraph, -1) {
			has := func(low, high string) bool { return strings.Contains(report, "95% CI "+low+" to "+high+",") }
			if !has(m[1], m[2]) && !has(negated(m[2]), negated(m[1])) {
				t.Errorf("the page has %q, but the report is\n%s", m[0], report)
			}
		}
	}
}

// resultsOf returns the results that the page must show for an imported study: the tuned result of each compared value if the study
// was settled, or else the objective of each finished trial.
func resultsOf(t *testing.T, study, home string) (results []float64) {
	t.Helper()
	file := publishedSweep(t, study)
	if file.Settle != nil {
		return numbersIn(t, harness.RunInProcess(t, "compare", study, "--format", "csv", "--home", home).Want(t, 0).Out, "mean")
	}
	for line := range strings.Lines(harness.RunInProcess(t, "results", study, "--json", "--home", home).Want(t, 0).Out) {
		var trial struct {
			State string
			Best  map[string]float64
		}
		if err := json.Unmarshal([]byte(line), &trial); err != nil {
			t.Fatal(err)
		}
		if trial.State == "finished" {
			results = append(results, trial.Best[file.Objective.Name])
		}
	}
	return results
}

// numbersIn returns a column of a CSV table.
func numbersIn(t *testing.T, text, column string) (numbers []float64) {
	t.Helper()
	table, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range table[1:] {
		n, err := strconv.ParseFloat(row[slices.Index(table[0], column)], 64)
		if err != nil {
			t.Fatal(err)
		}
		numbers = append(numbers, n)
	}
	return numbers
}

// TestSharedLearningRatesInFindings checks the results without tuning, from which the page concludes that the ranking of patch sizes changes.
func TestSharedLearningRatesInFindings(t *testing.T) {
	t.Parallel()
	const study = "vit-patch-size-tuned"
	section, home := sectionOf(t, study), t.TempDir()
	harness.RunInProcess(t, "import", "../../docs/findings/"+study, "--home", home).Want(t, 0)
	for _, rate := range []string{"1e-4", "1.6e-3"} {
		table := harness.RunInProcess(t, "results", study, "--where", "learning_rate=="+rate, "--group-by", "patch_size", "--format", "csv",
			"--home", home).Want(t, 0).Out
		sizes, means, cells := numbersIn(t, table, "patch_size"), numbersIn(t, table, "mean(best.test_accuracy)"), ""
		for _, size := range []float64{2, 4, 8, 16} {
			cells += fmt.Sprintf(" %.3f |", means[slices.Index(sizes, size)])
		}
		if !regexp.MustCompile(regexp.QuoteMeta("at "+rate) + `[^|]*\|` + regexp.QuoteMeta(cells)).MatchString(section) {
			t.Errorf("the page's row for the learning rate %s must end in%s", rate, cells)
		}
	}
}

// TestLibraryUsesMeasuredNoise checks that the full-size sweeps judge their objective with the standard deviation of the baseline's
// exported seeds.
func TestLibraryUsesMeasuredNoise(t *testing.T) {
	t.Parallel()
	for baseline, studies := range map[string][]string{
		"dcgan-baseline": {"dcgan-adain", "dcgan-epochs", "dcgan-feature-maps", "dcgan-learning-rate", "dcgan-style"},
		"vit-baseline": {
			"vit-class-token-layer", "vit-heads", "vit-learning-rate", "vit-patch-size", "vit-patch-size-equal-width", "vit-width",
		},
	} {
		measured := fmt.Sprintf("%.2g", noiseOf(t, baseline))
		for _, name := range studies {
			for _, claim := range publishedSweep(t, name).Claims {
				if claim.Kind != spec.Near && fmt.Sprint(claim.Noise) != measured {
					t.Errorf("@%s judges %q with a noise of %v, but the measured noise is %s", name, claim.Text, claim.Noise, measured)
				}
			}
		}
	}
}

// noiseOf returns the standard deviation of the objective between the exported seeds of a baseline.
func noiseOf(t *testing.T, baseline string) float64 {
	t.Helper()
	objective, home := objectiveOf(t, baseline), t.TempDir()
	harness.RunInProcess(t, "import", "../../docs/findings/"+baseline, "--goal", objective.goal, "--home", home).Want(t, 0)
	var n, sum, squares float64
	for line := range strings.Lines(harness.RunInProcess(t, "results", baseline, "--json", "--home", home).Want(t, 0).Out) {
		var trial struct{ Best map[string]float64 }
		if err := json.Unmarshal([]byte(line), &trial); err != nil {
			t.Fatal(err)
		}
		value := trial.Best[objective.name]
		n, sum, squares = n+1, sum+value, squares+value*value
	}
	return math.Sqrt((squares - sum*sum/n) / (n - 1))
}

// verdictRow matches the claim and the verdict in a table row, which the page writes as reports do.
var verdictRow = regexp.MustCompile(`(?m)^\| [^|]+ \| (?:supported|not supported|undecided) \|`)

// sectionOf returns the section of the page that links to a study's export.
func sectionOf(t *testing.T, study string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/findings.md")
	if err != nil {
		t.Fatal(err)
	}
	for section := range strings.SplitSeq(string(page), "\n## ") {
		if strings.Contains(section, "(findings/"+study+"/trials.csv)") {
			return section
		}
	}
	t.Fatal("no section of the page links to the export")
	return ""
}

// studyObjective is a study's objective, with the format in which the page prints it.
type studyObjective struct{ name, goal, format string }

func objectiveOf(t *testing.T, study string) studyObjective {
	t.Helper()
	file := publishedSweep(t, study)
	formats := map[string]string{"test_accuracy": "%.3f", "swd": "%.1f"}
	return studyObjective{file.Objective.Name, string(file.Objective.Goal), formats[file.Objective.Name]}
}

// publishedSource returns the sweep file of a published run, by the page's recipe. The files of GAN studies stay as they are.
func publishedSource(t *testing.T, study string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/findings.md")
	if err != nil {
		t.Fatal(err)
	}
	recipe := regexp.MustCompile(`swath library show \S+ \| sed '/(\w+)/d; s/(\w+)/(\w+)/' >`).FindStringSubmatch(string(page))
	sweep, ok := library.Get(study)
	if !ok || recipe == nil {
		t.Fatal("the library has no such sweep, or the page has no recipe")
	}
	var source strings.Builder
	for line := range strings.Lines(string(sweep.Source)) {
		if !strings.Contains(line, recipe[1]) {
			source.WriteString(strings.Replace(line, recipe[2], recipe[3], 1))
		}
	}
	return source.String()
}

// TestRecipeRepeatsThePublishedViTRuns checks that swath accepts the files that the page's recipe writes, and that their trials are
// the exported ones. A trial's ID covers its trainer and all its parameters.
func TestRecipeRepeatsThePublishedViTRuns(t *testing.T) {
	t.Parallel()
	exports, _ := filepath.Glob("../../docs/findings/vit-*/trials.csv")
	if len(exports) == 0 {
		t.Fatal("there are no exports")
	}
	for _, export := range exports {
		study := filepath.Base(filepath.Dir(export))
		published, err := os.ReadFile(export)
		if err != nil {
			t.Fatal(err)
		}
		file := harness.WriteTempFile(t, "published.yaml", publishedSource(t, study))
		plan := harness.RunInProcess(t, "plan", file, "--json", "--home", t.TempDir()).Want(t, 0).WantStderr(t, "maximize test_accuracy")
		for line := range strings.Lines(plan.Out) {
			var trial struct{ ID string }
			if err := json.Unmarshal([]byte(line), &trial); err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(string(published), "\n"+trial.ID+",") {
				t.Errorf("the export of %s lacks the trial %s", study, line)
			}
		}
	}
}

func publishedSweep(t *testing.T, study string) *spec.Spec {
	t.Helper()
	file, _, err := spec.Read([]byte(publishedSource(t, study)), study+".yaml")
	if err != nil {
		t.Fatal(err)
	}
	return file
}
