"""Measures how many trials an hour one GPU runs when they share it. `bench/run.sh sharing` runs this program.

The table goes to the standard output, and progress to the standard error. The exit status is 1 if a cell has failed.

Every sweep repeats the same few learning rates with one seed, so that sweeps of any length must have the same winner.
"""

from __future__ import annotations

import csv
import importlib.util
import json
import math
import os
import shutil
import signal
import statistics
import sys
import tempfile
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from processes import STARTED, Failure, run, say
from settings import Settings
from table import AUTO, CHOICE, DEFAULT, FIXED, RAY, WINNER

PROJECT = Path(__file__).resolve().parent / "project"
MODELS = ("mlp", "resnet18", "vit", "resnet50")
LEARNING_RATES = (1e-4, 1e-3, 3e-4, 3e-3)
TRIALS_PER_GPU = (2, 4, 8, 16)
MODEL_SECONDS = 460
FULL_SWEEP_TRIALS = 40
QUERY_SECONDS = 10
SHARING_NOTE = "GPU sharing: "
# With PyTorch's start, a trial then takes at least about five seconds.
MIN_TRAINING_SECONDS = 2.5
# A smaller fraction is tried only if the last one ran this much faster than the one before.
MIN_GAIN = 1.1


@dataclass(frozen=True)
class Result:
    """A sweep whose trials have all finished."""

    trials: int
    seconds: float
    lr: float  # of the winner
    val_loss: float

    @property
    def rate(self) -> float:
        """Returns the trials per second."""
        return self.trials / self.seconds


