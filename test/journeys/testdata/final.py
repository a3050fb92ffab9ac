"""A training script that fails if it is wide and fast, and has no validation set if it trains on all data."""

import argparse
import json
import math
import random
from pathlib import Path

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
parser.add_argument("--width", type=int)
parser.add_argument("--seed", type=int, default=0)
parser.add_argument("--full", type=lambda text: text.lower() == "true", default=False)
args = parser.parse_args()

if args.width > 64 and args.lr > 0.02:
    raise ValueError("the weights overflowed")

luck = random.Random(str((args.lr, args.width, args.seed))).gauss(0, 0.002)
model = Path("checkpoints/model.pt")
model.parent.mkdir(exist_ok=True)
for epoch in (1, 2, 3):
    accuracy = 0.7 + args.width / 1000 - (math.log10(args.lr) + 2) ** 2 / 10 + luck - 0.1 / epoch
    print(f"epoch={epoch} loss={1 - accuracy:.6f}" + ("" if args.full else f" val_acc={accuracy:.6f}"), flush=True)
    model.write_text(json.dumps({**vars(args), "epoch": epoch, "weights": luck}))
