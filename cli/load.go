package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/code"
)

// sweepFile is a sweep file that was read, and that can be run.
type sweepFile struct {
	path    string
	call    string // what messages name in its place, if a program wrote the file; else empty
	source  []byte
	spec    *spec.Spec
	plan    *spec.Plan
	count   spec.Count
	workDir string       // relative paths of the program begin here
	data    []dataFolder // once it was listed
	code    *code.Program
	// withoutGoal is the file as its author wrote it, if it does not say the goal of its objective, and source has the goal that the objective's name
	// tells.
	withoutGoal []byte
	// objectiveOpen says that the file leaves its metric open, as a proposed file does. Then the objective comes from what the first trial prints.
	objectiveOpen bool
}

// fileOptions are the flags of the commands that read a sweep file.
type fileOptions struct {
	program string
	runCap  uint64 // 0 keeps the file's run_cap
	set     []string
	strict  bool
	call    string
}

// AddFlags adds the options to a command's flags.
func (opt *fileOptions) AddFlags(f *pflag.FlagSet) {
	f.StringVar(&opt.program, "program", "", "`file` to run, for a sweep file that names no program")
	f.Uint64Var(&opt.runCap, "run-cap", 0, "maximum number of trials, instead of the sweep file's run_cap")
	f.StringArrayVar(&opt.set, "set", nil, "`NAME=VALUE` gives a parameter one value, instead of the values in the file; repeat it for others")
	f.BoolVar(&opt.strict, "strict", false, "treat warnings about the sweep file as errors")
	f.StringVar(&opt.call, "call", "", "what messages name in place of a file that a program wrote to standard input")
	_ = f.MarkHidden("call") // it exists
}

// load reads a sweep file that is to be run.
func (a *app) load(file string, opt fileOptions) (*sweepFile, error) {
	f, err := a.read(file, opt)
	if err == nil && len(f.spec.Refused) > 0 {
		return nil, f.spec.Refused
	}
	return f, err
}

// read reads and parses a sweep file, and prints its warnings.
func (a *app) read(file string, opt fileOptions) (*sweepFile, error) {
	source, err := a.readSweep(file)
	if err != nil {
		return nil, err
	}
	proposed := isProgram(file, source)
	if proposed {
		if file, source, err = a.propose(file, opt.set); err != nil {
			return nil, err
		}
	}
	a.lastFile = sweepSource{lines: spec.Lines(source), call: opt.call}
	if source, err = spec.Expand(source, file, includeResolver(file).list, includeResolver(file).read); err != nil {
		return nil, err
	}
	for _, change := range opt.set {
		if proposed {
			break // the file has it
		}
		if source, err = spec.WithValue(source, change); err != nil {
			return nil, err
		}
	}
	if opt.program != "" {
		source = spec.WithProgram(source, opt.program)
	}
	if opt.runCap != 0 {
		source = spec.WithRunCap(source, opt.runCap)
	}
	written := source
	source = spec.WithUsualGoal(source)
	s, plan, err := spec.Read(source, file)
	if err == nil && len(s.Refused) > 0 {
		if program := jobProgram(s.Job); program != "" {
			a.note("the job runs %s: to run another file, name it with --program", program)
			source = spec.WithProgram(source, program)
			said := s.Warnings // warnings about the file as the user wrote it, before the program was added
			if s, plan, err = spec.Read(source, file); s != nil {
				s.Warnings = said
			}
		}
	}
	var warnings spec.FileErrors
	if s != nil {
		for _, w := range s.Warnings {
			if w.Line <= len(a.lastFile.lines) { // lines beyond the file's own come from flags
				warnings = append(warnings, &w)
			}
		}
	}
	if err == nil {
		if w := plan.Repeats(); w != nil {
			warnings = append(warnings, w)
		}
	}
	if opt.strict && len(warnings) > 0 && (err == nil || s != nil) {
		return nil, warnings
	}
	for _, w := range warnings {
		a.note("%s: warning: %s", a.errorPosition(w), w.Message)
	}
	if err != nil {
		if isSettings(source) {
			return nil, fmt.Errorf("%w: %s is a settings file of swath, not a sweep: a sweep file has method and parameters; see `swath help run`", sweeps.ErrInvalid, file)
		}
		return nil, err
	}
	cwd, err := os.Getwd()
	if err != nil {
		return nil, fmt.Errorf("working directory: %w", err)
	}
	f := &sweepFile{path: file, call: opt.call, source: source, spec: s, plan: plan, count: plan.Count(), workDir: cwd, objectiveOpen: spec.LeavesObjective(source)}
	if !bytes.Equal(source, written) && s.Objective.Goal == sweeps.Maximize {
		f.withoutGoal = written
	}
	f.chooseWorkDir()
	var grave spec.FileErrors
	for _, m := range f.mistakes() {
		if opt.strict && m.grave {
			grave = append(grave, m.FileError)
			continue
		}
		a.note("%s: warning: %s", a.errorPosition(m.FileError), m.Message)
	}
	if grave != nil {
		return nil, grave
	}
	return f, nil
}

// withGoalOf returns the file for a sweep that has begun. If the file does not say the goal of its objective, the sweep keeps the one that it has.
func (f *sweepFile) withGoalOf(before *spec.Spec) *sweepFile {
	if f.withoutGoal == nil || before.Objective.Name != f.spec.Objective.Name || before.Objective.Goal == f.spec.Objective.Goal {
		return f
	}
	s, plan, err := spec.Read(f.withoutGoal, f.path)
	if err != nil {
		return f
	}
	kept := *f
	kept.source, kept.spec, kept.plan, kept.withoutGoal = f.withoutGoal, s, plan, nil
	return &kept
}

