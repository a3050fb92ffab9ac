package trainer

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"

	"swath/trainer/device"
)

func TestATrialWaitsForRoomOnItsGPU(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := Options{Log: slog.New(slog.DiscardHandler)}
		for _, c := range []struct {
			fullFor, wantCalls int
			want               error
		}{{0, 1, nil}, {3, 4, nil}, {1000, maxRoomPolls + 1, device.ErrOutOfMemory}} {
			calls := 0
			err := o.waitForRoom(t.Context(), func() error {
				if calls++; calls <= c.fullFor {
					return device.ErrOutOfMemory
				}
				return nil
			})
			if !errors.Is(err, c.want) || calls != c.wantCalls {
				t.Errorf("a GPU that is full %d times is opened %d times, with the result %v", c.fullFor, calls, err)
			}
		}
	})
}
