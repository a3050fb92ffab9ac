package api

import (
	"testing"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

type lastMessageStream struct {
	sessionStream
	last *pb.SessionResponse
}

func (s *lastMessageStream) Send(m *pb.SessionResponse) error {
	s.last = m
	return nil
}

// A released trainer would fail instead of falling back to the CPU.
func TestReleasedWorkersHideAnOptionalGPU(t *testing.T) {
	for _, isReleased := range []bool{false, true} {
		stream := &lastMessageStream{}
		sender := workerSender{stream: stream, usesOptionalGPUs: !isReleased}
		if _, err := sender.sendTaskOnce(&sweeps.Task{Resources: sweeps.Resources{OptionalGPU: true}}, sweeps.Resources{}); err != nil {
			t.Fatal(err)
		}
		if got := stream.last.GetTask().GetNeeds().GetNoGpu(); got != isReleased {
			t.Errorf("no_gpu is %t, want %t", got, isReleased)
		}
	}
}
