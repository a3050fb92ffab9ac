#!/bin/sh
# A stand-in for a training script: each optimizer has its own best learning rate, and the seed adds noise.
#
#     sh train.sh lion 0.0001 0
set -eu

case $1 in
adam) top=0.90 best=0.001 width=0.02 ;;
lion) top=0.93 best=0.0001 width=0.06 ;;
sgd) top=0.92 best=1 width=0.03 ;;
*)
	echo "train.sh: unknown optimizer: $1" >&2
	exit 64
	;;
esac

awk -v top="$top" -v best="$best" -v width="$width" -v lr="$2" -v seed="$3" 'BEGIN {
	off = log(lr / best) / log(10)
	noise = sin(12.9898 * seed + 78.233 * off + 1000 * top)
	printf "accuracy=%.4f\n", top - width * off * off + 0.003 * noise
}'
