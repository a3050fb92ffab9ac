//go:build system && linux

package journeys_test

import "testing"

// In eveningSweep, no trial is complete before the file enough exists.
const eveningSweep = `name: evening
method: grid
metric: {name: loss}
parameters: {x: {values: [1, 9, 0]}}
early_terminate: {type: asha, guard: true}
time_limit: 3m
command: [sh, -c, 'i=0; until i=$((i+1)); echo epoch=$i loss=$0; test -e ~/enough; do sleep 0.5; done', '${x}']
`

// A training takes as long as the whole sweep may. The guard frees the slot of a hopeless trial, so the best configuration gets its turn.
func TestAnEveningIsAsShortAsOneTraining(t *testing.T) {
	t.Parallel()
	m := newLab(t).laptop
	run := m.start("cat >evening.yaml <<'END'\n" + eveningSweep + "END\nswath run evening.yaml --slots 2 && echo all done")
	m.await(`swath results evening --where 'x == 9' | grep -q stopped`)
	m.ok("touch ~/enough")
	run.AwaitStdout(`(all done)`)
	m.ok("swath best evening").WantStdout(t, "x: 0")
}
