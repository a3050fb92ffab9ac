package command

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps/configfile"
	"swath/sweeps/pyformat"
)

// This file says what a program offers to a sweep: its options, and which of them a first sweep could vary.

// Declaration is an option under the name that a sweep file gives it.
type Declaration struct {
	Parameter string
	*Option
}

// Declarations returns the options that the source declares, in its order. If the program has subcommands, it returns those of the
// first one.
func (p *Program) Declarations() (all []Declaration) {
	for _, name := range slices.Sorted(maps.Keys(p.options)) {
		if o := p.options[name]; strings.EqualFold(name, withUnderscores(strings.TrimLeft(o.Name, "-"))) { // one option has several names
			all = append(all, Declaration{name, o})
		}
	}
	slices.SortStableFunc(all, func(a, b Declaration) int { return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line)) })
	sub := ""
	return slices.DeleteFunc(all, func(d Declaration) bool {
		if sub == "" && len(d.subcommands) > 0 {
			sub = d.subcommands[0]
		}
		return d.subcommands != nil && !slices.Contains(d.subcommands, sub)
	})
}

// TunableOptions returns what a first sweep could vary: the declared options, and if none of them is promising, the keys of a config file, or
// the program's variables and constants. The program does not read its constants from outside: UnreadParams and HintToAddOptions say what to change.
// named are the config files that the source names, and config is the one whose keys are offered.
func (p *Program) TunableOptions(named []string, read func(file string) ([]byte, error)) (all []Declaration, config string) {
	isPromising := func(d Declaration) bool { return d.TuningRank() >= 0 }
	all = p.Declarations()
	if slices.ContainsFunc(all, isPromising) {
		return all, ""
	}
	if p.TakesAnyKey() {
		named = nil
	}
	for i, file := range append([]string{p.defaultConfigFile()}, named...) {
		keys := ConfigKeys(file, read)
		isDefaultConfig := i == 0 && len(keys) > 0
		if isDefaultConfig || slices.ContainsFunc(keys, isPromising) || slices.ContainsFunc(keys, Declaration.IsTunable) {
			return mergeConfigKeys(all, keys), file
		}
	}
	slices.SortStableFunc(p.tunables, func(a, b Declaration) int { return cmp.Compare(a.Line, b.Line) })
	declared := len(all) > 0
	for _, d := range p.tunables {
		if p.options[d.Parameter] == nil && (!declared || p.constantChanges[d.Parameter].advice != "") { // a second constant of the name takes the advice away
			all = append(all, d)
		}
	}
	return all, ""
}

// ConfigKeys returns the keys of a config file as options; none if it cannot be read.
func ConfigKeys(file string, read func(file string) ([]byte, error)) []Declaration {
	text, err := read(file)
	if err != nil || !configfile.IsConfigFile(file) {
		return nil
	}
	return configDeclarations(file, text)
}

// mergeConfigKeys adds the keys of a config file to options. An option of the same name overrides a key if it has a default of its own.
func mergeConfigKeys(options, keys []Declaration) []Declaration {
	for _, k := range keys {
		switch i := slices.IndexFunc(options, func(o Declaration) bool { return o.Parameter == k.Parameter }); {
		case i < 0:
			options = append(options, k)
		case options[i].DefaultYAML() == "":
			options[i] = k
		}
	}
	return options
}

// UnnamedMetric returns the result that a program prints without a name. It has no name itself if there is none.
func (p *Program) UnnamedMetric() UnnamedMetric {
	if p == nil {
		return UnnamedMetric{}
	}
	return p.unnamedMetric
}

func (d Declaration) nameWords() []string {
	name := strings.ReplaceAll(strings.ToLower(d.Parameter), "learning_rate", "lr")
	return strings.FieldsFunc(name, func(r rune) bool { return r == '_' || r == '.' })
}

// WordCount is how many words the parameter's name has. learning_rate counts as lr.
func (d Declaration) WordCount() int { return len(d.nameWords()) }

