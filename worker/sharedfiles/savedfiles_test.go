package sharedfiles

import (
	"fmt"
	"strings"
	"testing"
)

func TestSavedFilesAreThoseThatDifferBetweenTrials(t *testing.T) {
	t.Parallel()
	for saved, want := range map[string]struct{ names, entries string }{
		"clf.pkl":                 {"clf.pkl", `"clf.pkl"`},
		"SVM.m":                   {"SVM.m", `"SVM.m"`},
		"SVM.m.s-{t}":             {"SVM.m", `"SVM.m"`},
		"forest scores.csv":       {"forest", `"forest"`},
		"booster.json loss.png":   {"booster.json", `"booster.json"`},
		"net.pt predictions.npy":  {"net.pt", `"net.pt"`},
		"runs/{t}/model.sav":      {"runs/*/model.sav", `"runs/[0-9]*"`},
		"runs/{opt}-{t}/pipe.sav": {"runs/*/pipe.sav", `"runs/*/pipe.sav"`},
		"train.log":               {},
	} {
		for _, slots := range []int{1, 2} {
			p := newProject(t, "runs/notes.txt")
			p.SweepLabel = "s"
			for first := 0; first < 4; first += slots {
				var trials []*Trial
				for i := range slots {
					trials = append(trials, p.begin(first+i))
				}
				for i, trial := range trials {
					if p.read("features.pt") == "" {
						p.write("features.pt", "computed once")
					}
					p.write("history", p.read("history")+fmt.Sprintln(first+i))
					saves(strings.Fields(saved)...)(p, first+i, 0)
					trial.End(PythonReads{})
					trial.Collision(true)
				}
			}
			_, names := p.SavedFiles()
			if got := strings.Join(names, " "); got != want.names {
				t.Errorf("%s, %d slots: the saved files are %q, want %q", saved, slots, got, want.names)
			}
			if got := p.remedy(nil); names != nil && !strings.HasSuffix(got, "outputs: ["+want.entries+"]") {
				t.Errorf("%s, %d slots: the remedy is %q, want %s", saved, slots, got, want.entries)
			}
		}
	}
}

func TestTiedTrialsShareAModelOfWhichOneVersionWasSeen(t *testing.T) {
	t.Parallel()
	for second, want := range map[float64]bool{0.5: true, 0.7: false} {
		p := newProject(t)
		a, b := p.begin(0), p.begin(1)
		p.write("checkpoints/net.pth", "the last version")
		a.RecordValue("loss", 0.5, true)
		b.RecordValue("loss", second, true)
		a.End(PythonReads{})
		b.End(PythonReads{})
		a.Collision(true)
		if c := b.Collision(true); (c != nil) != want {
			t.Errorf("with the results 0.5 and %v, the collision is %+v", second, c)
		}
	}
}
