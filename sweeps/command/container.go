package command

import (
	"strings"

	"swath/internal/lazyregexp"
)

var (
	// containerEngine matches the commands whose containers inherit no variables.
	containerEngine = lazyregexp.New(`(?:^|[\s/;&(])((?:docker|podman)(?: container)? run)\s`)
	// cleanEnv matches the options of Apptainer with that effect. The short forms count only before the first other word, since a script
	// may have such options too.
	cleanEnv = lazyregexp.New(`(?:^|[\s/;&(])(?:apptainer|singularity) (?:exec|run) (?:(?:.* )?(--cleanenv|--containall|--compat)|(?:-\S+ )*(-[eC]))\s`)
	// envForwarding matches the signs that the user has taken care of the variables.
	envForwarding = lazyregexp.New(`(?:CUDA|ROCR)_VISIBLE_DEVICES|SWATH_|--env-host`)
)

// IsolatingContainer returns the words of a command that start a container without the trial's variables, or "".
func IsolatingContainer(command []string) string {
	line := strings.Join(strings.Fields(strings.Join(command, " ")), " ")
	if envForwarding().MatchString(line) {
		return ""
	}
	if m := containerEngine().FindStringSubmatch(line); m != nil {
		return m[1]
	}
	if m := cleanEnv().FindStringSubmatch(line); m != nil {
		return m[1] + m[2]
	}
	return ""
}

// RunsContainerEngine reports whether a command starts a container that sees only the directories that it mounts.
func RunsContainerEngine(command []string) bool {
	return containerEngine().MatchString(strings.Join(command, " "))
}
