package home

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"time"

	"swath/sweeps"
)

// This file decides between the home and the coordinator of the last login.

// How long the coordinator of the last login may take to answer: if the home can answer, too, and otherwise.
const (
	ShortWait = 2 * time.Second
	longWait  = 10 * time.Second
)

// LoginAddress returns the address of the coordinator of the last login; empty if there was none.
func (r Route) LoginAddress() string {
	login := readLine(loginFile(r.Home))
	if IsSSH(login) {
		if m, err := r.LoadRemote(login); err == nil && m.IsLocalHome(r.Home) {
			return ""
		}
	}
	return login
}

// IsFirstUse reports whether there is no coordinator, login or home that could have sweeps.
func (r Route) IsFirstUse() bool {
	return r.Coordinator == "" && r.LoginAddress() == "" && !Exists(r.Home)
}

// TokenLoginAddress is LoginAddress, but is empty after a login over SSH.
func (r Route) TokenLoginAddress() string {
	if login := r.LoginAddress(); !IsSSH(login) {
		return login
	}
	return ""
}

// Logout makes commands use the home again. Certificates and ssh options stay, for the next login.
func (r Route) Logout() error {
	if err := os.Remove(loginFile(r.Home)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w: remove the login: %w", sweeps.ErrStorage, err)
	}
	return nil
}

// SingleTarget returns the route to one place: the coordinator of the last login, or what the user named, or else the home.
func (r Route) SingleTarget(atLogin bool) Route {
	if atLogin {
		r.Coordinator, r.HomeFirst = r.LoginAddress(), false
	} else if r.Coordinator == "" {
		r.HomeFirst = true
	}
	return r
}

// ConnectToLogin returns a client of the coordinator of the last login, which has to answer within the time. It returns nil if there was no
// login, or if the user named another place. The time does not limit a login over SSH.
func (r Route) ConnectToLogin(ctx context.Context, within time.Duration) (*Client, error) {
	if r.SSHLoginAddress() != "" {
		c, err := r.dialSSHLogin(ctx, ServiceAPI)
		if err == nil {
			c.home = r.Home
		}
		return c, err
	}
	login := r.LoginAddress()
	if login == "" || r.Coordinator != "" || r.HomeFirst {
		return nil, nil
	}
	c, err := r.Dial(login)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	answers, err := c.Ping(ctx)
	if !answers {
		err = loginNoResponseError(login)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func loginNoResponseError(login string) error {
	return noResponseError{fmt.Errorf("%w: the coordinator of the last swath login, %s, does not respond\nhint: start it, or if its address has changed, run `swath login HOST:PORT`", sweeps.ErrUnavailable, login)}
}

// connectToLoginIfPreferred returns a client of the coordinator of the last login if the command means that one, although there is a home. If both
// have what the command names, the user is told which one is meant.
// It returns nil without an error if the login is not preferred.
func (r Route) connectToLoginIfPreferred(ctx context.Context, purpose Purpose) (*Client, error) {
	login := r.LoginAddress()
	if login == "" || r.Coordinator != "" || r.HomeFirst || purpose == ToReadHome || !Exists(r.Home) {
		return nil, nil
	}
	local, err := r.ConnectToHome(ctx, ToRead)
	if local == nil || err != nil {
		return nil, err
	}
	defer local.Close()
	localID := local.findSweepID(ctx, r.Subject)
	isLongLived := !local.Offline && readLine(runAddressFile(r.Home)) != local.Addr // its coordinator is not that of a `swath run`
	switch {
	case local.Addr == login, local.Offline && purpose == ToChange:
		return nil, nil // there is no choice
	case isLongLived && r.Subject == "":
		r.printNote("using the home %s, where a coordinator is running. For the coordinator of the last login, add --coordinator %s", r.Home, login)
		return nil, nil
	}

	needsLogin := localID == "" && (r.Subject != "" || purpose == ToChange) // the home cannot stand in
	wait := ShortWait
	if needsLogin {
		wait = longWait
	}
	remote, err := r.ConnectToLogin(ctx, wait)
	if needsLogin && err != nil {
		return nil, err
	}
	if err != nil {
		if r.Warnf != nil {
			r.Warnf("using the home %s, because %s", r.Home, strings.TrimPrefix(err.Error(), sweeps.ErrUnavailable.Error()+": "))
		}
		return nil, nil
	}

	remoteID := remote.findSweepID(ctx, r.Subject)
	switch {
	case r.Subject == "":
		r.printNote("using the coordinator of the last login, %s. For the home, add --home %s", login, r.Home)
	case localID == "": // the home lacks the sweep, so the choice needs no note
	case remoteID == "", localID == remoteID && local.mayBeSameCoordinator(ctx, remote, localID):
		remote.Close()
		return nil, nil
	case !isLongLived:
		r.printNote("using %s at the coordinator of the last login, %s. For the one in the home, add --home %s", r.Subject, login, r.Home)
	default:
		r.printNote("using %s in the home %s. For the one at the coordinator of the last login, add --coordinator %s", r.Subject, r.Home, login)
		remote.Close()
		return nil, nil
	}
	return remote, nil
}

// mayBeSameCoordinator reports whether two clients that have the same sweep may reach the same coordinator under two names. A home that was restored on
// another machine also has the same sweeps, and they continue there.
func (c *Client) mayBeSameCoordinator(ctx context.Context, other *Client, id sweeps.SweepID) bool {
	if c.Offline {
		return false
	}
	ours, err := c.Sweep(ctx, string(id))
	if err != nil {
		return false
	}
	theirs, err := other.Sweep(ctx, string(id))
	return err == nil && ours.Counts == theirs.Counts && ours.Ended.Equal(theirs.Ended)
}

func (r Route) printNote(format string, args ...any) {
	if r.Notef != nil {
		r.Notef(format, args...)
	}
}

// findSweepID returns the id of the sweep that a command names: by its name, its id or a pattern, or by one of its trials. It is empty if there
// is none.
func (c *Client) findSweepID(ctx context.Context, subject string) sweeps.SweepID {
	if subject == "" {
		return ""
	}
	if strings.ContainsAny(subject, "*?[") {
		all, _ := c.Sweeps(ctx) // the command meets the error again
		for _, sw := range all {
			if is, _ := path.Match(subject, sw.Name); is {
				return sw.ID
			}
		}
		return ""
	}
	sweep, _, _ := strings.Cut(subject, "/")
	if st, err := c.Sweep(ctx, sweep); err == nil {
		return st.ID
	}
	if found, err := c.FindTrials(ctx, subject); err == nil && len(found) == 1 {
		return found[0].Sweep
	}
	return ""
}
