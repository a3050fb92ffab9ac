package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"iter"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/cli"
	"swath/cli/home"
	"swath/internal/testutil"
)

// These tests check the manual, which is README.md and the pages under docs/. Its commands must
// work, and its flags and link targets must exist. Its sweep files must be valid. TestReference in
// package cli checks that the generated pages of docs/reference are up to date.
//
// Each page must work on its own, so it gets its own swath home and its own working directory, with a copy of examples/.
// The text after a block's opening fence selects the check:
//
//	sh           each line is run
//	sh slow      needs a cluster, a GPU, a download or the reader's own script; only commands and flags are checked
//	python       run as a script
//	python part  a fragment; only its syntax is checked
//	yaml         planned as a sweep file
//	yaml part    not checked
//
// A block whose fence ends in title="NAME" is saved as the file NAME for the page's later commands. A Python block with a title is not run
// automatically.

// page is a page of the manual.
type page struct {
	file string
	text string
}

// block is a fenced block of a page.
type block struct {
	info  string // the text after the opening fence, without the title
	title string // the name of the file that the block shows, if any
	file  string
	line  int // of the opening fence
	text  string
}

// at returns the file and line number of line i of the block's text.
func (b block) at(i int) string { return fmt.Sprintf("%s:%d", b.file, b.line+1+i) }

// manual reads README.md, then the pages under docs/ in alphabetical order. The blocks of the reports in docs/examples are omitted,
// because they are records of long sweeps.
func manual(t *testing.T) (pages []page, blocks []block) {
	t.Helper()
	files := []string{"README.md"}
	err := walk(func(file string) {
		if strings.HasPrefix(file, "docs/") && strings.HasSuffix(file, ".md") {
			files = append(files, file)
		}
	})
	if err != nil || len(files) == 1 {
		t.Fatalf("there are no pages under docs/ (%v)", err)
	}
	for _, file := range files {
		text := readFile(t, file)
		pages = append(pages, page{file, text})
		if !strings.HasPrefix(file, "docs/examples/") {
			blocks = append(blocks, fenced(t, file, text)...)
		}
	}
	return pages, blocks
}

func readFile(t *testing.T, file string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.FromSlash(file))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// fenced returns the fenced blocks of a page.
func fenced(t *testing.T, file, text string) (blocks []block) {
	t.Helper()
	var open *block
	for i, line := range strings.Split(text, "\n") {
		info, fence := strings.CutPrefix(line, "```")
		switch {
		case fence && open == nil:
			info, title, _ := strings.Cut(info, " title=")
			open = &block{info: info, title: strings.Trim(title, `"`), file: file, line: i + 1}
		case fence:
			blocks = append(blocks, *open)
			open = nil
		case open != nil:
			open.text += line + "\n"
		}
	}
	if open != nil {
		t.Fatalf("%s:%d: the block is never closed", file, open.line)
	}
	return blocks
}

// TestMain runs the program instead of the tests if the test binary is named swath. Building the
// program again would take longer than all commands of the manual.
func TestMain(m *testing.M) {
	home.DefaultAddress = "127.0.0.1:27435" // the user's own coordinator may listen at the usual one
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == "swath" {
		main()
	}
	if err := os.Unsetenv("SWATH_DATA"); err != nil { // the examples must not write to the user's datasets
		panic(err)
	}
	testutil.Main(m)
}

