package builtin

import (
	"slices"
	"testing"
)

func TestRegistry(t *testing.T) {
	names := Names()
	if !slices.Contains(names, "vit") {
		t.Errorf("the built-in trainers are %v, want vit among them", names)
	}
	for _, name := range names {
		tr, ok := Lookup(name)
		if !ok || tr.Name != name {
			t.Fatalf("Lookup(%q) = %+v, %v; want the trainer with that name", name, tr, ok)
		}
		if tr.Validate == nil || tr.Run == nil {
			t.Fatalf("trainer %s is %+v, want both Validate and Run", name, tr)
		}
		if tr.Summary == "" {
			t.Errorf("trainer %s has no summary, want one", name)
		}
		if len(tr.Params) == 0 || len(tr.Metrics) == 0 {
			t.Errorf("trainer %s has %d parameters and %d metrics, want some of each", name, len(tr.Params), len(tr.Metrics))
		}
		if err := tr.Validate(map[string]any{}); err != nil {
			t.Errorf("the defaults of %s are not valid: %v", name, err)
		}
		defaults := map[string]any{}
		for _, p := range tr.Params {
			if _, twice := defaults[p.Name]; twice || p.Help == "" {
				t.Errorf("parameter %s of %s is listed twice or without help", p.Name, name)
			}
			defaults[p.Name] = p.Default
		}
		for i, m := range tr.Metrics {
			if m.Help == "" || slices.ContainsFunc(tr.Metrics[:i], func(other Metric) bool { return other.Name == m.Name }) {
				t.Errorf("metric %s of %s is listed twice or without help", m.Name, name)
			}
		}
		if err := tr.Validate(defaults); err != nil {
			t.Errorf("the defaults of %s, spelled out, are not valid: %v", name, err)
		}
	}
	if _, ok := Lookup("no such trainer"); ok {
		t.Error("an unknown trainer is found")
	}
}

func TestEpochMetrics(t *testing.T) {
	for name, want := range map[string][]string{
		"dcgan": {"swd", "diversity"},
		"vit":   {"train_loss", "train_accuracy", "val_loss", "val_accuracy", "test_loss", "test_accuracy", "test_accuracy_layer_#", "images_per_second"},
	} {
		if tr, _ := Lookup(name); !slices.Equal(tr.EpochMetrics(), want) {
			t.Errorf("%s counts epochs in %v, want %v", name, tr.EpochMetrics(), want)
		}
	}
}
