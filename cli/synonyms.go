package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/internal/suggest"
	"swath/sweeps/spec"
)

// commandAliases are additional names of commands.
var commandAliases = map[string][]string{"ui": {"dashboard"}}

// commandSynonyms maps the words that other programs use to the commands of this program.
var commandSynonyms = map[string][]string{
	"list": {"ls"}, "ps": {"ls"}, "sweeps": {"ls"},
	"kill": {"cancel", "stop"}, "abort": {"cancel", "stop"}, "interrupt": {"cancel"},
	"ignore": {"discard"}, "invalidate": {"discard"}, "exclude": {"discard"},
	"delete": {"rm"}, "del": {"rm"}, "prune": {"clean", "rm"},
	"show": {"status", "results"}, "info": {"status"}, "describe": {"status", "explain"}, "why": {"explain"},
	"start": {"run", "submit"}, "sweep": {"run", "submit"}, "create": {"submit"}, "execute": {"run"},
	"agent": {"worker"}, "node": {"worker"}, "nodes": {"workers"}, "server": {"coordinator"}, "serve": {"coordinator"}, "controller": {"coordinator"},
	"retry": {"rerun"}, "restart": {"rerun", "resume"}, "continue": {"resume"}, "unpause": {"resume"}, "suspend": {"pause"},
	"tail": {"logs"}, "output": {"logs"}, "follow": {"watch"}, "attach": {"watch"}, "monitor": {"watch"}, "progress": {"watch"},
	"table": {"results"}, "query": {"results"}, "trials": {"results"},
	"metrics": {"series", "results"}, "history": {"series"}, "curves": {"plot", "series"}, "figure": {"plot"},
	"validate": {"plan"}, "check": {"plan"}, "preview": {"plan"}, "dry-run": {"plan"}, "expand": {"plan"},
	"download": {"data"}, "dataset": {"data"}, "datasets": {"data"}, "web": {"ui"}, "gui": {"ui"}, "board": {"ui"}, "browser": {"ui"}, "tensorboard": {"ui", "export"}, "studies": {"ls"}, "runs": {"results", "ls"},
	"tune": {"run"}, "optimize": {"run"}, "search": {"run"}, "init": {"run", "library"}, "wait": {"watch"}, "summary": {"status"},
	"train": {"trainer", "run"}, "trainers": {"trainer"}, "benchmark": {"bench"},
}

// unknownCommandError returns the error for a word that is not a command, with the commands or the help topic that the user may mean.
func unknownCommandError(root *cobra.Command, word string) error {
	suggestions := commandSynonyms[strings.ToLower(word)]
	if _, isTopic := findTopic(word); isTopic && suggestions == nil {
		return fmt.Errorf("unknown command %q\nhint: it is a help topic; see `swath help %s`", word, word)
	}
	if suggestions == nil {
		names := topicNames()
		for _, c := range visibleSubcommands(root, "") {
			names = append(append(names, c.Name()), c.Aliases...)
		}
		near := suggest.Nearest(word, names)
		if near == "" {
			return fmt.Errorf("unknown command %q\nhint: `swath help all` lists the commands", word)
		}
		return fmt.Errorf("unknown command %q\nhint: did you mean %q? See `swath help %s`", word, near, near)
	}
	var hints strings.Builder
	for _, c := range root.Commands() {
		if slices.Contains(suggestions, c.Name()) {
			fmt.Fprintf(&hints, "\nhint: use %q (%s); see `swath help %s`", c.Name(), strings.ToLower(c.Short[:1])+c.Short[1:], c.Name())
		}
	}
	return fmt.Errorf("unknown command %q%s", word, hints.String())
}

// flagError adds a hint to an error of the flag library.
func flagError(cmd *cobra.Command, err error) error {
	if args := cmd.Flags().Args(); !cmd.HasParent() && len(args) > 0 {
		return unknownCommandError(cmd, args[0]) // the flag belongs to the command that the user meant
	}
	if m := unknownFlag.FindStringSubmatch(err.Error()); m != nil && cmd.Flags().Lookup("set") != nil {
		key := strings.ReplaceAll(m[1], "-", "_")
		if isFlag := cmd.Flags().Lookup(strings.ReplaceAll(key, "_", "-")) != nil; spec.IsKey(key) && !isFlag && flagSynonyms[key] == "" {
			return fmt.Errorf("%w\nhint: `%s` is a key of the sweep file, so write it there; for an option of your script, use --set", err, key)
		}
	}
	if flag := suggestFlag(cmd, err.Error()); flag != "" {
		return fmt.Errorf("%w\nhint: %s has %s", err, cmd.CommandPath(), flag)
	}
	return fmt.Errorf("%s\nhint: see `swath %s`", flagProblem.ReplaceAllString(err.Error(), ""), app.HelpArgs(cmd))
}

// flagProblem matches the part of the flag library's message that is of no use to users.
var flagProblem = regexp.MustCompile(`: strconv\.[A-Za-z]+: parsing ".*": (invalid syntax|value out of range)$`)

// flagSynonyms maps the flags of other programs to the flags of this program.
var flagSynonyms = map[string]string{
	"json": "format", "output": "format", "o": "format", "csv": "format",
	"top": "limit", "n": "limit", "head": "limit", "max": "limit", "count": "limit",
	"by": "group-by", "filter": "where", "query": "where", "order": "sort", "order-by": "sort", "sort-by": "sort", "fields": "columns", "select": "columns",
	"tail": "follow", "force": "yes", "y": "yes", "parallel": "slots", "jobs": "slots", "j": "slots", "workers": "slots",
	"J": "ssh-option", "trials": "run-cap", "n-trials": "run-cap", "metric": "maximize", "objective": "maximize", "goal": "maximize",
}

// unknownFlag matches the flag library's message about an unknown flag.
var unknownFlag = regexp.MustCompile(`^unknown (?:flag: --|shorthand flag: ')([\w-]+)`)

// suggestFlag returns the flag that the user may mean by an unknown flag, with its usage; empty if none is similar.
func suggestFlag(cmd *cobra.Command, problem string) string {
	m := unknownFlag.FindStringSubmatch(problem)
	if m == nil {
		return ""
	}
	typed := m[1]
	flag := cmd.Flags().Lookup(flagSynonyms[typed])
	if flag == nil && len(typed) > 1 {
		var names []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		flag = cmd.Flags().Lookup(suggest.Nearest(typed, names))
	}
	if flag == nil && len(typed) > 1 {
		flag = cmd.Flags().Lookup("set") // it may be an option of the program
	}
	if flag == nil {
		return ""
	}
	return fmt.Sprintf("--%s (%s)", flag.Name, strings.ReplaceAll(flag.Usage, "`", ""))
}
