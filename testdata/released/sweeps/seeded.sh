#!/bin/sh
# shellcheck disable=SC1091,SC2154 # the config file sets the variables
. ./seeded.ini
echo "loss=0.$rate$random_seed"
echo "rate $rate, $epochs epochs, seed $random_seed" >model