class Comparison:
    """The sweeps of one model, which fill its row of the table."""

    def __init__(self, s: Settings, model: str, seconds: float) -> None:
        """Plans for this many seconds. A sweep that is slower than expected may take the time of later models."""
        self.s, self.model, self.seconds = s, model, seconds
        self.planned_end = time.monotonic() + seconds
        self.deadline = s.deadline(MODEL_SECONDS)
        self.device = "cpu" if s.is_small else "cuda"
        self.has_ray = importlib.util.find_spec("ray") is not None
        self.learning_rates = LEARNING_RATES if seconds > MODEL_SECONDS / 2 else LEARNING_RATES[:2]
        self.steps = 1
        self.results: list[Result] = []
        self.project = s.scratch / model
        self.project.mkdir()
        shutil.copy(os.environ.get("TRAIN_SCRIPT") or PROJECT / "train.py", self.project / "train.py")

    def seconds_left(self) -> float:
        """Returns the rest of the planned time."""
        return self.planned_end - time.monotonic()

    def measure(self) -> None:
        """Runs all variants. The others need the default's rate to choose their size."""
        table = self.s.table
        self.calibrate()
        default = self.run_swath(DEFAULT, len(self.learning_rates))
        self.put(DEFAULT, default)
        count, fixed = self.find_fraction(default)
        trials = self.full_sweep_trials(default, count, fixed)
        with table.attempt(self.model, AUTO):
            self.put(AUTO, self.run_swath(AUTO, trials, "auto"))
            lines = self.query(AUTO, "status").splitlines()
            choice = next((line for line in lines if SHARING_NOTE in line), None)
            if choice is None:
                raise Failure("the status has no line on sharing")
            table.put(self.model, CHOICE, choice.partition(SHARING_NOTE)[2])
        if self.has_ray:
            with table.attempt(self.model, RAY):
                self.measure_ray(trials, count, trials / fixed.rate)
        # In a short sweep, all trials start together, so no start overlaps with another trial's training.
        if count > 1 and fixed.trials < trials and trials / fixed.rate * 1.2 < self.seconds_left():
            with table.attempt(self.model, FIXED):
                self.put(FIXED, self.run_fraction(count, trials), count)
        with table.attempt(self.model, WINNER):
            self.compare_winners()

    def calibrate(self) -> None:
        """Chooses the steps of an epoch. This run also reads PyTorch's libraries into the disk cache."""
        command = [sys.executable, "train.py", "--model", self.model, "--device", self.device, "--steps", "2"]
        epochs = run(command, self.s.log(self.model, "calibration"), self.deadline, self.project).records()
        step_seconds = statistics.median(epoch["step_seconds"] for epoch in epochs)
        seconds = 0.2 if self.s.is_small else max(MIN_TRAINING_SECONDS, self.seconds / 100)
        self.steps = math.ceil(seconds / len(epochs) / step_seconds)
        say(f"{self.model}: {len(epochs)} epochs of {self.steps} steps, {1000 * step_seconds:.1f} ms for each step")

    def find_fraction(self, default: Result) -> tuple[int, Result]:
        """Returns the best number of trials on the GPU and its result, from one round of trials for each number."""
        count, best = 1, default
        end = time.monotonic() + self.seconds * 0.35
        remark = ""
        with self.s.table.attempt(self.model, FIXED):
            for candidate in TRIALS_PER_GPU[:1] if self.s.is_small else TRIALS_PER_GPU:
                if count > 1 and time.monotonic() + candidate / best.rate > end:
                    remark = ", no time for more"
                    break
                try:
                    result = self.run_fraction(candidate, candidate)
                except Failure:
                    if count == 1:
                        raise
                    remark = f", {candidate} failed"  # too many for the GPU's memory, which a search must expect
                    break
                gain = result.rate / best.rate
                if gain > 1:
                    count, best = candidate, result
                if gain < MIN_GAIN:
                    break
            self.put(FIXED, best, count, remark)
        return count, best

    def full_sweep_trials(self, default: Result, count: int, fixed: Result) -> int:
        """Returns how many trials auto can probably finish in its part of the time."""
        seconds = self.seconds_left() * (0.55 if self.has_ray else 0.85)
        # It runs one trial alone, and about one more for each step up to its number.
        ramp_seconds = (1 + math.log2(count)) / default.rate
        trials = max(seconds * default.rate, (seconds - ramp_seconds) * fixed.rate * 0.85)
        limit = 8 if self.s.is_small else FULL_SWEEP_TRIALS
        size = len(self.learning_rates)
        return max(size, int(min(trials, limit)) // size * size)

    def measure_ray(self, trials: int, count: int, expected_seconds: float) -> None:
        """Tries swath's best number with Ray Tune, and then its neighbors while there is time."""
        best_rate = 0.0
        for candidate in (count, count // 2, count * 2):
            if not 1 <= candidate <= (os.cpu_count() or 1):
                continue
            if best_rate and expected_seconds * 1.5 > self.seconds_left():
                return
            started = time.monotonic()
            command: list[str | Path] = [sys.executable, PROJECT / "ray_sweep.py"]
            command += [json.dumps(self.parameters(trials)), str(candidate)]
            log = self.s.log(self.model, RAY, str(candidate))
            result = Result(trials, **run(command, log, self.deadline, self.project).records()[-1])
            expected_seconds = time.monotonic() - started
            self.record(f"{RAY} with {candidate}", result)
            if result.rate > best_rate:
                best_rate = result.rate
                self.put(RAY, result, candidate)

    def parameters(self, trials: int) -> dict[str, list[object]]:
        """Returns the values of a grid with at least this many trials."""
        repeats = math.ceil(trials / len(self.learning_rates))
        fixed: dict[str, list[object]] = {"model": [self.model], "steps": [self.steps], "device": [self.device]}
        return {**fixed, "repeat": list(range(repeats)), "lr": list(self.learning_rates)}

    def run_fraction(self, count: int, trials: int) -> Result:
        """Runs a sweep with a fixed number of trials on the GPU."""
        return self.run_swath(f"{trials} trials with {count}", trials, 1000 // count / 1000, "--slots", str(count))

    def run_swath(self, name: str, trials: int, gpus: str | float | None = None, *options: str) -> Result:
        """Times `swath run` from the command to its end, in a new home, so that it reuses no trial."""
        parameters = self.parameters(trials)
        sweep: dict[str, object] = {
            "name": "sharing",
            "command": [sys.executable, "train.py", "${args}"],
            "method": "grid",
            "metric": {"name": "val_loss", "goal": "minimize"},
            "parameters": {key: {"values": values} for key, values in parameters.items()},
        }
        if gpus:
            sweep["resources"] = {"gpus": gpus}
        if os.environ.get("WARM"):
            sweep["warm"] = True
        (self.project / "sweep.yaml").write_text(json.dumps(sweep))
        command: list[str | Path] = ["swath", "run", "sweep.yaml", "--home", self.home(name), "--http", "off", *options]
        started = time.monotonic()
        try:
            run(command, self.s.log(self.model, name), self.deadline, self.project)
        except Failure:
            with suppress(Failure):
                self.query(name, "status")  # its log explains the failure
            raise
        seconds = time.monotonic() - started
        columns = "state,lr,val_loss,index,duration_s"
        lines = self.query(name, "results", "--format=csv", "--columns", columns).splitlines()
        rows = csv.DictReader(line for line in lines if line.count(",") == columns.count(","))
        finished = [row for row in rows if row["state"] == "finished"]
        trials = math.prod(map(len, parameters.values()))
        if len(finished) != trials:
            raise Failure(f"{len(finished)} of {trials} trials finished")
        result = Result(trials, seconds, float(finished[0]["lr"]), float(finished[0]["val_loss"]))
        self.record(name, result)
        return result

    def home(self, name: str) -> Path:
        """Returns the swath home directory of a sweep."""
        return self.s.scratch / self.s.log(self.model, name).stem

    def query(self, name: str, verb: str, *options: str) -> str:
        """Returns the output of a command about a sweep, even after the time limit, so that no result is lost."""
        command: list[str | Path] = ["swath", verb, "sharing", "--home", self.home(name), *options]
        return run(command, self.s.log(self.model, name, verb), time.monotonic() + QUERY_SECONDS).output()

    def record(self, name: str, result: Result) -> None:
        """Keeps a result for the comparison of winners, and prints it as progress."""
        self.results.append(result)
        winner = f"lr={result.lr:g} wins with {result.val_loss:.6g}"
        say(f"{self.model}, {name}: {result.trials} trials in {result.seconds:.1f} s; {winner}")

    def put(self, column: str, result: Result, count: int = 0, remark: str = "") -> None:
        """Fills a cell with the trials per hour, and their ratio to the default's."""
        text = f"{3600 * result.rate:.0f}/h, {result.rate / self.results[0].rate:.2f}x, {result.trials} trials"
        self.s.table.put(self.model, column, text + (f", {count} per GPU{remark}" if count else ""))

    def compare_winners(self) -> None:
        """Fills the cell that says whether all sweeps have the same winner."""
        winners = sorted({result.lr for result in self.results})
        if len(winners) > 1:
            raise Failure("lr=" + " or ".join(f"{lr:g}" for lr in winners))
        self.s.table.put(self.model, WINNER, f"yes, lr={winners[0]:g}")


def main() -> int:
    """Measures the selected models, and returns the exit status."""
    models = list(dict.fromkeys(os.environ.get("MODELS", "").replace(",", " ").split() or MODELS))
    if unknown := set(models) - set(MODELS):
        print(f"error: there is no model {min(unknown)}; the models are: {' '.join(MODELS)}", file=sys.stderr)
        return 2
    if not shutil.which("nvidia-smi"):
        print("error: the section sharing needs an NVIDIA GPU, and there is no nvidia-smi", file=sys.stderr)
        return 2
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as scratch:
        s = Settings(Path(scratch))
        s.end = STARTED + float(os.environ.get("TIME_LIMIT") or MODEL_SECONDS * len(models))
        os.environ.update(CUDA_VISIBLE_DEVICES=s.gpu, CUDA_DEVICE_ORDER="PCI_BUS_ID")
        # Without its bytecode, PyTorch would start more slowly than it does for its users.
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
        try:
            for index, model in enumerate(models):
                seconds = min(MODEL_SECONDS, (s.end - time.monotonic()) / (len(models) - index))
                say(f"--- {model}, in {seconds:.0f} s")
                with s.table.attempt(model, DEFAULT):
                    Comparison(s, model, seconds).measure()
        except KeyboardInterrupt:
            say("interrupted")
            s.table.has_failure = True
        print(s.table.markdown(), flush=True)
    return int(s.table.has_failure)


if __name__ == "__main__":
    sys.exit(main())
