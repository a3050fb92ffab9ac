package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/internal/fileio"
	"swath/internal/textfile"
	"swath/launch"
	"swath/launch/autoscale"
	"swath/sweeps"
)

// queueOptions are the flags of swath launch.
type queueOptions struct {
	maxJobs, slots int
	idleExit       time.Duration
	workDir        string
	dryRun, once   bool
	args           []string // for the scheduler's commands

	// The fields below are set by each launcher, not by flags.
	sharedToken bool         // the scheduler may restart a job on another node, where a single-use token would be spent; it keeps the token private
	server      *home.Server // the coordinator, if the launcher runs in its process
	raisesTime  bool         // the launcher chooses the time of jobs, and may raise it
	ownGPUs     bool         // the user's options request GPUs for every job, whatever the sweep file says
}

func (a *commands) slurmCommand() *cobra.Command {
	var opt queueOptions
	cmd := &cobra.Command{
		Use:   "slurm [-- SBATCH-ARGS...]",
		Short: "Start workers as Slurm jobs while trials are waiting",
		Long: `Submit a Slurm job for each worker that waiting trials need, until the command is stopped. Each job requests the
CPUs, memory, GPUs and time in the sweep file. Jobs that no node could run are not submitted. Pending jobs are
cancelled if no trial needs them, or if they are outdated. An idle worker exits. Preempted trials resume
elsewhere, which does not count as a retry.

The nodes must be able to reach the coordinator, and share a file system with the swath binary and the
swath home. Arguments after -- are passed to sbatch. swath up --launch slurm does the same in the
background, where it survives a logout.`,
		Example: `  swath coordinator --listen 0.0.0.0:7420 &
  swath launch slurm --max 20 -- --partition=gpu --time=4:00:00
  swath launch slurm --dry-run
  */5 * * * * swath launch slurm --once          # a line for crontab -e`,
		Args: onlyAfterDashes("sbatch"),
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.args = args
			return a.launchSlurm(cmd.Context(), opt)
		},
	}
	opt.addFlags(cmd.Flags())
	return a.WithJSONFlag("one line per kind of job with --dry-run", cmd)
}

func (opt *queueOptions) addFlags(f *pflag.FlagSet) {
	f.IntVar(&opt.maxJobs, "max", 10, "maximum number of concurrent jobs")
	f.IntVar(&opt.slots, "slots", 1, "concurrent trials per worker")
	f.DurationVar(&opt.idleExit, "idle-exit", time.Minute, "idle time after which a worker exits")
	f.StringArray("label", nil, "add the label `NAME=VALUE` to the workers, which a sweep file can select with requires; repeatable")
	f.StringVar(&opt.workDir, "workdir", "", "run trials in `DIR` if the submitter's directory does not exist on a worker's machine")
	f.BoolVar(&opt.once, "once", false, "submit the missing jobs and exit, for example from cron")
	f.BoolVar(&opt.dryRun, "dry-run", false, "print the jobs without submitting them")
}

func (opt *queueOptions) check() error {
	if opt.maxJobs < 1 || opt.slots < 1 {
		return errors.New("--max and --slots must be at least 1")
	}
	return nil
}

// onlyAfterDashes accepts arguments only after --.
func onlyAfterDashes(program string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if n := cmd.ArgsLenAtDash(); len(args) > 0 && n != 0 {
			return fmt.Errorf("unexpected argument %q\nhint: put the arguments for %s after --", args[0], program)
		}
		return nil
	}
}

// kubernetesOptions are the flags of `swath launch kubernetes`.
type kubernetesOptions struct {
	queueOptions
	image          string
	gpuResource    string
	pod            string
	keepEntrypoint bool
}

