#!/bin/sh
# The script of private.yaml. It is a file, because a sweep stores the source text of files only.
x=${1#x=}
last=0.2
if [ -e out/model ]; then echo "loaded the $(cat out/model)"; fi
echo "epoch=1 loss=0.9$x accuracy=0.5$x"
echo "epoch=2 loss=$last$x accuracy=0.7$x"
mkdir -p out
echo "model of x $x" >out/model
