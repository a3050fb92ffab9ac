"""The training script of the README's sweep. Its accuracy is that of `accuracy` in project_test.go."""

import argparse
import json
import math
import os
import time
from pathlib import Path

import framework
import network

assert os.environ["DATASETS"] == str(Path.home() / "datasets")

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
parser.add_argument("--width", type=int)
args = parser.parse_args()

# The test decides how far a sweep gets, and counts how often each trial starts and trains.
index, home = int(os.environ["SWATH_INDEX"]), Path.home()
with (home / "started").open("a") as log:
    print(os.environ["SWATH_SWEEP"], index, file=log)
while index >= int((home / "allowed").read_text() or 0):
    time.sleep(0.1)
if args.lr <= 0:
    raise ValueError("the learning rate must be positive")
if (home / "breaks-at").exists() and index >= int((home / "breaks-at").read_text()):
    raise OSError("cannot read the dataset")
with (home / "trained").open("a") as log:
    print(os.environ["SWATH_SWEEP"], index, file=log)

Path(os.environ["SWATH_CHECKPOINT_DIR"], "model.json").write_text(json.dumps(vars(args)))
for epoch in framework.EPOCHS:
    accuracy = network.BASELINE + args.width / 1000 - (math.log10(args.lr) + 2) ** 2 / 10 - 0.1 / epoch
    print(f"epoch={epoch} val_acc={accuracy:.9f}")
