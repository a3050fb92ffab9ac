package coordinator

import (
	"slices"
	"testing"
)

func TestOnlyUnknownChannelsAreReportedAsMissing(t *testing.T) {
	c := &Coordinator{cfg: Config{Channels: []string{"mail", "team"}}}
	want := []string{"notify: the coordinator has no channel pager (it has mail, team), so no notifications are sent to it"}
	if got := c.describeMissingChannels([]string{"team", "pager", "mail"}); !slices.Equal(got, want) {
		t.Errorf("the notes are %q, want %q", got, want)
	}
}
