package resultcmd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/bundle"
)

func (a *commands) checkpointsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "checkpoints SWEEP",
		Short: "List and download checkpoints, such as the best model",
		Long: `List the checkpoints that the coordinator keeps for a sweep. It keeps the last checkpoint of each unfinished trial, from
which the next attempt resumes, and the final checkpoint of the best trial, which is usually the trained model. To keep
more, set checkpoints in the sweep file. To download one, use swath checkpoints get.`,
		Example: `  swath checkpoints quickstart
  swath checkpoints get quickstart/best --out model`,
		Args: app.ExactArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.checkpoints(cmd.Context(), args[0]) },
	}
	a.AddJSONFlag(cmd.Flags(), "print each checkpoint as a line of JSON")
	cmd.AddCommand(a.checkpointsGetCommand())
	return cmd
}

func (a *commands) checkpoints(ctx context.Context, sweep string) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	list, err := cl.Checkpoints(ctx, sweep, "")
	if err != nil {
		return err
	}
	if a.JSON {
		return app.PrintJSONLines(a.App, list, checkpointJSON)
	}
	if len(list) == 0 {
		a.Note("no checkpoints of %s are kept\nhint: swath keeps what the best trial saves in ${checkpoints}, "+
			"and with `checkpoints: {keep_last: 1}` what every trial saves", sweep)
		return nil
	}
	var rows [][]string
	for _, k := range list {
		value := "-"
		if !math.IsNaN(k.Value) {
			value = fmt.Sprintf("%.6g", k.Value)
		}
		rows = append(rows, app.Cells(k.Index, k.Trial, k.Attempt, k.Step, value, console.ByteSize(k.Size), k.Saved.Local().Format(time.DateTime), keptAs(k)))
	}
	return a.PrintTable([]string{"INDEX", "TRIAL", "ATTEMPT", "STEP", "OBJECTIVE", "SIZE", "SAVED", "KEPT AS"}, rows)
}

func keptAs(k wire.ListedCheckpoint) string {
	switch {
	case k.Last && k.Best:
		return "last, best"
	case k.Best:
		return "best"
	}
	return "last"
}

// jsonCheckpoint is a checkpoint for programs.
type jsonCheckpoint struct {
	Index     int64     `json:"index"`
	Trial     string    `json:"trial"`
	Attempt   int       `json:"attempt"`
	Step      int64     `json:"step"`
	Objective *float64  `json:"objective,omitempty"`
	Bytes     int64     `json:"bytes"`
	SHA256    string    `json:"sha256"`
	Saved     time.Time `json:"saved"`
	Last      bool      `json:"last"`
	Best      bool      `json:"best"`
}

func checkpointJSON(k wire.ListedCheckpoint) jsonCheckpoint {
	j := jsonCheckpoint{
		Index: k.Index, Trial: string(k.Trial), Attempt: k.Attempt, Step: k.Step, Bytes: k.Size, SHA256: k.Digest,
		Saved: k.Saved.UTC(), Last: k.Last, Best: k.Best,
	}
	if v := k.Value; !math.IsNaN(v) && !math.IsInf(v, 0) {
		j.Objective = &v
	}
	return j
}

// checkpointsGetOptions are the flags of `swath checkpoints get`.
type checkpointsGetOptions struct {
	out  string
	best bool
}

func (a *commands) checkpointsGetCommand() *cobra.Command {
	var opt checkpointsGetOptions
	cmd := &cobra.Command{
		Use:   "get TRIAL --out DIR",
		Short: "Download a trial's last checkpoint",
		Long: `Download a trial's last checkpoint into a new directory, under the name that the training script gave it. TRIAL is
SWEEP/INDEX, SWEEP/best, a trial ID or a prefix of one.`,
		Example: `  swath checkpoints get quickstart/best --out model
  swath checkpoints get 4f1c9b --best --out model`,
		Args: app.ExactArgs(1, "one trial (SWEEP/INDEX, SWEEP/best or a trial ID)"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if opt.out == "" {
				return errors.New("no output directory is specified\nhint: add --out model")
			}
			return a.getCheckpoint(cmd.Context(), args[0], opt)
		},
	}
	cmd.Flags().StringVar(&opt.out, "out", "", "output `directory`, which must be empty or new")
	a.AddJSONFlag(cmd.Flags(), "print the checkpoint and its path as a JSON object")
	cmd.Flags().BoolVar(&opt.best, "best", false, "download the checkpoint with the best objective value instead of the last one, if the sweep keeps it")
	return cmd
}

