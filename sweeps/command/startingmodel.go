package command

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

var (
	// plainBlock matches the start of a block that runs whenever its surroundings do.
	plainBlock = lazyregexp.New(`^(?:def main\(|if __name__ ==|for |with |try:)`)
	// existenceBlock matches the start of one that runs if a file exists.
	existenceBlock  = lazyregexp.New(`^if os\.path\.(?:exists|isfile)\(("[^"]+"|'[^']+'|\w+)\):`)
	plainAssignment = lazyregexp.New(`^(\w+) *= *(?:("[^"{]+"|'[^'{]+') *(?:#.*)?$)?`)
	loadArgument    = lazyregexp.New(`\bload\((?:open\()?("[^"]+"|'[^']+'|\w+)[,)]`)
	saveArgument    = lazyregexp.New(`(?:torch\.save|joblib\.dump)\(.*, *("[^"]+"|'[^']+'|\w+)\)$|\bopen\(("[^"]+"|'[^']+'|\w+), *["']w`)
)

// FilesLoadedAndSaved returns the files that a Python script certainly loads, if they exist, and then saves again. It reads only the lines that
// run without a condition, so it misses most scripts that do that.
func FilesLoadedAndSaved(source string) (files []string) {
	type block struct {
		indent  int
		isPlain bool
	}
	var blocks []block
	earlierCalls := "\n"
	variables, loaded, saved := map[string]string{}, map[string]bool{}, map[string]bool{}
	pathOf := func(argument string) string {
		if argument != "" && strings.ContainsAny(argument[:1], `"'`) {
			return argument[1 : len(argument)-1]
		}
		return variables[argument]
	}
	for line := range strings.Lines(irrelevantCode().ReplaceAllString(source, "")) {
		text := strings.TrimSpace(line)
		indent := strings.Index(line, text)
		if text == "" || text[0] == '#' {
			continue
		}
		blocks = slices.DeleteFunc(blocks, func(b block) bool { return b.indent >= indent })
		isPlain := !slices.ContainsFunc(blocks, func(b block) bool { return !b.isPlain })
		isPlainBlock := plainBlock().MatchString(text) || existenceBlock().MatchString(text)
		blocks = append(blocks, block{indent, isPlainBlock})
		isPlain = isPlain && (isPlainBlock || !strings.Contains(" "+text, " if ") || strings.Contains(text, " if os.path.exists("))
		if m := loadArgument().FindStringSubmatch(text); m != nil && isPlain && !saved[pathOf(m[1])] {
			mayHaveReplaced := strings.Contains(earlierCalls, m[1]) || strings.Contains(earlierCalls, pathOf(m[1]))
			loaded[pathOf(m[1])] = loaded[pathOf(m[1])] || !mayHaveReplaced
		} else if strings.Contains(text, "(") && !harmlessCall().MatchString(text) {
			earlierCalls += strings.ReplaceAll(text, "os.path.", "") + "\n"
		}
		if m := saveArgument().FindStringSubmatch(text); m != nil {
			file := pathOf(m[1] + m[2])
			if file != "" && isPlain && loaded[file] && !slices.Contains(files, file) {
				files = append(files, file)
			}
			saved[file] = true
		} else if m := plainAssignment().FindStringSubmatch(text); m != nil {
			variables[m[1]] = ""
			if isPlain {
				variables[m[1]] = pathOf(m[2])
			}
		}
		if !strings.Contains(text, "(") || len(loaded) > 0 {
			continue
		}
		if trainsOrSaves().MatchString(text) { // a later load may be that of the script's own model
			return nil
		}
	}
	return files
}

// harmlessCall matches a line that cannot replace the file that it names.
var harmlessCall = lazyregexp.New(`^(?:if os\.path\.(?:exists|isfile)|os\.makedirs|print)\(`)

// trainsOrSaves matches a call that may save a model under a name that the line does not show.
var trainsOrSaves = lazyregexp.New(`(?i)\b\w*(?:save|dump|fit|train|remove|unlink|rmtree|chdir)\w*\(`)
