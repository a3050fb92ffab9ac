"""Prints a training loss and a validation accuracy for each epoch, and a test accuracy under the same name at the end."""
import argparse
import math
import os
import random
from pathlib import Path

p = argparse.ArgumentParser()
p.add_argument("--method")
p.add_argument("--lr", type=float)
p.add_argument("--seed", type=int)
a = p.parse_args()
noise = random.Random(f"{a.method} {a.lr} {a.seed}")
quality, best_lr = (0.90, 0.01) if a.method.startswith("[") else (0.80, 0.1)
quality -= 0.05 * abs(math.log10(a.lr / best_lr))
for epoch in range(1, 6):
    val = quality - 0.02 * abs(epoch - 2 - a.seed % 3) + noise.gauss(0, 0.002)
    print(f"Epoch {epoch}/5 | train_loss: {1 / epoch:.4f} | val_acc: {val:.4f}")
Path(os.getenv("SWATH_CHECKPOINT_DIR", "."), "model.txt").write_text(f"{a.method} {a.lr} {a.seed}", encoding="utf-8")
print("Evaluating on the test set")
# The other learning rate has the better test accuracy, and must not win for that.
print(f"val_acc: {quality - 0.03 + 0.12 * (a.lr != best_lr) + noise.gauss(0, 0.005):.4f}")
