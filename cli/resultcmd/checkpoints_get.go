package resultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/modelstate"
	"swath/cli/progress"
	"swath/cli/sweepfile"
	"swath/internal/fileio"
	"swath/internal/sharedstore"
	"swath/internal/shell"
	"swath/proto/wire"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
	"swath/worker/bundle"
	"swath/worker/outputpaths"
	"swath/worker/upload"
)

// The kinds of errors of `swath checkpoints get`.
const (
	kindNoCheckpoint = "no-checkpoint"
	kindNotUploaded  = "checkpoint-not-uploaded"
)

// checkpointsGetOptions are the flags of `swath checkpoints get`.
type checkpointsGetOptions struct {
	out     string
	best    bool
	last    bool
	stored  bool
	anySeed bool
}

func (a *commands) checkpointsGetCommand() *cobra.Command {
	var opt checkpointsGetOptions
	cmd := &cobra.Command{
		Use:   "get TRIAL --out DIR",
		Short: "Download a trial's model",
		Long: `Download a trial's model into a new directory, under the name that the training script gave it. TRIAL is
SWEEP/INDEX, SWEEP/best, a trial ID or a prefix of one.

SWEEP/best is the best trial of the winning configuration, and SWEEP/best:dataset=mnist that of one value of a
separate parameter. If its model has been deleted, the command fetches the best stored seed of the same
configuration, with a warning.

The model is the checkpoint of the best epoch, if that has exactly the trial's result and the same files as the last
checkpoint, apart from numbers in their names, and none of them is named like best.pt. Otherwise it is the last
checkpoint. The command prints its score.`,
		Example: `  swath checkpoints get quickstart/best --out model
  swath checkpoints get 4f1c9b --last --out model`,
		Args: app.ExactArgs(1, "one trial (SWEEP/INDEX, SWEEP/best or a trial ID)"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if opt.out == "" {
				return errors.New("no output directory is specified\nhint: add --out model")
			}
			if opt.best && opt.last {
				return errors.New("--best and --last cannot be combined\nhint: without either, the command fetches the trial's model")
			}
			return a.getCheckpoint(cmd.Context(), args[0], opt)
		},
	}
	cmd.Flags().StringVar(&opt.out, "out", "", "output `directory`, which must be empty or new")
	config.AddSharedCheckpointsFlag(cmd.Flags())
	cmd.Flags().Lookup("shared-checkpoints").Usage = "read a checkpoint on shared storage from `DIR` on this machine, instead of through the coordinator"
	a.AddJSONFlag(cmd.Flags(), "print the checkpoint and its path as a JSON object")
	cmd.Flags().BoolVar(&opt.best, "best", false, "download the kept checkpoint with the best objective value, even if it lacks files of the last one")
	cmd.Flags().BoolVar(&opt.last, "last", false, "download the last checkpoint, even if an earlier one has the trial's result")
	cmd.Flags().BoolVar(&opt.stored, "stored", false, "download the last uploaded checkpoint, even if a worker has a newer one")
	cmd.Flags().BoolVar(&opt.anySeed, "any-seed", false, "if the model has been deleted, download that of the best stored seed, as for SWEEP/best")
	return cmd
}

