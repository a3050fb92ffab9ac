package clustercmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/launch"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/exec"
)

// This file starts workers on clusters. It keeps as many jobs in the queue as waiting trials need.

// queueOptions are the flags of swath launch.
type queueOptions struct {
	limit, slots int
	idle         time.Duration
	dryRun, once bool
	args         []string // for sbatch or kubectl
}

func (a *commands) slurmCommand() *cobra.Command {
	var o queueOptions
	cmd := &cobra.Command{
		Use:   "slurm [-- SBATCH-ARGS...]",
		Short: "Start workers as Slurm jobs, for waiting trials",
		Long: `Slurm submits a job for each worker that waiting trials need, until it is stopped. A job asks for the
cores, memory, GPUs and time in the sweep file. Jobs that no machine could run are not submitted. A
worker without trials ends, and releases its allocation. Preempted trials go on elsewhere, and keep
their retries. With --once, for cron, slurm submits the jobs that are missing now, and ends.

The machines of the cluster must reach the coordinator, and share a file system that has this program
and the home. Arguments after -- go to sbatch.`,
		Example: `  swath coordinator --listen 0.0.0.0:7420 &
  swath launch slurm --max 20 -- --partition=gpu --time=4:00:00
  swath launch slurm --dry-run
  */5 * * * * swath launch slurm --once          # a line for crontab -e`,
		Args: onlyAfterDashes("sbatch"),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.args = args
			return a.launchSlurm(cmd.Context(), o)
		},
	}
	o.flags(cmd.Flags())
	return cmd
}

func (o *queueOptions) flags(f *pflag.FlagSet) {
	f.IntVar(&o.limit, "max", 10, "maximum number of jobs at a time")
	f.IntVar(&o.slots, "slots", 1, "trials that a worker runs at a time")
	f.DurationVar(&o.idle, "idle-exit", time.Minute, "time without a trial after which a worker ends")
	f.StringArray("label", nil, "label NAME=VALUE of the workers, that sweeps may ask for with requires; may be repeated")
	f.BoolVar(&o.once, "once", false, "submit what is missing now, and end: for cron")
	f.BoolVar(&o.dryRun, "dry-run", false, "print what would be submitted, and submit nothing")
}

// onlyAfterDashes accepts arguments only after --.
func onlyAfterDashes(program string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if n := cmd.ArgsLenAtDash(); len(args) > 0 && n != 0 {
			return fmt.Errorf("unexpected argument %q: write the arguments for %s after --", args[0], program)
		}
		return nil
	}
}

func (a *commands) kubernetesCommand() *cobra.Command {
	var o queueOptions
	var image, gpu, pod string
	cmd := &cobra.Command{
		Use:     "kubernetes --image IMAGE [-- KUBECTL-ARGS...]",
		Aliases: []string{"k8s"},
		Short:   "Start workers as Kubernetes jobs, for waiting trials",
		Long: `Kubernetes creates a job for each worker that waiting trials need, until it is stopped. A job asks for
the cores, memory and GPUs in the sweep file. A worker without trials ends. The pods must reach the
coordinator, and the image must have swath and what the trials need. Arguments after -- go to kubectl,
whose settings choose the cluster.`,
		Example: `  swath launch kubernetes --image registry.lab/train:7 --max 20 -- --namespace=lab
  swath launch kubernetes --image registry.lab/train:7 --pod volumes.json --dry-run`,
		Args: onlyAfterDashes("kubectl"),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.args = args
			if image == "" {
				return errors.New("name a container image with --image: it must have swath and what the trials need (packaging/Containerfile shows how to add swath)")
			}
			queue := launch.Kubernetes{Image: image, GPU: gpu, Args: args}
			if pod != "" {
				text, err := os.ReadFile(pod)
				if err == nil {
					err = json.Unmarshal([]byte(spec.Decoded(text)), &queue.Pod)
				}
				if err != nil {
					return fmt.Errorf("--pod %s: want a file with a JSON object of the pod's specification: %w", pod, console.WithoutPath(err))
				}
			}
			return a.launchKubernetes(cmd.Context(), queue, o)
		},
	}
	o.flags(cmd.Flags())
	cmd.Flags().StringVar(&image, "image", "", "container image with swath and what the trials need")
	cmd.Flags().StringVar(&gpu, "gpu-resource", "nvidia.com/gpu", "name of the cluster's resource for a GPU")
	cmd.Flags().StringVar(&pod, "pod", "", "file with more of the pods' specification as JSON: volumes, tolerations, nodeSelector")
	return cmd
}

