package home

import (
	"context"
	"errors"
	"path"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"swath/internal/retry"
	"swath/sweeps"
)

// This file lets commands survive a restart of the coordinator.

// RestartWait is how long a command retries while its coordinator is unreachable. Only tests change it.
var RestartWait = 10 * time.Second

const retryInterval = 200 * time.Millisecond

type retryUntilKey struct{}

// WithoutRetry returns a context whose calls fail immediately if the coordinator is unreachable. It is for callers that have an
// alternative, or their own loop.
func WithoutRetry(ctx context.Context) context.Context {
	return RetryUntil(ctx, time.Time{})
}

// RetryUntil returns a context whose calls are not retried after a deadline. The first try is always made.
func RetryUntil(ctx context.Context, deadline time.Time) context.Context {
	return context.WithValue(ctx, retryUntilKey{}, deadline)
}

// Retry calls try until it returns false, for at most RestartWait. It tells the user if that takes more than a second.
func (r Route) Retry(ctx context.Context, try func() (again bool)) {
	began := time.Now()
	announced := false
	wait := RestartWait
	if deadline, has := ctx.Value(retryUntilKey{}).(time.Time); has {
		wait = min(wait, deadline.Sub(began))
	}
	for try() && time.Since(began) < wait {
		if !announced && time.Since(began) > time.Second {
			announced = true
			r.printNote("the coordinator does not respond; retrying for up to %s in case it is restarting", wait.Round(time.Second))
		}
		if !retry.Wait(ctx, retryInterval) {
			return
		}
	}
}

// mayHaveCrashed reports whether the home's coordinator left its address behind. If it is not running, it was killed, and its service
// manager may be restarting it. A `swath run` is never restarted.
func (r Route) mayHaveCrashed() bool {
	addr := Address(r.Home)
	return addr != "" && readLine(runAddressFile(r.Home)) != addr
}

// JustStopped reports whether the home's coordinator was told to stop less than RestartWait ago, and has no successor yet.
func (r Route) JustStopped() bool {
	stopped, err := time.Parse(time.RFC3339Nano, readLine(stopTimeFile(r.Home)))
	return err == nil && time.Since(stopped).Abs() < RestartWait && Address(r.Home) == ""
}

// MayRestart reports whether the home's coordinator, if it is not running, may be about to start again.
func (r Route) MayRestart() bool { return r.mayHaveCrashed() || r.JustStopped() }

// awaitRestart waits while the home's coordinator may be restarting. A command that took over the home meanwhile would keep the
// coordinator from starting, or would give up the trials that its workers still run.
func (r Route) awaitRestart(ctx context.Context) {
	r.Retry(ctx, func() bool { return r.JustStopped() || (r.mayHaveCrashed() && !InUse(r.Home)) })
}

// noResponseError marks the errors that mean that no coordinator answered, as opposed to one that refused.
type noResponseError struct{ error }

func (e noResponseError) Unwrap() error { return e.error }

// connectWithRetry repeats connect while a coordinator that is known to exist does not answer.
func (r Route) connectWithRetry(ctx context.Context, connect func() (*Client, error)) (c *Client, err error) {
	r.Retry(ctx, func() bool {
		c, err = connect()
		return errors.As(err, new(noResponseError)) && (r.TokenLoginAddress() != "" || r.MayRestart())
	})
	return c, err
}

// dialWithRetry is Dial for commands: the client repeats calls that fail because the coordinator is unreachable.
func (r Route) dialWithRetry(addr string) (*Client, error) {
	return r.dial(addr, sweeps.RoleResearcher, append(r.dialOptions(), grpc.WithChainUnaryInterceptor(r.retryCall), grpc.WithChainStreamInterceptor(r.retryStream))...)
}

func (r Route) retryCall(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, call grpc.UnaryInvoker, opts ...grpc.CallOption) (err error) {
	r.Retry(ctx, func() bool {
		err = call(ctx, method, req, reply, conn, opts...)
		return isRetryable(method, err)
	})
	return err
}

// retryStream retries only the start of a stream, because its caller may already have used earlier messages.
func (r Route) retryStream(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption,
) (stream grpc.ClientStream, err error) {
	r.Retry(ctx, func() bool {
		stream, err = open(ctx, desc, conn, method, opts...)
		return isRetryable(method, err)
	})
	return stream, err
}

// isRetryable reports whether a failed call can safely be sent again: it was never sent, or it only reads. A change that was sent may
// have been applied. gRPC distinguishes the causes only in the text.
func isRetryable(method string, err error) bool {
	if status.Code(err) != codes.Unavailable {
		return false
	}
	text := err.Error()
	name := path.Base(method)
	if strings.Contains(text, "Error while dialing") {
		return true
	}
	reads := strings.HasPrefix(name, "Get") || strings.HasPrefix(name, "List") || strings.HasPrefix(name, "Find") || strings.HasPrefix(name, "Explain")
	return reads && !strings.Contains(text, "handshake") // waiting does not fix a wrong certificate
}
