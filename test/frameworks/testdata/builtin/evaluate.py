"""Usage: evaluate.py DIR SAFETENSORS IMAGE... Prints the exported ViT's loss and highest probabilities as JSON."""

import json
import sys
from pathlib import Path

import safetensors.torch
import torch

from checkpoint import Checkpoint
from classify import preprocess, read_rgb

directory, exported, *paths = sys.argv[1:]
checkpoint = Checkpoint(Path(directory), "vit")
model = checkpoint.load_vit()
model.load_state_dict(safetensors.torch.load_file(exported))
with safetensors.safe_open(exported, "pt") as file:
    classes = json.loads(file.metadata()["dataset"])["classes"]
logits = model(torch.cat([preprocess(read_rgb(path), checkpoint) for path in paths]))
labels = torch.tensor([classes.index(Path(path).parent.name) for path in paths])
loss = torch.nn.functional.cross_entropy(logits, labels).item()
print(json.dumps({"loss": loss, "probabilities": logits.softmax(1).amax(1).tolist()}))
