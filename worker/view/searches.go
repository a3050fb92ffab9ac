package view

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/worker/code"
)

// This file finds recursive searches that miss files, because a view or a snapshot has links where the project has directories.

// workDirExpression matches the ways in which Python names the working directory, or that of the script.
const workDirExpression = `(?:\w+\.)?Path(?:\.cwd)?\((?:` + workDirName + `)?\)|` + workDirName +
	`|(?:\w+\.)?Path\(__file__\)(?:\.resolve\(\)|\.absolute\(\))?\.parent|os\.path\.dirname\((?:__file__|os\.path\.\w+\(__file__\))\)`

const workDirName = `["']\./?["']|os\.getcwd\(\)|os\.curdir`

var (
	recursiveSearch = lazyregexp.New(`\brglob\(|\.walk\(|\.glob\([^)]*\*\*|imagefolder|audiofolder`)
	// pythonSearch matches a search that does not follow links, with its start. That is the working directory, or a variable or an option.
	// The third group is the extension that it looks for, if its pattern ends with one.
	pythonSearch = lazyregexp.New(`(?:(` + workDirExpression + `)|(\w+)\)?)(?:\.resolve\(\))?\.(?:rglob\(|glob\(f?["']\*\*|walk\(\))` +
		`(?:[^()\n]*\*(\.\w+)["']\))?|\bos\.walk\((?:(` + workDirExpression + `)|(?:\w+\.)*(\w+))(?:, *(?:topdown=\w+|onerror=\w+|followlinks=False))*\)`)
	// findCommand matches find without -L or -H, with its start and its tests. Unlike the word in a message, it is followed by a test or a pipe.
	findCommand = lazyregexp.New("(?m)(?:^|[;|&(`\"'])[ \t]*find[\"', ]+([\\w.$][^\\s\"'|;)]*)[\"', ]*( -\\w[^|;\n]*|[\"']-\\w.*|[|)>`])")
)

// SearchableText returns a program's source, its command and the parameters of some trials.
func SearchableText(program *code.Program, task *sweeps.Task, trials ...sweeps.Params) string {
	text := program.Text() + fmt.Sprintf("%q", task.Command)
	for _, params := range trials {
		text += string(params.JSON())
	}
	return text
}

// MaySearch reports whether a program's text has any search that does not follow links.
func MaySearch(text string) bool {
	return recursiveSearch().MatchString(text) || findCommand().MatchString(text)
}

