package projectbackup

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

func (f *fixture) git(args ...string) {
	f.Helper()
	f.check(exec.CommandContext(f.Context(), "git", append([]string{"-C", f.project.WorkDir}, args...)...).Run())
}

func (f *fixture) setUserHome(dir string) {
	f.Setenv("HOME", dir)
	f.Setenv("USERPROFILE", dir)
}

func (f *fixture) link(target, name string) {
	if err := os.Symlink(target, f.path(name)); err != nil {
		f.Skip("the test needs symbolic links:", err)
	}
}

func TestTheUsersHomeIsNotTheProject(t *testing.T) {
	f := newFixture(t)
	f.setUserHome(f.project.WorkDir)
	f.git("init", "-q") // for dotfiles
	for _, name := range []string{"scores.csv", "Documents/taxes.pdf", "Downloads/photos.zip", "runs/1/best.pt", "study/plots/loss.png"} {
		f.write(name, "text", 5)
	}
	if gaps := f.takeWithGaps("home"); !gaps.IsUserHome {
		t.Error("the backup does not say that it omits the subdirectories")
	}
	f.wantCopies("home", "runs/1/best.pt", "scores.csv")

	f.project.WorkDir = f.path("study")
	if gaps := f.takeWithGaps("study"); gaps.IsUserHome {
		t.Error("a project below the home is taken for the home")
	}
	f.wantCopies("study", "plots/loss.png")
}

func TestCredentialsAreNotCopied(t *testing.T) {
	f := newFixture(t)
	for _, name := range []string{
		"id_ed25519", "keys/server.pem", "hf_token.txt", "client_secret.json", "credentials.json", "kaggle.json",
		"prod.env", "rootkey.csv", "secret_key.txt", "openai_token.txt", "api_key_openai.txt", "secrets.prod.yaml",
	} {
		f.write(name, "made-up text", 5)
	}
	f.write("cluster-login", "-----BEGIN OPENSSH PRIVATE KEY-----\nmade-up text", 5)
	results := []string{
		"answer_key.csv", "cls_token.pt", "first_pass.csv", "loss_per_token.txt", "next_token.json", "password_strength.csv",
		"recovered_secret.csv", "secret.png", "secret_model.pkl", "secretion.csv", "tokenizer.json", "tokens.txt",
	}
	for _, name := range results {
		f.write(name, "text", 5)
	}
	f.take("s1")
	f.wantCopies("s1", results...)
}

func TestTheLossOfSkippedCredentialsIsReported(t *testing.T) {
	f := newFixture(t)
	for _, name := range []string{"secret.txt", "token.txt", "kaggle.json", "id_rsa"} {
		f.write(name, "mine", 5)
	}
	wantNote := func(end time.Time, names string) {
		t.Helper()
		notes := f.status(sweeps.SweepFinished, end)
		if len(notes) != 1 || !strings.Contains(notes[0].Problem, "deleted "+names+"; the backup has no copy") {
			t.Errorf("got the notes %v, want one about %s", notes, names)
		}
	}
	f.take("s1")
	f.write("secret.txt", "trial", 0)
	f.write("token.txt", "mine", 0)
	end := time.Now()
	f.instant()
	f.write("kaggle.json", "the user's new key", 0)
	wantNote(end, "secret.txt")
	f.check(os.Remove(f.path("id_rsa")))
	wantNote(end, "secret.txt")

	f.renew(sweeps.SweepFinished, end)
	f.check(os.Remove(f.path("token.txt")))
	wantNote(time.Now(), "secret.txt, token.txt")
	f.wantCopies("s1")
}

func TestGitIsTrustedOnlyForRegularFilesThatItWatches(t *testing.T) {
	f := newFixture(t)
	scratch := filepath.Join(t.TempDir(), "model.pt")
	f.check(os.WriteFile(scratch, []byte("model"), 0o644))
	f.link(scratch, "linked.pt")
	for _, name := range []string{"assumed.csv", "skipped.csv", "watched.csv", "announced.csv"} {
		f.write(name, "text", 5)
	}
	f.git("init", "-q")
	f.git("add", "assumed.csv", "skipped.csv", "watched.csv", "linked.pt")
	f.git("add", "--intent-to-add", "announced.csv")
	f.git("update-index", "--assume-unchanged", "assumed.csv")
	f.git("update-index", "--skip-worktree", "skipped.csv")
	f.take("s1")
	f.wantCopies("s1", "announced.csv", "assumed.csv", "linked.pt", "skipped.csv")
}

// linkFiles fills directories with numbered files, which are hard links because those are quick to create.
func (f *fixture) linkFiles(dirs, files int, pathOf func(dir, file int) string) {
	for dir := range dirs {
		first := pathOf(dir, 0)
		f.write(first, "data", 1)
		for i := 1; i < files; i++ {
			f.check(os.Link(f.path(first), f.path(pathOf(dir, i))))
		}
	}
}

func TestADatasetDoesNotUseUpTheSearchForModels(t *testing.T) {
	testutil.E2E(t)
	for _, extension := range []string{".png", ".pt"} {
		f := newFixture(t)
		f.linkFiles(300, 80, func(dir, i int) string { return fmt.Sprintf("data/%d/%d/%d%s", dir/30, dir%30, i, extension) })
		wanted := []string{"runs/classify/train/plots/confusion.png", "runs/classify/train/weights/best.pt"}
		for _, name := range wanted {
			f.write(name, "text", 0)
		}
		gaps := f.takeWithGaps("s1")
		if copies := f.copies("s1"); !slices.Contains(copies, wanted[0]) || !slices.Contains(copies, wanted[1]) || gaps.Dirs != nil {
			t.Errorf("beside %s files, the backup missed %v, and has %v", extension, gaps.Dirs, copies[max(0, len(copies)-3):])
		}
	}
}

func TestASmallerDatasetHidesNoResultsOfItsType(t *testing.T) {
	f := newFixture(t)
	f.linkFiles(40, 60, func(dir, i int) string { return fmt.Sprintf("data/%d/%d.json", dir, i) })
	f.write("experiments/paper/cv/fold1.json", "scores", 0)
	f.take("s1")
	if !slices.Contains(f.copies("s1"), "experiments/paper/cv/fold1.json") {
		t.Error("the result has no copy")
	}
}

func TestADirectoryThatWasMissedIsNamed(t *testing.T) {
	testutil.E2E(t)
	f := newFixture(t)
	f.linkFiles(2, 19_500, func(dir, i int) string { return fmt.Sprintf("scans%d/1.2.%d%d", dir, i, dir) }) // each has another extension
	f.write("work/runs/best.pt", "model", 5)
	if gaps := f.takeWithGaps("s1"); !slices.Contains(gaps.Dirs, "work") && !slices.Contains(gaps.Dirs, ".") {
		t.Errorf("the missed directories are %v", gaps.Dirs)
	}
}

func TestAnEmptyBackupCreatesNoHome(t *testing.T) {
	f := newFixture(t)
	home := filepath.Join(t.TempDir(), "home")
	f.Store = Open(home)
	f.take("s1")
	if _, err := os.Stat(home); err == nil {
		t.Error("the home exists")
	}
}
