package exec

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// On Windows, a job object takes the place of the process group. There is no SIGTERM, so a stop kills all its processes
// immediately. So does the end of the worker, which holds the job's only handle.

// jobs maps each leader, an *os.Process, to the handle of its job. The key is not the PID, which Windows reuses quickly.
var jobs sync.Map

// resumeProcess replaces ResumeThread, because os.StartProcess closes the handle of the main thread.
var resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

// newGroupAttributes shields the process from the console's Ctrl-C. It starts suspended, so that it has no child before openGroup.
func newGroupAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_SUSPENDED}
}

// openGroup puts a new leader into a job, and lets it run. After an error, the leader has ended.
func openGroup(leader *os.Process) error {
	job, err := windows.CreateJobObject(nil, nil)
	if err == nil {
		jobs.Store(leader, job)
		handleErr := leader.WithHandle(func(process uintptr) { err = runInJob(job, windows.Handle(process)) })
		err = errors.Join(err, handleErr)
	}
	if err != nil {
		killGroup(leader)
		closeGroup(leader)
		_, _ = leader.Wait() // it has never run
		return fmt.Errorf("add the process to a job object: %w", err)
	}
	return nil
}

func runInJob(job, process windows.Handle) error {
	if _, err := windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&jobLimits)), uint32(unsafe.Sizeof(jobLimits))); err != nil {
		return err
	}
	if err := windows.AssignProcessToJobObject(job, process); err != nil {
		return err
	}
	if status, _, _ := resumeProcess.Call(uintptr(process)); status != 0 {
		return windows.NTStatus(status)
	}
	return nil
}

// jobLimits is global, because its address is passed as an integer, and a stack may move.
var jobLimits = windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION{
	BasicLimitInformation: windows.JOBOBJECT_BASIC_LIMIT_INFORMATION{
		// A process that asks to leave the job could otherwise not be started at all.
		LimitFlags: windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK,
	},
}

func jobOf(leader *os.Process) (job windows.Handle, ok bool) {
	stored, _ := jobs.Load(leader)
	job, ok = stored.(windows.Handle)
	return job, ok
}

// closeGroup frees the job of a group that has ended.
func closeGroup(leader *os.Process) {
	if job, ok := jobOf(leader); ok {
		jobs.Delete(leader)
		_ = windows.CloseHandle(job) // the handle is valid
	}
}

func terminateGroup(leader *os.Process) { killGroup(leader) }

// killGroup drops errors, as the group may have ended.
func killGroup(leader *os.Process) {
	_ = leader.Kill()
	if job, ok := jobOf(leader); ok {
		_ = windows.TerminateJobObject(job, 1)
	}
}

// groupAlive reports whether the job has processes left. Their open files would keep the attempt's directories from being moved.
func groupAlive(leader *os.Process) bool {
	job, ok := jobOf(leader)
	if !ok {
		return false
	}
	var accounting struct { // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
		_               [4]int64
		_, _, active, _ uint32
	}
	var pinner runtime.Pinner // the address is passed as an integer
	pinner.Pin(&accounting)
	defer pinner.Unpin()
	err := windows.QueryInformationJobObject(job, windows.JobObjectBasicAccountingInformation,
		uintptr(unsafe.Pointer(&accounting)), uint32(unsafe.Sizeof(accounting)), nil)
	return err == nil && accounting.active > 0
}

// notifyOfContinue does nothing, because Windows has no SIGCONT.
func notifyOfContinue(chan<- os.Signal) {}
