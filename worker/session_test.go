//go:build unix

package worker

import (
	"fmt"
	"slices"
	"testing"

	"swath/proto/wire"
)

// The session has no heartbeat goroutine here, as if that goroutine were not scheduled before a preempted trial is reported.
func TestLeavingPrecedesReportsAtShutdown(t *testing.T) {
	t.Parallel()
	c := newCoordinator(t)
	var sent []string
	c.breakOn = func(m wire.WorkerMessage) int {
		sent = append(sent, fmt.Sprintf("%T", m))
		return mute
	}
	conn, err := c.dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := &session{agent: &Agent{shutdownBegun: make(chan struct{})}, conn: conn, ctx: t.Context()}
	close(s.agent.shutdownBegun)
	for _, m := range []wire.WorkerMessage{wire.Hello{}, wire.Exited{}, wire.Exited{}} {
		if err := s.send(m); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"wire.Hello", "wire.Leaving", "wire.Exited", "wire.Exited"}; !slices.Equal(sent, want) {
		t.Errorf("sent %v, want %v", sent, want)
	}
}
