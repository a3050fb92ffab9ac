//go:build unix

package view

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRedirect(t *testing.T) {
	f := newFixture(t)
	link := filepath.Join(f.home, "link")
	must(t, os.Symlink(f.work(), link))
	t.Setenv("HOME", f.home)
	expand := strings.NewReplacer("WORK", f.work(), "LINK", link, "REPO", filepath.Dir(f.work())).Replace
	finder := NewPathFinder(listed, nil, "/submitted/here", f.work())
	for text, want := range map[string]string{
		"WORK/checkpoints":                    "/v/checkpoints",
		"--out=WORK/checkpoints/":             "--out=/v/checkpoints/",
		"key=LINK/checkpoints/new/model.pt":   "key=/v/checkpoints/new/model.pt",
		"dir: ~/link/checkpoints # models":    "dir: /v/checkpoints # models",
		"/submitted/here/out/best.pt":         "/v/out/best.pt",
		`["WORK/model_new.pt", "WORK/other"]`: `["/v/model_new.pt", "WORK/other"]`,
		"WORK/model_old.pt":                   "WORK/model_old.pt",
		"WORK/checkpoints/a/*.pt":             "WORK/checkpoints/a/*.pt",
		"REPO/results":                        "/v/../results",
		"WORK/checkpoints/a/old.pt":           "WORK/checkpoints/a/old.pt",
		"WORK/checkpoints2":                   "WORK/checkpoints2",
		"/backup/submitted/here/checkpoints":  "/backup/submitted/here/checkpoints",
	} {
		if got := finder.Redirect(expand(text), "/v", nil); got != expand(want) {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
}
