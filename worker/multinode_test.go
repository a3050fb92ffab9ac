package worker

import (
	"net"
	"slices"
	"testing"

	"swath/sweeps"
)

func TestRendezvousEnv(t *testing.T) {
	if env := rendezvousEnv(nil, 1, "127.0.0.1"); env != nil {
		t.Errorf("an attempt on one machine gets %q", env)
	}
	if env := rendezvousEnv(nil, 2, ""); !slices.Equal(env, []string{"PET_NPROC_PER_NODE=2"}) {
		t.Errorf("an attempt with two GPUs on one machine gets %q", env)
	}
	t.Setenv("GLOO_SOCKET_IFNAME", "ib0")
	g := &sweeps.Rendezvous{Rank: 1, Machines: 2, Address: "fd00::7", Port: 21007}
	large, small := rendezvousEnv(g, 8, ""), rendezvousEnv(g, 1, "127.0.0.1")
	for _, want := range []string{
		"MASTER_ADDR=fd00::7", "PET_MASTER_PORT=21007", "PET_NNODES=2", "NODE_RANK=1", "PET_NPROC_PER_NODE=8", "JAX_COORDINATOR_ADDRESS=[fd00::7]:21007",
	} {
		if !slices.Contains(large, want) {
			t.Errorf("%s is not among %q", want, large)
		}
	}
	if slices.Contains(large, "RANK=1") || !slices.Contains(small, "RANK=1") || !slices.Contains(small, "WORLD_SIZE=2") {
		t.Errorf("with 8 GPUs %q, with one %q: only a single process has the rank of its machine", large, small)
	}
	if slices.ContainsFunc(small, func(v string) bool { return v == "GLOO_SOCKET_IFNAME=lo" }) {
		t.Error("the worker's own GLOO_SOCKET_IFNAME is replaced")
	}
}

// A port that another program uses is not one where processes can meet. Only the first machine needs it.
func TestIsPortTaken(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", ":0")
	if err != nil {
		t.Fatal(err)
	}
	port := l.Addr().(*net.TCPAddr).Port
	if !isPortTaken(&sweeps.Rendezvous{Machines: 2, Port: port}) || isPortTaken(&sweeps.Rendezvous{Rank: 1, Machines: 2, Port: port}) || isPortTaken(nil) {
		t.Errorf("port %d, which is in use", port)
	}
	l.Close()
	if isPortTaken(&sweeps.Rendezvous{Machines: 2, Port: port}) {
		t.Errorf("port %d is taken, and nobody uses it", port)
	}
}
