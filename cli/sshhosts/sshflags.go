package sshhosts

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"swath/cli/home"
)

// sshScheme begins the name of a host that has a port. ssh itself understands such names.
const sshScheme = home.SSHScheme

// sshFlags are the options of ssh that GPU providers print with a host. Unlike other flags, each belongs to a host near it.
type sshFlags struct{ options []sshOption }

// sshOption is one use of such a flag.
type sshOption struct {
	flag, value string
	position    int // the number of arguments before it
}

// sshFlag is the [pflag.Value] of an option.
type sshFlag func(string) error

func (f sshFlag) Set(value string) error { return f(value) }
func (sshFlag) String() string           { return "" }
func (sshFlag) Type() string             { return "string" }
func (sshFlag) Repeatable()              {}

func (s *sshFlags) addFlags(f *pflag.FlagSet) {
	for _, flag := range []struct{ name, short, usage string }{
		{"port", "p", "SSH `PORT` of the host"},
		{"identity", "i", "`FILE` with the private SSH key for the host"},
		{"ssh-option", "o", "pass `NAME=VALUE` to ssh for the host; repeatable"},
		{"forward", "L", "ignored, so that you can paste an ssh command that forwards a `PORT`"},
		{"login", "l", "log in to the host as `USER`"},
	} {
		f.VarP(sshFlag(func(value string) error {
			s.options = append(s.options, sshOption{"-" + flag.short, value, f.NArg()})
			return nil
		}), flag.name, flag.short, flag.usage)
	}
	f.Lookup("login").Hidden = true
	for name, short := range map[string]string{"tty": "t", "no-tty": "T", "forward-agent": "A"} {
		f.BoolP(name, short, false, "ignored, because it is for interactive sessions")
		f.Lookup(name).Hidden = true
	}
}

// parseHosts returns the hosts of a command line. The word ssh begins a pasted command, and an argument with spaces is a whole one.
func (s *sshFlags) parseHosts(args []string) (hosts []hostRecord, err error) {
	var command sshCommand
	finishCommand := func() {
		found, problem := command.hosts()
		hosts = append(hosts, found...)
		err = errors.Join(err, problem)
		command = sshCommand{}
	}

	// The extra round takes the options after the last argument.
	for i := range len(args) + 1 {
		for _, option := range s.options {
			if option.position == i {
				option.position = len(command.names)
				command.options = append(command.options, option)
			}
		}
		switch {
		case i == len(args), args[i] == "ssh" && i+1 < len(args): // as the last word, it is a host
			finishCommand()
		case len(strings.Fields(args[i])) > 1:
			finishCommand()
			found, problem := parseQuotedSSHCommand(args[i])
			hosts = append(hosts, found...)
			err = errors.Join(err, problem)
		default:
			command.names = append(command.names, args[i])
		}
	}

	var unique []hostRecord
	for _, h := range hosts {
		if !slices.Contains(hostNames(unique), h.Host) {
			unique = append(unique, h)
		}
	}
	return unique, err
}

