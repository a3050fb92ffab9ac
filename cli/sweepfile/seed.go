package sweepfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/sweeps/spec"
	"swath/worker/code"
)

// This file finds the option or config key that gets the seeds of repeat, settle and extend.

// Seed is an option or a full config key that seeds the program.
type Seed struct{ Name, Default string }

// SeedSearch is what a program does with the parameter seed.
type SeedSearch struct {
	// Candidates are the program's seeds, unless the parameter is an option or a key of exactly its name.
	Candidates []Seed
	// SuffixMatch is the candidate that the parameter sets as its unique suffix, such as data.seed; mostly empty.
	SuffixMatch string
	// IsExact says that the program takes the parameter under its own name.
	IsExact bool
	// IsPinned says that the program has seeds, but the sweep file gives each one a single value.
	IsPinned bool
	// IsLost says that the parameter reaches nothing, and that there is no candidate.
	IsLost bool
	// CannotVary says that the script takes no seed, and either fixes its own or may fail on the argument.
	CannotVary bool
	// Default is the value that the parameter replaces, if it reaches the program.
	Default string
}

// Names lists the candidates.
func (s SeedSearch) Names() (names []string) {
	for _, seed := range s.Candidates {
		names = append(names, seed.Name)
	}
	return names
}

// LostSeedNote announces trials whose seeds reach nothing.
const LostSeedNote = "swath found no option or config key for the seed, so repeated trials are exact copies unless the script chooses its own seed"

// FindSeed looks for the destination of the seed that swath adds. It finds nothing if the sweep file varies a seed, or pins all.
func (f *File) FindSeed() SeedSearch {
	_, pinned := f.Spec.OwnSeeds()
	found := f.findProgramSeeds(pinned)
	isFree := func(name string) bool { return !slices.Contains(pinned, name) }
	if pinned != nil && !slices.ContainsFunc(found.Names(), isFree) {
		return SeedSearch{Default: found.Default, IsExact: found.IsExact, IsPinned: found.Candidates != nil}
	}
	for _, name := range pinned {
		if !slices.Contains(found.Names(), name) {
			found.Candidates = append(found.Candidates, Seed{Name: name})
		}
	}
	return found
}

