package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/proto/wire"
	"swath/sweeps"
)

// logsOptions say which output of a trial is printed, and how.
type logsOptions struct {
	attempt     int
	machine     int
	follow, raw bool
}

func (a *commands) logsCommand() *cobra.Command {
	var opt logsOptions
	cmd := &cobra.Command{
		Use:   "logs TRIAL",
		Short: "Print a trial's output",
		Long: `Print a trial's output: its standard output on standard output, and its standard error on standard error. Escape
sequences are removed only on a terminal.

TRIAL is SWEEP/INDEX, SWEEP/best, a trial ID or a prefix of one.`,
		Example: `  swath logs quickstart/3
  swath logs 4f1c9b --follow`,
		Args: app.ExactArgs(1, "one trial (SWEEP/INDEX, SWEEP/best or a trial ID)"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.printTrialOutput(cmd.Context(), args[0], opt) },
	}
	cmd.Flags().IntVar(&opt.attempt, "attempt", 0, "attempt number (default the latest)")
	cmd.Flags().IntVar(&opt.machine, "machine", 0, "node of a multi-node trial, counted from 1 (default the first)")
	cmd.Flags().BoolVarP(&opt.follow, "follow", "f", false, "keep printing until the trial has ended")
	cmd.Flags().BoolVar(&opt.raw, "raw", false, "keep escape sequences, such as colors, on a terminal")
	return cmd
}

func (a *commands) printTrialOutput(ctx context.Context, trial string, opt logsOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	p := logPrinter{writers: map[string]io.Writer{wire.Stdout: a.Stdout, wire.Stderr: a.Stderr}, printedBytes: map[string]int64{}}
	if !opt.raw {
		for stream, w := range p.writers {
			_, p.writers[stream] = console.SanitizingWriter(w)
		}
	}
	err = cl.Log(ctx, trial, opt.attempt, opt.machine, opt.follow, p.print)
	for opt.follow && p.err == nil && errors.Is(err, sweeps.ErrUnavailable) && p.attempt > 0 {
		sweep, _, named := strings.Cut(trial, "/")
		if !named {
			break // an id does not say for which sweep to wait
		}
		reconnected, lost := a.progress.Reconnect(ctx, cl, sweep, err, a.Note)
		if lost != nil {
			err = lost
			break
		}
		defer reconnected.Close() // one more client for each restart of the coordinator
		cl = reconnected
		err = cl.Log(ctx, trial, p.attempt, opt.machine, true, p.skipAlreadyPrinted())
	}
	switch {
	case err != nil:
		return err
	case p.err != nil:
		return fmt.Errorf("print the output: %w", p.err)
	case len(p.printedBytes) == 0:
		a.Note("trial %s printed nothing", trial)
	}
	return nil
}

// logPrinter prints a trial's output, each stream to its own writer.
type logPrinter struct {
	writers      map[string]io.Writer
	printedBytes map[string]int64 // bytes of each stream
	attempt      int              // whose output it is
	err          error
}

func (p *logPrinter) print(piece wire.LogPiece) (more bool) {
	p.attempt = piece.Attempt
	p.printedBytes[piece.Stream] += int64(len(piece.Data))
	_, p.err = p.writers[piece.Stream].Write(piece.Data)
	return p.err == nil
}

// skipAlreadyPrinted prints output that is read from its beginning again, but skips the part that was already printed.
func (p *logPrinter) skipAlreadyPrinted() func(wire.LogPiece) bool {
	skip := maps.Clone(p.printedBytes)
	return func(piece wire.LogPiece) bool {
		n := min(skip[piece.Stream], int64(len(piece.Data)))
		skip[piece.Stream] -= n
		piece.Data = piece.Data[n:]
		if len(piece.Data) == 0 {
			return true
		}
		return p.print(piece)
	}
}