func (a *commands) getCheckpoint(ctx context.Context, trial string, opt checkpointsGetOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	t, st, err := cl.FindTrialAndSweep(ctx, trial)
	if err != nil {
		return err
	}
	_, index, _ := strings.Cut(trial, "/")
	selector, isBest := sweeps.ParseBestTrialName(index)
	a.printModelWarnings(st, t, isBest || opt.anySeed)
	if isBest || opt.anySeed {
		if t, err = progress.FindModel(ctx, a.App, cl, t); err != nil {
			return err
		}
	}

	// A worker may have a newer checkpoint than those that were uploaded.
	key := fmt.Sprintf("%s/%d", t.Sweep, t.Index) // by index, because the best trial may change
	uploaded, err := cl.Checkpoints(ctx, "", key)
	if err != nil {
		return err
	}
	unsent, err := cl.UnsentCheckpoints(ctx, "", key)
	if err != nil {
		return err
	}
	newerUnsent := slices.IndexFunc(unsent, func(u sweeps.UnsentCheckpoint) bool {
		return u.Complete && t.HasNoNewerCheckpoint(u.Ref.Attempt, u.Step)
	})
	if newerUnsent >= 0 && !opt.stored && (!opt.best || len(uploaded) == 0) {
		return a.copyUnsentCheckpoint(ctx, t, unsent[newerUnsent], len(uploaded) > 0, opt.out)
	}

	file := &spec.Spec{} // a file that another version wrote has no known objective
	if f, err := sweepfile.ParseRecorded(st); err == nil {
		file = f.Spec
	}
	found := chooseCheckpoint(file, t, uploaded, opt)
	if isBest && selector == "" && file.GridSize(spec.Separate) != 1 {
		a.Warn("each value of a separate parameter has its own winner, and this is the one with the best value\nhint: choose one with %s/best:NAME=VALUE", st.Name)
	}
	if found == nil && opt.best && len(uploaded) > 0 && file.KeepsBestEpochs() && uploaded[0].ValueAmbiguous {
		return &app.KindError{Kind: kindNoCheckpoint, Err: fmt.Errorf("%w: no checkpoint of trial %s is known to be its best, because %s\n"+
			"hint: without --best, the command fetches the trial's last checkpoint\nhint: %s", sweeps.ErrNotFound, trial, unclearScoreReason(file), unclearScoreHint)}
	}
	if found == nil && opt.best && len(uploaded) > 0 && file.KeepsBestEpochs() {
		return &app.KindError{Kind: kindNoCheckpoint, Err: fmt.Errorf("%w: the checkpoint of the best step of trial %s is not kept\nhint: %s", sweeps.ErrNotFound, trial, progress.MissedBestHint+progress.SavedOnceHint)}
	}
	if found == nil && opt.last && len(uploaded) > 0 {
		return &app.KindError{Kind: kindNoCheckpoint, Err: fmt.Errorf("%w: the last checkpoint of trial %s is not kept\nhint: without --last, the command fetches its best one", sweeps.ErrNotFound, trial)}
	}
	if found == nil {
		artifacts, _ := cl.Artifacts(ctx, "", key) // only for the hint
		return errNoCheckpoint(trial, st, t, unsent, artifacts, len(uploaded) > 0)
	}
	if err := a.extractCheckpoint(ctx, cl, *found, opt.out); err != nil {
		return err
	}

	// Say what was fetched, and how it may differ from the model that the user expects.
	score, isOwn := progress.ModelScore(file, st.ReadFrom, found.Checkpoint)
	recorded, hasResult := describeRecordedScore(file, t, opt.out)
	if isOwn {
		score = "with " + score
	} else if hasResult { // that is surer than a pairing by time
		score = ""
	}
	if score != "" {
		score = ", " + score + ","
	}
	step := " of " + progress.CheckpointStep(file, found.Step)
	if found.ValueAmbiguous || (found.Step == 0 && score == "") { // the step is that of the objective, so it is unknown without one
		step = ""
	}
	a.Note("checkpoint%s of trial %s/%d%s is in %s", step, st.Name, t.Index, score, opt.out)
	if recorded != "" {
		a.Note("%s", recorded)
	}
	switch {
	case opt.best:
		if warning := missedBestStepWarning(file, t, found.Checkpoint); warning != "" {
			if uploaded[0].ValueAmbiguous {
				warning += "\nhint: " + unclearScoreHint
			}
			a.Warn("%s", warning)
		}
	case newerUnsent >= 0:
		a.Warn("this is an earlier checkpoint: %s", unsent[newerUnsent].Describe())
	case t.Outcome.OutputUnsent && t.State == sweeps.TrialFinished:
		a.Warn("this is an earlier checkpoint, because %s", t.Outcome.Hint.Text)
	case t.State != sweeps.TrialFinished:
		a.Warn("this is not a final model, because trial %d is %s", t.Index, t.State)
	case !found.Last && slices.ContainsFunc(uploaded, func(k wire.ListedCheckpoint) bool { return k.Last }):
		a.Note("it has the trial's best value; --last fetches the last checkpoint, to which a final test score may refer")
	case hasResult, found.ValueAmbiguous && recorded != "": // the first note has said it
	case found.ValueAmbiguous:
		a.Note("its score is unknown, because %s\nhint: %s", unclearScoreReason(file), unclearScoreHint)
	default:
		if note := progress.BestStepNote(file, t, *found, uploaded, shell.Quote(trial)); note != "" {
			a.Note("%s", note)
		}
	}
	return a.printIfJSON(fetchedCheckpoint{checkpointJSON(*found), opt.out})
}

