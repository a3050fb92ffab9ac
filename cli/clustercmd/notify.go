package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/config"
	"swath/cli/home"
	"swath/coordinator/notify"
)

func (a *commands) notifyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "notify [CHANNEL]",
		Short: "Try a channel for news of sweeps, or list the channels",
		Long: `Notify sends a test message through a channel of this machine's settings. A sweep whose file has
notify: CHANNEL sends its news there when it ends, is paused, or has a first failed trial.`,
		Example: `  swath notify
  swath notify lab-chat
  swath notify phone --channel phone=https://ntfy.sh/my-secret-topic`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			names := slices.Sorted(maps.Keys(a.Config.Channels))
			if len(args) == 0 {
				if len(names) == 0 {
					a.Note("there is no channel: add one to the settings file swath.yaml, as in channel: {lab-chat: https://…}")
				}
				for _, name := range names {
					fmt.Fprintln(a.Stdout, name)
				}
				return nil
			}
			return a.notify(cmd.Context(), args[0], names)
		},
	}
	config.AddChannelFlag(cmd.Flags())
	return cmd
}

func (a *commands) notify(ctx context.Context, name string, known []string) error {
	channel, is := a.Config.Channels[name]
	if !is {
		if len(known) == 0 {
			return errors.New("notify: the settings have no channel: add one to the settings file swath.yaml, as in channel: {lab-chat: https://…}, or use --channel NAME=TARGET")
		}
		return fmt.Errorf("notify: the settings have no channel %s: they have %s", name, strings.Join(known, ", "))
	}
	m := notify.Message{Event: "test", By: home.UserName(), Text: "this is a test of swath\nNews of your sweeps arrive here."}
	if err := channel.Send(ctx, m); err != nil {
		return fmt.Errorf("notify: channel %s: %w", name, err)
	}
	fmt.Fprintf(a.Stdout, "sent through %s\n", name)
	return nil
}
