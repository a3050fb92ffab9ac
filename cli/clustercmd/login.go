package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/sshhosts"
	"swath/sweeps"
)

func (a *commands) loginCommand() *cobra.Command {
	var overSSH sshhosts.LoginOptions
	cmd := &cobra.Command{
		Use:   "login ssh://HOST|HOST:PORT/TOKEN",
		Short: "Log in to a coordinator on another machine",
		Long: `Log in to a coordinator on another machine. With ssh://HOST, it is the one that runs under your account there.
swath copies its binary there and connects through your ssh command, so you need no token or open port. All
commands then use that coordinator, including run, ui and backup. --home selects this machine.

Otherwise, exchange a token from swath token create --role researcher --name NAME for a client certificate, which is renewed automatically.
Commands then use this coordinator, except that swath run still trains on this machine; swath submit uses the coordinator's workers.
If a sweep is not found at the coordinator, commands look in your local swath home.
--coordinator, --home, and a coordinator that is running on your swath home take precedence.

If the coordinator's address changes, log in with the new address and no token.`,
		Example: `  swath login ssh://anna@cluster
  swath login gpu-box:7420/` + exampleToken + `
  swath login new-box:7420`,
		Args: app.ExactArgs(1, "one HOST:PORT/TOKEN or ssh://HOST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case home.IsSSH(strings.TrimSpace(args[0])):
				return sshhosts.Login(cmd.Context(), a.App, args[0], overSSH)
			case overSSH.HasAnyFlag(), !strings.ContainsAny(args[0], ":/"):
				return errors.New("expected HOST:PORT/TOKEN without SSH flags, or ssh://HOST\nhint: to log in over SSH, write ssh:// before the host")
			case !strings.Contains(args[0], "/"):
				return a.changeLoginAddress(cmd.Context(), strings.TrimSpace(args[0]))
			}
			addr, i, err := a.Config.JoinWithToken(cmd.Context(), args[0], sweeps.RoleResearcher, a.memberName(sweeps.RoleResearcher))
			if errors.Is(err, sweeps.ErrUnauthenticated) {
				return a.fallBackToExistingLogin(cmd.Context(), addr, err)
			}
			if err != nil {
				return err
			}
			return a.saveLogin(addr, i.Name(), i.Role())
		},
	}
	overSSH.AddFlags(cmd.Flags())
	return a.WithJSONFlag("one object", cmd)
}

func (a *commands) saveLogin(addr, user string, role sweeps.Role) error {
	if err := home.SaveLogin(a.Config.Home, addr); err != nil {
		return err
	}
	return a.PrintResult(jsonObject{"user": user, "role": role, "coordinator": addr}, "%s is %s of the coordinator at %s", user, roleWithArticle(role), addr)
}

// fallBackToExistingLogin handles a rejected token. If the coordinator still accepts the home's certificate, the login succeeds, so that a script or
// an init container can run the same command at every start.
func (a *commands) fallBackToExistingLogin(ctx context.Context, addr string, rejection error) error {
	cl, err := a.Config.Dial(addr)
	if err != nil {
		return rejection
	}
	defer cl.Close()
	if role := cl.Role(); role == sweeps.RoleWorker || !slices.Contains(sweeps.JoinRoles, role) {
		return rejection
	}
	if answers, refusal := cl.Ping(ctx); !answers || refusal != nil {
		return rejection
	}
	a.Warn("the token is not valid (it may be used up or expired), so the existing login is kept")
	return a.saveLogin(addr, cl.User(), cl.Role())
}

// changeLoginAddress changes the address of the last login: the coordinator that the home has joined has a new one.
func (a *commands) changeLoginAddress(ctx context.Context, addr string) error {
	cl, err := a.Config.Dial(addr)
	if err != nil {
		return err
	}
	defer cl.Close()
	if answers, refusal := cl.Ping(ctx); !answers || refusal != nil {
		return cmp.Or(refusal, fmt.Errorf("%w: no coordinator responds at %s", sweeps.ErrUnavailable, addr))
	}
	if !cl.Member {
		return fmt.Errorf("%w: the coordinator at %s accepts you without a login\nhint: select it with --coordinator %[2]s, or with SWATH_COORDINATOR", sweeps.ErrInvalid, addr)
	}
	if err := home.SaveLogin(a.Config.Home, addr); err != nil {
		return err
	}
	return a.PrintResult(jsonObject{"user": cl.User(), "coordinator": addr}, "%s is logged in to the coordinator at %s", cl.User(), addr)
}

func (a *commands) logoutCommand() *cobra.Command {
	return a.WithJSONFlag("one object", &cobra.Command{
		Use:   "logout",
		Short: "Stop using the coordinator of the last login",
		Long: `Make commands use the swath home on this machine again. The coordinator and its sweeps keep running.
To return, log in with its address; that needs no new token.`,
		Example: `  swath logout`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			login := a.Config.LoginAddress()
			if login == "" {
				return a.PrintResult(jsonObject{"coordinator": nil}, "not logged in")
			}
			if err := a.Config.Logout(); err != nil {
				return err
			}
			return a.PrintResult(jsonObject{"coordinator": login}, "logged out of %s; commands now use the home %s", login, a.Config.Home)
		},
	})
}