// describeRecordedScore names the best model in a directory by the scores that frameworks record with them; empty if none has one.
// hasResult says that this score is the trial's result, which may have been printed with fewer digits.
func describeRecordedScore(file *spec.Spec, t *sweeps.Trial, dir string) (text string, hasResult bool) {
	scores := modelstate.Scores(dir, file.Objective.Name)
	if len(scores) == 0 {
		return "", false
	}
	metric, goal := scores[0].Metric, file.Objective.Goal
	if metric != file.Objective.Name {
		goal = cmp.Or(sweeps.InferGoal(metric), goal)
	}
	scores = slices.DeleteFunc(scores, func(s modelstate.Score) bool { return s.Metric != metric })
	best := slices.MinFunc(scores, func(a, b modelstate.Score) int { return cmp.Compare(goal.Cost(a.Value), goal.Cost(b.Value)) })
	text = fmt.Sprintf("%s has %s %s, according to its own state", best.Model, metric, results.FormatNumber(best.Value))
	if len(scores) > 1 {
		text += fmt.Sprintf(", and is the best of %d saved models", len(scores))
	}
	return text, math.Abs(best.Value-t.Result(file.Objective)) <= 1e-3*math.Abs(best.Value)
}

// printModelWarnings prints the warnings that may affect a trial's model. If the ranking has selected the trial, the warnings about other
// trials count too.
func (a *commands) printModelWarnings(st *sweeps.SweepStatus, t *sweeps.Trial, isRanked bool) {
	a.printBriefWarnings(st, "", func(w sweeps.Warning) bool {
		affectsRanking := w.Kind != sweeps.WarnReplacedFiles && w.Kind != sweeps.WarnUnlistedLimit
		return (isRanked && affectsRanking) || sweeps.Warnings{w}.MayAffectResultOf(t.Index)
	})
}

// unclearScoreReason says why a checkpoint has no score, and unclearScoreHint how the next ones get theirs.
func unclearScoreReason(file *spec.Spec) string {
	return fmt.Sprintf("it is unclear which value of %s belongs to which save", file.Objective.Name)
}

const unclearScoreHint = "report each checkpoint with the step of its score; if epochs take a second or more, it is enough to save right after printing it"

// chooseCheckpoint returns a trial's model, which the coordinator lists first, or the checkpoint that a flag selects; nil if it is not in the list.
func chooseCheckpoint(file *spec.Spec, t *sweeps.Trial, list []wire.ListedCheckpoint, opt checkpointsGetOptions) *wire.ListedCheckpoint {
	value, _ := t.Metrics[file.Objective.Name].Best(file.Objective.Goal)
	at := slices.IndexFunc(list, func(k wire.ListedCheckpoint) bool {
		if opt.best { // a final checkpoint is not marked as the best
			return k.Best || (k.Value == value && file.KeepsBestEpochs())
		}
		return k.Last || !opt.last
	})
	if at < 0 {
		return nil
	}
	return &list[at]
}

