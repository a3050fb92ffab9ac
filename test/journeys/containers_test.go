//go:build system && linux

package journeys_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// The image is a directory that gets the machine's libraries, so that the test downloads nothing.
const buildImage = `set -e; mount --bind /run/etc/apptainer /mnt
mkdir /tmp/image; cd /tmp/image; mkdir -p dev etc proc sys tmp usr/bin usr/lib usr/lib64 var/tmp home; touch etc/passwd etc/group
cp /bin/sh /usr/bin/python3 usr/bin; ln -s usr/bin usr/lib usr/lib64 .`

const containedScript = `import argparse, os, time
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
lr = parser.parse_args().lr
assert os.environ["APPTAINER_CONTAINER"]
os.makedirs("checkpoints", exist_ok=True)
open("checkpoints/model.txt", "w").write(str(lr))
print(f"val_acc={lr} device={os.environ['CUDA_VISIBLE_DEVICES']}")
while lr > 1:
    time.sleep(1)
`

func TestTrialsInApptainer(t *testing.T) {
	t.Parallel()
	apptainer := os.Getenv("JOURNEYS_APPTAINER")
	if apptainer == "" {
		t.Skip("no Apptainer for the prefix /mnt in JOURNEYS_APPTAINER")
	}
	m := newWorkstation(t, "small", "{gpus: 1}")
	harness.Output(t, "sh", "-c", `cp -al "$0" "$1" || cp -aT "$0" "$1"`, apptainer, filepath.Join(m.dir, "etc", "apptainer"))
	m.root().ok(buildImage)
	m.write(".interactive", "export PATH=$PATH:/mnt/bin APPTAINER_BIND=/usr/lib,/usr/lib64\n")
	m.write("project/train.py", containedScript)
	file := strings.Replace(guideBlock(t, "containers.md", "apptainer, exec"), "/images/torch.sif", "/tmp/image", 1)
	m.write("project/sweep.yaml", file)

	m.ok("swath run sweep.yaml")
	m.ok("swath results lr-search --format csv --columns gpu,device").WantStdout(t, "(GPU-0000),0", "(GPU-0001),1")
	m.ok("swath checkpoints get lr-search/best --out ~/best && cat ~/best/checkpoints/model.txt").WantStdout(t, "0.1")

	// Metrics arrive while the script runs, and canceling ends it.
	run := m.start("swath run sweep.yaml --name long --set lr=2")
	awaitMessage(t, run, "reading val_acc")
	m.ok("swath cancel long")
	run.Wait()
	m.await("! pgrep -f '[t]rain.py'")

	m.write("project/sweep.yaml", strings.Replace(file, "--nv,", "--nv, --cleanenv,", 1))
	m.ok("swath plan sweep.yaml").WantStderr(t, "--cleanenv hides a trial's variables")
}
