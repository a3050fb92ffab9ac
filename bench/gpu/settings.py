"""What the parts of a measurement share. The header of bench/run.sh describes the variables."""

from __future__ import annotations

import os
import re
import sys
import time
from collections.abc import Mapping
from pathlib import Path

from processes import STARTED
from table import Table

ROOT = Path(__file__).resolve().parents[2]

Params = Mapping[str, object]

# With SMALL, the models are so small that the stand-in for CUDA's driver can interpret their steps.
SMALL_MODELS: dict[str, Params] = {
    "vit": {"image_size": 16, "embed_dim": 12, "encoder_layers": 1, "mlp_dim": 8, "batch_size": 2},
    "dcgan": {"image_size": 16, "latent_dim": 4, "discriminator_features": 2, "batch_size": 2},
}


def flags(flag: str, params: Params) -> list[str]:
    """Returns parameters as arguments of a command."""
    return [word for name, value in params.items() for word in (flag, f"{name}={value}")]


class Settings:
    """The variables of the environment, the directories, and the table."""

    def __init__(self, scratch: Path) -> None:
        """Reads the environment."""
        self.scratch = scratch
        self.table = Table()
        self.logs = Path(os.environ.get("LOGS") or scratch / "logs").resolve()
        self.logs.mkdir(parents=True, exist_ok=True)
        self.only = re.compile(os.environ.get("ONLY", ""))
        self.is_small = bool(os.environ.get("SMALL"))
        self.is_full_length = bool(os.environ.get("FULL_LENGTH"))
        # Stopping what still runs takes some of the rest of eight minutes.
        self.end = STARTED + float(os.environ.get("TIME_LIMIT") or (7200 if self.is_full_length else 460))
        self.gpu = os.environ.get("CUDA_VISIBLE_DEVICES", "").split(",")[0] or "0"

    def deadline(self, seconds: float) -> float:
        """Returns the deadline for something that starts now, and may take this long."""
        return min(time.monotonic() + seconds, self.end)

    def log(self, *names: str) -> Path:
        """Returns the path of a log."""
        return self.logs / ("-".join(re.findall(r"\w+", " ".join(names))) + ".log")

    def sized(self, model: str, params: Params) -> Params:
        """Returns the parameters of a model, with those of SMALL if it is set."""
        return {**SMALL_MODELS[model], **params} if self.is_small else params

    def torch_command(self, script: str, model: str, params: Params) -> list[str | Path]:
        """Returns the command for a program of bench/torch."""
        device = os.environ.get("TORCH_DEVICE") or "cuda"
        return [sys.executable, ROOT / "bench" / "torch" / script, model, "--device", device, *flags("--param", params)]
