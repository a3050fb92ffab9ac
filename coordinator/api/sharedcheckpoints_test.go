package api

import (
	"errors"
	"strings"
	"testing"

	"swath/coordinator"
	"swath/coordinator/storetest"
	"swath/internal/sharedstore"
	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// A released worker starts a trial from the beginning after any error but ErrUnavailable.
func TestReleasedReadersRetryAnUnreachableCheckpoint(t *testing.T) {
	digest, references := strings.Repeat("a", 64), &storetest.MemReferences{}
	if err := references.Put(sharedstore.Copy{Store: "nfs", Namespace: sharedstore.Namespace{Home: "h"}, File: sharedstore.File{Digest: digest}, Size: 1}); err != nil {
		t.Fatal(err)
	}
	cfg := coordinator.Config{Blobs: &storetest.MemBlobs{}, References: references}
	s := checkpointService{c: coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, cfg)}
	for knowsShared, want := range map[bool]error{false: sweeps.ErrUnavailable, true: sweeps.ErrStorage} {
		if err := s.ReadCheckpoint(&pb.ReadCheckpointRequest{Digest: digest, KnowsShared: knowsShared}, nil); !errors.Is(err, want) {
			t.Errorf("with knows_shared %v: %v, want %v", knowsShared, err, want)
		}
	}
}
