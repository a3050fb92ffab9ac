#!/bin/sh
# The script of the sweep "guessed", whose file swath generates. Like many scripts, it continues from a model that it finds.
while [ $# -gt 0 ]; do
	case $1 in
	--x) x=$2 ;;
	--x=*) x=${1#*=} ;;
	esac
	shift
done
if [ -e out/model.pt ]; then echo "loaded the $(cat out/model.pt)"; else echo "found no model"; fi
mkdir -p out
echo "model of x $x" >out/model.pt
echo "loss=0.$x"