func (a *commands) launchKubernetes(ctx context.Context, queue launch.Kubernetes, o queueOptions) error {
	c, err := a.cluster(ctx, "kubernetes", o)
	if err != nil {
		return err
	}
	defer c.cl.Close()
	queue.Name, queue.Join, queue.Worker = c.name, c.join, append([]string{"swath"}, c.worker...)
	if o.dryRun {
		return a.showJobs(ctx, c.cl, queue, o, func(n launch.Need) (string, error) {
			job, err := queue.Job("swath-"+c.name+"-ID", n)
			if err != nil {
				return "", err
			}
			text, err := json.MarshalIndent(job, "", "  ")
			return string(text) + "\n", err
		})
	}
	if err := queue.Prepare(ctx); err != nil {
		return fmt.Errorf("copy the workers' token to the cluster: %w", err)
	}
	return a.autoscale(ctx, c, queue, o)
}

// cluster is what all kinds of cluster need.
type cluster struct {
	cl     *home.Client
	name   string // of the home
	dir    string
	worker []string // the command line of a worker, without the program's name
	join   string   // address and token with which workers join; empty if none is needed
}

// cluster makes ready for jobs of a kind.
func (a *commands) cluster(ctx context.Context, kind string, o queueOptions) (*cluster, error) {
	if o.limit < 1 || o.slots < 1 {
		return nil, errors.New("--max and --slots have to be 1 or more")
	}
	dir, err := filepath.Abs(filepath.Join(a.Config.Home, kind))
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: create the folder for the cluster's files: %w", sweeps.ErrStorage, err)
	}
	name, err := nameOfHome(filepath.Join(dir, "name"))
	if err != nil {
		return nil, err
	}
	cl, err := a.Config.Connect(ctx, home.ToChange)
	if err != nil {
		return nil, err
	}
	addr := server.ReachableAddress(cl.Addr)
	if server.IsLoopbackAddress(addr) {
		a.Note("other machines cannot reach the coordinator at %s: start it with --listen 0.0.0.0:7420", addr)
	}
	c := &cluster{cl: cl, name: name, dir: dir, worker: []string{
		"worker", "--coordinator", addr, "--slots", strconv.Itoa(o.slots), "--idle-exit", o.idle.String(),
	}}
	for _, l := range a.Config.Labels {
		c.worker = append(c.worker, "--label", l)
	}
	if cl.Member && !o.dryRun {
		if err := c.makeToken(ctx, addr); err != nil {
			cl.Close()
			return nil, err
		}
	}
	return c, nil
}

// makeToken sets what workers join with. A token serves all calls of half a month, or cron would make thousands.
func (c *cluster) makeToken(ctx context.Context, addr string) error {
	const life = 30 * 24 * time.Hour
	file := filepath.Join(c.dir, "token")
	var kept struct{ ID, Secret string }
	tokens, _, err := c.cl.Access(ctx)
	if err != nil {
		return err
	}
	_ = fileio.ReadJSON(file, &kept) // there may be none yet
	if !slices.ContainsFunc(tokens, func(t sweeps.JoinToken) bool { return t.ID == kept.ID && t.Expires.After(console.Now().Add(life/2)) }) {
		t, secret, err := c.cl.CreateToken(ctx, sweeps.JoinToken{Role: sweeps.RoleWorker}, life)
		if err != nil {
			return err
		}
		kept.ID, kept.Secret = t.ID, secret
		text, err := json.Marshal(kept)
		if err == nil {
			err = fileio.ReplaceSecretly(file, text)
		}
		if err != nil {
			return fmt.Errorf("%w: save the token of the jobs: %w", sweeps.ErrStorage, err)
		}
	}
	c.join = addr + "/" + kept.Secret
	return nil
}

func (a *commands) launchSlurm(ctx context.Context, o queueOptions) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	c, err := a.cluster(ctx, "slurm", o)
	if err != nil {
		return err
	}
	defer c.cl.Close()
	queue := launch.Slurm{Name: c.name, Dir: c.dir, Args: o.args, Worker: append(append([]string{program}, c.worker...), "--data", a.Config.Data)}
	if c.join != "" {
		queue.Env = []string{"SWATH_JOIN=" + c.join}
	}
	if o.dryRun {
		return a.showJobs(ctx, c.cl, queue, o, func(n launch.Need) (string, error) {
			args, script := queue.Command(ctx, n)
			for i, word := range args {
				args[i] = command.Quoted(word)
			}
			return strings.Join(args, " ") + " <<'END'\n" + script + "END\n", nil
		})
	}
	return a.autoscale(ctx, c, queue, o)
}

