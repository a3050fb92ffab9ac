package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/home"
	"swath/coordinator/notify"
)

func (a *commands) notifyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "notify [CHANNEL]",
		Short: "List notification channels, or send a test notification",
		Long: `Send a test notification through a channel that is configured on this machine, or list the channels. A
sweep whose file has notify: CHANNEL sends a notification when it ends, when it is paused, when it
waits after crashes, and when its first trial fails.`,
		Example: `  swath notify
  swath notify lab-chat
  swath notify phone --channel phone=https://ntfy.sh/my-secret-topic`,
		Args: app.OptionalArg("at most one channel"),
		RunE: func(cmd *cobra.Command, args []string) error {
			names := slices.Sorted(maps.Keys(a.Config.Channels))
			if len(args) == 0 {
				if len(names) == 0 {
					a.Note("no notification channel is configured\nhint: add one to the config file swath.yaml, as in channel: {lab-chat: https://…}")
				}
				for _, name := range names {
					if err := a.PrintResult(jsonObject{"channel": name}, "%s", name); err != nil {
						return err
					}
				}
				return nil
			}
			return a.sendTestNotification(cmd.Context(), args[0], names)
		},
	}
	config.AddChannelFlag(cmd.Flags())
	return a.WithJSONFlag("one line per channel", cmd)
}

func (a *commands) sendTestNotification(ctx context.Context, name string, known []string) error {
	channel, ok := a.Config.Channels[name]
	if !ok {
		if len(known) == 0 {
			return errors.New("no notification channel is configured\nhint: add one to the config file swath.yaml, as in channel: {lab-chat: https://…}, or use --channel NAME=TARGET")
		}
		return fmt.Errorf("there is no channel %q\nhint: the configured channels are %s", name, strings.Join(known, ", "))
	}
	m := notify.Message{Event: "test", By: home.UserName(), Text: "this is a test of swath\nNotifications about your sweeps will arrive here."}
	if err := channel.Send(ctx, m); err != nil {
		return fmt.Errorf("cannot send through channel %s: %w", name, err)
	}
	return a.PrintResult(jsonObject{"channel": name, "sent": true}, "sent through %s", name)
}