// extractCheckpoint unpacks a checkpoint into the directory out. It reads shared storage directly if this machine has it.
func (a *commands) extractCheckpoint(ctx context.Context, cl *home.Client, k wire.ListedCheckpoint, out string) error {
	var hiddenSecrets []string
	read := func(w io.Writer) (err error) {
		hiddenSecrets, err = cl.ReadCheckpointAsUser(ctx, k.Digest, 0, w)
		return err
	}
	var sharedErr error
	if k.Copy != nil { // it is on shared storage
		var f *sharedstore.Reader
		f, sharedErr = sharedstore.OpenCopy(a.Config.SharedCheckpoints, *k.Copy)
		if sharedErr == nil {
			defer f.Close()
			read = func(w io.Writer) error { return f.CopyTo(ctx, w, k.Copy.Size) }
		}
	}
	err := fillEmptyDirectoryViaStaging(out, func(dir string) error {
		err := bundle.Extract(read, k.Digest, dir, "")
		if len(hiddenSecrets) == 0 || !errors.Is(err, bundle.ErrOtherDigest) {
			return err
		}
		for _, note := range hiddenSecrets { // such a copy has another digest, so the coordinator has verified the original
			a.Note("%s", note)
		}
		return nil
	})
	switch damaged := errors.Is(err, bundle.ErrCorrupt); {
	case k.Copy == nil && damaged:
		return fmt.Errorf("%w\nhint: check the coordinator's disk; restore the sweep from a backup, or rerun the trial", err)
	case k.Copy == nil || err == nil:
		return err
	case errors.Is(sharedErr, sharedstore.ErrMissing) && errors.Is(err, sweeps.ErrStorage):
		err = fmt.Errorf("%w: %w", sweeps.ErrNotFound, sharedErr)
	case errors.Is(err, sweeps.ErrStorage):
		if a.Config.SharedCheckpoints != "" {
			a.Warn("cannot read the checkpoint in %s: %v", a.Config.SharedCheckpoints, sharedErr)
		}
		return fmt.Errorf("%w\nhint: start a worker that has the directory, or run this command with --shared-checkpoints DIR on a machine that has it", err)
	case !damaged && !errors.Is(err, sweeps.ErrNotFound):
		return err
	}

	// The shared file is corrupt or missing.
	return fmt.Errorf("%w\nhint: check the shared directory, which swath's backups do not include, or rerun the trial", err)
}

// copyUnsentCheckpoint fetches a checkpoint that is only on a worker, which works if the worker's home directory is on this machine.
func (a *commands) copyUnsentCheckpoint(ctx context.Context, t *sweeps.Trial, u sweeps.UnsentCheckpoint, hasEarlier bool, out string) error {
	if !upload.HasUnsent(u) {
		hint := "copy the directory from that machine, or wait until the worker has uploaded it"
		if hasEarlier {
			hint += "; --stored downloads an earlier checkpoint"
		}
		return &app.KindError{Kind: kindNotUploaded, Err: fmt.Errorf("%w: %s\nhint: %s", sweeps.ErrNotFound, u.Describe(), hint)}
	}
	if err := fillEmptyDirectoryViaStaging(out, func(dir string) error { return upload.CopyUnsent(ctx, u, dir) }); err != nil {
		return err
	}
	a.Note("checkpoint of step %d of trial %d is in %s, copied from %s", u.Step, t.Index, out, u.Path)
	if t.State != sweeps.TrialFinished {
		a.Warn("this is not a final model, because trial %d is %s", t.Index, t.State)
	}
	k := wire.ListedCheckpoint{Trial: t.ID, Last: true}
	k.Index = u.Ref.Index
	k.Attempt = u.Ref.Attempt
	k.Step = u.Step
	k.Size = u.Size
	k.SavedAt = t.Ended
	k.Value = math.NaN()
	return a.printIfJSON(fetchedCheckpoint{checkpointJSON(k), out})
}

// fetchedCheckpoint is the JSON output of `swath checkpoints get`.
type fetchedCheckpoint struct {
	jsonCheckpoint
	Path string `json:"path"`
}