// parseQuotedSSHCommand returns the hosts of an ssh command that is a single argument.
func parseQuotedSSHCommand(command string) ([]hostRecord, error) {
	var s sshFlags
	f := pflag.NewFlagSet("ssh", pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	s.addFlags(f)
	if err := f.Parse(strings.Fields(command)); err != nil {
		return nil, fmt.Errorf("%q: %w\nhint: put other ssh options in ~/.ssh/config", command, err)
	}
	return s.parseHosts(f.Args())
}

// sshCommand is a list of hosts with options between them.
type sshCommand struct {
	names   []string
	options []sshOption
}

// hosts assigns the options to the hosts. If a flag is first used before all hosts, each use applies to the hosts up to its next use.
// Otherwise, each use applies to the host before it.
// So "-p 22 a b -p 23 c" gives port 22 to a and b, and "a -p 22 b" only to a.
func (c sshCommand) hosts() ([]hostRecord, error) {
	if len(c.names) == 0 && len(c.options) > 0 {
		return nil, fmt.Errorf("%s %s belongs to no host\nhint: write it after its host", c.options[0].flag, c.options[0].value)
	}
	optionsByHost := make([][]sshOption, len(c.names))
	for _, o := range c.options {
		isUsedAt := func(position int) bool {
			return slices.ContainsFunc(c.options, func(other sshOption) bool { return other.flag == o.flag && other.position == position })
		}
		if !isUsedAt(0) || len(c.names) == 1 {
			optionsByHost[max(o.position-1, 0)] = append(optionsByHost[max(o.position-1, 0)], o)
			continue
		}
		if o.position == len(c.names) {
			return nil, fmt.Errorf("%s is used both before and after a host\nhint: begin each host's command with ssh", o.flag)
		}
		for i := o.position; i < len(c.names) && (i == o.position || !isUsedAt(i)); i++ {
			optionsByHost[i] = append(optionsByHost[i], o)
		}
	}
	hosts := make([]hostRecord, len(c.names))
	for i, name := range c.names {
		hosts[i].Host = name
		for _, o := range optionsByHost[i] {
			if err := hosts[i].applySSHOption(o); err != nil {
				return nil, fmt.Errorf("%s %s %s: %w", name, o.flag, o.value, err)
			}
		}
	}
	return hosts, nil
}

// applySSHOption adds an ssh option to the host.
func (h *hostRecord) applySSHOption(o sshOption) (err error) {
	switch o.flag {
	case "-p":
		h.Host, err = withPort(h.Host, o.value)
	case "-l":
		rest, isURL := strings.CutPrefix(h.Host, sshScheme)
		switch {
		case strings.Contains(rest, "@"):
			err = errors.New("the host already has a user")
		case isURL:
			h.Host = sshScheme + url.User(o.value).String() + "@" + rest
		default:
			h.Host = o.value + "@" + rest
		}
	case "-i":
		key := o.value
		if !strings.HasPrefix(key, "~") { // ssh expands it. Other paths must work from any directory.
			key, err = filepath.Abs(key)
		}
		h.SSH = append(h.SSH, o.flag, key)
	case "-o":
		if !strings.ContainsAny(o.value, "= \t") {
			return errors.New("expected an ssh option as NAME=VALUE\nhint: long flags, such as --on, start with two dashes")
		}
		h.SSH = append(h.SSH, o.flag, o.value)
	}
	return err
}

// withPort returns the name of a host with a port. Containers behind one address differ only in their ports.
func withPort(host, port string) (string, error) {
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || n == 0 {
		return "", errors.New("expected a port from 1 to 65535")
	}
	if strings.HasPrefix(host, sshScheme) {
		if u, err := url.Parse(host); err != nil || u.Port() != "" {
			return "", errors.New("the host already has a port")
		}
		return fmt.Sprintf("%s:%d", strings.TrimSuffix(host, "/"), n), nil
	}
	user := ""
	if at := strings.LastIndex(host, "@"); at >= 0 {
		user, host = url.User(host[:at]).String()+"@", host[at+1:]
	}
	return sshScheme + user + net.JoinHostPort(host, strconv.FormatUint(n, 10)), nil
}

// sshFailureHint returns a likely reason why ssh has failed, or "". It is not checked beforehand, because an agent may replace a missing
// key, and an alias may contain a colon.
func (h hostRecord) sshFailureHint() string {
	if host, port, err := net.SplitHostPort(h.Host); err == nil && !strings.HasPrefix(h.Host, sshScheme) {
		return fmt.Sprintf("write the port as in ssh: %s -p %s", host, port)
	}
	for option := range slices.Chunk(h.SSH, 2) {
		key := option[len(option)-1]
		if user, err := os.UserHomeDir(); err == nil && strings.HasPrefix(key, "~/") {
			key = filepath.Join(user, key[2:])
		}
		if _, err := os.Stat(key); option[0] == "-i" && filepath.IsAbs(key) && errors.Is(err, os.ErrNotExist) {
			return "the key file " + key + " does not exist; pass another with -i"
		}
	}
	return ""
}
