package sweepcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/results/apijson"
	"swath/sweeps"
)

// logOptions are the flags of `swath log`.
type logOptions struct {
	limit int
}

func (a *commands) logCommand() *cobra.Command {
	var opt logOptions
	cmd := &cobra.Command{
		Use:   "log [SWEEP]",
		Short: "Show the audit log (for trial output, use swath logs)",
		Long: `Show the audit log, newest first. It records who submitted, edited, paused, resumed, cancelled, reran or removed
sweeps, stopped trials, drained workers, and created or revoked tokens. The coordinator keeps the latest 20,000
entries, including those of removed sweeps. For a trial's output, use swath logs.`,
		Example: `  swath log
  swath log quickstart`,
		Args: app.OptionalArg("at most one sweep"),
		RunE: func(cmd *cobra.Command, args []string) error {
			sweep := ""
			if len(args) > 0 {
				sweep = args[0]
			}
			if strings.Contains(sweep, "/") {
				return fmt.Errorf("%q is a trial, but the audit log is kept per sweep\nhint: for the trial's output, run `swath logs %s`", sweep, sweep)
			}
			return a.printAuditLog(cmd.Context(), sweep, opt)
		},
	}
	cmd.Flags().IntVar(&opt.limit, "limit", 50, "maximum number of entries; 0 for all")
	a.AddJSONFlag(cmd.Flags(), "print each entry as a line of JSON")
	return cmd
}

func (a *commands) printAuditLog(ctx context.Context, sweep string, opt logOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	entries, err := cl.AuditLog(ctx, sweep, opt.limit)
	if err != nil {
		return err
	}
	if a.JSON {
		return app.PrintJSONLines(a.App, entries, apijson.FromAuditEntry)
	}
	if len(entries) == 0 {
		a.Note("the audit log is empty")
		return nil
	}
	var rows [][]string
	for _, x := range entries {
		rows = append(rows, app.Cells(x.At.Local().Format(time.DateTime), cmp.Or(x.By, "-"), x.Command, x.Target, x.Detail))
	}
	return a.PrintTable([]string{"TIME", "USER", "ACTION", "TARGET", "DETAILS"}, rows)
}

// describeLastAction describes the latest audit log entry of a sweep; empty if there is none.
func describeLastAction(ctx context.Context, cl *home.Client, id sweeps.SweepID) string {
	entries, err := cl.AuditLog(ctx, string(id), 1)
	if err != nil || len(entries) == 0 || entries[0].Command == "submit" { // status shows who submitted the sweep, and when
		return ""
	}
	x := entries[0]
	text := fmt.Sprintf("%s by %s, %s", x.Command, cmp.Or(x.By, "an unknown user"), x.At.Local().Format(time.DateTime))
	if x.Detail != "" && x.Command != "extend" { // one extend command may have an entry for each new trial
		text += " (" + x.Detail + ")"
	}
	return text
}
