package vit

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"swath/trainer/picture"
	"swath/trainer/protocol"
)

func TestALoadedClassifierHasTheAccuracyOfItsTrial(t *testing.T) {
	params := map[string]any{
		"dataset": "shapes", "train_images": 200, "test_images": 60, "image_size": 16, "patch_size": 4, "embed_dim": 16, "heads": 2, "mlp_dim": 16,
		"encoder_layers": 1, "batch_size": 20, "epochs": 12, "warmup_epochs": 11, "learning_rate": 0.005, "seed": -3, "device": "cpu",
	}
	object, _ := json.Marshal(params)
	var printed strings.Builder
	session, err := protocol.NewSession(object, t.TempDir(), &printed)
	if err == nil {
		err = Trainer().Run(t.Context(), session)
	}
	if err != nil {
		t.Fatal(err)
	}
	classifier, err := Load(session.CheckpointDir)
	if err != nil {
		t.Fatal(err)
	}

	c, _ := NewConfig(params)
	d, err := Open(t.Context(), &c, "")
	if err != nil {
		t.Fatal(err)
	}
	correct, file := 0, filepath.Join(t.TempDir(), "image.png")
	for i, label := range d.Test.Labels {
		canvas := picture.New(d.Width, d.Height)
		canvas.DrawImage(0, 0, d.Width, d.Image(d.Test, i), d.Channels, d.Height, d.Width)
		if err := canvas.Save(file); err != nil {
			t.Fatal(err)
		}
		class, probability, err := classifier.Classify(file)
		if err != nil || probability < 0.1 || probability > 1 {
			t.Fatalf("image %d has the probability %v: %v", i, probability, err)
		}
		if class == d.Classes[label] {
			correct++
		}
	}
	_, lastEpoch, _ := strings.Cut(printed.String(), "step=12 ")
	if want := fmt.Sprint("test_accuracy=", float64(correct)/60, " "); !strings.Contains(lastEpoch, want) {
		t.Errorf("the classifier has %s, but the trial printed %s", want, lastEpoch)
	}
}
