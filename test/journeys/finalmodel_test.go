//go:build system && linux

package journeys_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
)

// searchScript names its sweeps by the file's path, and continues after failed trials, as the scripting page says.
const searchScript = `set -e
swath run sweep.yaml >~/first.log || [ $? -eq 1 ]
swath checkpoints get sweep.yaml/best --out ~/first

sed -i 's/64, 128/64, 256/' sweep.yaml
swath run sweep.yaml >~/second.log || [ $? -eq 1 ]
swath extend sweep.yaml --best 1 --seeds 3 >~/seeds.log 2>&1 || [ $? -eq 1 ]
swath best sweep.yaml --json >~/winner.json

swath plan sweep.yaml --from sweep.yaml/best --set full=true --strict --json 2>~/plan.log | grep -q '"full":true'
swath run sweep.yaml --from sweep.yaml/best --set full=true
swath checkpoints get lr-search-final/0 --out ~/final
swath checkpoints get sweep.yaml/best --out ~/second
swath checkpoints get lr-search/best --out ~/first-again
`

// A shell script searches a space with a failing corner, edits it, checks the new winner, and trains it on all data.
func TestFromASearchToTheFinalModel(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	script, err := os.ReadFile("testdata/final.py")
	must(t, err)
	laptop.write("project/train.py", string(script))
	laptop.write("plain/train.py", string(script))
	// The trials of a random search do not depend on timing, so some always reach the corner.
	laptop.write("project/sweep.yaml", strings.Replace(readmeFile(t), "method: bayes", "method: random", 1))
	laptop.write("search.sh", searchScript)
	laptop.ok("sh ~/search.sh")

	laptop.ok("grep overflowed ~/first.log && grep overflowed ~/second.log")
	if log := laptop.read("seeds.log"); !strings.Contains(log, " failed") || strings.Contains(log, "overflowed") {
		t.Errorf("extend must count the old failures, without their error:\n%s", log)
	}
	var winner winningConfiguration
	must(t, json.Unmarshal([]byte(laptop.read("winner.json")), &winner))
	if winner.Params["width"] != 256.0 || winner.Count != 3 {
		t.Errorf("the winner is %+v, want three seeds of the edited file's width", winner)
	}
	laptop.ok("swath best sweep.yaml --json | diff - ~/winner.json")
	laptop.ok("diff -r ~/first ~/first-again")

	var model struct{ Seed int64 }
	must(t, json.Unmarshal([]byte(laptop.read("second/checkpoints/model.pt")), &model))
	for dir, full := range map[string]bool{"second": false, "final": true} {
		laptop.ok(fmt.Sprintf("cd ~/plain && python3 train.py --lr %v --width 256 --seed %d --full %t && diff -r checkpoints ~/%s/checkpoints",
			winner.Params["lr"], model.Seed, full, dir))
	}
}

// overfittingScript is best in its second epoch, and waits there until the test has seen that checkpoint.
const overfittingScript = `epoch=0
for acc in 0.5 0.$1 0.6; do
  epoch=$((epoch + 1)); echo $acc > "$SWATH_CHECKPOINT_DIR/epoch$epoch.pt"
  printf '{"step": %d, "metrics": {"val_acc": %s}}\n{"step": %d, "checkpoint": "epoch%d.pt"}\n' $epoch $acc $epoch $epoch >> "$SWATH_REPORT"
  while [ $epoch = 2 ] && [ ! -e ~/go$1 ]; do sleep 0.1; done
done`

// A script overfits. Without any option, the user gets the models with the ranked scores, even that of a beaten trial.
func TestTheModelsOfAScriptThatOverfits(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	laptop.write("project/train.sh", overfittingScript)
	laptop.write("project/s.yaml", "name: s\nmethod: grid\ncommand: [sh, train.sh, '${x}']\nmetric: {name: val_acc, goal: maximize}\nparameters: {x: {values: [9, 7]}}\n")
	run := laptop.start("swath run s.yaml --slots 2")
	for index, x := range []int{9, 7} {
		laptop.await(fmt.Sprintf(`swath checkpoints s --json | grep -q '"index":%d,.*"step":2,' && touch ~/go%d`, index, x))
	}
	run.Wait().Want(t, 0)
	laptop.ok("swath checkpoints get s/best --out ~/best && grep -x 0.9 ~/best/epoch2.pt")
	laptop.ok("swath checkpoints get s/1 --out ~/beaten && grep -x 0.7 ~/beaten/epoch2.pt")
	laptop.ok("swath checkpoints get s/best --last --out ~/last && grep -x 0.6 ~/last/epoch3.pt")
}
