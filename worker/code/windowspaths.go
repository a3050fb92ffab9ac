package code

import (
	"path"
	"runtime"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
)

var (
	// windowsRoot matches the drive or the network prefix of an absolute Windows path.
	windowsRoot = lazyregexp.New(`^(?:[A-Za-z]:|\\)\\`)
	// relativeFile matches a relative Windows path, which may be the value of an option, and captures its file name.
	relativeFile = lazyregexp.New(`^(?:[\w.-]+=)?(?:[\pL\w. -]+\\)+([\pL\w][\pL\w. -]*)$`)
	settingsPath = lazyregexp.New(`\$\{settings:[^{}]+\}`)
)

// WithNativePaths returns a task whose paths work on this machine, even if it was submitted from Windows. It converts the program,
// and the scripts and config files in the command. Other backslashes stay, because they may be escapes.
func WithNativePaths(task *sweeps.Task) *sweeps.Task {
	if runtime.GOOS == "windows" || !windowsRoot().MatchString(task.WorkDir) {
		return task
	}
	native := *task
	native.Program = unixPath(task.Program)
	native.Command = slices.Clone(task.Command)
	for i, word := range native.Command {
		if i == 0 || isRelativeWindowsSourcePath(word) {
			word = unixPath(word)
		}
		native.Command[i] = settingsPath().ReplaceAllStringFunc(word, unixPath)
	}
	return &native
}

// isRelativeWindowsSourcePath reports whether a word is the relative Windows path of a script or a config file.
func isRelativeWindowsSourcePath(word string) bool {
	match := relativeFile().FindStringSubmatch(word)
	return match != nil && (command.IsSourceFile(match[1], nil) || slices.Contains(configExtensions, path.Ext(match[1])))
}

// unixPath converts a Windows path. An absolute path stays absolute, as in a file URL: C:\a becomes /C:/a.
func unixPath(name string) string {
	slashed := strings.ReplaceAll(name, `\`, "/")
	if windowsRoot().MatchString(name) {
		return path.Join("/", slashed)
	}
	return slashed
}
