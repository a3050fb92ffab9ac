package library_test

import (
	"strings"
	"testing"

	"swath/sweeps/library"
	"swath/sweeps/spec"
)

func TestEverySweepSaysWhatItIsFor(t *testing.T) {
	all := library.All()
	if len(all) < 20 {
		t.Errorf("only %d sweeps are in the library", len(all))
	}
	for _, s := range all {
		file, _, err := spec.Read(s.Source, s.Name+".yaml")
		if err != nil {
			t.Errorf("%s: %v", s.Name, err)
			continue
		}
		if file.Name != s.Name {
			t.Errorf("%s has the name %s", s.Name, file.Name)
		}
		for _, c := range file.Claims {
			if c.Noise == 0 {
				t.Errorf("%s has one seed, so it can never decide %q without a noise level", s.Name, c.Text)
			}
		}
		if !strings.HasSuffix(s.Question, "?") {
			t.Errorf("%s begins with no question: %q", s.Name, s.Question)
		}
		if !strings.HasSuffix(s.RunTime, " on two cores") {
			t.Errorf("%s does not say how long it takes: %q", s.Name, s.RunTime)
		}
		if want := "swath run @" + s.Name; !strings.Contains(string(s.Source), want) {
			t.Errorf("%s does not say how to run it: %s", s.Name, want)
		}
	}
}

func TestViTSweepsSelectOnValidationImages(t *testing.T) {
	for _, s := range library.All() {
		file, _, err := spec.Read(s.Source, s.Name+".yaml")
		if err != nil {
			t.Fatal(err)
		}
		if file.Trainer == "vit" && (file.Objective.Name != "val_accuracy" || !strings.Contains(string(s.Source), "\n  val_fraction:")) {
			t.Errorf("%s ranks by %s, or holds out no images", s.Name, file.Objective.Name)
		}
	}
}

func TestGet(t *testing.T) {
	if s, ok := library.Get("quickstart"); !ok || !strings.Contains(string(s.Source), "trainer: vit") {
		t.Errorf("quickstart is %+v, %v", s, ok)
	}
	if s, ok := library.Get("quickstart.yaml"); ok {
		t.Errorf("quickstart.yaml is %s", s.Name)
	}
}
