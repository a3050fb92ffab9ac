"""A script without arguments. Its config and its model have fixed paths, and its accuracy is that of `accuracy` in project_test.go."""

import json
import math
import os
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent
lines = (ROOT / "config" / "train.yaml").read_text().splitlines()
config = {key: float(value) for key, value in (line.split(": ") for line in lines)}
assert len(list((ROOT / "faces").rglob("*.png"))) == 2

model = ROOT / "checkpoints" / "model.pt"
model.parent.mkdir(exist_ok=True)
model.write_text(json.dumps({**config, "process": os.getpid()}))
while (Path.home() / "hold").exists():
    time.sleep(0.1)
time.sleep(0.2)  # shorter trials get no search for the files of loggers
config = json.loads(model.read_text())
print(f"epoch=1 val_acc={0.7 + config['width'] / 1000 - (math.log10(config['lr']) + 2) ** 2 / 10:.9f}")
