"""The parts that time two sweeps of the library, from the command to its end."""

from __future__ import annotations

import csv
import statistics
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import images
from processes import Failure, Process, run
from settings import Params, Settings, flags
from steps import TORCH_START_SECONDS, TorchStep
from table import SWATH, TORCH

SHORT_SWEEP_SECONDS = 150
QUERY_SECONDS = 10


@dataclass(frozen=True)
class Sweep:
    """What PyTorch needs to repeat a sweep of the library. Its other parameters are the trainer's defaults."""

    name: str
    model: str
    varied: tuple[str, ...]  # all of these parameters take the trial's value
    values: tuple[int, ...]
    metric: str
    full_epochs: int
    short_epochs: int
    small_data: Params
    write_data: Callable[[Path], None]

    def params(self, s: Settings) -> Params:
        """Returns the parameters that differ from the library's."""
        if s.is_small:
            return s.sized(self.model, {"epochs": 1, **self.small_data})
        return {"epochs": self.full_epochs if s.is_full_length else self.short_epochs}

    def row(self, s: Settings) -> str:
        """Returns the row of the whole sweep."""
        return f"@{self.name}, epochs={self.params(s)['epochs']}"

    def trial_row(self, value: object) -> str:
        """Returns the row of a trial."""
        return f"trial with {self.varied[0]}={value}"

    def data(self, s: Settings) -> Path:
        """Returns the data directory, and fills it at the first call."""
        directory = s.scratch / f"data-{self.name}"
        if not directory.exists():
            self.write_data(directory)
        return directory


SWEEPS = (
    Sweep(
        name="vit-patch-size",
        model="vit",
        varied=("patch_size",),
        values=(2, 4, 8, 16),
        metric="val_accuracy",
        full_epochs=10,
        short_epochs=1,
        small_data={"train_images": 20, "val_fraction": 0.5, "test_images": 10},
        write_data=images.write_cifar10,
    ),
    Sweep(
        name="dcgan-feature-maps",
        model="dcgan",
        varied=("generator_features", "discriminator_features"),
        values=(32, 64, 128),
        metric="swd",
        full_epochs=80,
        short_epochs=8,
        small_data={"train_images": 2, "swd_images": 2},
        write_data=images.write_dogs,
    ),
)


def selected(s: Settings) -> list[Sweep]:
    """Returns the sweeps that ONLY selects."""
    return [sweep for sweep in SWEEPS if s.only.search(sweep.row(s))]


@contextmanager
def timed(s: Settings, row: str, column: str) -> Iterator[float]:
    """Yields the deadline of a sweep. If its block succeeds, the cell gets the seconds and the GPU's busy share."""
    deadline = s.end if s.is_full_length else s.deadline(SHORT_SWEEP_SECONDS)
    query = ["nvidia-smi", "--query-gpu=utilization.gpu", "--format=csv,noheader,nounits", "-i", s.gpu, "-lms", "100"]
    with Process(query, s.log(row, column, "busy"), deadline) as sampler:
        started = time.monotonic()
        yield deadline
        seconds = time.monotonic() - started
    samples = [int(line) for line in sampler.output().splitlines() if line.strip().isdigit()]
    busy = f"{statistics.mean(samples):.0f}%" if samples else "unknown"
    s.table.put(row, column, f"{seconds:.1f} s, {busy} busy")


def swath_sweeps(s: Settings) -> None:
    """Runs each sweep with `swath run`, in a new home."""
    for sweep in selected(s):
        row = sweep.row(s)
        with tempfile.TemporaryDirectory(dir=s.scratch) as directory:
            project = Path(directory)
            with s.table.attempt(row, SWATH):
                command: list[str | Path] = ["swath", "run", f"@{sweep.name}", "--home", "home", "--http", "off"]
                command += ["--data", sweep.data(s), *flags("--set", {**sweep.params(s), "device": "gpu"})]
                with timed(s, row, SWATH) as deadline:
                    run(command, s.log(row, SWATH), deadline, project)
            if (project / "home").exists():
                with s.table.attempt(row, SWATH):
                    record_trials(s, sweep, project)


def record_trials(s: Settings, sweep: Sweep, project: Path) -> None:
    """Puts the duration of each trial into the table, and keeps its log. This also explains a failed sweep."""
    columns = f"index,state,duration_s,{sweep.varied[0]},{sweep.metric}"
    query = ["swath", "results", sweep.name, "--home", "home", "--format=csv", "--sort=index", "--columns", columns]
    lines = run(query, s.log(sweep.name, "results"), s.deadline(QUERY_SECONDS), project).output().splitlines()
    trials = list(csv.DictReader(line for line in lines if line.count(",") == columns.count(",")))
    for trial in trials:
        row = sweep.trial_row(trial[sweep.varied[0]])
        with suppress(Failure):
            query = ["swath", "logs", f"{sweep.name}/{trial['index']}", "--home", "home"]
            run(query, s.log(row, SWATH), s.deadline(QUERY_SECONDS), project)
        with s.table.attempt(row, SWATH):
            if trial["state"] != "finished":
                raise Failure(trial["state"])
            s.table.put(row, SWATH, f"{float(trial['duration_s']):.1f} s", f"({sweep.metric} {trial[sweep.metric]})")
    if len(trials) != len(sweep.values):
        raise Failure(f"{len(trials)} of {len(sweep.values)} trials")


def torch_sweeps(s: Settings) -> None:
    """Runs each sweep in PyTorch: one process for each trial, one after another."""
    if selected(s):
        # The first start reads gigabytes of libraries from the disk, which a researcher's machine has in its cache.
        with suppress(Failure), TorchStep(s, "first start", TORCH, "dcgan", s.sized("dcgan", {})) as program:
            program.ask("prepare eager", s.deadline(TORCH_START_SECONDS))
    for sweep in selected(s):
        with s.table.attempt(sweep.row(s), TORCH), tempfile.TemporaryDirectory(dir=s.scratch) as directory:
            data = sweep.data(s)
            with timed(s, sweep.row(s), TORCH) as deadline:
                for value in sweep.values:
                    row, started = sweep.trial_row(value), time.monotonic()
                    params = {**dict.fromkeys(sweep.varied, value), **sweep.params(s)}
                    command = s.torch_command("gpu_trial.py", sweep.model, params)
                    command += ["--data", data, "--out", Path(directory, str(value))]
                    metric = run(command, s.log(row, TORCH), deadline).records()[-1][sweep.metric]
                    s.table.put(row, TORCH, f"{time.monotonic() - started:.1f} s", f"({sweep.metric} {metric:.4g})")
