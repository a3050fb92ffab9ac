package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/sweeps"
)

func (a *commands) backupCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up all records of a coordinator into one file, while it runs",
		Long: `Backup writes the sweeps, trials, series, logs and checkpoints of a coordinator into one tar file,
as they were at one moment. Sweeps go on meanwhile. If no coordinator runs, it copies the home. The file
also has the copies of programs and data that came with the sweeps.
The coordinator's disk needs room for another copy of state.db and metrics.db. To use the backup,
create a home from it with swath restore.`,
		Example: `  swath backup sweeps.tar
  swath backup /mnt/nas/swath-$(date +%F).tar --coordinator 127.0.0.1:7420`,
		Args: app.ExactArgs(1, "the file to write"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.backup(cmd.Context(), args[0]) },
	}
}

func (a *commands) backup(ctx context.Context, file string) (err error) {
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s is there already: give the backup another name", sweeps.ErrConflict, file)
	}
	cl, err := a.Config.Connect(ctx, home.ToReadHome)
	if err != nil {
		return err
	}
	defer cl.Close()
	part := file + ".part"
	f, err := os.OpenFile(part, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600) // it may hold the coordinator's key
	if err != nil {
		return fmt.Errorf("%w: write the backup %s: %w", sweeps.ErrStorage, file, console.WithoutPath(err))
	}
	if err := errors.Join(cl.Backup(ctx, f), f.Sync()); err != nil {
		return errors.Join(fmt.Errorf("write the backup %s: %w", file, err), f.Close(), os.Remove(part))
	}
	info, err := f.Stat()
	if err = errors.Join(err, f.Close()); err == nil {
		err = fileio.Rename(part, file)
	}
	if err != nil {
		return fmt.Errorf("%w: write the backup %s: %w", sweeps.ErrStorage, file, err)
	}
	a.Note("%s has %s; `swath restore %s --home DIR` creates a home from it", file, bytesize.Format(info.Size()), file)
	return nil
}

// restoreOptions are the flags of `swath restore`.
type restoreOptions struct {
	sweep string
	name  string
}

func (a *commands) restoreCommand() *cobra.Command {
	var opt restoreOptions
	cmd := &cobra.Command{
		Use:   "restore BACKUP",
		Short: "Create a home from a backup, or bring one removed sweep back",
		Long: `Restore unpacks a backup into the home, which must not have sweeps yet. BACKUP is a file that swath backup
wrote, or a folder with the backups of swath coordinator --backup-to: the latest is used, unless you
name another file in the folder. A coordinator on the restored home continues the sweeps as they were at the time of the backup. If it
has the address of the old coordinator, workers reconnect and send what it lacks of their running
trials. Never run the old coordinator at the same time: it refuses to serve if it finds the restored one in
the folder of its backups, or hears of it from a worker.

With --sweep, one sweep that was removed comes back to the running coordinator, or to the home if none
runs, with its trials, series, output, artifacts and checkpoints. The coordinator reads the backup: its
own latest one that has the sweep, unless you name another. A sweep that had not ended comes back
cancelled, and starts nothing before swath resume.`,
		Example: `  swath restore sweeps.tar --home /srv/swath
  swath restore /mnt/nas/swath --home /srv/swath
  swath coordinator --home /srv/swath
  swath restore --sweep vit-heads
  swath restore sweeps.tar --sweep vit-heads --name vit-heads-old`,
		Args: func(cmd *cobra.Command, args []string) error {
			if opt.sweep != "" && len(args) == 0 {
				return nil
			}
			return app.ExactArgs(1, "one backup")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return a.restoreBackup(cmd.Context(), args, opt) },
	}
	cmd.Flags().StringVar(&opt.sweep, "sweep", "", "bring only this sweep back, which was removed: its name or id")
	cmd.Flags().StringVar(&opt.name, "name", "", "with --sweep, the sweep's new `name`, if another sweep has its name now")
	a.AddYesFlag(cmd.Flags())
	return cmd
}

// restoreBackup restores a whole home directory, or one sweep.
func (a *commands) restoreBackup(ctx context.Context, args []string, opt restoreOptions) error {
	switch {
	case opt.sweep != "":
		return a.restoreSweep(ctx, args, opt.sweep, opt.name)
	case opt.name != "":
		return fmt.Errorf("%w: --name is for one sweep: name it with --sweep", sweeps.ErrInvalid)
	}
	if err := a.restore(home.Restore, args[0]); err != nil {
		return err
	}
	a.Note("the home %s is restored: `swath coordinator --home %s` continues its sweeps", a.Config.Home, a.Config.Home)
	return nil
}

// restoreSweep brings a removed sweep back.
func (a *commands) restoreSweep(ctx context.Context, from []string, sweep, name string) error {
	path := ""
	if len(from) > 0 {
		var err error
		if path, err = filepath.Abs(from[0]); err != nil { // the coordinator works elsewhere
			return err
		}
	}
	cl, err := a.Config.Connect(ctx, home.ToTidy)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, asOf, err := cl.Restore(ctx, path, sweep, name)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.Stdout, "%s is back from the backup of %s: %s, %s trials ended\n", st.Name, asOf.Local().Format(time.DateTime), st.State, console.EndedOfTotal(st))
	if st.Reason != "" && st.Closed {
		a.Note("%s: `swath resume %s` goes on with it", st.Reason, st.Name)
	}
	return nil
}

// restore makes the home from a backup, and says which revocations the backup cannot know.
func (a *commands) restore(restore func(dir, from string) (asOf time.Time, err error), from string) error {
	asOf, err := restore(a.Config.Home, from)
	if err == nil && !asOf.IsZero() {
		a.Note("who was revoked after %s has access again: `swath token ls` lists the members, and `swath token revoke` revokes them again",
			asOf.Local().Format(time.DateTime))
	}
	return err
}
