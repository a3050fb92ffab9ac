package setup

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/environ"
	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/trainer/protocol"
)

//go:embed functions.sh
var functions string

var (
	// makesEnvironment matches commands that make $VIRTUAL_ENV themselves.
	makesEnvironment = lazyregexp.New(`\b(?:create|venv|virtualenv)\b.*VIRTUAL_ENV`)
	// installsWithPip matches commands that install into the active environment, and do not make one.
	installsWithPip = lazyregexp.New(`\bpip3?\b|\bpoetry\b`)
	// makesWithUV matches commands that make an environment if there is none.
	makesWithUV = lazyregexp.New(`\buv\b|UV_PROJECT_ENVIRONMENT`)
)

// dryRun stops the installers that a replay does not see, because a program calls them.
var dryRun = []string{"PIP_DRY_RUN=1", "CONDA_DRY_RUN=1"}

// FullStage is the stage that runs all commands.
func (p *Plan) FullStage() Stage { return Stage{end: len(p.steps)} }

// ReplayStage is the stage that only sets the variables of all commands.
func (p *Plan) ReplayStage() Stage { return Stage{start: len(p.steps), end: len(p.steps)} }

// Command returns the command line that replays the steps before a stage, and runs the stage. venv is the setup's virtual environment, or ""
// if it has none. out is a private directory, for [ReadResult].
//
// To replay a step is to run it for its variables only: a DEBUG trap of bash skips what would install something. The script saves the
// environment before and after the steps. Its other swath_ functions are in functions.sh.
func (p *Plan) Command(stage Stage, venv, out string) ([]string, error) {
	shellPath, err := exec.LookPath("bash")
	hasBash := err == nil
	lines := []string{"exec >&2 9>&2", functions}
	if !hasBash {
		shellPath = "/bin/sh"
		lines[1], _, _ = strings.Cut(functions, "# A replay") // the functions from that comment on need bash
	}
	add := func(more ...string) { lines = append(lines, more...) }
	add("swath_out="+shell.Quote(out), "swath_venv="+shell.Quote(venv),
		`swath_save() { `+environ.Dump+` >|"$swath_out/$1"; }`)
	if p.SetsVariables() {
		add("swath_define_conda", "swath_define_module")
	}
	add("swath_save before", "trap 'swath_save after' EXIT", "set -e")

	createsVenv := venv != "" && !makesEnvironment().MatchString(p.text)
	usesPip := installsWithPip().MatchString(p.text)
	switch {
	case !createsVenv || stage.start > 0: // there is none, or the commands or an earlier stage create it
	case usesPip:
		add("swath_create_venv")
	case !makesWithUV().MatchString(p.text): // a script may call pip, but the machine may have no Python
		add(`swath_create_venv || rm -rf "$swath_venv"`)
	}
	if stage.start > 0 && hasBash {
		add(`swath_text=$(<"$swath_out/text")`, "export "+strings.Join(dryRun, " "))
		add("shopt -s extdebug", "set -C +eE", "trap swath_note_failure ERR", `trap 'swath_permits "$BASH_COMMAND" && :' DEBUG`) // && keeps a skip from counting as a failure
	}

	for i, s := range p.steps[:stage.end] {
		replays := i < stage.start
		if i > 0 && i == stage.start && hasBash { // the replay ends
			add("trap - DEBUG ERR", "shopt -u extdebug", "set +C -e", "unset PIP_DRY_RUN CONDA_DRY_RUN")
		}
		// If the first commands have activated the user's own environment, pip gets a new one on top of it.
		if createsVenv && usesPip && i > 0 && i == p.countLeadingSteps(preparesShell) {
			if !replays {
				add("swath_in_venv || swath_create_venv")
			}
			add("swath_enter_venv")
		}
		switch {
		case !replays:
			add("swath_announce "+shell.Quote(p.Secrets.Hide(s.text)), s.text)
		case hasBash && !mentionsVariables().MatchString(s.text): // it may change the directory, but its failure does not matter
			add("swath_step=", s.text)
		case hasBash || s.effect == setsVariables:
			add("swath_step="+shell.Quote(s.text), s.text)
		case mentionsVariables().MatchString(s.text):
			add("echo " + shell.Quote(s.text+" (needs bash)") + ` >>"$swath_out/failed"`)
		}
	}
	add("swath_status=$?", "swath_save after") // the commands may have replaced the trap
	if stage.start < stage.end {
		add(`exit "$swath_status"`)
	}
	return []string{shellPath, "-c", strings.Join(lines, "\n"), "setup"}, os.WriteFile(filepath.Join(out, "text"), []byte(p.text), 0o600)
}

// Result is what a stage leaves besides files.
type Result struct {
	Variables     []string // those that changed, except swath's own
	FailedCommand string   // the first line of the first step that failed in a replay
}

// ReadResult reads the result of a command that has succeeded.
func ReadResult(out string) (r Result, err error) {
	before, err := environ.ReadFile(filepath.Join(out, "before"))
	if err != nil {
		return r, err
	}
	after, err := environ.ReadFile(filepath.Join(out, "after"))
	if err != nil {
		return r, err
	}
	r.Variables = slices.DeleteFunc(environ.Changes(before, after), func(entry string) bool {
		// After set -a, the script's own variables are exported too.
		return strings.HasPrefix(strings.ToUpper(entry), protocol.EnvPrefix) || slices.Contains(dryRun, entry)
	})
	failed, _ := os.ReadFile(filepath.Join(out, "failed")) // it exists only after a failure
	r.FailedCommand, _, _ = strings.Cut(string(failed), "\n")
	return r, nil
}
