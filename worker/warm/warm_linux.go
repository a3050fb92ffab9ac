package warm

import (
	"bufio"
	"bytes"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"swath/trainer/protocol"
)

//go:embed template.py
var source string

const (
	// importTimeout is how long a trial waits for a template that is doing its imports: the trial would need as long for
	// its own. The first trial waits, too, so the imports are done once.
	importTimeout = time.Minute
	// forkTimeout is how long a fork may take to become a trial's process.
	forkTimeout = 10 * time.Second
	// retryDelay is when a program that was refused is tried again.
	retryDelay = 10 * time.Minute
)

// Templates are the templates of this process, one for each program. The zero value is ready for use.
type Templates struct {
	mu        sync.Mutex
	byProgram map[string]*template
}

// template is a process that does a program's imports, or has done them.
type template struct {
	startTime   time.Time
	env         []string
	process     *os.Process
	conn        *net.UnixConn
	importsDone chan struct{} // closed when refusal and remark are set
	done        chan struct{} // closed when the process has ended
	refusal     string        // why trials cannot be forked; empty if they can
	remark      string        // which imports were left out
	forks       atomic.Int64  // how many trials were forked
	idle        bool          // it exited on its own after the trial for which it was started; set before done
}

// Start starts a process like [os.StartProcess]: as a fork of the program's template if possible, or else plainly. how
// is a human-readable description of which, and why. Start does not wait for a template any more when hurry is closed.
func (t *Templates) Start(path string, argv []string, attr *os.ProcAttr, hurry <-chan struct{}) (p *os.Process, how string, err error) {
	why := "the command is not a Python interpreter with a script"
	if optionsEnd, argsStart := splitPythonCommand(path, argv); argsStart > 0 {
		p, why = t.fork(path, argv, optionsEnd, argsStart, attr, hurry)
	}
	if p != nil {
		return p, "forked from a process with preloaded imports" + why, nil
	}
	p, err = os.StartProcess(path, argv, attr)
	return p, "started normally: " + why, err
}

// fork returns a fork that runs the command, or says why there is none. With a fork, the text is a remark to append, or empty.
func (t *Templates) fork(path string, argv []string, optionsEnd, argsStart int, attr *os.ProcAttr, cancel <-chan struct{}) (*os.Process, string) {
	key := strings.Join(append([]string{path, attr.Dir}, argv[:argsStart]...), "\x00")
	t.mu.Lock()
	tmpl := t.byProgram[key]
	if tmpl == nil || tmpl.needsReplacement() {
		next, err := startTemplate(path, argv, optionsEnd, attr)
		if err != nil {
			t.mu.Unlock()
			return nil, err.Error()
		}
		if t.byProgram == nil {
			t.byProgram = map[string]*template{}
		}
		maps.DeleteFunc(t.byProgram, func(_ string, other *template) bool { return other.needsReplacement() })
		t.byProgram[key], tmpl = next, next
	}
	t.mu.Unlock()
	select {
	case <-tmpl.importsDone:
	case <-cancel:
		return nil, "it could not wait for the imports"
	case <-time.After(importTimeout):
		return nil, fmt.Sprintf("the imports take longer than %s", importTimeout)
	}
	if tmpl.refusal != "" {
		return nil, tmpl.refusal
	}
	if tmpl.hasExited() {
		return nil, "trials start too rarely, so the preloaded process timed out"
	}
	p, why, err := tmpl.fork(argv, attr)
	if err != nil {
		tmpl.end()
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.byProgram[key] == tmpl {
			delete(t.byProgram, key)
		}
		return nil, fmt.Sprintf("the preloaded process is no longer usable (%v)", err)
	}
	if p != nil && tmpl.remark != "" {
		why = "; " + tmpl.remark
	}
	return p, why
}

// Close ends the templates, including those that are still importing. Trials keep running.
func (t *Templates) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, one := range t.byProgram {
		_ = one.process.Kill() // it may have ended
	}
}

