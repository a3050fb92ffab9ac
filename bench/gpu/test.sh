#!/usr/bin/env bash
# Tests `bench/run.sh gpu` without a GPU and without PyTorch. SWATH_BIN saves the build.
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

# measure STATUS VARIABLE=VALUE... runs the section, which must exit with this status.
measure() {
	local status=0
	env "${@:2}" bench/run.sh gpu >"$scratch/table" 2>"$scratch/progress" || status=$?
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