// missedBestStepWarning returns a warning if a trial had a better value at a step whose checkpoint is not kept, because the next one came too soon.
// It names no interval, because that is a setting of the worker that ran the trial.
func missedBestStepWarning(file *spec.Spec, t *sweeps.Trial, k sweeps.Checkpoint) string {
	o := file.Objective
	value, step := t.Metrics[o.Name].Best(o.Goal)
	if t.Metrics[o.Name].Count == 0 || !o.Goal.Better(value, k.Value) {
		return ""
	}
	return fmt.Sprintf("this is not the best step: %s was %.6g at step %d, whose checkpoint is not kept, and %.6g at %s\n"+
		"hint: workers do not upload every checkpoint of short epochs; to upload more, pass a lower --checkpoint-every to swath run or swath worker",
		o.Name, value, step, k.Value, progress.CheckpointStep(file, k.Step)) + progress.SavedOnceHint
}

// errNoCheckpoint explains why a trial's checkpoint cannot be fetched. hasLast says that only the one for --best is missing.
func errNoCheckpoint(name string, sw *sweeps.SweepStatus, t *sweeps.Trial, unsent []sweeps.UnsentCheckpoint, artifacts []wire.ListedArtifact, hasLast bool) error {
	trial := shell.Quote(fmt.Sprintf("%s/%d", sw.Name, t.Index))
	wasDeleted := t.ResumePoint() >= 0
	kind := kindNoCheckpoint
	hint := "`swath checkpoints SWEEP` lists the kept checkpoints. A script must save its model in ${checkpoints}, or at a path under outputs; `swath artifacts get` fetches ${artifacts}"
	switch {
	case hasLast:
		hint = "without --best, the command fetches the trial's last checkpoint; best epochs are kept only if a sweep ranks by them, or has `checkpoints: {keep_best: N}`"
	case t.Outcome.OutputUnsent:
		kind, hint = kindNotUploaded, t.Outcome.Hint.Text
	case len(unsent) > 0:
		kind, hint = kindNotUploaded, unsent[0].Describe()
	case wasDeleted:
		hint = fmt.Sprintf("it was deleted to make room, by `swath clean`, or by a rule under checkpoints in the sweep file. `swath rerun %s` trains the trial again", trial)
	case slices.ContainsFunc(artifacts, wire.ListedArtifact.IsReplacedModel):
		hint = fmt.Sprintf("a rerun has moved the earlier model to replaced/ among the artifacts; `swath artifacts get %s --out DIR` fetches it", trial)
	case t.IsReused():
		hint = fmt.Sprintf("the result is reused from sweep %s, which has no model of it; `swath rerun %s` trains the trial again", t.ReusedFrom.SweepName, trial)
	case len(sw.AddedOutputs) > 0 && t.State == sweeps.TrialFinished:
		hint = "the model is " + progress.DescribeSharedModel(sw, trial)
	}
	return &app.KindError{Kind: kind, Err: fmt.Errorf("%w: no such checkpoint of trial %s is kept\nhint: %s", sweeps.ErrNotFound, name, hint)}
}

// fillEmptyDirectoryViaStaging calls fill to write files into the directory out, which must be empty or new. The files get their names in out only
// after fill has succeeded.
func fillEmptyDirectoryViaStaging(out string, fill func(dir string) error) (err error) {
	switch entries, err := os.ReadDir(out); {
	case err == nil && len(entries) > 0:
		return fmt.Errorf("the directory %s is not empty\nhint: choose another with --out", out)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("cannot read the directory %s: %w", out, console.WithoutPath(err))
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return fmt.Errorf("cannot create the directory %s: %w", out, console.WithoutPath(err))
	}
	staging, err := os.MkdirTemp(out, ".swath-checkpoint-")
	if err != nil {
		return fmt.Errorf("write to %s: %w", out, console.WithoutPath(err))
	}
	defer func() { err = errors.Join(err, fileio.RemoveTree(staging)) }()
	if err := fill(staging); err != nil {
		return err
	}
	outputpaths.MarkFetched(staging)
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
