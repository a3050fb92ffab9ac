#!/usr/bin/env bash
# Measures the figures of docs/benchmarks.md and docs/error-rates.md, each beside its rival or the machine's limit. `make benchmarks` runs it.
#
#   bench/run.sh                       all sections
#   bench/run.sh scheduling queries    only these
#
# Times need an idle Linux machine. The regrets of search, which takes hours, and the rates of statistics are deterministic.
#
#   PYTHON    a Python with the packages of bench/requirements.txt; by default, they are installed in the user's cache
#   SWATH_BIN the swath binary to measure; by default, it is built
#   BASELINE  another swath binary, such as the last release; scheduling, queries and the steps of gpu then measure both
#   ROUNDS    rounds of each measurement in scheduling and queries (default 3)
#   SIZE      of the checkpoint in checkpoints (default 3GB); TMPDIR needs room for four copies
#
# The sections match and outside are skipped without SEARCH_DATA, a directory that bench/search/outside/tasks.py describes.
#
# The section gpu needs an NVIDIA GPU, and is left out of all sections without one. It checks and measures the built-in trainers
# beside PyTorch, prints one table, and ends within eight minutes. It needs no network and no dataset, and no Go if the binaries
# are given. It installs nothing: PYTHON, or else python3, must have torch, numpy and pillow for the parts torch-*.
#
#   PARTS          some of: doctor tests steps sweeps torch-sweeps torch-steps (default all, in this order)
#   ONLY           a regular expression that selects tests, steps and sweeps by their row in the table, such as 'patch 4|@dcgan'
#   TEST_BINARIES  a directory with the results of `go test -c` for trainer and trainer/{device,vit,dcgan}; missing ones are built
#   FULL_LENGTH    if set, the sweeps run for the library's epochs
#   TIME_LIMIT     seconds for all parts together (default 460, or 7200 with FULL_LENGTH)
#   LOGS           a directory that keeps the output of every program and trial
#   SMALL          if set, models and epochs are tiny, to test the section itself; TORCH_DEVICE=cpu tests PyTorch's side without a GPU
#
# The section sharing also needs an NVIDIA GPU and a Python with torch, and installs nothing. For ordinary PyTorch scripts, it prints
# the trials per hour by default, with `gpus: auto`, with the best fixed fraction, and with Ray Tune if that Python has it.
#
#   MODELS        some of: mlp resnet18 vit resnet50 (default all)
#   TIME_LIMIT    seconds for all models together (default 460 for each); with less, sweeps have fewer and shorter trials
#   WARM          if set, swath's sweeps preload their imports, which saves a part of what Ray Tune saves by reusing its actors
#   LOGS          a directory that keeps the output of every sweep
#   SMALL         if set, trials are tiny and run on the CPU, to test the section itself
#   TRAIN_SCRIPT  a replacement for bench/gpu/project/train.py, with the same options and output
#
# Relative paths start at the project's root.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

portable=(trainers scheduling queries dashboard imports checkpoints statistics search match outside)
held_out_tasks=(lcbench/{126026,126029,146212,167083,167104,167149,167161,167181,167184,167185,167190,167201}) # swath was not tuned on them
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export CGO_ENABLED=0 SWATH_HOME=$scratch/home PYTHONDONTWRITEBYTECODE=1
unset SWATH_COORDINATOR

show() {
	printf '\n$ %s\n' "$*"
	"$@"
}

# need_python puts a Python with the rivals on PATH.
need_python() {
	if [[ -z ${PYTHON:-} ]]; then
		local dir=${XDG_CACHE_HOME:-$HOME/.cache}/swath-tools/benchmarks
		[[ -x $dir/bin/python ]] || python3 -m venv "$dir"
		"$dir/bin/pip" install --quiet -r bench/requirements.txt
		PYTHON=$dir/bin/python
	fi
	printf '#!/bin/sh\nexec "%s" "$@"\n' "$(command -v "$PYTHON")" >"$scratch/bin/python3"
	chmod +x "$scratch/bin/python3"
	ln -sf python3 "$scratch/bin/python"
	hash -r
}

