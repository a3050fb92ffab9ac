package advice

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/worker/code"
	"swath/worker/exec"
)

// This file has the advice about config files.

// paramsOutsideConfigFiles returns the parameters that the script must get, and that are known not to be in a config file.
func (t *Trial) paramsOutsideConfigFiles() (names []string) {
	if t.Delivery != nil {
		names = slices.Clone(t.Delivery.NotInFiles)
	} else if len(t.Task.Settings) == 0 && command.CopiedConfig(t.Task.Command, nil).Path == "" {
		names = slices.Sorted(maps.Keys(t.Params))
	}
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(t.Task.Inputs, name) })
}

// missingConfigSiblingHint returns advice if the script looked for a file beside the copy of its config file.
func (t *Trial) missingConfigSiblingHint() string {
	if t.Delivery == nil || !configfile.IsConfigFile(t.Delivery.CopiedConfigFile()) {
		return ""
	}
	message, file := t.Outcome.Message, t.Delivery.CopiedConfigFile()
	if !missingFile().MatchString(message) || !strings.Contains(message, filepath.Base(t.Dir)) {
		return ""
	}
	if name, err := filepath.Rel(t.Task.WorkDir, file); err == nil {
		file = name
	}
	return fmt.Sprintf("the script gets an edited copy of %s, and may have looked for another file beside it; hint: to keep the copy at its usual path, %s",
		file, code.SettingsLine(t.Task, filepath.ToSlash(file)))
}

// linkedDirectoryHint returns advice if the script failed on a directory that is a link in its view.
func (t *Trial) linkedDirectoryHint() string {
	directory := ""
	switch message := t.Outcome.Message; {
	case linkError().MatchString(message):
		const tail = 4 << 10
		printed := t.output(exec.Stderr)
		directory = cmp.Or(t.lastQuotedDirectory(string(printed[max(0, len(printed)-tail):])), "DIRECTORY")
	case strings.Contains(message, "File exists"): // the script may have ignored that it could not delete the link
		directory = t.lastQuotedDirectory(message)
	}
	if directory == "" || !t.Task.NeedsView() {
		return ""
	}
	return fmt.Sprintf("the project's directories are links in the trial's view, so the script cannot delete or replace them; "+
		"hint: %s", sweeps.EntryHint("give each trial its own, with this line in the sweep file", "outputs: "+formatYAMLList(append(slices.Clone(t.Task.Outputs), directory)...)))
}

// lastQuotedDirectory returns the last directory of the project that a text quotes, other than outputs; empty for none.
func (t *Trial) lastQuotedDirectory(text string) string {
	for _, m := range slices.Backward(quotedPath().FindAllStringSubmatch(text, -1)) {
		name := path.Clean(m[1])
		isInView := strings.Contains(name, "/worker/views/")
		for name != "" && name != "." {
			if filepath.IsLocal(name) && fileio.IsDir(filepath.Join(t.Task.WorkDir, name)) && !t.Task.Outputs.Covers(name) {
				return name
			}
			if !isInView {
				break
			}
			_, name, _ = strings.Cut(name, "/") // a path in the view ends with the path in the project
		}
	}
	return ""
}

var (
	// linkError matches how Python refuses to remove or replace a link to a directory. Some versions of rmtree lose their message.
	linkError             = lazyregexp.New(`on a symbolic link|NotADirectoryError|\[Errno None\]`)
	quotedPath            = lazyregexp.New(`["']([\w./-]+)["']`)
	missingFile           = lazyregexp.New(`(?i)no such file|not ?found|does not exist|cannot find`)
	secondHydraJobPattern = lazyregexp.New(`HYDRA\S*\]\s+#1 :`)
)

// hydraMultirunHint returns a warning if Hydra has run several jobs in the trial.
func (t *Trial) hydraMultirunHint() (hint sweeps.Hint) {
	if t.Index < InspectedTrials && t.Task.Trainer == "" && secondHydraJobPattern().Match(t.output(exec.Stdout)) {
		hint = sweeps.Hint{Kind: sweeps.WarnDoubt, Text: command.MultirunWarning}
	}
	return hint
}
