package sweepfile

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/sweeps/spec"
	"swath/worker/code"
	"swath/worker/gpu"
)

// This file makes a first sweep of a program that has no sweep file yet.

// isProgram reports whether somebody named a program where a sweep file belongs.
func isProgram(file string, text []byte) bool {
	if command.IsBinary(text) || filepath.Ext(file) == ".py" || filepath.Ext(file) == ".ipynb" {
		return true
	}
	_, err := spec.ParseYAMLAsStrings(text)
	return err != nil && command.IsSourceFile(file, text)
}

// proposeSweepFile prints a sweep file for a program. If it is to run, and the user agrees, the file is written, and its name returned. What the program
// needs is asked first. typed is the command that runs the program; nil if the user has named only the program.
func (a *Loader) proposeSweepFile(ctx context.Context, program string, typed *typedCommand, opt Options) (file string, source []byte, err error) {
	set := opt.set
	file, name := unusedSweepFile(program)
	dir, err := os.Getwd()
	if err != nil {
		return "", nil, fmt.Errorf("working directory: %w", err)
	}
	task, words := &sweeps.Task{Program: program}, []string{program}
	if typed != nil {
		task, words = taskOfLine(dir, typed.words), typed.words
	}
	script := code.MacroValues(dir, task).Program
	draft := spec.Draft{Name: name, Program: filepath.ToSlash(program), Assignments: set, Result: script.UnnamedMetric()}
	configFiles := code.ConfigCandidates(dir, &sweeps.Task{Command: slices.Concat(words, set)}, nil, false)
	draft.Options, draft.Config = script.TunableOptions(configFiles, code.ConfigReader(dir, task, nil))
	if slices.ContainsFunc(set, configfile.IsConfigFile) && !strings.Contains(strings.Join(set, " "), draft.Config) {
		draft.Config = "" // the user has chosen another file
	}
	draft.Options = append(draft.Options, script.FrameworkOptions(draft.Program, set, os.ReadFile)...)
	canPrompt := a.Command == "run" && a.CanPrompt()
	if typed != nil { // the line already works, so it needs no other values
		draft.Command, draft.Comment = typed.text, typed.comment
		draft.Options = withValuesOfLine(draft.Options, script.Parse(typed.words))
	} else {
		draft.Subcommand, draft.ModuleDir = script.TrainSubcommand(), code.UnreachableModuleDir(dir, program)
	}
	if a.Command == "run" && typed == nil {
		draft.Assignments = slices.Concat(a.cpuFallbackAssignments(draft.Options), outputDirAssignments(draft.Options), trainingSwitchAssignments(draft.Options), set)
	}

	// Ask for the values that the program requires.
	source, missing := draft.SweepFile()
	for canPrompt && len(missing) > 0 && missing[0] != spec.NothingToVary {
		value, err := a.Prompt(fmt.Sprintf("%s needs a value for %s:", program, missing[0]))
		if err != nil {
			return "", nil, err
		}
		if value == "" {
			break
		}
		draft.Assignments = append(draft.Assignments, missing[0]+"="+value)
		source, missing = draft.SweepFile()
	}
	earlier := a.findEarlierWork(ctx, dir, task)
	a.addOutputs(&draft, source, dir, typed, earlier.outputs)
	source, missing = draft.SweepFile()
	source = a.withChosenObjective(source, earlier, opt)
	if unknown := script.ImportedClasses(); len(unknown) > 0 && slices.Contains(missing, spec.NothingToVary) {
		a.Warn("%s takes options from %s, which no installed package defines\nhint: activate the program's environment, and repeat the command",
			program, strings.Join(unknown, ", "))
	}

	// Print the proposal.
	if a.JSON {
		err = a.PrintJSON(map[string]string{"event": "proposed", "file": file, "source": string(source)})
	} else {
		_, err = a.Stdout.Write(source)
	}
	if err != nil {
		return "", nil, err
	}

	// The program may need an edit to read the parameters. Nothing is written unless the sweep can then start.
	var change programEdit
	if proposed, err := resolve(file, source, Options{NoCheck: true}); err == nil && len(missing) == 0 { // Read reports the error
		change = planProgramEdit(program, script, &proposed.File)
	}
	needsManualEdit := change.advice != "" && change.diffLines == nil
	if !canPrompt || len(missing) > 0 || needsManualEdit {
		manualSteps := ""
		if len(missing) > 0 {
			manualSteps = ", fill in " + strings.Join(missing, ", ")
		}
		if change.advice != "" {
			manualSteps = fmt.Sprintf(", let the program read the parameters (%s)", change.advice)
		}
		problem := program + " is a program, not a sweep file"
		if typed != nil {
			problem = "nothing says what to vary\nhint: add --vary NAME=VALUE,VALUE before --"
		}
		return "", nil, fmt.Errorf("%w: %s\nhint: save the proposed sweep file as %s%s, and start the sweep with `swath run %s`",
			sweeps.ErrInvalid, problem, file, manualSteps, shell.Quote(file))
	}

	question := fmt.Sprintf("write this to %s, and start the sweep?", file)
	if change.diffLines != nil {
		a.Note("%s does not read %s yet. The change below fixes that, and does not affect runs outside a sweep. The original would be saved as %s:\n%s",
			program, strings.Join(change.unreadParams, ", "), change.backupPath, strings.Join(change.diffLines, "\n"))
		question = fmt.Sprintf("change %s, write the sweep to %s, and start it?", program, file)
	}
	if err := a.Confirm(question, "nothing was written"); err != nil {
		return "", nil, err
	}
	if err := change.apply(); err != nil {
		return "", nil, err
	}
	code.ForgetSources()
	return file, source, writeNewFile(file, source, modeFor(source))
}

