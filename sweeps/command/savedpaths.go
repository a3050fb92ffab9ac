package command

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// SavedPath is a path in the project to which a script saves.
type SavedPath struct {
	Pattern string // for the key outputs
	Switch  string // the option without which the script does not save it; mostly empty
}

var (
	// saveCall matches a call that saves a model, with the literal, the variable or the option that begins its path.
	saveCall = lazyregexp.New(`(?:(?:torch\.save|joblib\.dump|save_file)\((?:[^(){}]|\([^()]*\)|\{[^{}]*\})*?,|\.save_(?:pretrained|weights|model)\(|model\.save\(|` +
		`\b(?:output_dir|dirpath)=|\bmakedirs\()\s*(?:os\.path\.join\(|(?:pathlib\.)?Path\()?\s*(?:f?["']([^"'\n]+)["']|(\w+)\s*[,)/]|(?:\w+\.)+(\w+)\s*[,)/+])`)
	// literalPath matches a variable that begins with a literal.
	literalPath = lazyregexp.New(`(?m)^\s*(\w+)\s*=\s*(?:os\.path\.join\(|(?:pathlib\.)?Path\()?f?["']([^"'\n]+)["']`)
	formatField = lazyregexp.New(`\{[^{}]*\}|%[\d.]*[sdfg]`)
	onRequest   = lazyregexp.New(`\bif (?:args|opt|cfg)\.(\w+):\s*$`)
	// optionField matches a format string that begins with an option.
	optionField = lazyregexp.New(`^\{(?:\w+\.)+(\w+)\}`)
	dataName    = lazyregexp.New(`(?i)cache|data|preprocess|vocab|token|corpus|download`)
)

// IsDataName reports whether a name is that of a dataset or a cache, which trials are meant to share.
func IsDataName(name string) bool { return dataName().MatchString(name) }

// SavedPaths returns the top-level paths to which a program's source saves by a fixed name.
func SavedPaths(source string) (paths []SavedPath) {
	source = irrelevantCode().ReplaceAllString(source, "")
	variables := map[string]string{}
	for _, m := range literalPath().FindAllStringSubmatch(source, -1) {
		variables[m[1]] = m[2]
	}
	for _, at := range saveCall().FindAllStringIndex(source, -1) {
		m := saveCall().FindStringSubmatch(source[at[0]:at[1]])
		literal, variable := m[1], m[2] // at most one of them is set
		parts := strings.Split(path.Clean(formatField().ReplaceAllString(literal+variables[variable], "*")), "/")
		top := max(slices.IndexFunc(parts, func(part string) bool { return part != ".." }), 0)
		saved := SavedPath{Pattern: path.Join(parts[:top+1]...)}
		isUnknown := parts[top] == "" || strings.ContainsAny(parts[top][:1], "*.~$") || strings.ContainsAny(saved.Pattern, `{[\:,`) || strings.Contains(saved.Pattern, "**")
		if isUnknown || IsDataName(saved.Pattern) || slices.ContainsFunc(paths, func(p SavedPath) bool { return p.Pattern == saved.Pattern }) {
			continue
		}
		line := strings.LastIndexByte(source[:at[0]], '\n') + 1
		if condition := onRequest().FindStringSubmatch(source[max(line-200, 0):line]); condition != nil {
			saved.Switch = condition[1]
		}
		paths = append(paths, saved)
	}
	return paths
}

// QuotedFilePattern returns a regular expression for a string literal that ends with the name of a file.
func QuotedFilePattern(name string) string {
	return `["'/]` + regexp.QuoteMeta(strings.ToValidUTF8(name, "")) + `["']`
}

// SavesFile reports whether a line of a program's source saves a file of this name.
func SavesFile(source, name string) bool {
	saves := regexp.MustCompile(`(?:save|dump)\w*\(.*` + QuotedFilePattern(name))
	return saves.MatchString(irrelevantCode().ReplaceAllString(source, ""))
}

var torchSavedExtension = lazyregexp.New(`torch\.save\(.*(\.\w+)["']`)

// TorchSavedExtensions returns the extensions of the files that a program's source names in calls of torch.save.
func TorchSavedExtensions(source string) (extensions []string) {
	for _, m := range torchSavedExtension().FindAllStringSubmatch(source, -1) {
		extensions = append(extensions, m[1])
	}
	return extensions
}

// SavedOptions returns the options that begin the paths to which a program's source saves, except for those of data and other inputs.
func SavedOptions(source string) (options []string) {
	for _, m := range saveCall().FindAllStringSubmatch(irrelevantCode().ReplaceAllString(source, ""), -1) {
		option := m[3]
		if field := optionField().FindStringSubmatch(m[1]); field != nil {
			option = field[1]
		}
		if option != "" && !isInputName(option) {
			options = append(options, option)
		}
	}
	return options
}
