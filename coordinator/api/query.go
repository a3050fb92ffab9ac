package api

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc"

	"swath/coordinator"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// queryStream is the response stream of QueryTrials. The first message also has the fields that are sent only once.
type queryStream = grpc.ServerStreamingServer[pb.QueryTrialsResponse]

func (s *sweepService) QueryTrials(r *pb.QueryTrialsRequest, stream queryStream) error {
	sources, records, err := s.loadQuerySources(stream.Context(), r)
	if err != nil {
		return err
	}
	q := results.Question{
		Where: r.GetWhere(), Sort: r.GetSort(), Limit: wire.MaxQueryTrials, GroupBy: r.GetGroupBy(), Agg: r.GetAgg(), Pareto: r.GetPareto(),
		Shortlist: r.GetShortlist(), ErrorsByKind: r.GetErrorsByKind(),
	}
	byColumn := r.GetByColumn() && !q.IsGrouped()
	isBelowMax := r.GetLimit() > 0 && r.GetLimit() < wire.MaxQueryTrials
	if isBelowMax || q.IsGrouped() || byColumn {
		q.Limit = int(r.GetLimit())
	}
	if len(records) > 1 && !q.IsGrouped() && !byColumn {
		return fmt.Errorf("%w: a query over several sweeps requires the columnar format", sweeps.ErrInvalid)
	}
	answer, err := s.queryWithExtraColumns(stream.Context(), r, q, sources, records)
	if err != nil {
		return err
	}
	first := &pb.QueryTrialsResponse{Names: wire.NamesToProto(answer.Fields.TrialNames()), Hints: answer.Hints}
	switch {
	case q.IsGrouped():
		return sendGroups(first, answer.Groups, stream)
	case byColumn:
		return sendColumns(first, answer, r.GetShow(), stream)
	default:
		return s.sendRecords(first, answer, records[0].ID, stream)
	}
}

// loadQuerySources returns the sweeps that a question is about, and their records.
func (s *sweepService) loadQuerySources(ctx context.Context, r *pb.QueryTrialsRequest) (list []results.Source, records []*sweeps.Sweep, err error) {
	names := r.GetSweeps()
	if len(names) == 0 {
		names = []string{r.GetSweep()}
	}
	for _, name := range names {
		sw, err := s.c.SweepRecord(sweeps.SweepID(name))
		if err != nil {
			return nil, nil, err
		}
		file, err := spec.ParseSweep(sw)
		if err != nil {
			return nil, nil, err
		}
		secrets := s.c.SecretsToHide(ctx, sw)
		batches, err := s.c.ColumnsWithout(sw, secrets)
		if err != nil {
			return nil, nil, err
		}
		annotations, err := s.c.Annotations(sw.ID)
		if err != nil {
			return nil, nil, err
		}
		records = append(records, sw)
		list = append(list, results.Source{
			Name: sw.Name, File: file, Batches: batches, Edits: sw.EditIndices(), Annotations: coordinator.HideInAnnotations(annotations, secrets),
			Points: func(index int64, metric string, fn func(sweeps.Point) bool) error {
				return s.c.EachPoint(sweeps.TrialKey{Sweep: sw.ID, Index: index}, metric, fn)
			},
		})
	}
	return list, records, nil
}

func sendGroups(m *pb.QueryTrialsResponse, t sweeps.TrialGroups, stream queryStream) error {
	m.GroupNames = &pb.GroupNames{By: t.By, Aggregates: t.Aggregates}
	for page := range slices.Chunk(t.Groups, trialsPerMessage) {
		for _, g := range page {
			m.Groups = append(m.Groups, &pb.TrialGroup{ByJson: g.By.JSON(), Aggregates: g.Aggregates})
		}
		if err := stream.Send(m); err != nil {
			return err
		}
		m = &pb.QueryTrialsResponse{}
	}
	return sendHeaderIfUnsent(m, stream)
}

func sendColumns(m *pb.QueryTrialsResponse, answer *results.Selection, show string, stream queryStream) error {
	err := answer.Gather(show, func(batch []byte) error {
		m.ByColumn = batch
		err := stream.Send(m)
		m = &pb.QueryTrialsResponse{}
		return err
	})
	if err != nil {
		return err
	}
	return sendHeaderIfUnsent(m, stream)
}

func (s *sweepService) sendRecords(m *pb.QueryTrialsResponse, answer *results.Selection, sweep sweeps.SweepID, stream queryStream) error {
	indices, err := answer.Indices()
	if err != nil {
		return err
	}
	for page := range slices.Chunk(indices, trialsPerMessage) {
		trials, err := s.c.TrialsAt(sweep, page)
		if err != nil {
			return err
		}
		m.Trials = wire.ConvertAll(trials, wire.TrialToProto)
		if err := stream.Send(m); err != nil {
			return err
		}
		m = &pb.QueryTrialsResponse{}
	}
	return sendHeaderIfUnsent(m, stream)
}

// sendHeaderIfUnsent sends the first message if no result was sent with it.
func sendHeaderIfUnsent(m *pb.QueryTrialsResponse, stream queryStream) error {
	if m.Names == nil {
		return nil
	}
	return stream.Send(m)
}

func (s *sweepService) FindTrials(ctx context.Context, r *pb.FindTrialsRequest) (*pb.FindTrialsResponse, error) {
	m := &pb.FindTrialsResponse{}
	find := s.c.TrialWithSummaries
	if r.GetAnySeed() {
		find = s.c.FindTrialWithModel
	}
	for _, name := range r.GetTrials() {
		t, err := find(name)
		if err != nil {
			return nil, err
		}
		sw, err := s.c.SweepRecord(t.Sweep)
		if err != nil {
			return nil, err
		}
		t = s.c.TrialForReader(ctx, sw, t)
		p := wire.TrialToProto(t)
		p.Run = wire.ProvenanceToProto(t.Run)
		p.Past = wire.ConvertAll(t.Past, wire.PastAttemptToProto)
		m.Trials = append(m.Trials, p)
	}
	return m, nil
}
