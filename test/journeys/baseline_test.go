//go:build system && linux

package journeys_test

import (
	"regexp"
	"testing"
)

// unluckyBaseline is best with the user's own learning rate, except on the default seed.
const unluckyBaseline = `import argparse, random
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=1e-3)
p.add_argument("--seed", type=int, default=0)
a = p.parse_args()
gain = 0 if a.lr != 0.5 else -0.02 if a.seed == 0 else 0.05
print(f"epoch=1 val_acc={0.8 + gain + random.Random(f'{a.seed} {a.lr}').gauss(0, 0.002):.4f}")
`

// The search seems to beat the user's line. The suggested check shows that the line is better.
func TestTheCheckFindsThatTheLineWasBest(t *testing.T) {
	t.Parallel()
	laptop := newLab(t).laptop
	laptop.write("project/train.py", unluckyBaseline)

	search := laptop.ok("swath run --run-cap 6 --vary lr=1e-4..1e-1 -- python3 train.py --lr 0.5").WantStdout(t, "the baseline (trial 0)", "luck")
	search.WantStderr(t, "checks the ranking and the baseline", "(16")
	laptop.ok("swath extend train --best 1 --seeds 2 --where 'lr < 1'").WantStdout(t, "7 finished")
	check := regexp.MustCompile("`(swath extend [^`]*)`").FindStringSubmatch(search.Err)[1]
	laptop.ok(check).WantStdout(t, "configurations and the baseline", "No configuration beat the baseline")
	laptop.ok("swath best train").WantStdout(t, "0.5")
}
