package launch

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// sbatchOption is an option of sbatch that the launcher must take into account: its long name, its short name and its variable.
type sbatchOption struct{ long, short, variable string }

var (
	partitionOption = sbatchOption{"--partition", "-p", "SBATCH_PARTITION"}
	clustersOption  = sbatchOption{"--clusters", "-M", "SBATCH_CLUSTERS"}
	timeOption      = sbatchOption{"--time", "-t", "SBATCH_TIMELIMIT"}
	minTimeOption   = sbatchOption{"--time-min", "", ""}
	signalOption    = sbatchOption{"--signal", "", ""}
	gresOption      = sbatchOption{"--gres", "", "SBATCH_GRES"}
	excludeOption   = sbatchOption{"--exclude", "-x", ""}

	// sbatch rejects these together with --mem.
	memoryOptions = []sbatchOption{{"--mem-per-cpu", "", "SBATCH_MEM_PER_CPU"}, {"--mem-per-gpu", "", "SBATCH_MEM_PER_GPU"}}
	gpuOptions    = []sbatchOption{
		{"--gpus", "-G", "SBATCH_GPUS"}, {"--gpus-per-node", "", "SBATCH_GPUS_PER_NODE"},
		{"--gpus-per-task", "", "SBATCH_GPUS_PER_TASK"}, {"--gpus-per-socket", "", ""},
	}
	// With these, the launcher could not find its jobs, or they would not run one worker each.
	reservedOptions = []sbatchOption{{"--job-name", "-J", ""}, {"--array", "-a", ""}, {"--wrap", "", ""}}
)

// argument returns the last value of an option in the user's arguments, or "".
func (s Slurm) argument(o sbatchOption) (value string) {
	for i, arg := range s.Args {
		if o == clustersOption && (arg == "--cluster" || strings.HasPrefix(arg, "--cluster=")) { // sbatch accepts both
			arg = o.long + strings.TrimPrefix(arg, "--cluster")
		}
		isName := arg == o.long || (arg == o.short && arg != "")
		if v, is := strings.CutPrefix(arg, o.long+"="); is {
			value = v
		} else if isName && i+1 < len(s.Args) {
			value = s.Args[i+1]
		} else if v, is := strings.CutPrefix(arg, o.short); is && o.short != "" {
			value = v
		}
	}
	return value
}

// option returns the value that sbatch uses for an option: the user's argument, or else the variable.
func (s Slurm) option(o sbatchOption) string {
	return cmp.Or(s.argument(o), os.Getenv(o.variable))
}

func (s Slurm) hasAny(options []sbatchOption) bool {
	return slices.ContainsFunc(options, func(o sbatchOption) bool { return s.option(o) != "" })
}

// Check returns an error if the launcher cannot work with the user's arguments.
func (s Slurm) Check() error {
	for _, o := range reservedOptions {
		if s.argument(o) != "" {
			return fmt.Errorf("the sbatch option %s is not supported, because swath names each job and runs one worker in it\nhint: remove the option; to mark jobs, use --comment", o.long)
		}
	}
	if c := s.option(clustersOption); c == "all" || strings.Contains(c, ",") {
		return errors.New("--clusters must name a single cluster, because job ids are not unique across clusters\nhint: run a launcher for each cluster, each with its own swath home")
	}
	return nil
}

// requestsGPUs reports whether the user's options request GPUs, or shares of them.
func (s Slurm) requestsGPUs() bool {
	gres := s.option(gresOption) + "," + s.option(sbatchOption{"--tres-per-task", "", "SBATCH_TRES_PER_TASK"})
	return s.hasAny(gpuOptions) || strings.Contains(gres, "gpu") || strings.Contains(gres, "shard") || strings.Contains(gres, "mps")
}

// HasGPUs reports whether jobs may use GPUs even if their sweep requests none. An exclusive job owns all GPUs of its node. SWATH_GPUS
// is for clusters on which Slurm does not manage GPUs.
func (s Slurm) HasGPUs() bool {
	return s.requestsGPUs() || slices.Contains(s.Args, "--exclusive") || os.Getenv("SWATH_GPUS") != ""
}

// Requeues reports whether the user's options let Slurm start a job again, perhaps on a node that has yet to authenticate.
func (s Slurm) Requeues() bool { return slices.Contains(s.Args, "--requeue") }

// parseSbatchTime parses a value of --time. It returns 0 for no limit, and for a limit in days.
func parseSbatchTime(text string) time.Duration {
	if minutes, err := strconv.Atoi(text); err == nil {
		return time.Duration(minutes) * time.Minute
	}
	if strings.Contains(text, "-") {
		return 0
	}
	t, _ := parseSlurmTime(text)
	return t
}
