#!/usr/bin/env bash
# Makes the home that a released program wrote, and what it answered about that home.
#
#   home.sh SWATH NAME    SWATH is the program of the release, NAME the folder for home.tar.gz and answers.txt
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
to=$here/$2
# The path says nothing of the machine. Each release has its own, because tests of a home run trials there while it exists.
work=/tmp/swath-home-$2
rm -rf "$work"
mkdir "$work" "$work/one" "$work/shared" "$work/project" "$work/settings" "$work/seeds" "$work/line" "$work/varied" "$work/ranged" "$work/guessed"
mkdir -p "$work/overwriting/results" "$work/outside"
swath=$work/swath # the home records the program's path
cp "$1" "$swath"
cp "$here"/sweeps/*.yaml "$work"
cp "$here"/sweeps/private.* "$work/project"
cp "$here"/sweeps/configured.* "$work/settings"
cp "$here"/sweeps/seeded.* "$work/seeds"
cp "$here"/sweeps/oneline.* "$work/line"
cp "$here"/sweeps/oneline.sh "$work/varied/varied.sh"
cp "$here"/sweeps/ranged.sh "$work/ranged"
cp "$here"/sweeps/guessed.sh "$work/guessed"
cp "$here"/sweeps/overwriting.yaml "$work/overwriting"
for name in discarded overtrained spoiled behind pruned separated widened; do
	mkdir "$work/$name"
	mv "$work/$name.yaml" "$work/$name"
done
for project in local uploaded recorded; do
	mkdir -p "$work/$project/data"
	cp "$here"/sweeps/cached.* "$work/$project"
	echo 5 >"$work/$project/data/samples"
done
cd "$work"
export SWATH_HOME=$work/home PATH=/usr/bin:/bin HOME=$work
echo "name: desk" >swath.yaml # the worker of a run; it would have the name of the machine

await() { # TEXT COMMAND...: until the command says it
	local text=$1
	shift
	local deadline=$((SECONDS + 180)) # a release may no longer reach the state; outage waits for a minute
	until "$@" 2>&1 | grep -q "$text"; do
		if ((SECONDS > deadline)); then
			echo "$* does not say $text" >&2
			exit 1
		fi
		sleep 0.2
	done
}
run() { # SWEEP SLOTS [FLAG...]
	"$swath" run "$1.yaml" --slots "$2" --gpus none --checkpoint-every 1s "${@:3}" >>log 2>&1 &
	run=$!
	until [[ -e home/coordinator.addr ]]; do sleep 0.1; done
}
crash() { # the run, its keeper and its trainers end as in a machine that loses its power
	kill -9 "$run"
	wait "$run" || true
	local pids
	for _ in 1 2 3; do
		pids=$(grep -lsz "^HOME=$work\$" /proc/[0-9]*/environ | grep -o '[0-9]*' | grep -vx $$ || true)
		# shellcheck disable=SC2086 # one argument a process
		kill -9 $pids 2>/dev/null || true
	done
	rm -f home/{coordinator,page}.addr
}

# A coordinator and a worker: what has ended, what is paused, and a worker that gets no more.
"$swath" coordinator --listen 127.0.0.1:0 >said 2>>log &
coordinator=$!
until [[ -s said ]]; do sleep 0.1; done
SWATH_COORDINATOR=$(cat home/coordinator.addr)
export SWATH_COORDINATOR
"$swath" worker --home one --name one --slots 2 --gpus none >>log 2>&1 &
worker=$!
for name in finished failed reused settled resumed suggested compared derived final unclear tested replaced checked chosen timed limited retried; do
	"$swath" submit $name.yaml
	"$swath" watch $name >>log 2>&1 || true
done
for name in private edited; do
	(cd project && "$swath" submit private.yaml --name $name) # the home gets a snapshot of the whole directory
	"$swath" watch $name >>log 2>&1
	sed -i 's/^last=0.2$/last=0.15/' project/private.sh
done
"$swath" rerun replaced/0 --yes
"$swath" watch replaced >>log 2>&1
"$swath" extend checked --best 1 --seeds 5
"$swath" watch checked >>log 2>&1
(cd settings && "$swath" submit configured.yaml)
"$swath" watch configured >>log 2>&1
(cd seeds && "$swath" submit seeded.yaml)
"$swath" watch seeded >>log 2>&1
(cd seeds && "$swath" run seeded.yaml --from seeded/best --set epochs=8) >>log 2>&1
(cd line && "$swath" submit oneline.yaml)
"$swath" watch oneline >>log 2>&1
echo "code: snapshot" >>uploaded/cached.yaml # the home gets a copy of the data
(cd uploaded && "$swath" submit cached.yaml --name cached-uploaded)
"$swath" watch cached-uploaded >>log 2>&1

