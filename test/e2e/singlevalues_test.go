//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// overfitting reports its size before it trains, and evaluates once afterward. It is best after two epochs. With CRASH, it fails after
// the third epoch. FORMAT has a step, a name and a value.
const overfitting = `cd "$SWATH_CHECKPOINT_DIR"; i=$(cat last 2>/dev/null || echo 0)
say() { printf "$FORMAT\n" $i $1 $2 >>"${OUT:-$SWATH_REPORT}"; }
say size $((x * 10))
while [ $i -lt $epochs ]; do
  i=$((i + 1)); say loss $((100 / i)); echo $i >last
  if [ "$CRASH$i" = yes3 ]; then echo '{"checkpoint": "last", "step": 3}' >>"$SWATH_REPORT"; exit 1; fi
done
say acc $((100 - x - 10 * epochs))`

func TestMetricsThatAreReportedOnceEqualThoseOfAPlainRun(t *testing.T) {
	t.Parallel()
	for source, env := range map[string]string{"printed": `OUT: /dev/stdout, FORMAT: "epoch=%d %s=%d"`, "reported": `FORMAT: '{"step": %d, "%s": %d}'`} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			do := func(args ...string) string {
				t.Helper()
				return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0).Out
			}
			run := func(name, keys, epochs, crash string) {
				t.Helper()
				do("run", harness.WriteTempFile(t, "s.yaml", "name: "+name+"\n"+keys+"\nenv: {"+env+", CRASH: '"+crash+"'}\n"+
					"metric: {name: score, goal: maximize}\nmetrics: [{name: score, expr: acc - size / 10}, {name: cost, expr: loss + size}]\n"+
					"parameters: {x: {values: [1, 2]}, epochs: {values: "+epochs+"}}\n"+
					"command:\n  - sh\n  - -c\n  - |\n    "+strings.ReplaceAll(overfitting, "\n", "\n    ")+"\n"), "--slots", "1", "--http", "off")
			}
			outcome := func(name string) string {
				t.Helper()
				query := func(columns string) string {
					return do("results", name, "--where", "x == 1 && epochs == 4", "--columns", columns, "--format", "csv")
				}
				text, trial := query("best.score,acc.max,size,cost.min,cost.max"), name+"/"+strings.Fields(query("index"))[1]
				for _, metric := range []string{"size", "acc", "loss", "score", "cost"} {
					for line := range strings.Lines(do("series", trial, "--metric", metric, "--format", "csv")) {
						text += strings.Join(strings.Split(line, ",")[2:5], " ") + "\n"
					}
				}
				return text
			}
			run("plain", "method: grid", "[4]", "")
			run("interrupted", "method: grid\nretries: 1", "[4]", "yes")
			run("promoted", "method: asha\nbudget: {parameter: epochs, eta: 2}\nrun_cap: 3\ninclude: [{x: 1}, {x: 2}]", "[2, 4]", "")
			run("chained", "method: grid\ncontinue: epochs", "[1, 2, 4]", "")
			run("extended", "method: grid", "[2]", "")
			do("extend", "extended/best", "epochs=4", "--http", "off")
			want := outcome("plain")
			if !strings.Contains(want, "\n58,59,10,35,110\n") {
				t.Errorf("a plain run has\n%s", want)
			}
			for _, name := range []string{"interrupted", "promoted", "chained", "extended"} {
				if got := outcome(name); got != want {
					t.Errorf("the %s trial has\n%s\nand a plain run has\n%s", name, got, want)
				}
			}
		})
	}
}
