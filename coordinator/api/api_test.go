package api_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"

	"swath/coordinator"
	"swath/coordinator/api"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/internal/testutil"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/sweeps"
)

// patience is how long a test waits for what must happen.
const patience = time.Minute

// serve runs a coordinator over stores in memory at an address of this machine.
func serve(t *testing.T, store coordinator.Store) (addr string, client *wire.Client) {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	cfg := coordinator.Config{Dispatch: dispatch.DefaultConfig(), Log: log}
	c := coordinator.New(store, &storetest.MemMetrics{}, &storetest.MemLogs{}, cfg)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	server := api.NewServer(c, log, api.Options{})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		server.Stop()
		<-served // says that the server was stopped
	})
	client, err = wire.Dial(listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() }) // nothing is in flight any more
	testutil.WaitUntil(t, "the coordinator to run", c.IsRunning)
	return listener.Addr().String(), client
}

func submission(id sweeps.SweepID, n int) sweeps.Submission {
	values := strings.TrimSuffix(strings.Repeat("0.5, ", n), ", ")
	if n > 1 {
		values = ""
		for i := range n {
			values += fmt.Sprintf("%d, ", i)
		}
		values = strings.TrimSuffix(values, ", ")
	}
	return sweeps.Submission{
		ID: id, File: "s.yaml", WorkDir: "/somewhere",
		Source: fmt.Appendf(nil, "name: name-%s\nmethod: grid\nmetric: {name: loss}\ncommand: [x]\nparameters: {x: {values: [%s]}}\n", id, values),
	}
}

// peer is the worker's end of a session.
type peer struct {
	t *testing.T
	*wire.Session
}

func session(t *testing.T, client *wire.Client, hello wire.WorkerMessage) peer {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	s, err := client.Session(ctx)
	if err != nil {
		t.Fatal(err)
	}
	p := peer{t, s}
	p.say(hello)
	return p
}

func (p peer) say(m wire.WorkerMessage) {
	p.t.Helper()
	if err := p.Send(m); err != nil {
		p.t.Fatal(err)
	}
}

// hear waits for the next message, which must be a T.
func hear[T wire.CoordinatorMessage](p peer) T {
	p.t.Helper()
	m, err := p.Recv()
	if err != nil {
		p.t.Fatal(err)
	}
	x, ok := m.(T)
	if !ok {
		p.t.Fatalf("the coordinator says %T %+v, want %T", m, m, x)
	}
	return x
}

func hello(id sweeps.WorkerID, slots int, held ...sweeps.AttemptRef) wire.Hello {
	return wire.Hello{Protocol: wire.Protocol, Worker: sweeps.Worker{ID: id, Name: "host-" + string(id), Slots: slots, Version: "test"}, Attempts: held}
}

