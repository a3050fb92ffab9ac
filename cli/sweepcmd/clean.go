package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/sweeps"
	"swath/worker"
	"swath/worker/upload"
)

func (a *commands) cleanCommand() *cobra.Command {
	var what sweeps.CleanRequest
	cmd := &cobra.Command{
		Use:   "clean SWEEP... --checkpoints | --artifacts",
		Short: "Free disk space: delete checkpoints or artifacts, and keep the results",
		Long: `Delete the checkpoints or artifacts of sweeps that have ended, including the best model, from the coordinator
and the workers. Trials, curves and logs stay. The command asks for confirmation.

A pattern skips the sweeps that have not ended. If you name an interrupted sweep without a pattern, it is
cancelled. Checkpoints that another sweep needs stay. Offline workers delete their files later.`,
		Example: `  swath clean quickstart --checkpoints
  swath clean 'vit-*' --checkpoints --artifacts --dry-run`,
	}
	runOnSelection(cmd, func(ctx context.Context, selected *selection) error {
		if !what.Checkpoints && !what.Artifacts {
			return errors.New("specify what to delete\nhint: add --checkpoints, --artifacts or both")
		}
		return a.clean(ctx, selected, what)
	})
	cmd.Flags().BoolVar(&what.Checkpoints, "checkpoints", false, "delete the checkpoints, including the best model")
	cmd.Flags().BoolVar(&what.Artifacts, "artifacts", false, "delete the artifacts")
	cmd.Flags().BoolVar(&what.DryRun, "dry-run", false, "show how much space would be freed, and delete nothing")
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print the freed bytes of each sweep as a line of JSON")
	return cmd
}

// jsonCleaned is what `swath clean` deletes of a sweep, for programs.
type jsonCleaned struct {
	ID          sweeps.SweepID `json:"id"`
	Name        string         `json:"name"`
	Checkpoints int64          `json:"checkpoint_bytes"`
	Artifacts   int64          `json:"artifact_bytes"`
	DryRun      bool           `json:"dry_run"`
}

func newJSONCleaned(st *sweeps.SweepStatus, size sweeps.CleanResult, request sweeps.CleanRequest) jsonCleaned {
	return jsonCleaned{st.ID, st.Name, size.Checkpoints + size.UnsentBytes, size.Artifacts, request.DryRun}
}

func (a *commands) clean(ctx context.Context, selected *selection, request sweeps.CleanRequest) error {
	cl, err := a.Config.Connect(ctx, home.ToMaintain)
	if err != nil {
		return err
	}
	defer cl.Close()
	list, skipped, err := a.selectSweeps(ctx, cl, selected, func(sw *sweeps.Sweep) bool { return sw.State.Terminal() })
	for _, st := range skipped {
		a.Note("note: skipping %s, which has not ended", st.Name)
	}
	if err != nil || len(list) == 0 {
		return err
	}
	interrupted, err := interruptedSweeps(cl, list, selected.names)
	if err != nil {
		return err
	}
	preview := request
	preview.DryRun = true
	var sizes []sweeps.CleanResult
	var total sweeps.CleanResult
	var losses []string
	for _, st := range list { // all are checked before anything is deleted
		size, err := cl.Clean(app.WithoutConfirmation(ctx), string(st.ID), preview)
		if err != nil {
			return err
		}
		sizes = append(sizes, size)
		total.Checkpoints += size.Checkpoints + size.UnsentBytes
		total.Artifacts += size.Artifacts
		losses = append(losses, describeCleaned(request, size))
		if !st.State.Terminal() {
			a.Warn("%s is interrupted; cleaning cancels it, and includes the files of its unfinished trials", st.Name)
		}
		if len(size.ReusedBy) > 0 {
			a.Warn("the files of %s are also those of the results that %s reused", st.Name, strings.Join(size.ReusedBy, ", "))
		}
	}
	if request.DryRun {
		return a.printDryRun(cl, list, sizes, request)
	}
	question := fmt.Sprintf("delete %s of %s permanently?", describeCleaned(request, total), describeSweeps(cl, list))
	if err := a.ConfirmSweeps(list, "TO DELETE", losses, question, "nothing was deleted"); err != nil {
		return err
	}
	if err := a.cancelInterrupted(ctx, cl, interrupted); err != nil {
		return err
	}
	for _, st := range list {
		if err := a.cleanSweep(ctx, cl, st, request); err != nil {
			return err
		}
	}
	return nil
}

// printDryRun prints what clean would delete of each sweep. The text omits sweeps with nothing to delete, and ends with the total.
func (a *commands) printDryRun(cl *home.Client, list []*sweeps.SweepStatus, sizes []sweeps.CleanResult, request sweeps.CleanRequest) error {
	var total int64
	for i, st := range list {
		cleaned := newJSONCleaned(st, sizes[i], request)
		freed := cleaned.Checkpoints + cleaned.Artifacts
		total += freed
		if a.JSON {
			if err := a.PrintJSON(cleaned); err != nil {
				return err
			}
		} else if freed > 0 {
			fmt.Fprintf(a.Stdout, "%s%s: would delete %s\n", st.Name, app.OtherOwnerSuffix(cl, st), describeCleaned(request, sizes[i]))
		}
	}
	if !a.JSON {
		fmt.Fprintf(a.Stdout, "total: %s\n", bytesize.Format(total))
	}
	return nil
}

func (a *commands) cleanSweep(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, request sweeps.CleanRequest) error {
	size, err := cl.Clean(ctx, string(st.ID), request)
	if err != nil {
		return err
	}
	if err := a.deleteLocalWorkerFiles(st.ID, request); err != nil {
		return fmt.Errorf("delete the workers' copies of the files of %s in %s: %w", st.Name, a.Config.Home, err)
	}
	if size.UnsentBytes > 0 {
		a.Note("%s of these checkpoints were only on workers; a worker that is offline deletes them when it next connects", console.ByteSize(size.UnsentBytes))
	}
	if a.JSON {
		return a.PrintJSON(newJSONCleaned(st, size, request))
	}
	fmt.Fprintf(a.Stdout, "%s: deleted %s\n", st.Name, describeCleaned(request, size))
	return nil
}

func describeCleaned(what sweeps.CleanRequest, size sweeps.CleanResult) string {
	var parts []string
	if what.Checkpoints {
		parts = append(parts, fmt.Sprintf("the checkpoints (%s)", console.ByteSize(size.Checkpoints+size.UnsentBytes)))
	}
	if what.Artifacts {
		parts = append(parts, fmt.Sprintf("the artifacts (%s)", console.ByteSize(size.Artifacts)))
	}
	return strings.Join(parts, " and ")
}

// deleteLocalWorkerFiles deletes the files of a sweep that the workers of this home directory have kept. They would do so themselves, but after
// `swath run` none is running.
func (a *commands) deleteLocalWorkerFiles(id sweeps.SweepID, what sweeps.CleanRequest) (err error) {
	if what.Checkpoints {
		err = upload.RemoveCheckpoints(a.Config.Home, id)
	}
	if what.Artifacts {
		err = errors.Join(err, worker.RemoveArtifacts(a.Config.Home, map[sweeps.SweepID]time.Time{id: console.Now().Add(time.Hour)})) // file times may be another machine's
	}
	return err
}
