package command

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// SavedPath is a path in the project to which a script saves.
type SavedPath struct {
	Pattern string // for the key outputs
	Switch  string // the option without which the script does not save it; mostly empty
	// IsOnlyCreated says that only makedirs names it, as it also does for the directory of a download.
	IsOnlyCreated bool
}

// saveFunction matches the beginning of any call that saves, wherever its path is.
const saveFunction = `(?:save|dump)\w*\(`

var (
	// saveCall matches a call that saves a model, with the literal, the variable or the option that begins its path.
	saveCall = lazyregexp.New(`(?:(?:torch\.save|joblib\.dump|save_file)\((?:[^(){}]|\([^()]*\)|\{[^{}]*\})*?,|\.save_(?:pretrained|weights|model)\(|model\.save\(|` +
		`\b(?:output_dir|dirpath)=|\bmakedirs\()\s*(?:os\.path\.(?:join|expanduser)\(|(?:pathlib\.)?Path\()?\s*(?:f?["']([^"'\n]+)["']|(\w+)\s*[,)/]|(?:\w+\.)+(\w+)\s*[,)/+])`)
	// literalPath matches a variable that begins with a literal.
	literalPath = lazyregexp.New(`(?m)^\s*(\w+)\s*=\s*(?:os\.path\.join\(|(?:pathlib\.)?Path\()?f?["']([^"'\n]+)["']`)
	formatField = lazyregexp.New(`\{[^{}]*\}|%[\d.]*[sdfg]`)
	onRequest   = lazyregexp.New(`\bif (?:args|opt|cfg)\.(\w+):\s*$`)
	// optionField matches a format string that begins with an option.
	optionField = lazyregexp.New(`^\{(?:\w+\.)+(\w+)\}`)
	dataName    = lazyregexp.New(`(?i)cache|data|preprocess|vocab|token|corpus|download`)
	// possibleSave matches what may write a model: a call, a library's class that saves automatically, or a call of code that swath has not read.
	possibleSave = lazyregexp.New(saveFunction + `|open\((?:.*[,=]\s*)?["'][wx][bt+]*["']|\.(?:write_bytes|write_text|to_?file|to_pickle|export\w*)\(|shutil\.(?:copy|move)|` +
		`Trainer|(?:Runner|Saver|Checkpoint)\w*[(.]\S|LightningCLI|\.train\(\s*(?:\w+=|\*\*)|subprocess|os\.system|runpy|import_module|instantiate\(`)
	// reportWrite matches the calls of possibleSave that write results, and no model.
	reportWrite   = lazyregexp.New(`json\.dump|savefig|open\([^,\n]*\.(?:jsonl?|csv|txt|log)["']`)
	checkpointUse = lazyregexp.New(`SWATH_CHECKPOINT_DIR|\$\{checkpoints\}|\bswath(?:\.| import .*)(?:latest_)?checkpoint\b`)
)

// MaySaveModel reports whether a program may write a model. Only Python source can show that it does not.
func MaySaveModel(files []Source) bool {
	return !hasPythonSource(files) || slices.ContainsFunc(files, func(f Source) bool {
		return possibleSave().Match(reportWrite().ReplaceAll(irrelevantCode().ReplaceAll(f.Text, nil), nil))
	})
}

func hasPythonSource(files []Source) bool {
	return slices.ContainsFunc(files, func(f Source) bool { return path.Ext(f.Name) == ".py" })
}

// possibleLoad matches what may read a model, or look whether there is one. A call has its name.
var possibleLoad = lazyregexp.New(`(?i)(?:\w+\.)?\w*load\w*\(|from_pretrained|resum|restore|ckpt_path|exists\(|is_?file\(|\.read\w*\(|subprocess|os\.system|runpy|import_module|instantiate\(`)

// MayLoadModel reports whether a program may read a model that it has saved before. Only Python source can show that it does not.
func MayLoadModel(files []Source) bool {
	return !hasPythonSource(files) || slices.ContainsFunc(files, func(f Source) bool {
		uses := possibleLoad().FindAllString(irrelevantCode().ReplaceAllString(string(f.Text), ""), -1)
		return slices.ContainsFunc(uses, func(use string) bool { return !IsDataName(use) && !loadsConfig().MatchString(use) })
	})
}

// UsesCheckpoints reports whether a task, its parameters or its program's source use swath's checkpoint directory.
func UsesCheckpoints(task *sweeps.Task, p sweeps.Params, source string) bool {
	return anyTaskStringMatches(task, p, checkpointUse().MatchString) || checkpointUse().MatchString(irrelevantCode().ReplaceAllString(source, ""))
}

// onlyCreates reports whether a match of saveCall creates a directory, and writes nothing.
func onlyCreates(call string) bool { return strings.HasPrefix(call, "makedirs") }

// IsDataName reports whether a name is that of a dataset or a cache, which trials are meant to share.
func IsDataName(name string) bool { return dataName().MatchString(name) }

// savedLiterals returns what each save call of a program's source shows of its path, with * for the parts that vary.
func savedLiterals(source string) (paths []SavedPath) {
	source = irrelevantCode().ReplaceAllString(source, "")
	variables := map[string]string{}
	for _, m := range literalPath().FindAllStringSubmatch(source, -1) {
		variables[m[1]] = m[2]
	}
	for _, at := range saveCall().FindAllStringIndex(source, -1) {
		m := saveCall().FindStringSubmatch(source[at[0]:at[1]])
		literal, variable := m[1], m[2] // at most one of them is set
		saved := SavedPath{Pattern: path.Clean(formatField().ReplaceAllString(literal+variables[variable], "*")), IsOnlyCreated: onlyCreates(m[0])}
		line := strings.LastIndexByte(source[:at[0]], '\n') + 1
		if condition := onRequest().FindStringSubmatch(source[max(line-200, 0):line]); condition != nil {
			saved.Switch = condition[1]
		}
		paths = append(paths, saved)
	}
	return paths
}

// SavedPaths returns the top-level paths to which a program's source saves by a fixed name.
func SavedPaths(source string) (paths []SavedPath) {
	for _, saved := range savedLiterals(source) {
		parts := strings.Split(saved.Pattern, "/")
		top := max(slices.IndexFunc(parts, func(part string) bool { return part != ".." }), 0)
		saved.Pattern = path.Join(parts[:top+1]...)
		isUnknown := parts[top] == "" || strings.ContainsAny(parts[top][:1], "*.~$") || strings.ContainsAny(saved.Pattern, `{[\:,`) || strings.Contains(saved.Pattern, "**")
		if isUnknown || IsDataName(saved.Pattern) {
			continue
		}
		if i := slices.IndexFunc(paths, func(p SavedPath) bool { return p.Pattern == saved.Pattern }); i >= 0 {
			paths[i].IsOnlyCreated = paths[i].IsOnlyCreated && saved.IsOnlyCreated
			continue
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
	saves := regexp.MustCompile(saveFunction + `.*` + QuotedFilePattern(name))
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

// SavedOptions returns the options that begin the paths to which a program's source saves, and those of the directories that it creates.
// It leaves out the options of data and other inputs.
func SavedOptions(source string) (saved, created []string) {
	for _, m := range saveCall().FindAllStringSubmatch(irrelevantCode().ReplaceAllString(source, ""), -1) {
		option := m[3]
		if field := optionField().FindStringSubmatch(m[1]); field != nil {
			option = field[1]
		}
		switch {
		case option == "" || isInputName(option):
		case onlyCreates(m[0]):
			created = append(created, option)
		default:
			saved = append(saved, option)
		}
	}
	return saved, created
}
