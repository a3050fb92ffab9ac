"""A resumable training script whose optimum is flat, so that lucky seeds lead a search."""

import argparse
import json
import math
import os
import random
import time
from pathlib import Path

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
parser.add_argument("--width", type=int, default=64)
parser.add_argument("--optimizer", default="sgd")
parser.add_argument("--fold", type=int, default=0)
parser.add_argument("--seed", type=int, default=0)
parser.add_argument("--epochs", type=int, default=4)
args = parser.parse_args()

luck = random.Random(str((args.lr, args.width, args.optimizer, args.fold, args.seed))).gauss(0, 0.01)
model = Path(os.environ["SWATH_CHECKPOINT_DIR"], "model.json")
done = json.loads(model.read_text())["trained"] if model.exists() else 0
for epoch in range(done + 1, args.epochs + 1):
    accuracy = round(0.9 - (math.log10(args.lr) + 2) ** 2 / 200 + args.fold / 50 + luck - 0.4 / epoch, 6)
    print(f"epoch={epoch} val_acc={accuracy}", flush=True)
    model.write_text(json.dumps({**vars(args), "trained": epoch, "val_acc": accuracy}))
    time.sleep(0.05)  # so that early stopping can act
