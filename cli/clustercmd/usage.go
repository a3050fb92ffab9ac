package clustercmd

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/results/apijson"
)

// usageOptions are the flags of `swath usage`.
type usageOptions struct {
	since string
}

func (a *commands) usageCommand() *cobra.Command {
	var opt usageOptions
	cmd := &cobra.Command{
		Use:   "usage",
		Short: "Show each user's resource usage and quotas",
		Long: `Show the slots and GPUs that each user's trials occupy now, and their totals for this month: ended
trials, slot hours and GPU hours. A trial counts as one slot, or as one per GPU and machine. A quota
follows its value after a slash.`,
		Example: `  swath usage
  swath usage --since 7d`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.printUserUsage(cmd.Context(), opt) },
	}
	cmd.Flags().StringVar(&opt.since, "since", "month", "`PERIOD` to total: today, month, all, a number of days such as 7d, or a start date such as 2026-12-01")
	return a.WithJSONFlag("one line per user", cmd)
}

func (a *commands) printUserUsage(ctx context.Context, opt usageOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	users, err := cl.UserUsage(ctx, opt.since)
	if err != nil {
		return err
	}
	if a.JSON {
		return app.PrintJSONLines(a.App, users, apijson.FromUserUsage)
	}
	if len(users) == 0 {
		a.Note("no trials ran in this period")
		return nil
	}
	var rows [][]string
	for _, x := range users {
		hours := fmt.Sprintf("%.1f", x.DailyUsage.GPUs.Hours())
		if x.Quota.GPUHours > 0 && (opt.since == "month" || opt.since == "") {
			hours += fmt.Sprintf("/%.6g", x.Quota.GPUHours)
		}
		rows = append(rows, app.Cells(cmp.Or(x.By, "-"), formatAmountAndLimit(float64(x.SlotsNow), float64(x.Quota.Slots)), formatAmountAndLimit(x.GPUsNow, x.Quota.GPUs),
			x.Trials, fmt.Sprintf("%.1f", x.Slots.Hours()), hours))
	}
	return a.PrintTable([]string{"NAME", "SLOTS", "GPUS", "TRIALS", "SLOT HOURS", "GPU HOURS"}, rows)
}

// formatAmountAndLimit prints an amount, and its limit if there is one.
func formatAmountAndLimit(amount, limit float64) string {
	text := fmt.Sprintf("%.4g", amount)
	if limit > 0 {
		text += fmt.Sprintf("/%.6g", limit)
	}
	return text
}
