package sshhosts

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/fileio"
	"swath/launch"
	"swath/results/apijson"
	"swath/sweeps"
)

// hostRecord is the record of a machine whose worker was started by up.
type hostRecord struct {
	Host    string `json:"host"`
	Worker  string `json:"worker"`  // its id
	Through string `json:"through"` // the coordinator's address there, or "ssh"
	Program string `json:"program"` // the file on that machine

	Args   []string `json:"args,omitempty"`   // flags of the worker
	Binary string   `json:"binary,omitempty"` // the file of the program for that machine, if it was named

	SSH        []string `json:"ssh,omitempty"`         // additional arguments of ssh
	RemoteHome string   `json:"remote_home,omitempty"` // empty for ~/.swath
	// Key identifies the machine in a home directory that machines share. If it is empty, the machine's host name does.
	Key      string    `json:"key,omitempty"`
	IdleExit *IdleExit `json:"exited,omitempty"` // set once the worker is known to have exited because it was idle

	ForServer bool `json:"for_server,omitempty"` // its coordinator is that of --on

	PythonVersion string `json:"python_version,omitempty"` // as in loginReport
}

func (h hostRecord) ssh() launch.SSH {
	ssh := launch.SSH{Host: h.Host, Options: h.SSH, Home: h.RemoteHome}
	if h.ForServer {
		ssh.SharingMode = launch.Shared
	}
	return ssh
}

// ownerID identifies the machine in a remote home.
func (h hostRecord) ownerID() string { return hostDigest(h.Host) }

// hostDigest returns a short name for a host that is valid in any file name.
func hostDigest(host string) string {
	sum := sha256.Sum256([]byte(host))
	return hex.EncodeToString(sum[:4])
}

func hostNames(hosts []hostRecord) (names []string) {
	for _, h := range hosts {
		names = append(names, h.Host)
	}
	return names
}

const throughSSH = "ssh"

func (a *commands) upDir() string { return filepath.Join(a.Config.Home, "up") }

func (a *commands) hostFile(host string) string {
	return filepath.Join(a.upDir(), fileio.SafeName(host)+".host")
}

func (a *commands) tunnelProcess(host string) launch.Background {
	return launch.Background{Dir: a.upDir(), Name: fileio.SafeName(host) + ".link"}
}

// stoppedHostFile has the record of a host that swath down has removed from the list, for the next swath up HOST.
func (a *commands) stoppedHostFile(host string) string {
	return filepath.Join(a.upDir(), fileio.SafeName(host)+".stopped")
}

func (a *commands) listedHosts() ([]hostRecord, error) { return a.readHosts("*.host") }

func (a *commands) listedAndStoppedHosts() (listed, stopped []hostRecord, err error) {
	if listed, err = a.listedHosts(); err == nil {
		stopped, err = a.readHosts("*.stopped")
	}
	return listed, stopped, err
}

func (a *commands) readHosts(pattern string) (list []hostRecord, err error) {
	names, err := fileio.Glob(a.upDir(), pattern)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		var h hostRecord
		text, err := os.ReadFile(name)
		if err == nil {
			err = json.Unmarshal(text, &h)
		}
		if err != nil {
			return nil, fmt.Errorf("read the list of hosts: %s: %w", name, console.WithoutPath(err))
		}
		list = append(list, h)
	}
	return list, nil
}

func (a *commands) saveHost(h hostRecord) error {
	text, err := json.Marshal(h)
	if err == nil {
		err = fileio.Replace(a.hostFile(h.Host), append(text, '\n'))
	}
	if err != nil {
		return err
	}
	return removeIfExists(a.stoppedHostFile(h.Host))
}

