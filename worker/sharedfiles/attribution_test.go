package sharedfiles

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestTheUsersOwnEditsAreNotShared(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		file, text        string
		withScore, shared bool
	}{
		{"figure.png", "", false, false}, {"conf/next.yaml", "", false, false}, {"next.yaml", "method: grid\nparameters: {lr: {values: []}}", true, false},
		{"scores.json", "", true, true}, {"net.pt", "", false, true},
	} {
		p, began := newProject(t), time.Now()
		var minutes atomic.Int64
		p.now = func() time.Time { return began.Add(time.Duration(minutes.Load()) * time.Minute) }
		trials := []*Trial{p.begin(0), p.begin(1)}
		for epoch := range 4 {
			minutes.Add(1)
			trials[epoch%2].RecordValue("loss", 1, true)
			if !c.withScore {
				minutes.Add(1)
			}
			p.write(c.file, fmt.Sprint(epoch, c.text))
		}
		minutes.Add(1)
		var found *Collision
		for _, trial := range trials {
			trial.End(PythonReads{})
			found = trial.Collision(true)
		}
		if (found != nil) != c.shared {
			t.Errorf("%+v: the collision is %+v", c, found)
		}
	}
}

// Only the second of two simultaneous saves is seen.
func TestADirectoryThatIsNamedAfterTheSecond(t *testing.T) {
	t.Parallel()
	for files, shared := range map[string]bool{
		"runs/10-15-00/m.pt": true, "runs/10-15-00/m.pt runs/10-15-01/m.pt": false, "runs/10-15-00/train.log": false, "vocabulary-300000/m.pt": false,
	} {
		p := newProject(t)
		var seconds atomic.Int64
		p.now = func() time.Time { return time.Date(2026, 12, 1, 10, 15, int(seconds.Load()), 0, time.UTC) }
		trials := []*Trial{p.begin(0), p.begin(1)}
		seconds.Add(5)
		saves(strings.Fields(files)...)(p, 0, 0)
		var found *Collision
		for _, trial := range trials {
			trial.End(PythonReads{})
			found = trial.Collision(true)
		}
		if (found != nil) != shared {
			t.Errorf("%s: the collision is %+v", files, found)
		}
	}
}
