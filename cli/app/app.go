package app

import (
	"io"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"swath/cli/config"
	"swath/cli/console"
)

// App is one invocation of swath. Commands share it by pointer, because some of them adjust the configuration after it was read.
type App struct {
	Config         config.Config
	Version        string    // of this binary
	Command        string    // the last word of the command's name
	StartTime      time.Time // when the command started
	Yes            bool      // --yes was given
	JSON           bool      // --json was given
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	PrivateStdout  bool        // only the user can read Stdout, so it may show a key
	PrivateStderr  bool        // the same for Stderr
	ConnFlags      string      // the flags that hints need in order to reach the same coordinator or home
	LastFile       SweepSource // the sweep file that was read last

	consent  consent
	warnings messageQueue
	workers  atomic.Int32 // the number of workers that run in this process
}

// HoldTrials records that a worker runs in this process, until release is called. Meanwhile, repeated signals do not end the
// process, because the worker may still have to upload the checkpoints of stopped trials.
func (a *App) HoldTrials() (release func()) {
	a.workers.Add(1)
	return func() { a.workers.Add(-1) }
}

// HoldsTrials reports whether a worker runs in this process. It is safe for concurrent use.
func (a *App) HoldsTrials() bool { return a.workers.Load() > 0 }

// LongLivedAnnotation marks the commands whose process is long-lived and wakes up often.
var LongLivedAnnotation = map[string]string{"serving": "yes"}

// New starts an invocation. Its configuration is read once the command is known.
func New(version string, stdin io.Reader, stdout, stderr io.Writer) *App {
	return &App{
		Version: version, StartTime: console.Now(), Stdin: stdin, Stdout: console.NewOutput(stdout), Stderr: console.NewOutput(stderr),
		PrivateStdout: isPrivate(stdout), PrivateStderr: isPrivate(stderr),
	}
}

// isPrivate reports whether w is a terminal, or a file that only its owner can read. A pipe may lead to any log.
func isPrivate(w io.Writer) bool {
	if f, isFile := w.(*os.File); isFile {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return info.Mode().Perm()&0o044 == 0
		}
	}
	_, isTerminal := console.TerminalWidth(w)
	return isTerminal
}

// Logger returns a logger to w, at the level, or at debug level with --verbose.
func (a *App) Logger(w io.Writer, level slog.Level) *slog.Logger {
	if a.Config.Verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: level}))
}
