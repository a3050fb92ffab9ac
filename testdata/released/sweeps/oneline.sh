#!/bin/sh
echo "arguments: $*"
for argument in "$@"; do
	case $previous$argument in
	--x=*) x=${argument#--x=} ;;
	--x[0-9]) x=$argument ;;
	esac
	previous=
	[ "$argument" != --x ] || previous=--x
done
echo "loss=0.$x${SCALE:-0}"