// Every call, along the life of a sweep.
func TestLifeOfASweepOverTheWire(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	_, client := serve(t, storetest.NewMem())
	sub := submission("s", 2)
	sub.Source = append(sub.Source, "\nretries: 0\n"...)
	st, err := client.Submit(ctx, sub)
	if err != nil {
		t.Fatal(err)
	}
	wantStatus := map[string]string{"ID": "s", "name": "name-s", "directory": "/somewhere"}
	gotStatus := map[string]string{"ID": string(st.ID), "name": st.Name, "directory": st.WorkDir}
	if diff := cmp.Diff(wantStatus, gotStatus); diff != "" {
		t.Fatalf("submitted sweep (-want +got):\n%s", diff)
	}
	if st.Total != 2 || st.State != sweeps.SweepRunning {
		t.Fatalf("the sweep is %v with %d trials, want running with 2", st.State, st.Total)
	}
	w := session(t, client, hello("w", 1))
	if m := hear[wire.Welcome](w); m.Lease != dispatch.DefaultConfig().Lease || m.Heartbeat <= 0 || m.Heartbeat >= m.Lease {
		t.Errorf("welcome: %+v", m)
	}
	task := hear[wire.Task](w)
	start := hear[wire.Start](w)
	ref := start.Ref
	if start.Task != task.ID || task.Task.Sweep != "name-s" || task.Task.WorkDir != "/somewhere" {
		t.Fatalf("the attempt has task %d, after %+v", start.Task, task)
	}
	if start.TrialID == "" || ref.Attempt != 1 {
		t.Errorf("started attempt %d of trial %q, want attempt 1 and a trial ID", ref.Attempt, start.TrialID)
	}
	if x := start.Params["x"]; x != int64(0) {
		t.Errorf("x is %T(%v), want int64(0)", x, x)
	}
	w.say(wire.Started{Ref: ref})
	w.say(wire.Points{Ref: ref, First: 0, Points: []sweeps.Point{{Metric: "loss", Step: 1, Value: 0.5, Time: time.Unix(1, 0)}, {Metric: "loss", Step: 2, Value: 0.25, Time: time.Unix(2, 0)}}})
	if m := hear[wire.PointsAck](w); m.Next != 2 || m.Ref != ref {
		t.Errorf("points: %+v", m)
	}
	w.say(wire.LogChunk{Ref: ref, Stream: wire.Stderr, Offset: 0, Data: []byte("hear, hear")})
	if m := hear[wire.LogAck](w); m.Next != 10 || m.Stream != wire.Stderr {
		t.Errorf("log: %+v", m)
	}
	w.say(wire.Heartbeat{})

	if st, err = client.Sweep(ctx, "name-s"); err != nil || len(st.Running) != 1 || st.Running[0].Metrics["loss"].Last != 0.25 {
		t.Errorf("sweep: %+v, %v", st, err)
	}
	workers, err := client.Workers(ctx)
	if err != nil || len(workers) != 1 {
		t.Fatalf("the workers are %+v (%v), want one", workers, err)
	}
	if got := workers[0]; got.Name != "host-w" || got.Version != "test" {
		t.Errorf("the worker is %q with version %q, want host-w with version test", got.Name, got.Version)
	}
	if got := workers[0]; !got.Connected || got.Running != 1 {
		t.Errorf("the worker is %+v, want it connected with 1 running trial", got)
	}
	var progress []*sweeps.Progress
	watched, began := make(chan error, 1), make(chan bool)
	go func() {
		watched <- client.Watch(ctx, "s", func(p *sweeps.Progress) bool {
			if progress = append(progress, p); len(progress) == 1 {
				close(began)
			}
			return true
		})
	}()
	<-began
	w.say(wire.Exited{Ref: ref, Outcome: sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 3, Message: "exit code 3"}})
	// The end is acknowledged and the next begins, in whichever order.
	var next wire.Start
	for range 2 {
		m, err := w.Recv()
		if err != nil {
			t.Fatal(err)
		}
		switch m := m.(type) {
		case wire.Start:
			next = m
		case wire.Forget:
			if m.Ref != ref {
				t.Errorf("forget %v", m.Ref)
			}
		default:
			t.Errorf("told %T", m)
		}
	}
	w.say(wire.Started{Ref: next.Ref})
	w.say(wire.Exited{Ref: next.Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
	hear[wire.Forget](w)
	if err := <-watched; err != nil {
		t.Fatal(err)
	}
	ends := map[int64]int{}
	for _, p := range progress {
		for _, trial := range p.EndedTrials {
			ends[trial.Index]++
		}
	}
	if last := progress[len(progress)-1]; last.State != sweeps.SweepFinished || last.Counts.Failed != 1 || last.Counts.Finished != 1 {
		t.Errorf("last told: %+v", last.Sweep)
	}
	if ends[0] != 1 || ends[1] != 1 {
		t.Errorf("told of ends: %v", ends)
	}

	var states []sweeps.TrialState
	if err := client.Trials(ctx, "s", func(trial *sweeps.Trial) bool { states = append(states, trial.State); return true }); err != nil ||
		!slices.Equal(states, []sweeps.TrialState{sweeps.TrialFailed, sweeps.TrialFinished}) {
		t.Errorf("trials: %v, %v", states, err)
	}
	var values []float64
	err = client.Series(ctx, "s", "loss", "0", func(p wire.SeriesPiece) bool {
		for _, point := range p.Points {
			values = append(values, point.Value)
		}
		return true
	})
	if err != nil || !slices.Equal(values, []float64{0.5, 0.25}) {
		t.Errorf("series: %v, %v", values, err)
	}
	var log string
	if err := client.Log(ctx, "s/0", 0, 0, false, func(p wire.LogPiece) bool { log += p.Stream + ": " + string(p.Data); return true }); err != nil || log != "stderr: hear, hear" {
		t.Errorf("log: %q, %v", log, err)
	}
	if list, err := client.Sweeps(ctx); err != nil || len(list) != 1 || len(list[0].Source) != 0 {
		t.Errorf("sweeps: %+v, %v", list, err)
	}
	if _, n, err := client.Rerun(ctx, "s", sweeps.Rerun{Failed: true}); err != nil || n != 1 {
		t.Errorf("rerun: %d, %v", n, err)
	}
	if m := hear[wire.Start](w); m.Ref.Attempt != 2 || m.Ref.Index != 0 {
		t.Errorf("started again: %+v", m.Ref)
	}
	if st, err := client.Cancel(ctx, "s"); err != nil || st.State != sweeps.SweepCancelling {
		t.Errorf("cancel: %+v, %v", st, err)
	}
	if m := hear[wire.Stop](w); m.Ref.Attempt != 2 {
		t.Errorf("stop: %+v", m)
	}
	w.say(wire.Exited{Ref: sweeps.AttemptRef{TrialKey: ref.TrialKey, Attempt: 2}, Outcome: sweeps.Outcome{Class: sweeps.ClassCancelled}})
	hear[wire.Forget](w)
	testutil.WaitUntil(t, "the sweep to be cancelled", func() bool {
		st, err := client.Sweep(ctx, "s")
		return err == nil && st.State == sweeps.SweepCancelled
	})
	w.say(wire.Leaving{})
	testutil.WaitUntil(t, "the worker to leave", func() bool {
		list, err := client.Workers(ctx)
		return err == nil && len(list) == 1 && list[0].Leaving
	})
	if err := w.CloseSend(); err != nil {
		t.Error(err)
	}
	testutil.WaitUntil(t, "the worker to be gone", func() bool {
		list, err := client.Workers(ctx)
		return err == nil && len(list) == 0
	})
}

// Error classes and their human-readable messages are the same on both sides.
func TestClassesOfErrors(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	full := false
	store := &storetest.FaultStore{Store: storetest.NewMem(), Decide: func(dispatch.Changes) storetest.FaultMode {
		if full {
			return storetest.FailBefore
		}
		return storetest.Pass
	}}
	_, client := serve(t, store)
	if _, err := client.Submit(ctx, submission("s", 1)); err != nil {
		t.Fatal(err)
	}
	same, bad := submission("t", 1), submission("u", 1)
	same.Name = "name-s"
	bad.Source = []byte("metod: grid\n")
	none := func(*sweeps.Trial) bool { return true }
	for what, c := range map[string]struct {
		err  error
		is   error
		says string
	}{
		"name taken":     {second(client.Submit(ctx, same)), sweeps.ErrConflict, "--name"},
		"bad file":       {second(client.Submit(ctx, bad)), sweeps.ErrInvalid, `s.yaml:1:1: unknown key "metod"; did you mean "method"?`},
		"no id":          {second(client.Submit(ctx, submission("", 1))), sweeps.ErrInvalid, "id"},
		"no sweep":       {second(client.Sweep(ctx, "nobody")), sweeps.ErrNotFound, `no sweep "nobody"`},
		"cancel nothing": {second(client.Cancel(ctx, "nobody")), sweeps.ErrNotFound, "swath ls"},
		"watch nothing":  {client.Watch(ctx, "nobody", func(*sweeps.Progress) bool { return true }), sweeps.ErrNotFound, "nobody"},
		"trials of none": {client.Trials(ctx, "nobody", none), sweeps.ErrNotFound, "nobody"},
		"series of none": {client.Series(ctx, "nobody", "", "", func(wire.SeriesPiece) bool { return true }), sweeps.ErrNotFound, "nobody"},
		"log of none":    {client.Log(ctx, "ffffff", 0, 0, false, func(wire.LogPiece) bool { return true }), sweeps.ErrNotFound, "ffffff"},
		"bad trial":      {client.Log(ctx, "s/x", 0, 0, false, func(wire.LogPiece) bool { return true }), sweeps.ErrInvalid, "SWEEP/INDEX"},
	} {
		if !errors.Is(c.err, c.is) || !strings.Contains(c.err.Error(), c.says) {
			t.Errorf("%s: %v, want %v with %q", what, c.err, c.is, c.says)
		}
	}
	full = true
	if _, err := client.Submit(ctx, submission("v", 1)); !errors.Is(err, sweeps.ErrStorage) {
		t.Errorf("full store: %v", err)
	}

	nobody, err := wire.Dial("127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = nobody.Close() }() // it was never connected
	_, err = nobody.Sweeps(ctx)
	if !errors.Is(err, sweeps.ErrUnavailable) || !strings.Contains(err.Error(), "127.0.0.1:1") {
		t.Errorf("nobody listens: %v", err)
	}
}

func second[T any](_ T, err error) error { return err }

// What is no session is refused, and takes nothing down.
func TestGarbageFromWorkers(t *testing.T) {
	t.Parallel()
	_, client := serve(t, storetest.NewMem())
	if _, err := client.Submit(t.Context(), submission("s", 1)); err != nil {
		t.Fatal(err)
	}
	ends := func(p peer, class error, says string) {
		t.Helper()
		for {
			_, err := p.Recv()
			if err == nil {
				continue // the welcome
			}
			if !errors.Is(err, class) || !strings.Contains(err.Error(), says) {
				t.Errorf("the session ends with %v, want %v with %q", err, class, says)
			}
			return
		}
	}
	ends(session(t, client, wire.Heartbeat{}), sweeps.ErrInvalid, "Hello")
	ends(session(t, client, wire.Exited{}), sweeps.ErrInvalid, "Hello")
	ends(session(t, client, hello("", 1)), sweeps.ErrInvalid, "id")
	ends(session(t, client, hello("w", 0)), sweeps.ErrInvalid, "slot")
	twice := session(t, client, hello("w", 1))
	twice.say(hello("w", 1))
	ends(twice, sweeps.ErrInvalid, "Hello in the middle")

	// Reports about unknown attempts get a response, and the session continues.
	p := session(t, client, hello("w", 1, sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "nobody", Index: -7}, Attempt: -1}))
	hear[wire.Welcome](p)
	hear[wire.Forget](p)
	hear[wire.Task](p)
	start := hear[wire.Start](p)
	strange := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s", Index: 1 << 60}, Attempt: 9}
	p.say(wire.Started{Ref: strange})
	hear[wire.Forget](p)
	p.say(wire.Exited{Ref: strange, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
	hear[wire.Forget](p)
	p.say(wire.Points{Ref: strange, First: -5, Points: []sweeps.Point{{}}})
	hear[wire.Forget](p)
	p.say(wire.LogChunk{Ref: start.Ref, Stream: wire.Stdout, Offset: -3, Data: []byte("x")})
	if m := hear[wire.LogAck](p); m.Next != 0 {
		t.Errorf("acknowledged output at a negative offset: %+v", m)
	}
	p.say(wire.Exited{Ref: start.Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
	hear[wire.Forget](p)
	st, err := client.Sweep(t.Context(), "s")
	if err != nil || st.State != sweeps.SweepFinished {
		t.Errorf("in the end: %+v, %v", st, err)
	}
}

// dial connects without swath's client.
func dial(t *testing.T, addr string) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient(addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() }) // at the end of the test
	return conn
}

func TestHealthAndReflection(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	addr, _ := serve(t, storetest.NewMem())
	conn := dial(t, addr)
	r, err := healthpb.NewHealthClient(conn).Check(ctx, &healthpb.HealthCheckRequest{})
	if err != nil || r.GetStatus() != healthpb.HealthCheckResponse_SERVING {
		t.Errorf("health: %v, %v", r, err)
	}
	stream, err := reflectionpb.NewServerReflectionClient(conn).ServerReflectionInfo(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := stream.Send(&reflectionpb.ServerReflectionRequest{MessageRequest: &reflectionpb.ServerReflectionRequest_ListServices{}}); err != nil {
		t.Fatal(err)
	}
	m, err := stream.Recv()
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, s := range m.GetListServicesResponse().GetService() {
		names = append(names, s.GetName())
	}
	for _, want := range []string{"swath.v1.SweepService", "swath.v1.WorkerService", "grpc.health.v1.Health"} {
		if !slices.Contains(names, want) {
			t.Errorf("reflection lists %v, without %s", names, want)
		}
	}
}

// Messages that swath's own client never sends.
func TestMessagesWithNothingInThem(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	addr, client := serve(t, storetest.NewMem())
	conn := dial(t, addr)
	users := pb.NewSweepServiceClient(conn)
	for what, err := range map[string]error{
		"submit": second(users.Submit(ctx, &pb.SubmitRequest{})),
		"status": second(users.GetSweep(ctx, &pb.GetSweepRequest{})),
		"cancel": second(users.CancelSweep(ctx, &pb.CancelSweepRequest{})),
		"rerun":  second(users.RerunSweep(ctx, &pb.RerunSweepRequest{})),
	} {
		if code := status.Code(err); code != codes.InvalidArgument && code != codes.NotFound {
			t.Errorf("an empty %s: %v", what, err)
		}
	}
	stream, err := pb.NewWorkerServiceClient(conn).Session(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := stream.Send(&pb.SessionRequest{}); err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Recv(); status.Code(err) != codes.InvalidArgument {
		t.Errorf("an empty first message: %v", err)
	}
	// A connection that speaks another protocol altogether.
	raw, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := raw.Write([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n\x00\xff\xfe")); err != nil {
		t.Fatal(err)
	}
	if err := raw.Close(); err != nil {
		t.Error(err)
	}
	if _, err := client.Sweeps(ctx); err != nil {
		t.Errorf("the coordinator afterwards: %v", err)
	}
}

// An import that is too large is refused while it arrives: by the number of trials in its first message, or, from an earlier
// client, by the trials themselves.
func TestTooLargeImportIsRefusedEarly(t *testing.T) {
	addr, _ := serve(t, storetest.NewMem())
	trials := slices.Repeat([]*pb.ImportedTrial{{ParamsJson: []byte("{}"), State: "finished"}}, 100_001)
	for _, first := range []*pb.ImportSweepRequest{{Id: "a", TrialCount: 100_001, Trials: trials[:1]}, {Id: "a", Trials: trials}} {
		stream, err := pb.NewImportServiceClient(dial(t, addr)).ImportSweep(t.Context())
		if err == nil {
			err = stream.Send(first)
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := stream.RecvMsg(&pb.ImportSweepResponse{}); status.Code(err) != codes.InvalidArgument {
			t.Errorf("the answer to the first message is %v", err)
		}
	}
}

func TestSubmitInfersTheGoalLikeTheCommandLine(t *testing.T) {
	t.Parallel()
	addr, _ := serve(t, storetest.NewMem())
	source := "program: train.py\nmethod: grid\nmetric: {name: val_acc}\nparameters: {lr: {values: [1, 2]}}\n"
	request := &pb.SubmitRequest{Id: "s1", Name: "accuracy", File: "sweep.yaml", Source: []byte(source)}
	response, err := pb.NewSweepServiceClient(dial(t, addr)).Submit(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	if stored := string(response.GetSweep().GetSource()); !strings.Contains(stored, "maximize") {
		t.Errorf("the stored sweep file does not maximize:\n%s", stored)
	}
}

func TestSubmitRefusesAnUnknownGoal(t *testing.T) {
	t.Parallel()
	addr, _ := serve(t, storetest.NewMem())
	source := "program: train.py\nmethod: grid\nmetric: {name: spearman}\nparameters: {lr: {values: [1, 2]}}\n"
	_, err := pb.NewSweepServiceClient(dial(t, addr)).Submit(t.Context(), &pb.SubmitRequest{Id: "s1", File: "sweep.yaml", Source: []byte(source)})
	if err == nil || !strings.Contains(err.Error(), "spearman has no goal") {
		t.Errorf("the submission gives %v, want a refusal", err)
	}
}
