package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"swath/coordinator"
	"swath/internal/lazyregexp"
	"swath/internal/plural"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// Unlisted metrics and the values of config files are slower to read than a sweep's columns, so a query gets only those that it needs.

var (
	// dottedName matches a name in an expression, such as val_loss, optimizer.lr or batch-size.
	dottedName = lazyregexp.New(`[\pL_][\pL\pN_.]*(?:-\pL[\pL\pN_.]*)*`)
	// stringLiteral matches a string in an expression, but not the name in params["a-b"]. Group 1 captures that, so replacing with $1 keeps it.
	stringLiteral = lazyregexp.New(`(\w\[\s*(?:"[^"]*"|'[^']*'))|"[^"]*"|'[^']*'`)
)

// queryWithExtraColumns runs a query, and adds columns to the sources in up to two steps. The first adds the metrics that the query
// names, and whatever the request asks for. The second looks up the names that are still unknown in the config files.
func (s *sweepService) queryWithExtraColumns(ctx context.Context, r *pb.QueryTrialsRequest, q results.Question, sources []results.Source, records []*sweeps.Sweep) (*results.Selection, error) {
	extras := coordinator.Extras{AllMetrics: r.GetAllMetrics(), NamedIn: strings.Join([]string{q.Where, q.Sort, q.GroupBy, q.Agg, q.Pareto, r.GetShow()}, " ")}
	namesInQuery := dottedName().FindAllString(stringLiteral().ReplaceAllString(extras.NamedIn, "$1"), -1)
	mayReadConfig := callerOf(ctx).Role != sweeps.RoleViewer
	var hiddenConfigKeys []string // config keys that differ between the sweeps, but get no column unless they are named
	var err error
	if r.GetDifferentConfig() && mayReadConfig {
		if extras.Config, hiddenConfigKeys, err = s.c.DifferentConfigKeys(records); err != nil {
			return nil, err
		}
	}

	data := results.JointDataset(sources, time.Now())
	isAskedFor := extras.AllMetrics || extras.Config != nil
	isJoint := len(sources) > 1 // a name may be known in only some of the sweeps
	if isAskedFor || isJoint || !q.IsValidFor(data, r.GetShow()) || slices.ContainsFunc(namesInQuery, data.Fields.IsShadowable) {
		if data, err = s.addExtraColumns(ctx, data, sources, records, extras); err != nil {
			return nil, err
		}
		unknown := slices.DeleteFunc(slices.Clone(namesInQuery), data.Fields.HasColumn)
		if mayReadConfig && len(unknown) > 0 && !q.IsValidFor(data, r.GetShow()) {
			for _, word := range unknown {
				extras.Config = append(extras.Config, strings.TrimPrefix(word, sweeps.ConfigPrefix))
			}
			if data, err = s.addExtraColumns(ctx, data, sources, records, extras); err != nil {
				return nil, err
			}
		}
	}

	answer, err := selectTrials(r, q, data, isJoint)
	if err != nil {
		return nil, s.addUnlistedMetricsHint(err, records[len(records)-1])
	}
	if mayReadConfig && isJoint {
		answer.Hints = append(answer.Hints, s.unsweptParameterHints(namesInQuery, answer.Fields.Params(), sources, records)...)
	}
	hiddenConfigKeys = slices.DeleteFunc(hiddenConfigKeys, func(key string) bool { return slices.Contains(extras.Config, key) })
	if len(hiddenConfigKeys) > 0 {
		answer.Hints = append(answer.Hints, fmt.Sprintf("the config files also differ in %s; to see a string, name it in --sort, --columns or --group-by", plural.List(hiddenConfigKeys)))
	}
	return answer, nil
}

// selectTrials runs a query, and validates the columns that the request names.
func selectTrials(r *pb.QueryTrialsRequest, q results.Question, data *results.Dataset, isJoint bool) (answer *results.Selection, err error) {
	if !isJoint {
		q, err = analysis.WithParetoFrontTrials(q, data)
	}
	if err == nil {
		answer, err = data.Select(q)
	}
	if err == nil && r.GetShow() != "" && r.GetByColumn() && !q.IsGrouped() {
		_, err = results.ParseColumns(r.GetShow(), answer.Fields)
	}
	return answer, err
}

// addUnlistedMetricsHint completes the names that an error lists as known.
func (s *sweepService) addUnlistedMetricsHint(err error, sw *sweeps.Sweep) error {
	if !errors.Is(err, results.ErrUnknownName) {
		return err
	}
	if catalog, _ := s.c.MetricCatalog(sw); catalog.UnlistedMetrics() != nil { // the first error matters more
		return fmt.Errorf("%w\nhint: the script also prints %s", err, plural.List(catalog.UnlistedMetrics()))
	}
	return err
}

// unsweptParameterHints notes the named parameters that some sweeps have only in their config files, so that their trials have no value.
func (s *sweepService) unsweptParameterHints(namesInQuery, params []string, sources []results.Source, records []*sweeps.Sweep) (hints []string) {
	datasets := make([]*results.Dataset, len(sources)) // each is made when a word needs it
	for _, word := range namesInQuery {
		name := sweeps.FullName(word, params)
		if !slices.Contains(params, name) || strings.HasPrefix(name, sweeps.ConfigPrefix) {
			continue
		}
		for i, sw := range records {
			if datasets[i] == nil {
				datasets[i] = results.NewDataset(sources[i], time.Now())
			}
			if datasets[i].Fields.HasColumn(fmt.Sprintf("params[%q]", name)) {
				continue
			}
			if inConfig, _ := s.c.ColumnsWithExtras(sw, coordinator.Extras{Config: []string{name}}); inConfig != nil { // it is only a hint
				hints = append(hints, fmt.Sprintf("%s is not a parameter of all sweeps; config.%[1]s also has the values of their config files", name))
				break
			}
		}
	}
	return hints
}

// addExtraColumns adds extras to the sources, and returns their dataset. That is still data if no trial has any.
func (s *sweepService) addExtraColumns(ctx context.Context, data *results.Dataset, sources []results.Source, records []*sweeps.Sweep, extras coordinator.Extras) (*results.Dataset, error) {
	added := false
	for i, sw := range records {
		extras.Secrets = s.c.SecretsToHide(ctx, sw)
		batches, err := s.c.ColumnsWithExtras(sw, extras)
		if err != nil {
			return nil, err
		}
		if batches != nil {
			sources[i].Batches = batches
			added = true
		}
	}
	if !added {
		return data, nil
	}
	return results.JointDataset(sources, time.Now()), nil
}

func (s *sweepService) ListMetrics(_ context.Context, r *pb.ListMetricsRequest) (*pb.ListMetricsResponse, error) {
	sw, err := s.c.SweepRecord(sweeps.SweepID(r.GetSweep()))
	if err != nil {
		return nil, err
	}
	catalog, err := s.c.MetricCatalog(sw)
	return &pb.ListMetricsResponse{Metrics: wire.ConvertAll(catalog, wire.MetricInfoToProto)}, err
}

// eachTrial visits the trials that a request lists.
func (s *sweepService) eachTrial(r *pb.ListTrialsRequest, fn func(*sweeps.Trial) bool) error {
	if !r.GetAllMetrics() {
		return s.c.Trials(r.GetSweep(), fn)
	}
	sw, err := s.c.SweepRecord(sweeps.SweepID(r.GetSweep()))
	if err != nil {
		return err
	}
	return s.c.TrialsWithExtras(sw, coordinator.Extras{AllMetrics: true}, func(t *sweeps.Trial, _ bool) bool { return fn(t) })
}
