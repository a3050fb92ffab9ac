package exec

import "testing"

// The port of an attempt that was over at once is the next one's in the slot. One that may have been
// used is not: connections to it may linger.
func TestPortsThatWereUsedAreNotGivenAgain(t *testing.T) {
	port := func(usedPort bool) int {
		s := takeSeat()
		if s.port == 0 {
			t.Fatal("there is no port")
		}
		s.release(usedPort)
		return s.port
	}
	first := port(false)
	if again := port(true); again != first {
		t.Errorf("port %d was not used, and the next attempt has %d", first, again)
	}
	if next := port(false); next == first {
		t.Errorf("port %d was given again", first)
	}
}