// findProgramSeeds searches the program's options and config keys. pinned are the seeds to which the sweep file gives one value.
func (f *File) findProgramSeeds(pinned []string) (found SeedSearch) {
	found.Default, _ = f.ParameterDefault(sweeps.SeedParam)
	task := f.Spec.Task()
	first, err := f.firstTrial()
	hasOwnSeed := slices.ContainsFunc(f.Spec.Space.Parameters(), func(p spec.ParameterInfo) bool {
		return p.Name == sweeps.SeedParam || (spec.IsSeed(p.Name, nil) && !slices.Contains(pinned, p.Name))
	})
	isNamed := strings.Contains(strings.Join(task.Command, " "), "${seed") || strings.Contains(strings.Join(task.Command, " "), "$seed")
	passesJSON := command.PassesAllParams(task) && !command.PassesParamsAsArguments(task)
	if err != nil || task.Trainer != "" || f.savedFunctionDir() != "" || f.Spec.DefineByRun || hasOwnSeed || isNamed || passesJSON {
		return found
	}
	values := f.macroValues()
	source := f.Program().Text()
	program := values.Program
	params := first.Params.Without(sweeps.SeedParam)
	if mayAskForSeed(source) && !program.HasOption(sweeps.SeedParam) {
		return found
	}

	// Every option and config key that looks like a seed is a candidate.
	options, keys := f.seedOptions(program), f.seedKeys(program, params)
	for _, seed := range slices.Concat(options, keys) {
		if seed.Name == sweeps.SeedParam && (found.Default == "" || found.Default == "None" || slices.Contains(options, seed)) {
			found.Default = seed.Default
		}
		if !slices.Contains(found.Names(), seed.Name) {
			found.Candidates = append(found.Candidates, seed)
		}
	}

	// No candidate is needed if the parameter reaches the program by its own name.
	seeded := withPlaceholderParam(params, sweeps.SeedParam)
	delivery, err := f.planDeliveryWithoutRenamingSeed(seeded)
	isVariable := len(values.ParamEnvVars(task.Command, sweeps.Params{sweeps.SeedParam: int64(0)})) > 0
	if isVariable || program.OptionFor(task, sweeps.SeedParam) != "" || slices.Contains(found.Names(), sweeps.SeedParam) {
		return SeedSearch{Default: found.Default, IsExact: true}
	}

	// It may also set a longer key, such as data.seed.
	for _, d := range delivery.Destinations(task, program) {
		i := slices.IndexFunc(keys, func(s Seed) bool { return s.Name == d.Key })
		if err == nil && d.Parameter == sweeps.SeedParam && i >= 0 {
			found.SuffixMatch, found.Default = d.Key, keys[i].Default
			return found
		}
	}

	if err == nil && command.PassesAllParams(task) && program.IsIncomplete() && found.Candidates == nil { // it may have the option
		return SeedSearch{Default: found.Default}
	}
	usesOnlyConfigFiles := !command.PassesAllParams(task) && len(task.Settings) > 0
	isKnown := program.IsFullyKnown() || program.RejectsSeed(sweeps.SeedParam) || usesOnlyConfigFiles
	found.IsLost = found.Candidates == nil && isKnown
	mayRejectSeed := !isKnown && command.PassesParamsAsArguments(task) && strings.HasSuffix(code.ScriptPath(task), ".py") && !seedName().MatchString(source)
	found.CannotVary = found.Candidates == nil && (mayRejectSeed || (found.IsLost && fixedSeed().MatchString(source)))
	return found
}

var (
	// seedName matches a variable, a key or an option named seed, but no function that sets one.
	seedName = lazyregexp.New(`(?im)^[^#\n]*\bseed\b *[^( ]`)
	// fixedSeed matches where a script seeds its generators with a constant.
	fixedSeed = lazyregexp.New(`(?m)^[^#\n]*seed(_all|_everything)?\( *(\d|[A-Z_]+ *[,)+])`)
)

// mayAskForSeed reports whether a program may take its seed from swath or W&B.
func mayAskForSeed(source string) bool {
	if isCompiled := strings.ContainsRune(source, 0); isCompiled { // the patterns are for scripts, and take seconds on a binary
		return strings.Contains(source, "SWATH_SEED")
	}
	return command.MayAskForParameters(source) && readsSeed().MatchString(source)
}

// readsSeed matches how a script takes the seed from the parameters that swath or W&B gives it.
var readsSeed = lazyregexp.New(`SWATH_SEED|["']seed["']|\.seed\b[^(]|params\([^()]*\bseed=`)

// seedOptions returns the seeds among the options that the command could set.
func (f *File) seedOptions(program *command.Program) (seeds []Seed) {
	task := f.Spec.Task()
	if !command.PassesAllParams(task) {
		return nil
	}
	for _, o := range append(program.Declarations(), program.FrameworkOptions(code.ScriptPath(task), nil, code.FileReaderIn(f.WorkDir))...) {
		if o.Switch != nil || o.Type == "bool" || !spec.IsSeed(o.Parameter, nil) {
			continue
		}
		if value, isFixed := program.ValueWithoutParam(task, o.Option); !isFixed {
			seeds = append(seeds, Seed{o.Parameter, value})
		}
	}
	return seeds
}

// withPlaceholderParam returns the parameters with one more, whose value does not matter.
func withPlaceholderParam(params sweeps.Params, name string) sweeps.Params {
	more := sweeps.Params{name: int64(0)}
	maps.Copy(more, params)
	return more
}

