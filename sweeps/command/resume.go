package command

import (
	"cmp"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file implements ${resume} and ${resume:PATTERN}, the path of the checkpoint that an attempt resumes from. It also
// implements ${if_resume:WORD}, which is the word if a checkpoint was restored.
//
// ${resume} does not fall back to the directory, because a script that expects a file would fail instead of starting over.

// WholeDirectory is the pattern that matches the checkpoint directory itself, if it holds a checkpoint.
const WholeDirectory = "."

// resumeMacro matches all forms, and their escaped forms. ${resume:+word} tests a parameter, and is not matched. The word of
// if_resume may contain other macros.
var resumeMacro = lazyregexp.New(`\$?\$\{(?:resume(?::([^+{}][^{}]*))?|if_resume:((?:\$\{[^{}]*\}|[^{}])+))\}`)

// UsesResumeMacro reports whether a task's command or environment, or a parameter's value, has ${resume} or ${resume:PATTERN}.
func UsesResumeMacro(task *sweeps.Task, p sweeps.Params) bool {
	return anyTaskStringMatches(task, p, hasResumeMacro)
}

// anyTaskStringMatches reports whether a word of a task's command, a variable or a parameter's value matches.
func anyTaskStringMatches(task *sweeps.Task, p sweeps.Params, matches func(string) bool) bool {
	return slices.ContainsFunc(task.Command, matches) || slices.ContainsFunc(slices.Collect(maps.Values(task.Env)), matches) || anyStringMatches(map[string]any(p), matches)
}

func hasResumeMacro(text string) bool {
	return strings.Contains(text, "resume") && resumeMacro().MatchString(text)
}

// anyStringMatches reports whether a value is, or contains, a string that matches.
func anyStringMatches(v any, matches func(string) bool) bool {
	switch v := v.(type) {
	case string:
		return matches(v)
	case []any:
		return slices.ContainsFunc(v, func(v any) bool { return anyStringMatches(v, matches) })
	case map[string]any:
		for _, v := range v {
			if anyStringMatches(v, matches) {
				return true
			}
		}
	}
	return false
}

// NoCheckpoint is the lookup for [Values.ResolveResume] of an attempt that starts from the beginning.
func NoCheckpoint(string) string { return "" }

// ResolveResume returns the task and the parameters with ${resume} replaced. find returns the path for a pattern, which is empty for the plain macro.
//
// If find returns nothing, the parameter, variable or word that has the macro is removed. So are the words that name a removed parameter, and
// the option before a removed value. In a command, a parameter named resume takes precedence over the plain macro.
func (v Values) ResolveResume(task *sweeps.Task, p sweeps.Params, find func(pattern string) string) (*sweeps.Task, sweeps.Params) {
	if !UsesResumeMacro(task, p) {
		return task, p
	}
	// Hydra rejects an unquoted value with an equals sign, and Lightning names its checkpoints epoch=3-step=400.ckpt.
	hydra := v.program().style == styleHydra || slices.ContainsFunc(task.Command, isHydraMacro)
	r := resumeResolver{find: find, quotesParams: hydra && slices.Contains(task.Command, "${args_no_hyphens}")}
	// A switch must not be passed without the path that goes with it.
	if !anyTaskStringMatches(task, p, func(text string) bool { return strings.Contains(text, "${resume}") }) {
		r.switchPattern = WholeDirectory
	}
	params := r.resolveGroup("", p)
	resolved := *task
	resolved.Command = nil
	resolved.Env = map[string]string{}
	for name, value := range task.Env {
		if value, found := r.expandMacros(value, ""); found {
			resolved.Env[name] = value
		}
	}
	shadowed := ""
	if _, is := p["resume"]; is {
		shadowed = "${resume}"
	}
	for i, item := range task.Command {
		if IsShellScript(task.Command, i) {
			resolved.Command = append(resolved.Command, item)
			continue
		}
		word, found := r.expandMacros(item, shadowed)
		key, value, assigns := strings.Cut(word, "=")
		switch {
		case !found || slices.ContainsFunc(r.removedParams, func(name string) bool { return strings.Contains(item, "${"+name+"}") }):
			// Of --ckpt ${resume}, the option is dropped too.
			if n := len(resolved.Command); n > 1 && isValueOfOption(task.Command[i-1], item) && resolved.Command[n-1] == task.Command[i-1] {
				resolved.Command = resolved.Command[:n-1]
			}
			continue
		case hydra && assigns && word != item && strings.HasPrefix(item, key+"=${resume") && !strings.HasPrefix(key, "-"):
			word = key + "=" + quoteForHydra(value)
		}
		resolved.Command = append(resolved.Command, word)
	}
	return &resolved, params
}

// isValueOfOption reports whether a word is the value of the option that precedes it.
func isValueOfOption(option, word string) bool {
	before, _, _ := strings.Cut(strings.TrimPrefix(word, "${if_resume:"), "${")
	return strings.HasPrefix(option, "-") && option != "--" && !strings.Contains(option, "=") &&
		!strings.HasPrefix(before, "-") && !strings.Contains(before, "=")
}

// resumeResolver replaces the macro for one attempt.
type resumeResolver struct {
	find          func(pattern string) string
	switchPattern string // what must be found for ${if_resume:WORD}
	quotesParams  bool
	removedParams []string // the dotted names of the parameters that have no value
}

// expandMacros replaces the macros in a text, except for the one that is spelled like skip. found is false if one of them has no checkpoint.
func (r *resumeResolver) expandMacros(text, skip string) (replaced string, found bool) {
	found = true
	replaced = resumeMacro().ReplaceAllStringFunc(text, func(m string) string {
		if skip != "" && strings.HasSuffix(m, skip) {
			return m
		}
		if strings.HasPrefix(m, "$$") {
			return m[1:]
		}
		parts := resumeMacro().FindStringSubmatch(m)
		pattern, conditionalWord := parts[1], parts[2]
		if conditionalWord != "" {
			word, complete := r.expandMacros(conditionalWord, skip)
			found = found && complete && r.find(r.switchPattern) != ""
			return word
		}
		at := r.find(pattern)
		found = found && at != ""
		return at
	})
	return replaced, found
}

func (r *resumeResolver) resolveGroup(prefix string, group map[string]any) map[string]any {
	resolved := make(map[string]any, len(group))
	for name, v := range group {
		if v, found := r.resolveValue(prefix+name, v); found {
			resolved[name] = v
		} else {
			r.removedParams = append(r.removedParams, prefix+name)
		}
	}
	return resolved
}

func (r *resumeResolver) resolveValue(name string, v any) (resolved any, found bool) {
	switch v := v.(type) {
	case string:
		text, found := r.expandMacros(v, "")
		if r.quotesParams && text != v {
			text = quoteForHydra(text)
		}
		return text, found
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			list[i], found = r.resolveValue(name, item)
			if !found {
				return nil, false
			}
		}
		return list, true
	case map[string]any:
		group := r.resolveGroup(name+".", v)
		return group, len(group) > 0 || len(v) == 0
	}
	return v, true
}

