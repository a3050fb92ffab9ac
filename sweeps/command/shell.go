package command

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/sweeps"
)

// This file is about shells: the scripts in commands, and words that a shell reads.

// shells are programs that replace ${name} themselves in the script that follows -c.
var shells = []string{"sh", "bash", "dash", "ash", "zsh", "ksh", "fish"}

func isShell(program string) bool { return slices.Contains(shells, path.Base(program)) }

var scriptFlag = regexp.MustCompile(`^-[a-z]*c$`)

// IsShellScript reports whether an item of a command is the script of a shell. Macros of names are not replaced there,
// because the shell may have variables by these names.
func IsShellScript(command []string, i int) bool {
	return i > 0 && scriptFlag.MatchString(command[i-1]) && slices.ContainsFunc(command[:i-1], isShell)
}

var (
	// redirectOrComment matches what is no part of the program: what a script writes to, and its comments.
	redirectOrComment = lazyregexp.New(`(?m)(?:^|\s)#.*$|(?:\d?>+&?|\btee\b(?:\s+-\w+)*)\s*[^\s;|&)]+`)
	// commandSeparator matches what stands between the commands of a script.
	commandSeparator = lazyregexp.New(`[;|&\n()]+`)
	// ownArgs matches a script that has a variable by the name of the macro ${args}.
	ownArgs   = lazyregexp.New(`\bargs\+?=|\bread\b.*\bargs\b|\bfor\s+args\b`)
	shellWord = lazyregexp.New(`(?:"[^"]*"|'[^']*'|[^\s"'])+`)
)

// Words returns the words of a command. In place of a script for a shell, it has the words of the script.
func Words(items []string) (words []string) {
	for i, item := range items {
		if IsShellScript(items, i) {
			words = append(words, slices.Concat(splitShellCommands(item)...)...)
		} else {
			words = append(words, item)
		}
	}
	return words
}

// ProgramReceivingArgs returns the words of the program that gets the parameters. In a script for a shell, this is the program before ${args}.
func ProgramReceivingArgs(items []string) []string {
	for i, item := range items {
		if IsShellScript(items, i) && hasArgsMacro(item) {
			before, _, _ := strings.Cut(item, "${args}")
			if all := splitShellCommands(before); len(all) > 0 {
				return all[len(all)-1]
			}
			return nil
		}
	}
	return items
}

// ScriptWords returns the words of the commands that a shell's script or a Makefile runs; nil for any other file.
func ScriptWords(f Source) []string {
	p := &Program{}
	p.detectInterpreter(f)
	if !slices.ContainsFunc(p.runner, func(word string) bool { return word == "make" || isShell(word) }) {
		return nil
	}
	return slices.Concat(splitShellCommands(string(f.Text))...)
}

// allArguments matches where a shell's script passes all of its arguments on.
var allArguments = lazyregexp.New(`"?\$(?:[@*]|\{[@*]\})`)

// ForwardingTarget returns the words of the program to which a shell's script passes all of its arguments, as in python train.py "$@". It is nil for
// any other file.
func ForwardingTarget(f Source) []string {
	at := allArguments().FindIndex(f.Text)
	if at == nil || ScriptWords(f) == nil {
		return nil
	}
	all := splitShellCommands(string(f.Text[:at[0]]))
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// splitShellCommands returns the commands of a script, which may be cut off or have macros. It also splits inside quotes, but the commands
// of stored sweeps depend on its result. [wrapperCommands] parses a whole script exactly.
func splitShellCommands(script string) (all [][]string) {
	for _, part := range commandSeparator().Split(redirectOrComment().ReplaceAllString(script, ""), -1) {
		words := shellWord().FindAllString(part, -1)
		for i, word := range words {
			words[i] = strings.Trim(strings.NewReplacer(`"`, "", "'", "").Replace(word), "`")
		}
		all = append(all, words)
	}
	return withPathsFromStart(all)
}

// withPathsFromStart removes each cd, and gives the later commands the paths that their files have from where the script begins.
func withPathsFromStart(commands [][]string) (all [][]string) {
	dir := ""
	for _, words := range commands {
		if len(words) == 2 && words[0] == "cd" && !path.IsAbs(words[1]) {
			dir = path.Join(dir, words[1])
			if strings.Contains(dir, "$") { // mostly the script's own
				dir = ""
			}
			continue
		}
		for i, word := range words {
			if dir != "" && !strings.HasPrefix(word, "-") && !path.IsAbs(word) && (i > 0 || strings.Contains(word, "/")) {
				words[i] = path.Join(dir, word)
			}
		}
		all = append(all, words)
	}
	return all
}

// hasArgsMacro reports whether a script has the macro ${args}, and no variable by this name.
func hasArgsMacro(script string) bool {
	return strings.Contains(script, "${args}") && !ownArgs().MatchString(script)
}

// expandArgsInScript returns a script with the parameters in place of ${args}.
func (p *Program) expandArgsInScript(items []string, i int, params sweeps.Params) string {
	args := shell.Quote(p.expandArgs(ProgramReceivingArgs(items), params, slices.Sorted(maps.Keys(params)))...)
	return strings.ReplaceAll(items[i], "${args}", args)
}
