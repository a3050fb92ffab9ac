package sshhosts

import (
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/home"
	"swath/cli/server"
)

// This file decides with which flags swath up starts a coordinator.

// AddCoordinatorFlags adds the flags that a coordinator keeps when swath up starts it again. --insecure is deliberately not among them.
func AddCoordinatorFlags(f *pflag.FlagSet, defaultListen string) {
	f.String("listen", defaultListen, "listen on `HOST:PORT`; port 0 picks a free port")
	f.String("advertise", "", "give tokens and jobs the address `HOST:PORT`, such as that of a Kubernetes Service or a TLS router (default detected)")
	f.String("backup-to", "", "write scheduled incremental backups to `DIR`, ideally on another disk or machine")
	f.Duration("backup-every", home.DefaultBackupEvery, "interval between scheduled backups")
	addLauncherFlags(f)
	server.AddDashboardFlag(f)
	config.AddServerFlags(f)
	config.AddDiskFlags(f)
}

func coordinatorFlagSet() *pflag.FlagSet {
	f := pflag.NewFlagSet("coordinator", pflag.ContinueOnError)
	AddCoordinatorFlags(f, "")
	return f
}

// flagValues has the values of flags by name. A repeatable flag may have several.
type flagValues map[string][]string

// givenFlags returns those flags of a command line that are also in the set own.
func givenFlags(line, own *pflag.FlagSet) flagValues {
	given := flagValues{}
	line.Visit(func(flag *pflag.Flag) {
		switch list, repeatable := flag.Value.(pflag.SliceValue); {
		case own.Lookup(flag.Name) == nil: // not in the set
		case repeatable:
			given[flag.Name] = list.GetSlice()
		default:
			given[flag.Name] = []string{flag.Value.String()}
		}
	})
	return given
}

func (v flagValues) value(name string) string { return strings.Join(v[name], ",") }

// withOverrides returns the flags after some have been given again. An empty value removes a flag.
func (v flagValues) withOverrides(given flagValues) flagValues {
	all := flagValues{}
	maps.Copy(all, v)
	maps.Copy(all, given)
	maps.DeleteFunc(all, func(name string, _ []string) bool { return all.value(name) == "" })
	return all
}

// withAbsolutePaths makes the flags independent of the working directory.
func (v flagValues) withAbsolutePaths() flagValues {
	v = maps.Clone(v)
	for _, name := range []string{"backup-to", "shared-checkpoints", "config", "data"} {
		if value := v.value(name); value != "" {
			v[name] = []string{absolutePath(value)}
		}
	}
	for i, flag := range v[launchWorkerFlag] {
		if dir, isWorkDir := strings.CutPrefix(flag, "--workdir="); isWorkDir && dir != "" {
			v[launchWorkerFlag] = slices.Replace(slices.Clone(v[launchWorkerFlag]), i, i+1, "--workdir="+absolutePath(dir))
		}
	}
	return v
}

// absolutePath leaves a path that begins with ~ to the process that gets it.
func absolutePath(path string) string {
	abs, err := filepath.Abs(path)
	if err != nil || strings.ContainsAny(path[:1], "/~") {
		return path
	}
	return abs
}

func (v flagValues) args() (args []string) {
	for _, name := range slices.Sorted(maps.Keys(v)) {
		for _, value := range v[name] {
			args = append(args, "--"+name+"="+value)
		}
	}
	return args
}

// String lists the flags without the targets of notification channels, which may be secrets.
func (v flagValues) String() string {
	var words []string
	for _, arg := range v.args() {
		flag, value, _ := strings.Cut(arg, "=")
		if name, _, _ := strings.Cut(value, "="); flag == "--channel" {
			value = name + "=..."
		}
		switch flag {
		case "--" + launchArgFlag: // listed last, after --
		case "--" + launchWorkerFlag:
			words = append(words, value)
		default:
			words = append(words, flag, value)
		}
	}
	if args := v[launchArgFlag]; len(args) > 0 {
		words = slices.Concat(words, []string{"--"}, args)
	}
	return quoteArgs(words)
}

// ThisStart describes how the coordinator in this process was started, except for its address and its home's id.
func ThisStart(a *app.App, line *pflag.FlagSet) (home.StartRecord, error) {
	program, err := os.Executable()
	own := coordinatorFlagSet()
	own.String("config", "", "")
	own.String("data", "", "")
	dir, _ := os.Getwd() // a deleted directory has no config file
	return home.StartRecord{Build: home.ThisBuild(a.Version), Binary: home.BinaryAt(program), Flags: givenFlags(line, own).withAbsolutePaths(), Dir: dir}, err
}

// servesOtherMachines reports whether a coordinator that listens on addr uses TLS, and can be reached by workers.
func (v flagValues) servesOtherMachines(addr string) bool {
	return !server.IsLoopbackAddress(addr) || v.value("advertise") != ""
}

// withPortOf replaces port 0 in an address by the port of another one, which workers already know.
func withPortOf(addr, previous string) string {
	host, port, _ := net.SplitHostPort(addr) // the coordinator reports a malformed address
	if _, known, err := net.SplitHostPort(previous); err == nil && port == "0" {
		return net.JoinHostPort(host, known)
	}
	return addr
}
