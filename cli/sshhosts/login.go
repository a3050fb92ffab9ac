package sshhosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/server"
	"swath/launch"
	"swath/sweeps"
)

// LoginOptions are the flags of `swath login ssh://HOST`.
type LoginOptions struct {
	binary     string
	remoteHome string
	ssh        sshFlags
}

// AddFlags adds the flags to the command.
func (opt *LoginOptions) AddFlags(f *pflag.FlagSet) {
	opt.ssh.addFlags(f)
	f.Lookup("forward").Hidden = true
	f.StringVar(&opt.remoteHome, "remote-home", "", "the coordinator's swath home `DIR` on the SSH host (default ~/.swath)")
	addBinaryFlag(f, &opt.binary)
}

// HasAnyFlag reports whether any of the flags was passed.
func (opt *LoginOptions) HasAnyFlag() bool {
	return opt.binary != "" || opt.remoteHome != "" || len(opt.ssh.options) > 0
}

// Login makes commands use the coordinator that runs under the user's account at an ssh:// address.
func Login(ctx context.Context, invocation *app.App, addr string, opt LoginOptions) error {
	a := &commands{invocation}
	h, err := parseHost(addr, opt.ssh)
	if err != nil {
		return err
	}
	if h.RemoteHome, err = cleanRemoteHome(opt.remoteHome); err != nil {
		return err
	}
	m, err := a.installOn(ctx, a.remoteOf(h), opt.binary)
	if err != nil {
		return err
	}
	cl, err := a.Config.DialSSH(ctx, m, home.ServiceAPIOrFiles)
	if errors.Is(err, home.ErrStopped) {
		return fmt.Errorf("%w\nhint: if it uses another swath home, add --remote-home DIR", err)
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	if _, err := cl.Workers(ctx); err != nil {
		return err
	}
	g := cl.Link.Greeting()
	m.Machine, m.Home = g.Machine, g.Home
	if err := home.SaveSSHLogin(a.Config.Home, m); err != nil {
		return err
	}
	if cl.Offline {
		a.Note("note: commands can only read the stored sweeps, because %s", console.ErrorLine(cl.StoppedError()))
	}
	a.reportNewLogin(m)
	return a.PrintResult(jsonObject{"user": g.User, "role": sweeps.RoleOwner, "coordinator": cl.Addr, "home": g.Home},
		"%s is logged in to the coordinator at %s (home %s)", g.User, cl.Addr, g.Home)
}

// reportNewLogin says what a new login changes.
func (a *commands) reportNewLogin(m home.Remote) {
	if other := a.Config.Coordinator; other != "" && other != m.Address() {
		a.Warn("commands keep using %s, which SWATH_COORDINATOR or the config file selects\nhint: remove that setting", other)
		return
	}
	a.Note("commands now use %s, including run; add --home %s to use this machine", m.Address(), a.Config.Home)
}

// parseHost parses a host name, an ssh:// address or a quoted ssh command.
func parseHost(text string, flags sshFlags) (hostRecord, error) {
	rest, isURL := strings.CutPrefix(strings.TrimSpace(text), sshScheme)
	name, dir, _ := strings.Cut(rest, "/")
	switch {
	case !isURL: // parseHosts takes it as it is
	case dir != "":
		return hostRecord{}, fmt.Errorf("%s has a path\nhint: pass the swath home with --remote-home /%s", text, dir)
	case strings.Contains(name, ":"):
		text = sshScheme + name
	default:
		text = name // as swath up lists a host without a port
	}
	hosts, err := flags.parseHosts([]string{text})
	if err != nil {
		return hostRecord{}, err
	}
	if len(hosts) != 1 || strings.TrimSpace(hosts[0].Host) == "" {
		return hostRecord{}, fmt.Errorf("expected one SSH host, such as gpu1 or anna@gpu1, but got %q", text)
	}
	return hosts[0], nil
}

// cleanRemoteHome checks the value of --remote-home, which may be empty.
func cleanRemoteHome(dir string) (string, error) {
	if dir == "" {
		return "", nil
	}
	if err := launch.CheckRemoteHome(dir); err != nil {
		return "", fmt.Errorf("--remote-home %s: %w", dir, err)
	}
	return path.Clean(dir), nil
}

// remoteOf describes the home on a host. Settings that the host does not specify are those of the last login to it.
func (a *commands) remoteOf(h hostRecord) home.Remote {
	m := home.Remote{Host: h.Host, Options: h.SSH, RemoteHome: h.RemoteHome}
	if last, err := a.Config.LoadRemote(m.Address()); err == nil {
		m.RemoteHome = cmp.Or(m.RemoteHome, last.RemoteHome)
		if m.Options == nil {
			m.Options = last.Options
		}
		m.Binary = last.Binary
	}
	return m
}

// installOn copies a binary to the machine of a remote home. The binary that is there may be a release without a relay.
func (a *commands) installOn(ctx context.Context, m home.Remote, binary string) (home.Remote, error) {
	program, err := os.Executable()
	if err == nil && binary != "" {
		m.Binary, err = filepath.Abs(binary)
	}
	if err != nil {
		return m, fmt.Errorf("find the swath binary: %w", err)
	}
	p, machine, err := a.installBinary(ctx, m.SSH(), program, m.Binary)
	if errors.Is(err, launch.ErrUnreachable) {
		hint := cmp.Or(hostRecord{Host: m.Host, SSH: m.Options}.sshFailureHint(), "check that `ssh "+m.SSHArgs()+"` works")
		return m, fmt.Errorf("%w: %s: %w\nhint: %s", sweeps.ErrUnavailable, m.Host, err, hint)
	}
	if err != nil {
		return m, fmt.Errorf("%s: %w", m.Host, err)
	}
	if !machine.HasBinary {
		a.Note("%s: copied the swath binary", m.Host)
	}
	m.Program = m.SSH().Path(p)
	return m, nil
}

func (a *commands) relayCommand() *cobra.Command {
	return &cobra.Command{
		Use: "relay SERVICE", Short: "Connect the standard streams to the coordinator of the swath home", Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return server.NewHost(a.App).Relay(cmd.Context(), home.Service(args[0]))
		},
	}
}
