package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"swath/cli/app"
)

// release is the version that a release is built with (-ldflags "-X swath/cli.release=…").
var release string

// version is the release, else the revision that the program was built from.
func version() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "devel"
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return "devel-" + s.Value[:min(12, len(s.Value))]
		}
	}
	return "devel"
}

// versionLine identifies the program in bug reports.
func versionLine() string {
	return fmt.Sprintf("swath %s %s %s/%s", version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

func (a *invocation) versionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: `  swath version`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			if a.JSON {
				return a.PrintJSON(map[string]string{"version": version(), "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH})
			}
			_, err := fmt.Fprintln(a.Stdout, versionLine())
			return err
		},
	}
	a.AddJSONFlag(cmd.Flags(), "print JSON, one object")
	return cmd
}
