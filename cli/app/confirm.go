package app

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/pflag"
	"golang.org/x/term"

	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
)

func (a *App) AddYesFlag(f *pflag.FlagSet) {
	f.BoolVarP(&a.Yes, "yes", "y", false, "do not ask, also if the sweep is another person's")
}

// MayChange asks before a verb changes the sweep of another person, unless the user has confirmed the verb. of names the sweep
// and the person. Every call to a coordinator comes here if the coordinator finds such a sweep.
func (a *App) MayChange(of error) error {
	if a.Yes {
		return nil
	}
	return a.Confirm(fmt.Sprintf("%s: %s it?", console.OneLine(of), a.Command), "nothing was changed")
}

// OfAnother names the person to whom a sweep belongs, unless it is the user's own.
func OfAnother(cl *home.Client, st *sweeps.SweepStatus) string {
	if st.By == "" || st.By == cl.User() {
		return ""
	}
	return " of " + st.By
}

// CanAsk reports whether there is a terminal for questions.
func (a *App) CanAsk() bool {
	f, is := a.Stdin.(*os.File)
	return is && term.IsTerminal(int(f.Fd()))
}

// Confirm asks the user to confirm the verb, and needs a terminal for that. otherwise is the error if the answer is no.
func (a *App) Confirm(question, otherwise string) error {
	if !a.CanAsk() {
		return fmt.Errorf("%s: %s There is no terminal to ask for confirmation: confirm with --yes", a.Command, question)
	}
	answer, err := a.Prompt(question + " [y/N]")
	if err != nil {
		return err
	}
	switch strings.ToLower(answer) {
	case "y", "yes":
		a.Yes = true
		return nil
	}
	return errors.New(otherwise)
}

// Prompt asks somebody at a terminal.
func (a *App) Prompt(question string) (string, error) {
	fmt.Fprint(a.Stderr, question, " ")
	answer, err := bufio.NewReader(a.Stdin).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("read the answer: %w", err)
	}
	return strings.TrimSpace(answer), nil
}
