"""Prints the metrics of an imaginary model. sweep.yaml describes how they depend on the parameters."""

import argparse
import sys
from math import log10

parser = argparse.ArgumentParser()
parser.add_argument("--attention_dropout", type=float)
parser.add_argument("--batch_size", type=int)
parser.add_argument("--hidden_size", type=int)
parser.add_argument("--learning_rate", type=float)
parser.add_argument("--optimizer")
parser.add_argument("--sgd_momentum", type=float)
parser.add_argument("--weight_decay", type=float)
parser.add_argument("--epochs", type=int, default=3)
parser.add_argument("--ensemble_size", type=int, default=1)
args = parser.parse_args()

if args.batch_size == 128 and args.hidden_size == 512:
    sys.exit("RuntimeError: cannot allocate the activations")

accuracy = 0.97 - 0.05 * log10(args.learning_rate / 0.003) ** 2
accuracy -= 8 / args.hidden_size + 0.3 / args.batch_size
accuracy -= 0.2 * (args.attention_dropout - 0.15) ** 2
accuracy -= 0.002 * log10(args.weight_decay / 0.003) ** 2
if args.optimizer == "sgd":
    accuracy -= 0.01 + 0.1 * (args.sgd_momentum - 0.8) ** 2
accuracy += 0.02 * log10(args.ensemble_size)
latency = args.ensemble_size * (args.hidden_size / 24 + args.batch_size / 64)
for epoch in range(1, args.epochs + 1):
    print(f"epoch={epoch} val_acc={accuracy - 0.1 / 4**epoch:.4f} latency_ms={latency:.1f}")
