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

// AddYesFlag adds --yes, which skips confirmation prompts.
func (a *App) AddYesFlag(f *pflag.FlagSet) {
	f.BoolVarP(&a.Yes, "yes", "y", false, "do not ask for confirmation, even for another user's sweep")
}

// ConfirmChange asks for confirmation before a command changes another user's sweep, unless the command is already
// confirmed. ownership names the sweep and its owner. It is called whenever the coordinator reports such a sweep.
func (a *App) ConfirmChange(ownership error) error {
	if a.Yes {
		return nil
	}
	return a.Confirm(fmt.Sprintf("%s: %s it?", console.ErrorLine(ownership), a.Command), "nothing was changed")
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

// Confirm asks the user to confirm the command, and needs a terminal for that. otherwise is the error if the answer is no.
func (a *App) Confirm(question, otherwise string) error {
	if !a.CanPrompt() {
		return fmt.Errorf("%s: %s There is no terminal to ask for confirmation\nhint: confirm with --yes", a.Command, question)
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

// Prompt asks a question on the terminal and returns the answer.
func (a *App) Prompt(question string) (string, error) {
	fmt.Fprint(a.Stderr, question, " ")
	answer, err := bufio.NewReader(a.Stdin).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("read the answer: %w", err)
	}
	return strings.TrimSpace(answer), nil
}
