#!/bin/sh
# Prints the metrics of an imaginary model. sweep.yaml describes how they depend on the parameters.
set -eu

export epochs=3 "$@"

if [ "$batch_size" = 128 ] && [ "$hidden_size" = 512 ]; then
	echo "RuntimeError: cannot allocate the activations" >&2
	exit 1
fi

LC_ALL=C awk 'function decades(value, optimum) { return log(value / optimum) / log(10) }
BEGIN {
	accuracy = 0.97 - 0.05 * decades(ENVIRON["learning_rate"], 0.003) ^ 2
	accuracy -= 8 / ENVIRON["hidden_size"] + 0.3 / ENVIRON["batch_size"]
	accuracy -= 0.2 * (ENVIRON["attention_dropout"] - 0.15) ^ 2
	accuracy -= 0.002 * decades(ENVIRON["weight_decay"], 0.003) ^ 2
	if (ENVIRON["optimizer"] == "sgd")
		accuracy -= 0.01 + 0.1 * (ENVIRON["sgd_momentum"] - 0.8) ^ 2
	latency = ENVIRON["hidden_size"] / 24 + ENVIRON["batch_size"] / 64
	for (epoch = 1; epoch <= ENVIRON["epochs"] + 0; epoch++)
		printf "epoch=%d val_acc=%.4f latency_ms=%.1f\n", epoch, accuracy - 0.1 / 4 ^ epoch, latency
}'
