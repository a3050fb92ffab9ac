//go:build system && linux

package journeys_test

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// lab is a laptop and some servers. Only the laptop has swath and the project, and the servers have no keys for each other.
type lab struct {
	t       *testing.T
	laptop  *machine
	servers []*machine
	network string // the PID of the process whose network namespace has the switch
}

// machine has its own network, processes, host name, /home and /tmp.
type machine struct {
	t                   *testing.T
	lab                 *lab
	name, user, address string
	uid                 string
	dir                 string // its disk
	pid                 string // of the process that has its namespaces
	cable               string // its port on the switch
	boots               int
	powerOff            func()
}

const uid = "4321"

func newLab(t *testing.T, servers ...string) *lab {
	t.Helper()
	if _, err := os.Stat("/usr/sbin/sshd"); err != nil {
		t.Skip("no sshd here: Debian has it in openssh-server")
	}
	if _, err := os.Stat("/usr/bin/python3"); err != nil {
		t.Skip("the machines need the system's Python")
	}
	if os.Geteuid() != 0 || exec.Command("unshare", "--net", "--pid", "--fork", "--mount-proc", "ip", "link", "add", "switch", "type", "bridge").Run() != nil {
		t.Skip("no machines of our own here: they need root, namespaces and iproute2")
	}
	l := &lab{t: t}
	l.network, _ = hold(t, "--net", "sh", "-ec", "ip link add switch type bridge; ip link set switch up; echo ready; exec cat")
	hosts := "127.0.0.1 localhost\n"
	for i, name := range servers {
		hosts += fmt.Sprintf("192.0.2.%d %s\n", i+1, name)
	}
	l.laptop = l.add("laptop", "anna", "192.0.2.100", hosts)
	l.laptop.write(".ssh/config", "User asmith\nStrictHostKeyChecking accept-new\n")
	l.laptop.ok("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519")
	for i, name := range servers {
		m := l.add(name, "asmith", fmt.Sprintf("192.0.2.%d", i+1), hosts)
		m.write(".ssh/authorized_keys", l.laptop.read(".ssh/id_ed25519.pub"))
		l.servers = append(l.servers, m)
	}
	l.laptop.install(firstVersion)
	l.createProject()
	return l
}

// hold runs a command in new namespaces, and waits for its first line. The command must end with its standard input, so that it does not
// outlive a test that is killed.
func hold(t *testing.T, args ...string) (pid string, end func()) {
	t.Helper()
	cmd, messages := exec.Command("unshare", args...), &bytes.Buffer{}
	cmd.Stderr = messages
	in, err := cmd.StdinPipe()
	must(t, err)
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	end = sync.OnceFunc(func() { _, _ = in.Close(), cmd.Wait() })
	t.Cleanup(end)
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		end()
		t.Fatalf("unshare %q: %s", args, messages)
	}
	return strconv.Itoa(cmd.Process.Pid), end
}

func (l *lab) add(name, user, address, hosts string) *machine {
	m := &machine{t: l.t, lab: l, name: name, user: user, uid: uid, address: address, dir: l.t.TempDir()}
	must(l.t, os.MkdirAll(m.path(""), 0o755))
	must(l.t, os.Mkdir(filepath.Join(m.dir, "etc"), 0o755))
	for file, text := range map[string]string{
		"passwd":      fmt.Sprintf("root:*:0:0::/root:/bin/sh\nsshd:*:99:99::/run/sshd:/bin/false\n%s:*:%s:%[2]s::/home/%[1]s:/bin/bash\n", user, uid),
		"hosts":       hosts,
		"banner":      "Authorized users only.\n",
		"sshd_config": "HostKey /run/etc/key\nBanner /run/etc/banner\nUsePAM no\nPasswordAuthentication no\nKbdInteractiveAuthentication no\n",
	} {
		must(l.t, os.WriteFile(filepath.Join(m.dir, "etc", file), []byte(text), 0o644))
	}
	harness.Output(l.t, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(m.dir, "etc", "key"))
	harness.Output(l.t, "chown", uid, m.path(""))
	m.boot()
	m.addClutter()
	return m
}

// initScript is the first process of a machine. All others end with it.
const initScript = `cd "$1"
hostname "$2"
mount -t tmpfs -o mode=755 none /run
mkdir /run/sshd /run/etc
mount --bind etc /run/etc
mount --bind etc/passwd /etc/passwd
mount --bind etc/hosts /etc/hosts
mount --bind home /home
mount -t tmpfs none /tmp
ip link set lo up
/usr/sbin/sshd -f /run/etc/sshd_config -E /run/etc/sshd.log
until test -s /run/sshd.pid; do sleep 0.05; done
echo ready
cat
exit`

