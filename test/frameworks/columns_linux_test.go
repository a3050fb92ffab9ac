//go:build e2e

package frameworks_test

import (
	"fmt"
	"slices"
	"testing"

	"swath/test/harness"
)

// richScript prints a line that is longer than 80 columns. At that width, Rich would break it after "val/reward:".
const richScript = `from rich.console import Console
Console().print("=" * 64 + " val/reward: 0.123456789")
`

// lightningScript has no logger, so its metrics appear only in the progress bar.
const lightningScript = `import lightning, torch
from lightning.pytorch.callbacks import RichProgressBar

class Model(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.layer = torch.nn.Linear(1, 1)

    def training_step(self, batch):
        self.log_dict({"train/policy_loss": 1.5, "train/value_loss": 2.5, "train/reward": 0.5}, prog_bar=True)
        return self.layer(batch).sum()

    def validation_step(self, batch):
        self.log("val/reward", 0.125, prog_bar=True)

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), lr=0.1)

data = torch.utils.data.DataLoader(torch.ones(2, 1))
trainer = lightning.Trainer(max_epochs=1, logger=False, enable_checkpointing=False, callbacks=[RichProgressBar()])
trainer.fit(Model(), data, data)
`

func TestRichDoesNotWrapMetrics(t *testing.T) {
	if python == "" {
		t.Skip("no Python with Rich and Lightning: set SWATH_FRAMEWORKS to one")
	}
	t.Parallel()
	for _, c := range []struct {
		name, script string
		want         float64
	}{{"rich", richScript, 0.123456789}, {"lightning", lightningScript, 0.125}} {
		t.Run(c.name, func(t *testing.T) {
			file := harness.WriteTempFile(t, "s.yaml", fmt.Sprintf(`name: s
command: [%q, %q]
method: grid
metric: {name: val/reward, goal: maximize}
parameters: {seed: {value: 1}}
`, python, harness.WriteTempFile(t, "train.py", c.script)))
			home := harness.WorkerHome(t)
			harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
			if got := curveOf(t, "s/0", "val/reward", "--home", home); !slices.EqualFunc(got, []float64{c.want}, isRounded) {
				t.Errorf("val/reward is %v, want %v", got, c.want)
			}
		})
	}
}
