package app

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"golang.org/x/term"

	"swath/cli/console"
	"swath/cli/home"
	"swath/proto/wire"
	"swath/results/tabular"
	"swath/sweeps"
)

// AddYesFlag adds --yes, which skips confirmation prompts.
func (a *App) AddYesFlag(f *pflag.FlagSet) {
	f.BoolVarP(&a.Yes, "yes", "y", false, "do not ask for confirmation, even for another user's sweep")
}

// consent is what the user has permitted so far.
type consent struct {
	coversCommand bool     // a question has named all that the command does
	ownerships    []string // of the single sweeps that were confirmed
}

// ConfirmChange asks for confirmation before a command changes another user's sweep. With --yes, it only names the owner. ownership names
// the sweep and its owner. It is called whenever the coordinator reports such a sweep, and the answer applies to that sweep alone.
func (a *App) ConfirmChange(ownership error) error {
	text := console.ErrorLine(ownership)
	if a.consent.coversCommand || slices.Contains(a.consent.ownerships, text) {
		return nil
	}
	if a.Yes {
		a.Note("note: %s", text)
	} else if err := a.ask(fmt.Sprintf("%s: %s it?", text, a.Command), "nothing was changed"); err != nil {
		return err
	}
	a.consent.ownerships = append(a.consent.ownerships, text)
	return nil
}

// ConfirmSweeps shows a table of all sweeps that the command changes, and asks once, unless --yes was given. effects has a text for each
// sweep, and head is the head of their column.
func (a *App) ConfirmSweeps(list []*sweeps.SweepStatus, head string, effects []string, question, otherwise string) error {
	if a.Yes {
		return nil
	}
	var rows [][]string
	for i, st := range list {
		rows = append(rows, Cells(st.Name, cmp.Or(st.By, "-"), effects[i]))
	}
	// The table has no width limit, because it must not lose an owner.
	if err := tabular.Write(a.Stderr, tabular.Columns([]string{"NAME", "BY", head}, rows), 0); err != nil {
		return err
	}
	return a.Confirm(question, otherwise)
}

// WithoutConfirmation returns a context for calls that change nothing, but whose sweep's owner the coordinator checks all the same.
func WithoutConfirmation(ctx context.Context) context.Context {
	return wire.WithConfirmation(ctx, func(error) error { return nil })
}

// OtherOwnerSuffix names the owner of a sweep, or returns "" if the sweep belongs to the current user.
func OtherOwnerSuffix(cl *home.Client, st *sweeps.SweepStatus) string {
	if st.By == "" || st.By == cl.User() {
		return ""
	}
	return " of " + st.By
}

// CanPrompt reports whether a terminal is available for prompts.
func (a *App) CanPrompt() bool {
	f, isFile := a.Stdin.(*os.File)
	return isFile && term.IsTerminal(int(f.Fd()))
}

// Confirm asks the user to confirm the whole command, and needs a terminal for that. No further question follows, so this one must name all
// that the command changes. otherwise is the error if the answer is no.
func (a *App) Confirm(question, otherwise string) error {
	err := a.ask(question, otherwise)
	a.consent.coversCommand = err == nil
	return err
}

func (a *App) ask(question, otherwise string) error {
	if !a.CanPrompt() {
		return fmt.Errorf("%s: %s There is no terminal to ask for confirmation\nhint: confirm with --yes", a.Command, question)
	}
	answer, err := a.Prompt(question + " [y/N]")
	if err != nil {
		return err
	}
	switch strings.ToLower(answer) {
	case "y", "yes":
		return nil
	}
	return errors.New(otherwise)
}

// Prompt asks a question on the terminal and returns the answer.
func (a *App) Prompt(question string) (string, error) {
	fmt.Fprint(a.Stderr, question, " ")
	answer, err := bufio.NewReader(a.Stdin).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("read the answer: %w", err)
	}
	return strings.TrimSpace(answer), nil
}
