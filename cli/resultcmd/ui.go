package resultcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	osexec "os/exec"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/sweeps"
)

// uiOptions are the flags of `swath ui`.
type uiOptions struct {
	noBrowser  bool
	configFile string
}

func (a *commands) uiCommand() *cobra.Command {
	var opt uiOptions
	cmd := &cobra.Command{
		Use:   "ui [SWEEP]",
		Short: "Open the dashboard",
		Long: `Open the dashboard in a browser, and print its address. If no coordinator is running, this command serves the
dashboard for the recorded sweeps until you stop it. Trials that you start there run in this process.

After swath up --on or swath login, it serves that server's dashboard on a local port until you stop it. The printed
address ends in a secret, without which other users of this machine cannot open it.`,
		Example: `  swath ui
  swath ui quickstart`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return fmt.Errorf("swath ui takes at most one sweep, but got %d arguments\nhint: see `swath ui --help`", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			path := "/"
			if len(args) == 1 {
				path = "/sweep/" + url.PathEscape(args[0])
			}
			opt.configFile, _ = cmd.Flags().GetString("config") // every command has the flag
			return a.openDashboard(cmd.Context(), path, opt)
		},
	}
	server.AddDashboardFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print the address as a JSON object")
	cmd.Flags().BoolVar(&opt.noBrowser, "no-browser", false, "only print the address")
	return cmd
}

func (a *commands) openDashboard(ctx context.Context, path string, opt uiOptions) error {
	show := func(base, key string) {
		if a.JSON {
			_ = a.PrintJSON(map[string]string{"url": base + path + key}) // the dashboard works without the output
		} else {
			fmt.Fprintln(a.Stdout, base+path+key)
		}
		if !opt.noBrowser {
			openBrowser(base + path + key)
		}
	}
	remote, err := a.remoteHomeForDashboard(ctx)
	prefersHome := a.Config.HomeFirst && home.Exists(a.Config.Home) // it may have only a login
	switch addr := cmp.Or(a.Config.Coordinator, a.Config.LoginAddress()); {
	case err != nil:
		return err
	case remote != nil:
		return a.host.ProxyRemoteDashboard(ctx, *remote, show)
	case addr != "" && !home.IsSSH(addr) && !prefersHome:
		if isRemote, err := a.openMemberDashboard(ctx, show); isRemote {
			return err
		}
	}
	if home.InUse(a.Config.Home) {
		if a.Config.Subject != "" { // connecting says if the name is that of another user's sweep
			if cl, err := a.Config.SingleTarget(false).Connect(ctx, home.ToRead); err == nil {
				cl.Close()
			}
		}
		base := home.DashboardAddress(a.Config.Home)
		if base == "" {
			return fmt.Errorf("%w: the swath process that uses %s serves no dashboard\nhint: restart it without --http off", sweeps.ErrUnavailable, a.Config.Home)
		}
		if a.Config.HTTPURL == "" && home.IsDashboardElsewhere(a.Config.Home) {
			return a.host.ProxyPeerDashboard(ctx, show)
		}
		if a.Config.HTTPURL != "" {
			base = strings.TrimSuffix(a.Config.HTTPURL, "/")
		}
		key, err := server.DashboardKey(ctx, a.App, base)
		if err == nil {
			show(base, key)
		}
		return err
	}
	if !home.Exists(a.Config.Home) {
		return fmt.Errorf("%w: the home directory %s has no sweeps yet\nhint: try `swath run @quickstart`", sweeps.ErrNotFound, a.Config.Home)
	}
	if a.Config.HTTP == server.NoDashboard {
		return server.ErrNoDashboard
	}
	return a.host.ServeOfflineDashboard(ctx, opt.configFile, show)
}

// remoteHomeForDashboard returns the home of the SSH login, or nil if there is none or the command names a sweep of this machine.
func (a *commands) remoteHomeForDashboard(ctx context.Context) (*home.Remote, error) {
	login := a.Config.SSHLoginAddress()
	if login == "" {
		return nil, nil
	}
	if a.Config.Subject != "" {
		cl, err := a.Config.Connect(ctx, home.ToRead)
		if err != nil {
			return nil, err
		}
		cl.Close()
		if !cl.OverSSH() {
			return nil, nil
		}
	}
	m, err := a.Config.LoadRemote(login)
	return &m, err
}

// openMemberDashboard shows the dashboard of a token login or of --coordinator. It returns false if the home's dashboard is to be shown instead.
func (a *commands) openMemberDashboard(ctx context.Context, show func(url, key string)) (isRemote bool, err error) {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return true, err
	}
	defer cl.Close()
	if cl.Offline || cl.Role() == sweeps.RoleOwner || home.IsOwnAddress(a.Config.Home, cl.Addr) {
		return false, nil
	}
	err = a.host.ShowMemberDashboard(ctx, cl, show)
	homeMayStandIn := a.Config.Subject == "" && a.Config.Coordinator == "" && home.Exists(a.Config.Home)
	if err != nil && homeMayStandIn {
		a.Warn("showing the home %s instead, because %s", a.Config.Home, console.ErrorLine(err))
		return false, nil
	}
	return true, err
}

// openBrowser asks the system to open an address. Errors are ignored, because the address was printed.
func openBrowser(address string) {
	name, args := "xdg-open", []string{address}
	switch runtime.GOOS {
	case "darwin":
		name = "open"
	case "windows":
		name, args = "rundll32", []string{"url.dll,FileProtocolHandler", address}
	}
	cmd := osexec.Command(name, args...)
	if cmd.Start() == nil {
		go func() { _ = cmd.Wait() }()
	}
}