func (a *commands) kubernetesCommand() *cobra.Command {
	var opt kubernetesOptions
	cmd := &cobra.Command{
		Use:     "kubernetes --image IMAGE [-- KUBECTL-ARGS...]",
		Aliases: []string{"k8s"},
		Short:   "Start workers as Kubernetes jobs while trials are waiting",
		Long: `Create a Kubernetes job for each worker that waiting trials need, until the command is stopped. Each job
requests the CPUs, memory and GPUs in the sweep file. An idle worker exits. The pods must be able to reach the
coordinator, and the image must contain swath and the trials' dependencies. Arguments after -- are passed to
kubectl, whose configuration selects the cluster. Pending jobs are deleted if no trial needs them, or if they
are outdated.`,
		Example: `  swath launch kubernetes --image registry.lab/train:7 --max 20 -- --namespace=lab`,
		Args:    onlyAfterDashes("kubectl"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.launchKubernetes(cmd.Context(), args, opt) },
	}
	opt.addFlags(cmd.Flags())
	cmd.Flags().StringVar(&opt.image, "image", "", "container `IMAGE` with swath and the trials' dependencies")
	cmd.Flags().StringVar(&opt.gpuResource, "gpu-resource", "nvidia.com/gpu", "`NAME` of the cluster's GPU resource")
	cmd.Flags().StringVar(&opt.pod, "pod", "", "YAML or JSON `FILE` with a Pod or its spec, for labels, volumes, tolerations and the like")
	cmd.Flags().BoolVar(&opt.keepEntrypoint, "keep-entrypoint", false, "start the worker through the image's entry point, which may activate an environment")
	return a.WithJSONFlag("one line per kind of job with --dry-run", cmd)
}

// launchKubernetes starts workers as Kubernetes jobs. args are passed to kubectl.
func (a *commands) launchKubernetes(ctx context.Context, args []string, opt kubernetesOptions) error {
	opt.args = args
	if opt.image == "" {
		return errors.New("--image is required\nhint: use a container image with swath and the trials' dependencies (packaging/Containerfile shows how to add swath)")
	}
	queue := launch.Kubernetes{Image: opt.image, Slots: opt.slots, KeepEntrypoint: opt.keepEntrypoint, GPU: opt.gpuResource, Args: args}
	if opt.pod != "" {
		var ignored []string
		text, err := os.ReadFile(opt.pod)
		if err == nil {
			queue.Pod, ignored, err = launch.ParsePod([]byte(textfile.Decode(text)))
		}
		if err != nil {
			return fmt.Errorf("--pod %s: %w", opt.pod, console.WithoutPath(err))
		}
		ignored = append(ignored, queue.OverriddenFields()...)
		if len(ignored) > 0 {
			a.Warn("--pod %s: ignoring %s\nhint: the flags --image, --keep-entrypoint and -- --namespace set the image, the command and the namespace", opt.pod, strings.Join(ignored, ", "))
		}
	}
	opt.ownGPUs = queue.Pod.HasGPUs(queue.GPU)
	opt.sharedToken = true // an evicted pod is replaced
	return a.runLauncher(ctx, "kubernetes", opt.queueOptions, func(c *cluster) (launch.Queue, error) {
		queue.Name = c.name
		queue.Worker = append([]string{"swath"}, c.workerArgs...)
		if !opt.dryRun {
			if err := queue.Check(ctx); err != nil {
				return nil, fmt.Errorf("validate the job with kubectl: %w", err)
			}
		}
		return queue, nil
	})
}

// runLauncher runs `swath launch KIND` with the queue that newQueue returns.
func (a *commands) runLauncher(ctx context.Context, kind string, opt queueOptions, newQueue func(*cluster) (launch.Queue, error)) error {
	c, err := a.prepareCluster(ctx, kind, opt)
	if err != nil {
		return err
	}
	defer c.cl.Close()
	queue, err := newQueue(c)
	if err != nil {
		return err
	}
	if opt.dryRun {
		return a.printPlannedJobs(ctx, c.cl, queue, opt)
	}
	return a.autoscale(ctx, c, queue, opt)
}

