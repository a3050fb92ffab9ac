package sweepcmd

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"swath/cli/app"
	"swath/sweeps"
)

func TestWatchDoesNotRetryAfterItsTimeout(t *testing.T) {
	t.Parallel()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	a := &commands{App: app.New("", nil, io.Discard, io.Discard)}
	a.Config.Home, a.Config.Coordinator = t.TempDir(), l.Addr().String()
	a.Config.Notef = func(format string, _ ...any) { t.Errorf("watch keeps trying to connect: %s", format) }
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if err := a.watch(t.Context(), "s", watchOptions{timeout: time.Nanosecond}); !errors.Is(err, sweeps.ErrUnavailable) {
		t.Errorf("the error is %v", err)
	}
}