// withValuesOfLine returns a script's options with the values of a working command line as their defaults. None is missing.
func withValuesOfLine(options []command.Declaration, line *command.Invocation) (all []command.Declaration) {
	for _, o := range options {
		option := *o.Option
		option.Required = false
		if value, _ := line.Value(o.Parameter); value != "" && !strings.Contains(value, "${") {
			option.Default = value
			if _, err := strconv.ParseFloat(value, 64); err != nil {
				option.Default = strconv.Quote(value)
			}
		}
		all = append(all, command.Declaration{Parameter: o.Parameter, Option: &option})
	}
	return all
}

// fileStem returns the name of a program's sweep file, without a number or an extension.
func fileStem(program string) string {
	return strings.TrimSuffix(filepath.Base(program), filepath.Ext(program))
}

// unusedSweepFile returns the path of a program's next sweep file. If that has a number, name is the one that its sweeps share with the first file's,
// so that they are numbered in one sequence.
func unusedSweepFile(program string) (file, name string) {
	stem := fileStem(program)
	file = unusedFileName(stem, ".yaml")
	if file != stem+".yaml" {
		name = sweeps.SanitizeName(stem)
	}
	return file, name
}

// modeFor returns the mode of a sweep file that swath saves: with a secret, only its owner may read it.
func modeFor(source []byte) os.FileMode {
	if len(spec.SecretsIn(source).For(command.InFiles)) > 0 {
		return 0o600
	}
	return 0o644
}

// Rewrite replaces the content of a sweep file.
func Rewrite(path string, source []byte) error {
	if modeFor(source) == 0o600 {
		return fileio.ReplacePrivate(path, source)
	}
	return fileio.Replace(path, source)
}

func writeNewFile(file string, source []byte, mode os.FileMode) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return fmt.Errorf("write the sweep file: %w", err)
	}
	_, err = f.Write(source)
	return errors.Join(err, f.Close())
}

// unusedFileName returns the name of a file that does not exist yet.
func unusedFileName(name, ext string) string {
	file := name + ext
	for n := 2; fileio.Exists(file); n++ {
		file = fmt.Sprintf("%s-%d%s", name, n, ext)
	}
	return file
}