// chooseWorkDir chooses the current directory, as W&B's agent does. If the program, or the data of a command that names no
// program, exists only beside the sweep file, it chooses that directory.
func (f *sweepFile) chooseWorkDir() {
	if f.path == "-" {
		return
	}
	dir, err := filepath.Abs(filepath.Dir(f.path))
	if err != nil {
		return
	}
	for _, name := range append(f.modules(), f.programFiles()...) {
		if isFile(filepath.Join(f.workDir, name)) {
			return
		}
		if isFile(filepath.Join(dir, name)) {
			f.workDir = dir
			return
		}
	}
	for _, name := range f.spec.Data {
		if !exists(filepath.Join(f.workDir, name)) && exists(filepath.Join(dir, name)) {
			f.workDir = dir
			return
		}
	}
}

// modules returns the files that a module of Python may be, if the command starts one.
func (f *sweepFile) modules() []string {
	i := slices.Index(f.spec.Command, "-m") + 1
	if i == 0 || i == len(f.spec.Command) {
		return nil
	}
	module := strings.ReplaceAll(f.spec.Command[i], ".", "/")
	return []string{module + ".py", module + "/__main__.py"}
}

// programFiles are the items of the command that may be files.
func (f *sweepFile) programFiles() []string {
	var names []string
	if f.spec.Program != "" {
		names = append(names, f.spec.Program)
	}
	for _, item := range command.Words(f.spec.Command) {
		if !strings.Contains(item, "${") && !strings.HasPrefix(item, "-") {
			names = append(names, item)
		}
	}
	return names
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func isFile(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.Mode().IsRegular()
}

// check looks for mistakes that would make every trial fail, before anything is recorded: a missing trainer or program,
// or parameters that the trainer refuses.
func (f *sweepFile) check() error {
	if f.spec.Trainer == "" {
		return f.checkProgram()
	}
	return f.checkTrainer()
}

// checkProgram looks for the program on this machine.
func (f *sweepFile) checkProgram() error {
	if p := f.spec.Program; p != "" && !isFile(filepath.Join(f.workDir, p)) && !(filepath.IsAbs(p) && isFile(p)) && !installed(p) {
		return f.spec.ErrorAt("program", "program %s: no such file in %s or beside the sweep file: run swath where the program is, or pass --no-check if only the workers have it", p, f.workDir)
	}
	planned, err := f.first()
	if err != nil {
		return err
	}
	argv, err := f.argv(planned)
	if err != nil {
		return err
	}
	name := argv[0]
	if strings.ContainsRune(name, filepath.Separator) {
		path := name
		if !filepath.IsAbs(path) {
			path = filepath.Join(f.workDir, path)
		}
		if !isFile(path) {
			return f.spec.ErrorAt("command", "program %s: no such file: correct the command, or pass --no-check if only the workers have it", path)
		}
		return nil
	}
	if _, err := exec.LookPath(name); err != nil && name != "python" && !isFile(filepath.Join(f.workDir, name)) {
		return f.spec.ErrorAt("command", "program %q is not on the PATH: install it or correct the command, or pass --no-check if only the workers have it", name)
	}
	return nil
}

// installed reports whether a program is on the PATH.
func installed(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil && filepath.Base(name) == name
}

// argv is the command line of a trial, as it would be on this machine; none for a
// built-in trainer.
func (f *sweepFile) argv(p sweeps.Planned) ([]string, error) {
	values := code.Values(f.workDir, f.spec.Task())
	values.ParamsFile, values.Names = "params.json", command.NamesOf(p.ID, p.Index, f.spec.Name)
	argv, err := command.Line(f.spec.Task(), p.Params, values)
	if err != nil {
		return nil, f.spec.ErrorAt("command", "%s, in trial %d", oneLine(err), p.Index)
	}
	return argv, nil
}

// first is the first trial that no constraint excludes.
func (f *sweepFile) first() (sweeps.Planned, error) {
	for i := f.plan.Skip(0); i < f.plan.Size(); i = f.plan.Skip(i + 1) {
		p, err := f.plan.At(i)
		if errors.Is(err, sweeps.ErrExcluded) {
			continue
		}
		return p, err
	}
	return sweeps.Planned{}, f.spec.ErrorAt("constraints", "the constraints exclude all trials: loosen them")
}

// maxFile bounds a sweep file, in bytes. The file is stored with the sweep's record, and sent with every trial.
const maxFile = 4 << 20

// readFile reads a sweep file; "-" is standard input.
func (a *app) readFile(file string) ([]byte, error) {
	in := a.stdin
	if file != "-" {
		f, err := os.Open(file)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil, fmt.Errorf("%s: no such file", file)
		case err != nil:
			return nil, fmt.Errorf("%s: cannot read the sweep file: %w", file, WithoutPath(err))
		}
		defer func() { _ = f.Close() }() // opened for reading
		in = f
	}
	b, err := io.ReadAll(io.LimitReader(in, maxFile+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: cannot read the sweep file: %w", file, WithoutPath(err))
	case len(b) > maxFile:
		return nil, fmt.Errorf("%s: more than %d MiB, too large for a sweep file: is it the right file? Write a range of whole numbers with min and max, not as a list", file, maxFile>>20)
	}
	return b, nil
}

// WithoutPath is the system's error without the path, which the message has already.
func WithoutPath(err error) error {
	var p *fs.PathError
	if errors.As(err, &p) {
		return p.Err
	}
	return err
}
