#!/usr/bin/env bash
# Tests `bench/run.sh gpu` and `sharing` without a GPU and without PyTorch. SWATH_BIN saves the build.
#
#   bench/gpu/test.sh FOLDER    FOLDER has the stand-in for CUDA's driver, from trainer/device/testdata/build.sh
set -euo pipefail
stand_in=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

cat >"$scratch/nvidia-smi" <<END
#!/bin/sh
case \$1 in
--query-gpu=utilization.gpu) printf '20\n60\n'; exit ;;
--query-gpu=index*) file=gpu ;;
--query-gpu=uuid*) file=modes ;;
-L) file=list ;;
*) file=apps ;;
esac
exec cat "$PWD/worker/gpu/testdata/h200-idle/\$file"
END
chmod +x "$scratch/nvidia-smi"
unset CUDA_VISIBLE_DEVICES
export PATH=$scratch:$PATH LD_LIBRARY_PATH=$stand_in SMALL=1

# measure STATUS VARIABLE=VALUE... runs $section, which must exit with this status.
section=gpu
measure() {
	local status=0
	env "${@:2}" bench/run.sh "$section" >"$scratch/table" 2>"$scratch/progress" || status=$?
	((status == $1)) || fail "the exit status is $status, want $1"
}

expect_row() { grep -Eq "^\| $1" "$scratch/table" || fail "no row matches: $1"; }

fail() {
	cat "$scratch/progress" "$scratch/table"
	echo "error: $1" >&2
	exit 1
}

measure 0 PARTS='doctor steps sweeps' ONLY='patch 8|@vit'
expect_row 'doctor +\| passed'
expect_row 'step of vit, patch 8 +(\| [0-9.]+ ms +){3}\|$'
expect_row '@vit-patch-size, epochs=1 +\| [0-9.]+ s, 40% busy'
expect_row 'trial with patch_size=16 +\| [0-9.]+ s'

# A failure costs only its own cell.
printf '#!/bin/sh\nexit 3\n' >"$scratch/vit.test"
printf '#!/bin/sh\necho "--- PASS: TestDevice"\n' >"$scratch/dcgan.test"
chmod +x "$scratch"/*.test
measure 1 PARTS='doctor tests' ONLY='vit|dcgan' TEST_BINARIES="$scratch" SWATH_CUDA_NONE=1
expect_row 'doctor +\| FAILED: unusable'
expect_row 'tests of trainer/vit +\| FAILED: exit status 3'
expect_row 'tests of trainer/dcgan +\| 1 passed'

# A driver that hangs does not keep the table from being printed.
measure 1 PARTS=steps ONLY='patch 8' TIME_LIMIT=1 SWATH_CUDA_HANGS=0
expect_row 'step of vit, patch 8 +\| FAILED: (time limit|no time left) +\| FAILED: no time left'

section=sharing
cat >"$scratch/train.py" <<'END'
import argparse, json, os, time
parser = argparse.ArgumentParser()
for name in "model", "lr", "steps", "device", "repeat":
    parser.add_argument("--" + name, default="1")
args = parser.parse_args()
# swath sets this variable only on a shared GPU.
sign = -1 if os.environ.get("SHARING_SPOILS") and os.environ.get("TF_FORCE_GPU_ALLOW_GROWTH") else 1
for epoch in range(10):
    time.sleep(0.01 * int(args.steps))
    print(json.dumps({"epoch": epoch, "val_loss": sign * float(args.lr), "step_seconds": 0.01}), flush=True)
END
export TRAIN_SCRIPT=$scratch/train.py MODELS=mlp
rate='\| [0-9]+/h, [0-9.]+x, [0-9]+ trials'
measure 0
expect_row "mlp +$rate +$rate +$rate, [12] per GPU.*\| yes, lr=0.0001 +\| [^ ]"

measure 1 SHARING_SPOILS=1
expect_row 'mlp .*\| FAILED: lr=0.0001 or 0.003 '

measure 1 TIME_LIMIT=0.001
expect_row 'mlp +\| FAILED: no time left'
