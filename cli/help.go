package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/results/tabular"
)

// Help has three tiers. `swath --help` describes the commands that a new user needs, `swath help all` describes
// every command, and `swath help NAME` shows one command or topic.

func (a *invocation) helpCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND|TOPIC|all]",
		Short: "Show help for a command or a topic",
		Example: `  swath help run
  swath help scripting
  swath help all`,
		ValidArgsFunction: func(cmd *cobra.Command, args []string, _ string) (names []cobra.Completion, _ cobra.ShellCompDirective) {
			if parent, rest, err := cmd.Root().Find(args); err == nil && len(rest) == 0 {
				names = commandNames(visibleSubcommands(parent, ""))
			}
			if len(args) == 0 {
				names = slices.Concat(names, topicNames(), []string{"all"})
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			root := cmd.Root()
			name := strings.Join(args, "-") // "help exit codes" works, too
			target, rest, err := root.Find(args)
			t, isTopic := findTopic(name)
			switch {
			case err == nil && len(rest) == 0:
				target.InitDefaultHelpFlag() // as for --help, so that both print the same
				return target.Help()
			case name == "all":
				return a.printHelp(func(h helpPage) { h.writeAllCommands(root) })
			case isTopic:
				return a.printHelp(func(h helpPage) { h.writeTopic(root, t) })
			}
			return unknownCommandError(root, strings.Join(args, " "))
		},
	}
}

// showHelp is the help function of all commands.
func (a *invocation) showHelp(cmd *cobra.Command, _ []string) {
	_ = a.printHelp(func(h helpPage) { // cobra's help functions cannot fail
		if cmd.HasParent() {
			h.writeCommand(cmd)
		} else {
			h.writeOverview(cmd)
		}
	})
}

func (a *invocation) printHelp(write func(helpPage)) error {
	const minWidth, maxWidth = 40, 100 // longer lines are hard to read
	width, isTerminal := console.TerminalWidth(a.Stdout)
	if !isTerminal {
		width, _ = strconv.Atoi(os.Getenv("COLUMNS")) // 0 if it is not set
	}
	h := helpPage{&strings.Builder{}, max(minWidth, min(cmp.Or(width, maxWidth), maxWidth))}
	write(h)
	_, err := io.WriteString(a.Stdout, h.String())
	return err
}

// helpPage is a help text under construction.
type helpPage struct {
	*strings.Builder
	width int
}

func (h helpPage) writeText(text string) { h.WriteString(wrapParagraphs(text, h.width)) }

// startSection starts a section with a blank line and a title.
func (h helpPage) startSection(title string) {
	h.WriteString("\n" + wrapParagraphs(title+":", h.width))
}

// writeRow writes a name in a column of the given width, and a text that wraps next to it.
func (h helpPage) writeRow(column int, name, text string) {
	for line := range strings.Lines(wrapParagraphs(text, h.width-column-2)) {
		fmt.Fprintf(h, "  %-*s%s", column, name, line)
		name = ""
	}
}

func (h helpPage) writeCommandList(column int, commands []*cobra.Command) {
	for _, cmd := range commands {
		h.writeRow(column, cmd.Name(), cmd.Short)
	}
}

func (h helpPage) writeFlags(title string, flags *pflag.FlagSet) {
	h.startSection(title)
	h.WriteString(flags.FlagUsagesWrapped(h.width))
}

func (h helpPage) writeIntro(root *cobra.Command) {
	h.writeText(root.Short + ".")
	h.WriteString("\nUsage: swath COMMAND [flags]\n")
}

func (h helpPage) writeOverview(root *cobra.Command) {
	const column = 13
	h.writeIntro(root)
	for _, g := range commandGroups[:describedGroups] {
		h.startSection(g.title)
		h.writeCommandList(column, visibleSubcommands(root, g.title))
	}
	h.writeText("\n`swath help all` lists the other commands, such as logs, plot, extend and cancel.")
	h.startSection("Help topics (`swath help TOPIC`)")
	h.writeRow(0, "", strings.Join(topicNames(), " "))
	h.WriteString("\nTry it: swath run @quickstart\n")
}

func (h helpPage) writeAllCommands(root *cobra.Command) {
	const column = 13
	h.writeIntro(root)
	for _, g := range commandGroups {
		h.startSection(g.title)
		h.writeCommandList(column, visibleSubcommands(root, g.title))
	}
	h.startSection("Help topics")
	for _, t := range topics {
		h.writeRow(column+3, t.name, t.summary)
	}
	h.writeFlags("Global flags", root.PersistentFlags())
}

func (h helpPage) writeTopic(root *cobra.Command, t topic) {
	h.writeText(t.text())
	if t.name == "environment" {
		h.writeFlags("Global flags", root.PersistentFlags())
	}
}

func (h helpPage) writeCommand(cmd *cobra.Command) {
	h.writeText(cmp.Or(cmd.Long, cmd.Short+"."))
	h.writeText("\nUsage: " + cmd.UseLine())
	if line := varyUseLine(cmd); line != "" {
		h.WriteString("       " + line + "\n")
	}
	if len(cmd.Aliases) > 0 {
		h.WriteString("Aliases: " + strings.Join(cmd.Aliases, ", ") + "\n")
	}
	if sub := visibleSubcommands(cmd, ""); len(sub) > 0 {
		h.startSection("Commands")
		h.writeCommandList(13, sub)
	}
	if cmd.Example != "" {
		h.startSection("Examples")
		h.WriteString(cmd.Example + "\n") // not wrapped, so that each can be pasted
	}
	for _, g := range flagGroups(cmd) {
		h.writeFlags(g.title, g.flags)
	}
	var global []string
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) { global = append(global, "--"+f.Name) })
	h.writeText("\nGlobal flags: " + strings.Join(global, " ") + " (see `swath help environment`)")
}

// varyUseLine returns the second form of a command that takes --vary; empty for any other.
func varyUseLine(cmd *cobra.Command) string {
	if cmd.Flags().Lookup("vary") == nil {
		return ""
	}
	return cmd.CommandPath() + " --vary NAME=VALUES [flags] -- COMMAND"
}

// visibleSubcommands returns the subcommands that are not hidden. A group that is not empty selects those of that group.
func visibleSubcommands(cmd *cobra.Command, group string) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden || (group != "" && c.GroupID != group) })
}

func commandNames(commands []*cobra.Command) (names []string) {
	for _, cmd := range commands {
		names = append(names, cmd.Name())
	}
	return names
}

// wrapParagraphs fills the paragraphs of a text to a width, and ends it with one newline. Indented lines are unchanged.
func wrapParagraphs(text string, width int) string {
	var b strings.Builder
	lineWidth := 0 // the width of the line so far, 0 if no paragraph is open
	for _, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		if line == "" || line[0] == ' ' {
			if lineWidth > 0 {
				b.WriteByte('\n')
			}
			b.WriteString(line + "\n")
			lineWidth = 0
			continue
		}
		for _, word := range strings.Fields(line) {
			w := tabular.Width(word)
			switch {
			case lineWidth == 0: // the first word needs no separator
			case lineWidth+1+w > width:
				b.WriteByte('\n')
				lineWidth = 0
			default:
				b.WriteByte(' ')
				lineWidth++
			}
			b.WriteString(word)
			lineWidth += w
		}
	}
	return strings.TrimSuffix(b.String(), "\n") + "\n"
}
