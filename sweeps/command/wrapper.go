package command

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file reads wrappers: shell scripts that start the training script.

// closedWrapper describes a wrapper that neither reads nor forwards the arguments after its numbered ones.
type closedWrapper struct {
	name, target string // of its own file, and of the last script that it runs
	lastPosition int    // of the numbered arguments; 0 for none
	isCertain    bool   // all scripts that it runs were read
}

// wrapperLine has what a wrapper gives to a script before and after the forwarded arguments.
type wrapperLine struct {
	before, after *Invocation
	mayBeParsed   bool // the wrapper takes arguments apart, so its variables may hold parameters
}

var (
	// readsAllArguments matches the shell syntax that reaches any argument.
	readsAllArguments = lazyregexp.New(`\$\{?[@*]|\$\{!|\b(?:getopts|shift|BASH_ARGV)\b|\$argv\b|\bfor\s+\w+\s*(?:;|\sdo\b)`)
	// countsArguments matches $#, which alone reaches no argument, and computedArgument how eval reaches one by its number: \$$i.
	countsArguments  = lazyregexp.New(`\$#|\$\{#[@*]?\}`)
	computedArgument = lazyregexp.New(`\\\$\{?\$`)
	// environmentFile matches the files that a wrapper sources only for their variables.
	environmentFile  = lazyregexp.New(`(activate|conda\.sh|rc|profile|env(\.sh)?)\W*$`)
	parsesArguments  = lazyregexp.New(`\b(?:getopts?|shift|case)\b`)
	numberedArgument = lazyregexp.New(`\$\{([1-9]\d*)|\$([1-9])`)
	// laterArguments matches "$@" and ${@:3}. Its group is the first position.
	laterArguments = lazyregexp.New(`\$[@*]|\$\{[@*](?::(\d+))?\}`)
	// unrelatedSyntax matches comments, and the bodies of functions, which have their own arguments. Its group is a string, which has neither.
	unrelatedSyntax = lazyregexp.New(`(?m)("[^"\n]*"|'[^'\n]*')|(?:^|\s)#.*$|\(\)\s*\{(?s:.*?)[;&\n]\s*\}`)
)

// IsShellFile reports whether a shell runs a file.
func IsShellFile(f Source) bool {
	p := &Program{}
	p.detectInterpreter(f)
	return p.isShellFile()
}

func (p *Program) isShellFile() bool { return slices.ContainsFunc(p.runner, isShell) }

// ReadListedWrapper returns the program for a wrapper that a command lists without the key program. It gets its parameters as W&B passes
// them, so only warnings depend on its source.
func ReadListedWrapper(files []Source) *Program {
	whole := ReadProgram(files)
	return &Program{isNative: !strings.Contains(string(files[0].Text), "python"), closedWrapper: whole.closedWrapper, loadedConfigs: whole.loadedConfigs}
}

// readWrapper finds what a shell script does with its arguments. files[1:] are the files that it runs, with their modules.
func (p *Program) readWrapper(files []Source) {
	w := &closedWrapper{name: files[0].Name}
	syntax := string(files[0].Text)
	hasUnreadScript, sourcesUnreadScript := false, false
	var target *Program
	commands, isComplete := wrapperCommands(files[0])
	p.hasUnreadWrapperLine = !isComplete
	for _, words := range commands {
		script := MainScript(words)
		isSourced := slices.Contains(words, "source") || slices.Index(words, ".") == 0
		inner := withFileFirst(files[1:], script)
		switch {
		case inner == nil:
			sourcesUnreadScript = sourcesUnreadScript || (isSourced && !slices.ContainsFunc(words, environmentFile().MatchString))
			hasUnreadScript = hasUnreadScript || isSourced || script.IsModule || IsSourceFile(script.Name, nil) || slices.ContainsFunc(words, isPythonLauncher)
		case isSourced: // it has the wrapper's arguments
			syntax += "\n" + string(inner[0].Text)
		default:
			w.target = script.Name
			if IsShellFile(inner[0]) {
				p.hasUnreadWrapperLine = true
			} else {
				target = ReadProgram(inner)
				p.setWrappedProgram(target, words, parsesArguments().Match(files[0].Text))
			}
		}
	}
	syntax = awkProgram().ReplaceAllString(unrelatedSyntax().ReplaceAllString(syntax, "$1"), "")
	counts := countsArguments().MatchString(syntax)
	mayReadCounted := computedArgument().MatchString(syntax) || sourcesUnreadScript // such as a shared parser of options
	readsAll := readsAllArguments().MatchString(syntax) || (counts && mayReadCounted)
	if readsAll || slices.ContainsFunc(files, func(f Source) bool { return MayAskForParameters(string(f.Text)) }) {
		return
	}
	for _, m := range numberedArgument().FindAllStringSubmatch(syntax, -1) {
		position, _ := strconv.Atoi(m[1] + m[2]) // these are digits
		w.lastPosition = max(w.lastPosition, position)
	}
	w.isCertain = w.target != "" && !hasUnreadScript
	p.closedWrapper = w
	p.readsNoArguments = w.lastPosition == 0
	// The script inherits the wrapper's environment. Stored sweeps of a wrapper with $# ran without these variables, and must not get them midway.
	if target != nil && p.variables != nil && !counts {
		for name, variable := range target.variables {
			if !regexp.MustCompile(`\b` + regexp.QuoteMeta(variable) + `=`).Match(files[0].Text) {
				p.variables[name] = cmp.Or(p.variables[name], variable)
			}
		}
	}
}

