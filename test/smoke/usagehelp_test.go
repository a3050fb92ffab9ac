package smoke_test

import (
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// The shell completes what there is, on a home where no coordinator runs as elsewhere.
func TestCompletion(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "complete", "method: grid\nparameters: {lr: {values: [0.25, 0.5]}, steps: {value: 2}}")
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 0)
	for _, c := range []struct {
		typed []string
		want  []string // among what is offered
		not   string
	}{
		{[]string{"results", ""}, []string{"complete"}, "complete/"},
		{[]string{"logs", ""}, []string{"complete/"}, ""},
		{[]string{"explain", "complete/"}, []string{"complete/0", "complete/1"}, ""},
		{[]string{"series", "complete", "--metric", ""}, []string{"loss", "accuracy"}, "lr"},
		{[]string{"series", "complete", "--trial", ""}, []string{"0", "1"}, ""},
		{[]string{"series", "complete", "--format", ""}, []string{"table", "csv", "markdown"}, ""},
		{[]string{"results", "complete", "--columns", "index,l"}, []string{"index,lr", "index,loss", "index,best.loss"}, ""},
		{[]string{"results", "complete", "--sort=-"}, []string{"-lr", "-loss"}, ""},
		{[]string{"results", "nope", "--sort", ""}, nil, "lr"},
		{[]string{"results", "complete", ""}, nil, "complete"}, // it takes one
	} {
		args := append([]string{"__complete", "--home", home}, c.typed...)
		offered := strings.Split(harness.RunInProcess(t, args...).Want(t, 0).Out, "\n")
		for _, w := range c.want {
			if !slices.Contains(offered, w) {
				t.Errorf("%q: %q is not offered, but %q", c.typed, w, offered)
			}
		}
		if c.not != "" && slices.Contains(offered, c.not) {
			t.Errorf("%q: %q is offered", c.typed, c.not)
		}
	}
}

// Command names from other tools lead to the matching swath command.
func TestCommandSynonyms(t *testing.T) {
	t.Parallel()
	for word, command := range map[string]string{
		"list": "ls", "kill": "cancel", "delete": "rm", "show": "status", "agent": "worker", "Tail": "logs",
	} {
		harness.RunInProcess(t, word).Want(t, 2).WantStderr(t, "`swath help "+command+"`")
	}
	harness.RunInProcess(t, "stop").Want(t, 2).WantStderr(t, "`swath cancel SWEEP`")
	if a, b := harness.RunInProcess(t, "--version").Want(t, 0).Out, harness.RunInProcess(t, "version").Want(t, 0).Out; a != b {
		t.Errorf("--version prints %q, and version %q", a, b)
	}
}

// Mistakes of somebody who knows other programs are answered with what is right here.
func TestHelpfulRefusals(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "helped", "method: grid\nparameters: {lr: {values: [0.25, 0.5]}, kind: {values: [l1]}, steps: {value: 2}}")
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 0)
	for _, c := range []struct {
		args string
		want string
	}{
		{"cancel", "`swath ls` lists the sweeps"},
		{"results helped/0", "is a trial of sweep helped"},
		{"logs helped", "helped/0"},
		{"logs helped/9", "helped/0 to helped/1"},
		{"explain helped/9", "helped/0 to helped/1"},
		{"results helped --sort loss:desc", "-loss for descending order"},
		{"results helped --where kind==l1", `kind == "l1"`},
		{"results helped --where lr>0.1&lr<1", `so write 'lr>0.1 and lr<1'`},
		{"results helped --csv", "--format"},
		{"results helped --top 3", "--limit"},
		{"results helped -n 3", "--limit"},
		{"results helped --colums lr", "--columns"},
		{"results helped --columns lrate", "error: --columns: unknown name"},
		{"series helped/0 --trial 1", "remove --trial"},
	} {
		harness.RunInProcess(t, append(strings.Fields(c.args), "--home", home)...).Want(t, 2).WantStderr(t, c.want)
	}
}

// Whether points may still come depends on the trials that were asked for.
func TestSeriesWithoutPoints(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "silent.yaml", "name: silent\nmethod: grid\ncommand: [echo, hello]\nparameters: {x: {values: [1, 2]}}\n")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	for _, args := range [][]string{{"silent"}, {"silent", "--trial", "1"}, {"silent/1"}, {"silent", "--metric", "loss"}} {
		o := harness.RunInProcess(t, append([]string{"series", "--home", home}, args...)...).Want(t, 0)
		if !strings.Contains(o.Out, "swath logs silent/") || strings.Contains(o.Out, "yet") {
			t.Errorf("series %q of a sweep that has ended: %s", args, o.Out)
		}
	}
	harness.RunInProcess(t, "logs", "silent", "--home", home).Want(t, 2).WantStderr(t, "silent/0")
}
