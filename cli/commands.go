package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/benchcmd"
	"swath/cli/clustercmd"
	"swath/cli/console"
	"swath/cli/resultcmd"
	"swath/cli/sweepcmd"
	"swath/results/tabular"
)

// groups are the headings of `swath --help` with their commands, in the order in which a new user needs them. The command
// reference is generated with the same groups.
var groups = []struct {
	title    string
	commands []string
}{
	{"First steps", []string{"run", "results", "ui", "plan", "library", "trainer", "schema"}},
	{"Follow and change sweeps", []string{
		"submit", "ls", "status", "watch", "logs", "explain", "log", "pause", "resume", "cancel",
		"stop", "edit", "rerun", "extend", "discard", "reread", "tag", "rm",
	}},
	{"Answers", []string{"series", "compare", "importance", "plot", "report", "artifacts", "checkpoints", "replay", "export", "import"}},
	{"Machines", []string{
		"up", "down", "coordinator", "worker", "workers", "usage", "drain", "launch", "token", "login",
		"data", "notify", "doctor", "bench",
	}},
	{"The home and the program", []string{"backup", "restore", "compact", "version"}},
}

// Without this, cobra sorts the commands of a group alphabetically.
func init() { cobra.EnableCommandSorting = false }

// addCommands adds all commands to root, in their groups. The last group also gets the commands that cobra adds.
func (a *invocation) addCommands(root *cobra.Command) {
	commands := map[string]*cobra.Command{}
	for _, cmd := range a.commands() {
		commands[cmd.Name()] = cmd
	}
	for _, g := range groups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title + ":"})
		for _, name := range g.commands {
			cmd := commands[name]
			cmd.GroupID = g.title
			a.defaultSweepArg(cmd)
			root.AddCommand(cmd)
		}
		root.SetHelpCommandGroupID(g.title)
		root.SetCompletionCommandGroupID(g.title)
	}
}

func (a *invocation) commands() []*cobra.Command {
	return slices.Concat(
		sweepcmd.Commands(a.App), resultcmd.Commands(a.App), clustercmd.Commands(a.App),
		[]*cobra.Command{benchcmd.Command(a.App), a.versionCommand()},
	)
}

func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "help [VERB]",
		Short:   "Help about a verb",
		Example: `  swath help run`,
		RunE: func(cmd *cobra.Command, args []string) error {
			target, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return unknownCommand(cmd.Root(), strings.Join(args, " "))
			}
			target.InitDefaultHelpFlag()
			return target.Help()
		},
	}
}

// fitHelp wraps the texts of `--help` on a terminal. Elsewhere each line is whole, for programs that search in it.
func (a *invocation) fitHelp(root *cobra.Command) {
	show := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if width, is := console.TerminalWidth(a.Stdout); is {
			width = min(width, 100) // longer lines are hard to read
			cmd.Long = wrapped(cmd.Long, width)
			cmd.SetUsageTemplate(strings.ReplaceAll(cmd.UsageTemplate(), ".FlagUsages", fmt.Sprintf(".FlagUsagesWrapped %d", width)))
		}
		show(cmd, args)
	})
}

// wrapped fills the paragraphs of a text to a width. Indented lines stay as they are.
func wrapped(text string, width int) string {
	var b strings.Builder
	at := 0 // the width of the line so far, 0 if no paragraph is open
	for _, line := range strings.Split(text, "\n") {
		if line == "" || line[0] == ' ' {
			if at > 0 {
				b.WriteByte('\n')
			}
			b.WriteString(line + "\n")
			at = 0
			continue
		}
		for _, word := range strings.Fields(line) {
			w := tabular.Width(word)
			switch {
			case at == 0:
			case at+1+w > width:
				b.WriteByte('\n')
				at = 0
			default:
				b.WriteByte(' ')
				at++
			}
			b.WriteString(word)
			at += w
		}
	}
	return b.String()
}
