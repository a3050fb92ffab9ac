//go:build e2e && unix

package e2e_test

import (
	"os"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestCredentialsReachWorkersOnlyAsData(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "retries: 0\ncode: snapshot\n") // with it, a coordinator on this machine copies the data too
	p.Write("exp/trial.sh", `set -e; . ../lib/say.sh; test ! -e id_rsa; cat tokenizer.json; loss=$(cat hf_token.txt); say $loss`)
	p.Write("exp/tokenizer.json", "{}\n")
	p.Write("exp/hf_token.txt", "0.25\n")
	p.Write("exp/id_rsa", "made up\n")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.RunInProcess(t, "submit", p.File, "--coordinator", addr).Want(t, 0).WantStderr(t, "credentials: exp/hf_token.txt, exp/id_rsa\n")

	text, err := os.ReadFile(p.File)
	if err != nil {
		t.Fatal(err)
	}
	p.Write("exp/sweep.yaml", strings.Replace(string(text), "name: travels", "name: listed\ndata: [hf_token.txt]", 1))
	p.SubmitAndMoveAway(addr).WantStderr(t, "credentials: exp/id_rsa\n")

	harness.StartWorker(t, addr, "--slots", "1", "--workdir", t.TempDir())
	harness.RunInProcess(t, "watch", "travels", "--coordinator", addr).WantStderr(t, "hf_token.txt is not in the code snapshot", "list a file under `data`")
	harness.WantLossInAllTrials(t, addr, "listed", "0.25")
}
