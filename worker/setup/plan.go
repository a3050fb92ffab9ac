// Package setup turns the setup commands of a sweep into shell scripts.
//
// A setup has two effects. What it installs is kept on disk for later workers. The variables that it sets are not, because they may
// name a job or a snapshot. To get them without installing anything, a worker replays the commands: see functions.sh.
//
// The commands at the beginning that only install package lists form a stage of their own, which does not depend on the code. The other
// commands run in a clone of that stage's environment, so no version of the code changes the packages of another one.
package setup

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/internal/lazyregexp"
	"swath/sweeps/command"
)

// effect says what a command may do. Each includes the previous ones.
type effect int

const (
	setsVariables effect = iota
	preparesShell        // for example, by sourcing a script outside the project
	installsLists
	usesCode // or is not understood
)

// step is a simple command, or the rest of an item of the setup. The names of the type and its fields are part of a [Stage] key.
type step struct {
	text   string
	effect effect
}

// Plan is the setup of a sweep in a directory.
type Plan struct {
	Secrets command.Secrets // are hidden where the log names a command

	dir          string
	steps        []step
	text         string // the commands, and the scripts that they name
	packageLists string // the package lists that the commands name
}

var (
	// simpleCommand matches the first command of a text if it has no pipe, redirection or parenthesis, and what ends it.
	simpleCommand = lazyregexp.New(`^\s*((?:\$\([^()]*\)|'[^']*'|"(?:\$\([^()]*\)|\\.|[^"\\])*"|\\(?s:.)|[^'"\x60\\;&|<>()#\n])*)(&&|;|\n|$|(?:^|\s)#.*)`)

	// variableCommand matches "export A=1", "module load cuda" or "conda activate x".
	variableCommand = lazyregexp.New(`^(?:$|(?:export|unset|set|module|ml|spack load|(?:conda|mamba|micromamba) (?:de)?activate)(?:\s|$)|\w+=(?:"[^"]*"|'[^']*'|\S)*$)`)
	// scriptCommand matches "source env.sh" or "bash install.sh". Its groups are the word that sources the script, if any, and its name.
	scriptCommand = lazyregexp.New(`^(?:(\.|source) +|(?:ba)?sh +|\./)["']?([^\s"']+)`)
	// listCommand matches installers of package lists, as in "pip install -r requirements.txt", and commands that create $VIRTUAL_ENV.
	listCommand = lazyregexp.New(`^(?:(?:python[\d.]* -m |uv )?pip3? (?:install|sync)\b|uv sync\b|poetry install.*--no-root|` +
		`(?:(?:conda|mamba|micromamba) (?:env )?(?:create|install|update)|python[\d.]* -m venv|uv venv|virtualenv)\b.*VIRTUAL_ENV)`)
	// localPackage matches the arguments and requirements that may read or write the project's files.
	localPackage = lazyregexp.New(`^(?:-e|-t|--editable|--target|--root|--project|--directory)$|file:|\$\(|PWD|^\.`)
	// builtByUV matches a pyproject.toml of which uv installs more than the dependencies.
	builtByUV = lazyregexp.New(`\[build-system\]|\bpackage *= *true|\bworkspace\b|\bpath *=`)
	comment   = lazyregexp.New(`(?m)(?:^|\s)#.*`)
	// mentionsVariables matches every setup that sets variables, and some others.
	mentionsVariables = lazyregexp.New(`(?:^|[\s;&|({])(?:(?:export|unset|source|eval|module|ml|load|activate|deactivate)\b|\. +[^\s&|-]|\w+\+?=(?:[^=]|$))`)
)

// maxNesting bounds how deeply scripts and package lists include others.
const maxNesting = 4

// Read returns the plan for commands that run in a directory.
func Read(dir string, commands []string) *Plan {
	p := &Plan{dir: dir, text: strings.Join(commands, "\n")}
	for _, word := range strings.FieldsFunc(p.text, func(r rune) bool { return strings.ContainsRune(" \t\n;\"'", r) }) {
		if script, found := p.readTextFile(word); found && !isActivation(word) {
			p.text += "\n" + script
		}
	}
	for _, item := range commands {
		p.steps = append(p.steps, p.splitIntoSteps(item, 0)...)
	}
	return p
}

func isActivation(script string) bool { return strings.HasSuffix(script, "bin/activate") }

// readTextFile returns a text file of the project, unless it is as large as data.
func (p *Plan) readTextFile(name string) (string, bool) {
	path := filepath.Join(p.dir, name)
	if st, err := os.Stat(path); filepath.IsAbs(name) || err != nil || !st.Mode().IsRegular() || st.Size() > 1<<20 {
		return "", false
	}
	text, err := os.ReadFile(path)
	return string(text), err == nil && utf8.Valid(text)
}

// splitIntoSteps separates commands from the beginning of a text for as long as it understands them.
func (p *Plan) splitIntoSteps(text string, depth int) (steps []step) {
	for text = strings.TrimSpace(text); text != ""; {
		m := simpleCommand().FindStringSubmatch(text)
		if m == nil {
			return append(steps, step{text, usesCode})
		}
		first, terminator := strings.TrimSpace(m[1]), m[2]
		hasFallback := terminator == "&&" && strings.Contains(text, "||") // a && b || c cannot be split
		if hasFallback || depth > maxNesting {
			return append(steps, step{text, usesCode})
		}
		does := p.effectOf(first, depth)
		if does == usesCode {
			return append(steps, step{text, usesCode})
		}
		if first != "" {
			steps = append(steps, step{first, does})
		}
		text = strings.TrimSpace(text[len(m[0]):])
	}
	return steps
}

