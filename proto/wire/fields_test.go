package wire

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"swath/internal/fill"
	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// everyField checks that a value whose fields are all set survives a round trip, apart from the fields that opts ignore. send may
// first correct fields that only allow certain values.
func everyField[T any](t *testing.T, send func(*T) (T, error), opts ...cmp.Option) {
	t.Helper()
	want, err := fill.New[T]("wire")
	if err != nil {
		t.Fatal(err)
	}
	got, err := send(want)
	if err != nil {
		t.Fatalf("%T: %v", got, err)
	}
	// Only the coordinator averages values and converts units.
	opts = append(opts, cmpopts.IgnoreFields(sweeps.MetricRule{}, "Window", "Unit"))
	opts = append(opts, cmpopts.IgnoreFields(sweeps.Outcome{}, "Overtrained", "NeedsPlainRun")) // the coordinator sets them
	if diff := cmp.Diff(*want, got, opts...); diff != "" {
		t.Errorf("a %T changes on the wire (-sent +received):\n%s", got, diff)
	}
}

func fromWorker[M WorkerMessage](t *testing.T, correct func(*M)) {
	t.Helper()
	everyField(t, func(m *M) (M, error) {
		if correct != nil {
			correct(m)
		}
		received, err := WorkerMessageFromProto(overTheWire(t, WorkerMessageToProto(*m), &pb.SessionRequest{}))
		got, _ := received.(M)
		return got, err
	})
}

func fromCoordinator[M CoordinatorMessage](t *testing.T, correct func(*M)) {
	t.Helper()
	everyField(t, func(m *M) (M, error) {
		if correct != nil {
			correct(m)
		}
		received, err := CoordinatorMessageFromProto(overTheWire(t, CoordinatorMessageToProto(*m), &pb.SessionResponse{}))
		got, _ := received.(M)
		return got, err
	})
}

func TestEveryFieldOfMessages(t *testing.T) {
	fromWorker(t, func(m *Hello) {
		m.GPUs = map[sweeps.AttemptRef][]sweeps.GPUShare{m.Attempts[0]: {{}}}
	})
	fromWorker[Offer](t, nil)
	fromWorker[Heartbeat](t, nil)
	fromWorker[Started](t, nil)
	fromWorker(t, func(m *Points) { m.Source.Unit, m.Source.Subject = "", "" }) // Exited has them
	fromWorker(t, func(m *LogChunk) { m.Stream = "stderr" })
	fromWorker(t, func(m *Exited) { m.Outcome.Class = sweeps.ClassExit })
	fromWorker[Refuse](t, nil)
	fromWorker[Preparing](t, nil)
	fromWorker[Returned](t, nil)
	fromCoordinator[Welcome](t, nil)
	fromCoordinator[Task](t, nil)
	fromCoordinator[Start](t, nil)
}

// Clients get only a part of some records. A new field must be sent, or be added to the ignored ones.
func TestEveryFieldOfRecords(t *testing.T) {
	everyField(t, func(s *sweeps.Sweep) (sweeps.Sweep, error) {
		s.State = sweeps.SweepPaused
		got, _, err := SweepFromProto(overTheWire(t, SweepToProto(s, 1), &pb.Sweep{}))
		if err != nil {
			return sweeps.Sweep{}, err
		}
		return *got, nil
	}, cmpopts.IgnoreFields(sweeps.Sweep{}, "TargetReached", "ResumesPromotions", "MetricSource", "CountedLines", "PrintedResults", "Reread", "Yielding", "StoppingTrials", "ContinuedByDefault", "FilesVary", "PackageLists", "ReadRecords", "OutdatedSweeps", "MixAcceptedAt"),
		cmpopts.IgnoreFields(sweeps.Sweep{}, "Warnings", "GPUFaults", "SetAside", "Reading"), // they are sent as sentences
		cmpopts.IgnoreFields(sweeps.Sweep{}, "PreparedWorkers", "Recovery", "AwaitsSearchResult", "TrialsWithoutObjective", "EarlierRunTime", "ClosedBySoftLimit", "HadSoftLimit",
			"AddedByUser", "Cancellation", "ModelWatch", "GPUSharing", "Interference", "Commands", "Remeasurements"), // only the coordinator reads them
		cmpopts.IgnoreFields(sweeps.Code{}, "ManifestDigest", "NoSnapshotReason", "Size", "Dir", "Env", "Host", "EnvTime", "EnvInHome", "Commit", "Dirty", "Seed", "Sources"))
	everyField(t, func(tr *sweeps.Trial) (sweeps.Trial, error) {
		tr.State, tr.Outcome.Class = sweeps.TrialFailed, sweeps.ClassExit
		tr.Unranked = ""                               // it changes the values that are sent; see TestAnUnrankedTrialIsSentAsItIsShown
		tr.Run = &sweeps.Provenance{Code: tr.Run.Code} // only the version of the code is sent
		got, err := TrialFromProto(overTheWire(t, TrialToProto(tr), &pb.Trial{}))
		if err != nil {
			return sweeps.Trial{}, err
		}
		return *got, nil
	}, cmpopts.IgnoreFields(sweeps.Trial{}, "Suggested", "Why", "Origin", "Preemptions", "Silent", "Machines", "FreshAfter", "Pruning", "Trained", "Lineage", "Past", "PreviousUnranked"))
	everyField(t, func(w *sweeps.WorkerStatus) (sweeps.WorkerStatus, error) {
		return WorkerFromProto(overTheWire(t, WorkerToProto(*w), &pb.Worker{})), nil
	}, cmpopts.IgnoreFields(sweeps.Worker{}, "Prefetch", "Burst", "GPUsUnknown", "OwnGPU", "HasDefaultSlots", "Agent"), cmpopts.IgnoreFields(sweeps.WorkerStatus{}, "RunningByUser", "RunningTrials", "IsCordoned"))
	everyField(t, func(a *sweeps.Artifact) (sweeps.Artifact, error) {
		return ArtifactFromProto(overTheWire(t, ArtifactToProto(*a), &pb.Artifact{})), nil
	})
	everyField(t, func(a *sweeps.AuditEntry) (sweeps.AuditEntry, error) {
		return AuditEntryFromProto(overTheWire(t, AuditEntryToProto(*a), &pb.Act{})), nil
	})
}

func TestAnUnrankedTrialIsSentAsItIsShown(t *testing.T) {
	for reason, want := range map[sweeps.Unranked]string{"": "1 0.5", sweeps.UnrankedPruned: "1 NaN", sweeps.UnrankedDiscarded: "0 0"} {
		trial := &sweeps.Trial{State: sweeps.TrialFinished, Unranked: reason, Metrics: map[string]sweeps.Summary{"loss": {Count: 2, Last: 1, Min: 0.5}}}
		got, err := TrialFromProto(overTheWire(t, TrialToProto(trial), &pb.Trial{}))
		if err != nil {
			t.Fatal(err)
		}
		if loss := got.Metrics["loss"]; got.Unranked != reason || fmt.Sprint(loss.Last, loss.Min) != want || trial.Metrics["loss"].Min != 0.5 {
			t.Errorf("with the reason %q, the client gets %+v, and the record has %+v", reason, got, trial.Metrics)
		}
	}
}
