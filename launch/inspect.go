package launch

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"swath/internal/bytesize"
)

// ErrNoCommands says that an SSH server accepts connections, but does not run commands. Some providers' proxies offer only a terminal.
var ErrNoCommands = errors.New("the SSH server did not run swath's command")

// Machine is what [SSH.Inspect] found out about a host.
type Machine struct {
	System     string // as Go names it: linux/amd64
	Home       string // the user's home directory
	HasBinary  bool   // the binary is there
	OnRootDisk bool   // the remote home is on the root file system

	glibc       string // its version; empty if it is not known
	musl        bool
	lacksLoader bool // of the binary

	// These describe the remote home.
	lacksParent, readOnly, noexec bool
	free                          int64 // bytes; negative if it is not known
}

// inspectScript prints the facts about a host, a line each. $d is the remote home, $f the binary, and $t a name for a test file.
// The script must contain no single quote, and its statements are joined into one line.
var inspectScript = strings.Join([]string{
	`read -r loader`,
	`echo "` + outputMark + `system $(uname -s) $(uname -m)"`,
	`echo "` + outputMark + `home $HOME"`,
	`echo "` + outputMark + `libc $(getconf GNU_LIBC_VERSION 2>/dev/null || ldd --version 2>&1 | head -n 1)"`,
	`test -z "$loader" || test -e "$loader" || echo ` + outputMark + `noloader`,
	`test -d "${d%/*}/" || { echo ` + outputMark + `noparent; exit 0; }`,
	`umask 077`,
	`if test -x "$f"; then echo ` + outputMark + `has; ` +
		`elif mkdir -p "$d/bin" && touch "$t"; then echo exit > "$t"; chmod 700 "$t"; "$t" || echo ` + outputMark + `noexec; rm -f "$t"; ` +
		`else echo ` + outputMark + `readonly; fi`,
	`echo "` + outputMark + `disk $(df -Pk "$d/" | tail -n 1)"`,
}, "; ")

// Inspect finds out what is needed to decide whether a binary can be copied to the host, and can run there.
func (s SSH) Inspect(ctx context.Context, p Program) (Machine, error) {
	variables := fmt.Sprintf(`d="%s"; f="%s"; t="$d/bin/test-%s"; `, s.home(), s.Path(p), rand.Text())
	out, message, err := s.runWithStderr(ctx, strings.NewReader(p.loader+"\n"), variables+inspectScript)
	if ended := (*EndedError)(nil); err != nil && !errors.As(err, &ended) {
		return Machine{}, err
	}
	m := parseMachine(out)
	if m.System == "" {
		reply := strings.TrimSpace(lastNonblankLine(strings.Split(out, "\n")) + " " + message)
		return m, fmt.Errorf("%w, and replied %q\nhint: use the host's direct SSH address instead of a proxy (on Runpod, \"SSH over exposed TCP\")", ErrNoCommands, reply)
	}
	return m, err
}

// parseMachine parses the output of inspectScript.
func parseMachine(out string) Machine {
	m := Machine{free: -1}
	for line := range strings.Lines(out) {
		_, text, _ := strings.Cut(strings.TrimRight(line, "\r\n"), outputMark)
		key, value, _ := strings.Cut(text, " ")
		words := strings.Fields(value)
		switch {
		case key == "system" && len(words) == 2:
			m.System = goPlatform(words[0], words[1])
		case key == "home":
			m.Home = value
		case key == "libc" && len(words) == 2 && words[0] == "glibc":
			m.glibc = words[1]
		case key == "libc":
			m.musl = strings.HasPrefix(value, "musl")
		case key == "disk":
			for i, word := range words { // the names of the device and the mount point may contain spaces
				if i > 0 && strings.HasSuffix(word, "%") {
					free, err := strconv.ParseInt(words[i-1], 10, 54) // KiB, so that the bytes fit in 64 bits
					// A mounted bucket may report a size of 0.
					if err == nil && word != "0%" {
						m.free = free << 10
					}
					m.OnRootDisk = strings.Join(words[i+1:], " ") == "/"
					break
				}
			}
		case key == "has":
			m.HasBinary = true
		case key == "noloader":
			m.lacksLoader = true
		case key == "noparent":
			m.lacksParent = true
		case key == "readonly":
			m.readOnly = true
		case key == "noexec":
			m.noexec = true
		}
	}
	return m
}

// goPlatform turns uname's words into Go's.
func goPlatform(name, arch string) string {
	switch arch {
	case "x86_64":
		arch = "amd64"
	case "aarch64":
		arch = "arm64"
	}
	return strings.ToLower(name) + "/" + arch
}

// CheckHome returns an error if the remote home cannot hold the binary, or cannot run it.
func (s SSH) CheckHome(m Machine, p Program) error {
	const choose = "choose another directory with --remote-home DIR"
	dir := strings.Replace(s.home(), "$HOME", m.Home, 1)
	switch {
	case m.lacksParent: // creating it would fill the root disk
		return fmt.Errorf("the directory %s does not exist on the host\nhint: check that the volume is mounted there, or %s", path.Dir(dir), choose)
	case m.HasBinary:
		return nil
	case m.free >= 0 && m.free < p.Size:
		return fmt.Errorf("%s has %s free, but the swath binary needs %s\nhint: free some space, or %s", dir, bytesize.Format(m.free), bytesize.Format(p.Size), choose)
	case m.readOnly:
		return fmt.Errorf("%s is not writable\nhint: %s", dir, choose)
	case m.noexec:
		return fmt.Errorf("programs cannot run from %s, because its file system is mounted noexec or ignores chmod\nhint: mount it with exec, or %s", dir, choose)
	}
	return nil
}