// setWrappedProgram records the script to which one of the wrapper's commands forwards arguments, if it does.
func (p *Program) setWrappedProgram(target *Program, words []string, mayBeParsed bool) {
	m := laterArguments().FindStringSubmatch(strings.Join(words, " "))
	if m == nil {
		return
	}
	forwarded := slices.IndexFunc(words, laterArguments().MatchString)
	own := target.parseWords(words[:forwarded])
	if list := own.overrides; list != nil && strings.HasPrefix(own.text(*list), "$") { // a variable may hold options
		own.overrides = nil
	}
	p.wrapperLines = append(p.wrapperLines, wrapperLine{own, target.parseWords(slices.Concat(own.head, words[forwarded+1:])), mayBeParsed})
	hasOwnOptions := len(p.options) > len(p.positionals)
	hasSeveralScripts := slices.ContainsFunc(p.wrapperLines, func(l wrapperLine) bool { return l.before.Script.Name != own.Script.Name })
	if hasOwnOptions || hasSeveralScripts { // only the wrapper knows which script runs
		p.wrappedProgram = nil
		return
	}
	first, _ := strconv.Atoi(m[1]) // 0 for all arguments
	target.isWrapped, target.wrapperArguments = true, max(first-1, len(p.positionals))
	target.positionals, target.variables, target.signatures, target.fileName = p.positionals, p.variables, nil, ""
	maps.Copy(target.options, p.options)
	p.wrappedProgram = target
}

// withFileFirst returns the files with a script's own in the first place; nil if they lack it.
func withFileFirst(files []Source, script Script) []Source {
	i := slices.IndexFunc(files, func(f Source) bool { return script.hasFileName(f.Name) })
	if i < 0 {
		return nil
	}
	return slices.Concat(files[i:i+1], files[:i], files[i+1:])
}

// dropsAppendedArguments reports whether a wrapper reads none of the options that ${args} adds to the command.
func (c *Invocation) dropsAppendedArguments(names []string) bool {
	w := c.program.closedWrapper
	placed, _ := c.program.positionalArguments(nil, names, "")
	return w != nil && max(slices.IndexFunc(c.words, isArgsMacro), 0)+len(placed) >= w.lastPosition
}

// MayForwardByNumber reports whether the appended parameters land in a wrapper's numbered arguments, which it may pass on as they are.
func (c *Invocation) MayForwardByNumber(names []string) bool {
	return c.program.closedWrapper != nil && !c.dropsAppendedArguments(names)
}

// overridingWrapperOption returns the option for a parameter that all of a wrapper's commands have after the forwarded arguments; empty for none.
func (p *Program) overridingWrapperOption(name string) (text string) {
	for _, l := range p.wrapperLines {
		arguments := l.after.argumentsFor(name)
		if len(arguments) == 0 || arguments[0].flag == "" || arguments[0].option == nil || arguments[0].option.Arity == Repeated {
			return ""
		}
		text = l.after.text(arguments[0])
		if l.mayBeParsed && strings.Contains(text, "$") {
			return ""
		}
	}
	return text
}

// forwardingHint shows where a wrapper must pass its arguments on.
func (w *closedWrapper) forwardingHint() string {
	arguments := `"$@"`
	if w.lastPosition > 0 {
		arguments = fmt.Sprintf(`"${@:%d}" (which needs bash)`, w.lastPosition+1)
	}
	return fmt.Sprintf("in %s, add %s after the options of %s", w.name, arguments, path.Base(cmp.Or(w.target, "the command that trains")))
}

// WrapperMaySetValues reports whether a wrapper gives its script arguments of its own. Any of them may change a value, as a config file does.
func (p *Program) WrapperMaySetValues() bool {
	hasArguments := func(l wrapperLine) bool { return len(l.before.arguments)+len(l.after.arguments) > 0 }
	return p.hasUnreadWrapperLine || slices.ContainsFunc(p.wrapperLines, hasArguments)
}

// CanOmit reports whether a trial can run without a parameter that its line lacks, while other trials get it.
func (p *Program) CanOmit(name string) bool {
	o := p.Target().option(name)
	if o == nil {
		return p.wrappedProgram == nil || p.variables[strings.ToLower(name)] != ""
	}
	_, isSetByWrapper := p.GivenWords(nil, name)
	mayBeHidden := p.MayHideValue(nil, name)
	mayComeFromWrapper := p.WrapperMaySetValues() && (isSetByWrapper || mayBeHidden)
	getsNone := o.Default == "" && o.null == nullOmitted && !mayBeHidden
	if o.IsPositional || (o.Required && !mayComeFromWrapper) || getsNone {
		return false
	}
	if p.wrappedProgram == nil {
		return true
	}

	// Only ${args} can leave a parameter out, and it does not know the options of a wrapped program.
	const example = "1"
	passed := p.expandArgs(nil, sweeps.Params{name: example}, []string{name})
	return o.Switch == nil && o.Arity == One && slices.Equal(passed, o.formatArguments(p.wrappedProgram, example))
}