# A generated file whose outputs hide a model that was trained by hand.
(cd guessed && sh guessed.sh --x 9 && "$swath" run --vary x=2,1 -- sh guessed.sh --x 9) >>log 2>&1

# A search over ranges, paused before the end of its initial trials. The archive has its file, and the trials that the release planned.
touch hold
(cd ranged && exec "$swath" run --vary buffer=100..1000000 --vary rate=1e-4..1e-1 -- sh ranged.sh --buffer 5000 --rate 0.01) >>log 2>&1 &
run=$!
await '"objective":"loss"' "$swath" status ranged --json
await waiting "$swath" logs ranged/1
await waiting "$swath" logs ranged/2
"$swath" pause ranged
rm hold
wait "$run" || true
await '"finished":3' "$swath" status ranged --json
"$swath" plan ranged/ranged.yaml --limit 7 --json >plan.jsonl 2>>log
mv plan.jsonl ranged

# Grids with repeated failures. The first pauses, and the second has no trial left after its wait.
touch fault
"$swath" submit broken.yaml
await '"state":"paused"' "$swath" status broken --json
"$swath" submit outage.yaml
await '"state":"finished"' "$swath" status outage --json
rm fault

"$swath" submit cancelled.yaml
await '"running":2' "$swath" status cancelled --json
"$swath" cancel cancelled
"$swath" submit paused.yaml
await '"running":2' "$swath" status paused --json
"$swath" pause paused
await '"finished":2' "$swath" status paused --json

"$swath" drain one
kill "$worker"
wait "$worker" || true
kill "$coordinator"
wait "$coordinator" || true
unset SWATH_COORDINATOR

# A run whose metric is mistyped, and a run of the corrected file.
sed -i 's/name: loss,/name: los,/' corrected.yaml
"$swath" run corrected.yaml --slots 1 --gpus none >>log 2>&1 || true
cp "$here/sweeps/corrected.yaml" .
"$swath" run corrected.yaml --slots 1 --gpus none >>log 2>&1

# The first run records the cache as an added file, and the second as a rewritten one.
(cd local && "$swath" run cached.yaml --slots 1 --gpus none) >>log 2>&1
sed -i 's/^run_cap: 2$/run_cap: 4/' local/cached.yaml
(cd local && "$swath" run cached.yaml --slots 1 --gpus none) >>log 2>&1

# The record of the data shows that it was edited between two runs.
(cd recorded && "$swath" run cached.yaml --name recorded --slots 1 --gpus none) >>log 2>&1
echo 6 >recorded/data/samples
(cd recorded && "$swath" rerun recorded/1 --yes --slots 1 --gpus none) >>log 2>&1

# A sweep without a file. The archive has the file that swath saves for it.
(cd varied && "$swath" run --vary x=2,1 --slots 1 --gpus none -- sh varied.sh --x 9 --epochs 2) >>log 2>&1

# A run that replaces one of the user's files, deletes another, and leaves a third alone.
echo "model of the user" >overwriting/model.pt
echo "scores of the user" >overwriting/results/scores.csv
echo "notes of the user" >overwriting/notes.txt
(cd overwriting && "$swath" run overwriting.yaml --slots 1 --gpus none) >>log 2>&1

# A trial that is not ranked for each reason, and a shared model that becomes private.
for name in discarded overtrained pruned separated; do
	(cd $name && "$swath" run $name.yaml --slots 1 --gpus none) >>log 2>&1
done
"$swath" discard discarded/0
(cd behind && "$swath" run behind.yaml --slots 2 --gpus none) >>log 2>&1 || true # trial 0 fails
(cd spoiled && "$swath" run spoiled.yaml --slots 1 --gpus none) >>log 2>&1 || true # it pauses

# A search that continues over a wider range.
sed -i 's/min: 10,/min: 50,/' widened/widened.yaml
(cd widened && "$swath" run widened.yaml --slots 1 --gpus none) >>log 2>&1
cp "$here/sweeps/widened.yaml" widened
(cd widened && "$swath" run widened.yaml --slots 1 --gpus none) >>log 2>&1

# A search that pauses, because its first trials lack the objective.
sed -i 's/name: loss,/name: los,/' blind.yaml
"$swath" run blind.yaml --slots 1 --gpus none >>log 2>&1 || true

# A run that was interrupted, and whose trial saved a checkpoint without naming it.
run tentative 1
await 'loss=0.9' "$swath" logs tentative/0
kill -INT "$run"
wait "$run" || true

