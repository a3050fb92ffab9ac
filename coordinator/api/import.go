package api

import (
	"errors"
	"io"

	"google.golang.org/grpc"

	"swath/coordinator"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/sweeps"
)

// importService records the results of other tools.
type importService struct {
	pb.UnimplementedImportServiceServer
	c *coordinator.Coordinator
}

func (s *importService) ImportSweep(stream grpc.ClientStreamingServer[pb.ImportSweepRequest, pb.ImportSweepResponse]) error {
	var in sweeps.ImportedSweep
	for first := true; ; first = false {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if first {
			in = wire.ImportFromProto(m)
		}
		if n := len(in.Trials); n > 0 { // these points continue the previous message's last trial
			in.Trials[n-1].Points = append(in.Trials[n-1].Points, wire.ConvertAll(m.GetPoints(), wire.PointFromProto)...)
		}
		trials, err := wire.ImportedTrialsFromProto(m.GetTrials())
		if err != nil {
			return err
		}
		in.Trials = append(in.Trials, trials...)
		if err := coordinator.CheckImportSize(max(m.GetTrialCount(), int64(len(in.Trials)))); err != nil { // before more of them fill the memory
			return err
		}
	}
	st, err := s.c.Import(stream.Context(), in)
	if err != nil {
		return err
	}
	return stream.SendAndClose(&pb.ImportSweepResponse{Sweep: statusToProto(st)})
}
