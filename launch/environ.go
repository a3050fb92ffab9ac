package launch

import (
	"fmt"
	"strings"

	"swath/internal/lazyregexp"
)

var (
	shellName = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// localVariable matches the variables that describe the launcher's own machine, shell or job. They would mislead a worker elsewhere.
	localVariable = lazyregexp.New(`_VISIBLE_DEVICES$|^(PBS_|LSB_|SLURM_JOB|JOB_(ID|NAME)$)|^(GPU_DEVICE_ORDINAL|HOST|HOSTNAME|PWD|OLDPWD|SHLVL|_|SWATH_JOIN|` +
		assignedVariable + `)$`)
	// searchPath matches the lists of directories that login scripts commonly reset.
	searchPath = lazyregexp.New(`^(PATH|LD_LIBRARY_PATH|PYTHONPATH)$`)
)

// environScript returns shell commands that give a job the launcher's environment and its token. What the scheduler has set stays, such
// as TMPDIR. Search paths are joined, so that trials get the user's Python even if the scheduler runs a login shell.
func environScript(environ []string, join string) string {
	var text strings.Builder
	for _, variable := range environ {
		switch name, value, _ := strings.Cut(variable, "="); {
		case !shellName().MatchString(name) || localVariable().MatchString(name): // not passed on
		case searchPath().MatchString(name) && value != "":
			fmt.Fprintf(&text, "export %[1]s=%[2]s\"${%[1]s:+:$%[1]s}\"\n", name, shellQuote(value))
		default:
			fmt.Fprintf(&text, "[ \"${%[1]s+set}\" ] || export %[1]s=%[2]s\n", name, shellQuote(value))
		}
	}
	return text.String() + "export SWATH_JOIN=" + shellQuote(join) + "\n"
}
