package command

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

// This file finds what a command and a program's source say about GPUs.

// LauncherProcesses is the number of processes that a launcher starts, each of which expects a GPU of its own.
type LauncherProcesses struct {
	Flag      string // as it is written, with its value
	Processes int
	Total     bool // Processes counts all machines together
}

// launchers maps the programs and modules that start a process for each GPU to their flag for the number.
var launchers = map[string]string{
	"torchrun": "nproc_per_node", "torch.distributed.run": "nproc_per_node", "torch.distributed.launch": "nproc_per_node",
	"accelerate": "num_processes", "accelerate-launch": "num_processes", "accelerate.commands.launch": "num_processes",
	"deepspeed": "num_gpus",
}

// FindLauncher returns what the launcher in a command line starts. Processes is 0 if there is no launcher, or if it is given no number.
func FindLauncher(line []string) LauncherProcesses {
	for _, o := range launcherOptions(line) {
		flag := launchers[o.launcher]
		if n, err := strconv.Atoi(o.value); err == nil && withUnderscores(o.name) == "__"+flag && !slices.Contains(Words(line), "--cpu") {
			return LauncherProcesses{Flag: o.text, Processes: n, Total: flag == "num_processes"}
		}
	}
	return LauncherProcesses{}
}

// FindGPUOverride returns the option, with its value, by which a launcher ignores CUDA_VISIBLE_DEVICES; empty for none.
func FindGPUOverride(line []string) string {
	for _, o := range launcherOptions(line) {
		name := withUnderscores(o.name)
		selectsGPUs := slices.Contains([]string{"__num_gpus", "__num_accelerators", "__include", "_i", "__exclude", "_e"}, name) && !strings.HasPrefix(o.value, "-")
		if (o.launcher == "deepspeed" && selectsGPUs) || (strings.HasPrefix(o.launcher, "accelerate") && name == "__gpu_ids" && o.value != "all") {
			return o.text
		}
	}
	return ""
}

// launcherOption is an option of a launcher, with the word that may be its value.
type launcherOption struct{ launcher, name, value, text string }

// launcherOptions returns the options between a launcher and its script or module.
func launcherOptions(line []string) (options []launcherOption) {
	words, launcher := Words(line), ""
	script := MainScript(words).Index
	hasScriptBegun, isValue := false, false // isValue: the previous word is an option that may take this one
	for i, word := range words {
		name, value, joined := strings.Cut(word, "=")
		isOption := strings.HasPrefix(word, "-")
		switch {
		case launchers[path.Base(word)] != "" && (!hasScriptBegun || !isValue): // in "train.py --strategy deepspeed", it is none
			launcher, hasScriptBegun = path.Base(word), false
			script = i + MainScript(words[i:]).Index
		case i == script && i > 0: // the remaining options are the script's
			launcher, hasScriptBegun = "", true
		case strings.HasPrefix(path.Base(word), "python"): // the launcher's name was that of an environment
			launcher = ""
		case launcher != "" && isOption:
			if !joined && i+1 < len(words) {
				value = words[i+1]
				word += " " + value
			}
			options = append(options, launcherOption{launcher, name, value, word})
		}
		isValue = isOption && !joined && name != "-m"
	}
	return options
}

// GPUSelection is a place that overwrites the variable by which a worker assigns GPUs.
type GPUSelection struct {
	Variable, Value string
	Where           string // such as "train.py:12"
}

const visibleDevices = `((?:CUDA|HIP|ROCR)_VISIBLE_DEVICES)`

var (
	// gpuAssignment matches an assignment to the variable in Python, R, Julia or a shell script. setdefault keeps the worker's value, and is not matched.
	gpuAssignment = lazyregexp.New(`(?:(?:environ|ENV)\[\s*["']` + visibleDevices + `["']\s*\]\s*=([^=].*)|(?:putenv\(|environ\.update\(\s*\{)\s*["']` +
		visibleDevices + `["']\s*[,:](.*)|(?:environ\.update\(|Sys\.setenv\(|%env\s)\s*` + visibleDevices + `\s*=(.*))`)
	shellGPUAssignment = lazyregexp.New(`(?:^|[\s;&(])` + visibleDevices + `=(\S*)`)
	// ifUnset matches a test for whether the variable is set already.
	ifUnset = lazyregexp.New(`_VISIBLE_DEVICES["']\s+not\s+in\b|\bif\s+not\s+os\.\S+_VISIBLE_DEVICES|_VISIBLE_DEVICES["']\)\s+is\s+None|-z\s+\S*_VISIBLE_DEVICES`)
)

// FindGPUSelection returns the first place where a command or one of its program's files chooses GPUs itself. Variable is empty if there is none.
func FindGPUSelection(items []string, files []Source) GPUSelection {
	if s, _ := gpuSelectionIn(strings.Join(items, " "), true); s.Variable != "" {
		s.Where = "the command"
		return s
	}
	for i, f := range files {
		text := string(f.Text)
		if IsBinary(f.Text) || !strings.Contains(text, "_VISIBLE_DEVICES") {
			continue
		}
		if n := parseNotebook(f.Text); n != nil {
			for cell, code := range n.cells {
				if s, _ := gpuSelectionIn(code.text, false); s.Variable != "" {
					s.Where = fmt.Sprintf("cell %d of %s", cell+1, f.Name)
					return s
				}
			}
			continue
		}
		if i > 0 && ScriptWords(files[0]) == nil { // an imported module
			text, _, _ = strings.Cut(text, "\nif __name__ ==")
		}
		if s, line := gpuSelectionIn(text, ScriptWords(f) != nil); s.Variable != "" {
			s.Where = fmt.Sprintf("%s:%d", f.Name, line)
			return s
		}
	}
	return GPUSelection{}
}

// gpuSelectionIn returns the first assignment that ignores the variable's earlier value, and its line.
func gpuSelectionIn(text string, shell bool) (s GPUSelection, line int) {
	pattern, lines := gpuAssignment(), strings.Split(text, "\n")
	if shell {
		pattern = shellGPUAssignment()
	}
	for i, code := range lines {
		code, _, _ = strings.Cut(code, "#")
		m := pattern.FindStringSubmatch(code)
		if m == nil || ifUnset().MatchString(strings.Join(lines[max(0, i-1):i+1], "\n")) {
			continue
		}

		// Each alternative of the pattern has two groups: the variable and its value.
		at := 1 + slices.IndexFunc(m[1:], func(group string) bool { return group != "" })
		if !strings.Contains(m[at+1], "_VISIBLE_DEVICES") {
			return GPUSelection{Variable: m[at], Value: strings.Trim(m[at+1], " \t\r\"')}")}, i + 1
		}
	}
	return GPUSelection{}, 0
}
