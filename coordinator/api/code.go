package api

import (
	"cmp"
	"context"
	"fmt"

	"google.golang.org/grpc"

	"swath/coordinator"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/sweeps"
)

// codeService receives copies of programs' directories, and data.
type codeService struct {
	pb.UnimplementedCodeServiceServer
	c               *coordinator.Coordinator
	authorizeWorker workerAuthorizer
}

func (s *codeService) UploadCode(stream grpc.BidiStreamingServer[pb.UploadCodeRequest, pb.UploadCodeResponse]) error {
	err := s.receiveCode(stream)
	if reason, refused := refusalReason(err); refused {
		return stream.Send(&pb.UploadCodeResponse{Message: &pb.UploadCodeResponse_Refused{Refused: reason}})
	}
	return err
}

func (s *codeService) LocateData(ctx context.Context, r *pb.LocateDataRequest) (*pb.LocateDataResponse, error) {
	worker := sweeps.WorkerID(r.GetWorkerId())
	if err := s.authorizeWorker(ctx, worker); err != nil {
		return nil, err
	}
	from, later := s.c.Files.FindPeerWithChunk(worker, r.GetDigest(), r.GetAddress(), r.GetHave())
	return &pb.LocateDataResponse{Address: from, Later: later}, nil
}

func (s *codeService) FindData(ctx context.Context, r *pb.FindDataRequest) (*pb.FindDataResponse, error) {
	if r.GetSweepId() == "" {
		return nil, fmt.Errorf("%w: a data request must specify the sweep that needs it", sweeps.ErrInvalid)
	}
	if err := s.c.CheckSweepID(ctx, sweeps.SweepID(r.GetSweepId())); err != nil {
		return nil, err
	}
	found, err := s.c.Files.FindData(sweeps.SweepID(r.GetSweepId()), sweeps.Data{Digest: r.GetDigest(), Source: r.GetSource(), Stamp: r.GetStamp()})
	return &pb.FindDataResponse{Known: found.HasManifest, Missing: found.MissingChunks, HasSource: found.HasSource}, err
}

func (s *codeService) GetSourceText(ctx context.Context, r *pb.GetSourceTextRequest) (*pb.GetSourceTextResponse, error) {
	sw, err := s.c.SweepRecord(sweeps.SweepID(cmp.Or(r.GetAttempt().GetSweepId(), r.GetSweep())))
	if err != nil {
		return nil, err
	}
	if r.GetAttempt() == nil {
		text, err := s.c.SourceText(string(sw.ID))
		return &pb.GetSourceTextResponse{Text: wire.SourceTextToProto(s.c.SourceTextForReader(ctx, sw, text))}, err
	}
	text, ran, err := s.c.AttemptSourceText(wire.RefFromProto(r.GetAttempt()))
	if err != nil {
		return nil, err
	}
	return &pb.GetSourceTextResponse{
		Text: wire.SourceTextToProto(s.c.SourceTextForReader(ctx, sw, text)), Run: wire.ProvenanceToProto(s.c.TrialForReader(ctx, sw, ran).Run),
	}, nil
}

func (s *codeService) CompareCode(_ context.Context, r *pb.CompareCodeRequest) (*pb.CompareCodeResponse, error) {
	found, err := s.c.CompareCode(r.GetSweep(), wire.ProjectStateFromProto(r))
	return wire.ProjectComparisonToProto(found), err
}

func (s *codeService) receiveCode(stream grpc.BidiStreamingServer[pb.UploadCodeRequest, pb.UploadCodeResponse]) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	begin := first.GetBegin()
	if begin.GetSweepId() == "" {
		return fmt.Errorf("%w: the first message of an upload must specify the sweep and describe the directory", sweeps.ErrInvalid)
	}
	if err := s.c.CheckSweepID(stream.Context(), sweeps.SweepID(begin.GetSweepId())); err != nil {
		return err
	}
	u, err := s.c.Files.BeginDataUpload(stream.Context(), sweeps.SweepID(begin.GetSweepId()), begin.GetCode().GetDigest(), begin.GetCode().GetSize())
	if err != nil {
		return err
	}
	defer u.Close()
	offset := u.ReceivedBytes()
	if err := stream.Send(&pb.UploadCodeResponse{Message: &pb.UploadCodeResponse_Have{Have: offset}}); err != nil {
		return err
	}
	if err := receiveUpload(stream, u, offset); err != nil {
		return err
	}
	return stream.Send(&pb.UploadCodeResponse{Message: &pb.UploadCodeResponse_Kept{Kept: true}})
}
