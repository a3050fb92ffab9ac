package app

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"swath/cli/config"
	"swath/internal/shell"
)

// commandInHint matches a command that a message has the reader type: in backquotes, or at the end of a
// line behind two spaces.
var commandInHint = regexp.MustCompile("`swath [a-z][^`\n]*`|  swath [a-z][^\n]*")

// standaloneCommands are the commands that use neither a coordinator nor a home.
var standaloneCommands = []string{"help", "version", "plan", "data", "trainer", "bench", "completion", "library", "schema"}

// homeOnlyCommands are the commands that use a home, but no coordinator.
var homeOnlyCommands = []string{"run", "coordinator", "compact", "login"}

// WithConnFlags adds flags to the commands in a message, so that they use the same coordinator or home as this command.
func (a *App) WithConnFlags(text string) string {
	if a.ConnFlags == "" {
		return text
	}
	return commandInHint.ReplaceAllStringFunc(text, func(hint string) string {
		command, quote := strings.CutSuffix(hint, "`")
		words := strings.Fields(strings.Trim(command, "` "))
		name := words[1] // after "swath"
		switch {
		case slices.Contains(standaloneCommands, name), strings.HasSuffix(command, " --help"), strings.Contains(command, " --home "), strings.Contains(command, " --coordinator "):
			return hint
		case strings.HasPrefix(command, "`swath token create"): // it is for the coordinator's machine
			return hint
		case name == "run" && len(words) == 2: // the command is only mentioned, not meant to be run
			return hint
		case slices.Contains(homeOnlyCommands, name) && strings.Contains(a.ConnFlags, "--coordinator"):
			return hint
		}
		if at := strings.Index(command, " --"); at >= 0 {
			command = command[:at] + a.ConnFlags + command[at:] // the subject of the hint stays at the end
		} else {
			command += a.ConnFlags
		}
		if quote {
			command += "`"
		}
		return command
	})
}

// ConnFlags returns the flag with which the command line chose a coordinator or a home. cfg is empty if it could not be read.
func ConnFlags(flags *pflag.FlagSet, cfg config.Config) string {
	switch {
	case flags.Changed("coordinator"):
		return " --coordinator " + shell.Quote(cmp.Or(cfg.Coordinator, flags.Lookup("coordinator").Value.String()))
	case flags.Changed("home"):
		return " --home " + shell.Quote(cmp.Or(cfg.Home, flags.Lookup("home").Value.String()))
	}
	return ""
}
