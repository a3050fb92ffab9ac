package home

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"swath/internal/testutil"
	"swath/sweeps"
)

func TestCommandsWaitForARestart(t *testing.T) {
	defer func(d time.Duration) { RestartWait = d }(RestartWait)
	RestartWait = testutil.Patience
	for name, route := range map[string]func(addr string) (Route, error){
		"named": func(addr string) (Route, error) { return Route{Home: t.TempDir(), Coordinator: addr}, nil },
		"login": func(addr string) (Route, error) {
			r := Route{Home: t.TempDir()}
			if err := os.MkdirAll(filepath.Dir(loginFile(r.Home)), 0o700); err != nil {
				return r, err
			}
			return r, SaveLogin(r.Home, addr)
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			opt := Options{Listen: "127.0.0.1:0", Lease: time.Minute, Log: slog.New(slog.DiscardHandler), ArtifactQuota: -1}
			opt.Insecure = true // outside Linux, the other home would need a key
			s, err := Serve(dir, opt)
			if err != nil {
				t.Fatal(err)
			}
			opt.Listen = s.Addr
			r, err := route(s.Addr)
			if err := errors.Join(err, s.Stop()); err != nil {
				t.Fatal(err)
			}
			list := func(ctx context.Context) error {
				c, err := r.Connect(ctx, ToChange)
				if err != nil {
					return err
				}
				defer c.Close()
				_, err = c.Sweeps(ctx)
				return err
			}
			if err := list(WithoutRetry(t.Context())); !errors.Is(err, sweeps.ErrUnavailable) {
				t.Fatalf("without retries the error is %v", err)
			}
			restarts := 0
			r.Notef = func(string, ...any) { // the command has been waiting
				restarts++
				if s, err = Serve(dir, opt); err != nil {
					t.Fatal(err)
				}
			}
			if err := list(t.Context()); err != nil || restarts != 1 {
				t.Fatalf("error %v after %d restarts", err, restarts)
			}
			if err := s.Stop(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestRetryEnds(t *testing.T) {
	defer func(d time.Duration) { RestartWait = d }(RestartWait)
	RestartWait = 0
	tries := 0
	Route{}.Retry(t.Context(), func() bool { tries++; return true })
	if tries != 1 {
		t.Errorf("%d tries without any time to wait", tries)
	}
}

func TestRetryEndsAtTheDeadline(t *testing.T) {
	defer func(d time.Duration) { RestartWait = d }(RestartWait)
	RestartWait = time.Hour
	for deadline, want := range map[time.Duration]int{-time.Second: 1, time.Hour: 2} {
		tries := 0
		Route{}.Retry(RetryUntil(t.Context(), time.Now().Add(deadline)), func() bool { tries++; return tries < 2 })
		if tries != want {
			t.Errorf("%d tries with a deadline in %s, want %d", tries, deadline, want)
		}
	}
}

func TestOnlySafeCallsAreRepeated(t *testing.T) {
	for _, c := range []struct {
		method string
		code   codes.Code
		text   string
		want   bool
	}{
		{"RerunSweep", codes.Unavailable, "transport: Error while dialing: connection refused", true},
		{"RerunSweep", codes.Unavailable, "error reading from server: EOF", false},
		{"GetSweep", codes.Unavailable, "error reading from server: EOF", true},
		{"GetSweep", codes.Unavailable, "transport: authentication handshake failed", false},
		{"GetSweep", codes.NotFound, "no such sweep", false},
	} {
		if got := isRetryable("/swath.v1.SweepService/"+c.method, status.Error(c.code, c.text)); got != c.want {
			t.Errorf("%s after %q: repeated %t, want %t", c.method, c.text, got, c.want)
		}
	}
}

// A command that would take over the home waits for a coordinator that was just stopped, and then uses its successor.
func TestCommandsDoNotTakeOverDuringARestart(t *testing.T) {
	defer func(d time.Duration) { RestartWait = d }(RestartWait)
	RestartWait = time.Hour
	opt := Options{Listen: "127.0.0.1:0", Lease: time.Minute, Log: slog.New(slog.DiscardHandler), ArtifactQuota: -1}
	r := Route{Home: t.TempDir()}
	s, err := Serve(r.Home, opt)
	if err != nil {
		t.Fatal(err)
	}
	r.Notef = func(string, ...any) { // the command has been waiting
		if s, err = Serve(r.Home, opt); err != nil {
			t.Fatal(err)
		}
	}
	signalled, cancel := context.WithCancel(t.Context())
	cancel()
	for _, to := range []Purpose{ToWork, ToEnd, ToRun} {
		if err := s.Wait(signalled); err != nil {
			t.Fatal(err)
		}
		c, err := r.ConnectToHome(t.Context(), to, "s")
		if err != nil || c == nil || c.Offline {
			t.Fatalf("purpose %d: the client is %+v, and the error %v", to, c, err)
		}
		c.Close()
	}
	if err := s.Wait(signalled); err != nil {
		t.Fatal(err)
	}
	if RestartWait = 0; r.MayRestart() {
		t.Error("commands still wait when the time for a restart is over")
	}
}
