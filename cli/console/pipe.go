package console

import (
	"errors"
	"os"
	"os/signal"
	"syscall"
)

// SurviveBrokenPipe keeps the program alive when the reader of its output goes away, as in `swath run FILE --json |
// head`. A process that has trainers, locks and files must shut down in order, and does so on the error of the next
// write. The signal is caught rather than ignored, because trainers would inherit an ignored signal. Call restore at
// the end.
func SurviveBrokenPipe() (restore func()) {
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGPIPE)
	return func() { signal.Stop(c) }
}

// IsBrokenPipe reports whether err says that nobody reads the output any more.
func IsBrokenPipe(err error) bool { return errors.Is(err, syscall.EPIPE) }
