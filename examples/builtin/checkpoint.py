"""Loads a checkpoint of a built-in trainer into a PyTorch model. trainer/checkpoint/doc.go describes the format."""

import hashlib
import json
import math
import struct
import sys
from pathlib import Path
from typing import Any

import numpy as np
import safetensors.torch
import torch

from models.generators import GENERATORS, Generator
from models.layout import NamedTensors
from models.vit import ViT

PREFIX = struct.Struct("<8sII")  # magic, format version, header length
CHECKSUM_BYTES = 32
UPDATE_HINT = "hint: use the examples of the swath release that trained the model"

# Any other hyperparameter is an error, because it might change the model.
KNOWN_PARAMS = {
    # The model and its input.
    "image_size", "crop", "classes", "patch_size", "embed_dim", "heads", "class_token_layer", "mlp_dim", "dropout",
    "generator", "latent_dim", "generator_features", "mapping_depth", "mapping_width", "seed", "precision",
    # These have no effect after training.
    "dataset", "images", "image_class", "augment", "encoder_layers", "discriminator_features", "device",
    "optimizer", "learning_rate", "beta1", "weight_decay", "schedule", "warmup_epochs", "batch_size", "epochs",
    "probe_layers", "report_every", "swd_images", "val_fraction",
}  # fmt: skip


class CheckpointError(Exception):
    """The checkpoint cannot be used."""


class Checkpoint:
    """The latest checkpoint in a directory, which the given trainer ("vit" or "dcgan") must have saved."""

    def __init__(self, directory: Path, trainer: str) -> None:
        path = max(directory.glob("step-*.ckpt"), default=None)
        if path is None:
            raise CheckpointError(
                f'"{directory}" is not a directory with a checkpoint of a built-in trainer\n'
                "hint: fetch one with `swath checkpoints get SWEEP/best --out DIR`, and pass DIR"
            )
        self.header, self.tensors = read(path)
        identity = self.header["identity"]
        if identity["trainer"] != trainer:
            raise CheckpointError(
                f'"{path}" is a checkpoint of {identity["trainer"]}, not of {trainer}\n'
                "hint: use classify.py for vit, and generate.py for dcgan"
            )
        self.params = {name: int(text) if text.isdecimal() else text for name, text in identity["params"].items()}
        unknown = ", ".join(sorted(self.params.keys() - KNOWN_PARAMS))
        if unknown:
            raise CheckpointError(f'"{path}" has unknown hyperparameters: {unknown}\n{UPDATE_HINT}')
        precision = self.params.get("precision", "float32")
        if precision != "float32":
            print(f"note: the trial computed in {precision}, so these float32 results differ slightly", file=sys.stderr)

    def load_vit(self) -> ViT:
        p = dict(self.params)
        p["encoder_layers"] = p["class_token_layer"]  # the trainer builds no later layers
        p["channels"] = len(self.tensors["embed.weight"]) // p["patch_size"] ** 2
        p["dropout"] = float(p["dropout"])
        model = ViT(p, fused=False, all_tokens=False)
        self._copy_into(model.swath_weights())
        model.eval()
        return model

    def load_generator(self) -> Generator:
        kind = self.params["generator"]
        if kind not in GENERATORS:
            raise CheckpointError(f'unknown generator "{kind}"\n{UPDATE_HINT}')
        model = GENERATORS[kind](self.params)
        self._copy_into(model.swath_weights())
        self._copy_into(model.swath_statistics())
        model.eval()
        return model

    def save_safetensors(self, model: torch.nn.Module, path: Path) -> None:
        """Saves the model's state_dict, with the hyperparameters, class names and normalization as metadata."""
        metadata = {key: json.dumps(value) for key, value in self.header.items() if key in ("identity", "dataset")}
        metadata["format"] = "pt"
        path.write_bytes(safetensors.torch.save(model.state_dict(), metadata))

    def _copy_into(self, targets: NamedTensors) -> None:
        for name, target, layout in targets:
            view = layout(target.detach())
            if name not in self.tensors or self.tensors[name].shape != view.shape:
                raise CheckpointError(f'the checkpoint has no "{name}" of shape {list(view.shape)}\n{UPDATE_HINT}')
            view.copy_(self.tensors[name])


def read(path: Path) -> tuple[dict[str, Any], dict[str, torch.Tensor]]:
    """Returns the header and the tensors of a checkpoint file."""
    data = path.read_bytes()
    if hashlib.sha256(data[:-CHECKSUM_BYTES]).digest() != data[-CHECKSUM_BYTES:]:
        raise CheckpointError(f'"{path}" is incomplete or damaged\nhint: fetch it again with `swath checkpoints get`')
    magic, version, length = PREFIX.unpack_from(data)
    if (magic, version) != (b"SWATHCKP", 1):
        raise CheckpointError(f'"{path}" has an unknown format\n{UPDATE_HINT}')
    header = json.loads(data[PREFIX.size : PREFIX.size + length])
    offset = PREFIX.size + length + header.get("report_bytes", 0)
    tensors = {}
    for entry in header["tensors"]:
        values = np.frombuffer(data, "<f4", math.prod(entry["shape"]), offset)
        tensors[entry["name"]] = torch.from_numpy(values.astype(np.float32)).view(entry["shape"])
        offset += values.nbytes
    return header, tensors
