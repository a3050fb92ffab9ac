package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/launch"
)

// rayOptions are the flags of `swath launch ray`.
type rayOptions struct {
	queueOptions
	url, binary, runtimeEnv string
	resources               []string
}

func (a *commands) rayCommand() *cobra.Command {
	var opt rayOptions
	cmd := &cobra.Command{
		Use:   "ray [URL]",
		Short: "Start workers as Ray jobs while trials are waiting",
		Long: `Submit a Ray job for each worker that waiting trials need, until the command is stopped. Each job
reserves the CPUs, memory and GPUs in the sweep file. An idle worker exits. swath uploads its own
binary; the nodes need the trials' dependencies, and must be able to reach the coordinator.

URL is the address of Ray's dashboard (default RAY_API_SERVER_ADDRESS, then RAY_ADDRESS, then
http://127.0.0.1:8265). Ray's token is read from RAY_AUTH_TOKEN, the file in RAY_AUTH_TOKEN_PATH, or
~/.ray/auth_token. RAY_JOB_HEADERS adds HTTP headers as JSON, for example for a proxy.`,
		Example: `  swath launch ray http://ray-head:8265 --max 20
  swath launch ray --resource accelerator_type:A100=0.001 --runtime-env '{"pip": ["torch"]}'`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return fmt.Errorf("unexpected argument %q\nhint: pass only the URL of Ray's dashboard", args[1])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.url = strings.Join(args, "")
			return a.launchRay(cmd.Context(), opt)
		},
	}
	f := cmd.Flags()
	opt.addFlags(f)
	f.Duration("grace", 10*time.Second, "time between SIGTERM and SIGKILL when a trial is stopped")
	f.StringArrayVar(&opt.resources, "resource", nil, "request the custom Ray resource `NAME=AMOUNT` for each job; repeatable")
	f.StringVar(&opt.runtimeEnv, "runtime-env", "", "Ray runtime environment of the jobs as `JSON`, with keys such as pip, conda and env_vars")
	f.StringVar(&opt.binary, "binary", "", "`FILE` with the swath binary for nodes of another OS or architecture (default this binary)")
	return a.WithJSONFlag("one line per kind of job with --dry-run", cmd)
}

func (a *commands) launchRay(ctx context.Context, opt rayOptions) (err error) {
	queue := launch.Ray{Slots: opt.slots, Grace: a.Config.Grace, GraceGiven: a.Config.GraceGiven}
	if queue.Resources, err = parseRayResources(opt.resources); err != nil {
		return err
	}
	if opt.runtimeEnv != "" {
		if queue.RuntimeEnv, err = launch.ParseRayRuntimeEnv(opt.runtimeEnv); err != nil {
			return fmt.Errorf("--runtime-env: %w", err)
		}
	}
	if queue.API, err = launch.NewRayAPI(opt.url); err != nil {
		return err
	}
	if opt.binary == "" {
		if opt.binary, err = os.Executable(); err != nil {
			return fmt.Errorf("find the swath binary: %w", err)
		}
	}
	if queue.Program, err = launch.ReadProgram(opt.binary); err != nil {
		return fmt.Errorf("read the swath binary %s: %w", opt.binary, console.WithoutPath(err))
	}
	if need := queue.Program.Requirement(); need != "" { // Ray does not report the system of its nodes
		a.Warn("%s runs only on nodes with %s\nhint: for any x86-64 Linux node, %s", opt.binary, need, launch.BuildHint("linux/amd64"))
	}
	return a.runLauncher(ctx, "ray", opt.queueOptions, func(c *cluster) (launch.Queue, error) {
		queue.Name, queue.Worker = c.name, c.workerArgs
		return queue, nil
	})
}

// parseRayResources parses the values of --resource.
func parseRayResources(values []string) (map[string]float64, error) {
	resources := map[string]float64{}
	for _, value := range values {
		name, text, _ := strings.Cut(value, "=")
		amount, err := strconv.ParseFloat(text, 64)
		switch {
		case name == "" || err != nil || math.IsNaN(amount) || amount <= 0 || math.IsInf(amount, 0):
			return nil, fmt.Errorf("--resource %s: expected NAME=AMOUNT with a positive amount, such as accelerator_type:A100=0.001", value)
		case name == "CPU", name == "GPU", name == "memory":
			return nil, errors.New("--resource is only for custom resources\nhint: set cpus, gpus and memory under resources in the sweep file")
		}
		resources[name] = amount
	}
	return resources, nil
}
