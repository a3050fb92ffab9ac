//go:build unix

package harness

import (
	"net"
	"strings"
	"testing"
)

// StartTLSCoordinator starts a coordinator that other machines could reach. The machines of the test reach it through loopback.
func StartTLSCoordinator(t *testing.T, home string, more ...string) (p *Process, addr, token string) {
	t.Helper()
	p = StartPrivately(t, append([]string{"coordinator", "--home", home, "--listen", strings.Replace(ReserveAddress(t), "127.0.0.1", "0.0.0.0", 1)}, more...)...)
	_, port, err := net.SplitHostPort(p.AwaitStdout(`coordinator ready at (\S+)`))
	if err != nil {
		t.Fatal(err)
	}
	return p, "127.0.0.1:" + port, p.AwaitStdout(`swath worker --join \S+/(\S+)`)
}

// CreateToken makes a token, and returns what to join with.
func CreateToken(t *testing.T, home, addr string, args ...string) string {
	t.Helper()
	o := RunInProcess(t, append([]string{"token", "create", "--home", home, "--address", addr}, args...)...).Want(t, 0)
	words := strings.Fields(o.Out)
	return words[len(words)-1]
}
