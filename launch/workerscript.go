package launch

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// newJobName returns a name for a job of a scheduler that lets swath choose it. Older versions of PBS allow 15 characters.
func newJobName() string { return "swath-" + strings.ToLower(rand.Text()[:9]) }

// exampleJobName stands for the name of a job in the output of --dry-run.
const exampleJobName = "swath-ID"

// withCPUs returns the need with one CPU for each slot if the sweep file specifies none.
func (n Need) withCPUs(slots int) Need {
	if n.CPUs == 0 {
		n.CPUs = slots
	}
	return n
}

// workerScript returns shell commands that start a worker, for schedulers that do not enforce what a job requested: the worker limits
// itself. Its swath home is on the node's own disk, and the jobs of one launcher share it, so that they copy a dataset only once.
func workerScript(launcher, name string, worker []string, n Need) string {
	words := slices.Concat(worker, []string{"--name", name, "--cpus", strconv.Itoa(n.CPUs)}, n.gpuFlags())
	if n.Memory > 0 {
		words = append(words, "--memory", fmt.Sprintf("%dMiB", n.mebibytes()))
	}
	return fmt.Sprintf(`home=${TMPDIR:-/tmp}/swath-%s-$(id -u)
mkdir -p -m 700 "$home" && test -O "$home" || home=$(mktemp -d)
export %s=1
exec %s --home "$home"
`, launcher, launchedVariable, shellWords(words))
}

// mebibytes returns the memory, rounded up.
func (n Need) mebibytes() int64 { return (n.Memory + 1<<20 - 1) >> 20 }

// shellWords joins words into a command line for sh, and quotes only those that need it.
func shellWords(words []string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if word == "" || strings.Trim(word, plainCharacters) != "" {
			quoted[i] = shellQuote(word)
		}
	}
	return strings.Join(quoted, " ")
}
