package cli

import (
	"context"
	"io"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// sharedProject is a coordinator without workers, and the current directory, in which the caller and anna submit sweeps.
type sharedProject struct {
	t      *testing.T
	dir    string
	client *home.Client
}

func newSharedProject(t *testing.T) *sharedProject {
	t.Helper()
	p := &sharedProject{t: t, dir: t.TempDir()}
	t.Chdir(p.dir)
	swathHome := t.TempDir()
	server, err := home.Serve(swathHome, home.Options{Listen: "127.0.0.1:0", Lease: time.Minute, Log: slog.New(slog.DiscardHandler), ArtifactQuota: -1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	t.Setenv("SWATH_HOME", swathHome)
	if p.client, err = (home.Route{Home: swathHome}).Connect(t.Context(), home.ToChange); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.client.Close)
	p.write("train.sh", "echo loss=$1\n")
	p.write("sweep.yaml", gridFile("lr", "1, 2"))
	return p
}

func gridFile(name, values string) string {
	return "name: " + name + "\ncommand: [sh, train.sh, \"${x}\"]\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters:\n  x: {values: [" + values + "]}\n"
}

func (p *sharedProject) write(file, text string) {
	p.t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

func (p *sharedProject) submitAs(user, name string) *sweeps.SweepStatus {
	p.t.Helper()
	st, err := p.client.Submit(p.t.Context(), sweeps.Submission{ID: sweepfile.NewSweepID(), Source: []byte(gridFile(name, "1, 2")), File: "sweep.yaml", WorkDir: p.dir, By: user})
	if err != nil {
		p.t.Fatal(err)
	}
	return st
}

// interruptingWriter interrupts a command that would keep running, once it has printed the note about a renamed sweep.
type interruptingWriter struct {
	mu        sync.Mutex
	text      strings.Builder
	interrupt func()
}

func (w *interruptingWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if strings.Contains(string(b), "for your own sweep") {
		w.interrupt()
	}
	return w.text.Write(b)
}

// run returns the standard error of a command line, and checks that it has each wanted text, and no text that is marked with "!".
func (p *sharedProject) run(line string, wanted ...string) string {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	stderr := &interruptingWriter{interrupt: cancel}
	Run(ctx, strings.Fields(line), strings.NewReader(""), io.Discard, stderr)
	got := stderr.text.String()
	for _, want := range wanted {
		if text, isUnwanted := strings.CutPrefix(want, "!"); strings.Contains(got, text) == isUnwanted {
			p.t.Errorf("swath %s: want %q, got:\n%s", line, want, got)
		}
	}
	return got
}

func TestEveryCommandChecksARenamedName(t *testing.T) {
	p := newSharedProject(t)
	theirs, own := p.submitAs("anna", "lr"), p.submitAs(p.client.User(), "lr")
	reads := []string{
		"status lr", "watch lr", "ls other lr", "log lr", "logs lr/0", "explain lr/best", "results lr", "best lr", "ui lr", "importance lr",
		"checkpoints lr", "checkpoints get lr/best --out got", "artifacts lr", "artifacts get lr/0 --out got", "report lr -o report.html",
		"series lr --metric loss", "plot lr", "compare OWN/0 lr/0", "replay lr --early-terminate asha", "export lr", "clean lr --checkpoints --dry-run",
		"results --sweeps OWN,lr", "plot OWN --sweeps lr", "run sweep.yaml --from lr/best", "submit sweep.yaml --from lr/best", "plan sweep.yaml --from lr/best",
	}
	changes := []string{
		"pause OWN lr", "resume lr", "cancel lr", "rm OWN lr", "clean lr --checkpoints", "stop lr/0", "discard lr/0", "tag lr/0 good", "tag lr --where x>0 good",
		"edit lr sweep.yaml", "edit lr --name other", "edit OWN lr --by ben", "rerun lr --failed", "extend lr --best 1 --seeds 2", "reread lr --metrics all",
	}
	for _, line := range reads {
		if got := p.run(strings.ReplaceAll(line, "OWN", own.Name), "note: lr belongs to anna", own.Name); strings.Count(got, "belongs to anna;") > 1 {
			t.Errorf("swath %s repeats the note:\n%s", line, got)
		}
	}
	for _, line := range changes {
		p.run(strings.ReplaceAll(line, "OWN", own.Name)+" --yes", "nothing was changed", string(own.ID), string(theirs.ID))
	}
	for _, before := range []*sweeps.SweepStatus{theirs, own} {
		if now, err := p.client.Sweep(t.Context(), before.Name); err != nil || now.State != before.State || now.By != before.By {
			t.Errorf("a refused command changed %s: %v", before.Name, err)
		}
	}
	p.run("pause --yes "+string(theirs.ID), "!error")
	p.run("tag "+own.Name+" --where x>0 lr", "!anna")

	isTested := func(cmd *cobra.Command, flag string) bool {
		return slices.ContainsFunc(slices.Concat(reads, changes), func(line string) bool {
			return strings.HasPrefix("swath "+line, cmd.CommandPath()+" ") && strings.Contains(line, flag)
		})
	}
	namesSweep := regexp.MustCompile(`SWEEP|TRIAL`)
	exempt := []string{"series --trial", "restore --sweep"} // a trial without its sweep, and a name in a backup
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if namesSweep.MatchString(cmd.Use) && !isTested(cmd, "") {
			t.Errorf("add %s to this test", cmd.CommandPath())
		}
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			placeholder, _ := pflag.UnquoteUsage(flag)
			takesName := namesSweep.MatchString(strings.ToUpper(placeholder)) && flag.Value.Type() != "int"
			if takesName && !isTested(cmd, "--"+flag.Name) && !slices.Contains(exempt, cmd.Name()+" --"+flag.Name) {
				t.Errorf("add %s --%s to this test", cmd.CommandPath(), flag.Name)
			}
		})
		for _, child := range cmd.Commands() {
			visit(child)
		}
	}
	visit(newInvocation(nil, io.Discard, io.Discard).rootCommand())
}

