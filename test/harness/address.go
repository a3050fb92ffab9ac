package harness

import (
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
)

// ReserveAddress returns a loopback address that stays free while a test restarts its coordinator. The port is below the ephemeral
// range, and a UDP socket with the same number keeps concurrent tests away from it.
func ReserveAddress(t *testing.T) string {
	t.Helper()
	for range 1000 {
		address := fmt.Sprint("127.0.0.1:", 21000+rand.IntN(5000))
		reservation, err := net.ListenPacket("udp", address)
		if err != nil {
			continue
		}
		t.Cleanup(func() { _ = reservation.Close() })
		// Listening on the port to test it would let a process that another test is forking hold it for a moment.
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return address
		}
		_ = conn.Close()
	}
	t.Fatal("no port is free")
	return ""
}
