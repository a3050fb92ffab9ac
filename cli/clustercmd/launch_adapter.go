package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/launch"
)

func (a *commands) adapterCommand() *cobra.Command {
	var opt queueOptions
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "with ADAPTER [-- SUBMIT-ARGS...]",
		Short: "Start workers on PBS, Grid Engine or another scheduler through an adapter",
		Long: `Submit a job for each worker that waiting trials need, until the command is stopped. The nodes must be
able to reach the coordinator, and share a file system with the swath binary and the swath home.

ADAPTER is a program with three commands. The source repository has examples in packaging/adapters.

  submit ARGS...  submits the script on standard input, and prints the job's
                  ID. It gets JOB_NAME, JOB_CPUS, JOB_MEMORY_MIB, JOB_GPUS,
                  JOB_SECONDS and JOB_GRACE_SECONDS; 0 means no request. The
                  script reads your environment from a private file.
  list            prints a line for each job that has not ended: the ID, then
                  waiting, stuck or running, then an optional reason.
  cancel ID       ends a job.`,
		Example: `  swath launch with ./gridengine.sh --max 20 -- -q gpu.q`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch dash := cmd.ArgsLenAtDash(); {
			case len(args) == 0 || dash == 0:
				return errors.New("the adapter is missing\nhint: pass the path of a program with the commands submit, list and cancel")
			case len(args) > 1 && dash != 1:
				return fmt.Errorf("unexpected argument %q\nhint: put the arguments for the adapter after --", args[1])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.args = args[1:]
			return a.launchWithAdapter(cmd.Context(), args[0], limit, opt)
		},
	}
	opt.addFlags(cmd.Flags())
	cmd.Flags().DurationVar(&limit, "time", 0, "time limit of each job, such as 12h (default three times the sweep's timeout)")
	return a.WithJSONFlag("one line per kind of job with --dry-run", cmd)
}

func (a *commands) launchWithAdapter(ctx context.Context, name string, limit time.Duration, opt queueOptions) error {
	if limit != 0 && limit < time.Minute {
		return fmt.Errorf("--time %s: must be at least 1m", limit)
	}
	adapter, err := exec.LookPath(name)
	if err == nil {
		adapter, err = filepath.Abs(adapter)
	}
	if err != nil {
		return fmt.Errorf("the adapter %s is not an executable file\nhint: pass its path, such as ./pbs.sh, and make it executable with chmod +x", name)
	}
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the swath binary: %w", err)
	}
	// Each adapter has its own directory, so that one home can use several schedulers.
	kind := strings.TrimSuffix(filepath.Base(adapter), filepath.Ext(adapter)) + "-adapter"
	return a.runLauncher(ctx, kind, opt, func(c *cluster) (launch.Queue, error) {
		return launch.Adapter{
			Program: adapter, Args: opt.args, Name: c.name, Dir: c.dir, Slots: opt.slots, Time: limit, Grace: a.Config.Grace,
			Worker: slices.Concat([]string{program}, c.workerArgs, []string{"--data", a.Config.Data}),
		}, nil
	})
}