// BadResumePattern returns the first ${resume:PATTERN} in a text that can never match; empty if there is none.
func BadResumePattern(text string) string {
	for _, m := range resumeMacro().FindAllStringSubmatch(text, -1) {
		if _, err := path.Match(m[1], ""); m[1] != "" && !strings.HasPrefix(m[0], "$$") && (err != nil || !fs.ValidPath(path.Clean(m[1]))) {
			return m[0]
		}
	}
	return ""
}

// Entry is a file or a directory below a checkpoint directory.
type Entry struct {
	Path string // relative, with slashes
	Dir  bool
}

var (
	// numberedDir matches the directories of Trainer (checkpoint-500), accelerate (step_500), DeepSpeed (global_step500) and Orbax (500).
	numberedDir      = lazyregexp.New(`^(?:(?:checkpoint|ckpt|(?:global_)?step|epoch|iter)[-_=]?)?\d+$`)
	stateFile        = lazyregexp.New(`\.(?:pt|pth|pth\.tar|pkl|pickle|npz|msgpack|keras|h5|safetensors)$`)
	progressCounters = []func() *regexp.Regexp{lazyregexp.New(`(?:step|iter)[-_=]?(\d+)`), lazyregexp.New(`epoch[-_=]?(\d+)`)}
	digitRun         = lazyregexp.New(`\d+`)
	// notState matches the logs and config files that scripts write before their first checkpoint.
	notState = lazyregexp.New(`(?i)(?:^|/)(?:\.|wandb/)|\.tfevents\.|(?:^|[/_.-])(?:logs?|config|args|hparams|settings|metrics)(?:\.\w+)?$`)
)

