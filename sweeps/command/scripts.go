package command

import (
	"path/filepath"
	"slices"
	"strings"
)

// This file finds the script in a command.

// Script is a word of a command that names a source file or a Python module.
type Script struct {
	Name     string
	Index    int
	IsModule bool
	// IsStarted says that Python or a launcher starts it, as in "torchrun --nnodes 2 train.py". Otherwise, it may be another program's argument.
	IsStarted bool
	// HasLongFlag says that a launcher's --module names the module, instead of -m.
	HasLongFlag bool
}

// IsPython reports whether the script is a Python file or module.
func (s Script) IsPython() bool { return s.IsModule || filepath.Ext(s.Name) == ".py" }

// Paths returns the files that the script may be, relative to the working directory.
func (s Script) Paths() []string {
	if !s.IsModule {
		return []string{s.Name}
	}
	stem := strings.ReplaceAll(s.Name, ".", "/")
	return []string{stem + ".py", stem + "/__main__.py"}
}

// Scripts returns all scripts among the words of a command, except launchers. One may start the next, as in "python -m cProfile train.py".
func Scripts(words []string) (all []Script) {
	startsScript, followsFile := true, false
	moduleFlag := "" // whose module is still to come
	previous := ""
	for i, word := range words {
		isOption := strings.HasPrefix(word, "-")
		mayBeValue := strings.HasPrefix(previous, "-") && previous != moduleFlag
		isLauncherValue := mayBeValue && !strings.Contains(previous, "=")
		s := Script{Name: word, Index: i, IsStarted: startsScript && !followsFile}
		switch {
		case word == "${program}", IsSourceFile(word, nil) && !isOption && !strings.Contains(word, "="):
			all = append(all, s)
			followsFile, moduleFlag = true, ""
		case isPythonLauncher(word):
			startsScript, moduleFlag = true, ""
		case word == "-m", word == "--module" && s.IsStarted:
			moduleFlag = word
		case moduleFlag != "" && !isOption && !isLauncherValue:
			s.IsModule, s.HasLongFlag = true, moduleFlag != "-m"
			all = append(all, s)
			startsScript, moduleFlag = false, ""
		case !isOption && !mayBeValue && !slices.Contains([]string{"launch", "run", "${env}"}, word):
			startsScript = false
		}
		previous = word
	}
	return all
}

// MainScript returns the word after which a command has the arguments of its script, and no longer those of a launcher. That is the first
// script, or else the -- that ends a launcher's options, or else the program itself.
func MainScript(words []string) Script {
	for _, s := range Scripts(words) {
		if s.IsStarted || !s.IsModule { // -m means something else to other programs
			return s
		}
	}
	if len(words) == 0 {
		return Script{Index: -1}
	}
	return Script{Name: words[0], Index: max(slices.Index(words, "--"), 0)}
}

// isPythonLauncher reports whether a program runs the Python script that follows its options.
func isPythonLauncher(word string) bool {
	name := filepath.Base(word)
	return launchers[name] != "" || slices.Contains([]string{"python", "${interpreter}", "uv", "ipython"}, strings.TrimRight(name, "0123456789."))
}

// receivingCommand returns the words of a command. Of a shell script, it returns the command with ${args}, or else the last one with a script.
func receivingCommand(items []string) []string {
	for i, item := range items {
		if !IsShellScript(items, i) {
			continue
		}
		for _, words := range slices.Backward(splitShellCommands(item)) {
			if slices.ContainsFunc(words, hasArgsMacro) || (!hasArgsMacro(item) && Scripts(words) != nil) {
				return slices.Concat(words, items[i+1:])
			}
		}
	}
	return items
}

// hasFileName reports whether the script may be a file of this name, which has no directory.
func (s Script) hasFileName(name string) bool {
	return slices.ContainsFunc(s.Paths(), func(file string) bool { return filepath.Base(file) == name })
}