// hyperparameterWords are words in the names of options that sweeps are mostly about, the first ones most of all.
var hyperparameterWords = strings.Fields("lr rate eta hidden width dim units embed layers depth batch dropout decay momentum optimizer alpha gamma")

// evaluationWords are words in the names of options that change how a model is tested, and not the model.
var evaluationWords = strings.Fields("eval evaluation test val valid validation")

// detailWords are words that make a promising name that of a detail, as in min_lr and ema_decay. Many runs ignore such an option: the
// default schedule may have no steps, and averaging may be off.
var detailWords = strings.Fields("min warmup final end noise cycle ema sched scheduler schedule step steps epoch epochs patience factor power")

// isSecondarySetting reports whether the option only adjusts a schedule or another optional feature.
func (d Declaration) isSecondarySetting() bool {
	words := d.nameWords()
	has := func(list ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(list, word) })
	}
	isQualified := has(hyperparameterWords...) && has(detailWords...)
	isSchedule := has("decay", "gamma", "drop") && has("lr")
	isDecayRate := has("decay") && has("rate") && !has("weight")
	return isQualified || isSchedule || isDecayRate
}

// TuningRank says how likely a first sweep varies the option: the lower, the likelier. It is negative unless the name says that the option
// affects every run, and there are values to try.
func (d Declaration) TuningRank() int {
	words := d.nameWords()
	if len(d.SuggestedValues()) == 0 || d.isSecondarySetting() || slices.ContainsFunc(words, func(word string) bool { return slices.Contains(evaluationWords, word) }) {
		return -1
	}
	return slices.IndexFunc(hyperparameterWords, func(word string) bool {
		// Most rates are not learning rates.
		return slices.Contains(words, word) && (word != "rate" || len(words) == 1 || slices.Contains(words, "learn"))
	})
}

// IsWorthListing reports whether a first sweep file mentions the option. Installed packages declare many options that few users change.
func (d Declaration) IsWorthListing() bool {
	return !d.Installed || d.IsResumeOption() || slices.ContainsFunc(d.nameWords(), func(word string) bool { return word == "epochs" || slices.Contains(hyperparameterWords, word) })
}

// EnablesTraining reports whether the program trains or evaluates only if the option says so, as with do_train.
func (d Declaration) EnablesTraining() bool {
	words := d.nameWords()
	return len(words) == 2 && words[0] == "do" && slices.Contains([]string{"train", "eval", "evaluate"}, words[1]) && d.DefaultYAML() == "false"
}

// setupWords are words in the names of options that say what a run is, rather than how it trains.
var setupWords = strings.Fields("seed mode phase split device backend data dataset format command action task log level size timeout interval time port gpu workers verbose version")

// IsTunable reports whether a first sweep could vary the option if no other one promises more: a number with a point, or one of several choices.
func (d Declaration) IsTunable() bool {
	if d.isSecondarySetting() || slices.ContainsFunc(d.nameWords(), func(word string) bool { return slices.Contains(setupWords, word) }) {
		return false
	}
	return len(d.SuggestedValues()) > 0 && (strings.ContainsAny(d.Default, ".") || strings.Contains(d.Type, "float") || len(stringLiterals(d.Choices)) > 1)
}

// SuggestedValues returns the values that a first sweep could try: the option's choices, or numbers around its default. They are text for a sweep file.
func (d Declaration) SuggestedValues() (values []string) {
	if choices := stringLiterals(d.Choices); len(choices) > 1 {
		for _, c := range choices[:min(len(choices), 4)] {
			values = append(values, strconv.Quote(c))
		}
		return values
	}
	n, err := strconv.ParseFloat(d.Default, 64)
	switch {
	case err != nil || n <= 0 || d.Switch != nil:
		return nil
	case n == math.Trunc(n) && !strings.ContainsAny(d.Default, ".eE") && !strings.Contains(d.Type, "float"):
		if n < 2 {
			return nil
		}
		return []string{strconv.Itoa(int(n) / 2), d.Default, strconv.Itoa(int(n) * 2)}
	case n >= 0.9 && n < 1: // it is close to 1 on purpose, such as momentum
		return []string{formatOneMinus(3 * (1 - n)), formatShortFloat(n), formatOneMinus((1 - n) / 3)}
	case n > 0.1 && n < 1: // a part of something, such as dropout
		return []string{formatShortFloat(n / 2), formatShortFloat(n), formatShortFloat((1 + n) / 2)}
	}
	return []string{formatShortFloat(n / 10), formatShortFloat(n), formatShortFloat(n * 10)}
}

