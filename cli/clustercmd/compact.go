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
	return &cobra.Command{
		Use:   "compact",
		Short: "Shrink the home's files to the space in use",
		Long: `Compact rewrites the two database files of the home without their free space, and prints their
sizes before and after. No coordinator may run on the home meanwhile. The disk needs room for a copy
of the larger file. If compact is killed, nothing is lost.`,
		Example: `  swath compact`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    func(*cobra.Command, []string) error { return a.compact() },
	}
}

func (a *commands) compact() error {
	if !home.Exists(a.Config.Home) {
		return fmt.Errorf("%w: nothing is stored in the home %s: name another with --home", sweeps.ErrNotFound, a.Config.Home)
	}
	if home.InUse(a.Config.Home) {
		return fmt.Errorf("%w: the home %s is in use by another swath process: stop it first", sweeps.ErrConflict, a.Config.Home)
	}
	var largest int64
	for _, name := range []string{"state.db", "metrics.db"} {
		if st, err := os.Stat(filepath.Join(a.Config.Home, name)); err == nil {
			largest = max(largest, st.Size())
		}
	}
	if free, _, known := fileio.Space(a.Config.Home); known && free < largest {
		return fmt.Errorf("%w: there is no room for a copy: %s are free on the disk of %s, and the larger file has %s: free some space first",
			sweeps.ErrStorage, bytesize.Format(free), a.Config.Home, bytesize.Format(largest))
	}
	done, err := home.Compact(a.Config.Home)
	for _, c := range done {
		fmt.Fprintf(a.Stdout, "%s: %s before, %s after\n", c.File, bytesize.Format(c.Before), bytesize.Format(c.After))
	}
	if errors.Is(err, sweeps.ErrConflict) {
		return home.InUseError(a.Config.Home)
	}
	return err
}
