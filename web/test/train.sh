#!/bin/sh
# A training script for the dashboard's tests: its loss falls, and it saves an image in each epoch. With held=yes, it
# waits after the third epoch until the file $GATE exists, so that a test controls how long the sweep runs.
set -eu
for arg in "$@"; do
	case $arg in
	rate=*) rate=${arg#*=} ;;
	width=*) width=${arg#*=} ;;
	held=*) held=${arg#*=} ;;
	esac
done
echo "rate $rate, width $width"
for epoch in 1 2 3 4 5 6; do
	loss=$(awk "BEGIN { print (1 - $rate) ^ $epoch + $width / 1000 }")
	shade=$((epoch * 40))
	echo "epoch=$epoch loss=$loss shade=$shade"
	echo "<svg xmlns='http://www.w3.org/2000/svg' width='64' height='64'><rect width='64' height='64' fill='rgb($shade,90,$width)'/></svg>" \
		>"$SWATH_ARTIFACT_DIR/sample-epoch-$epoch.svg"
	if [ "$rate" = 0.9 ] && [ "$epoch" = 3 ] && [ ! -e "$GATE" ]; then
		echo "the rate is too high" >&2
		exit 3
	fi
	while [ "$held" = yes ] && [ "$epoch" -ge 3 ] && [ ! -e "$GATE" ]; do sleep 0.1; done
done