// formatShortFloat prints a number with few digits, so that a sweep file has a floating-point number.
func formatShortFloat(n float64) string {
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'g', 3, 64), 64) // it was printed a moment ago
	return pyformat.Str(n)
}

// formatOneMinus formats 1 - less, with less rounded to one digit.
func formatOneMinus(less float64) string {
	less, _ = strconv.ParseFloat(strconv.FormatFloat(less, 'g', 1, 64), 64) // it was printed a moment ago
	return pyformat.Str(1 - less)
}

// DefaultYAML returns the default as text for a sweep file; empty if the source computes it, or has none.
func (d Declaration) DefaultYAML() string {
	_, err := strconv.ParseFloat(d.Default, 64)
	switch {
	case err == nil:
		return d.Default
	case d.Default == "True" || d.Default == "False":
		return strings.ToLower(d.Default)
	case d.Switch != nil && d.Default == "": // the value of a switch that is left out
		return strconv.FormatBool(d.Switch["False"] != "" && d.Switch["True"] == "")
	case d.Default != "" && pyformat.StringLiteral().FindString(d.Default) == d.Default:
		return strconv.Quote(stringLiterals(d.Default)[0])
	}
	return ""
}

// gpuDevice matches values that stand for a GPU.
var gpuDevice = lazyregexp.New(`^"(?:cuda|gpu)(?::\d+)?"$`)

// CPUValue returns the value with which a program trains on the CPU, if it uses a GPU by default; else it is empty.
func (d Declaration) CPUValue() string {
	words := strings.Split(strings.ToLower(d.Parameter), "_")
	switch value := d.DefaultYAML(); {
	case value == "true" && (slices.Contains(words, "cuda") || slices.Contains(words, "gpu")):
		return "false"
	case gpuDevice().MatchString(value):
		return "cpu"
	}
	return ""
}

// DefaultOutputPath returns the file or the directory into which a program writes by default, if the option names one; else it is empty. A directory
// without a default is ".".
func (d Declaration) DefaultOutputPath() string {
	words := strings.Split(strings.ToLower(d.Parameter[strings.LastIndexByte(d.Parameter, '.')+1:]), "_")
	lastWord := words[len(words)-1]
	defaultValue := d.DefaultYAML()
	isOutput := strings.HasSuffix(d.Parameter, "default_root_dir") ||
		slices.ContainsFunc([]string{"save", "output", "out", "work", "outdir", "workdir"}, func(word string) bool { return slices.Contains(words, word) })
	defaultsToPath := strings.ContainsAny(defaultValue, "./") && slices.Contains([]string{"save", "output", "out"}, lastWord)
	isPath := slices.Contains([]string{"dir", "folder", "path", "file", "outdir", "workdir"}, lastWord) || defaultsToPath
	isDir := lastWord == "dir" || lastWord == "folder"
	isCheckpointDir := len(words) == 2 && isDir && slices.Contains([]string{"checkpoint", "checkpoints", "ckpt"}, words[0])
	ofCheckpoints := isCheckpointDir || (len(words) == 1 && lastWord == "checkpoints")
	switch {
	case ofCheckpoints && strings.HasPrefix(defaultValue, `"`): // without a default, it may name a model to load
	case !isOutput || !isPath:
		return ""
	case defaultValue == "" && isDir:
		return "."
	case !strings.HasPrefix(defaultValue, `"`):
		return ""
	}
	return strings.Trim(defaultValue, `"`)
}
