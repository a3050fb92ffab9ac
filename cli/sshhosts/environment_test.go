//go:build unix

package sshhosts

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/environ"
)

func TestUnsetVariablesOfAStopCommand(t *testing.T) {
	for line, want := range map[string]string{
		`stop $POD "${ID}" $POD $SET`:     "POD ID",
		`echo "it's $POD" '$A' \$B`:       "POD",
		`stop --pod POD_ID=$ID ${A:-1}`:   "ID",
		`ID=$(cat id); stop $ID`:          "",
		`. /etc/provider && stop $POD_ID`: "",
	} {
		if got := strings.Join(undefinedVariablesIn(line, []string{"SET=1"}), " "); got != want {
			t.Errorf("%s reads %q, want %q", line, got, want)
		}
	}
}

func TestStartUpFiles(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("no bash")
	}
	t.Setenv("SHELL", bash)
	for line, want := range map[string]string{
		"echo hello; read answer":      "interactive",
		`[ -n "$TMUX" ] || exec false`: "interactive",
		"exit":                         "plain",
	} {
		home := t.TempDir()
		t.Setenv("HOME", home)
		os.WriteFile(filepath.Join(home, ".profile"), []byte("export KIND=plain\ncase $- in *i*) ;; *) return ;; esac\n"+line+"\nKIND=interactive"), 0o644)
		env, report := readLoginEnv(t.Context(), "stop $KIND")
		if got := environ.Get(env, "KIND") + environ.Get(env, "TMUX"); got != want || (len(report.Problems) > 0) != (want == "plain") {
			t.Errorf("%s: got %q and %q, want %s", line, got, report.Problems, want)
		}
	}
}
