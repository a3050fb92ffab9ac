package resultcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/query"
	"swath/internal/shell"
	"swath/proto/wire"
	"swath/results"
	"swath/results/analysis"
	"swath/results/claims"
	"swath/results/figures"
	"swath/results/plot"
	"swath/results/report"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// reportOptions are the flags of `swath report`.
type reportOptions struct {
	out    string
	where  string
	images string
	claims string
}

func (a *commands) reportCommand() *cobra.Command {
	var opt reportOptions
	cmd := &cobra.Command{
		Use:   "report SWEEP... -o FILE",
		Short: "Write an HTML or Markdown report",
		Long: `Write a report on one or more sweeps: the question (the first line of the sweep file's comment), the summary, a
table, figures, images that trials saved, failures and the method. An .html report is one self-contained file.
An .md report has its figures in a directory beside it.

The report also checks each claim in the sweep file against the results: supported, not supported or undecided.`,
		Example: `  swath report vit-patch-size -o report.html
  swath report vit-patch-size vit-heads -o report.md`,
		Args: app.SweepArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.writeReport(cmd.Context(), args, opt)
		},
	}
	f := cmd.Flags()
	f.StringVarP(&opt.out, "out", "o", "", "output `file`, ending in .html or .md")
	f.StringVar(&opt.where, "where", "", "include only the trials that match this `filter`")
	f.StringVar(&opt.images, "images", "*", "comma-separated names or `patterns` of the images to include, or none")
	f.StringVar(&opt.claims, "claims", "", "check the claims of this sweep `file` or @NAME instead of the sweep's own")
	a.AddJSONFlag(f, "print the path of the report as a JSON object")
	return cmd
}

func (a *commands) writeReport(ctx context.Context, names []string, opt reportOptions) error {
	ext := strings.ToLower(filepath.Ext(opt.out))
	if !slices.Contains([]string{".html", ".htm", ".md"}, ext) {
		return fmt.Errorf("the report needs an output file that ends in .html or .md\nhint: run `swath report %s -o report.html`", strings.Join(names, " "))
	}
	ctx = wire.WithoutSecrets(ctx)
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	var list []report.Sweep
	var set query.SweepSet
	for _, name := range names {
		s, err := a.collectReportData(ctx, cl, name, opt.where, app.SplitList(opt.images))
		if err != nil {
			return err
		}
		if slices.ContainsFunc(list, func(other report.Sweep) bool { return other.ID == s.ID }) {
			continue
		}
		claimed := s.File
		if opt.claims != "" {
			if claimed, err = a.readClaimsFile(opt.claims, &s); err != nil {
				return err
			}
		}
		if opt.where == "" {
			s.Claims = claims.FromSweepFile(claimed)
		} else { // the filter may exclude values on purpose
			s.Claims = claimed.Claims
		}
		if err := a.addClaimedMetrics(ctx, cl, &s); err != nil {
			return err
		}
		list = append(list, s)
		set.Sweeps, set.Files = append(set.Sweeps, s.SweepStatus), append(set.Files, s.File)
	}
	var pairs *analysis.Pairs
	if len(list) == 2 && opt.where == "" {
		if _, pairs, err = pairTrials(ctx, cl, &set); err != nil {
			return err
		}
	}
	d, err := report.New(list, pairs, console.Now())
	if err != nil {
		return err
	}
	if ext == ".md" {
		return a.writeMarkdown(d, opt.out)
	}
	var b bytes.Buffer
	if err := d.HTML(&b); err != nil {
		return err
	}
	if err := os.WriteFile(opt.out, b.Bytes(), 0o644); err != nil { //nolint:gosec // a report is for others to read
		return fmt.Errorf("%s: cannot write the report: %w", opt.out, console.WithoutPath(err))
	}
	a.Note("%s: the report, %s", opt.out, console.ByteSize(int64(b.Len())))
	return a.printIfJSON(writtenFileJSON{Path: opt.out})
}

// collectReportData collects the data of a sweep for a report.
func (a *commands) collectReportData(ctx context.Context, cl *home.Client, name, where string, images []string) (s report.Sweep, err error) {
	st, found, err := a.query.Query(ctx, cl, name, results.Question{Where: where, Sort: "index"}, "", "")
	if err != nil {
		return s, err
	}
	a.query.PrintHints(found.Hints)
	file, err := spec.ParseSweep(st.Sweep)
	if err != nil {
		return s, err
	}
	if where != "" && len(found.Rows) == 0 {
		return s, fmt.Errorf("%w: no trial of %s matches --where '%s'", sweeps.ErrNotFound, st.Name, tabular.Clean(where))
	}
	s = report.Sweep{SweepStatus: st, File: file, Rows: found.Rows, Where: where}
	if s.Files, err = matchingArtifacts(ctx, cl, st, found.Rows, images); err != nil {
		return s, err
	}
	s.Records, s.ReadSelectedStep = trialRecordReader(ctx, cl, st), query.SelectedStepReader(ctx, cl, st.ID)
	if s.Catalog, err = cl.Catalog(ctx, st.ID); err != nil {
		return s, err
	}
	if best, err := cl.FindTrials(ctx, string(st.ID)+"/"+sweeps.BestTrial); err == nil && where == "" {
		s.Model = progress.DescribeModel(ctx, cl, st, file, best[0], shell.Quote(st.Name+"/"+sweeps.BestTrial))
	}
	s.ResourceUsage = func(trials []int64) ([]sweeps.ResourceUsage, error) {
		points := map[int64][]sweeps.Point{}
		err := cl.Curves(ctx, string(st.ID), sweeps.UsagePrefix, trials, 0, func(p wire.SeriesPiece) bool {
			points[p.Index] = append(points[p.Index], p.Points...)
			return true
		})
		if errors.Is(err, sweeps.ErrNotFound) {
			return nil, nil // nothing was measured
		}
		var used []sweeps.ResourceUsage
		for _, list := range points {
			used = append(used, sweeps.SummarizeUsage(list))
		}
		return used, err
	}
	s.Points = func(metric string) func([]*results.Row) (map[int64][]plot.Point, error) {
		read := a.curveReader(ctx, cl, st, metric)
		return func(trials []*results.Row) (map[int64][]plot.Point, error) {
			if !slices.ContainsFunc(trials, func(r *results.Row) bool { _, has := r.Metrics[metric]; return has }) {
				return nil, nil // the report chose the metric, so this is no misspelled name
			}
			return read(trials)
		}
	}
	s.Open = artifactReader(ctx, cl)
	return s, nil
}

