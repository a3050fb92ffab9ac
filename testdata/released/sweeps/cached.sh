#!/bin/sh
set -e
cat data/samples >data/cache
echo "loss=0.${1#x=}$(cat data/cache)"
