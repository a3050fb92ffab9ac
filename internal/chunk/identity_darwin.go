package chunk

import (
	"io/fs"
	"syscall"
	"time"
)

func fileIdentity(info fs.FileInfo) identity {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return identity{}
	}
	return identity{st.Ino, time.Unix(st.Ctimespec.Unix())}
}
