package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/gpu"
)

func (a *commands) doctorCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check this machine for problems, and suggest fixes",
		Long: `Check what sweeps need from this machine: the swath home and its disk, CPUs and memory, GPUs, Python,
the open file limit, the clock, and the coordinator or a free port for one. The command changes nothing.
After a login over SSH, it checks that coordinator. It exits with code 1 if it finds an error.

On each GPU, it also compares training steps of the built-in trainers with the CPU, and prints the
speed of both. A GPU that fails this self-check is a warning.`,
		Example: `  swath doctor`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.runDoctor(cmd.Context()) },
	}
	return a.WithJSONFlag("one line per check", cmd)
}

// checkResult is the result of a check. The zero value means that the check does not apply.
type checkResult struct {
	Check string `json:"check"`
	OK    bool   `json:"ok"`
	Text  string `json:"says"`
	Fix   string `json:"mend,omitempty"` // also set for a warning

	GPU *gpuResult `json:"gpu,omitempty"` // of a self-check
}

func passedResult(format string, args ...any) checkResult {
	return checkResult{OK: true, Text: fmt.Sprintf(format, args...)}
}

// warningResult is a warning: a problem that affects only some uses.
func warningResult(fix, format string, args ...any) checkResult {
	return checkResult{OK: true, Text: fmt.Sprintf(format, args...), Fix: fix}
}

func failedResult(fix, format string, args ...any) checkResult {
	return checkResult{Text: fmt.Sprintf(format, args...), Fix: fix}
}

func (a *commands) runDoctor(ctx context.Context) error {
	type check struct {
		name string
		run  func(context.Context) checkResult
	}
	gpus, gpuErr := gpu.Find(ctx, a.Config.GPUs, os.LookupEnv)
	checks := []check{
		{"home", a.checkHome}, {"disk", a.checkDisk}, {"shared dir", a.checkSharedCheckpoints}, {"machine", a.checkMachine},
		{"gpus", func(context.Context) checkResult { return checkGPUs(gpus, gpuErr) }}, {"python", a.checkPython},
		{"open files", checkOpenFiles}, {"clock", checkClock}, {"coordinator", a.checkCoordinator},
	}
	checker := gpuSelfChecker{set: gpus, timeout: selfCheckTimeout, cpuMillisByGFLOP: map[float64]float64{}}
	for _, d := range gpus.Devices { // last, because they take seconds
		checks = append(checks, check{"self-check", func(ctx context.Context) checkResult { return checker.check(ctx, d) }})
	}
	if login := a.Config.SSHLoginAddress(); login != "" {
		a.Note("checking the coordinator at %s; the other checks are about this machine", login)
	}

	hasFailure := false
	for _, c := range checks {
		result := c.run(ctx)
		if err := ctx.Err(); err != nil {
			return err
		}
		if result.Text == "" {
			continue // this system does not support the check
		}
		result.Check = c.name
		hasFailure = hasFailure || !result.OK
		label := "ok"
		if !result.OK {
			label = "error"
		} else if result.Fix != "" {
			label = "warning"
		}
		text := result.Text
		if result.Fix != "" {
			text += "\nhint: " + result.Fix
		}
		head := fmt.Sprintf("%-7s  %-11s  ", label, result.Check)
		width, _ := console.TerminalWidth(a.Stdout)
		text = head + strings.ReplaceAll(console.Wrap(text, width-len(head)), "\n", "\n"+strings.Repeat(" ", len(head)))
		if err := a.PrintResult(result, "%s", text); err != nil {
			return err
		}
	}
	if hasFailure {
		return app.ExitCode(app.ExitFailed)
	}
	return nil
}

// checkHome checks whether files can be written to the home, or where the home would be created.
func (a *commands) checkHome(context.Context) checkResult {
	dir := fileio.NearestExistingDir(a.Config.Home)
	f, err := os.CreateTemp(dir, ".swath-doctor-*")
	if err != nil {
		return failedResult("choose another home with --home DIR", "%s is not writable: %v", dir, console.WithoutPath(err))
	}
	lockErr := fileio.TryLock(f)
	if err := errors.Join(f.Close(), os.Remove(f.Name())); err != nil {
		return failedResult("choose another home with --home DIR", "%s: %v", dir, err)
	}
	if lockErr != nil {
		return failedResult("mount it with file locks (on Lustre, -o flock), or choose another home with --home DIR", "the file system of %s does not support locks: %v", dir, lockErr)
	}
	if !home.Exists(a.Config.Home) {
		return passedResult("%s is writable, and has no sweeps yet", a.Config.Home)
	}
	return passedResult("%s is writable", a.Config.Home)
}

func (a *commands) checkDisk(context.Context) checkResult {
	free, total, known := fileio.DiskSpace(fileio.NearestExistingDir(a.Config.Home))
	if !known {
		return checkResult{}
	}
	if least := a.Config.DiskReserve.BytesFor(total); free < least {
		return failedResult("free some space, or choose a home on another disk with --home DIR", "only %s are free for the home, and no trial starts below %s",
			bytesize.Format(free), bytesize.Format(least))
	}
	return passedResult("%s of %s are free for the home", bytesize.Format(free), bytesize.Format(total))
}

