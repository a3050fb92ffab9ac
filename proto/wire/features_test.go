package wire

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// Each release is recognized by what its API has.
func TestFeaturesOfReleases(t *testing.T) {
	// The other releases added no features.
	same := map[string]string{"69a3119": "e46d3f4", "91d8aa0": "e46d3f4"}
	paths, err := filepath.Glob("../../testdata/released/*/api.binpb")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no released APIs: %v", err)
	}
	for _, path := range paths {
		commit := filepath.Base(filepath.Dir(path))
		t.Run(commit, func(t *testing.T) {
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			var set descriptorpb.FileDescriptorSet
			if err := proto.Unmarshal(b, &set); err != nil {
				t.Fatal(err)
			}
			files, err := protodesc.NewFiles(&set)
			if err != nil {
				t.Fatal(err)
			}
			has := func(name string) bool {
				_, err := files.FindDescriptorByName(protoreflect.FullName("swath.v1." + name))
				return err == nil
			}
			if has("Hello.features") {
				return
			}
			want := sweeps.Release(commit[:7])
			if other := same[commit]; other != "" {
				want = sweeps.Release(other)
			}
			for _, r := range sweeps.Releases() {
				if method := methodAddedByRelease[r]; method == "" || has("SweepService."+method) {
					if r != want {
						t.Errorf("its coordinator is taken for %s", r)
					}
					break
				}
			}
			hello := &pb.Hello{Version: "devel-" + commit, Data: has("Hello.data"), DefineByRun: has("Hello.define_by_run")}
			if got := workerFeatures(hello, has("Hello.tasks")); !slices.Equal(got, want.Features()) {
				t.Errorf("its worker has %v", got)
			}
			hello.Version = "devel"
			got := workerFeatures(hello, has("Hello.tasks"))
			if len(sweeps.MissingFeatures(want.Features(), got)) > 0 || slices.Contains(got, "${resume}") != strings.HasPrefix(commit, "1d76") {
				t.Errorf("without a commit in its version, its worker has %v", got)
			}
		})
	}
}

// Released coordinators read only the flags.
func TestHelloKeepsReleasedFlags(t *testing.T) {
	h := WorkerMessageToProto(Hello{Worker: sweeps.Worker{Features: sweeps.Features()}}).GetHello()
	if !h.GetTasks() || !h.GetData() || !h.GetDefineByRun() {
		t.Errorf("sent %v", h)
	}
}