// addClaimedMetrics adds the metrics that claims name to the rows, which have only those that the sweep file lists.
func (a *commands) addClaimedMetrics(ctx context.Context, cl *home.Client, s *report.Sweep) error {
	for _, claim := range s.Claims {
		for _, m := range claim.Metrics {
			if slices.ContainsFunc(s.Rows, func(r results.Row) bool { _, has := r.Metrics[m.Metric]; return has }) {
				continue
			}
			found, err := a.query.QueryWithStatus(ctx, cl, s.SweepStatus, results.Question{Where: s.Where, Sort: "index"}, "", m.Metric)
			if errors.Is(err, sweeps.ErrInvalid) {
				continue // no trial has it, which the verdict says
			}
			if err != nil {
				return err
			}
			byIndex := map[int64]map[string]float64{}
			for _, r := range found.Rows {
				byIndex[r.Index] = r.Metrics
			}
			for _, r := range s.Rows {
				if value, has := byIndex[r.Index][m.Metric]; has && r.Metrics != nil {
					r.Metrics[m.Metric] = value
				}
			}
		}
	}
	return nil
}

// trialRecordReader returns a function that asks for the whole records of trials.
func trialRecordReader(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus) func([]int64) ([]*sweeps.Trial, error) {
	return func(indices []int64) ([]*sweeps.Trial, error) {
		names := make([]string, len(indices))
		for i, index := range indices {
			names[i] = fmt.Sprintf("%s/%d", st.ID, index)
		}
		return cl.FindTrials(ctx, names...)
	}
}

// matchingArtifacts lists the artifacts of the trials whose names match one of the patterns.
func matchingArtifacts(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, rows []results.Row, patterns []string) (list []figures.File, err error) {
	artifacts, err := cl.Artifacts(ctx, string(st.ID), "")
	if err != nil {
		return nil, err
	}
	wanted := map[int64]bool{}
	for i := range rows {
		wanted[rows[i].Index] = true
	}
	for _, x := range artifacts {
		if wanted[x.Index] && !x.IsReplaced() && slices.ContainsFunc(patterns, func(pattern string) bool { return matchesArtifactName(x.Name, pattern) }) {
			list = append(list, figures.File{Index: x.Index, Artifact: x.Artifact})
		}
	}
	return list, nil
}

func artifactReader(ctx context.Context, cl *home.Client) func(figures.File) ([]byte, error) {
	return func(f figures.File) ([]byte, error) {
		var b bytes.Buffer
		if err := cl.ReadArtifact(ctx, f.Artifact, &b); err != nil {
			return nil, fmt.Errorf("read %s of trial %d: %w", f.Name, f.Index, err)
		}
		return b.Bytes(), nil
	}
}

// readClaimsFile reads the file that --claims names.
func (a *commands) readClaimsFile(name string, s *report.Sweep) (*spec.Spec, error) {
	source, err := a.files.ReadSource(name)
	if err != nil {
		return nil, err
	}
	file, err := claims.Parse(source, name, s.File, s.Rows)
	if err != nil {
		return nil, err
	}
	if len(file.Claims) == 0 {
		return nil, fmt.Errorf("%w: --claims: %s has no claims", sweeps.ErrInvalid, tabular.Clean(name))
	}
	return file, nil
}

// writeMarkdown writes the images into a directory beside the report, then the report.
func (a *commands) writeMarkdown(d report.Document, out string) error {
	dir := strings.TrimSuffix(out, filepath.Ext(out)) + "-figures"
	write := func(name string, content []byte) error {
		if err := os.WriteFile(name, content, 0o644); err != nil { //nolint:gosec // a report is for others to read
			return fmt.Errorf("%s: cannot write the report: %w", name, console.WithoutPath(err))
		}
		return nil
	}
	pictures := d.Pictures()
	if len(pictures) > 0 {
		if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // likewise
			return fmt.Errorf("%s: cannot create the directory for the figures: %w", dir, console.WithoutPath(err))
		}
	}
	for _, p := range pictures {
		if err := write(filepath.Join(dir, p.File()), p.Data); err != nil {
			return err
		}
	}
	if err := write(out, d.Markdown(filepath.Base(dir))); err != nil {
		return err
	}
	switch len(pictures) {
	case 0:
		a.Note("%s: the report", out)
		dir = ""
	case 1:
		a.Note("%s: the report, with a figure in %s", out, dir)
	default:
		a.Note("%s: the report, with %d figures in %s", out, len(pictures), dir)
	}
	return a.printIfJSON(writtenFileJSON{Path: out, Figures: dir})
}
