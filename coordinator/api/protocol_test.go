package api_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"swath/coordinator/storetest"
	"swath/proto/wire"
	"swath/sweeps"
)

func TestCallersOfOtherProtocols(t *testing.T) {
	t.Parallel()
	addr, _ := serve(t, storetest.NewMem())
	agentOf := func(protocol int) string { return fmt.Sprint("swath-protocol/", protocol) }
	for agent, refusal := range map[string]string{
		"grpc-python/1.60":         "",
		agentOf(wire.Protocol - 1): "",
		agentOf(wire.Protocol + 1): "",
		agentOf(wire.Protocol - 2): "upgrade this client",
		agentOf(wire.Protocol + 2): "upgrade the coordinator",
	} {
		client, err := wire.Dial(addr, grpc.WithUserAgent(agent))
		if err != nil {
			t.Fatal(err)
		}
		protocol, err := client.CoordinatorProtocol(t.Context())
		switch {
		case refusal == "" && (err != nil || protocol != wire.Protocol):
			t.Errorf("%s: protocol %d, error %v", agent, protocol, err)
		case refusal != "" && (!errors.Is(err, sweeps.ErrConflict) || !strings.Contains(err.Error(), refusal)):
			t.Errorf("%s: the error is %v, want %q", agent, err, refusal)
		}
		client.Close()
	}
}

func TestARefusedWorkerIsNamedUntilItIsUpgraded(t *testing.T) {
	t.Parallel()
	_, client := serve(t, storetest.NewMem())
	if _, err := client.Submit(t.Context(), submission("s", 1)); err != nil {
		t.Fatal(err)
	}
	// describe returns what `workers` and `status` say of the worker.
	describe := func() (reason, warnings string) {
		t.Helper()
		workers, err := client.Workers(t.Context())
		if err != nil || len(workers) != 1 || workers[0].Name != "host-w" {
			t.Fatalf("the workers are %+v, error %v", workers, err)
		}
		st, err := client.Sweep(t.Context(), "s")
		if err != nil {
			t.Fatal(err)
		}
		isRefusal := func(kind sweeps.WarningKind) bool { return kind == sweeps.WarnRefusedWorker }
		return workers[0].NoTrials, strings.Join(st.AllWarnings.Where(isRefusal).Notes(), "\n")
	}

	greeting := hello("w", 1)
	greeting.Protocol = wire.Protocol + 2
	if _, err := session(t, client, greeting).Recv(); !errors.Is(err, sweeps.ErrConflict) {
		t.Fatalf("the session ends with %v, want a conflict", err)
	}
	reason, warnings := describe()
	if !strings.Contains(reason, "too old for the worker") || warnings != "worker host-w is refused: "+reason {
		t.Errorf("the reason is %q, and the warnings are %q", reason, warnings)
	}

	greeting.Protocol = wire.Protocol + 1
	hear[wire.Welcome](session(t, client, greeting))
	if reason, warnings := describe(); reason+warnings != "" {
		t.Errorf("after it was accepted, the reason is %q, and the warnings are %q", reason, warnings)
	}
}