# rounds ARGUMENTS... runs `swath bench ARGUMENTS` for each element of $variants in turn, in several rounds, with this build
# and with the baseline.
variants=("")
rounds() {
	local round variant program
	printf '\n$ swath bench %s\n' "$*"
	for ((round = 0; round < ${ROUNDS:-3}; round++)); do
		for variant in "${variants[@]}"; do
			for program in swath ${BASELINE:+"$BASELINE"}; do
				printf '%s %s ' "${program##*/}" "$variant"
				"$program" bench "$@" ${variant:+"$variant"} --json
			done
		done
	done
}

# timed COMMAND... prints the elapsed and CPU time of one run of a command, as the mean of $runs runs.
timed() {
	local TIMEFORMAT='%R %U %S' run
	{ time for ((run = 0; run < runs; run++)); do "$@" >/dev/null 2>&1 || exit; done; } 2>"$scratch/time"
	awk -v n="$runs" -v what="${1##*/} ${2:-}" '{ printf "%s: %.0f ms, %.0f ms of CPU time\n", what, 1e3 * $1 / n, 1e3 * ($2 + $3) / n }' "$scratch/time"
}

section_trainers() {
	need_python
	show python3 bench/torch/compare.py --swath "$scratch/bin/swath"
}

section_gpu() {
	"${PYTHON:-python3}" bench/gpu/measure.py
}

section_sharing() {
	"${PYTHON:-python3}" bench/gpu/sharing.py
}

# The limits are a run without syncing to disk, and for trials that start processes, the bare loops that dispatch runs itself.
section_scheduling() {
	local variants=("" --no-sync --encrypted) runs=50 program
	rounds dispatch --no-spawn --trials 100000
	variants=("" --no-sync)
	rounds ingest
	variants=("")
	rounds dispatch --trials 4000
	local ROUNDS=1
	rounds dispatch --no-spawn --trials 1000000 --restart
	rounds dispatch --no-spawn --simulate --workers 1000 --slots 1 --people 50 --trials 200000 --output 100
	variants=("" --encrypted)
	rounds scale --seconds 10
	echo
	for program in "$(type -P true)" swath ${BASELINE:+"$BASELINE"}; do
		timed "$program" version
	done
}

# The limit of a query is the time that swath takes to start.
section_queries() {
	local program home runs
	for program in swath ${BASELINE:+"$BASELINE"}; do
		home=$scratch/results
		show "$program" bench results --trials 1000000
		"$program" bench results --trials 100000 --json --keep "$home" >/dev/null
		echo "100,000 trials, without a coordinator:"
		runs=10
		timed "$program" version
		timed "$program" ls --home "$home"
		timed "$program" status finished --home "$home"
		timed "$program" results finished --limit 10 --home "$home"
		runs=${ROUNDS:-3}
		timed "$program" report finished --home "$home" -o "$scratch/report.html"
		rm -rf "$home"
	done
}

section_dashboard() {
	[[ -d web/node_modules ]] || npm --prefix web ci
	SWATH_BIN=$scratch/bin/swath show node web/test/measure.mjs sizes tenThousand brush filter live liveTenThousand dispatch million
}

section_imports() {
	need_python
	show bench/warm/measure.sh
	show bench/warm/memory.sh
	PYTHONPATH=python show python3 bench/search/functions.py
}

section_statistics() {
	show go test ./results/calibration -count=1 -v -sweeps 1000
	show go test ./results/analysis -count=1 -timeout 0 -run TestSettleErrorRate -v -settle.sweeps 1000
}

section_search() {
	need_python
	local search=(swath bench search --rival 'python3 bench/search/optuna_rival.py') models=bench/search/models
	local stopping=(go run ./bench/search/stopping)
	show go test ./sweeps/search -run XX -bench Suggest
	show "${search[@]}" --models $models --trials 50 --seeds 8 --methods random,optuna-tpe,tpe,bayes
	show "${search[@]}" --models $models/aside --trials 50 --seeds 8 --methods random,optuna-tpe,tpe,bayes
	show "${search[@]}" --parallel 1 --methods random:30,optuna-tpe:5,tpe:30,bayes:20
	show "${search[@]}" --parallel 8 --methods random:30,optuna-tpe:10,tpe:30,bayes:20
	show "${search[@]}" --models $models/curves --trials 20 --seeds 8 \
		--methods optuna-median,optuna-hyperband,optuna-halving,asha,asha-guard,hyperband,hyperband-bayes
	show "${stopping[@]}" -methods bayes-full,bayes-stop,bayes-guard -seeds 32
	show "${stopping[@]}" -methods asha,asha-guard,optuna-median,optuna-hyperband,optuna-halving,optuna-asha -seeds 12
}

