#!/bin/bash
# Prints how much memory eight trials with PyTorch need that run at the same time, with warm starts and without. Memory that
# several processes share is counted once. It needs Linux, swath, and a Python with PyTorch.
set -e
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
cat "$(dirname "$0")/torch_trial.py" - >"$home/hold.py" <<-END
	import time
	time.sleep(1e6)
END
cd "$home"
measure() { # the sweep's name, its number of trials, and whether they are warm
	cat >"$1.yaml" <<-END
		program: hold.py
		method: grid
		warm: $3
		metric: {name: loss, goal: minimize}
		parameters: {lr: {value: 0.1}}
		repeat: $2
	END
	swath run "$1.yaml" --home home --slots 8 >"$1.log" 2>&1 &
	until [ "$(swath series "$1" --home home --format csv 2>/dev/null | grep -c ,loss,5,)" = "$2" ]; do
		kill -0 $! 2>/dev/null || { cat "$1.log" >&2 && exit 1; }
		sleep 1
	done
	for pid in $(pgrep -f ' hold.py|-template hold.py'); do cat "/proc/$pid/smaps_rollup"; done |
		awk -v name="$1" '/^Pss:/ {all += $2} /^Pss_File:/ {file += $2}
			END {printf "%s: %.2f GB, %.2f GB without pages of files\n", name, all / 1e6, (all - file) / 1e6}'
	kill $!
	wait $! || true
}
measure plain 8 false
measure warm 8 true
