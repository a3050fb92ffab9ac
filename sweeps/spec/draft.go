package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
)

// NothingToVary is what a proposed file lacks if nothing tells what to vary.
const NothingToVary = "what to vary"

// Draft describes a program that gets its first sweep file.
type Draft struct {
	Name        string // empty for that of the file
	Program     string
	Command     string // the line that runs the program, which then replaces it in the file; mostly empty
	Comment     string // the file's first line, if it has a command
	Options     []command.Declaration
	Assignments []string              // values that are chosen, as NAME=VALUE
	Result      command.UnnamedMetric // what the program prints without a name; mostly none
	Subcommand  string                // the subcommand that trains; mostly empty
	ModuleDir   string                // the directory where Python finds the program's modules; empty if it looks there anyway
	Config      string                // the config file whose keys are among the options; mostly empty
	MoreConfigs []string              // further files for settings
	Outputs     DraftOutputs
}

// DraftOutputs describes where the trials of a first sweep file save their models.
type DraftOutputs struct {
	Entries         sweeps.Outputs
	Guess           string   // the model from which they are guessed; may be empty
	OnRequest       []string // the entries that only an option would make the script write
	IsDisabled      bool     // trials cannot have a view, so the entries are a comment
	UsesCheckpoints bool     // an option has the value ${checkpoints}
}

// SweepFile returns a first sweep file for a program: it varies one of the options, and lists the others with their defaults. missing are the
// parameters to which the file cannot give a value.
func (f Draft) SweepFile() (file []byte, missing []string) {
	options := f.Options
	assigned := map[string]string{}
	unwritten := []string{} // the assigned parameters that are not written yet
	for _, assignment := range f.Assignments {
		name, value, _ := strings.Cut(assignment, "=")
		name = strings.ReplaceAll(name, "-", "_")
		definition := flowStyleCopy(nil)
		setEntry(definition, "value", flowStyleCopy(parseNode(value)))
		assigned[name] = marshalNode(definition)
		unwritten = append(unwritten, name)
	}
	example := ""
	for _, o := range options { // an option without a default, as a shell's script has it
		if o.Default == "" && o.Choices == "" && o.Switch == nil && slices.Contains(strings.Split(o.Parameter, "_"), "lr") {
			example = o.Parameter
		}
	}
	optionToVary := bestOptionToVary(slices.DeleteFunc(slices.Clone(options), func(o command.Declaration) bool { return assigned[o.Parameter] != "" }))
	// A user who sets the very parameter that a sweep would vary wants to try that value.
	isOneTrial := assigned[cmp.Or(bestOptionToVary(options), example)] != ""
	if isOneTrial {
		optionToVary, example = "", ""
	}

	var b strings.Builder
	f.writeProgram(&b, Grid)
	if f.Subcommand != "" {
		fmt.Fprintf(&b, "command: ['${env}', '${interpreter}', '${program}', %s, '${args}']\n", YAMLString(f.Subcommand))
	}
	f.writeMetric(&b)
	if f.Result.Name == "" {
		b.WriteString("metrics: all\n")
	}
	if f.ModuleDir != "" {
		fmt.Fprintf(&b, "env: {PYTHONPATH: %s}  # the directory of the script's modules\n", YAMLString(f.ModuleDir))
	}
	f.writePaths(&b, true)
	if !isOneTrial && f.Command == "" && gridIncludesDefaults(options, optionToVary) {
		b.WriteString("baseline: defaults  # runs first; the summary compares the best trial with it\n")
	}
	b.WriteString("parameters:\n")
	fileWithMoreOptions := ""
	for _, o := range options {
		kind, defaultText := cmp.Or(collapseWhitespace(o.Type), "string"), cmp.Or(collapseWhitespace(o.Default), "none")
		if o.Switch != nil {
			kind = "true or false"
		} else if choices := collapseWhitespace(o.Choices); choices != "" {
			kind = choices
		}
		unwritten = slices.DeleteFunc(unwritten, func(name string) bool { return name == o.Parameter })
		switch value := o.DefaultYAML(); {
		case assigned[o.Parameter] == "" && !o.IsWorthListing() && !o.Required:
			fileWithMoreOptions = o.File
		case assigned[o.Parameter] != "":
			fmt.Fprintf(&b, "  %s: %s  # %s, default: %s\n", o.Parameter, assigned[o.Parameter], kind, defaultText)
		case o.Parameter == optionToVary:
			fmt.Fprintf(&b, "  %s: {values: [%s]}  # %s, default: %s\n", o.Parameter, strings.Join(o.SuggestedValues(), ", "), kind, defaultText)
		case optionToVary == "" && o.Parameter == example: // the example is written last
		case o.Required:
			missing = append(missing, o.Parameter)
			fmt.Fprintf(&b, "  %s: {value: }  # %s; required by the script, so fill in a value\n", o.Parameter, kind)
		case value != "" && !(o.Type == "str" && configfile.IsConfigFile(o.File)): // a string in a config may be a secret
			fmt.Fprintf(&b, "  # %s: {value: %s}  # %s\n", o.Parameter, value, kind)
		default:
			fmt.Fprintf(&b, "  # %s: {value: }  # %s\n", o.Parameter, kind)
		}
	}
	if fileWithMoreOptions != "" {
		fmt.Fprintf(&b, "  # %s has more options\n", fileWithMoreOptions)
	}
	for _, name := range unwritten { // the program may have options that its source does not show
		fmt.Fprintf(&b, "  %s: %s\n", name, assigned[name])
	}
	if isOneTrial {
		b.WriteString("  # This is one trial. For a sweep, write NAME: {values: [1, 2]}\n")
	} else if optionToVary == "" {
		missing = append(missing, NothingToVary)
		switch {
		case example != "":
			fmt.Fprintf(&b, "  %s: {values: [0.1, 0.01]}  # an example: write what to vary\n", example)
		case len(options) == 0:
			b.WriteString("  # swath found no options in the script: write what to vary, as in NAME: {values: [1, 2]}\n")
		default:
			b.WriteString("  # write what to vary, as in NAME: {values: [1, 2]}\n")
		}
	}
	return []byte(b.String()), missing
}

