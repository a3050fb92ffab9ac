//go:build system && linux

package journeys_test

import (
	"regexp"
	"strings"
	"testing"
)

// groupSweep has trials that take until the file go is on the worker.
const groupSweep = `name: lr
method: grid
metric: {name: loss}
parameters: {x: {values: [VALUES]}}
env: {HF_TOKEN: hf_planted, PG_CONN: host=planted.example}
setup: export MIRROR=planted-mirror
command: [sh, -c, 'until test $0 -lt 5 -o -e ~/go; do sleep 0.1; done; echo $2 $HF_TOKEN $PG_CONN $MIRROR; echo $2 >$SWATH_CHECKPOINT_DIR/args.txt; echo loss=$0', '${x}', --password, planted-too]
`

// Two researchers share a coordinator as in the guide to a shared server. They use one name and one path, and then one of them leaves.
func TestAGroupSharesACoordinator(t *testing.T) {
	t.Parallel()
	l := newLab(t, "server", "gpu1", "desk")
	anna, server, worker, ben := l.laptop, l.servers[0], l.servers[1], l.servers[2]
	for _, m := range l.servers {
		m.install(firstVersion)
	}
	tokenIn := regexp.MustCompile(`7420/(\S+)`)
	join := server.start("swath coordinator --listen 0.0.0.0:7420").AwaitStdout(`(swath worker --join \S+)`)
	worker.start("swath worker --slots 1 --join server:7420/" + tokenIn.FindStringSubmatch(join)[1]).AwaitStdout(`worker \S+ ready`)
	for name, m := range map[string]*machine{"anna": anna, "ben": ben} {
		token := server.ok("swath token create --role researcher --uses 1 --name " + name).Out
		m.ok("swath login server:7420/" + tokenIn.FindStringSubmatch(token)[1])
	}
	submit := func(m *machine, values string) {
		m.ok("cat >lr.yaml <<'END'\n" + strings.Replace(groupSweep, "VALUES", values, 1) + "END\nswath submit lr.yaml")
	}
	submit(anna, "1, 2")
	anna.ok("swath watch lr")
	submit(ben, "3, 5")

	// Ben's name, file and patterns never reach Anna's sweep unnoticed.
	ben.await("swath results lr-ben | grep -q finished")
	ben.ok("swath best lr").WantStdout(t, "x: 1").WantStderr(t, "anna", "lr-ben")
	ben.ok("swath best lr.yaml").WantStdout(t, "x: 3")
	anna.ok("swath logs lr/0").WantStdout(t, "planted-too hf_planted")
	for m, line := range map[*machine]string{
		ben:  "swath explain lr/0 && swath logs lr/0 && swath status lr --source",
		anna: "swath report lr -o lr.md && cat lr.md",
	} {
		if o := m.ok(line); strings.Contains(o.Out, "planted") || !strings.Contains(o.Out, "(left out)") {
			t.Errorf("want a placeholder for each of Anna's secrets:\n%s", o.Transcript())
		}
	}
	ben.ok("swath checkpoints get lr/best --out model && cat model/args.txt").WantStdout(t, "(left out)").WantStderr(t, "args.txt has (left out)")
	anna.ok("swath checkpoints get lr/best --out model && cat model/args.txt").WantStdout(t, "planted-too")
	ben.ok("! swath rm lr --yes")
	ben.ok("swath pause 'l*'").WantStderr(t, "skipping 1 sweep")
	ben.ok("swath resume 'l*'")

	// Ben leaves, and Anna gets his sweep.
	if o := server.ok("swath token revoke ben"); !strings.Contains(o.Out+o.Err, "lr-ben") {
		t.Errorf("his running sweep is not named:\n%s", o.Transcript())
	}
	server.ok("swath cancel '*' --by ben --yes && swath edit lr-ben --by anna --yes")
	anna.await("swath rm lr-ben --yes") // once its trial has stopped
	anna.ok("swath best lr").WantStdout(t, "x: 1")
}