// showJobs prints the jobs that would be submitted, each kind once.
func (a *commands) showJobs(ctx context.Context, cl *home.Client, queue launch.Queue, o queueOptions, text func(launch.Need) (string, error)) error {
	demands, unmet, err := a.waiting(ctx, cl, queue, o.slots, nil)
	if err != nil {
		return err
	}
	for _, text := range unmet {
		a.Note("%s", text)
	}
	if len(demands) == 0 {
		a.Note("no trials wait for a worker")
	}
	counts := map[launch.Need]int{}
	missing := launch.Missing(demands, nil, o.slots, o.limit)
	for _, d := range missing {
		counts[d.Need]++
	}
	for _, d := range missing {
		if n := counts[d.Need]; n > 0 {
			job, err := text(d.Need)
			if err != nil {
				return err
			}
			fmt.Fprintf(a.Stdout, "# jobs for %s: %d\n%s", d.Sweep, n, job)
			if d.Note != "" {
				a.Note("%s: %s", d.Sweep, d.Note)
			}
			counts[d.Need] = 0
		}
	}
	return nil
}

// waiting returns the workers that waiting trials need, the highest priority first. It also says which sweeps no job can serve.
func (a *commands) waiting(ctx context.Context, cl *home.Client, queue launch.Queue, slots int, ranOut []string) (list []launch.Demand, unmet []string, err error) {
	all, err := cl.Sweeps(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, sw := range all {
		if sw.State != sweeps.SweepRunning {
			continue
		}
		full, err := cl.Sweep(ctx, string(sw.ID)) // with its file
		if err != nil {
			return nil, nil, err
		}
		s, _, err := spec.Read(full.Source, full.File)
		if err != nil {
			continue // no trial of the sweep starts, and status says why
		}
		if slices.ContainsFunc(all, func(other *sweeps.SweepStatus) bool {
			return !other.State.Terminal() && (slices.Contains(s.After, other.Name) || slices.Contains(s.After, string(other.ID)))
		}) {
			continue
		}
		left := full.Total - full.Counts.Ended() - full.Begun
		if full.Total < 0 {
			left = math.MaxInt32
		}
		if most := int64(s.MaxConcurrent); most > 0 {
			left = min(left, most-full.Begun)
		}
		if machines := int64(s.Resources.Machines); machines > 1 && left > 0 {
			left = machines * max(left, int64(slots)) // a worker takes part in a trial once
		}
		if left <= 0 {
			continue
		}
		if never := s.NeverMet(a.Config.WorkerLabels()); never != "" {
			unmet = append(unmet, fmt.Sprintf("%s gets no jobs, because it requires %s: give the workers of jobs a label with --label NAME=VALUE", full.Name, never))
			continue
		}
		d := launch.Demand{Need: needOf(s, slots), Waiting: left, Sweep: full.Name}
		if full.Counts.Retrying > 0 {
			larger, err := outgrown(ctx, cl, queue, d, ranOut)
			if err != nil {
				return nil, nil, err
			}
			for _, l := range larger {
				d.Waiting -= l.Waiting
			}
			list = append(list, larger...)
		}
		if d.Waiting > 0 {
			list = append(list, d)
		}
	}
	return list, unmet, nil
}

// outgrown returns the part of a sweep's demand that needs more memory: its trials that wait for another attempt since they ran out of it.
// ranOut are jobs that the cluster ended for lack of memory, with the worker. Their trials count as lost.
func outgrown(ctx context.Context, cl *home.Client, queue launch.Queue, all launch.Demand, ranOut []string) (list []launch.Demand, err error) {
	largest := sync.OnceValue(func() int64 { return queue.Largest(ctx) })
	left := all.Waiting
	_, _, err = cl.QueryTrials(ctx, all.Sweep, `state == "pending" && class in ["oom", "lost"]`, "", 0, func(t *sweeps.Trial) bool {
		inJob := func(id string) bool { return strings.HasSuffix(t.WorkerName, "-"+id) }
		if exec.OfGPU(t.Outcome.Message) || t.Outcome.Class == sweeps.ClassLost && !slices.ContainsFunc(ranOut, inJob) {
			return true
		}
		need := all.Outgrown(t.WorkerName, largest())
		i := slices.IndexFunc(list, func(d launch.Demand) bool { return d.Need == need })
		if i < 0 {
			note := "its job asks for " + bytesize.Format(need.Memory)
			switch {
			case need.Memory == 0:
				note = "say in the sweep file how much it needs, as in resources: {memory: 16GiB}"
			case !need.More:
				note = "no machine has more"
			}
			note = "a trial ran out of memory: " + note
			i, list = len(list), append(list, launch.Demand{Need: need, Sweep: all.Sweep, Note: note})
		}
		list[i].Waiting++
		left--
		return left > 0
	})
	return list, err
}

// needOf returns the resources of a job whose worker runs slots trials at a time. The job's time limit is enough for
// three trials in a row that use up their time.
func needOf(s *spec.Spec, slots int) launch.Need {
	r, least, n := s.Needs(), s.Least(), float64(slots)
	// In whole MiB and minutes, as clusters count.
	return launch.Need{
		CPUs: int(math.Ceil(max(r.CPUs*n, least.CPUs))), Memory: max((r.Memory*int64(slots)+1<<20-1)>>20<<20, least.Memory), GPUs: int(math.Ceil(r.GPUs * n)),
		Time: (3*cmp.Or(s.TrainTime, s.Timeout()) + time.Minute - 1).Truncate(time.Minute),
	}
}

// queued is what is known of a job.
type queued struct {
	Met   bool   `json:"met,omitempty"`   // its worker was ever connected
	Busy  bool   `json:"busy,omitempty"`  // and had a trial
	Sweep string `json:"sweep,omitempty"` // for which it was submitted; empty if another call did that
}

// autoscaler keeps as many jobs in a cluster's queue as waiting trials need.
type autoscaler struct {
	*commands
	cl      *home.Client
	queue   launch.Queue
	options queueOptions
	jobs    map[string]*queued // the queue's jobs, by id
	ranOut  []string           // the latest jobs that the cluster ended because their memory ran out
	failed  int                // jobs in a row that ended before their worker was connected, or whose worker was of no use
	unmet   []string           // was said already
	said    string
}

const (
	lookEvery   = 5 * time.Second
	tooManyJobs = 5 // that failed in a row
)

func (a *commands) autoscale(ctx context.Context, c *cluster, queue launch.Queue, o queueOptions) error {
	k := &autoscaler{commands: a, cl: c.cl, queue: queue, options: o, jobs: map[string]*queued{}}
	if o.once {
		return k.lookOnce(ctx, filepath.Join(c.dir, "jobs"))
	}
	k.say("workers start when trials wait for them (Ctrl-C ends this; running workers go on)")
	wait := lookEvery
	for {
		err := k.reconcile(ctx)
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // it was stopped, which is how it ends
		case k.failed >= tooManyJobs:
			return fmt.Errorf("%d jobs in a row were of no use, the last one: %w", k.failed, err)
		case err != nil:
			k.say("%s", console.OneLine(err))
			wait = min(2*wait, 5*time.Minute)
		default:
			wait = lookEvery << k.failed
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

// lookOnce submits the jobs that are missing now. The file has what the calls know of the jobs.
func (k *autoscaler) lookOnce(ctx context.Context, file string) error {
	kept := struct {
		Jobs   map[string]*queued `json:"jobs"`
		RanOut []string           `json:"ran_out"`
		Failed int                `json:"failed"`
	}{Jobs: k.jobs}
	_ = fileio.ReadJSON(file, &kept) // the first call has none
	if k.jobs, k.ranOut, k.failed = kept.Jobs, kept.RanOut, kept.Failed; k.failed >= tooManyJobs {
		k.options.limit = 1 // which shows whether jobs work again
	}
	err := k.reconcile(ctx)
	kept.Jobs, kept.RanOut, kept.Failed = k.jobs, k.ranOut, k.failed
	if saved := fileio.ReplaceJSON(file, kept); saved != nil {
		err = errors.Join(err, fmt.Errorf("%w: save what is known of the jobs: %w", sweeps.ErrStorage, saved))
	}
	return err
}

// say prints a message, unless it was the last one printed.
func (k *autoscaler) say(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != k.said {
		k.said = text
		k.Note("%s", text)
	}
}

// reconcile submits the missing jobs.
func (k *autoscaler) reconcile(ctx context.Context) error {
	jobs, err := k.queue.Jobs(ctx)
	if err != nil {
		return fmt.Errorf("ask the queue for its jobs: %w", err)
	}
	workers, err := k.cl.Workers(ctx)
	if err != nil {
		return err
	}
	there, waits := map[string]bool{}, ""
	for i := range jobs {
		j := &jobs[i]
		there[j.ID] = true
		if k.jobs[j.ID] == nil { // the job is from an earlier call
			k.jobs[j.ID] = &queued{}
		}
		for _, w := range workers {
			if w.Connected && strings.HasSuffix(w.Name, "-"+j.ID) {
				k.jobs[j.ID].Met = true
				j.Busy = w.Running > 0
				k.jobs[j.ID].Busy = k.jobs[j.ID].Busy || j.Busy
			}
		}
		if !k.jobs[j.ID].Met && waits == "" {
			waits = j.Waits
		}
	}
	if waits != "" {
		k.say("jobs wait: %s", console.OneLine(errors.New(waits)))
	}
	if err := k.reap(ctx, there); err != nil {
		return err
	}
	demands, unmet, err := k.waiting(ctx, k.cl, k.queue, k.options.slots, k.ranOut)
	if err != nil {
		return err
	}
	for _, text := range unmet {
		if !slices.Contains(k.unmet, text) {
			k.say("%s", text)
		}
	}
	k.unmet = unmet
	var refused error
	for _, d := range launch.Missing(demands, jobs, k.options.slots, k.options.limit) {
		id, err := k.queue.Submit(ctx, d.Need)
		if err != nil {
			refused = fmt.Errorf("%s gets no worker: %w", d.Sweep, err)
			continue
		}
		k.jobs[id] = &queued{Sweep: d.Sweep}
		if k.say("job %s is queued, for %s", id, d.Sweep); d.Note != "" {
			k.say("%s: %s", d.Sweep, d.Note)
		}
	}
	return refused
}

// reap removes the jobs that have ended. It counts the jobs that failed before their worker connected, or whose worker got no trial, and
// returns the last failure.
func (k *autoscaler) reap(ctx context.Context, there map[string]bool) error {
	var last error
	for id, job := range k.jobs {
		if !there[id] {
			delete(k.jobs, id)
			job.Busy = job.Busy || k.hadTrial(ctx, id, job.Sweep)
		}
		if job.Busy {
			job.Met, k.failed = true, 0
		}
		if there[id] {
			continue
		}
		failed, err := k.queue.Failed(ctx, id) // clusters soon forget the jobs that have ended
		if err == nil && failed && k.queue.OutOfMemory(ctx, id) {
			k.ranOut = append(k.ranOut[max(0, len(k.ranOut)-100):], id)
		}
		switch {
		case err == nil && failed && job.Met:
			k.say("job %s has failed: %s", id, k.queue.Output(id))
		case job.Met && !job.Busy && k.waitsIn(ctx, job.Sweep):
			k.failed++ // or there would be another such job for ever
			last = fmt.Errorf("the worker of job %s got no trial of %s: `swath explain %[2]s/0` says why. Options after -- ask for another machine, as in -- --gres=gpu:h100:1", id, job.Sweep)
		case err == nil && !failed || job.Met:
			k.say("job %s has ended", id)
		default:
			k.failed++
			last = fmt.Errorf("job %s ended before its worker was ready: %s", id, k.queue.Output(id))
		}
	}
	return last
}

// waitsIn reports whether trials of a sweep wait for a worker, and none runs.
func (k *autoscaler) waitsIn(ctx context.Context, sweep string) bool {
	if sweep == "" {
		return false
	}
	st, err := k.cl.Sweep(ctx, sweep)
	return err == nil && st.State == sweeps.SweepRunning && st.Counts.Running+st.Counts.Retrying == 0
}

// hadTrial reports whether the worker of a job had a trial of the sweep. A worker may come and go between two looks.
func (k *autoscaler) hadTrial(ctx context.Context, id, sweep string) (had bool) {
	if sweep == "" {
		return false
	}
	// Without an answer nothing is known of the job.
	_, _, _ = k.cl.QueryTrials(ctx, sweep, fmt.Sprintf("worker endsWith %q", "-"+id), "", 1, func(*sweeps.Trial) bool {
		had = true
		return false
	})
	return had
}
