//go:build system

package system_test

import (
	"bufio"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// provider rents out containers that mount one volume at /workspace, and are reached at different ports of one address.
type provider struct {
	t      *testing.T
	volume string
	laptop string // the user's home directory, which the containers do not see
}

// pod is a container with a root disk of 4 MiB, and with no network but loopback.
type pod struct {
	id, port string
	stop     func() // without notice; it erases the root disk
}

// bootPod is the first process of a container. The arguments are the root, the volume, the keys and the host name. It ends with
// its standard input, so that it cannot outlive the test.
const bootPod = `set -e
mount -t tmpfs -o size=4m,mode=755 none "$1"
cd "$1"
for dir in bin sbin lib lib64 usr etc; do
	if [ -L /$dir ]; then cp -P /$dir .; elif [ -d /$dir ]; then mkdir $dir; mount --rbind /$dir $dir; mount -o remount,bind,ro $dir; fi
done
mkdir -p dev proc root tmp run/sshd workspace noexec provider
mount --rbind /dev dev
mount -t proc none proc
mount --bind "$2" workspace
mount -t tmpfs -o noexec none noexec
cp "$3"/* provider
hostname "$4"
ip link set lo up
exec chroot . sh -c 'echo booted; exec 3<&0; cat <&3 & wait'`

func newProvider(t *testing.T) *provider {
	t.Helper()
	ssh, err := exec.LookPath("ssh")
	if _, missing := os.Stat("/usr/sbin/sshd"); err != nil || missing != nil {
		t.Skip("no sshd here: Debian has it in openssh-server")
	}
	if out, err := exec.Command("unshare", "--mount", "--net", "--uts", "--pid", "--fork", "true").CombinedOutput(); err != nil {
		t.Skipf("namespaces are not allowed here: %v: %s", err, out)
	}
	p := &provider{t: t, volume: t.TempDir(), laptop: t.TempDir()}
	p.write("bin/ssh", fmt.Sprintf("#!/bin/sh\nexec %s -F /dev/null -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \"$@\"\n", ssh))
	p.write("bin/swath", fmt.Sprintf("#!/bin/sh\nexec '%s' \"$@\"\n", harness.TestBinary(t)))
	p.write("provider/runpodctl", "#!/bin/sh\necho \"$@\" >> /workspace/provider-calls\n")
	p.sh(`mkdir .ssh; for key in .ssh/id_ed25519 provider/host; do ssh-keygen -q -t ed25519 -N '' -f $key; done; cp .ssh/*.pub provider/authorized`).Want(t, 0)
	return p
}

func (p *provider) write(name, text string) {
	p.t.Helper()
	file := filepath.Join(p.laptop, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
		p.t.Fatal(err)
	}
}

// sh runs a command line on the laptop.
func (p *provider) sh(line string) harness.Outcome {
	p.t.Helper()
	cmd := exec.Command("env", "HOME="+p.laptop, "SWATH_HOME="+p.laptop+"/.swath", "SWATH_LEASE=4s", "SWATH_HTTP=off", "SSH_AUTH_SOCK=",
		"PATH="+p.laptop+"/bin:"+os.Getenv("PATH"), "sh", "-ec", line)
	cmd.Dir = p.laptop
	return harness.StartCommand(p.t, cmd, []string{line}).Wait()
}

// rent boots a container. Each connection to its port starts a real sshd in it.
func (p *provider) rent(id, hostname string) pod {
	t := p.t
	t.Helper()
	boot := exec.Command("unshare", "--mount", "--net", "--uts", "sh", "-c", bootPod, "sh", t.TempDir(), p.volume, filepath.Join(p.laptop, "provider"), hostname)
	boot.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	boot.Stderr = os.Stderr
	out, err := boot.StdoutPipe()
	if err == nil {
		_, err = boot.StdinPipe()
	}
	if err == nil {
		err = boot.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	stop := sync.OnceFunc(func() {
		_ = l.Close()
		_ = boot.Process.Kill() // the kernel kills the other processes of its namespace
		_ = boot.Wait()
	})
	t.Cleanup(stop)
	if err != nil {
		t.Fatal(err)
	}
	if !bufio.NewScanner(out).Scan() {
		t.Fatal("the container did not boot")
	}
	pid := strconv.Itoa(boot.Process.Pid)
	go func() {
		for {
			conn, err := l.AcceptTCP()
			if err != nil {
				return
			}
			socket, _ := conn.File()
			sshd := exec.Command("nsenter", "--target", pid, "--mount", "--net", "--uts", "--pid", "--root", "--wd", "/usr/sbin/sshd", "-i", "-f", "/dev/null",
				"-h", "/provider/host", "-o", "AuthorizedKeysFile=/provider/authorized", "-o", "StrictModes=no", "-o", "UsePAM=no",
				"-o", "SetEnv=HOME=/root RUNPOD_POD_ID="+id+" "+harness.AsProgram+"=1")
			sshd.Stdin, sshd.Stdout = socket, socket
			if sshd.Start() == nil {
				go sshd.Wait()
			}
			socket.Close()
			conn.Close()
		}
	}()
	return pod{id, strconv.Itoa(l.Addr().(*net.TCPAddr).Port), stop}
}

// guideCommands returns the command lines of the guide.
func guideCommands(t *testing.T) (lines []string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/guides/rented-gpus.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range regexp.MustCompile("(?s)```sh slow\n(.*?)\n```").FindAllStringSubmatch(string(text), -1) {
		lines = append(lines, strings.Split(strings.ReplaceAll(block[1], "\\\n", ""), "\n")...)
	}
	return lines
}

// rentedScript writes more than the root disk holds to every place that a script may use. The better trial waits to be preempted.
const rentedScript = `set -e
x=${1#--x=} dir=$SWATH_CHECKPOINT_DIR
mkdir -p "$XDG_CACHE_HOME"
for copy in "$TMPDIR/copy" "$XDG_CACHE_HOME/download" output; do cat data/set > "$copy"; done
save() {
	{ echo "$2"; cat data/set; } > "$dir/$1"
	echo "{\"step\": $1, \"metrics\": {\"loss\": $((10 - x - $1))}}" >> "$SWATH_REPORT"
	echo "{\"step\": $1, \"checkpoint\": \"$1\"}" >> "$SWATH_REPORT"
}
if [ ! -e "$dir/1" ]; then
	save 1 "x=$x began on $RUNPOD_POD_ID"
	if [ "$x" = 2 ]; then echo "$RUNPOD_POD_ID" > /workspace/waiting; sleep 1000; fi
fi
save 2 "$(head -n 1 "$dir/1") and ended on $RUNPOD_POD_ID"
`

const rentedSweep = `name: lr-search
program: train.sh
command: [sh, "${program}", "${args}"]
data: [./data]
setup: mkdir -p "$VIRTUAL_ENV" && cat data/set > "$VIRTUAL_ENV/package"
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {values: [1, 2]}}
`

// TestRentedGPUsGuide runs the guide's commands. Only the addresses, the path of the provider's tool and the intervals differ.
func TestRentedGPUsGuide(t *testing.T) {
	t.Parallel()
	p, guide := newProvider(t), guideCommands(t)
	if len(guide) != 7 {
		t.Fatalf("the guide has other commands than this test expects: %q", guide)
	}
	up, submit, watch, get, forget, status, down := guide[0], guide[1], guide[2], guide[3], guide[4], guide[5], guide[6]
	pods := []pod{p.rent("a", "container"), p.rent("b", "container")}
	run := func(line string) harness.Outcome {
		t.Helper()
		addresses := strings.NewReplacer("203.0.113.7", "127.0.0.1", "22041", pods[0].port, "22042", pods[1].port, "runpodctl", "/provider/runpodctl")
		return p.sh("cd project; " + addresses.Replace(line))
	}
	onVolume := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(p.volume, name))
		return strings.TrimSpace(string(text))
	}
	data := harness.RandomBytes(t, 5<<20)
	p.write("project/data/set", data)
	p.write("project/train.sh", rentedScript)
	p.write("project/sweep.yaml", rentedSweep)
	t.Cleanup(func() { p.sh("swath down --forget") })

	const first = "swath up root@203.0.113.7 -p 22041 -i ~/.ssh/id_ed25519"
	run(first).Want(t, 1).WantStderr(t, "/.swath has", "but the swath binary needs", "--remote-home")
	run(first+" --remote-home /noexec/swath").Want(t, 1).WantStderr(t, "mounted noexec")
	run(up+" --shared-checkpoints /workspace/typo").Want(t, 1).WantStderr(t, "--shared-checkpoints /workspace/typo: no such file")

	workers := run(up+" --checkpoint-every 100ms").Want(t, 0).Out
	run(submit).Want(t, 0)
	testutil.WaitUntil(t, "the checkpoint of the waiting trial", func() bool {
		return onVolume("waiting") != "" && strings.Contains(run("swath checkpoints lr-search --json").Out, `"index":1,`)
	})
	if pods[0].id != onVolume("waiting") {
		pods[0], pods[1] = pods[1], pods[0]
	}
	preempted := pods[0]
	preempted.stop()
	run(watch).Want(t, 0).WantStdout(t, "2 finished")

	// The replacement has an empty root disk, another port and another host name. It inherits the worker's directory.
	run(forget).Want(t, 0).WantStdout(t, "forgotten; it is unreachable").WantStderr(t, "pass --remote-home /workspace/swath")
	pods[0] = p.rent("c", "replacement")
	worker := regexp.MustCompile(`:` + preempted.port + `: (worker \w+) `).FindStringSubmatch(workers)[1]
	again := run(up+" --shared-checkpoints /workspace").Want(t, 0).WantStdout(t, pods[0].port+": "+worker)
	if strings.Contains(again.Err, "copied") {
		t.Errorf("the binary was copied again:\n%s", again.Err)
	}

	// The hosts keep their settings after swath down.
	run("swath down").Want(t, 0)
	run("swath up").Want(t, 2).WantStderr(t, "name the hosts again", pods[0].port)
	again = run("swath up root@203.0.113.7 -p 22041 root@203.0.113.7 -p 22042 --idle-exit 1s").Want(t, 0).
		WantStderr(t, "using --remote-home /workspace/swath --idle-exit 1s --on-idle-exit", "--shared-checkpoints /workspace")
	if strings.Contains(again.Err, "does not respond") {
		t.Errorf("swath up waited for the coordinator that swath down had stopped:\n%s", again.Err)
	}
	testutil.WaitUntil(t, "both containers to stop themselves", func() bool {
		calls := onVolume("provider-calls")
		return strings.Contains(calls, "stop pod c") && strings.Contains(calls, "stop pod "+pods[1].id)
	})

	// The provider ignored the calls. The user learns that the machines still run, and the workers are not restarted.
	testutil.WaitUntil(t, "the status to show both exits", func() bool { return strings.Count(run(status).Out, "billed until it is stopped") == 2 })
	repair := harness.StartCommand(t, exec.Command("env", "PATH="+p.laptop+"/bin:"+os.Getenv("PATH"), harness.TestBinary(t),
		"launch", "repair", "--every", "100ms", "--home", p.laptop+"/.swath"), nil)
	testutil.WaitUntil(t, "both exits to be recorded", func() bool { return strings.Count(run("cat ../.swath/up/*.host").Out, `"exited"`) == 2 })
	repair.Kill()

	// The model needs no container.
	pods[0].stop()
	pods[1].stop()
	run(status).Want(t, 0).WantStdout(t, "was idle and exited, and the machine is now unreachable")
	run(get).Want(t, 0)
	var model []byte
	filepath.WalkDir(filepath.Join(p.laptop, "project", "model"), func(file string, _ fs.DirEntry, _ error) error {
		if filepath.Base(file) == "2" {
			model, _ = os.ReadFile(file)
		}
		return nil
	})
	if want := fmt.Sprintf("x=2 began on %s and ended on %s\n", preempted.id, pods[1].id); string(model) != want+data {
		t.Errorf("the model has %d bytes and begins with %.40q, want %q and the data", len(model), model, want)
	}
	run(down).Want(t, 0).WantStdout(t, "coordinator: stopped").WantStderr(t, "is billed until you stop it")
}
