//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"
)

// newCornerProject returns a shell with a sweep whose loss is x, and whose trials fail if x is 9 or more.
func newCornerProject(t *testing.T, values string) *shell {
	sh := newShell(t)
	sh.write("train.sh", `[ "$1" -lt 9 ] || { echo 'error: too wide' >&2; exit 1; }
echo "model $1" >"$SWATH_CHECKPOINT_DIR/model"
echo "copy $1" >"$SWATH_ARTIFACT_DIR/sweep.yaml"
echo "loss=$1"`)
	sh.write("sweep.yaml", `name: s
command: [sh, train.sh, "${x}", "${seed}"]
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {values: [`+values+`]}, seed: {value: 0}}
`)
	return sh
}

func TestAPathNamesTheTrialsOfItsLatestSweep(t *testing.T) {
	t.Parallel()
	sh := newCornerProject(t, "5, 6")
	sh.run("swath run sweep.yaml && sed -i.old 's/5, 6/4, 3/' sweep.yaml && swath run sweep.yaml").Want(t, 0)
	for _, c := range [][2]string{
		{"logs sweep.yaml/0", "loss=4"},
		{`logs "$PWD/sweep.yaml/best"`, "loss=3"},
		{"explain ./sweep.yaml/best", "s-2"},
		{"series sweep.yaml/1 --metric loss", "3"},
		{"compare s/best sweep.yaml/best", "s-2/1"},
		{"results --sweeps s,sweep.yaml", "s-2"},
		{"checkpoints get sweep.yaml/best --out model && cat model/model", "model 3"},
		{"artifacts get sweep.yaml/best sweep.yaml --out files && cat files/sweep.yaml", "copy 3"},
		{"tag sweep.yaml/0 sweep.yaml/best sweep.yaml --json", `"sweep":"s-2","trials":[0,1],"added":["sweep.yaml"]`},
		{"extend sweep.yaml/best x=2 --fresh", "s-2: 3 "},
		{"discard sweep.yaml/best --yes && swath logs sweep.yaml/best", "loss=3"},
	} {
		sh.run("swath "+c[0]).Want(t, 0).WantStdout(t, c[1])
	}
	sh.run("swath rm sweep.yaml --yes").Want(t, 2)
	sh.run("cp sweep.yaml other.yaml && swath logs other.yaml/0").Want(t, 2).WantStderr(t, "no sweep was started from other.yaml")
}

func TestAnOldFailureIsOnlyCounted(t *testing.T) {
	t.Parallel()
	sh := newCornerProject(t, "2, 3, 4, 9")
	sh.run("swath run sweep.yaml").Want(t, 1).WantStdout(t, "too wide").WantStderr(t, "--failed")
	o := sh.run("swath extend s/2 x=5 --fresh").Want(t, 0).WantStdout(t, "1 failed").WantStderr(t, "checks the ranking")
	if strings.Contains(o.Out+o.Err, "too wide") {
		t.Errorf("the old error is printed again:\n%s", o.Transcript())
	}
	sh.run("swath extend s/best x=10 --fresh").Want(t, 1).WantStdout(t, "2 failed", "trial 5: ", "too wide").WantStderr(t, "--failed")
	sh.run("swath watch s").Want(t, 1).WantStdout(t, "trial 3 and 1 more")
}
