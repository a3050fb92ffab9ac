#!/bin/sh
# The script of configured.yaml.
rate=$(sed -n 's/^rate *= *//p' configured.ini)
echo "loss=0.$rate$SWATH_ATTEMPT"
