#!/bin/sh
# The script of the sweep "ranged", whose file swath generates.
echo "arguments: $*"
while [ $# -gt 0 ]; do
	case $1 in
	--buffer) buffer=$2 ;;
	--buffer=*) buffer=${1#*=} ;;
	esac
	shift
done
while [ "$buffer" != 5000 ] && [ -e "$HOME/hold" ]; do # home.sh delays all trials except the baseline
	echo waiting
	sleep 0.2
done
echo "loss=$buffer"