// needsReplacement reports whether another template should take this one's place. A template that was of no use is not worth
// another one soon.
func (t *template) needsReplacement() bool {
	if !t.hasExited() {
		return false
	}
	wasUseful := t.forks.Load() > 0 && !t.idle
	return wasUseful || time.Since(t.startTime) > retryDelay
}

func (t *template) hasExited() bool {
	select {
	case <-t.done:
		return true
	default:
		return false
	}
}

// splitPythonCommand returns where the interpreter's options end in a command of Python, and where the program's arguments begin.
// Both are 0 for another command. For "python -u train.py --lr 1", they are 2 and 3.
func splitPythonCommand(path string, argv []string) (optionsEnd, argsStart int) {
	if name := path[strings.LastIndexByte(path, '/')+1:]; strings.Trim(strings.TrimPrefix(name, "python"), ".0123456789") != "" {
		return 0, 0
	}
	for i := 1; i < len(argv); i++ {
		word := argv[i]
		switch {
		case !strings.HasPrefix(word, "-"):
			return i, i + 1
		case word == "-m" && i+1 < len(argv):
			return i, i + 2
		case word == "-W", word == "-X":
			i++
		case strings.HasPrefix(word, "-W"), strings.HasPrefix(word, "-X"): // the value is part of the word
		case strings.Trim(word[1:], "bBdEIOPRsSuv") != "" || word == "-":
			return 0, 0
		}
	}
	return 0, 0
}

// bootstrapCode is how Python runs the template. Its name must not be that of a file: libraries read the source of the functions that called them, and the
// trial may have a pipe as descriptor 4.
var bootstrapCode = fmt.Sprintf(`exec(compile(__import__("os").pread(4, %d, 0), "<swath>", "exec"))`, len(source))

// startTemplate starts a template.
func startTemplate(path string, argv []string, optionsEnd int, attr *os.ProcAttr) (*template, error) {
	ours, theirs, err := socketPair()
	if err != nil {
		return nil, err
	}
	files := []*os.File{attr.Files[0]} // standard input, output and error, and the template's source
	defer func() {                     // the process has its own
		for _, f := range append(files[1:], theirs) {
			_ = f.Close()
		}
	}()
	// The output of the imports goes to regular files, as the trial's output does.
	for _, name := range []string{"stdout", "stderr", "template.py"} {
		fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
		if err == nil {
			files = append(files, os.NewFile(uintptr(fd), name))
		}
		if err == nil && name == "template.py" {
			_, err = files[3].WriteString(source)
		}
		if err != nil {
			_ = ours.Close()
			return nil, fmt.Errorf("create an in-memory file: %w", err)
		}
	}
	env := slices.DeleteFunc(slices.Clone(attr.Env), func(kv string) bool { return strings.HasPrefix(kv, protocol.EnvPrefix) })
	env = slices.Clip(withSharedTempDir(env))
	// The process shows other processes the trial's command and report file in the place of its own arguments and of a
	// variable.
	const commandRoom, pathRoom = 200, 4200 // bytes: how much longer another trial's command may be, and a path
	words := slices.Concat(argv[:optionsEnd], []string{"-c", bootstrapCode, strconv.Itoa(optionsEnd)}, argv, []string{strings.Repeat("-", commandRoom)})
	p, err := os.StartProcess(path, words, &os.ProcAttr{
		Dir: attr.Dir, Env: append(env, "SWATH_WARM_ROOM="+strings.Repeat("-", pathRoom)), Files: []*os.File{files[0], files[1], files[2], theirs, files[3]}, Sys: attr.Sys,
	})
	if err != nil {
		_ = ours.Close()
		return nil, err
	}
	t := &template{startTime: time.Now(), env: env, process: p, conn: ours, importsDone: make(chan struct{}), done: make(chan struct{})}
	go t.supervise()
	return t, nil
}

// supervise waits for the template's answer and for its end.
func (t *template) supervise() {
	line, err := bufio.NewReader(t.conn).ReadString('\n')
	kind, text, _ := strings.Cut(strings.TrimSpace(line), " ")
	switch {
	case err != nil:
		t.refusal = "the preloading process has exited"
	case kind == "refused":
		t.refusal = text
	default:
		t.remark = text
	}
	close(t.importsDone)
	end, err := t.process.Wait()
	t.idle = err == nil && end.Success() && t.forks.Load() < 2
	t.end()
	close(t.done)
}

