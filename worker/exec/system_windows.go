package exec

import (
	"net"
	"os"
	"strconv"
)

func exitStatus(state *os.ProcessState) (code int, signal string) {
	if state == nil {
		return -1, ""
	}
	return state.ExitCode(), ""
}

// isPortFree reports whether a program could listen on a port.
func isPortFree(port int) bool {
	l, err := net.Listen("tcp", ":"+strconv.Itoa(port))
	return err == nil && l.Close() == nil
}

// openPlain is os.OpenFile for regular files.
func openPlain(path string, flags int) (*os.File, error) { return os.OpenFile(path, flags, 0o644) }

// overwrite is os.WriteFile.
func overwrite(path string, data []byte) error { return os.WriteFile(path, data, 0o644) }