// Check returns an error if a program would not work in a view: the system has no links, or a search in the program's text would miss files.
// To find out, it builds a view below scratchParent, in which nothing runs.
func Check(scratchParent string, p Project, text string) (err error) {
	scratch, err := os.MkdirTemp(scratchParent, ".view-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, fileio.RemoveTree(scratch)) }()
	store := filepath.Join(scratch, "store")
	if err := os.Mkdir(store, 0o755); err != nil {
		return err
	}
	v, err := Create(filepath.Join(scratch, "view"), p, store, "")
	if err != nil {
		return err
	}
	if problem := cmp.Or(DescribeLinkedSubdirs(text, v.PartialDirs), DescribeIncompleteSearch(text, v.Dir(), p.Dir)); problem != "" {
		return errors.New(problem)
	}
	return nil
}

// DescribeLinkedSubdirs returns the warning about a search in a program's text that starts at one of some partial directories; empty for none.
func DescribeLinkedSubdirs(text string, partial []string) string {
	for _, dir := range partial {
		name := path.Base(dir)
		if isNamed := regexp.MustCompile(`["'/=]` + regexp.QuoteMeta(strings.ToValidUTF8(name, "?")) + `/?["']`).MatchString(text); isNamed && recursiveSearch().MatchString(text) {
			return fmt.Sprintf("the subdirectories of %s are links in the trial's copy of the project, so os.walk and rglob do not enter them; "+
				"hint: if the script searches that directory, move the code, config files and outputs out of it", name)
		}
	}
	return ""
}

// DescribeIncompleteSearch returns the warning about a search in a program's text that finds less in a view than in the project; empty for none.
func DescribeIncompleteSearch(text, viewDir, projectDir string) string {
	// firstLink returns one of some paths that is a link only in the view. If the search is for an extension, it must lead to such a file.
	firstLink := func(names []string, includeFiles bool, extension string) string {
		for _, name := range names {
			inView, errView := os.Lstat(filepath.Join(viewDir, name))
			original, errProject := os.Lstat(filepath.Join(projectDir, name))
			if errView != nil || errProject != nil || inView.Mode()&fs.ModeSymlink == 0 || code.IsGenerated(filepath.Join(projectDir, name)) {
				continue
			}
			if (original.IsDir() && hasExtensionBelow(filepath.Join(projectDir, name), extension)) || (includeFiles && original.Mode().IsRegular()) {
				return filepath.ToSlash(name)
			}
		}
		return ""
	}
	entriesOf := func(dir string) []string {
		matches, _ := fileio.Glob(viewDir, path.Join(sweeps.LiteralPattern(dir), "[^.]*")) // the pattern is valid
		for i, match := range matches {
			matches[i], _ = filepath.Rel(viewDir, match) // it is in the view
		}
		return matches
	}

	for _, m := range findCommand().FindAllStringSubmatch(text, -1) {
		start, tests := expandShellVariable(m[1], text), m[2]
		if filepath.IsAbs(start) || strings.Contains(tests, "-follow") || strings.Contains(tests, "-delete") {
			continue
		}
		met := entriesOf(start)
		if !strings.HasSuffix(start, "/") { // with a slash, find follows the link at which it starts
			met = append([]string{start}, met...)
		}
		if link := firstLink(met, strings.Contains(tests, "-type f"), ""); link != "" {
			return fmt.Sprintf("%s is a link in the trial's view of the project, so `find %s` misses files; hint: use `find -L %[2]s`", link, m[1])
		}
	}
	for _, extension := range extensionsSearchedInWorkDir(text) {
		if link := firstLink(entriesOf("."), false, extension); link != "" {
			return fmt.Sprintf("the script searches its working directory, but %s is a link in the trial's view of the project, "+
				"which os.walk and rglob do not enter; hint: start the search at the directory of the data", link)
		}
	}
	return ""
}

// extensionsSearchedInWorkDir returns the extension of each recursive search that Python source starts at the working directory. It is
// empty for a search that may want any file.
func extensionsSearchedInWorkDir(source string) (extensions []string) {
	for _, m := range pythonSearch().FindAllStringSubmatch(source, -1) {
		variable := strings.ReplaceAll(m[2]+m[5], "_", "[_-]")
		definition := `\b` + variable + `(?: *= *|["'].*\bdefault=)(?:` + workDirExpression + `)(?:\.resolve\(\))? *(?m:[,)#]|$)`
		if variable == "" || regexp.MustCompile(definition).MatchString(source) {
			extensions = append(extensions, m[3])
		}
	}
	return extensions
}

// hasExtensionBelow reports whether a directory has a file with an extension, at any depth. Every directory counts for the empty one.
func hasExtensionBelow(dir, extension string) (found bool) {
	if extension == "" {
		return true
	}
	code.Search{Roots: []string{dir}, Since: time.Now()}.Run(func(l code.Listing) {
		found = found || slices.ContainsFunc(slices.Concat(l.Files, l.Series), func(e fs.DirEntry) bool { return filepath.Ext(e.Name()) == extension })
	})
	return found
}

// expandShellVariable replaces the variables in a word by the literal values that a script assigns to them.
func expandShellVariable(word, script string) string {
	return os.Expand(word, func(name string) string {
		if m := regexp.MustCompile(`\b` + regexp.QuoteMeta(strings.ToValidUTF8(name, "?")) + `=["']?([\w./-]+)`).FindStringSubmatch(script); m != nil {
			return m[1]
		}
		return "$" + name
	})
}
