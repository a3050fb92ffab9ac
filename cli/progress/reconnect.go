package progress

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/retry"
	"swath/launch"
	"swath/sweeps"
)

// reconnectTimeout is how long a command that follows a sweep or a trial waits for a coordinator that has stopped: long enough
// for a machine to reboot.
const reconnectTimeout = 10 * time.Minute

// noteFunc tells the user that the connection was lost or restored.
type noteFunc func(format string, args ...any)

func (r *reporter) noteConnection(format string, args ...any) { r.a.Note(format, args...) }

// Reconnect waits until a coordinator serves the sweep again, or the home directory shows that the sweep has ended. previous
// is the lost connection, which must stay open, and lost is its error. It does not wait for a coordinator that rejects the user.
func (a *Follower) Reconnect(ctx context.Context, previous *home.Client, sweep string, lost error, note noteFunc) (*home.Client, error) {
	if previous.OverSSH() {
		return a.reconnectSSH(ctx, previous, sweep, note)
	}
	ctx = home.WithoutRetry(ctx) // this loop retries
	announced := false
	usesLogin := previous.Addr != "" && previous.Addr == a.Config.LoginAddress()
	for end := console.Now().Add(reconnectTimeout); console.Now().Before(end); {
		if !retry.Wait(ctx, time.Second) {
			return nil, ctx.Err()
		}
		cl, err := a.Config.SingleTarget(usesLogin).Connect(ctx, home.ToRead)
		if err == nil {
			var st *sweeps.SweepStatus
			if st, err = cl.Sweep(ctx, sweep); err == nil && (!cl.Offline || st.State.Terminal()) {
				if announced {
					note("reconnected to the coordinator")
				}
				return cl, nil
			}
			cl.Close()
			if errors.Is(err, sweeps.ErrNotFound) || errors.Is(err, sweeps.ErrUnauthenticated) || errors.Is(err, sweeps.ErrForbidden) {
				return nil, err
			}
		}
		if !announced {
			note("lost the connection to the coordinator; waiting until it is back")
			announced = true
		}
	}
	return nil, fmt.Errorf("the coordinator did not come back within %s: %w", console.Duration(reconnectTimeout), lost)
}

// reconnectSSH waits until a client has logged in again. The time without a network does not count, because a laptop may be offline all
// night while its sweep continues.
func (a *Follower) reconnectSSH(ctx context.Context, cl *home.Client, sweep string, note noteFunc) (*home.Client, error) {
	note("lost the connection to %s; waiting until it is back", cl.Addr)
	for end := console.Now().Add(reconnectTimeout); ; {
		if !retry.Wait(ctx, time.Second) {
			return nil, ctx.Err()
		}
		_, err := cl.Sweep(ctx, sweep)
		switch cause := cl.Link.Err(); {
		case err == nil:
			note("reconnected to the coordinator")
			return cl.Borrow(), nil
		case !errors.Is(err, sweeps.ErrUnavailable):
			return nil, err
		case errors.Is(cause, launch.ErrRejected):
			return nil, cause
		case errors.Is(cause, launch.ErrUnreachable):
			end = console.Now().Add(reconnectTimeout)
		case console.Now().After(end):
			return nil, fmt.Errorf("the coordinator did not come back within %s: %w", console.Duration(reconnectTimeout), cmp.Or(cause, err))
		}
	}
}
