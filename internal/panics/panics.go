// Package panics decides what a panic does to a long-running process.
//
// A panic in a read-only query fails that query ([Query]), because the query has changed nothing. Planning a submitted
// or edited sweep file is such a query. Any other panic ends the process immediately ([Fatal]): the state in memory
// can no longer be trusted, and a restart recovers from the disk.
package panics

import (
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
)

// Panic is a recovered panic, with the stack of the goroutine that raised it.
type Panic struct {
	Value any
	Stack []byte
}

func (p *Panic) Error() string { return fmt.Sprintf("%v\n\n%s", p.Value, p.Stack) }

// Catch calls f and returns its panic, or nil. A goroutine that works for another one passes the result to that
// goroutine, which panics with it, so that the caller's policy applies.
func Catch(f func()) (p *Panic) {
	defer func() {
		if v := recover(); v != nil {
			p = capture(v)
		}
	}()
	f()
	return nil
}

// capture must run in a deferred call, while the stack still has the frames that panicked.
func capture(v any) *Panic {
	if p, ok := v.(*Panic); ok {
		return p
	}
	return &Panic{Value: v, Stack: debug.Stack()}
}

// Query calls f, which must not change any state, and returns its error. If f panics, Query logs the stack and returns
// an error without the stack, which is of no use to the client.
func Query(log *slog.Logger, name string, f func() error) (err error) {
	if p := Catch(func() { err = f() }); p != nil {
		log.Error("a query panicked", "query", name, "panic", p.Value, "stack", string(p.Stack))
		return fmt.Errorf("internal error in %s (%v); hint: see the coordinator's log for details", name, p.Value)
	}
	return err
}

// Fatal must be deferred. It prints a panic with its stack, and exits with the runtime's exit code for panics.
//
// The runtime prints a panic only after all deferred calls have returned, and net/http recovers the panics of its
// handlers. So defer Fatal after any deferred call that can block, and in handlers that change state.
func Fatal() {
	if v := recover(); v != nil {
		fmt.Fprintln(os.Stderr, "panic:", capture(v))
		os.Exit(2)
	}
}
