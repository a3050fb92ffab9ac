package sweepfile

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// This file parses the command after --, and finds the sweep file that it has saved.

// typedCommand is the command after --.
type typedCommand struct {
	args    []string // as the shell has passed them
	text    string   // as a sweep file has it
	words   []string // without its variables
	script  string   // the script, the module or else the program
	comment string   // the whole line that was typed, which identifies its sweep file
	// inheritsPrivateKeys says that its new file has keys from one that others may not read.
	inheritsPrivateKeys bool
}

// isQuotedCommand reports whether the only argument is a whole command, and not a file with a space in its name.
func isQuotedCommand(args []string) bool {
	return len(args) == 1 && len(strings.Fields(args[0])) > 1 && !fileio.Exists(args[0])
}

func parseTypedCommand(args, vary []string) (c typedCommand, err error) {
	isQuoted := isQuotedCommand(args)
	if len(args) == 1 && filepath.Ext(args[0]) == ".py" && !isQuoted {
		args = []string{"python", args[0]}
	}
	c.args, c.text = args, quoteWithHome(args)
	if isQuoted {
		c.text = strings.TrimSpace(args[0])
	}
	line, err := spec.SplitCommandLine(c.text, func(name string) bool { return slices.Contains(variedNames(vary), name) })
	if err != nil {
		return c, fmt.Errorf("%w: swath cannot run the command after --, because %s", sweeps.ErrInvalid, sweeps.BreakMessageIntoLines(err.Error()))
	}
	if len(line.Words) == 0 {
		return c, fmt.Errorf("%w: the command after -- has no program\nhint: write the line that trains, as in -- python train.py", sweeps.ErrInvalid)
	}
	c.words, c.script = line.Words, command.MainScript(line.Words).Name
	if isQuoted {
		c.args = nil
		for _, name := range slices.Sorted(maps.Keys(line.Env)) {
			c.args = append(c.args, name+"="+line.Env[name])
		}
		c.args = append(c.args, line.Words...)
	}
	typed := []string{"swath", "run"}
	for _, v := range vary {
		typed = append(typed, "--vary", v)
	}
	c.comment = "# " + strings.Join(strings.Fields(shell.Quote(typed...)+" -- "+c.text), " ")
	return c, nil
}

// valuePrefix matches what precedes the value in NAME=value and --name=value.
var valuePrefix = lazyregexp.New(`^[\w.+-]+=`)

// quoteWithHome returns words as a line. The user's shell has expanded ~, and a worker may have another home directory, so it is put back. A
// script of the project gets a relative path instead, so that swath can read it and workers find its copy.
func quoteWithHome(words []string) string {
	home := strings.TrimSuffix(os.Getenv("HOME"), "/")
	dir, _ := os.Getwd() // without it, no path is relative
	quoted := make([]string, len(words))
	for i, word := range words {
		prefix := valuePrefix().FindString(word)
		value := word[len(prefix):]
		inHome, isInHome := strings.CutPrefix(value+"/", home+"/")
		inProject, err := filepath.Rel(dir, value)
		switch {
		case prefix == "" && i > 0 && command.IsSourceFile(value, nil) && err == nil && filepath.IsLocal(inProject):
			quoted[i] = shell.Quote(filepath.ToSlash(inProject))
		case home != "" && value == home:
			quoted[i] = prefix + "~"
		case home != "" && isInHome:
			quoted[i] = prefix + "~/" + shell.Quote(strings.TrimSuffix(inHome, "/"))
		default:
			quoted[i] = prefix + shell.Quote(value)
		}
	}
	return strings.Join(quoted, " ")
}

// savedFiles returns the script's sweep files in the current directory, by their number.
func (c *typedCommand) savedFiles() (files []string) {
	entries, _ := os.ReadDir(".") // then no file can be saved either
	for _, e := range entries {
		if stem, isYAML := strings.CutSuffix(e.Name(), ".yaml"); isYAML && IsNumberedName(stem, fileStem(c.script)) {
			files = append(files, e.Name())
		}
	}
	slices.SortStableFunc(files, func(a, b string) int { return len(a) - len(b) })
	return files
}

// findSavedFile returns the first of the saved files whose text matches; empty for none.
func (c *typedCommand) findSavedFile(matches func(source []byte) bool) string {
	for _, file := range c.savedFiles() {
		source, _ := os.ReadFile(file) // an unreadable file has no comment
		if matches(source) {
			return file
		}
	}
	return ""
}

// isCommentOf reports whether a sweep file has the line's comment, with any spacing.
func (c *typedCommand) isCommentOf(source []byte) bool {
	return slices.ContainsFunc(spec.Lines(source), func(line string) bool {
		text, isComment := strings.CutPrefix(strings.TrimSpace(line), "#")
		return isComment && "# "+strings.Join(strings.Fields(text), " ") == c.comment
	})
}

// IsSavedByLine reports whether swath has saved a sweep file for a command line, with which the file then begins.
func IsSavedByLine(source []byte) bool {
	return strings.HasPrefix(strings.Join(spec.LeadingComment(source), "\n"), "swath run ")
}