func (m *machine) boot() {
	m.boots++
	m.cable = fmt.Sprint(m.name, "-", m.boots) // the kernel removes the previous one later
	m.pid, m.powerOff = hold(m.t, "--net", "--uts", "--pid", "--fork", "--mount-proc", "sh", "-ec", initScript, "init", m.dir, m.name)
	last, _ := strconv.Atoi(strings.TrimPrefix(m.address, "192.0.2."))
	ip(m.t, m.lab.network, fmt.Sprintf("link add %s up type veth peer name eth0 address 02:00:00:00:00:%02x netns %s", m.cable, last, m.pid))
	m.ip("address add " + m.address + "/24 dev eth0")
	m.ip("link set eth0 up")
	m.plugIn()
}

func ip(t *testing.T, pid, args string) {
	t.Helper()
	harness.Output(t, "nsenter", append([]string{"--target", pid, "--net", "ip"}, strings.Fields(args)...)...)
}

func (m *machine) ip(args string) { ip(m.t, m.pid, args) }
func (m *machine) plugIn()        { ip(m.t, m.lab.network, "link set "+m.cable+" master switch") }

// unplug drops the machine's packets without telling either side, as a closed lid does.
func (m *machine) unplug() { ip(m.t, m.lab.network, "link set "+m.cable+" nomaster") }

// command returns a shell command line of the machine's user, in the project if the machine has it. nsenter ignores Ctrl-C, so that it
// passes on the exit code.
func (m *machine) command(line string) *exec.Cmd {
	home := m.home()
	cmd := exec.Command("env", "--ignore-signal=INT", "nsenter", "--target", m.pid, "--net", "--uts", "--mount", "--pid=/proc/"+m.pid+"/ns/pid_for_children",
		"--setuid", m.uid, "--setgid", m.uid, "env", "--default-signal=INT", "-i", "HOME="+home, "PATH="+home+"/bin:/usr/bin:/bin",
		"bash", "--norc", "-c", "test ! -f ~/.interactive || . ~/.interactive; cd -P ~/project 2>/dev/null || cd 2>/dev/null; "+line)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// start runs a command line as if in another terminal.
func (m *machine) start(line string) *harness.Process {
	m.t.Helper()
	start := harness.StartCommand
	if strings.HasPrefix(line, "swath coordinator") { // it prints no token to a pipe
		start = harness.StartCommandPrivately
	}
	p := start(m.t, m.command(line), []string{"on " + m.name + ": " + line})
	m.t.Cleanup(m.powerOff) // before the harness waits for the process
	return p
}

func (m *machine) run(line string) harness.Outcome {
	m.t.Helper()
	o := m.start(line).Wait()
	m.t.Logf("%s$ %s\n%.2000s%.2000s", m.name, line, o.Err, o.Out)
	return o
}

func (m *machine) ok(line string) harness.Outcome {
	m.t.Helper()
	return m.run(line).Want(m.t, 0)
}

func (m *machine) pressCtrlC(p *harness.Process) harness.Outcome {
	m.t.Helper()
	must(m.t, syscall.Kill(-p.Cmd.Process.Pid, syscall.SIGINT))
	o := p.Wait()
	m.t.Logf("%s\n%s%s", p.Args[0], o.Err, o.Out)
	return o
}

// await repeats a command line until it succeeds.
func (m *machine) await(line string) {
	m.t.Helper()
	testutil.WaitUntil(m.t, line, func() bool { return m.command(line).Run() == nil })
}

// awaitMessage waits until a process has printed a text on standard error.
func awaitMessage(t *testing.T, p *harness.Process, text string) {
	t.Helper()
	testutil.WaitUntil(t, text, func() bool {
		select {
		case <-p.Done:
			p.Wait().WantStderr(t, text)
			return true
		default:
			return strings.Contains(p.Stderr(), text)
		}
	})
}

// as returns the machine as another of its accounts sees it.
func (m *machine) as(user, id string) *machine {
	other := *m
	other.user, other.uid = user, id
	return &other
}

func (m *machine) root() *machine { return m.as("root", "0") }

func (m *machine) home() string { return "/home/" + m.user }

// path returns where the test finds a file of the user's home directory.
func (m *machine) path(file string) string { return filepath.Join(m.dir, "home", m.user, file) }

// read returns a file of the user's home directory, or "".
func (m *machine) read(file string) string {
	text, _ := os.ReadFile(m.path(file))
	return string(text)
}

func (m *machine) write(file, text string) {
	m.t.Helper()
	cmd := m.command(fmt.Sprintf("umask 022; mkdir -p ~/%s && cat > ~/%s", filepath.Dir(file), file))
	cmd.Stdin = strings.NewReader(text)
	if out, err := cmd.CombinedOutput(); err != nil {
		m.t.Fatalf("write %s: %v: %s", file, err, out)
	}
}

// sshdLogged counts a text in the log of the machine's sshd.
func (m *machine) sshdLogged(text string) int {
	return strings.Count(m.read("../../etc/sshd.log"), text)
}
