package launch

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// SharingMode says whether a command uses a connection together with others, through ssh's ControlMaster.
type SharingMode int

// The ways to share connections.
const (
	AsConfigured SharingMode = iota // the user's ssh configuration decides
	Shared                          // one login serves the commands of the next minutes
	Dedicated                       // the login ends with the command
)

// connectionOptions returns the options of ssh that follow the user's own. ssh takes the first value of each option.
func (s SSH) connectionOptions(ctx context.Context) (options []string) {
	add := func(values ...string) {
		for _, v := range values {
			options = append(options, "-o", v)
		}
	}
	if s.Unattended {
		add("BatchMode=yes")
	}
	if s.SharingMode == AsConfigured {
		add("ConnectTimeout=15")
		return options
	}
	config := s.configuration(ctx)
	if !config.sets("connecttimeout") {
		add("ConnectTimeout=60") // it includes the whole login to a jump host
	}
	add("ServerAliveInterval=15", "ServerAliveCountMax=3") // their product also limits each step of a login
	if s.SharingMode == Dedicated {
		return options
	}
	if s.Unattended {
		// ssh discards the messages of a jump host if the connection is to persist, which would hide a rejected login.
		add("ControlMaster=no", "ControlPersist=no")
	}
	if dir := controlDir(); dir != "" && config != "" && !config.sets("controlpath") {
		// Unlike ssh's own %C, this name differs between equal addresses behind different jump hosts.
		name := sha256.Sum256([]byte(config))
		add("ControlMaster=auto", "ControlPersist=10m", fmt.Sprintf("ControlPath=%s/%x", dir, name[:12]))
	}
	return options
}

// sshConfig is the output of ssh -G: a line for each option, with its name in lower case.
type sshConfig string

// configuration returns the user's configuration for the host, without connecting to it. It is empty if ssh cannot tell.
func (s SSH) configuration(ctx context.Context) sshConfig {
	cmd := exec.CommandContext(ctx, "ssh", slices.Concat([]string{"-G"}, s.Options, []string{"--", s.Host})...)
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if err != nil {
		return ""
	}
	return sshConfig(out)
}

func (c sshConfig) sets(option string) bool {
	for line := range strings.Lines(string(c)) {
		if value, found := strings.CutPrefix(line, option+" "); found {
			return strings.TrimSpace(value) != "none"
		}
	}
	return false
}
