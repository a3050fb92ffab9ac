"""A training script without an output option. It continues from the model that it finds, and evaluates what it has saved."""

import argparse
import json
import math
import os
import time
from pathlib import Path

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
parser.add_argument("--width", type=int)
args = parser.parse_args()

here, home = Path(__file__).resolve().parent, Path.home()
index = int(os.environ.get("SWATH_INDEX", "-1"))
bias = float((here / "data" / "bias.txt").read_text())
file = here / "checkpoints" / "net" / "model.json"
file.parent.mkdir(parents=True, exist_ok=True)
model = json.loads(file.read_text()) if file.exists() else {"epoch": 0, "weight": 0.0}

for epoch in range(min(model["epoch"], 2) + 1, 4):
    step = bias + args.width / 1000 - (math.log10(args.lr) + 2) ** 2 / 10
    model = {"epoch": epoch, "weight": model["weight"] + step / 3}
    part = file.with_name(f".{os.getpid()}")
    part.write_text(json.dumps(model))
    part.replace(file)
    print(f"epoch={epoch} val_acc={json.loads(file.read_text())['weight']:.9f}", flush=True)
    with (home / "epochs").open("a") as log:
        print(os.environ.get("SWATH_SWEEP"), index, epoch, file=log)
    while epoch == 2 and index >= int((home / "allowed").read_text() or 0):  # the test decides how far a sweep gets
        print("evaluating", flush=True)
        time.sleep(0.1)
