# The training script of TestRandomFaults. Its state is a hash chain over its hyperparameters and epochs, so a checkpoint of another
# trial, a skipped epoch or a repeated one changes every later value. script_test.go has the same computation, and reads the ledger.
x=5 seed=0 epochs=4 proposed=
for arg; do
	case $arg in
	--x=*) x=${arg#*=} proposed=1 ;;
	--seed=*) seed=${arg#*=} ;;
	--epochs=*) epochs=${arg#*=} ;;
	esac
done
dir=${OUT:-$SWATH_CHECKPOINT_DIR}

full() {
	echo "No space left on device" >&2
	exit 1
}
report() { echo "$1" >>"$SWATH_REPORT" || full; }
ledger() { echo "$1 $$ $SWATH_INDEX $SWATH_ATTEMPT $2" >>"$LEDGER"; }

if [ -f settings.ini ]; then
	configured=$(sed 's/epochs=//' settings.ini)
	case "$*" in
	*--epochs=*) [ "$configured" = "$epochs" ] || ledger error "settings.ini has $configured epochs, want $epochs" ;;
	esac
	epochs=$configured
fi

load() {
	if ! read -r saved_x saved_seed saved_epoch saved_hash origin <"$1" || [ -z "$origin" ]; then
		ledger error "cannot load $1"
		exit 1
	fi
	[ "$saved_x $saved_seed" = "$x $seed" ] || ledger error "$1 has x and seed $saved_x $saved_seed, want $x $seed"
	if [ "$saved_epoch" -gt "$epoch" ]; then
		epoch=$saved_epoch hash=$saved_hash state="$saved_x $saved_seed $saved_epoch $saved_hash $origin"
	fi
}

# bars prints more than the tiny log limit, so that the previous epoch's loss lies in the part that is freed.
bars() {
	percent=0
	while [ "$percent" -lt 100 ]; do
		percent=$((percent + 1))
		printf '\r%3d%%|%-80s| %d/100 [00:01<00:01, 99.00it/s]' "$percent" '####' "$percent" || full
	done
	echo || full
}

train() {
	if "$DECOYS"; then
		for batch in 1 2 3; do # worse than any validation loss, so a pruner would act on them
			echo "epoch=$epoch batch=$batch/3 loss=$((900000 + hash % 1000 - batch))" || full
		done
	fi
	if "$BARS"; then bars; fi
	if [ "$STYLE" != log ]; then
		sleep 0.35
		return
	fi
	for batch in 1 2 3 4 5; do
		sleep 0.07
		echo "$epoch,$batch,$hash" >>"$dir/monitor.csv" || full
	done
}

# change_user_file takes the next change from the test's queue, and applies it to a file of the project.
change_user_file() {
	for change in "$LEDGER.changes"/*.sh; do
		if [ -f "$change" ] && mv "$change" "$change.taken" 2>/dev/null; then
			sh "$change.taken"
			return
		fi
	done
}

save() {
	echo "$state" >"$dir/.new" || full
	if [ "$STYLE" = link ]; then
		mkdir -p "$dir/epoch$epoch" && mv "$dir/.new" "$dir/epoch$epoch/state" &&
			ln -sfn "epoch$epoch" "$dir/.last" && mv -T "$dir/.last" "$dir/last" || full
	else
		mv "$dir/.new" "$dir/state$epoch" || full
	fi
	case $STYLE in
	report | printed) report "{\"checkpoint\": \"state$epoch\", \"step\": $epoch}" ;;
	esac
	ledger saved "$state"
	rm -rf "$dir/state$((epoch - 2))" "$dir/epoch$((epoch - 2))"
}

if [ "$KIND" = define ]; then
	[ -n "$proposed" ] || x=$(((SWATH_INDEX * 7 + 3) % 40))
	report "{\"suggest\": {\"name\": \"x\", \"value\": $x, \"min\": 0, \"max\": 39, \"integer\": true}}"
fi

mkdir -p "$dir" || full
epoch=0 hash=1 state=
for file in "$dir"/state*; do
	[ ! -f "$file" ] || load "$file"
done
if [ -L "$dir/last" ]; then
	load "$dir/last/state"
elif [ -e "$dir/last" ] || [ -e "$dir/epoch2" ] || [ -e "$dir/epoch3" ]; then
	ledger error "the link $dir/last was not restored"
fi
ledger started "$state"
echo scratch >"${TMPDIR:?}/scratch"
while [ -e "$LEDGER.hold" ]; do sleep 0.05; done # the test stops the coordinator before the first save

while [ "$epoch" -lt "$epochs" ]; do
	epoch=$((epoch + 1))
	hash=$(((hash * 31 + x * 7 + seed % 1000 * 13 + epoch) % 1000003))
	train
	loss=$(((x - 5) * (x - 5) * 20 + (x * 37 + seed % 1000 * 101) % 53 + 100000 / epoch + hash % 7))
	if [ "$STYLE" = report ]; then
		report "{\"step\": $epoch, \"metrics\": {\"loss\": $loss}}"
	else
		echo "epoch=$epoch loss=$loss" || full
	fi
	state="$x $seed $epoch $hash $SWATH_INDEX $SWATH_ATTEMPT"
	save
	[ $((epoch % 2)) = 0 ] || change_user_file
done
if "$DECOYS"; then
	echo "Evaluating on the test set" || full
	sleep 0.2 # lets faults strike before and after the score
	echo "epoch=$epoch loss=$((1000 - x))" || full # better than any validation loss
	sleep 0.2
fi
exit 0
