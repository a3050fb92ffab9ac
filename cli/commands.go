package cli

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"swath/cli/benchcmd"
	"swath/cli/clustercmd"
	"swath/cli/resultcmd"
	"swath/cli/sweepcmd"
)

// commandGroups are the headings of `swath --help` with their commands, in the order in which a new user needs them. The command
// reference is generated with the same groups.
var commandGroups = []struct {
	title    string
	commands []string
}{
	{"Run a sweep", []string{"run", "plan", "submit", "watch"}},
	{"Use other machines", []string{"coordinator", "worker", "login", "up"}},
	{"Query results", []string{"ls", "status", "results", "best", "checkpoints", "report", "ui"}},
	{"Manage", []string{"resume", "extend", "pause", "cancel", "stop", "edit", "rerun", "tag", "discard", "reread", "clean", "rm"}},
	{"Inspect", []string{"logs", "plot", "explain", "series", "compare", "importance", "artifacts", "replay", "export", "import"}},
	{"Cluster", []string{"workers", "drain", "down", "launch", "logout"}},
	{"Admin", []string{"token", "usage", "log", "notify", "backup", "restore", "compact", "doctor"}},
	{"Other", []string{"library", "trainer", "data", "schema", "bench", "version"}},
}

// describedGroups is the number of groups whose commands `swath --help` describes.
const describedGroups = 3

// Without this, cobra sorts the commands of a group alphabetically.
func init() { cobra.EnableCommandSorting = false }

// addCommands adds all commands to root, in their groups. The last group also gets the commands that cobra adds.
func (a *invocation) addCommands(root *cobra.Command) {
	commands := map[string]*cobra.Command{}
	for _, cmd := range a.allCommands() {
		commands[cmd.Name()] = cmd
	}
	for _, g := range commandGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title + ":"})
		for _, name := range g.commands {
			cmd := commands[name]
			cmd.GroupID = g.title
			cmd.Aliases = append(cmd.Aliases, commandAliases[name]...)
			if acceptsSweepFile(cmd) {
				cmd.Long = cmp.Or(cmd.Long, cmd.Short+".") + "\n\nSWEEP may be the path of a sweep file."
			}
			a.makeSweepArgOptional(cmd)
			root.AddCommand(cmd)
		}
		root.SetHelpCommandGroupID(g.title)
		root.SetCompletionCommandGroupID(g.title)
	}
}

func (a *invocation) allCommands() []*cobra.Command {
	return slices.Concat(
		sweepcmd.Commands(a.App), resultcmd.Commands(a.App), clustercmd.Commands(a.App),
		[]*cobra.Command{benchcmd.Command(a.App), a.versionCommand()},
	)
}
