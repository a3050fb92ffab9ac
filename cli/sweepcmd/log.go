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
	limit  int
	asJSON bool
}

func (a *commands) logCommand() *cobra.Command {
	var opt logOptions
	cmd := &cobra.Command{
		Use:   "log [SWEEP]",
		Short: "Show who did what to a sweep, or to anything",
		Long: `Log shows what people did, the latest act first: they submitted, edited, paused, resumed, cancelled, reran
or removed sweeps, stopped trials, drained workers, and created or revoked tokens. The coordinator keeps
the latest 20,000 acts, also those on sweeps that were removed. What a trial printed is in swath logs.`,
		Example: `  swath log
  swath log quickstart`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			sweep := ""
			if len(args) > 0 {
				sweep = args[0]
			}
			if strings.Contains(sweep, "/") {
				return fmt.Errorf("%s is a trial, and swath log shows what people did to a sweep: see `swath logs %s` for what the trial printed", sweep, sweep)
			}
			return a.log(cmd.Context(), sweep, opt)
		},
	}
	cmd.Flags().IntVar(&opt.limit, "limit", 50, "how many acts to show; 0 for all")
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print JSON, one line per act")
	return cmd
}

func (a *commands) log(ctx context.Context, sweep string, opt logOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	acts, err := cl.AuditLog(ctx, sweep, opt.limit)
	if err != nil {
		return err
	}
	if opt.asJSON {
		return app.PrintJSONLines(a.App, acts, apijson.FromAuditEntry)
	}
	if len(acts) == 0 {
		a.Note("no acts are recorded")
		return nil
	}
	var rows [][]string
	for _, x := range acts {
		rows = append(rows, app.Cells(x.At.Local().Format(time.DateTime), cmp.Or(x.By, "-"), x.Verb, x.Of, x.Detail))
	}
	return a.PrintTable([]string{"TIME", "BY", "ACT", "OF", "DETAILS"}, rows)
}

// lastAct describes the latest act on a sweep; empty if there is none.
func lastAct(ctx context.Context, cl *home.Client, id sweeps.SweepID) string {
	acts, err := cl.AuditLog(ctx, string(id), 1)
	if err != nil || len(acts) == 0 || acts[0].Verb == "submit" { // status shows who submitted the sweep, and when
		return ""
	}
	x := acts[0]
	text := fmt.Sprintf("%s by %s, %s", x.Verb, cmp.Or(x.By, "somebody unknown"), x.At.Local().Format(time.DateTime))
	if x.Detail != "" {
		text += " (" + x.Detail + ")"
	}
	return text
}
