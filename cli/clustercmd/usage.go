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
	since  string
	asJSON bool
}

func (a *commands) usageCommand() *cobra.Command {
	var opt usageOptions
	cmd := &cobra.Command{
		Use:   "usage",
		Short: "Show what each person uses of the workers, and the limits",
		Long: `Usage shows the slots and GPUs of each person's running trials, and what the person's trials used this
month: how many ended, the slot hours and the GPU hours. A trial uses one slot, or one for each of its
GPUs and machines. If the settings of the coordinator limit what a person may use, the limit follows
after a slash.`,
		Example: `  swath usage
  swath usage --since 7d
  swath usage --since all --json`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.usage(cmd.Context(), opt) },
	}
	cmd.Flags().StringVar(&opt.since, "since", "month", "which days count: today, month, all, a number of days such as 7d, or a first day such as 2026-12-01")
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print JSON, one line per person")
	return cmd
}

func (a *commands) usage(ctx context.Context, opt usageOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	people, err := cl.People(ctx, opt.since)
	if err != nil {
		return err
	}
	if opt.asJSON {
		return app.PrintJSONLines(a.App, people, apijson.FromPerson)
	}
	if len(people) == 0 {
		a.Note("nobody used a worker in this time")
		return nil
	}
	var rows [][]string
	for _, x := range people {
		hours := fmt.Sprintf("%.1f", x.PersonDay.GPUs.Hours())
		if x.Quota.GPUHours > 0 && (opt.since == "month" || opt.since == "") {
			hours += fmt.Sprintf("/%.6g", x.Quota.GPUHours)
		}
		rows = append(rows, app.Cells(cmp.Or(x.By, "-"), of(float64(x.SlotsNow), float64(x.Quota.Slots)), of(x.GPUsNow, x.Quota.GPUs),
			x.Trials, fmt.Sprintf("%.1f", x.Slots.Hours()), hours))
	}
	return a.PrintTable([]string{"NAME", "SLOTS", "GPUS", "TRIALS", "SLOT HOURS", "GPU HOURS"}, rows)
}

// of prints an amount, and its limit if there is one.
func of(amount, limit float64) string {
	text := fmt.Sprintf("%.4g", amount)
	if limit > 0 {
		text += fmt.Sprintf("/%.6g", limit)
	}
	return text
}
