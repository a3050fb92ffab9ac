package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/sweeps"
)

// readOnlyCommands are the commands that only read a sweep.
var readOnlyCommands = []string{"results", "best", "status", "watch", "importance", "artifacts", "checkpoints", "series", "export", "plot", "replay", "report"}

// makeSweepArgOptional lets a command that only reads a sweep omit its name, which then defaults to the latest sweep of this directory.
func (a *invocation) makeSweepArgOptional(command *cobra.Command) {
	if !slices.Contains(readOnlyCommands, command.Name()) {
		return
	}
	command.Long += " It defaults to the latest sweep of the current directory, on this machine or on the coordinator of the last login."
	check, run := command.Args, command.RunE
	command.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return check(cmd, args)
	}
	command.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 && check(cmd, args) != nil { // else the command has a flag that names sweeps
			name, err := a.latestSweepOfWorkDir(cmd.Context())
			if err != nil {
				return err
			}
			args = []string{name}
		}
		// If a run ends in the middle of a query, the home's files have the answer. Other commands may already have printed a part.
		mayRepeat := home.ServedByRun(a.Config.Home) && slices.Contains([]string{"status", "results", "best"}, cmd.Name())
		err := run(cmd, args)
		if mayRepeat && errors.Is(err, sweeps.ErrUnavailable) {
			return run(cmd, args)
		}
		return err
	}
}

// takesSweepOrTrial reports whether a command's first argument is a sweep or a trial.
func takesSweepOrTrial(cmd *cobra.Command) bool {
	word := argumentWords.FindString(cmd.Use)
	return word == "SWEEP" || word == "TRIAL"
}

// latestSweepOfWorkDir returns the name of the last sweep that was run in this directory.
func (a *invocation) latestSweepOfWorkDir(ctx context.Context) (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	return a.findLatestSweep(ctx, "this directory", func(sw *sweeps.Sweep) bool { return belongsToDirectory(sw, dir) })
}

// sweepFilter selects sweeps.
type sweepFilter func(sw *sweeps.Sweep) bool

// findLatestSweep returns the name of the latest matching sweep, and prints it with its origin, which is a directory or a file. The caller's own
// sweeps come first, because others may have the same path on their machines. After a login, the sweep may be at that coordinator. From then on,
// the command asks only the place that has the sweep.
func (a *invocation) findLatestSweep(ctx context.Context, origin string, matches sweepFilter) (string, error) {
	route := a.Config.Route
	overSSH := a.Config.SSHLoginAddress() != "" && a.Config.Coordinator == ""
	if overSSH && home.Exists(a.Config.Home) {
		route = route.SingleTarget(false)
	}
	cl, err := route.Connect(ctx, home.ToReadHome)
	if err != nil {
		return "", err
	}
	defer cl.Close()
	all, err := cl.Sweeps(ctx)
	if err != nil {
		return "", err
	}
	latest, isOwn := latestMatchingSweep(all, matches, cl)

	// The coordinator of the last login may have a later one.
	login := a.Config.LoginAddress()
	place := "" // for the message; empty if only one place was asked
	atLogin := login != "" && cl.Addr == login
	if !atLogin {
		var remote *home.Client
		if overSSH {
			if remote, err = a.Config.Connect(ctx, home.ToReadHome); err != nil {
				return "", err
			}
		} else if a.Config.Coordinator == "" {
			if remote, err = a.Config.ConnectToLogin(ctx, home.ShortWait); err != nil {
				a.Warn("%s", console.ErrorLine(err))
			}
		}
		if remote != nil {
			defer remote.Close()
			remoteSweeps, err := remote.Sweeps(ctx)
			if err != nil {
				return "", err
			}
			place = ", in the home " + a.Config.Home
			if latest != nil && cl.Offline && slices.ContainsFunc(remoteSweeps, func(sw *sweeps.SweepStatus) bool { return sw.ID == latest.ID }) {
				atLogin, place = true, ", at the coordinator "+login // it was restored there, so the home has an old copy
			}
			sw, isOwnRemote := latestMatchingSweep(remoteSweeps, matches, remote)
			prefersRemote := latest == nil || isOwnRemote
			if latest != nil && sw != nil && isOwn == isOwnRemote {
				prefersRemote = sw.Created.After(latest.Created)
			}
			if sw != nil && prefersRemote {
				latest, isOwn = sw, isOwnRemote
				atLogin = true
				place = ", at the coordinator " + login
			}
			all = append(all, remoteSweeps...)
		}
	}

	if latest != nil {
		a.Config.Route = a.Config.SingleTarget(atLogin)
		switch { // the other place may have a sweep of this name, too
		case overSSH && atLogin: // commands prefer that coordinator anyway
		case place != "" && atLogin:
			a.ConnFlags = " --coordinator " + shell.Quote(login)
		case place != "":
			a.ConnFlags = " --home " + shell.Quote(a.Config.Home)
		}
		newer := slices.IndexFunc(all, func(sw *sweeps.SweepStatus) bool {
			return sw.Created.After(latest.Created) && sw.By != latest.By && matches(sw.Sweep)
		})
		switch {
		case !isOwn:
			a.Note("note: you have no sweep of %s; %s belongs to %s", origin, latest.Name, latest.By)
		case newer >= 0:
			a.Note("note: using your own sweep; %s has a newer one of the same path, %s", all[newer].By, all[newer].Name)
		}
		a.Note("%s, the latest sweep of %s%s:", latest.Name, origin, place)
		return latest.Name, nil
	}

	if len(all) == 0 && !cl.Offline { // swath run cannot use a home that has a coordinator
		return "", fmt.Errorf("%w: there are no sweeps yet\nhint: start one with `swath submit FILE`", sweeps.ErrNotFound)
	}
	if len(all) == 0 {
		return "", fmt.Errorf("%w: there are no sweeps yet\nhint: start one with `swath run FILE`", sweeps.ErrNotFound)
	}
	return "", fmt.Errorf("%w: no sweep was started from %s; the latest one is %s, from %s\nhint: `swath ls` lists the sweeps", sweeps.ErrNotFound, origin, all[0].Name, all[0].WorkDir)
}

// latestMatchingSweep returns the latest matching sweep of the client's user, or else of anybody; nil if there is none.
func latestMatchingSweep(all []*sweeps.SweepStatus, matches sweepFilter, cl *home.Client) (latest *sweeps.SweepStatus, isOwn bool) {
	for _, sw := range all { // the latest first
		if !matches(sw.Sweep) {
			continue
		}
		if app.OtherOwnerSuffix(cl, sw) == "" {
			return sw, true
		}
		latest = cmp.Or(latest, sw)
	}
	return latest, false
}

// belongsToDirectory reports whether a sweep belongs to a directory: its trials run there, or it was started there. The record of a sweep whose
// trials run beside its file has only the file's path as it was typed.
func belongsToDirectory(sw *sweeps.Sweep, dir string) bool {
	if sweepfile.SameDirectory(sw.WorkDir, dir) {
		return true
	}
	typed := filepath.Join(dir, sw.File)
	return !filepath.IsAbs(sw.File) && fileio.IsFile(typed) && sweepfile.SameDirectory(sw.WorkDir, filepath.Dir(typed))
}
