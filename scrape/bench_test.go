package scrape_test

import (
	"strings"
	"testing"

	"swath/scrape"
)

// BenchmarkScannerLine measures what a line costs that a program prints: most have no metric.
func BenchmarkScannerLine(b *testing.B) {
	for _, bm := range []struct{ name, line string }{
		{"other", "2026-03-01 12:30:05,123 - data - INFO - read shard 17 of 128 from /data/train/shard-0017.tar in 0.31 s"},
		{"metric", "epoch=3 loss=0.3123 acc=0.9121 lr=0.0003"},
		{"record", `{"time": "2026-03-01T12:30:05Z", "task": "sums", "loss": 0.3123, "acc": 0.9121}`},
		{"long", strings.Repeat("loss=0.3123 val loss: 0.4 ", 10_000)},
		{"keras", "100/100 ━━━━━━━━━━━━━━━━━━━━ 1s 3ms/step - accuracy: 0.8571 - loss: 0.4955 - val_accuracy: 0.9512"},
	} {
		b.Run(bm.name, func(b *testing.B) {
			s, err := scrape.NewLineScanner([]scrape.Rule{{Name: "loss"}})
			if err != nil {
				b.Fatal(err)
			}
			line := []byte(bm.line)
			b.SetBytes(int64(len(line)))
			b.ReportAllocs()
			for b.Loop() {
				s.Line(line)
			}
		})
	}
}
