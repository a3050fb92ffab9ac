//go:build system && linux

package journeys_test

import (
	"fmt"
	"math"
	"os"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

// A script's output path is hard-coded. The user pastes the line of the warning, interrupts the sweep, and finishes it on a server.
func TestAHardCodedOutputPath(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ more, serverEpochs string }{
		"starting over": {"", "1 2 3"},
		"resuming":      {"resume: true\n", "3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, "gpu1")
			laptop, gpu1 := l.laptop, l.servers[0]
			script, err := os.ReadFile("testdata/hardcoded.py")
			must(t, err)
			laptop.write("project/train.py", string(script))
			laptop.write("project/data/bias.txt", "0.8")

			warned := laptop.ok("swath run sweep.yaml --slots 2 --name shared").WantStderr(t, "checkpoints/net/model.json")
			line := regexp.MustCompile(`outputs: \[.*\]`).FindString(harness.JoinWrappedLines(warned.Err))
			laptop.ok("swath results shared").WantStderr(t, "overwrite checkpoints/net/model.json", "swath status shared")
			// The pruner would stop trial 1, which the test interrupts.
			unpruned := strings.Replace(laptop.read("project/sweep.yaml"), "early_terminate:", "# early_terminate:", 1)
			laptop.write("project/sweep.yaml", unpruned+line+"\n"+c.more)
			left := laptop.read("project/checkpoints/net/model.json")
			laptop.ok("swath plan sweep.yaml").WantStderr(t, "hidden from the trials", "checkpoints/net/model.json")

			l.allow(1)
			run := laptop.start("swath run sweep.yaml --slots 1 --checkpoint-every 200ms")
			laptop.await("grep -q 'lr-search 1 2' ~/epochs")
			if c.more != "" {
				laptop.await(`swath checkpoints lr-search --json | grep -q '"index":1,.*"step":2,'`)
			}
			laptop.pressCtrlC(run).Want(t, 130).WantStderr(t, "hidden from the trials")

			l.allow(allTrials)
			laptop.ok("swath up gpu1 --slots 2")
			laptop.ok("swath run sweep.yaml")
			if got := gpu1.ok(`awk '$2 == 1 { print $3 }' ~/epochs | xargs`).Out; strings.TrimSpace(got) != c.serverEpochs {
				t.Errorf("the server trained the epochs %s of the interrupted trial, want %s", got, c.serverEpochs)
			}

			results := laptop.ok("swath results lr-search --format jsonl --where 'class == \"ok\"'")
			if strings.Contains(results.Err, "warning") {
				t.Errorf("the results have a warning: %s", results.Err)
			}
			rows := harness.ParseRows(t, results)
			for _, r := range rows {
				if want := accuracy(r.Params, math.Inf(1)); math.Abs(r.Metrics["val_acc"].(float64)-want) > 1e-8 {
					t.Errorf("trial %+v, want the accuracy %v", r, want)
				}
			}
			laptop.ok("swath checkpoints get lr-search/best --out ~/best")
			laptop.ok(fmt.Sprintf("mkdir ~/plain && cp -r train.py data ~/plain && python3 ~/plain/train.py --lr %v --width %v && diff -r ~/plain/checkpoints ~/best/checkpoints",
				rows[0].Params["lr"], rows[0].Params["width"]))
			if now := laptop.read("project/checkpoints/net/model.json"); now != left {
				t.Errorf("the user's model changed from %s to %s", left, now)
			}
			laptop.ok("swath down")
		})
	}
}
