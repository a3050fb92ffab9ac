package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/home"
	"swath/results"
	"swath/sweeps"
)

// tagOptions are the flags of `swath tag`.
type tagOptions struct {
	remove   bool
	note     string
	where    string
	hasWhere bool // --where was given
	hasNote  bool // --note was given
}

func (a *commands) tagCommand() *cobra.Command {
	var opt tagOptions
	cmd := &cobra.Command{
		Use:   "tag TRIAL... [TAG...]",
		Short: "Tag trials, or note something about them",
		Long: `Tag gives trials tags and a note, for people: the trials and their results stay as they are. TRIAL is
SWEEP/INDEX; several trials must be of one sweep. With --where, name the sweep: then all its trials
that match are tagged. A tag is a word; the tag star is the star of the
dashboard. results finds the trials with --where '"paper" in tags' and --where 'note contains "x"'.`,
		Example: `  swath tag vit-heads/3 vit-heads/7 keep paper
  swath tag vit-heads/3 paper --remove
  swath tag vit-heads --where 'test_accuracy > 0.9' good
  swath tag vit-heads/3 --note "the loss jumps at step 400"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.hasWhere = cmd.Flags().Changed("where")
			opt.hasNote = cmd.Flags().Changed("note")
			return a.tag(cmd.Context(), args, opt)
		},
	}
	a.AddYesFlag(cmd.Flags())
	cmd.Flags().BoolVar(&opt.remove, "remove", false, "take the tags away")
	cmd.Flags().StringVar(&opt.where, "where", "", "tag all trials of the sweep that satisfy this expression")
	cmd.Flags().StringVar(&opt.note, "note", "", "a text that replaces the note of the trials; an empty text removes it")
	return cmd
}

// tag changes the tags and the note of the selected trials.
func (a *commands) tag(ctx context.Context, args []string, opt tagOptions) error {
	words := slices.IndexFunc(args, func(arg string) bool { return !strings.Contains(arg, "/") })
	if words < 0 {
		words = len(args)
	}
	var sweep string
	var indices []int64
	var err error
	switch {
	case opt.hasWhere && (words > 0 || len(args) == 0):
		return errors.New("tag: with --where, name the sweep and then the tags, as in: swath tag vit-heads --where 'loss < 1' good")
	case opt.hasWhere:
		sweep, words = args[0], 1
	case words == 0:
		return errors.New("tag: name trials as SWEEP/INDEX, and then their tags, as in: swath tag vit-heads/3 paper")
	default:
		sweep, indices, err = a.namedTrials(ctx, "tag", args[:words])
	}
	if err != nil {
		return err
	}
	cl, err := a.Config.Connect(ctx, home.ToTidy)
	if err != nil {
		return err
	}
	defer cl.Close()
	if indices == nil {
		if indices, err = a.matching(ctx, cl, sweep, opt.where, func(results.Row) bool { return true }); err != nil {
			return err
		}
		if len(indices) == 0 {
			return fmt.Errorf("%w: no trial of %s matches --where '%s', so none was tagged", sweeps.ErrNotFound, sweep, opt.where)
		}
	}
	m := sweeps.AnnotationChange{Sweep: sweeps.SweepID(sweep), Indices: indices, Add: args[words:]}
	if opt.remove {
		m.Add, m.Remove = nil, m.Add
	}
	if opt.hasNote {
		m.Note = &opt.note
	}
	if err := m.Check(); err != nil {
		return fmt.Errorf("tag: %w", err)
	}
	if err := cl.Annotate(ctx, m); err != nil {
		return err
	}
	fmt.Fprintf(a.Stdout, "%s: %s\n", sweep, m)
	return nil
}
