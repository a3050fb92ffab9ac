//go:build e2e && unix

package e2e_test

import (
	"os"
	"strings"
	"testing"

	"swath/test/harness"
)

// currentProject is a temporary project in the current directory, with a home of its own.
type currentProject struct {
	t    *testing.T
	home string
}

func enterNewProject(t *testing.T) currentProject {
	t.Helper()
	p := currentProject{t, t.TempDir()}
	t.Chdir(t.TempDir())
	t.Setenv("SWATH_HOME", p.home)
	return p
}

func (p currentProject) write(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// want runs a command, and checks that its output has each text, and no text that is marked with "!".
func (p currentProject) want(line string, texts ...string) {
	p.t.Helper()
	o := harness.RunInProcess(p.t, strings.Fields(line)...).Want(p.t, 0)
	report, _ := os.ReadFile("report.md") // only one command writes it
	_ = os.Remove("report.md")
	got := strings.Join(strings.Fields(o.Out+o.Err+string(report)), " ")
	for _, want := range texts {
		if text, isUnwanted := strings.CutPrefix(want, "!"); strings.Contains(got, text) == isUnwanted {
			p.t.Errorf("swath %s: want %q, got:\n%s%s%s", line, want, o.Out, o.Err, report)
		}
	}
}

// runVersions runs a sweep with each list of parameters in turn. In one epoch, a larger patch is better. In more epochs, it is worse.
func (p currentProject) runVersions(versions ...string) {
	p.t.Helper()
	p.write("train.sh", `for e in $(seq $3); do echo "epoch=$e acc=$(($3 == 1 ? $1 : 100 - 5 * $1 + $2))"; done`)
	for i, parameters := range versions {
		p.write("s.yaml", `name: s
command: [sh, train.sh, "${patch}", "${heads}", "${epochs}"]
method: grid
metric: {name: acc, goal: maximize}
claims: [{claim: Small patches win., best: {patch: 4}, noise: 0.1}]
parameters: {`+parameters+"}\n")
		if i > 0 {
			p.want("edit s s.yaml --yes")
		}
		p.want("run s.yaml")
	}
}

func TestATestRunDilutesNoMean(t *testing.T) {
	p := enterNewProject(t)
	p.runVersions("patch: {values: [4, 8]}, heads: {values: [2]}, epochs: {value: 1}", "patch: {values: [4, 8]}, heads: {values: [2, 4]}, epochs: {value: 3}")

	p.want("results s --group-by patch --format csv", "patch,epochs,count", "4,3,2,83,", "4,1,1,4,", "also split by epochs", "!combinations")
	p.want("results s --group-by patch --agg mean(acc) --limit 1 --format csv", "patch,epochs,mean(acc) 4,3,83 note")
	p.want("results s --agg mean(acc) --format csv", "epochs,mean(acc) 3,73 1,6")
	p.want("results s --group-by heads --pivot patch --format csv", "heads,epochs,patch=4,patch=8", "2,3,82,62")
	p.want("results s --group-by patch --pivot params.epochs --format csv", "patch,params.epochs=1,params.epochs=3", "!also split")
	p.want("results s --group-by patch --where epochs==3 --format csv", "4,2,83,", "!epochs")
	p.want("results s --group-by patch --agg count(),max(acc) --format csv", "4,3,84", "!epochs")
	p.want("compare s --by patch --format csv", "epochs,patch,mean", "1,4,4,", "3,4,84,")

	const latest = "Only the trials with epochs=3 count"
	p.want("importance s", latest, "over 4 trials", "patch with epochs=3: 4 is 20")
	p.want("plot s curves --by patch -o f.svg", "!leaves out")
	p.want("plot s heatmap --x patch --y heads -o f.svg", "from 4 trials", latest)
	p.want("plot s heatmap --x patch --y epochs -o f.svg", "from 6 trials", "!"+latest)
	p.want("plot s scatter --x patch --by heads", latest)
	p.want("plot s configurations --by patch", "4, 3", "4, 1")
	p.want("report -o report.md", "s, the latest sweep", "| supported |", "acc +20", latest, "!ended early")
}

func TestMoreValuesSplitNoGroup(t *testing.T) {
	p := enterNewProject(t)
	p.runVersions("patch: {values: [4, 8]}, heads: {value: 2}, epochs: {value: 3}", "patch: {values: [4, 8, 16]}, heads: {values: [2, 4]}, epochs: {value: 3}")
	p.want("results s --group-by patch --format csv", "patch,count", "4,2,83,", "!also split")
	p.want("report -o report.md", "| supported |", "!Only the trials")
}

func TestTheReportsMeansByValueNameTheirTrials(t *testing.T) {
	p := enterNewProject(t)
	const grid = "patch: {values: [4, 8]}, heads: {values: [2, 4]}, "
	p.runVersions(grid+"epochs: {value: 1}", grid+"epochs: {value: 3}")
	p.want("report -o report.md", "| patch | 4 | 83", "due to chance. Only the trials with epochs=3 count")
}
