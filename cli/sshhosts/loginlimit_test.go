package sshhosts

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestEightLoginsAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started atomic.Int32
		finish := make(chan struct{})
		go forEachHost(make([]hostRecord, 30), func(int, hostRecord) {
			started.Add(1)
			<-finish
		})
		for finished := range int32(30) {
			synctest.Wait()
			if got, want := started.Load(), min(finished+8, 30); got != want {
				t.Errorf("after %d logins have ended, %d have started, want %d", finished, got, want)
			}
			finish <- struct{}{}
		}
	})
}
