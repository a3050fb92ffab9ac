package clustercmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/sweeps"
)

func (a *commands) compactCommand() *cobra.Command {
	return a.WithJSONFlag("one line per file", &cobra.Command{
		Use:   "compact",
		Short: "Reclaim unused space in the database files",
		Long: `Rewrite the two database files of the swath home without their free space, and print their sizes before
and after. Stop the coordinator first. The disk needs room for a copy of the larger file. Interrupting
the command loses no data.`,
		Example: `  swath compact`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    func(*cobra.Command, []string) error { return a.compactHome() },
	})
}

func (a *commands) compactHome() error {
	if login := a.Config.SSHLoginAddress(); login != "" {
		return fmt.Errorf("swath compact works only on this machine, but you are logged in to %s\nhint: run it on that host, or add --home %s", login, a.Config.Home)
	}
	if !home.Exists(a.Config.Home) {
		return fmt.Errorf("%w: nothing is stored in the home %s\nhint: choose another with --home DIR", sweeps.ErrNotFound, a.Config.Home)
	}
	if home.InUse(a.Config.Home) {
		return fmt.Errorf("%w: the home %s is in use by another swath process\nhint: stop it first", sweeps.ErrConflict, a.Config.Home)
	}
	var largest int64
	for _, name := range []string{"state.db", "metrics.db"} {
		if st, err := os.Stat(filepath.Join(a.Config.Home, name)); err == nil {
			largest = max(largest, st.Size())
		}
	}
	if free, _, known := fileio.DiskSpace(a.Config.Home); known && free < largest {
		return fmt.Errorf("%[1]w: there is no room for a copy: the disk of %[3]s has %[2]s free, but the larger file needs %[4]s\nhint: free some space first",
			sweeps.ErrStorage, bytesize.Format(free), a.Config.Home, bytesize.Format(largest))
	}
	done, err := home.Compact(a.Config.Home)
	for _, c := range done {
		err = errors.Join(err, a.PrintResult(jsonObject{"file": c.File, "bytes_before": c.SizeBefore, "bytes_after": c.SizeAfter},
			"%s: %s before, %s after", c.File, bytesize.Format(c.SizeBefore), bytesize.Format(c.SizeAfter)))
	}
	if errors.Is(err, sweeps.ErrConflict) {
		return home.InUseError(a.Config.Home)
	}
	return err
}
