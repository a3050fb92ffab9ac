//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

func TestSeveralCurvesAreAmbiguous(t *testing.T) {
	t.Parallel()
	const runs = `for top in 9 5; do for e in 1 2 3; do v=0.$((top - $1))$e; `
	for name, c := range map[string]struct{ script, last string }{
		"epochs":            {runs + `echo "epoch=$e acc=$v"; done; done`, "s/0: acc 0.43"},
		"titles":            {runs + `echo "Epoch $e/3"; echo "acc: $v"; done; done`, "s/0: acc 0.43"},
		"titles and steps":  {runs + `echo "Epoch $e/3"; echo "step ${e}00 acc: $v"; done; done`, "s/0: acc 0.43"},
		"fractional epochs": {runs + `echo "{'acc': $v, 'epoch': $e.5}"; done; done`, "s/0: acc 0.43"},
		"long output":       {runs + `echo "epoch=$e acc=$v"; [ $top$e = 53 ] || yes working | head -9000; done; done`, "s/0: acc 0.43"},
		"no steps":          {`echo acc=0.$((9 - $1)); echo acc=0.$1`, "s/1: acc 0.2"},
		"running mean":      {`echo mean acc=0.$((9 - $1)); echo mean acc=0.$((5 - $1))`, "s/0: acc 0.4"},
	} {
		t.Run(name, func(t *testing.T) {
			run, swath := scripted(t, c.script, accOfTwo)
			run.WantStdout(t, "best trial: 0").WantStderr(t, "may not be one curve", "metrics: [{name: acc, last: true}]", "role: average")
			swath("status", "s", "--json").WantStdout(t, `"in_doubt":true`)
			file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\n"+accOfTwo+"metrics: [{name: acc, last: true}]\n")
			swath("reread", "s", "--metrics", file).Want(t, 0)
			wantNoWarning(t, swath("best", "s").WantStdout(t, c.last))
			for _, rule := range []string{"last: false", "mean: true"} {
				run, _ = scripted(t, c.script, accOfTwo+"metrics: [{name: acc, "+rule+"}]\n")
				wantNoWarning(t, run)
			}
		})
	}
}

func TestSeveralCurvesAreAmbiguousFromEverySource(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ output, rules string }{
		"report":          {`"{\"epoch\": $e, \"acc\": $v}" >>"$SWATH_REPORT"`, ""},
		"epoch as metric": {`"{\"metrics\": {\"epoch\": $e, \"acc\": $v}}" >>"$SWATH_REPORT"`, ""},
		"pattern":         {`"epoch=$e got $v"`, "metrics: [{name: acc, pattern: 'epoch=(?P<step>[0-9]+) got (?P<value>[0-9.]+)'}]\n"},
	} {
		t.Run(name, func(t *testing.T) {
			run, _ := scripted(t, `for top in 9 5; do for e in 1 2 3; do v=0.$((top - $1))$e; echo `+c.output+"; done; done", accOfTwo+c.rules)
			run.WantStderr(t, "may not be one curve")
		})
	}
}

func TestOneCurveIsNotAmbiguous(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"same winner":          `echo acc=0.9$1; echo acc=0.$1`,
		"both streams":         `for e in 1 2 3; do echo "epoch=$e acc=0.$1$e"; echo "epoch=$e acc=0.$1$e" >&2; done`,
		"steps of an epoch":    `for e in 1 2; do for s in 1 2 3; do echo "epoch=$e step=$s acc=0.$1$e$s"; done; done`,
		"steps below a title":  `for e in 1 2; do echo "Epoch $e"; for s in 1 2 3; do echo "step=$s acc=0.$1$e$s"; done; done`,
		"steps on other lines": `for s in 1 2; do echo "step ${s}00"; echo "acc: 0.$((9 - $1))$s"; done; echo "step 300"; echo "acc: 0.$1"`,
		"best epoch again":     `for e in 1 2 3 2; do echo "epoch=$e acc=0.$1$((9 - e % 2))"; done`,
		"reported steps of an epoch": `for e in 0 1; do for s in 1 2 3; do
echo "{\"step\": $s, \"metrics\": {\"epoch\": $e, \"acc\": 0.$1$e$s}}"; done; done >>"$SWATH_REPORT"`,
		"resumed reports": `for e in $(seq $SWATH_ATTEMPT 4); do echo "{\"epoch\": $e, \"acc\": 0.$1$e}"; done >>"$SWATH_REPORT"
echo weights >"$SWATH_CHECKPOINT_DIR/model"; echo '{"step": 1, "checkpoint": "model"}' >>"$SWATH_REPORT"; [ $SWATH_ATTEMPT = 2 ]`,
		"resumption": `for e in $(seq $SWATH_ATTEMPT 4); do echo "Epoch $e/4 acc=0.$1$e"; done
echo weights >"$SWATH_CHECKPOINT_DIR/model"; echo '{"step": 4, "checkpoint": "model"}' >>"$SWATH_REPORT"; [ $SWATH_ATTEMPT = 2 ]`,
	} {
		t.Run(name, func(t *testing.T) {
			_, swath := scripted(t, script, accOfTwo+"retries: 1\n")
			if status := swath("status", "s", "--json").Want(t, 0).Out; strings.Contains(status, "in_doubt") {
				t.Errorf("the winner is in doubt: %s", status)
			}
		})
	}
}

func TestAWordDoesNotSilentlyRemoveTheLastValidation(t *testing.T) {
	t.Parallel()
	_, swath := scripted(t, `for e in 1 2 3; do echo "Epoch $e/4"; echo "val_acc: 0.$((5 - $1))$e"; done
echo "Epoch 4/4"; echo "Evaluating on the test set"; echo "val_acc: 0.9$1"`, strings.Replace(accOfTwo, "acc", "val_acc", 1))
	swath("best", "s").WantStderr(t, "warning: trial 1 would win by final_val_acc")
}
