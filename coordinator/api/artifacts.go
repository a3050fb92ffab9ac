package api

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/grpc"

	"swath/coordinator"
	"swath/coordinator/files"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/sweeps"
)

// artifactService receives and serves the files that trials write.
type artifactService struct {
	pb.UnimplementedArtifactServiceServer
	c               *coordinator.Coordinator
	authorizeWorker workerAuthorizer
}

// UploadArtifacts sends the size limit, and then receives artifacts until the worker closes the stream. Each begins with a message that
// offers the file, reports its removal, or starts its content.
func (s *artifactService) UploadArtifacts(stream grpc.BidiStreamingServer[pb.UploadArtifactsRequest, pb.UploadArtifactsResponse]) error {
	limit := &pb.UploadArtifactsResponse{Message: &pb.UploadArtifactsResponse_Limit{Limit: s.c.Files.Artifacts.MaxFileSize()}}
	if err := stream.Send(limit); err != nil {
		return err
	}
	var accepted sweeps.Artifact // the file whose offer was accepted last
	m, err := stream.Recv()
	for err == nil {
		if m.GetBegin() == nil {
			return fmt.Errorf("%w: the first message of an artifact must describe it", sweeps.ErrInvalid)
		}
		worker := sweeps.WorkerID(m.GetWorkerId())
		if err := s.authorizeWorker(stream.Context(), worker); err != nil {
			return err
		}
		content := &artifactReader{stream: stream, data: m.GetData()}
		a := wire.ArtifactFromProto(m.GetBegin())
		switch {
		case m.GetOffer() != nil:
			accepted, err = s.answerOffer(stream, worker, a, m.GetOffer())
		case m.GetRemoved():
			err = s.c.Files.Artifacts.ForgetDeletedFile(worker, a)
		default:
			err = s.c.Files.Artifacts.Put(worker, a, content, a == accepted)
		}
		if err != nil {
			return err
		}
		m, err = content.skipToNextArtifact()
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	s.c.Files.Artifacts.EnforceQuota()
	return stream.Send(&pb.UploadArtifactsResponse{Message: &pb.UploadArtifactsResponse_Recorded{Recorded: true}})
}

// answerOffer tells the worker whether to send a file. It returns the artifact if so, and otherwise the zero value.
func (s *artifactService) answerOffer(
	stream grpc.BidiStreamingServer[pb.UploadArtifactsRequest, pb.UploadArtifactsResponse], worker sweeps.WorkerID, a sweeps.Artifact, offer *pb.ArtifactOffer,
) (accepted sweeps.Artifact, err error) {
	wanted, err := s.c.Files.Artifacts.HandleOffer(worker, a, files.ArtifactOffer{
		Path: offer.GetPath(), ModTime: offer.GetModified().AsTime(), LinkOnly: offer.GetLinkOnly(),
	})
	if err != nil {
		return sweeps.Artifact{}, err
	}
	if !wanted {
		a = sweeps.Artifact{}
	}
	return a, stream.Send(&pb.UploadArtifactsResponse{Message: &pb.UploadArtifactsResponse_Wanted{Wanted: wanted}})
}

// artifactReader reads the content of an artifact from the stream's messages, up to the first message of the next artifact.
type artifactReader struct {
	stream grpc.BidiStreamingServer[pb.UploadArtifactsRequest, pb.UploadArtifactsResponse]
	data   []byte
	next   *pb.UploadArtifactsRequest // the first message of the next artifact
	err    error                      // why there is no next message
}

func (r *artifactReader) Read(p []byte) (int, error) {
	for len(r.data) == 0 {
		if r.next != nil || errors.Is(r.err, io.EOF) {
			return 0, io.EOF
		}
		if r.err != nil {
			return 0, r.err
		}
		m, err := r.stream.Recv()
		switch {
		case err != nil:
			r.err = err
		case m.GetBegin() != nil:
			r.next = m
		default:
			r.data = m.GetData()
		}
	}
	n := copy(p, r.data)
	r.data = r.data[n:]
	return n, nil
}

// skipToNextArtifact reads to the end of the content, and returns the message that follows.
func (r *artifactReader) skipToNextArtifact() (*pb.UploadArtifactsRequest, error) {
	_, _ = io.Copy(io.Discard, r) // the error stays in r.err
	return r.next, r.err
}

// artifactsPerMessage is how many artifacts a message carries.
const artifactsPerMessage = 1000

func (s *artifactService) ListArtifacts(r *pb.ListArtifactsRequest, stream grpc.ServerStreamingServer[pb.ListArtifactsResponse]) error {
	list, err := s.c.Artifacts(r.GetSweep(), r.GetTrial())
	if err != nil {
		return err
	}
	for page := range slices.Chunk(list, artifactsPerMessage) {
		out := &pb.ListArtifactsResponse{}
		for _, a := range page {
			out.Artifacts = append(out.Artifacts, &pb.ListedArtifact{Index: a.Index, Artifact: wire.ArtifactToProto(a.Artifact)})
		}
		if err := stream.Send(out); err != nil {
			return err
		}
	}
	return nil
}

func (s *artifactService) ReadArtifact(r *pb.ReadArtifactRequest, stream grpc.ServerStreamingServer[pb.ReadArtifactResponse]) error {
	f, err := s.c.OpenArtifact(stream.Context(), sweeps.TrialKey{Sweep: sweeps.SweepID(r.GetSweepId()), Index: r.GetIndex()}, r.GetName())
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // nothing was written, so an error does not matter
	if r.GetOffset() < 0 {
		return fmt.Errorf("%w: negative offset %d", sweeps.ErrInvalid, r.GetOffset())
	}
	if _, err := f.Seek(r.GetOffset(), io.SeekStart); err != nil {
		return err
	}
	buf := make([]byte, bytesPerMessage)
	for {
		n, err := f.Read(buf)
		if n > 0 {
			if err := stream.Send(&pb.ReadArtifactResponse{Data: buf[:n]}); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}
