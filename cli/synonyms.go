package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/internal/suggest"
)

// commandSynonyms maps the words that other programs use to the commands of this program.
var commandSynonyms = map[string][]string{
	"list": {"ls"}, "ps": {"ls"}, "sweeps": {"ls"},
	"kill": {"cancel", "stop"}, "abort": {"cancel", "stop"}, "interrupt": {"cancel"},
	"ignore": {"discard"}, "invalidate": {"discard"}, "exclude": {"discard"},
	"delete": {"rm"}, "del": {"rm"}, "clean": {"rm"}, "prune": {"rm"},
	"show": {"status", "results"}, "info": {"status"}, "describe": {"status", "explain"}, "why": {"explain"},
	"start": {"run", "submit"}, "sweep": {"run", "submit"}, "create": {"submit"}, "execute": {"run"},
	"agent": {"worker"}, "node": {"worker"}, "nodes": {"workers"}, "server": {"coordinator"}, "serve": {"coordinator"}, "controller": {"coordinator"},
	"retry": {"rerun"}, "restart": {"rerun", "resume"}, "continue": {"resume"}, "unpause": {"resume"}, "suspend": {"pause"},
	"tail": {"logs"}, "output": {"logs"}, "follow": {"watch"}, "attach": {"watch"}, "monitor": {"watch"}, "progress": {"watch"},
	"best": {"results"}, "table": {"results"}, "query": {"results"}, "trials": {"results"},
	"metrics": {"series", "results"}, "history": {"series"}, "curves": {"plot", "series"}, "figure": {"plot"},
	"validate": {"plan"}, "check": {"plan"}, "preview": {"plan"}, "dry-run": {"plan"}, "expand": {"plan"},
	"download": {"data"}, "dataset": {"data"}, "datasets": {"data"}, "train": {"trainer", "run"}, "trainers": {"trainer"}, "benchmark": {"bench"},
}

// suggestCommands describes the commands that a user may mean by another word.
func suggestCommands(root *cobra.Command, word string) string {
	var list []string
	for _, c := range root.Commands() {
		if slices.Contains(commandSynonyms[strings.ToLower(word)], c.Name()) {
			list = append(list, fmt.Sprintf("`swath %s` (%s)", c.Use, strings.ToLower(c.Short[:1])+c.Short[1:]))
		}
	}
	return strings.Join(list, ", or ")
}

// flagSynonyms maps the flags of other programs to the flags of this program.
var flagSynonyms = map[string]string{
	"json": "format", "output": "format", "o": "format", "csv": "format",
	"top": "limit", "n": "limit", "head": "limit", "max": "limit", "count": "limit",
	"by": "group-by", "filter": "where", "query": "where", "order": "sort", "order-by": "sort", "sort-by": "sort", "fields": "columns", "select": "columns",
	"tail": "follow", "force": "yes", "y": "yes", "parallel": "slots", "jobs": "slots", "j": "slots", "workers": "slots",
}

// unknownFlag matches the flag library's message about an unknown flag.
var unknownFlag = regexp.MustCompile(`^unknown (?:flag: --|shorthand flag: ')([\w-]+)`)

// suggestFlag returns the flag that the user may mean by an unknown flag, with its usage; empty if none is similar.
func suggestFlag(cmd *cobra.Command, problem string) string {
	m := unknownFlag.FindStringSubmatch(problem)
	if m == nil {
		return ""
	}
	flag := cmd.Flags().Lookup(flagSynonyms[m[1]])
	if flag == nil && len(m[1]) > 1 {
		var names []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		flag = cmd.Flags().Lookup(suggest.Nearest(m[1], names))
	}
	if flag == nil && len(m[1]) > 1 {
		flag = cmd.Flags().Lookup("set") // it may be an option of the program
	}
	if flag == nil {
		return ""
	}
	return fmt.Sprintf("--%s (%s)", flag.Name, strings.ReplaceAll(flag.Usage, "`", ""))
}