func removeIfExists(file string) error {
	if err := os.Remove(file); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (a *commands) homeNameFile() string { return filepath.Join(a.upDir(), "name") }

// reportHostError reports an error on one host. The command continues with the other hosts.
func (a *commands) reportHostError(h hostRecord, what string, err error) {
	host := h.Host
	hint := ""
	if mistake := h.sshFailureHint(); mistake != "" && errors.Is(err, launch.ErrUnreachable) {
		hint = "\nhint: " + mistake
	}
	a.Note("error: %s: %s: %s%s", host, what, console.ErrorLine(err), hint)
	if a.JSON {
		_ = a.PrintJSON(jsonObject{"host": host, "state": "failed", "problem": console.ErrorLine(err)}) // standard error has the message
	}
}

// hostStatus is the output of up --status about a machine.
type hostStatus struct {
	hostRecord
	State         string `json:"state"`
	RunningTrials int    `json:"running"`
	Slots         int    `json:"slots"`
	GPUs          string `json:"gpus,omitempty"`
	Problem       string `json:"problem,omitempty"`
}

func (a *commands) printHostStatuses(ctx context.Context, names []string) error {
	list, err := a.listedHosts()
	if err != nil {
		return err
	}
	if len(names) > 0 {
		list = slices.DeleteFunc(list, func(h hostRecord) bool { return !slices.Contains(names, h.Host) })
	}
	if len(list) == 0 {
		a.Note("no host has a worker from swath up; swath workers also lists those of Slurm jobs\nhint: start workers with `swath up HOST...`")
		return nil
	}
	var workers []sweeps.WorkerStatus
	cl, connectErr := a.connect(ctx)
	if connectErr == nil {
		defer cl.Close()
		if cl.OverSSH() {
			a.Note("coordinator at %s (home %s)", cl.Addr, cl.Link.Greeting().Home)
		}
		if workers, err = cl.Workers(ctx); err != nil {
			return err
		}
	}
	statuses := make([]hostStatus, len(list))
	forEachHost(list, func(i int, h hostRecord) { statuses[i] = a.hostStatus(ctx, h, workers, connectErr) })
	if a.JSON {
		return app.PrintJSONLines(a.App, statuses, func(s hostStatus) hostStatus { return s })
	}
	var rows [][]string
	for _, s := range statuses {
		rows = append(rows, app.Cells(s.Host, s.Worker, s.State, s.RunningTrials, s.Slots, s.GPUs, s.Through, s.Problem))
	}
	return a.PrintTable([]string{"HOST", "WORKER", "STATE", "RUNNING", "SLOTS", "GPUS", "THROUGH", "PROBLEM"}, rows)
}

func (a *commands) hostStatus(ctx context.Context, h hostRecord, workers []sweeps.WorkerStatus, connectErr error) hostStatus {
	s := hostStatus{hostRecord: h, State: "away"}
	for _, w := range workers {
		if string(w.ID) == h.Worker && w.Lost.IsZero() { // a lost worker is listed only if it is drained, and needs the same advice
			s.State = apijson.FromWorker(w).State
			s.RunningTrials = w.Running
			s.Slots = w.Slots
			s.GPUs = console.GPUSummary(w.GPUs)
		}
	}
	_, hasTunnel, tunnelErr := a.tunnelProcess(h.Host).RunningProcess()
	switch {
	case errors.Is(connectErr, launch.ErrUnreachable):
		s.State, s.Problem = "unknown", "no SSH connection to the coordinator's host"
	case connectErr != nil:
		s.Problem = "no coordinator is running; `swath up` starts it"
	case h.IdleExit != nil || (s.State == "away" && exitsWhenIdle(h.Args)):
		reply, err := a.queryWorkerStatus(ctx, h)
		if reply.IdleExit != nil {
			s.IdleExit = reply.IdleExit
		}
		s.Problem = describeAbsence(s.IdleExit, reply.Running, err)
	case tunnelErr != nil:
		s.Problem = "SSH connection: " + tunnelErr.Error()
	case h.Through == throughSSH && !hasTunnel:
		s.Problem = "the SSH connection was lost; `swath up` reconnects"
	case s.State == "away":
		s.Problem = "the worker does not respond; `swath up` restarts it"
	}
	return s
}

// statusTimeout keeps a stopped machine, which may drop packets, from delaying the status for long.
const statusTimeout = 8 * time.Second

// queryWorkerStatus asks a host what became of its worker, without starting one.
func (a *commands) queryWorkerStatus(ctx context.Context, h hostRecord) (reply workerReply, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, statusTimeout, launch.ErrUnreachable)
	defer cancel()
	name, err := home.LoadOrCreateName(a.homeNameFile())
	if err != nil {
		return reply, err
	}
	text, err := json.Marshal(workerRequest{Name: name, Key: h.Key, Owner: h.ownerID()})
	if err != nil {
		return reply, err
	}
	out, err := h.ssh().Run(ctx, h.Program, text, "launch", "here", "--status", "--remote-home", h.RemoteHome)
	if err != nil {
		return reply, err
	}
	out = strings.TrimSpace(out)
	err = json.Unmarshal([]byte(out[strings.LastIndexByte(out, '\n')+1:]), &reply)
	return reply, err
}

// describeAbsence says why a worker with an idle timeout is away. err is that of asking its host.
func describeAbsence(exit *IdleExit, running bool, err error) string {
	unreachable := errors.Is(err, launch.ErrUnreachable)
	switch {
	case exit != nil && unreachable:
		return "the worker was idle and exited, and the machine is now unreachable; check at the provider that it has stopped"
	case exit != nil:
		return exit.describe()
	case unreachable:
		return "the machine is unreachable: it stopped itself, was preempted or lost its network; check at the provider"
	case err != nil && !errors.Is(err, launch.ErrNoProgram):
		return "the worker does not respond, and the machine may still be billed (" + console.ErrorLine(err) + ")"
	case running:
		return "the worker is running, but is not connected; `swath up` reconnects"
	}
	return "the worker was killed or crashed, and the machine is still running; `swath up` restarts it"
}
