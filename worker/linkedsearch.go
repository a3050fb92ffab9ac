package worker

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/worker/code"
)

// This file warns of recursive searches that miss files, because a view or a snapshot has links where the project has directories.

// workDirExpression matches the ways in which Python names the working directory, or that of the script.
const workDirExpression = `(?:\w+\.)?Path(?:\.cwd)?\((?:` + workDirName + `)?\)|` + workDirName +
	`|(?:\w+\.)?Path\(__file__\)(?:\.resolve\(\)|\.absolute\(\))?\.parent|os\.path\.dirname\((?:__file__|os\.path\.\w+\(__file__\))\)`

const workDirName = `["']\./?["']|os\.getcwd\(\)|os\.curdir`

var (
	recursiveSearch = lazyregexp.New(`\brglob\(|\.walk\(|\.glob\([^)]*\*\*|imagefolder|audiofolder`)
	// pythonSearch matches a search that does not follow links, with its start. That is the working directory, or a variable or an option.
	pythonSearch = lazyregexp.New(`(?:(` + workDirExpression + `)|(\w+)\)?)(?:\.resolve\(\))?\.(?:rglob\(|glob\(f?["']\*\*|walk\(\))|` +
		`\bos\.walk\((?:(` + workDirExpression + `)|(?:\w+\.)*(\w+))\)`)
	// findCommand matches find without -L or -H, with its start and its tests. Unlike the word in a message, it is followed by a test or a pipe.
	findCommand = lazyregexp.New("(?m)(?:^|[;|&(`\"'])[ \t]*find[\"', ]+([\\w.$][^\\s\"'|;)]*)[\"', ]*( -\\w[^|;\n]*|[\"']-\\w.*|[|)>`])")
)

// searchableText returns the program's source, its command and its parameters.
func (at *attempt) searchableText() string {
	return at.agent.provenances.programIn(at, at.program.dir).Text() + fmt.Sprintf("%q", at.task.Command) + string(at.start.Params.JSON())
}

// warnOfLinkedSubdirs warns if the program seems to search a directory whose subdirectories are links.
func (at *attempt) warnOfLinkedSubdirs(partial []string) {
	if len(partial) == 0 {
		return
	}
	if text := describeLinkedSubdirs(at.searchableText(), partial); text != "" {
		at.program.warn(sweeps.WarnLinkedData, "%s", text)
	}
}

// describeLinkedSubdirs returns the warning about a search in a program's text that starts at one of some partial directories; empty for none.
func describeLinkedSubdirs(text string, partial []string) string {
	for _, dir := range partial {
		name := path.Base(dir)
		if isNamed := regexp.MustCompile(`["'/=]` + regexp.QuoteMeta(strings.ToValidUTF8(name, "?")) + `/?["']`).MatchString(text); isNamed && recursiveSearch().MatchString(text) {
			return fmt.Sprintf("the subdirectories of %s are links in the trial's copy of the project, so os.walk and rglob do not enter them; "+
				"hint: if the script searches that directory, move the code, config files and outputs out of it", name)
		}
	}
	return ""
}

// warnOfSearchInView warns if one of the first trials runs find, or searches its working directory, and meets links of its view there.
func (at *attempt) warnOfSearchInView(projectDir string) {
	if at.start.Ref.Index >= firstTrials {
		return
	}
	if text := describeIncompleteSearch(at.searchableText(), at.view.Dir(), projectDir); text != "" {
		at.program.warn(sweeps.WarnLinkedData, "%s", text)
	}
}

// describeIncompleteSearch returns the warning about a search in a program's text that finds less in a view than in the project; empty for none.
func describeIncompleteSearch(text, viewDir, projectDir string) string {
	// firstLink returns one of some paths that is a link only in the view.
	firstLink := func(names []string, includeFiles bool) string {
		for _, name := range names {
			inView, errView := os.Lstat(filepath.Join(viewDir, name))
			original, errProject := os.Lstat(filepath.Join(projectDir, name))
			if errView != nil || errProject != nil || inView.Mode()&fs.ModeSymlink == 0 || code.IsGenerated(filepath.Join(projectDir, name)) {
				continue
			}
			if original.IsDir() || (includeFiles && original.Mode().IsRegular()) {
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
		if link := firstLink(met, strings.Contains(tests, "-type f")); link != "" {
			return fmt.Sprintf("%s is a link in the trial's view of the project, so `find %s` misses files; hint: use `find -L %[2]s`", link, m[1])
		}
	}
	if !searchesWorkDir(text) {
		return ""
	}
	if link := firstLink(entriesOf("."), false); link != "" {
		return fmt.Sprintf("the script searches its working directory, but %s is a link in the trial's view of the project, which os.walk and rglob do not enter; "+
			"hint: start the search at the directory of the data", link)
	}
	return ""
}

// searchesWorkDir reports whether Python source starts a recursive search at the working directory.
func searchesWorkDir(source string) bool {
	return slices.ContainsFunc(pythonSearch().FindAllStringSubmatch(source, -1), func(m []string) bool {
		variable := strings.ReplaceAll(m[2]+m[4], "_", "[_-]")
		if variable == "" {
			return true
		}
		definition := `\b` + variable + `(?: *= *|["'].*\bdefault=)(?:` + workDirExpression + `)(?:\.resolve\(\))? *(?m:[,)#]|$)`
		return regexp.MustCompile(definition).MatchString(source)
	})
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