func (f Draft) writeProgram(b *strings.Builder, method Method) {
	if f.Command != "" {
		fmt.Fprintf(b, "%s\ncommand: %s\nmethod: %s\n", f.Comment, YAMLString(f.Command), method)
	} else {
		fmt.Fprintf(b, "program: %s\nmethod: %s\n", YAMLString(f.Program), method)
	}
	if f.Name != "" {
		fmt.Fprintf(b, "name: %s\n", YAMLString(f.Name))
	}
}

func (f Draft) writeMetric(b *strings.Builder) {
	if r := f.Result; r.Name != "" {
		fmt.Fprintf(b, "metric: {name: %s, goal: %s}  # printed without a name, on line %d\nmetrics: [{name: %[1]s, pattern: %[4]s}]\n", r.Name, r.Goal, r.Line, sweeps.QuoteIfNeeded(r.Pattern))
	} else {
		b.WriteString("metric:  # chosen from what the first trial prints, or specify it: {name: val_loss, goal: minimize}\n")
	}
}

// writePaths writes the keys settings, outputs and checkpoints. Only a grid keeps the outputs of all trials: a search has many more, and with a
// time limit, their number has no bound.
func (f Draft) writePaths(b *strings.Builder, isGrid bool) {
	if f.MoreConfigs != nil {
		files := slices.DeleteFunc(append([]string{f.Config}, f.MoreConfigs...), func(file string) bool { return file == "" })
		fmt.Fprintf(b, "settings: %s  # check that the script reads these files\n", yamlList(files))
	} else if f.Config != "" && !absolutePath().MatchString(f.Config) {
		fmt.Fprintf(b, "settings: %s  # each trial finds its parameters in this file\n", YAMLString(f.Config))
	}
	o := f.Outputs
	if len(o.Entries) > 0 {
		comment := "# what the script writes; each trial gets its own"
		if o.Guess != "" && !strings.ContainsFunc(o.Guess, unicode.IsControl) {
			comment = guessComment + o.Guess
		}
		if o.IsDisabled {
			b.WriteString("# ")
		}
		fmt.Fprintf(b, "outputs: %s  %s\n", yamlList(o.Entries), comment)
	}
	if len(o.OnRequest) > 0 {
		fmt.Fprintf(b, "# If an option makes the script save them, list these under outputs: %s\n", yamlList(o.OnRequest))
	}
	hasOutputs := o.UsesCheckpoints || (len(o.Entries) > 0 && !o.IsDisabled)
	if hasOutputs && isGrid {
		b.WriteString("checkpoints: {keep_last: 1}  # all trials keep their outputs; with 0, only the best ones do\n")
	}
}

// yamlList returns a list of texts in one line.
func yamlList(texts []string) string {
	list := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, text := range texts {
		list.Content = append(list.Content, stringNode(text))
	}
	return marshalNode(list)
}

// stringNode returns a text as a value that stays in one line.
func stringNode(text string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
	if strings.Contains(text, "\n") {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// gridIncludesDefaults reports whether the proposed grid has the script's defaults, so that a baseline adds no trial.
func gridIncludesDefaults(options []command.Declaration, vary string) bool {
	isDefault := func(o command.Declaration) func(string) bool {
		return func(value string) bool { return sameNode(parseNode(value), parseNode(o.DefaultYAML())) }
	}
	return vary != "" && !slices.ContainsFunc(options, func(o command.Declaration) bool {
		return o.Parameter == vary && (o.DefaultYAML() == "" || !slices.ContainsFunc(o.SuggestedValues(), isDefault(o)))
	})
}

// YAMLString returns a text as a value of a sweep file.
func YAMLString(text string) string {
	return marshalNode(&yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text})
}

func collapseWhitespace(text string) string { return strings.Join(strings.Fields(text), " ") }

// bestOptionToVary returns the name of the option that a first sweep most likely varies; empty for none. A second option is often one that the
// script ignores with its defaults, such as lora_dropout without LoRA.
func bestOptionToVary(options []command.Declaration) string {
	promising := slices.DeleteFunc(slices.Clone(options), func(o command.Declaration) bool { return o.TuningRank() < 0 })
	if len(promising) == 0 {
		return fallbackOptionToVary(options)
	}
	return slices.MinFunc(promising, func(a, b command.Declaration) int { // lr comes before min_lr
		return cmp.Or(cmp.Compare(a.TuningRank(), b.TuningRank()), cmp.Compare(a.WordCount(), b.WordCount()))
	}).Parameter
}

// fallbackOptionToVary returns one option to vary if no name is promising; empty for none. It prefers a number. Among many options, those with choices
// mostly select a tool or a mode, and the user knows better.
func fallbackOptionToVary(options []command.Declaration) string {
	const few = 8
	i := slices.IndexFunc(options, func(o command.Declaration) bool { return o.IsTunable() && o.Choices == "" })
	if i < 0 && len(options) <= few {
		i = slices.IndexFunc(options, command.Declaration.IsTunable)
	}
	if i < 0 {
		return ""
	}
	return options[i].Parameter
}