// NewestCheckpoint returns the path of the newest entry that matches a pattern; empty if none does. A pattern matches the end of a path, so
// last.ckpt also finds checkpoints/last.ckpt. Without a pattern, the candidates are the entries that frameworks write as checkpoints.
//
// Age is inferred from names, because a checkpoint that was copied from another machine has lost its modification times.
func NewestCheckpoint(entries []Entry, pattern string) string {
	if pattern != "" && path.Clean(pattern) == WholeDirectory {
		if NewestCheckpoint(entries, "") == "" && !slices.ContainsFunc(entries, func(e Entry) bool { return !e.Dir && !notState().MatchString(e.Path) }) {
			return ""
		}
		return WholeDirectory
	}
	var matches []string
	if pattern != "" {
		pattern = path.Clean(pattern)
		matches = outermostMatches(entries, func(e Entry) bool {
			parts := strings.Split(e.Path, "/")
			is, _ := path.Match(pattern, strings.Join(parts[max(0, len(parts)-1-strings.Count(pattern, "/")):], "/")) // see BadResumePattern
			return is
		})
	} else {
		isFramework := func(e Entry) bool {
			name := path.Base(e.Path)
			// A bare number also names runs and folds, so it counts only if nothing else does.
			isStepDir := e.Dir && numberedDir().MatchString(name) && digitRun().FindString(name) != name
			return path.Ext(name) == ".ckpt" || isStepDir
		}
		isState := func(e Entry) bool { return !e.Dir && stateFile().MatchString(e.Path) }
		isNumber := func(e Entry) bool { return e.Dir && numberedDir().MatchString(path.Base(e.Path)) }
		for _, is := range []func(Entry) bool{isFramework, isState, isNumber} {
			matches = outermostMatches(entries, is)
			if len(matches) > 0 {
				break
			}
		}
	}
	if len(matches) == 0 {
		return ""
	}
	return slices.MaxFunc(matches, compareCheckpointAge)
}

// outermostMatches returns the paths of the entries that match, without those inside a directory that matches.
func outermostMatches(entries []Entry, isMatch func(Entry) bool) (paths []string) {
	matches := map[string]bool{}
	for _, e := range entries {
		matches[e.Path] = isMatch(e)
	}
	for _, e := range entries {
		inside := false
		for dir := path.Dir(e.Path); dir != "." && dir != "/" && !inside; dir = path.Dir(dir) {
			inside = matches[dir]
		}
		if matches[e.Path] && !inside {
			paths = append(paths, e.Path)
		}
	}
	return paths
}

// compareCheckpointAge orders checkpoints from old to new: "last" is the newest and "best" the oldest, then steps, epochs and other numbers decide.
func compareCheckpointAge(a, b string) int {
	sortKey := func(p string) []int {
		name := strings.ToLower(path.Base(p))
		key := []int{1}
		if strings.Contains(name, "last") || strings.Contains(name, "latest") {
			key[0] = 2
		} else if strings.Contains(name, "best") {
			key[0] = 0
		}
		for _, counter := range progressCounters {
			n := -1
			if m := counter().FindStringSubmatch(name); m != nil {
				n, _ = strconv.Atoi(m[1]) // the maximum if it overflows
			}
			key = append(key, n)
		}
		for _, digits := range digitRun().FindAllString(p, -1) {
			n, _ := strconv.Atoi(digits)
			key = append(key, n)
		}
		return key
	}
	return cmp.Or(slices.Compare(sortKey(a), sortKey(b)), strings.Compare(a, b))
}

// IsResumeOption reports whether the option names the checkpoint that training resumes from. Switches such as --resume do not.
func (d Declaration) IsResumeOption() bool {
	name := d.Parameter[strings.LastIndexByte(d.Parameter, '.')+1:]
	names := []string{"resume_from_checkpoint", "ckpt_path", "resume", "resume_from", "resume_path", "resume_checkpoint", "resume_ckpt"}
	hasBoolType := strings.Contains(d.Type, "bool") && !strings.Contains(d.Type, "str")
	isBool := d.Switch != nil || hasBoolType
	return slices.Contains(names, name) && !isBool && !d.Required && !d.IsPositional && slices.Contains([]string{"", "None", `""`, "''"}, d.Default)
}
