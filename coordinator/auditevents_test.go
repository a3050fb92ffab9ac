package coordinator

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// eventsWithoutUser come from workers, or from the coordinator itself. Wake only follows another event.
var eventsWithoutUser = strings.Fields(`AttemptAdvanced AttemptExited AttemptHung AttemptPreparing AttemptReturned AttemptStarted CheckpointSaved EndEarly GPUOffer Halt
	Heartbeat Hello LateCheckpoint LinesSeen LookupResult ModelsReviewed ObjectiveAnswer OnTarget PruningDecision Round SharedMounted TargetReached Tick TrialProposed
	Unschedulable Wake WorkerDisconnected WorkerLeaving`)

// Without an entry, a change leaves no trace, and the loop does not check the sweep's owner.
func TestEveryEventOfAUserHasAnAuditEntry(t *testing.T) {
	read := func(pattern string) (text string) {
		paths, _ := filepath.Glob(pattern) // the patterns have no mistake
		for _, path := range paths {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			text += string(source)
		}
		return text
	}
	audit := read("audit.go")
	events := regexp.MustCompile(`func \((\w+)\) event\(\)`).FindAllStringSubmatch(read("dispatch/*.go"), -1)
	if len(events) <= len(eventsWithoutUser) {
		t.Fatalf("found only %d events", len(events))
	}
	for _, e := range events {
		if strings.Contains(audit, "case dispatch."+e[1]+":") == slices.Contains(eventsWithoutUser, e[1]) {
			t.Errorf("%s must be either in auditEntryForEvent or in eventsWithoutUser", e[1])
		}
	}
}
