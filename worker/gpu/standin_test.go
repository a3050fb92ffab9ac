package gpu

import (
	"os"
	"path/filepath"
	"testing"
)

// standIn puts programs into PATH, and nothing else beside the shell's, that replay a
// recording: a directory of testdata with a file for each question, gpu, modes, apps and list of
// nvidia-smi, rocm of rocm-smi, static, list, metric and process of amd-smi, and exit, the exit code. A question without a file is one
// that the tool does not know. It returns the directory of the
// programs.
func standIn(t *testing.T, recording string) string {
	t.Helper()
	from, err := filepath.Abs(filepath.Join("testdata", recording))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, script string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	has := func(file string) bool {
		_, err := os.Stat(filepath.Join(from, file))
		return err == nil
	}
	switch {
	case has("rocm"):
		write("rocm-smi", "exec /bin/cat '"+from+"/rocm'\n")
	case has("static"):
		write("amd-smi", "exec /bin/cat '"+from+"'/$1\n")
	default:
		write("nvidia-smi", `case "$1" in
--query-gpu=index,uuid,pci.bus_id,name,memory.total,memory.used) f=gpu;;
--query-gpu=uuid,compute_mode,driver_version,mig.mode.current,utilization.gpu,power.draw) f=modes;;
--query-compute-apps=*) f=apps;;
-L) f=list;;
*) echo "Field \"$1\" is not a valid field to query."; exit 2;;
esac
[ -e '`+from+`'/$f ] || { echo "Field \"$1\" is not a valid field to query."; exit 2; }
/bin/cat '`+from+`'/$f
[ -e '`+from+`/exit' ] && exit $(/bin/cat '`+from+`/exit')
exit 0
`)
	}
	t.Setenv("PATH", dir)
	return dir
}