// cluster is what all kinds of cluster need.
type cluster struct {
	cl         *home.Client
	kind       string
	name       string   // of the home
	dir        string   // in the swath home, for the files of this kind of launcher; "name", "token", "tokens" and "jobs" are taken
	workerArgs []string // the command line of a worker, without the program's name
	addr       string   // of the coordinator, for workers
}

// prepareCluster prepares the directory, the command line and the token for jobs of a kind.
func (a *commands) prepareCluster(ctx context.Context, kind string, opt queueOptions) (*cluster, error) {
	if err := opt.check(); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(filepath.Join(a.Config.Home, kind))
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: create the directory for the cluster's files: %w", sweeps.ErrStorage, err)
	}
	name, err := home.LoadOrCreateName(filepath.Join(dir, "name"))
	if err != nil {
		return nil, err
	}
	var cl *home.Client
	if opt.server != nil {
		cl, err = opt.server.Client()
	} else {
		cl, err = a.Config.Connect(ctx, home.ToChange)
	}
	if err != nil {
		return nil, err
	}
	addr := server.PublicAddress(cl)
	if server.IsLoopbackAddress(addr) {
		a.Warn("other machines cannot reach the coordinator at %s\nhint: start it with --listen 0.0.0.0:7420", addr)
	}
	c := &cluster{cl: cl, kind: kind, name: name, dir: dir, addr: addr, workerArgs: []string{
		"worker", "--coordinator", addr, "--slots", strconv.Itoa(opt.slots), "--idle-exit", opt.idleExit.String(),
	}}
	if opt.workDir != "" {
		c.workerArgs = append(c.workerArgs, "--workdir", opt.workDir)
	}
	for _, l := range a.Config.Labels {
		c.workerArgs = append(c.workerArgs, "--label", l)
	}
	return c, nil
}

// listTokens lists the coordinator's tokens, which also shows whether this user may create them.
func (c *cluster) listTokens(ctx context.Context) ([]sweeps.JoinToken, error) {
	tokens, _, err := c.cl.TokensAndMembers(ctx)
	if errors.Is(err, sweeps.ErrForbidden) {
		return nil, fmt.Errorf("%w: launching workers requires the admin role, because it creates their tokens\nhint: run the launcher in the coordinator's swath home, or log in with an admin token", sweeps.ErrForbidden)
	}
	return tokens, err
}

// jobToken returns the token for the next job. A shared token serves all jobs of half a month, or cron would create thousands.
func (c *cluster) jobToken(ctx context.Context, shared bool) (none autoscale.Token, err error) {
	const lifetime = 30 * 24 * time.Hour
	if !c.cl.Member {
		return none, nil
	}
	if !shared {
		t, secret, err := c.cl.CreateToken(ctx, sweeps.JoinToken{Role: sweeps.RoleWorker, MaxUses: 1}, lifetime)
		return autoscale.Token{Join: c.addr + "/" + secret, ID: t.ID}, err
	}
	file := filepath.Join(c.dir, "token")
	var saved struct{ ID, Secret string }
	tokens, err := c.listTokens(ctx)
	if err != nil {
		return none, err
	}
	_ = fileio.ReadJSON(file, &saved) // there may be none yet
	if !slices.ContainsFunc(tokens, func(t sweeps.JoinToken) bool {
		return t.ID == saved.ID && t.Expires.After(console.Now().Add(lifetime/2))
	}) {
		t, secret, err := c.cl.CreateToken(ctx, sweeps.JoinToken{Role: sweeps.RoleWorker}, lifetime)
		if err != nil {
			return none, err
		}
		saved.ID, saved.Secret = t.ID, secret
		text, err := json.Marshal(saved)
		if err == nil {
			err = fileio.ReplacePrivateDurably(file, text)
		}
		if err != nil {
			return none, fmt.Errorf("%w: save the token of the jobs: %w", sweeps.ErrStorage, err)
		}
	}
	return autoscale.Token{Join: c.addr + "/" + saved.Secret}, nil
}

