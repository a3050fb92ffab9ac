package sshhosts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"swath/internal/environ"
	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/launch"
	"swath/worker/code"
)

// This file gives a host's worker the variables that the user has after logging in there. They never leave the host.

// loginReport is what the user learns about a worker's environment.
type loginReport struct {
	Python        string   `json:"python,omitempty"`
	PythonVersion string   `json:"python_version,omitempty"` // such as 3.12; empty if unknown
	Problems      []string `json:"problems,omitempty"`       // warnings for the user
}

// loginReportFile keeps the report for as long as the worker runs.
func loginReportFile(b launch.Background) string { return filepath.Join(b.Dir, "login.json") }

// readLoginEnv returns the variables of an interactive login, or else of a plain one.
func readLoginEnv(ctx context.Context, stopCommand string) (env []string, report loginReport) {
	env, err := environ.LoginShellVariables(ctx, os.Environ(), true)
	if err != nil {
		report.Problems = append(report.Problems, fmt.Sprintf("trials do not get the variables of an interactive shell: %s\n"+
			"hint: activate your environment in ~/.profile on that host, or under setup in the sweep file", err))
		if env, err = environ.LoginShellVariables(ctx, os.Environ(), false); err != nil {
			env = os.Environ()
		}
	}
	for _, name := range undefinedVariablesIn(stopCommand, env) {
		report.Problems = append(report.Problems, fmt.Sprintf("--on-idle-exit reads $%s, which is not set on this host, so a rented machine may keep billing\n"+
			"hint: write the value into the command", name))
	}
	report.Python = code.FindPython(env)
	return environ.Without(env, "SWATH_JOIN"), report
}

// adoptLoginEnv gives this process the variables of a login, which a scheduler's commands may need.
func adoptLoginEnv(ctx context.Context) {
	login, _ := readLoginEnv(ctx, "")
	setEnv(login)
}

func setEnv(entries []string) {
	for _, entry := range entries {
		name, value, _ := strings.Cut(entry, "=")
		_ = os.Setenv(name, value) // it fails only for an empty name
	}
}

var (
	// quotedText matches the parts of a shell command that quotes or backslashes enclose.
	quotedText = lazyregexp.New(`\\.|'[^']*'|"(?:\\.|[^"\\])*"`)
	// variableReference matches a variable that has no default value, and skips escaped characters.
	variableReference = lazyregexp.New(`\\.|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?:[}#%]|:?\?)`)
	// sourceCommand matches a command that may define any variable.
	sourceCommand = lazyregexp.New(`(?:^|[;&|\n(])\s*(?:\.|source|eval|export\s+"?\$\(\S*)\s`)
	shellName     = lazyregexp.New(`^[A-Za-z_]\w*$`)
)

// undefinedVariablesIn returns the variables that a shell command reads, although neither it nor env gives them a value.
// For "id=1; stop $id $POD ${ZONE:-a}" and an empty env, that is POD.
func undefinedVariablesIn(line string, env []string) (names []string) {
	line = quotedText().ReplaceAllStringFunc(line, func(part string) string {
		if part[0] == '\'' { // nothing is expanded in single quotes
			return "''"
		}
		return part
	})
	line = sourceCommand().Split(line, 2)[0] // after such a command, any variable may be set
	for _, m := range variableReference().FindAllStringSubmatch(line, -1) {
		plain, braced := m[1], m[2] // $NAME or ${NAME}; neither for an escaped character
		name := plain + braced
		if slices.Contains([]string{"", "PWD", "PPID"}, name) || environ.Get(env, name) != "" || slices.Contains(names, name) {
			continue
		}
		if assigns := regexp.MustCompile(`(?:^|[\s;&(])(?:` + name + `=|(?:for|read)(?: -r)? +` + name + `\b)`); !assigns.MatchString(line) {
			names = append(names, name)
		}
	}
	return names
}

// startWithLoginEnv starts a process with the variables of a login, and those of added.
func startWithLoginEnv(ctx context.Context, b launch.Background, words, login, added []string) ([]byte, error) {
	env := slices.Concat(added, login, []string{environ.FromLogin + "=1"})
	shellPath := os.Getenv("SHELL")
	if !slices.Contains([]string{"sh", "bash", "dash", "ksh", "zsh"}, filepath.Base(shellPath)) {
		return b.Start(ctx, words, env)
	}
	// A login shell also sets limits and the umask. It may reset PATH, so a script restores the variables. Some are read-only.
	var restore strings.Builder
	for _, entry := range login {
		if name, value, _ := strings.Cut(entry, "="); shellName().MatchString(name) {
			fmt.Fprintf(&restore, "[ \"${%[1]s-}\" = %[2]s ] || ! (%[1]s=) 2>/dev/null || export %[1]s=%[2]s\n", name, shell.Quote(value))
		}
	}
	file := filepath.Join(b.Dir, "login.sh")
	if err := errors.Join(os.MkdirAll(b.Dir, 0o700), fileio.ReplacePrivateDurably(file, []byte(restore.String()))); err != nil {
		return nil, err
	}
	defer func() { _ = os.Remove(file) }() // only this user can read it
	// The echo ends a line that the start-up files may have left incomplete.
	return b.Start(ctx, append([]string{shellPath, "-l", "-c", "echo; . " + shell.Quote(file) + `; exec "$0" "$@"`}, words...), env)
}
