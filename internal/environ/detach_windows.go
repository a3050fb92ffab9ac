package environ

import "os/exec"

func detach(*exec.Cmd) {}
