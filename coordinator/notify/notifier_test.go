package notify

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// TestABetterTrialIsTold: a new best trial triggers a notification, and an unchanged one does not.
func TestABetterTrialIsTold(t *testing.T) {
	defer func(d time.Duration) { newBestInterval = d }(newBestInterval)
	newBestInterval = 0
	c := coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{Dispatch: dispatch.DefaultConfig(), Channels: []string{"mail"}})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	<-c.Ready()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	mail := filepath.Join(t.TempDir(), "mail")
	channel, err := ParseChannel(`echo "$SWATH_NEWS_EVENT: $(echo $SWATH_NEWS_TEXT)" >> ` + mail)
	if err != nil {
		t.Fatal(err)
	}
	notifications := New(map[string]Channel{"mail": channel}, slog.New(slog.DiscardHandler))
	notifications.StartWatching(c)

	source := "method: grid\nmetric: {name: loss}\nnotify: mail\nparameters: {x: {values: [1, 2, 3, 4]}}\ncommand: [train]\n"
	if _, err := c.Submit(t.Context(), sweeps.Submission{ID: "s0000000000000001", Source: []byte(source), File: "a.yaml", Name: "a"}); err != nil {
		t.Fatal(err)
	}
	s, err := c.Connect(t.Context(), dispatch.Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	hear := func(what func(any) bool) {
		t.Helper()
		for {
			messages, err := s.NextMessages(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if slices.ContainsFunc(messages, what) {
				return
			}
		}
	}
	heard := func() int {
		text, _ := os.ReadFile(mail) // there may be none yet
		return strings.Count(string(text), "better: ")
	}
	for i, loss := range []float64{3, 2, 5} { // of the trials in order; the last one is not better
		ref := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s0000000000000001", Index: int64(i)}, Attempt: 1}
		hear(func(m any) bool { start, is := m.(dispatch.Start); return is && start.Ref == ref })
		if err := s.RecordPoints(t.Context(), ref, 0, []sweeps.Point{{Metric: "loss", Value: loss, Time: time.Now()}}); err != nil {
			t.Fatal(err)
		}
		hear(func(m any) bool { _, is := m.(coordinator.PointsAck); return is }) // as a worker does
		if err := s.OnExited(ref, sweeps.Outcome{Class: sweeps.ClassOK}, time.Second, 0, nil); err != nil {
			t.Fatal(err)
		}
		for end := time.Now().Add(20 * time.Second); heard() < min(i+1, 2) && time.Now().Before(end); {
			time.Sleep(10 * time.Millisecond)
		}
	}
	notifications.Close()
	text, err := os.ReadFile(mail)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(lines) != 2 || !strings.Contains(lines[0], "best trial: 0 (") || !strings.Contains(lines[1], "best trial: 1 (") {
		t.Errorf("the mail is\n%s", text)
	}
}

func TestAHangIsNotifiedOnce(t *testing.T) {
	mail := filepath.Join(t.TempDir(), "mail")
	channel, err := ParseChannel(`echo $SWATH_NEWS_EVENT >> ` + mail)
	if err != nil {
		t.Fatal(err)
	}
	n := New(map[string]Channel{"mail": channel}, slog.New(slog.DiscardHandler))
	n.sendCtx = t.Context()
	n.coordinator = coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{})
	sw := &sweeps.Sweep{Name: "a", File: "a.yaml", Source: []byte("method: grid\nnotify: mail\nparameters: {x: {values: [1]}}\ncommand: [train]\n")}
	notified := map[int64]bool{}
	for _, w := range []sweeps.Warning{
		{Kind: sweeps.WarnSilent, Trial: 1, Problem: "may hang for 5m"},
		{Kind: sweeps.WarnSilent, Trial: 1, Problem: "may hang for 6m"},
		{Kind: sweeps.WarnSilent, Trial: 2, Problem: "may hang for 5m"},
		{Kind: sweeps.WarnRemark, Trial: 3, Problem: "another kind"},
	} {
		n.notifyNewHangs(&sweeps.SweepStatus{Sweep: sw, AllWarnings: sweeps.Warnings{w}}, notified)
	}
	n.deliveries.Wait()
	if text, err := os.ReadFile(mail); err != nil || string(text) != "hanging\nhanging\n" {
		t.Errorf("the events are %q (%v), want one for each of two trials", text, err)
	}
}

func TestAnOutageIsNotifiedOnce(t *testing.T) {
	mail := filepath.Join(t.TempDir(), "mail")
	channel, err := ParseChannel(`echo $SWATH_NEWS_EVENT >> ` + mail)
	if err != nil {
		t.Fatal(err)
	}
	n := New(map[string]Channel{"mail": channel}, slog.New(slog.DiscardHandler))
	n.sendCtx = t.Context()
	n.coordinator = coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{})
	sw := &sweeps.Sweep{Name: "a", File: "a.yaml", Source: []byte("method: grid\nnotify: mail\nparameters: {x: {values: [1]}}\ncommand: [train]\n")}
	var notified time.Time
	for _, c := range []struct {
		name             string
		goodStart, since int64
		want             int
	}{
		{"the wait begins", 1, 10, 1},
		{"a try fails", 1, 10, 1},
		{"an older trial has finished", 5, 20, 1},
		{"a later trial has finished", 25, 30, 2},
	} {
		sw.Recovery.LastGoodStart, sw.Outage.Since = time.Unix(c.goodStart, 0), time.Unix(c.since, 0)
		n.notifyNewOutage(sw, &notified)
		n.deliveries.Wait()
		if text, err := os.ReadFile(mail); err != nil || strings.Count(string(text), "waiting") != c.want {
			t.Errorf("%s: the events are %q (%v), want %d", c.name, text, err, c.want)
		}
	}
}