// swathBinary links or copies the test binary to a temporary directory under the name swath.
func swathBinary(t *testing.T) string {
	t.Helper()
	testutil.E2E(t)
	this, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	binary := filepath.Join(t.TempDir(), "swath")
	if runtime.GOOS == "windows" {
		binary += ".exe"
	}
	if os.Link(this, binary) == nil {
		return binary
	}
	b, err := os.ReadFile(this) // a link fails if the directory is on another disk
	if err == nil {
		err = os.WriteFile(binary, b, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// swath runs a command line in this process, with a home of its own, and returns what it printed on standard
// output and on standard error.
func swath(t *testing.T, stdin string, args ...string) (stdout, stderr string, ok bool) {
	t.Helper()
	t.Setenv("SWATH_HOME", t.TempDir())
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var o, e bytes.Buffer
	code := cli.Run(ctx, args, strings.NewReader(stdin), &o, &e)
	return o.String(), e.String(), code == 0
}

func TestManual(t *testing.T) {
	pages, blocks := manual(t)
	t.Run("links", func(t *testing.T) { testManualLinks(t, pages) })
	t.Run("commands", func(t *testing.T) { testManualCommands(t, swathBinary(t), blocks) })
	t.Run("python", func(t *testing.T) { testManualPython(t, swathBinary(t), blocks) })
	t.Run("flags", func(t *testing.T) { testManualFlags(t, blocks) })
	t.Run("sweep files", func(t *testing.T) { testManualSweepFiles(t, blocks) })
	t.Run("messages", func(t *testing.T) { testManualMessages(t, blocks) })
	t.Run("spelling", func(t *testing.T) { testManualSpelling(t, pages) })
}

var (
	fencedBlock = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan    = regexp.MustCompile("`[^`]*`")
	link        = regexp.MustCompile(`\]\(([^)#:]*)(#[^)]+)?\)`)
	heading     = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notInAnchor = regexp.MustCompile(`\]\([^)]*\)|[^\p{L}\p{N} _-]`)
)

// prose returns a page without its code.
func prose(text string) string {
	return codeSpan.ReplaceAllString(fencedBlock.ReplaceAllString(text, ""), "")
}

// anchors returns the anchors of a page's headings, as GitHub and mkdocs.yml derive them.
func anchors(text string) (list []string) {
	for _, m := range heading.FindAllStringSubmatch(fencedBlock.ReplaceAllString(text, ""), -1) {
		list = append(list, "#"+strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return list
}

// testManualLinks checks that links to files, directories and headings have a target.
func testManualLinks(t *testing.T, pages []page) {
	for _, file := range []string{"ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md"} {
		pages = append(slices.Clip(pages), page{file, readFile(t, file)})
	}
	for _, p := range pages {
		for _, m := range link.FindAllStringSubmatch(prose(p.text), -1) {
			target := p.file
			if m[1] != "" {
				target = filepath.ToSlash(filepath.Join(filepath.Dir(p.file), m[1]))
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: the link %s is broken: %v", p.file, m[0], err)
			} else if m[2] != "" && !slices.Contains(anchors(readFile(t, target)), m[2]) {
				t.Errorf("%s: %s has no heading for %s", p.file, target, m[2])
			}
		}
	}
}

var (
	variablePart  = regexp.MustCompile("\\.\\.\\.|…|: |\"[^\"]*\"|`[^`]*`|\\b[A-Z][A-Z_]*\\b|\\S*\\d\\S*")
	concatenation = regexp.MustCompile(`" ?\+\s*"`)
)

// testManualMessages checks that the messages quoted in docs/troubleshooting.md still occur in the source.
//
// Convention: each line of a block fenced as "text" is a message of swath. Write its variable parts as NAME (in capitals) or "...".
// Words with digits and text in quotes also count as variable. The line is split at these parts and at colons, and every piece must
// occur in a Go or Python file that is not a test. Fence the output of other programs as "console".
func testManualMessages(t *testing.T, blocks []block) {
	var all strings.Builder
	err := walk(func(file string) {
		if strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") || path.Dir(file) == "python/swath" {
			all.WriteString(readFile(t, file))
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	source := concatenation.ReplaceAllString(all.String(), "")
	missing := func(message string) []string {
		return slices.DeleteFunc(variablePart.Split(message, -1), func(piece string) bool {
			return strings.Contains(source, strings.Trim(piece, " .,;:()"))
		})
	}
	if got := missing("FILE: no version of swath ever printed this: 3 trials"); len(got) != 1 {
		t.Fatalf("the missing pieces of an invented message are %q, want one", got)
	}
	for _, b := range blocks {
		if b.file != "docs/troubleshooting.md" || b.info != "text" {
			continue
		}
		for i, message := range strings.Split(b.text, "\n") {
			if pieces := missing(message); len(pieces) > 0 {
				t.Errorf("%s: the source does not contain %q", b.at(i), pieces)
			}
		}
	}
}

// british matches common British spellings. "cancelled" is allowed, because it is the name of a state.
var british = regexp.MustCompile(`(?i)\b(\w*(colo|behavio|neighbo|favo|hono|flavo)ur\w*|` +
	`\w*(optim|recogn|normal|initial|minim|maxim|organ|summar|serial|random|visual|custom|priorit|synchron|author|util|regular|standard|` +
	`special|general|parallel|quant|token|categor|parameter)is(e|es|ed|er|ers|ing|ation|ations)|` +
	`analys(e|ed|ing)|(un)?(label|model|travel|signal)l(ed|ing)|centre[sd]?|licence|catalogue|grey|artefacts?|whilst|judgements?)\b`)

// testManualSpelling checks that the prose of handwritten pages has American spelling.
func testManualSpelling(t *testing.T, pages []page) {
	for _, p := range pages {
		if strings.HasPrefix(p.text, "<!-- Generated") || strings.HasPrefix(p.file, "docs/examples/") {
			continue
		}
		if words := british.FindAllString(prose(p.text), -1); words != nil {
			t.Errorf("%s: use American spelling for %s", p.file, strings.Join(words, ", "))
		}
	}
}

// testManualCommands runs the commands in blocks fenced as "sh", page by page.
func testManualCommands(t *testing.T, binary string, blocks []block) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("there is no sh to run the commands with")
	}
	pages := map[string][]block{}
	for _, b := range blocks {
		if b.info == "sh" || b.title != "" {
			pages[b.file] = append(pages[b.file], b)
		}
	}
	if len(pages) < 10 {
		t.Errorf("only %d pages of the manual have commands", len(pages))
	}
	for file, blocks := range pages {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			runPage(t, shell, binary, blocks)
		})
	}
}

// libraryPythons are the interpreters for scripts that import a library.
var libraryPythons = map[string]string{"hydra": os.Getenv("SWATH_HYDRA"), "wandb": os.Getenv("SWATH_WANDB")}

// searchPath returns the PATH for a page's commands: swath, and a Python with the library that the page's script imports.
func searchPath(t *testing.T, binary string, blocks []block) string {
	dirs := []string{filepath.Dir(binary)}
	for library, python := range libraryPythons {
		if !slices.ContainsFunc(blocks, func(b block) bool { return strings.Contains(b.text, "import "+library+"\n") }) {
			continue
		}
		if python == "" {
			t.Skipf("set SWATH_%s to a Python that has %s", strings.ToUpper(library), library)
		}
		dirs = append(dirs, filepath.Dir(python))
	}
	return strings.Join(append(dirs, os.Getenv("PATH")), string(os.PathListSeparator))
}

// runPage saves the files of a page and runs its commands, in the order of the blocks.
func runPage(t *testing.T, shell, binary string, blocks []block) {
	if slices.ContainsFunc(blocks, func(b block) bool { return b.info == "python" }) && !anyOnPath("python", "python3") {
		t.Skip("the page has a Python script, and Python was not found")
	}
	dir, swathHome, path := t.TempDir(), t.TempDir(), searchPath(t, binary, blocks)
	if err := os.CopyFS(filepath.Join(dir, "examples"), os.DirFS("examples")); err != nil {
		t.Fatal(err)
	}
	for _, b := range blocks {
		if b.title != "" {
			if err := os.WriteFile(filepath.Join(dir, b.title), []byte(b.text), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		for i, line := range strings.Split(strings.TrimSpace(b.text), "\n") {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			cmd := exec.CommandContext(ctx, shell, "-ec", line)
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), "SWATH_HOME="+swathHome, "SWATH_HTTP=off", "PATH="+path)
			out, err := cmd.CombinedOutput()
			cancel()
			if err != nil {
				t.Fatalf("%s: %s: %v\n%s", b.at(i), line, err, out)
			}
			if _, rest, writes := strings.Cut(line, " -o "); writes {
				if _, err := os.Stat(filepath.Join(dir, strings.Fields(rest)[0])); err != nil {
					t.Errorf("%s: %s: the output is missing: %v", b.at(i), line, err)
				}
			}
		}
	}
}

var chosenPython = os.Getenv("SWATH_PYTHON")

var missingPackage = regexp.MustCompile(`ModuleNotFoundError: No module named '(pandas|polars|optuna)'`)

// testManualPython runs the Python blocks with the module in python/. Missing packages skip a block, unless SWATH_PYTHON promises them.
func testManualPython(t *testing.T, binary string, blocks []block) {
	python := cmp.Or(chosenPython, "python3")
	if out, err := exec.CommandContext(t.Context(), python, "-c", "import cloudpickle").CombinedOutput(); err != nil {
		if chosenPython == "" {
			t.Skip("python3 with cloudpickle was not found: set SWATH_PYTHON to a Python that has cloudpickle, pandas, polars and Optuna")
		}
		t.Fatalf("SWATH_PYTHON cannot import cloudpickle: %v\n%s", err, out)
	}
	module, err := filepath.Abs("python")
	if err != nil {
		t.Fatal(err)
	}
	dirs := map[string]string{} // of the pages that have a runnable block
	for _, b := range blocks {
		if !strings.HasPrefix(b.info, "python") {
			continue
		}
		dir, args := t.TempDir(), []string{"-m", "py_compile", "example.py"}
		if b.info == "python" && b.title == "" {
			dirs[b.file] = cmp.Or(dirs[b.file], dir)
			dir, args = dirs[b.file], []string{"example.py"}
		}
		t.Run(b.at(0), func(t *testing.T) {
			if err := os.WriteFile(filepath.Join(dir, "example.py"), []byte(b.text), 0o644); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, python, args...)
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), "SWATH_HOME="+filepath.Join(dir, "home"), "SWATH_HTTP=off", "PYTHONPATH="+module,
				"PYTHONDONTWRITEBYTECODE=1", "PATH="+filepath.Dir(binary)+string(os.PathListSeparator)+os.Getenv("PATH"))
			out, err := cmd.CombinedOutput()
			if missing := missingPackage.Find(out); missing != nil && chosenPython == "" {
				t.Skipf("%s", missing)
			}
			if err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
	if dirs["README.md"] == "" {
		t.Error("README.md has no Python example that runs")
	}
}

func anyOnPath(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, err := exec.LookPath(name)
		return err == nil
	})
}

var flagOfLine = regexp.MustCompile(`(^|\s)(--[a-z][a-z0-9-]*)`)

// testManualFlags checks that swath's help lists the command and the flags of every command line.
func testManualFlags(t *testing.T, blocks []block) {
	helps := map[string]string{}
	help := func(subcommand []string) string {
		key := strings.Join(subcommand, " ")
		if _, ok := helps[key]; !ok {
			out, stderr, ok := swath(t, "", append(subcommand, "--help")...)
			if !ok {
				t.Errorf("swath %s --help fails:\n%s", key, stderr)
			}
			helps[key] = out
		}
		return helps[key]
	}
	checked := 0
	for _, b := range blocks {
		if b.info != "sh" && b.info != "sh slow" {
			continue
		}
		for i, command := range commands(b.text) {
			line := strings.Replace(command, "go run . ", "swath ", 1)
			words := strings.Fields(line)
			if len(words) < 2 || words[0] != "swath" {
				continue
			}
			subcommand := words[1:2]
			if len(words) > 2 && slices.Contains([]string{"bench", "data", "launch", "token"}, subcommand[0]) {
				subcommand = words[1:3]
			}
			text := help(subcommand)
			if !strings.Contains(text, "swath "+strings.Join(subcommand, " ")) {
				t.Errorf("%s: there is no subcommand %s", b.at(i), strings.Join(subcommand, " "))
			}
			ours, _, _ := strings.Cut(line, " -- ") // the rest are arguments of another program
			for _, m := range flagOfLine.FindAllStringSubmatch(ours, -1) {
				if !slices.Contains(strings.Fields(text), m[2]) {
					t.Errorf("%s: swath %s has no flag %s", b.at(i), strings.Join(subcommand, " "), m[2])
				}
			}
			checked++
		}
	}
	if checked < 10 {
		t.Errorf("only %d commands found in the manual", checked)
	}
}

// commands yields the commands of a text, each with its line number. The commands of a pipe are separate.
func commands(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for i, line := range strings.Split(text, "\n") {
			for command := range strings.SplitSeq(line, " | ") {
				if !yield(i, command) {
					return
				}
			}
		}
	}
}

