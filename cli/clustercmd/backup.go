package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/results/apijson"
	"swath/sweeps"
)

func (a *commands) backupCommand() *cobra.Command {
	return a.WithJSONFlag("one object", &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up all sweeps to one file, even while they are running",
		Long: `Write a consistent snapshot of all sweeps to one tar file: trials, metrics, logs, checkpoints, and the code and
data that were submitted. Sweeps keep running. Checkpoints on shared storage (--shared-checkpoints) are not
included.

The coordinator's disk needs room for a copy of state.db and metrics.db. See also swath restore.`,
		Example: `  swath backup sweeps.tar`,
		Args:    app.ExactArgs(1, "the file to write"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.writeBackup(cmd.Context(), args[0]) },
	})
}

func (a *commands) writeBackup(ctx context.Context, file string) (err error) {
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s already exists\nhint: choose another file name", sweeps.ErrConflict, file)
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
		err = fileio.RenameDurably(part, file)
	}
	if err != nil {
		return fmt.Errorf("%w: write the backup %s: %w", sweeps.ErrStorage, file, err)
	}
	if cl.OverSSH() {
		a.Note("the backup has the sweeps at %s. For those on this machine, add --home %s", cl.Addr, a.Config.Home)
	} else if login := a.Config.TokenLoginAddress(); login != "" && login != cl.Addr && a.ConnFlags == "" && a.Config.Coordinator == "" {
		a.Note("the backup has the sweeps of the home %s. For the coordinator of the last login, add --coordinator %s", a.Config.Home, login)
	}
	a.Note("wrote %s (%s)\nhint: to restore it, run `swath restore %s --home DIR`", file, bytesize.Format(info.Size()), shell.Quote(file))
	a.warnOfSharedCheckpoints(home.CountSharedCheckpoints(file), "back up the directory of --shared-checkpoints separately")
	if a.JSON {
		return a.PrintJSON(jsonObject{"file": file, "bytes": info.Size()})
	}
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
		Short: "Restore a swath home, or one removed sweep, from a backup",
		Long: `Unpack a backup into a swath home that has no sweeps yet. BACKUP is a file from swath backup, or the
directory of swath coordinator --backup-to. From a directory, the latest backup is used unless you
specify one of its files.

A coordinator on the restored home resumes the sweeps as of the backup. If it has the old coordinator's address,
workers reconnect and resend the missing data of their running trials. Do not run the old coordinator at the
same time.

With --sweep, restore one removed sweep with its trials, metrics, logs, artifacts and checkpoints. The
coordinator uses its latest backup that contains the sweep, unless you specify BACKUP. An unfinished
sweep is restored as cancelled; continue it with swath resume.

Checkpoints on shared storage are used if they still exist.`,
		Example: `  swath restore sweeps.tar --home /srv/swath
  swath coordinator --home /srv/swath
  swath restore --sweep vit-heads`,
		Args: func(cmd *cobra.Command, args []string) error {
			if opt.sweep != "" && len(args) == 0 {
				return nil
			}
			return app.ExactArgs(1, "one backup")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return a.restoreBackup(cmd.Context(), args, opt) },
	}
	cmd.Flags().StringVar(&opt.sweep, "sweep", "", "restore only this removed `SWEEP`, by name or ID")
	cmd.Flags().StringVar(&opt.name, "name", "", "with --sweep, a new `NAME` for the sweep, if its old name is taken")
	a.AddYesFlag(cmd.Flags())
	return a.WithJSONFlag("one object", cmd)
}

// restoreBackup restores a whole home directory, or one sweep.
func (a *commands) restoreBackup(ctx context.Context, args []string, opt restoreOptions) error {
	switch {
	case opt.sweep != "":
		return a.restoreSweep(ctx, args, opt.sweep, opt.name)
	case opt.name != "":
		return fmt.Errorf("%w: --name requires --sweep", sweeps.ErrInvalid)
	}
	if err := a.restoreHome(home.Restore, args[0]); err != nil {
		return err
	}
	a.Note("restored the home %s\nhint: to resume its sweeps, run `swath coordinator --home %s`", a.Config.Home, shell.Quote(a.Config.Home))
	if a.JSON {
		return a.PrintJSON(jsonObject{"home": a.Config.Home})
	}
	return nil
}

// restoreSweep restores a removed sweep.
func (a *commands) restoreSweep(ctx context.Context, from []string, sweep, name string) error {
	path := ""
	if len(from) > 0 {
		var err error
		if path, err = filepath.Abs(from[0]); err != nil { // the coordinator works elsewhere
			return err
		}
	}
	cl, err := a.Config.Connect(ctx, home.ToMaintain)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, asOf, err := cl.Restore(ctx, path, sweep, name)
	if _, statErr := os.Stat(path); err != nil && statErr == nil && cl.OverSSH() {
		return fmt.Errorf("%w\nhint: the coordinator reads the backup, so copy it to that machine and pass its absolute path there", err)
	}
	if err != nil {
		return err
	}
	a.warnOfUnrestoredCheckpoints(ctx, cl, st.Name)
	err = a.PrintResult(jsonObject{"sweep": apijson.FromSweep(st), "backup_time": asOf},
		"restored %s from the backup of %s: %s, %s trials ended", st.Name, asOf.Local().Format(time.DateTime), st.State, console.EndedOfTotal(st))
	if st.Reason != "" && st.Closed {
		a.Note("%s\nhint: to continue the sweep, run `swath resume %s`", st.Reason, st.Name)
	}
	return err
}

// restoreHome creates the home from a backup.
func (a *commands) restoreHome(restore func(dir, from string) (asOf time.Time, err error), from string) error {
	asOf, err := restore(a.Config.Home, from)
	if err != nil {
		return err
	}
	a.warnOfSharedCheckpoints(home.CountSharedCheckpoints(from), "with the same --shared-checkpoints, the restored home reads those that still exist, but never deletes them")
	if asOf.IsZero() {
		return nil
	}
	return a.listAdmittedClients(asOf)
}

// listAdmittedClients says who has access to a restored home, because the backup lacks later revocations.
func (a *commands) listAdmittedClients(asOf time.Time) error {
	authority, err := home.OpenAuthority(a.Config.Home) // it drops what has expired
	if err != nil {
		return err
	}
	tokens, members := authority.List()
	var admitted []string
	for _, m := range members {
		if m.RevokedAt.IsZero() && m.Role != sweeps.RoleOwner {
			admitted = append(admitted, fmt.Sprintf("%s %s", m.Role, m.Name))
		}
	}
	for _, t := range tokens {
		if !t.IsUsedUp() {
			admitted = append(admitted, fmt.Sprintf("token %s for %s", t.ID, roleWithArticle(t.Role)))
		}
	}
	slices.Sort(admitted)
	admitted = append(slices.Compact(admitted), "clients that joined after the backup") // their certificates are enough
	a.Warn("the restored home admits these clients, even if they were revoked after %s: %s\nhint: when the coordinator is running, check `swath token ls`, and revoke them again",
		asOf.Local().Format(time.DateTime), strings.Join(admitted, ", "))
	return nil
}
