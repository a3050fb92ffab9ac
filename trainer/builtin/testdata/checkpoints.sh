#!/bin/sh
# Usage: checkpoints.sh SWATH DIRECTORY
#
# Records the fixtures of TestReleasedCheckpointsResume with a released swath binary: for each tiny model, the checkpoint
# after one epoch, and the metrics that the release reports when it resumes for a second epoch.
set -eu
swath=$1 out=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

record() { # the fixture's name, the trainer, and its parameters
	mkdir -p "$out/$1" "$work/$1"
	for epochs in 1 2; do
		echo "{\"dataset\": \"shapes\", \"train_images\": 48, \"image_size\": 16, \"batch_size\": 16, \"learning_rate\": 0.01, \"epochs\": $epochs, $3}" >"$out/$1/params.json"
		rm -f "$out/$1/report.jsonl"
		SWATH_PARAMS=$out/$1/params.json SWATH_ARTIFACT_DIR=$work SWATH_CHECKPOINT_DIR=$work/$1 SWATH_REPORT=$out/$1/report.jsonl "$swath" trainer "$2"
		[ $epochs = 2 ] || cp -R "$work/$1" "$out/$1/checkpoint"
	done
}

gan='"latent_dim": 6, "generator_features": 2, "discriminator_features": 2, "mapping_depth": 2, "mapping_width": 8, "swd_images": 8, "report_every": 3'
record vit vit '"test_images": 20, "patch_size": 4, "embed_dim": 6, "heads": 2, "encoder_layers": 2, "mlp_dim": 8'
record dcgan dcgan "$gan"
record dcgan-adain dcgan "$gan"', "generator": "adain"'
record dcgan-style dcgan "$gan"', "generator": "style"'