# An interrupted run whose checkpoints are on shared storage.
run shared 1 --shared-checkpoints "$work/shared"
await '"index":1' "$swath" checkpoints shared --json
kill -INT "$run"
wait "$run" || true

# Runs: one that crashed and rests while another has the home; and that one, interrupted by
# hand with two trials at their checkpoints, then by a crash.
run resting 1
await '"finished":1' "$swath" status resting --json
crash
run interrupted 2
await '"index":2' "$swath" checkpoints interrupted --json
kill -INT "$run"
wait "$run" || true
run interrupted 1
await '"attempt":2,"step":4' "$swath" checkpoints interrupted --json
crash
"$swath" compact

# What tells this start of the machine, and this machine, from others is of no use elsewhere.
for file in home/claim-* home/worker/0/process.json home/worker/0/attempts/*/process.json; do
	touch -r "$file" stamp # a claim's modification time says that it was released
	sed -i "s/$(cat /proc/sys/kernel/random/boot_id)/00000000-0000-0000-0000-000000000000/g" "$file"
	touch -r stamp "$file"
done
rm -f home/worker/0/{keeper.log,keeper.sock,machine.json} home/coordinator.machine
rm -f home/code/environ-* # the environment of this script, which a detached run leaves for its trials
: >home/worker/0/machine # the home is the machine's that opens it
for manifest in home/originals/*/manifest; do # most other backups have copies of the program and of this script's log
	grep -q "$work/overwriting" "$manifest" || rm -r "${manifest%/*}"
done

mkdir -p "$to"
tar --create --sort=name --owner=0 --group=0 --numeric-owner home shared varied ranged guessed overwriting | gzip -9n >"$to/home.tar.gz"
rm -rf shared overwriting home/originals # the tests unpack them at another path, so the answers must not depend on them
rm -r project settings seeds local uploaded recorded line varied ranged guessed # the source text must come from the home
rm -r discarded overtrained spoiled outside behind pruned separated widened
ask() {
	echo "$ swath $*"
	if [[ $1 == logs ]]; then "$swath" "$@" 2>&1; else "$swath" "$@" 2>>log; fi # notes and warnings are no part of JSON or CSV
	rm -rf NEW_DIR
}
{
	ask ls --json
	for name in finished failed reused settled resumed suggested compared derived private edited final unclear tested replaced configured seeded seeded-final corrected cached cached-uploaded recorded oneline varied blind ranged guessed overwriting checked chosen timed limited retried discarded overtrained spoiled behind pruned separated widened broken outage cancelled paused tentative shared resting interrupted; do
		ask status $name --json
		ask results $name --format json
		ask results $name --format csv
		[[ $name == final || $name == blind || $name == broken ]] || ask series $name --metric loss --format json
		ask checkpoints $name --json
	done
	ask results reused --columns index,trial,reused_from --format csv
	ask results failed --columns index,state,error,attempts --format csv
	ask compare compared --json
	ask best compared --json
	ask best derived --json
	ask checkpoints get private/best --out NEW_DIR --json
	ask results private --columns index,loss,accuracy --format csv
	ask series private --metric accuracy --format json
	ask compare private edited --json
	ask series final --metric val_loss --format json
	ask series final --metric val_acc --format json
	ask results final --columns index,val_loss,val_acc --format csv
	ask best final --json
	ask results tested --columns index,loss,final_loss,test_loss --format csv
	ask best tested --json
	ask artifacts replaced --json
	ask artifacts get replaced/0 --out NEW_DIR --json
	ask artifacts configured --json
	ask best seeded --json
	ask checkpoints get seeded-final/0 --out NEW_DIR --json
	ask best corrected --json
	ask best ranged --json
	ask checkpoints get guessed/0 --out NEW_DIR --json
	ask best checked --json
	ask best chosen --json
	ask results timed --columns index,loss,metrics.duration_s --format csv
	for name in discarded overtrained behind pruned separated widened; do # the winner of spoiled is withheld
		ask best $name --json
	done
	ask checkpoints get separated/best --out NEW_DIR --json
	ask logs separated/1 --attempt 1
	ask logs separated/1
	ask logs retried/1 --attempt 1
	ask logs ranged/0
	ask logs guessed/0
	ask logs oneline/0
	ask logs varied/0
	ask logs final/1
	ask logs failed/1 --attempt 1
	ask logs failed/1
	ask logs reused/0
	ask logs interrupted/1
	ask logs resumed/0
} >"$to/answers.txt"
rm -rf "$work"
