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
		Short: "Add tags or a note to trials",
		Long: `Add tags or a note to trials. Their results are unaffected. TRIAL is SWEEP/INDEX or SWEEP/best, and all trials
must belong to the same sweep. With --where, specify the sweep instead.

A tag is one word. The tag "star" is the dashboard's star. To find trials later, filter with --where '"paper" in tags'.`,
		Example: `  swath tag vit-heads/3 vit-heads/7 keep paper
  swath tag vit-heads --where 'test_accuracy > 0.9' good
  swath tag vit-heads/3 --note "the loss jumps at step 400"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			opt.hasWhere = cmd.Flags().Changed("where")
			opt.hasNote = cmd.Flags().Changed("note")
			return a.tag(cmd.Context(), args, opt)
		},
	}
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print a JSON object")
	cmd.Flags().BoolVar(&opt.remove, "remove", false, "remove the tags")
	cmd.Flags().StringVar(&opt.where, "where", "", "tag all trials of the sweep that match this `filter`")
	cmd.Flags().StringVar(&opt.note, "note", "", "replace the trials' note with this `text`; an empty string removes it")
	return cmd
}

// tag changes the tags and the note of the selected trials.
func (a *commands) tag(ctx context.Context, args []string, opt tagOptions) error {
	firstTag := slices.IndexFunc(args, func(arg string) bool { return !strings.Contains(arg, "/") })
	if firstTag < 0 {
		firstTag = len(args)
	}
	var sweep string
	var indices []int64
	var err error
	switch {
	case opt.hasWhere && (firstTag > 0 || len(args) == 0):
		return errors.New("--where needs a sweep, not trials\nhint: list the sweep and then the tags, as in: swath tag vit-heads --where 'loss < 1' good")
	case opt.hasWhere:
		sweep, firstTag = args[0], 1
	case firstTag == 0:
		return errors.New("tag needs a trial\nhint: list trials as SWEEP/INDEX and then the tags, as in: swath tag vit-heads/3 paper")
	default:
		sweep, indices, err = a.parseTrialArgs(ctx, "tag", args[:firstTag])
	}
	if err != nil {
		return err
	}
	cl, err := a.Config.Connect(ctx, home.ToMaintain)
	if err != nil {
		return err
	}
	defer cl.Close()
	if indices == nil {
		if indices, err = a.matchingTrialIndices(ctx, cl, sweep, opt.where, func(results.Row) bool { return true }); err != nil {
			return err
		}
		if len(indices) == 0 {
			return fmt.Errorf("%w: no trial of %s matches --where '%s', so none was tagged", sweeps.ErrNotFound, sweep, opt.where)
		}
	}
	change := sweeps.AnnotationChange{Sweep: sweeps.SweepID(sweep), Indices: indices, Add: args[firstTag:]}
	if opt.remove {
		change.Add, change.Remove = nil, change.Add
	}
	if opt.hasNote {
		change.Note = &opt.note
	}
	if err := change.Check(); err != nil {
		return fmt.Errorf("tag: %w", err)
	}
	if err := cl.Annotate(ctx, change); err != nil {
		return err
	}
	return a.printResult(struct {
		Sweep   string   `json:"sweep"`
		Trials  []int64  `json:"trials"`
		Added   []string `json:"added,omitempty"`
		Removed []string `json:"removed,omitempty"`
		Note    *string  `json:"note,omitempty"`
	}{sweep, indices, change.Add, change.Remove, change.Note}, "%s: %s", sweep, change)
}