// testManualSweepFiles plans the sweep files of the manual, and a sweep file for the example of each key in the reference.
func testManualSweepFiles(t *testing.T, blocks []block) {
	plan := func(what, file string) {
		if _, stderr, ok := swath(t, file, "plan", "-", "--limit", "1"); !ok {
			t.Errorf("the manual: %s cannot be planned:\n%s\n%s", what, stderr, file)
		}
	}
	shown := 0
	for _, b := range blocks {
		if b.info == "yaml" {
			plan("the file at "+b.at(0), b.text)
			shown++
		}
	}
	if shown == 0 {
		t.Error("the manual shows no sweep file")
	}

	base := map[string]string{
		"method":     "method: grid",
		"command":    "command: [run]",
		"parameters": "parameters: {heads: {values: [2, 4]}, embed_dim: {values: [48, 96]}, epochs: {values: [80, 160]}}",
		"metric":     "metric: {name: loss}",
	}
	_, keys, _ := strings.Cut(readFile(t, "docs/reference/sweep-file.md"), "\n## Keys\n")
	keys, _, _ = strings.Cut(keys, "\n## ")
	examples := regexp.MustCompile("(?m)^Example: `(([a-z_]+): .*)`$").FindAllStringSubmatch(keys, -1)
	if n := strings.Count(keys, "\n### "); n == 0 || n != len(examples) {
		t.Errorf("the reference has %d keys and %d examples: end each description in sweeps/spec/schema.go with an example", n, len(examples))
	}
	for _, m := range examples {
		text, key := m[1], m[2]
		file := text + "\n"
		for other, line := range base {
			runs := []string{"trainer", "program", "command"}
			if other != key && (!slices.Contains(runs, other) || !slices.Contains(runs, key)) {
				file += line + "\n"
			}
		}
		if key == "patience" { // only a search can end early
			file = strings.Replace(file, "method: grid", "method: bayes", 1)
		}
		plan("the example of "+key, file)
	}
}