func TestANameThatWasChosenIsNotAmbiguous(t *testing.T) {
	p := newSharedProject(t)
	p.submitAs("anna", "lr")
	p.submitAs("ben", "lr")
	p.submitAs(p.client.User(), "lr-"+p.client.User())
	p.run("status lr", "!note")
	p.run("pause lr --yes", "!error")
}

func TestAPathSelectsTheCallersSweepFirst(t *testing.T) {
	p := newSharedProject(t)
	check := func(wanted ...string) {
		t.Helper()
		p.run("status", wanted...)
		p.run("status sweep.yaml", wanted...)
	}
	p.submitAs("anna", "first")
	check("first, the latest sweep", "first belongs to anna")
	p.submitAs(p.client.User(), "mine")
	check("mine, the latest sweep", "!note")
	p.submitAs("anna", "last")
	check("mine, the latest sweep", "anna has a newer one of the same path, last")
}

func TestSubmitOffersAnEditOfTheCallersSweep(t *testing.T) {
	p := newSharedProject(t)
	p.submitAs("anna", "lr")
	own := "lr-" + p.client.User()
	p.run("submit sweep.yaml", "so this one is named")
	p.run("submit sweep.yaml", `"`+own+`" already exists`, "--name "+own+"-2", "!swath edit")

	p.write("sweep.yaml", gridFile("lr", "1, 2, 3"))
	got := p.run("submit sweep.yaml --no-reuse --no-check", "`swath edit "+own+" sweep.yaml --no-check=true`")
	if strings.Index(got, "swath edit") > strings.Index(got, "swath submit") {
		t.Errorf("the edit is not the first hint:\n%s", got)
	}
	p.run("submit sweep.yaml --name lr", `a sweep of anna named "lr"`, "!swath edit", "!swath cancel")

	p.write("sweep.yaml", strings.Replace(gridFile("lr", "1, 2, 3"), "method: grid", "method: random\nrun_cap: 3", 1))
	p.run("submit sweep.yaml", "already exists", "!swath edit")

	p.write("sweep.yaml", gridFile("lr", "1, 2, 3"))
	p.write("train.sh", "echo loss=0.$1\n")
	p.run("submit sweep.yaml", "already exists", "!swath edit")
}

func TestEditOfOnlyTheNameSaysHowToRename(t *testing.T) {
	p := newSharedProject(t)
	p.run("submit sweep.yaml")
	p.write("sweep.yaml", gridFile("other", "1, 2"))
	var out strings.Builder
	code := Run(t.Context(), strings.Fields("edit lr sweep.yaml"), strings.NewReader(""), &out, &out)
	if code != 0 || !strings.Contains(out.String(), "nothing to change") || !strings.Contains(out.String(), "`swath edit lr --name other`") {
		t.Errorf("the exit code is %d, and the output:\n%s", code, &out)
	}
	p.run("submit sweep.yaml --name lr", "already exists", "!swath edit")
	if st, err := p.client.Sweep(t.Context(), "lr"); err != nil || len(st.Versions) > 0 {
		t.Errorf("the sweep was edited: %+v, %v", st, err)
	}
}
