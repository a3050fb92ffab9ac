package wandb

import (
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

// definition returns a record of define_metric: 1 is the field of a name, 2 of a pattern.
func definition(field protowire.Number, name, steps string) []byte {
	b := protowire.AppendString(protowire.AppendTag(nil, field, protowire.BytesType), name)
	if steps != "" {
		b = protowire.AppendString(protowire.AppendTag(b, 4, protowire.BytesType), steps)
	}
	return protowire.AppendBytes(protowire.AppendTag(nil, 12, protowire.BytesType), b)
}

// define_metric says which metric has another's steps.
func TestMetricsHaveTheirSteps(t *testing.T) {
	c := newClient(t, newServer(t))
	runDir := filepath.Join(c.dir, "wandb", "run-1-r1")
	if err := os.MkdirAll(runDir, 0o755); err != nil {
		t.Fatal(err)
	}
	log := logOf(definition(1, "epoch", ""), definition(2, "val/*", "epoch"), definition(1, "val/part", "part"), recordOf(2, "_step", "0", "loss", "1"))
	if err := os.WriteFile(filepath.Join(runDir, "run-r1.wandb"), log, 0o644); err != nil {
		t.Fatal(err)
	}
	c.stream("r1", `{"files": {"wandb-history.jsonl": {"offset": 0, "content": [
		"{\"loss\": 5, \"val/acc\": 0.5, \"epoch\": 1.0, \"_step\": 10}",
		"{\"val/acc\": 0.75, \"_step\": 11}",
		"{\"val/part\": 3, \"part\": 0.5, \"_step\": 12}",
		"{\"val/part\": 4, \"part\": 1, \"_step\": 13}"]}}}`)
	c.wrote(`{"step": 1, "metrics": {"epoch": 1.0, "val/acc": 0.5}}
{"step": 10, "metrics": {"loss": 5}}
{"step": 1, "metrics": {"val/acc": 0.75}}
{"step": 12, "metrics": {"part": 0.5, "val/part": 3}}
{"step": 13, "metrics": {"part": 1, "val/part": 4}}`) // fractions are no steps
}