func (a *commands) getCheckpoint(ctx context.Context, trial string, opt checkpointsGetOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	trials, err := cl.FindTrials(ctx, trial)
	if err != nil {
		return err
	}
	if len(trials) != 1 {
		return fmt.Errorf("%w: no trial %q", sweeps.ErrNotFound, trial)
	}
	t := trials[0]
	list, err := cl.Checkpoints(ctx, "", fmt.Sprintf("%s/%d", t.Sweep, t.Index)) // by index, because the best trial may change
	if err != nil {
		return err
	}
	var found *wire.ListedCheckpoint
	for i, k := range list {
		if found == nil && (opt.best && k.Best || !opt.best && k.Last) {
			found = &list[i]
		}
	}
	if found == nil && !opt.best && len(list) > 0 { // the sweep keeps only the best ones
		found = &list[0]
	}
	if found == nil {
		return errNoCheckpoint(trial, t, len(list) > 0)
	}
	switch entries, err := os.ReadDir(opt.out); {
	case err == nil && len(entries) > 0:
		return fmt.Errorf("the directory %s is not empty\nhint: choose another with --out", opt.out)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("cannot read the directory %s: %w", opt.out, console.WithoutPath(err))
	}
	if err := os.MkdirAll(opt.out, 0o755); err != nil {
		return fmt.Errorf("cannot create the directory %s: %w", opt.out, console.WithoutPath(err))
	}
	if err := fetchCheckpoint(ctx, cl, found, opt.out); err != nil {
		return err
	}
	a.Note("checkpoint of step %d of trial %s is in %s", found.Step, found.Trial, opt.out)
	switch {
	case opt.best:
		if err := a.noteBetter(ctx, cl, found); err != nil {
			return err
		}
	case t.Outcome.Hint.Kind == sweeps.HintOutput && t.State == sweeps.TrialFinished:
		a.Warn("this is an earlier checkpoint, because %s", t.Outcome.Hint.Text)
	case t.State != sweeps.TrialFinished:
		a.Warn("this is not a final model, because trial %d is %s", t.Index, t.State)
	}
	return a.printIfJSON(struct {
		jsonCheckpoint
		Path string `json:"path"`
	}{checkpointJSON(*found), opt.out})
}

// noteBetter says if a trial had a better value at a step whose checkpoint is not kept, because the next one came too soon.
func (a *commands) noteBetter(ctx context.Context, cl *home.Client, k *wire.ListedCheckpoint) error {
	found, err := cl.FindTrials(ctx, string(k.Trial))
	if err != nil || len(found) != 1 {
		return err
	}
	st, err := cl.Sweep(ctx, string(found[0].Sweep))
	if err != nil {
		return err
	}
	f, err := sweepfile.ParseRecorded(st)
	if err != nil {
		return err
	}
	o := f.Spec.Objective
	if value, step := found[0].Metrics[o.Name].Best(o.Goal); found[0].Metrics[o.Name].Count > 0 && o.Goal.Better(value, k.Value) {
		a.Warn("this is not the best step: %s was %.6g at step %d, whose checkpoint is not kept, and %.6g at step %d\n"+
			"hint: swath uploads a checkpoint at most every %s; to upload more, pass --checkpoint-every 1s to swath run or swath worker",
			o.Name, value, step, k.Value, k.Step, a.Config.CheckpointEvery)
	}
	return nil
}

// errNoCheckpoint explains why a trial's checkpoint cannot be fetched. hasLast says that only the one for --best is missing.
func errNoCheckpoint(name string, t *sweeps.Trial, hasLast bool) error {
	hint := "`swath checkpoints SWEEP` lists the kept checkpoints. A script must save its model in ${checkpoints}; `swath artifacts get` fetches ${artifacts}"
	switch {
	case hasLast:
		hint = "without --best, the command fetches the trial's last checkpoint; --best needs `checkpoints: {keep_best: N}` in the sweep file"
	case t.Outcome.Hint.Kind == sweeps.HintOutput:
		hint = t.Outcome.Hint.Text
	case len(t.Checkpoints) > 0:
		hint = "it was deleted for a better trial's output or for the quota. " +
			"`swath rerun` trains the trial again, and `checkpoints: {keep_last: 1}` keeps all outputs"
	}
	return fmt.Errorf("%w: no such checkpoint of trial %s is kept\nhint: %s", sweeps.ErrNotFound, name, hint)
}

// fetchCheckpoint unpacks a checkpoint into the empty directory out while it arrives, so that a large model needs its space only once.
// The files get their names in out only after the digest has been verified.
func fetchCheckpoint(ctx context.Context, cl *home.Client, k *wire.ListedCheckpoint, out string) (err error) {
	staging, err := os.MkdirTemp(out, ".swath-checkpoint-")
	if err != nil {
		return fmt.Errorf("write to %s: %w", out, console.WithoutPath(err))
	}
	defer func() { err = errors.Join(err, os.RemoveAll(staging)) }()
	r, w := io.Pipe()
	hash := sha256.New()
	var reading sync.WaitGroup
	reading.Go(func() { w.CloseWithError(cl.ReadCheckpoint(ctx, k.Digest, 0, io.MultiWriter(hash, w))) })
	if err = bundle.Unpack(r, staging, ""); err == nil {
		_, err = io.Copy(io.Discard, r) // the padding at the end of the archive
	}
	r.CloseWithError(err)
	reading.Wait()
	if err != nil {
		return err
	}
	if got := hex.EncodeToString(hash.Sum(nil)); got != k.Digest {
		return fmt.Errorf("the checkpoint is damaged: its SHA-256 is %.12s, and not %.12s", got, k.Digest)
	}
	entries, err := os.ReadDir(staging)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.Rename(filepath.Join(staging, e.Name()), filepath.Join(out, e.Name())); err != nil {
			return err
		}
	}
	return nil
}