func (a *commands) launchSlurm(ctx context.Context, opt queueOptions) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the swath binary: %w", err)
	}
	queue := launch.Slurm{Args: opt.args, Grace: a.Config.Grace}
	if err := queue.Check(); err != nil {
		return err
	}
	opt.ownGPUs = queue.HasGPUs()
	opt.raisesTime = queue.RaisesTime()
	opt.sharedToken = queue.Requeues()
	return a.runLauncher(ctx, "slurm", opt, func(c *cluster) (launch.Queue, error) {
		queue.Name = c.name
		queue.Dir = c.dir
		queue.Worker = slices.Concat([]string{program}, c.workerArgs, []string{"--data", a.Config.Data})
		return queue, nil
	})
}

// printPlannedJobs prints the jobs that would be submitted, each kind once.
func (a *commands) printPlannedJobs(ctx context.Context, cl *home.Client, queue launch.Queue, opt queueOptions) error {
	demands, unmet, err := autoscale.Demands(ctx, cl.Client, queue, opt.slots, a.Config.WorkerLabels(), nil)
	if err != nil {
		return err
	}
	for _, sweep := range slices.Sorted(maps.Keys(unmet)) {
		a.Warn("%s", unmet[sweep])
	}
	if len(demands) == 0 {
		a.Note("no trials are waiting for a worker")
	}
	counts := map[launch.Need]int{}
	missing := launch.Policy{Slots: opt.slots, Limit: opt.maxJobs}.Decide(demands, nil).Submit
	for _, d := range missing {
		counts[d.Need]++
	}
	for _, d := range missing {
		if n := counts[d.Need]; n > 0 {
			job, err := queue.Describe(ctx, d.Need)
			if err != nil {
				return err
			}
			result := jsonObject{"sweep": d.Sweep, "count": n, "job": job, "note": d.Note}
			if err := a.PrintResult(result, "# jobs for %s: %d\n%s", d.Sweep, n, strings.TrimSuffix(job, "\n")); err != nil {
				return err
			}
			if d.Note != "" {
				a.Note("%s: %s", d.Sweep, d.Note)
			}
			if d.MayUseGPU && !opt.ownGPUs {
				a.Warn("%s", sweeps.NoGPUWarning(d.Sweep))
			}
			counts[d.Need] = 0
		}
	}
	return nil
}

func (a *commands) autoscale(ctx context.Context, c *cluster, queue launch.Queue, opt queueOptions) error {
	if c.cl.Member {
		if _, err := c.listTokens(ctx); err != nil {
			return err
		}
	}
	options := autoscale.Options{
		Kind: c.kind, Name: c.name, Slots: opt.slots, Limit: opt.maxJobs, Labels: a.Config.WorkerLabels(), OwnGPUs: opt.ownGPUs, RaisesTime: opt.raisesTime,
		Token:    func(ctx context.Context) (autoscale.Token, error) { return c.jobToken(ctx, opt.sharedToken) },
		TokenDir: filepath.Join(c.dir, "tokens"),
		Now:      console.Now, Note: a.Note, Warn: a.Warn, Message: console.ErrorLine,
	}
	if slurm, isSlurm := queue.(launch.Slurm); isSlurm {
		options.Node = slurm.Node
	}
	if opt.server != nil {
		options.StopWorker = launch.Slurm{Args: opt.args}.StopWorker
		a.autoscaleWithRestarts(ctx, c, queue, options)
		return nil
	}
	scaler := autoscale.New(c.cl.Client, queue, options)
	if opt.once {
		return scaler.RunOnce(ctx, filepath.Join(c.dir, "jobs"))
	}
	a.Note("starting workers as trials need them (Ctrl-C stops this; started workers keep running)")
	return scaler.Run(ctx)
}
