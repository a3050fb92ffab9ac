package fileio

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func init() { heartbeat = 200 * time.Millisecond }

// elsewhere makes the last claim of a directory that of a process on another machine, whose locks do not reach this one.
func elsewhere(t *testing.T, dir string, sign time.Time) {
	t.Helper()
	text, err := json.Marshal(Holder{Machine: "gpu7", Place: "another boot", PID: 1, Process: "x"})
	if err != nil {
		t.Fatal(err)
	}
	list := leaseNumbers(dir)
	path := leaseFile(dir, append([]int{1}, list...)[len(list)])
	if err := errors.Join(Replace(path, text), os.Chtimes(path, sign, sign)); err != nil {
		t.Fatal(err)
	}
}

func isHeld(t *testing.T, err error) {
	t.Helper()
	if held := (*HeldError)(nil); !errors.As(err, &held) {
		t.Errorf("the error is %v", err)
	}
}

func TestClaimIsForOneProcess(t *testing.T) {
	dir := t.TempDir()
	for range 3 { // whoever comes first, and after one that ended in order
		var won atomic.Pointer[DirLease]
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() {
				c, err := AcquireLease(dir, nil)
				if err != nil {
					isHeld(t, err)
				} else if !won.CompareAndSwap(nil, c) {
					t.Error("two have the folder")
				}
			})
		}
		all.Wait()
		isHeld(t, CheckNotHeld(dir))
		c := won.Load()
		if err := c.Check(); err != nil || c.Forced {
			t.Errorf("the winner has lost (%v), or used force (%t)", err, c.Forced)
		}
		c.Release()
		c.Release()
		if err := CheckNotHeld(dir); err != nil {
			t.Errorf("after the end: %v", err)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "*")); len(left) != 1 {
		t.Errorf("the folder has %v", left)
	}
}

// TestClaimOfADeadProcess: it is known at once that a process of this machine has ended.
func TestClaimOfADeadProcess(t *testing.T) {
	dir := t.TempDir()
	h := thisProcess()
	h.Process, h.PID = "an earlier one", 1<<22+1 // beyond all process numbers
	h.Machine, h.Locked = "an earlier name", true
	if err := ReplaceJSON(leaseFile(dir, 7), h); err != nil {
		t.Fatal(err)
	}
	if err := CheckNotHeld(dir); err != nil {
		t.Error(err)
	}
	c, err := AcquireLease(dir, func(Holder) { t.Error("it waits") })
	if err != nil {
		t.Fatal(err)
	}
	defer c.Release()
	if c.Forced {
		t.Error("a dead process does not go on")
	}
}

// A restarted container cannot see the previous process, but it shares that process's kernel and locks.
func TestLeaseOfAnotherContainer(t *testing.T) {
	if thisProcess().kernelBootID() == "" {
		t.Skip("this system does not tell")
	}
	for name, c := range map[string]struct {
		change      func(*Holder)
		alive, free bool
	}{
		"crashed":         {change: func(*Holder) {}, free: true},
		"running":         {change: func(*Holder) {}, alive: true},
		"without a lock":  {change: func(h *Holder) { h.Locked = false }},
		"another mount":   {change: func(h *Holder) { h.Device++ }},
		"another machine": {change: func(h *Holder) { h.Place = "another boot" }},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			first, err := AcquireLease(dir, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer first.Release()
			var h Holder
			if err := ReadJSON(first.path, &h); err != nil {
				t.Fatal(err)
			}
			h.Place, h.Process = thisProcess().kernelBootID()+"pid:[1]", "another one"
			c.change(&h)
			text, err := json.Marshal(h)
			if err := errors.Join(err, os.WriteFile(first.path, text, 0o644)); err != nil {
				t.Fatal(err)
			}
			if !c.alive {
				_ = first.file.Close() // as the kernel does when a process dies
			}
			if _, renewed, err := readLease(first.path); err != nil || renewed.IsZero() != c.free {
				t.Fatalf("the last heartbeat is %v, %v; want a free lease: %t", renewed, err, c.free)
			}
			if c.free {
				next, err := AcquireLease(dir, func(Holder) { t.Error("it waits") })
				if err != nil || next.Forced {
					t.Fatalf("got %+v, %v", next, err)
				}
				next.Release()
			}
		})
	}
}

// TestClaimOfAnotherMachine: whatever its clock says, a machine that sends heartbeats keeps the directory. One that is silent loses it,
// and notices that when it wakes up.
func TestClaimOfAnotherMachine(t *testing.T) {
	dir := t.TempDir()
	hour := time.Now().Add(-time.Hour)
	elsewhere(t, dir, hour)
	alive := make(chan struct{})
	go func() {
		defer close(alive)
		for i := range 8 {
			time.Sleep(heartbeat / 2)
			sign := hour.Add(time.Duration(i+1) * time.Second)
			_ = os.Chtimes(leaseFile(dir, 1), sign, sign)
		}
	}()
	_, err := AcquireLease(dir, nil)
	isHeld(t, err)
	<-alive

	waited := false
	c, err := AcquireLease(dir, func(h Holder) { waited = h.Machine == "gpu7" })
	if err != nil || !waited || !c.Forced {
		t.Fatalf("the folder of a silent machine: %v, waited %t", err, waited)
	}
	defer c.Release()
	other, err := os.Stat(leaseFile(dir, 1))
	if err == nil {
		t.Errorf("the silent machine still has %s", other.Name())
	}
	if err := os.Rename(c.path, leaseFile(dir, 3)); err != nil { // as if a third one had taken it
		t.Fatal(err)
	}
	if err := c.Check(); !errors.Is(err, ErrLost) {
		t.Errorf("whoever lost the folder is told %v", err)
	}
	<-c.Lost()
}

// Another machine's locks may be invisible and its clock wrong, so only its heartbeat shows that it lives.
func TestLiveHolderOnAnotherMachine(t *testing.T) {
	dir, other := t.TempDir(), Holder{Machine: "login2", Place: "another boot", PID: 7, Process: "p"}
	if err := ReplaceJSON(leaseFile(dir, 1), other); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		if _, isAlive := LiveHolder(dir); isAlive {
			t.Error("a holder without a heartbeat is alive")
		}
		time.AfterFunc(heartbeat, func() { os.Chtimes(leaseFile(dir, 1), time.Now(), time.Now()) })
		if h, isAlive := LiveHolder(dir); !isAlive || h != other {
			t.Errorf("the holder is %+v, and alive: %t", h, isAlive)
		}
	})
}
