package home

import (
	"strings"
	"testing"
	"testing/synctest"

	"swath/internal/fileio"
)

func TestACoordinatorThatDoesNotAnswerItsStopFile(t *testing.T) {
	dir, holder := t.TempDir(), fileio.Holder{Machine: "login2", Place: "another boot", PID: 7, Process: "p"}
	if err := fileio.ReplaceJSON(dir+"/claim-1", holder); err != nil {
		t.Fatal(err)
	}
	if err := CheckStopFile(dir, holder); err == nil || !strings.Contains(err.Error(), "repeat this command on login2") {
		t.Errorf("for a released coordinator, the error is %v", err)
	}
	if err := writeLine(stopFile(dir), stopFileIdleText(holder), ""); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		if err := StopOnOtherMachine(t.Context(), dir, holder); err == nil || !strings.Contains(err.Error(), "on the machine login2 does not answer") {
			t.Errorf("the error is %v", err)
		}
	})
	if text := readLine(stopFile(dir)); text != stopFileRequestText(holder) {
		t.Errorf("the request does not stand: %q", text)
	}
	if err := WithdrawStop(dir, holder); err != nil || readLine(stopFile(dir)) != stopFileIdleText(holder) {
		t.Errorf("the request was not withdrawn (%v)", err)
	}
}
