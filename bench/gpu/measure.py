"""Checks and measures the built-in trainers on an NVIDIA GPU, beside PyTorch. `bench/run.sh gpu` runs this program.

The table goes to the standard output, and progress to the standard error. The exit status is 1 if a cell has failed.
"""

import os
import shutil
import signal
import sys
import tempfile
from pathlib import Path

import checks
import steps
from processes import say
from settings import Settings
from table import SWATH

import sweeps

# The compilations of PyTorch come last, so that they get the time that is left.
PARTS = {
    "doctor": checks.doctor,
    "tests": checks.tests,
    "steps": steps.swath_steps,
    "sweeps": sweeps.swath_sweeps,
    "torch-sweeps": sweeps.torch_sweeps,
    "torch-steps": steps.torch_steps,
}


def main() -> int:
    """Runs the selected parts, and returns the exit status."""
    names = os.environ.get("PARTS", "").replace(",", " ").split() or list(PARTS)
    if unknown := set(names) - set(PARTS):
        print(f"error: there is no part {min(unknown)}; the parts are: {' '.join(PARTS)}", file=sys.stderr)
        return 2
    if not shutil.which("nvidia-smi"):
        print("error: the section gpu needs an NVIDIA GPU, and there is no nvidia-smi", file=sys.stderr)
        return 2
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as scratch:
        s = Settings(Path(scratch))
        # All programs use the one GPU that nvidia-smi samples.
        os.environ.update(CUDA_VISIBLE_DEVICES=s.gpu, CUDA_DEVICE_ORDER="PCI_BUS_ID")
        # Without its bytecode, PyTorch would start more slowly than it does for its users.
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
        try:
            for name in names:
                say(f"--- {name}")
                with s.table.attempt(name, SWATH):
                    PARTS[name](s)
        except KeyboardInterrupt:
            say("interrupted")
            s.table.has_failure = True
        if not s.table.rows:
            say("nothing was measured")
            return 1
        print(s.table.markdown(), flush=True)
    return int(s.table.has_failure)


if __name__ == "__main__":
    sys.exit(main())
