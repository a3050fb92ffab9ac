package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/internal/lazyregexp"
	"swath/sweeps"
)

func (a *commands) loginCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "login HOST:PORT/TOKEN",
		Short: "Join a coordinator on another machine, as a person",
		Long: `Login exchanges a token from swath token create for a certificate, which renews itself. From then on,
commands mean this coordinator, and for a sweep that it lacks, the home. Three things still decide
otherwise: a swath coordinator that runs on the home, --coordinator, and --home. If the coordinator gets
a new address, login needs no token again.`,
		Example: `  swath login gpu-box:7420/` + exampleToken + `
  swath login new-box:7420`,
		Args: app.ExactArgs(1, "what `swath token create` printed"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !strings.Contains(args[0], "/") {
				return a.moveLogin(cmd.Context(), args[0])
			}
			addr, i, err := a.Config.JoinWith(cmd.Context(), args[0], sweeps.RoleUser, a.memberName(sweeps.RoleUser))
			if err != nil {
				return err
			}
			if i.Role() == sweeps.RoleWorker {
				return fmt.Errorf("%w: the token is for workers: use it with `swath worker --join`, or make one with `swath token create --role user`", sweeps.ErrInvalid)
			}
			if err := home.SaveLogin(a.Config.Home, addr); err != nil {
				return err
			}
			fmt.Fprintf(a.Stdout, "%s is %s of the coordinator at %s\n", i.Name(), article(i.Role()), addr)
			return nil
		},
	}
}

// moveLogin changes the address of the last login: the coordinator that the home has joined has a new one.
func (a *commands) moveLogin(ctx context.Context, addr string) error {
	cl, err := a.Config.Dial(addr)
	if err != nil {
		return err
	}
	defer cl.Close()
	if answers, refusal := cl.Answers(ctx); !answers || refusal != nil {
		return cmp.Or(refusal, fmt.Errorf("%w: no coordinator answers at %s", sweeps.ErrUnavailable, addr))
	}
	if !cl.Member {
		return fmt.Errorf("%w: this home has not joined the coordinator at %s: add a token, as in HOST:PORT/TOKEN, from `swath token create`", sweeps.ErrInvalid, addr)
	}
	if err := home.SaveLogin(a.Config.Home, addr); err != nil {
		return err
	}
	fmt.Fprintf(a.Stdout, "%s is logged in to the coordinator at %s\n", cl.User(), addr)
	return nil
}

const exampleToken = "k3v…q7.5ul…x2"

// secretWord matches what others must not read in an argument: a token behind a coordinator's address, a password in an address,
// and the address of a channel, which often has a key.
var secretWord = lazyregexp.New(`/[a-z2-7]{32,}\.[a-z2-7]+|:[^/:@\s]+@|=[\w+]*https?://.+`)

// HideSecrets overwrites secrets in this process's own command line, because every account of the machine can read it in the list
// of processes. args are those of the system: their texts lie where the list is read from. They become copies.
func HideSecrets(args []string) {
	for i, arg := range args {
		if at := secretWord().FindStringIndex(arg); at != nil {
			args[i] = strings.Clone(arg)
			copy(unsafe.Slice(unsafe.StringData(arg), len(arg))[at[0]+1:at[1]], strings.Repeat("x", len(arg)))
		}
	}
}

func article(r sweeps.Role) string {
	if r == sweeps.RoleAdmin {
		return "an admin"
	}
	return "a " + string(r)
}

func (a *commands) tokenCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Let machines and people join a coordinator, or revoke their access",
		Long: `A coordinator that other machines can reach answers members only. A token lets machines or people
join: each exchanges it once for a certificate of its own, which can be revoked alone.`,
		Example: `  swath token create
  swath token create --role user --name anna
  swath token ls
  swath token revoke gpu-box-3`,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		Args: app.ExactArgs(0, "create, ls or revoke"),
	}
	cmd.AddCommand(a.tokenCreateCommand(), a.tokenListCommand(), a.tokenRevokeCommand())
	return cmd
}

// tokenCreateOptions are the flags of `swath token create`.
type tokenCreateOptions struct {
	role    string
	address string
	expires time.Duration
	uses    int
}

func (a *commands) tokenCreateCommand() *cobra.Command {
	var opt tokenCreateOptions
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Print the command with which a machine or a person joins",
		Long: `Create makes a token and prints the command to run on the other machine. The roles:

  worker  runs trials
  viewer  reads sweeps, results and logs
  user    does that, and submits and changes sweeps
  admin   does all of that, and manages workers and tokens`,
		Example: `  swath token create                                    # for machines
  swath token create --role viewer --name anna --uses 1`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.createToken(cmd.Context(), opt) },
	}
	f := cmd.Flags()
	f.StringVar(&opt.role, "role", string(sweeps.RoleWorker), "worker, viewer, user or admin")
	f.String("name", "", "name of the new member (default the name of the machine or the user)")
	f.DurationVar(&opt.expires, "expires", server.TokenLifetime, "how long the token can be used; members that joined with it stay")
	f.IntVar(&opt.uses, "uses", 0, "how many machines or people may join with it (default any number)")
	f.StringVar(&opt.address, "address", "", "HOST:PORT at which the other machine reaches the coordinator (default a guess)")
	return cmd
}

