//go:build e2e && unix

package e2e_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"swath/test/harness"
)

// TestNotifications: users are notified when their sweep ends, is paused or has a failed trial, even if the webhook fails at first.
func TestNotifications(t *testing.T) {
	var mu sync.Mutex
	var heard []string
	asked := 0
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if asked++; asked == 1 {
			http.Error(w, "come again", http.StatusServiceUnavailable)
			return
		}
		var m struct{ Text, Event, Sweep string }
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		heard = append(heard, m.Event+" "+m.Sweep+"\n"+m.Text)
	}))
	defer hook.Close()
	mail := filepath.Join(t.TempDir(), "mail")
	settings := harness.WriteTempFile(t, "settings.yaml", "channel:\n  lab-chat: "+hook.URL+"\n  mail: 'echo \"$SWATH_NEWS_EVENT: $SWATH_NEWS_TITLE\" >> "+mail+"'\n")
	home := t.TempDir()
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--home", home, "--config", settings)...)
	}

	do("notify").Want(t, 0).WantStdout(t, "lab-chat\nmail\n")
	if o := do("notify", "phone"); o.Code == 0 || !strings.Contains(o.Err, "no channel \"phone\"\nhint: the configured channels are lab-chat, mail") {
		t.Errorf("exit code %d, %s", o.Code, o.Err)
	}
	good := harness.WriteTempFile(t, "good.yaml", "method: grid\nmetric: {name: loss}\nnotify: [lab-chat, nobody]\nparameters: {x: {values: [2, 1]}}\ncommand: [sh, -c, 'echo loss=$0', '${x}']\n")
	if o := do("run", good).Want(t, 0); !strings.Contains(o.Err, "the coordinator has no channel nobody") {
		t.Errorf("the run says\n%s", o.Err)
	}
	mu.Lock()
	if len(heard) != 1 || !strings.HasPrefix(heard[0], "ended good\n") || !strings.Contains(heard[0], "2 trials: 2 finished\nbest trial: 1 (") || !strings.Contains(heard[0], "x=1") {
		t.Errorf("heard %q", heard)
	}
	mu.Unlock()
	do("run", harness.WriteTempFile(t, "bad.yaml", "method: grid\nnotify: mail\nparameters: {x: {min: 1, max: 20}}\ncommand: [sh, -c, 'echo no data >&2; exit 3']\n"))
	do("run", harness.WriteTempFile(t, "half.yaml", "method: grid\nnotify: mail\nparameters: {x: {values: [1, 0]}}\ncommand: [sh, -c, 'sleep 1; exit $0', '${x}']\n"), "--slots", "1")
	text, err := os.ReadFile(mail)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"paused: sweep bad is paused: its first 10 trials all failed with the same error: exit code 3: no data\n",
		"failed: a trial of sweep half has failed: trial 0: exit code 1\n",
		"ended: sweep half is finished\n",
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the mail is\n%s\nwithout %s", text, want)
		}
	}
}
