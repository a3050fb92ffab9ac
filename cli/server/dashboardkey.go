package server

import (
	"context"
	"fmt"
	"strings"
	"time"

	"swath/cli/app"
	"swath/cli/home"
	"swath/coordinator/access"
	"swath/sweeps"
)

// This file lets the user's browser into a dashboard that another process of the home serves.

// keyWithheld replaces a key in output that others may read.
const keyWithheld = " (`swath ui` prints the address with a key)"

// needsKey reports whether the dashboard at an address cannot recognize the user by the account, as on macOS and Windows.
func needsKey(a *app.App, base string) bool {
	addr, isPlain := strings.CutPrefix(base, "http://")
	return !isPlain || a.Config.HTTPURL != "" || !access.ListenerAccount(addr).Known
}

// DashboardKey returns the end of a link to the dashboard at an address: a token for one browser, or "" if it needs none.
func DashboardKey(ctx context.Context, a *app.App, base string) (string, error) {
	if !needsKey(a, base) {
		return "", nil
	}
	cl, err := a.Config.SingleTarget(false).Connect(ctx, home.ToChange)
	if err != nil {
		return "", err
	}
	defer cl.Close()
	_, secret, err := cl.CreateToken(ctx, sweeps.JoinToken{Role: sweeps.RoleAdmin, Name: home.UserName(), MaxUses: 1}, 10*time.Minute)
	if err != nil {
		return "", fmt.Errorf("create a token for the dashboard: %w", err)
	}
	return TokenFragment + secret, nil
}

// DashboardLink returns the link to the dashboard at an address, for a command that prints it in passing, on standard error.
func DashboardLink(ctx context.Context, a *app.App, base string) string {
	switch {
	case a.Config.HTTPURL != "":
		base = strings.TrimSuffix(a.Config.HTTPURL, "/")
	case home.DashboardKey(a.Config.Home) != "": // a key would work only at the address of the reverse proxy
		return base + keyWithheld
	case !needsKey(a, base):
		return base
	}
	if a.PrivateStderr {
		if key, err := DashboardKey(ctx, a, base); err == nil { // otherwise, swath ui reports the error
			return base + "/" + key
		}
	}
	return base + keyWithheld
}