// end lets the template end: it reads that the connection is closed.
func (t *template) end() { _ = t.conn.Close() }

// fork makes a process that runs the command. Without an error, there is either a process or a reason.
func (t *template) fork(argv []string, attr *os.ProcAttr) (p *os.Process, why string, err error) {
	ours, theirs, err := socketPair()
	if err != nil {
		return nil, "", err
	}
	defer func() { _ = ours.Close() }() // then a fork that does not run yet ends
	fds := []int{int(theirs.Fd())}
	for _, f := range attr.Files {
		fds = append(fds, int(f.Fd()))
	}
	defer adoptOrphans()()
	_, _, err = t.conn.WriteMsgUnix([]byte{0}, unix.UnixRights(fds...), nil)
	_ = theirs.Close() // the template has its own
	if err != nil {
		return nil, "", err
	}
	if err := ours.SetDeadline(time.Now().Add(forkTimeout)); err != nil {
		return nil, "", err
	}

	// The request is its length, and then NUL-separated words: this process's ID, the number of arguments, the arguments, and the changed
	// variables. The reply is the fork's ID, followed by a reason if it cannot run the command. Otherwise, it waits for "go".
	job := []string{strconv.Itoa(os.Getpid()), strconv.Itoa(len(argv))}
	text := []byte(strings.Join(slices.Concat(job, argv, environChanges(t.env, attr.Env)), "\x00"))
	_, _ = ours.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...)) // a template that ends says why
	line, err := bufio.NewReader(ours).ReadBytes('\n')
	if err != nil {
		return nil, "", err
	}
	number, reason, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
	pid, err := strconv.Atoi(string(number))
	if err != nil {
		return nil, "", errors.New(string(bytes.TrimSpace(line)))
	}
	if p, err = os.FindProcess(pid); err != nil {
		return nil, "", err
	}
	if len(reason) == 0 {
		_, err = ours.Write([]byte("go"))
	}
	t.forks.Add(1)
	if len(reason) > 0 || err != nil {
		_ = ours.Close() // so that it ends, if it has not yet
		_, _ = p.Wait()  // only to reap it
		return nil, string(reason), err
	}
	return p, "", nil
}

// environChanges returns the variables that were added or changed, and the names of those that are missing.
func environChanges(before, now []string) (list []string) {
	for _, kv := range now {
		if !slices.Contains(before, kv) {
			list = append(list, kv)
		}
	}
	for _, kv := range before {
		name, _, _ := strings.Cut(kv, "=")
		if !slices.ContainsFunc(now, func(kv string) bool { return strings.HasPrefix(kv, name+"=") }) {
			list = append(list, name)
		}
	}
	return list
}

// socketPair returns the two ends of a connection.
func socketPair() (ours *net.UnixConn, theirs *os.File, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("make a connection: %w", err)
	}
	theirs = os.NewFile(uintptr(fds[1]), "template")
	own := os.NewFile(uintptr(fds[0]), "template")
	defer func() { _ = own.Close() }() // FileConn has a copy
	conn, err := net.FileConn(own)
	if err != nil {
		_ = theirs.Close()
		return nil, nil, fmt.Errorf("make a connection: %w", err)
	}
	return conn.(*net.UnixConn), theirs, nil
}

// pendingForks counts the forks that are being made.
var pendingForks struct {
	sync.Mutex
	n int
}

// adoptOrphans makes this process the parent of orphans below it, until the returned function is called. At other times
// the orphans of trials go to the system's first process, as usual.
func adoptOrphans() (stop func()) {
	add := func(n int) {
		pendingForks.Lock()
		defer pendingForks.Unlock()
		pendingForks.n += n
		on := uintptr(0)
		if pendingForks.n > 0 {
			on = 1
		}
		_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, on, 0, 0, 0) // without it the fork exits on its own
	}
	add(1)
	return func() { add(-1) }
}