// effectOf classifies a simple command. It adds the scripts and package lists that it reads to packageLists.
func (p *Plan) effectOf(command string, depth int) (does effect) {
	script := scriptCommand().FindStringSubmatch(command)
	switch {
	case variableCommand().MatchString(command):
		return setsVariables
	case strings.HasPrefix(command, `eval "$(`), strings.HasPrefix(command, "echo "):
		return preparesShell
	case script != nil:
		sourced, name := script[1] != "", script[2]
		if outside := strings.ContainsAny(name[:1], "/~$") && !strings.Contains(strings.ToUpper(name), "PWD"); sourced && (outside || isActivation(name)) {
			return preparesShell
		}
		text, found := p.readTextFile(name)
		if !found {
			return usesCode
		}
		p.packageLists += text
		if !sourced {
			does = preparesShell
		}
		for _, s := range p.splitIntoSteps(text, depth+1) {
			does = max(does, s.effect)
		}
		return does
	case !listCommand().MatchString(command) || p.refersToProjectCode(command, ".", 0):
		return usesCode
	case strings.HasPrefix(command, "uv sync") && !strings.Contains(command, "--no-install-project"):
		if project, found := p.readTextFile("pyproject.toml"); !found || builtByUV().MatchString(project) {
			return usesCode
		}
	}
	return installsLists
}

// refersToProjectCode reports whether an installer's arguments, or a package list in subdir, name files other than package lists.
// It adds the lists that it reads to packageLists.
func (p *Plan) refersToProjectCode(text, subdir string, depth int) bool {
	for _, word := range strings.FieldsFunc(comment().ReplaceAllString(text, ""), func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'=[", r) }) {
		name := filepath.Join(subdir, strings.TrimPrefix(word, "-r"))
		if list, found := p.readTextFile(name); found {
			p.packageLists += list
			if depth > maxNesting || p.refersToProjectCode(list, filepath.Dir(name), depth+1) {
				return true
			}
			continue
		}
		_, err := os.Stat(filepath.Join(p.dir, word))
		isPath := err == nil && strings.ContainsAny(word, "/.")
		isUnknown := strings.HasPrefix(word, "$") && !strings.Contains(word, "VIRTUAL_ENV")
		if isPath || isUnknown || localPackage().MatchString(word) {
			return true
		}
	}
	return false
}

// countLeadingSteps returns how many steps at the beginning have at most an effect.
func (p *Plan) countLeadingSteps(maxEffect effect) int {
	if n := slices.IndexFunc(p.steps, func(s step) bool { return s.effect > maxEffect }); n >= 0 {
		return n
	}
	return len(p.steps)
}

// Text returns the commands, and the scripts that they name.
func (p *Plan) Text() string { return p.text }

// Installs reports whether the commands may do more than set variables.
func (p *Plan) Installs() bool { return p.countLeadingSteps(setsVariables) < len(p.steps) }

// SetsVariables reports whether the commands may set variables.
func (p *Plan) SetsVariables() bool {
	return slices.ContainsFunc(p.steps, func(s step) bool { return mentionsVariables().MatchString(s.text) })
}

// Stage is a part of the commands, which runs once for each key.
type Stage struct {
	Key        string
	start, end int
}

// Stages returns the stages of a project's setup in order. snapshot is the digest of the code, or "" outside a snapshot.
func (p *Plan) Stages(project, snapshot string) (stages []Stage) {
	key := func(parts ...any) string {
		sum := sha256.Sum256(fmt.Appendf(nil, "%#v", parts))
		return fmt.Sprintf("%x", sum[:8])
	}
	lists := p.packageLists + p.defaultListsDigest()
	shared := p.countLeadingSteps(installsLists)
	if shared > p.countLeadingSteps(preparesShell) {
		stages = append(stages, Stage{key(project, lists, p.steps[:shared]), 0, shared})
	} else {
		shared = 0
	}
	if shared < len(p.steps) {
		stages = append(stages, Stage{key(p.dir, snapshot, lists, p.text), shared, len(p.steps)})
	}
	return stages
}

// defaultListsDigest returns a digest of the package lists that installers read without being told.
func (p *Plan) defaultListsDigest() string {
	sum := sha256.New()
	dir := os.DirFS(p.dir)
	for _, pattern := range []string{"*requirements*.txt", "requirements/*.txt", "pyproject.toml", "*.lock", "environment*.y*ml", "setup.py", "setup.cfg", ".python-version"} {
		names, _ := fs.Glob(dir, pattern) // the only error is a malformed pattern
		for _, name := range names {
			if b, err := fs.ReadFile(dir, name); err == nil {
				fmt.Fprintf(sum, "%q %x\n", name, sha256.Sum256(b))
			}
		}
	}
	return string(sum.Sum(nil))
}
