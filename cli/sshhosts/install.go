package sshhosts

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/pflag"

	"swath/cli/console"
	"swath/launch"
)

func addBinaryFlag(f *pflag.FlagSet, file *string) {
	f.StringVar(file, "binary", "", "`FILE` with the swath binary for hosts that cannot run this one (default swath-OS-ARCH next to this binary)")
}

// installBinary copies program to the host, or binary if program cannot run there. m describes the host before the copy.
func (a *commands) installBinary(ctx context.Context, ssh launch.SSH, program, binary string) (p launch.Program, m launch.Machine, err error) {
	if p, err = launch.ReadProgram(program); err != nil {
		return p, m, err
	}
	if m, err = ssh.Inspect(ctx, p); err != nil {
		return p, m, err
	}
	incompatibility := p.CheckMachine(m)
	if here := runtime.GOOS + "/" + runtime.GOARCH; m.System != here {
		incompatibility = fmt.Errorf("the host is %s, but this binary is for %s", m.System, here)
	}
	if incompatibility != nil {
		file := cmp.Or(binary, filepath.Join(filepath.Dir(program), "swath-"+strings.ReplaceAll(m.System, "/", "-")))
		if p, err = launch.ReadProgram(file); err != nil {
			return p, m, fmt.Errorf("%w (%s: %w)\nhint: %s", incompatibility, file, console.WithoutPath(err), launch.BuildHint(m.System))
		}
		if m, err = ssh.Inspect(ctx, p); err != nil {
			return p, m, err
		}
		if err := p.CheckMachine(m); err != nil {
			return p, m, fmt.Errorf("%w\nhint: %s", err, launch.BuildHint(m.System))
		}
	}
	if err := ssh.CheckHome(m, p); err != nil || m.HasBinary {
		return p, m, err
	}
	if ssh.Home != "" && m.OnRootDisk {
		a.Note("note: %s: %s is on the root disk, which a provider may erase when the machine stops", ssh.Host, ssh.Home)
	}
	if err := ssh.Copy(ctx, p); err != nil {
		return p, m, fmt.Errorf("copy swath to the host: %w", err)
	}
	return p, m, nil
}
