#!/usr/bin/env bash
# Makes what a released program answered to programs and trainers: every --json, every key of a
# sweep file, and the trainer protocol.
#
#   programs.sh SWATH NAME    SWATH is the program of the release, NAME the folder for programs.txt
set -euo pipefail
swath=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
to=$here/$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$here"/sweeps/*.yaml "$work"
cd "$work"
host=$(hostname)
export SWATH_HOME=$work/home PATH=/usr/bin:/bin HOME=$work
echo "name: desk" >swath.yaml
mkdir -p "$to"
ask() {
	echo "$ swath $*"
	"$swath" "$@" 2>/dev/null || true
}
{
	ask plan keys.yaml --json --limit 3
	ask plan groups.yaml --json
	ask plan random.yaml --json
	ask plan trainer.yaml --json
	ask run protocol.yaml --json --slots 1 --gpus none
	ask results protocol --format json
	ask results protocol --format jsonl --sort index --limit 1
	ask results protocol --format csv
	ask results protocol --columns index,state,class,error --format csv
	ask series protocol --metric accuracy --format json
	ask series protocol --metric flat --format csv
	ask logs protocol/0
	ask watch protocol --json
	ask rm protocol --yes --json
	ask bench dispatch --trials 50 --no-spawn --json
	ask bench ingest --points 1000 --json
	ask bench scale --workers 10 --seconds 1 --json
	ask bench train --model vit --steps 1 --threads 1 --param patch_size=16 --param encoder_layers=1 --param batch_size=2 --json

	"$swath" coordinator --home cluster --listen 127.0.0.1:0 >said 2>log &
	coordinator=$!
	until [[ -s said ]]; do sleep 0.1; done
	SWATH_COORDINATOR=$(cat cluster/coordinator.addr)
	export SWATH_COORDINATOR
	"$swath" worker --home one --gpus none >ready 2>>log &
	worker=$!
	until [[ -s ready ]]; do sleep 0.1; done
	ask workers --json
	kill "$worker"
	wait "$worker" || true
	kill "$coordinator"
	wait "$coordinator" || true
} | sed "s/\"$host\"/\"desk\"/g; s|$work|/tmp/swath-home|g" >"$to/programs.txt"