// seedKeys returns the seeds in the config files that a trial with these parameters could get edited.
func (f *File) seedKeys(program *command.Program, params sweeps.Params) (seeds []Seed) {
	for _, file := range program.EditableConfigs(f.Spec.Task(), params) {
		text, _ := code.ConfigReader(f.WorkDir, f.Spec.Task(), params)(file) // an unreadable file has no keys
		config := configfile.Read(file, text)
		for _, key := range config.Keys() {
			if !spec.IsSeed(key, config.Values[key]) {
				continue
			}
			if delivery, err := f.planDeliveryWithoutRenamingSeed(withPlaceholderParam(params, key)); err == nil && !slices.Contains(delivery.NotInFiles, key) {
				seeds = append(seeds, Seed{key, sweeps.FormatValue(cmp.Or(config.Values[key], any("")))})
			}
		}
	}
	return seeds
}

// seedForNewSweep returns the [sweeps.Code.SeedName] and the default seed for a new sweep of the file.
func (f *File) seedForNewSweep() Seed {
	if f.seed == nil {
		found := f.FindSeed()
		f.seed = &Seed{Default: found.Default}
		if len(found.Candidates) == 1 && found.SuffixMatch == "" {
			f.seed = &found.Candidates[0]
		}
		if found.IsExact && f.Spec.SeedsToChange()[0] != sweeps.SeedParam { // a pinned seed would change instead
			f.seed.Name = sweeps.SeedParam
		}
	}
	return *f.seed
}

// SeedName returns the [sweeps.Code.SeedName] of the file's sweep.
func (f *File) SeedName() string {
	if f.isRecorded {
		return f.Spec.SeedName
	}
	return f.seedForNewSweep().Name
}

// withSeedName returns parameters as the program gets them.
func (f *File) withSeedName(params sweeps.Params) sweeps.Params {
	if _, hasSeed := params[sweeps.SeedParam]; !hasSeed {
		return params
	}
	return sweeps.RenameSeedParam(params, f.SeedName())
}

// keyThatAddsSeeds returns the key by which the file repeats trials with other seeds; empty for none.
func (f *File) keyThatAddsSeeds() string {
	switch {
	case f.Spec.Repeat > 1:
		return "repeat"
	case f.Spec.Settle != nil:
		return "settle"
	}
	return ""
}

// lintSeeds warns if the seeds of repeat or settle have several possible destinations, or only pinned ones.
func (f *File) lintSeeds() []lintWarning {
	key := f.keyThatAddsSeeds()
	if key == "" {
		return nil
	}
	found := f.FindSeed()
	names := found.Names()
	if _, pinned := f.Spec.OwnSeeds(); found.IsPinned && key == "repeat" {
		return []lintWarning{{
			FileError: f.Spec.ErrorAt(key, "all repetitions have the same seed, because %s has only one value", pinned[0]),
			isSevere:  true, hint: "remove that parameter, or `repeat`",
		}}
	}
	effect := "sets only " + found.SuffixMatch
	if len(names) < 2 {
		return nil
	}
	if found.SuffixMatch == "" {
		effect = "does not know which one to set"
	}
	if changed := f.Spec.SeedsToChange()[0]; changed != sweeps.SeedParam {
		effect = "changes only " + changed
	}
	hint := fmt.Sprintf("list the seeds under `parameters`, as in %s: {values: [0, 1, 2]}", names[0])
	if key == "repeat" {
		hint = "remove `repeat`, and " + hint
	}
	return []lintWarning{{FileError: f.Spec.ErrorAt(key, "the script has several seeds (%s), and %s %s", strings.Join(names, ", "), key, effect), hint: hint}}
}

// ambiguousSeedError returns an error if the trials of repeat or settle could not start, because seed matches several keys.
func (f *File) ambiguousSeedError(params sweeps.Params) error {
	for _, m := range f.lintSeeds() {
		if f.FindSeed().IsPinned {
			return nil
		}
		if _, err := f.planDelivery(withPlaceholderParam(params, sweeps.SeedParam)); err != nil {
			return m.withHint()
		}
	}
	return nil
}
