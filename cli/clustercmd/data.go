package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/internal/retry"
	"swath/trainer/data"
	"swath/trainer/data/fetch"
)

func (a *commands) dataCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "data",
		Short: "List and download datasets for the built-in trainers",
		Example: `  swath data ls
  swath data fetch cifar10`,
		Args: app.ExactArgs(0, "a subcommand (ls or fetch)"),
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(a.dataLsCommand(), a.dataFetchCommand())
	return cmd
}

func (a *commands) dataLsCommand() *cobra.Command {
	return a.WithJSONFlag("one line per dataset", &cobra.Command{
		Use:     "ls",
		Short:   "List the datasets, and whether this machine has them",
		Example: `  swath data ls --data ~/datasets`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			list, err := data.List(a.Config.Data)
			if err != nil {
				return err
			}
			if a.JSON {
				return app.PrintJSONLines(a.App, list, func(e data.Entry) jsonObject {
					return jsonObject{
						"name": e.Name, "present": e.Present, "train": e.Train, "test": e.Test, "bytes": e.Bytes, "path": e.Path,
						"description": e.Description, "problem": e.Problem,
					}
				})
			}
			w := tabwriter.NewWriter(a.Stdout, 0, 0, 2, ' ', 0)
			fmt.Fprintln(w, "NAME\tPRESENT\tTRAIN\tTEST\tSIZE\tPATH\tDESCRIPTION")
			for _, e := range list {
				there := "no"
				if e.Present {
					there = "yes"
				}
				if e.Problem != "" {
					there = "broken: " + e.Problem
				}
				fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", e.Name, there, countOrDash(e.Train), countOrDash(e.Test), console.ByteSize(e.Bytes), cmp.Or(e.Path, "-"), e.Description)
			}
			return w.Flush()
		},
	})
}

func countOrDash(n int) string {
	if n == 0 {
		return "-"
	}
	return plural.Thousands(int64(n))
}

// dataFetchOptions are the flags of `swath data fetch`.
type dataFetchOptions struct {
	url    string
	sha256 string
}

func (a *commands) dataFetchCommand() *cobra.Command {
	var opt dataFetchOptions
	cmd := &cobra.Command{
		Use:   "fetch NAME",
		Short: "Download a public dataset into the data directory",
		Long: `Download a dataset, verify its checksum and unpack it. An interrupted download resumes.

For afhq, the dog faces of the DCGAN sweeps, it explains how to get the authors' download.`,
		Example: `  swath data fetch cifar10`,
		Args:    app.ExactArgs(1, "one dataset"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.fetchDataset(cmd.Context(), args[0], opt) },
	}
	cmd.Flags().StringVar(&opt.url, "url", "", "download from this `URL` instead of the published source")
	cmd.Flags().StringVar(&opt.sha256, "sha256", "", "expect this `CHECKSUM` instead of the published one")
	return a.WithJSONFlag("one object", cmd)
}

func (a *commands) fetchDataset(ctx context.Context, name string, opt dataFetchOptions) error {
	if strings.EqualFold(strings.TrimPrefix(name, "folder:"), data.AFHQ) {
		return a.unpackAFHQ(ctx, opt)
	}
	p := console.NewTransferProgress(a.Stderr, name)
	o := fetch.Options{URL: opt.url, SHA256: opt.sha256, Progress: p.Update, Space: fileio.DiskSpace}
	r, err := fetch.Fetch(ctx, name, a.Config.Data, o)
	for announced := false; errors.Is(err, fileio.ErrLocked) && ctx.Err() == nil; announced = true {
		if !announced {
			a.Note("another process is downloading %s; waiting for it", name)
		}
		retry.Wait(ctx, time.Second)
		r, err = fetch.Fetch(ctx, name, a.Config.Data, o)
	}
	p.End()
	if err != nil {
		if ctx.Err() != nil {
			a.Note("interrupted; run the same command to resume the download")
			return app.ErrInterrupted
		}
		return err
	}
	if r.DownloadedBytes == 0 {
		a.Note("%s is already downloaded", name)
	}
	// Opening the set unpacks it, so that no trial has to.
	if _, err := data.Open(ctx, name, a.Config.Data, data.Options{}); err != nil {
		if ctx.Err() != nil {
			return app.ErrInterrupted
		}
		a.Warn("the files were downloaded, but the trainers cannot read them: %v", err)
	}
	return a.PrintResult(jsonObject{"name": name, "path": r.Path, "bytes_downloaded": r.DownloadedBytes}, "%s", r.Path)
}

func (a *commands) unpackAFHQ(ctx context.Context, opt dataFetchOptions) error {
	if opt != (dataFetchOptions{}) {
		return errors.New("--url and --sha256 do not apply to afhq, which swath only unpacks")
	}
	if err := os.MkdirAll(a.Config.Data, 0o755); err != nil { // the user is about to save the archive there
		return fmt.Errorf("create the data directory: %w", err)
	}
	a.Note("%s", data.AFHQCredit)
	dir, err := data.UnpackAFHQ(ctx, a.Config.Data)
	if ctx.Err() != nil {
		return app.ErrInterrupted
	} else if err != nil {
		return err
	}
	return a.PrintResult(jsonObject{"name": data.AFHQ, "path": dir, "bytes_downloaded": 0}, "%s", dir)
}