// createToken creates a join token and prints the command that uses it.
func (a *commands) createToken(ctx context.Context, opt tokenCreateOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToChange)
	if err != nil {
		return err
	}
	defer cl.Close()
	t, secret, err := cl.CreateToken(ctx, sweeps.JoinToken{Role: sweeps.Role(opt.role), Name: a.Config.Name, Uses: opt.uses}, opt.expires)
	if err != nil {
		return err
	}
	fmt.Fprintln(a.Stdout, joinLine(t.Role, cmp.Or(opt.address, server.ReachableAddress(cl.Addr)), secret))
	a.Note("for %s, until %s", a.forWhom(t), t.Expires.Local().Format(time.DateTime))
	if page := home.PageAddress(a.Config.Home); cl.Addr == home.Address(a.Config.Home) && t.Role != sweeps.RoleWorker && page != "" {
		where := ""
		if strings.HasPrefix(page, "http:") {
			where = " on this machine"
		}
		a.Note("or in a browser%s: %s/%s%s", where, page, server.TokenFragment, secret)
	}
	return nil
}

func (a *commands) forWhom(t sweeps.JoinToken) string {
	switch {
	case t.Uses == 1 && t.Role == sweeps.RoleWorker:
		return "one machine"
	case t.Uses == 1:
		return "one person"
	case t.Uses > 0:
		return fmt.Sprintf("%d uses", t.Uses)
	case t.Role == sweeps.RoleWorker:
		return "any number of machines"
	}
	return "any number of people"
}

// joinLine is the command with which another machine joins.
func joinLine(role sweeps.Role, addr, secret string) string {
	if role == sweeps.RoleWorker {
		return "swath worker --join " + addr + "/" + secret
	}
	return "swath login " + addr + "/" + secret
}

// tokenListOptions are the flags of `swath token ls`.
type tokenListOptions struct {
	asJSON bool
}

func (a *commands) tokenListCommand() *cobra.Command {
	var opt tokenListOptions
	cmd := &cobra.Command{
		Use:     "ls",
		Short:   "List tokens and members",
		Example: `  swath token ls`,
		Args:    app.ExactArgs(0, "no arguments"),
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.listAccess(cmd.Context(), opt) },
	}
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print JSON, one line per token or member")
	return cmd
}

func (a *commands) listAccess(ctx context.Context, opt tokenListOptions) error {
	cl, err := a.Config.Connect(ctx, home.ToChange)
	if err != nil {
		return err
	}
	defer cl.Close()
	tokens, members, err := cl.Access(ctx)
	if err != nil {
		return err
	}
	if opt.asJSON {
		if err := app.PrintJSONLines(a.App, tokens, func(t sweeps.JoinToken) any { return t }); err != nil {
			return err
		}
		return app.PrintJSONLines(a.App, members, func(m sweeps.Member) any { return m })
	}
	var rows [][]string
	for _, t := range tokens {
		state := fmt.Sprintf("token, used %d times", t.Used)
		if t.Uses > 0 {
			state = fmt.Sprintf("token, used %d of %d times", t.Used, t.Uses)
		}
		if console.Now().After(t.Expires) {
			state = "token, expired"
		}
		rows = append(rows, app.Cells(t.ID, t.Name, string(t.Role), state, t.Created.Local().Format(time.DateTime), t.Expires.Local().Format(time.DateTime)))
	}
	for _, m := range members {
		state := "member"
		switch {
		case !m.Revoked.IsZero():
			state = "revoked"
		case console.Now().After(m.Expires):
			state = "expired"
		}
		rows = append(rows, app.Cells(m.ID, m.Name, string(m.Role), state, m.Joined.Local().Format(time.DateTime), m.Expires.Local().Format(time.DateTime)))
	}
	return a.PrintTable([]string{"ID", "NAME", "ROLE", "STATE", "SINCE", "UNTIL"}, rows)
}

func (a *commands) tokenRevokeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "revoke TOKEN|MEMBER",
		Short: "Revoke a token, or the access of a machine or a person, at once",
		Long: `Revoke ends a token by its id, or members by id or name. It closes the connections of revoked members.
With a person, it also ends the token that she joined with, the tokens for her name, and those that she
made. The trials of a revoked worker go to other workers when its lease expires. Members that joined with
a revoked token stay.`,
		Example: `  swath token revoke gpu-box-3
  swath token revoke t-5f1c20aa`,
		Args: app.ExactArgs(1, "one token or member, by id or name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			cl, err := a.Config.Connect(cmd.Context(), home.ToChange)
			if err != nil {
				return err
			}
			defer cl.Close()
			tokens, members, err := cl.Revoke(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			for _, t := range tokens {
				fmt.Fprintf(a.Stdout, "token %s is revoked\n", t.ID)
			}
			for _, m := range members {
				fmt.Fprintf(a.Stdout, "%s %s (%s) is revoked\n", m.Role, m.Name, m.ID)
			}
			valid, _, err := cl.Access(cmd.Context())
			for _, t := range valid {
				if slices.ContainsFunc(members, func(m sweeps.Member) bool { return m.Token == t.ID }) {
					a.Note("the token %s still lets machines join, also this one: `swath token revoke %[1]s` ends it", t.ID)
				}
			}
			return err
		},
	}
}

// memberName is the name of this machine or its user as a member. A name in the token has precedence.
func (a *commands) memberName(role sweeps.Role) string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	if role == sweeps.RoleWorker {
		if a.Config.Name != "" {
			return a.Config.Name
		}
		return host
	}
	if u := home.UserName(); u != "" {
		return u + "@" + host
	}
	return host
}