section_checkpoints() {
	show python3 bench/checkpoints.py --size "${SIZE:-3GB}"
}

# outside compares methods on tasks, and prints a table. Its arguments are those of run.py.
outside() {
	rm -f "$scratch/searches"
	show python3 bench/search/outside/run.py "$scratch/searches" --seeds 5 "$@"
	python3 bench/search/outside/score.py "$scratch/searches"
}

has_search_data() {
	[[ -n ${SEARCH_DATA:-} ]] && return
	echo "skipped: the benchmarks of other projects, because SEARCH_DATA is not set"
	return 1
}

section_match() {
	has_search_data || return 0
	need_python
	local tasks=("${held_out_tasks[@]/%//curves}") slots cap
	local run=(python3 bench/search/outside/run.py "$scratch/match" --capped --seeds 5 --tasks "${tasks[@]}")
	for slots in 1 8; do
		show "${run[@]}" --workers $slots --budget 50 --methods optuna-tpe optuna-gp:3
		for cap in 10 14 20 27 35 50; do
			show "${run[@]}" --workers $slots --budget $cap --methods bayes bayes-guard
		done
	done
	python3 bench/search/outside/match.py "$scratch/match"
}

section_outside() {
	has_search_data || return 0
	need_python
	local variant single=(--methods optuna-tpe bayes) two=(--tasks {lcbench/167152,rbv2_xgboost/28,rbv2_rpart/41163}/cost)
	local lcbench=(lcbench/{167168,189873,189906,3945,7593,126025,167200,168330})
	outside "${single[@]}" --tasks rbv2_super/{1053,1479} iaml_super/1489 nb301/CIFAR10 rbv2_xgboost/12
	outside "${single[@]}" --tasks wide/167152+167200+189873
	for variant in limit-cost oom flaky; do
		outside "${single[@]}" --tasks {lcbench/167200,rbv2_xgboost/12}/"$variant"
	done
	outside "${single[@]}" --tasks arlbench/{brax_hopper_sac,box2d_lunar_lander_dqn,atari_qbert_dqn,minigrid_four_rooms_ppo}
	outside "${two[@]}" --seeds 10 --methods random nsga2 bayes optuna-{nsga2,tpe,gp:2}
	outside "${two[@]}" --workers 8 --methods nsga2 optuna-tpe bayes
	outside --tasks lcbench/{167152,167200}/cost,size --methods random nsga2 optuna-tpe bayes
	outside --tasks "${lcbench[@]/%//curves}" --budget 10 --methods bayes{,-stop,-guard} asha:3 optuna-tpe-{median,hyperband,halving}
	show python3 bench/search/outside/widen.py --tasks "${held_out_tasks[@]}"
	show python3 bench/search/outside/recorded.py grids --families llm finetune vision patience --methods grid-stop grid-guard optuna-tpe-median
	show python3 bench/search/outside/recorded.py grids --families llm finetune vision patience --methods grid-guard --slots 8 --spread 0.5 --seeds 200
	show python3 bench/search/outside/recorded.py searches --families finetune --methods bayes bayes-guard optuna-tpe-median
}

# main is a function, so that bash reads the whole file before the first section begins.
main() {
	local name
	if (($# == 0)); then
		set -- "${portable[@]}"
		if nvidia-smi -L >/dev/null 2>&1; then set -- "$@" gpu sharing; fi
	fi
	for name in "$@"; do
		if ! declare -F "section_$name" >/dev/null; then
			echo "error: there is no section $name; the sections are: ${portable[*]} gpu sharing" >&2
			exit 2
		fi
	done
	mkdir "$scratch/bin"
	if [[ -n ${SWATH_BIN:-} ]]; then
		cp "$SWATH_BIN" "$scratch/bin/swath"
	else
		go build -o "$scratch/bin/swath" .
	fi
	PATH=$scratch/bin:$PATH
	for name in "$@"; do
		printf '\n=== %s\n' "$name"
		"section_$name"
	done
}

main "$@"
exit