// cpuFallbackAssignments returns the values with which a program trains on the CPU, if it would use a GPU, and this machine has none.
func (a *Loader) cpuFallbackAssignments(options []command.Declaration) (given []string) {
	for _, o := range options {
		if value := o.CPUValue(); value != "" {
			given = append(given, o.Parameter+"="+value)
		}
	}
	if given == nil {
		return nil
	}
	if set, err := gpu.Find(context.Background(), a.Config.GPUs, os.LookupEnv); err != nil || len(set.Devices) > 0 {
		return nil
	}
	return given
}

// outputDirAssignments returns the values with which each trial writes into its own directory: trials that run at the same time would overwrite each other's
// files. A program that can resume writes into its checkpoint directory. It is not told to resume, because some scripts then train longer.
func outputDirAssignments(options []command.Declaration) (given []string) {
	dir := "${artifacts}"
	if slices.ContainsFunc(options, command.Declaration.IsResumeOption) {
		dir = "${checkpoints}"
	}
	for _, o := range options {
		file := o.DefaultOutputPath()
		if fileio.IsDir(file) { // the program may not make it
			given = append(given, o.Parameter+"="+dir)
		} else if file != "" {
			given = append(given, o.Parameter+"="+dir+"/"+filepath.Base(file))
		}
	}
	return given
}

// trainingSwitchAssignments returns the values for the switches without which a program does nothing.
func trainingSwitchAssignments(options []command.Declaration) (given []string) {
	for _, o := range options {
		if o.EnablesTraining() {
			given = append(given, o.Parameter+"=true")
		}
	}
	return given
}

// programEdit is a change of a program that does not read the parameters of a sweep. The zero value changes nothing.
type programEdit struct {
	program          string
	backupPath       string
	unreadParams     []string
	advice           string   // what the user can do
	diffLines        []string // what changes, as diff shows it; none if only the user can make the change
	oldText, newText string
}

func planProgramEdit(program string, script *command.Program, proposed *File) programEdit {
	var names []string
	params := sweeps.Params{}
	for _, p := range proposed.Spec.Space.Parameters() {
		names = append(names, p.Name)
		params[p.Name] = int64(1)
	}
	delivery, _ := proposed.planDelivery(params) // Read reports the error
	names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(delivery.NotInFiles, name) })
	c := programEdit{program: program, backupPath: unusedFileName(program, ".orig")}
	c.unreadParams, c.advice = script.Parse(proposed.Spec.Task().Command).UnreadParams(names)
	if c.advice == "" {
		c.unreadParams = script.ParamsWithoutOption(names)
		if len(c.unreadParams) > 0 {
			c.advice = script.HintToAddOptions(c.unreadParams)
		}
	}
	if text, err := os.ReadFile(program); err == nil && c.advice != "" {
		c.oldText = string(text)
		c.newText, c.diffLines = script.ParameterizeSource(c.oldText, c.unreadParams)
	}
	return c
}

// apply changes the program, unless somebody else has changed it.
func (c programEdit) apply() error {
	if c.diffLines == nil {
		return nil
	}
	path, err := filepath.EvalSymlinks(c.program)
	if err != nil {
		return fmt.Errorf("change the program: %w", err)
	}
	now, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("change the program: %w", err)
	}
	if string(now) != c.oldText {
		return fmt.Errorf("%w: %s has changed since it was read\nhint: repeat the command", sweeps.ErrConflict, c.program)
	}
	st, err := os.Stat(path)
	if err == nil {
		err = os.WriteFile(c.backupPath, now, st.Mode())
	}
	if err == nil {
		err = fileio.Replace(path, []byte(c.newText))
	}
	if err == nil {
		err = os.Chmod(path, st.Mode())
	}
	if err != nil {
		return fmt.Errorf("change the program: %w", err)
	}
	return nil
}
