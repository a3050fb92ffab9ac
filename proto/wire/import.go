package wire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// Limits on the trials, on their parameters in bytes, and on the points in one message.
const (
	maxImportTrials = 1000
	maxImportBytes  = MaxMessage / 8
	maxImportPoints = 20_000
)

// Import records a sweep that another tool ran.
func (c *Client) Import(ctx context.Context, in sweeps.ImportedSweep) (*sweeps.SweepStatus, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewImportServiceClient(c.conn).ImportSweep(ctx)
	if err != nil {
		return nil, c.translateError(err)
	}
	for m := range importMessages(in) {
		if err = stream.Send(m); err != nil {
			break
		}
	}
	if err != nil && !errors.Is(err, io.EOF) { // after io.EOF, the answer has the cause
		return nil, c.translateError(err)
	}
	r, err := stream.CloseAndRecv()
	return c.statusOrError(r.GetSweep(), err)
}

// importMessages splits a sweep into messages of limited size. The points of a trial may need several messages.
func importMessages(in sweeps.ImportedSweep) iter.Seq[*pb.ImportSweepRequest] {
	return func(yield func(*pb.ImportSweepRequest) bool) {
		m := &pb.ImportSweepRequest{Id: string(in.ID), Name: in.Name, Source: in.Source, File: in.File, TrialCount: int64(len(in.Trials))}
		points := 0
		paramBytes := 0
		m.Warnings = ConvertAll(in.Warnings, warningToProto)
		// flush yields m, and begins an empty message.
		flush := func() bool {
			full := m
			m = &pb.ImportSweepRequest{}
			points = 0
			paramBytes = 0
			return yield(full)
		}
		for _, t := range in.Trials {
			params := t.Params.JSON()
			tooLarge := paramBytes > 0 && paramBytes+len(params) > maxImportBytes
			full := len(m.GetTrials()) == maxImportTrials || points >= maxImportPoints || tooLarge
			if full && !flush() {
				return
			}
			paramBytes += len(params)
			fittingPoints := min(len(t.Points), maxImportPoints-points)
			m.Trials = append(m.Trials, &pb.ImportedTrial{
				ParamsJson: params, State: string(t.State), Stopped: t.Stopped, Pruned: t.Pruned,
				Error: t.Error, Attempts: int32(t.Attempts), Origin: string(t.Origin),
				Started: timeToProto(t.Started), Ended: timeToProto(t.Ended), Points: ConvertAll(t.Points[:fittingPoints], PointToProto),
			})
			points += fittingPoints
			// The trial's remaining points go into the field Points of further messages.
			for more := range slices.Chunk(t.Points[fittingPoints:], maxImportPoints) {
				if !flush() {
					return
				}
				m.Points = ConvertAll(more, PointToProto)
				points = len(more)
			}
		}
		flush()
	}
}

// ImportFromProto converts the first message of an import, without its trials.
func ImportFromProto(m *pb.ImportSweepRequest) sweeps.ImportedSweep {
	return sweeps.ImportedSweep{
		ID: sweeps.SweepID(m.GetId()), Name: m.GetName(), Source: m.GetSource(), File: m.GetFile(), Warnings: ConvertAll(m.GetWarnings(), warningFromProto),
	}
}

// ImportedTrialsFromProto converts the trials of an imported sweep.
func ImportedTrialsFromProto(trials []*pb.ImportedTrial) ([]sweeps.ImportedTrial, error) {
	out := make([]sweeps.ImportedTrial, len(trials))
	for i, t := range trials {
		params, err := sweeps.ParamsFromJSON(t.GetParamsJson())
		if err != nil {
			return nil, fmt.Errorf("an imported trial: %w", err)
		}
		state, err := sweeps.ParseTrialState(t.GetState())
		if err != nil {
			return nil, err
		}
		out[i] = sweeps.ImportedTrial{
			Params: params, State: state, Stopped: t.GetStopped(), Pruned: t.GetPruned(),
			Error: t.GetError(), Attempts: int(t.GetAttempts()), Origin: sweeps.OriginKind(t.GetOrigin()),
			Started: timeFromProto(t.GetStarted()), Ended: timeFromProto(t.GetEnded()), Points: ConvertAll(t.GetPoints(), PointFromProto),
		}
	}
	return out, nil
}