func (a *commands) checkMachine(context.Context) checkResult {
	offer := a.Config.Resources()
	if offer.Memory == 0 {
		return passedResult("a worker here offers %.4g cores", offer.CPUs)
	}
	return passedResult("a worker here offers %.4g cores and %s of memory", offer.CPUs, bytesize.Format(offer.Memory))
}

// driverFiles maps a file of each GPU driver to the tool that lists its devices.
var driverFiles = map[string]string{"/dev/nvidiactl": "nvidia-smi", "/dev/kfd": "amd-smi or rocm-smi"}

// checkGPUs judges the result of [gpu.Find].
func checkGPUs(set gpu.Set, err error) checkResult {
	if err != nil {
		return failedResult("correct the gpus setting", "%s", console.ErrorLine(err))
	}
	var list []sweeps.GPU
	for _, d := range set.Devices {
		list = append(list, d.GPU)
	}
	switch {
	case len(list) > 0 && set.Note != "":
		return passedResult("%s; %s", console.GPUSummary(list), set.Note)
	case len(list) > 0:
		return passedResult("%s", console.GPUSummary(list))
	case set.Note != "":
		return failedResult("check the output of nvidia-smi or amd-smi", "%s", set.Note)
	}
	for file, tool := range driverFiles {
		if _, err := os.Stat(gpu.SystemPath(file)); err == nil && set.Vendor == "" {
			return failedResult("install "+tool+", or add it to PATH", "a GPU driver is installed (%s), but no tool that lists its devices", file)
		}
	}
	return passedResult("none")
}

func (a *commands) checkPython(context.Context) checkResult {
	for _, name := range []string{"python", "python3"} {
		if path, err := exec.LookPath(name); err == nil {
			return passedResult("%s", path)
		}
	}
	return warningResult("if your training scripts need Python, install it or activate its environment", "neither python nor python3 is in PATH")
}

// checkCoordinator checks the coordinator that the commands would use. If there is none, it checks whether a coordinator
// could listen.
func (a *commands) checkCoordinator(ctx context.Context) checkResult {
	if a.Config.SSHLoginAddress() != "" {
		cl, err := a.Config.Connect(ctx, home.ToChange)
		if err == nil {
			defer cl.Close()
			_, err = cl.Workers(ctx)
		}
		if err != nil {
			m := app.ParseMessage(console.ErrorLine(err))
			return failedResult(strings.ReplaceAll(m.Hint, "\n", "; "), "%s", m.Message)
		}
		return a.checkRunningCoordinator(ctx, cl)
	}
	addr := a.Config.Coordinator
	if home.IsSSH(addr) { // --home overrides it
		addr = ""
	}
	if addr == "" && home.InUse(a.Config.Home) {
		addr = home.Address(a.Config.Home)
		if addr == "" {
			return failedResult("try again, or stop that process", "another swath process is using the home %s, but its address is unknown", a.Config.Home)
		}
	}
	if addr != "" {
		cl, err := a.Config.Dial(addr)
		if err != nil {
			return failedResult("use --coordinator HOST:PORT", "%s", console.ErrorLine(err))
		}
		defer cl.Close()
		if answers, refusal := cl.Ping(ctx); !answers {
			return failedResult("start it with `swath coordinator`, or give its address with --coordinator HOST:PORT", "no coordinator responds at %s", addr)
		} else if errors.Is(refusal, wire.ErrClockSkew) {
			return failedResult("synchronize the clocks of both machines with NTP", "%s", console.ErrorLine(refusal))
		}
		return a.checkRunningCoordinator(ctx, cl)
	}
	listen := cmp.Or(a.Config.Listen, home.DefaultAddress)
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return failedResult("choose another address with --listen HOST:PORT, or if a coordinator is listening there, select it with --coordinator",
			"a coordinator cannot listen on %s: %s", listen, strings.TrimPrefix(err.Error(), "listen tcp "+listen+": "))
	}
	_ = l.Close() // nobody was served
	return passedResult("no coordinator is running on the home; a new one can listen on %s", listen)
}

// checkRunningCoordinator checks the state and the version of a coordinator that responds.
func (a *commands) checkRunningCoordinator(ctx context.Context, cl *home.Client) checkResult {
	addr := cl.Addr
	if notes, _ := cl.OperatorWarnings(ctx); len(notes) > 0 {
		return failedResult("fix that on the coordinator's machine", "a coordinator responds at %s, but %s", addr, strings.Join(notes, "; "))
	}
	if problem, _ := cl.SharedStorageProblem(ctx); problem != "" {
		return warningResult("mount it there, unless only the workers should have it", "a coordinator responds at %s, but %s", addr, problem)
	}
	this := home.ThisBuild(a.Version)
	build := this
	if cl.OverSSH() {
		build = cl.Link.Greeting().Build
	} else if addr == home.Address(a.Config.Home) && !home.ServedByRun(a.Config.Home) {
		build = home.CurrentStart(a.Config.Home).Build
	}
	if order, known := build.Compare(this); known && order < 0 {
		return warningResult("restart it with this version; if swath up started it, repeat that command", "a coordinator responds at %s, but runs %s", addr, build)
	}
	return passedResult("a coordinator responds at %s", addr)
}
