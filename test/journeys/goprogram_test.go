//go:build system && linux

package journeys_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
)

var commandBlock = regexp.MustCompile("(?ms)^```sh slow\n(.*?)^```")

// interruptions kills the first attempt and stops the second one, each after it has saved two more checkpoints.
const interruptions = `./train &
case $SWATH_ATTEMPT in
1) signal=KILL ;;
2) signal=TERM ;;
*) wait $!; exit ;;
esac
saved() { grep -c '"checkpoint"' "$SWATH_REPORT" 2>/dev/null || true; }
before=$(saved)
until [ "$(saved)" -ge $((before + 2)) ] 2>/dev/null; do sleep 0.01; done
kill -$signal $!
wait $!
exit 1
`

const interruptedSweep = `command: [COMMAND]
method: grid
metric: {name: val_acc, goal: maximize, last: 1}
retries: 2
parameters: {lr: {value: 0.02}, hidden: {value: 64}, epochs: {value: 40}, seed: {value: 7}}
`

// A user follows docs/guides/go.md, in a module outside the checkout. Then a trial of the example is interrupted.
func TestTrainInGo(t *testing.T) {
	t.Parallel()
	lab := newLab(t, "gpu1")
	laptop := lab.laptop
	repository := harness.InCheckout(".")
	guide, err := os.ReadFile(filepath.Join(repository, "docs/guides/go.md"))
	must(t, err)
	blocks := commandBlock.FindAllStringSubmatch(string(guide), -1)

	// The machines have no Go, so the test builds the module. With swath's go.sum, that needs no checksum database.
	script := strings.ReplaceAll("cp /path/to/swath/go.sum .\n"+blocks[0][1], "/path/to/swath", `"$1"`)
	build := exec.Command("sh", "-ec", script, "sh", repository)
	build.Dir = laptop.path("classifier")
	laptop.ok("mkdir ~/classifier")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	inModule := func(commands string) harness.Outcome { return laptop.ok("set -e; cd ~/classifier\n" + commands) }
	for _, block := range blocks[1:] {
		if o := inModule(block[1]); strings.Contains(o.Err+o.Out, "warning") {
			t.Errorf("the guide's commands warn:\n%s", o.Transcript())
		}
	}
	var model struct {
		Epoch   int
		Weights map[string][]float64
	}
	must(t, json.Unmarshal([]byte(laptop.read("classifier/best/epoch-000012.json")), &model))
	if model.Epoch != 12 || len(model.Weights["hidden"]) != 12*12*64 {
		t.Errorf("the best model has %d epochs and %d hidden weights, want 12 epochs of the wide model", model.Epoch, len(model.Weights["hidden"]))
	}
	inModule("swath results remote --where 'val_acc > 0.95' --format jsonl | grep .")
	inModule("swath results remote --where 'state == \"finished\"' --format jsonl | grep '\"worker\":\"gpu1'")

	inModule("swath extend lines --best 1 --seeds 2")
	inModule("swath results lines --where 'seed == 1' --format jsonl | grep .")

	laptop.write("classifier/interrupt.sh", interruptions)
	laptop.write("classifier/plain.yaml", strings.Replace(interruptedSweep, "COMMAND", "./train", 1))
	laptop.write("classifier/interrupted.yaml", strings.Replace(interruptedSweep, "COMMAND", "sh, interrupt.sh", 1))
	inModule(`for sweep in plain interrupted; do
		swath run $sweep.yaml --name $sweep
		swath checkpoints get $sweep/best --out $sweep
		swath series $sweep/0 --format csv | cut -d, -f2-5 >$sweep.csv
	done
	diff -r plain interrupted
	diff plain.csv interrupted.csv
	test "$(grep -c train_loss plain.csv)" = 40`)
	inModule("swath logs interrupted/0 --attempt 2 2>&1").WantStdout(t, "resuming after epoch", "terminated signal received")
	inModule("swath logs interrupted/0 --attempt 3 2>&1").WantStdout(t, "resuming after epoch")
}
