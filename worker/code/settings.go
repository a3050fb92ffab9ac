package code

import (
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/internal/memo"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
)

// EditConfigFile returns the text of a program's config file with parameters in it, and the file's name. If the path is a directory, its only file
// counts. rest has the parameters that are no keys of the file. The name is empty if the file has none of them.
func EditConfigFile(dir string, f configfile.File, params sweeps.Params) (name string, text []byte, rest sweeps.Params, err error) {
	if f.Path, text, err = readConfig(dir, f); text == nil || err != nil {
		return "", nil, params, err
	}
	if text, rest, err = f.ApplyParams(text, params); text != nil && err == nil {
		name = filepath.Base(f.Path)
	}
	return name, text, rest, err
}

// readConfig returns a config file, or the only file of a directory, with its path. The text is nil if the format is unknown, or the
// file is a dataset.
func readConfig(dir string, f configfile.File) (string, []byte, error) {
	file := f.Path
	path := pathIn(dir, file)
	if entries, err := os.ReadDir(path); err == nil && len(entries) == 1 && entries[0].Type().IsRegular() {
		path = filepath.Join(path, entries[0].Name())
		file = path
	}
	if !configfile.IsConfigFile(path) || (command.IsGuessedConfig(f) && isLargeJSON(dir, file)) {
		return file, nil, nil
	}
	text, err := os.ReadFile(path)
	return file, text, err
}

// namedFiles are the files that [NamedFilesVersion] has read, as programs, by directory and name.
var namedFiles = memo.Cache[[2]string, *Program]{MaxEntries: 1000}

// NamedFilesVersion returns what the values of parameters add to the version of a program in a directory: the names and digests of the files of settings and
// code that they name. [sweeps.SameCode] compares such versions. If there is a submitted version, only the files count that it has.
// Each file adds a part such as " configs/a.yaml:1f2e3d4c".
func NamedFilesVersion(dir string, values []any, submitted string) (version string) {
	for _, v := range values {
		name, _ := v.(string)
		key := " " + strings.Join(strings.Fields(name), "_") + ":"
		isNotSubmitted := submitted != "" && !strings.Contains(" "+submitted, key)
		if isNotSubmitted || !fileio.IsFile(pathIn(dir, name)) {
			continue
		}
		p := namedFiles.GetOrCompute([2]string{dir, name}, func() *Program { return Open(dir, []string{name}) })
		// This is a single part of the version, so an additional digest would make it differ from those that earlier versions recorded.
		digest, _, _ := strings.Cut(p.Digest(), quotedPart)
		digest, _, _ = strings.Cut(digest, compiledPart)
		if digest != "" && !strings.Contains(version, key) {
			version += key + strings.ReplaceAll(digest, " ", "+")
		}
	}
	return version
}
