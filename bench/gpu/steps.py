"""The parts that time one training step of each shape in the library."""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from contextlib import ExitStack

from processes import POLL_SECONDS, Failure, Process, Timeout, run, say
from settings import Params, Settings, flags
from table import BASELINE, BF16, SWATH, TF32, TORCH, TORCH_BEST, TORCH_BF16

STEP_SECONDS = 25  # for one shape in one precision or mode
SWATH_SECONDS = 120  # for all of swath's steps
TORCH_START_SECONDS = 90
COMPILE_SECONDS = 180
COMPILED_STEPS_SECONDS = 20  # remain after the compilations, to measure all their steps


def shapes(s: Settings) -> Iterator[tuple[str, str, Params]]:
    """Yields the row, the model and the parameters of each selected shape."""
    rows: dict[str, tuple[str, Params]] = {}
    for size in (2, 4, 8, 16):
        rows[f"step of vit, patch {size}"] = "vit", {"patch_size": size}
    for maps in (32, 64, 128):
        rows[f"step of dcgan, {maps} maps"] = "dcgan", {"generator_features": maps, "discriminator_features": maps}
    for generator in ("adain", "style"):
        rows[f"step of dcgan, {generator}"] = "dcgan", {"generator": generator}
    for row, (model, params) in rows.items():
        if s.only.search(row):
            yield row, model, s.sized(model, params)


def swath_steps(s: Settings) -> None:
    """Runs `swath bench train` for each shape and precision."""
    variants = {SWATH: ("swath", "float32"), TF32: ("swath", "tf32"), BF16: ("swath", "bf16")}
    if baseline := os.environ.get("BASELINE"):
        variants[BASELINE] = baseline, "float32"
    end = s.deadline(SWATH_SECONDS)
    for column, (program, precision) in variants.items():
        for row, model, params in shapes(s):
            with s.table.attempt(row, column):
                command = [program, "bench", "train", "--device", "gpu", "--json", "--model", model]
                command += ["--steps", "1" if s.is_small else "20"]
                command += flags("--param", {**params, "precision": precision})
                result = run(command, s.log(row, column), min(s.deadline(STEP_SECONDS), end)).records()[-1]
                details = f"({result['gflops'] / 1e3:.1f} TFLOPS)"
                s.table.put(row, column, f"{result['step_ms']:.2f} ms", details)


class TorchStep(Process):
    """A running bench/torch/gpu_step.py, which holds one shape in one precision."""

    def __init__(self, s: Settings, row: str, column: str, model: str, params: Params) -> None:
        """Starts the program. The column selects the precision."""
        command = s.torch_command("gpu_step.py", model, params)
        if column == TORCH_BF16:
            # If there are too few cores for all compilations, those in the default precision come first.
            command = ["nice", *command, "--param", "precision=bf16"]
        super().__init__(command, s.log(row, column), s.end)
        self.row, self.column = row, column
        self.requests = 0

    def request(self, line: str) -> None:
        """Sends a request without waiting. If the program has ended, answer() fails."""
        assert self.child.stdin
        self.requests += 1
        try:
            self.child.stdin.write(f"{line}\n".encode())
        except BrokenPipeError:
            say(f"{self.row}, {self.column}: the program has ended")

    def answer(self, deadline: float) -> float:
        """Waits for the result of the last request. A late program is ended, so that it disturbs no measurement."""
        while len(answers := self.records()) < self.requests:
            if self.child.poll() is not None:
                self.show_end()
                raise Failure(f"exit status {self.child.returncode}")
            if time.monotonic() >= deadline:
                self.stop()
                raise Timeout("time limit")
            time.sleep(POLL_SECONDS)
        if "error" in answers[-1]:
            say(answers[-1]["error"][:400])
            raise Failure("exception")
        return float(answers[-1]["result"])

    def ask(self, line: str, deadline: float) -> float:
        """Sends a request, and waits for its result."""
        self.request(line)
        return self.answer(deadline)


def torch_steps(s: Settings) -> None:
    """Times PyTorch's steps. The programs start and compile side by side, and measure one at a time."""
    with ExitStack() as stack:
        programs = []
        for column in (TORCH_BEST, TORCH_BF16):
            for row, model, params in shapes(s):
                with s.table.attempt(row, column):
                    program = TorchStep(s, row, column, model, params)
                    stack.enter_context(program)
                    program.request("prepare eager")
                    programs.append(program)
        deadline = s.deadline(TORCH_START_SECONDS)
        ready = []
        for program in programs:
            with s.table.attempt(program.row, program.column):
                program.answer(deadline)
                ready.append(program)
        measure_compiled(s, measure_uncompiled(s, ready))


def measure_uncompiled(s: Settings, programs: list[TorchStep]) -> dict[TorchStep, float]:
    """Measures the eager steps and the graphs, and returns the milliseconds of the graphs.

    A graph is also prepared while the GPU is idle, because cuDNN then times its algorithms. The compiled step reuses
    that choice.
    """
    graphs = {}
    for program in programs:
        row = program.row
        if program.column == TORCH_BEST:
            with s.table.attempt(row, TORCH):
                s.table.put(row, TORCH, f"{program.ask('measure eager', s.deadline(STEP_SECONDS)):.2f} ms")
        with s.table.attempt(row, program.column):
            program.ask("prepare graph", s.deadline(STEP_SECONDS))
            graphs[program] = program.ask("measure graph", s.deadline(STEP_SECONDS))
            s.table.put(row, program.column, f"{graphs[program]:.2f} ms, not compiled")
    return graphs


def measure_compiled(s: Settings, graphs: dict[TorchStep, float]) -> None:
    """Replaces the time of each graph with that of the compiled step, if that is ready in time and faster."""
    deadline = min(s.deadline(COMPILE_SECONDS), s.end - COMPILED_STEPS_SECONDS)
    say(f"PyTorch compiles for at most {max(deadline - time.monotonic(), 0):.0f} s")
    for program in graphs:
        program.request("prepare compiled")
    compile_seconds = {}
    for program in graphs:
        with s.table.attempt(program.row, program.column):
            try:
                compile_seconds[program] = program.answer(deadline)
            except Timeout:
                s.table.put(program.row, program.column, f"{graphs[program]:.2f} ms, not compiled in time")
    for program, seconds in compile_seconds.items():
        with s.table.attempt(program.row, program.column):
            compiled = program.ask("measure compiled", s.deadline(STEP_SECONDS))
            details = f"(compiled: {compiled:.2f} ms, after {seconds:.0f} s)"
            s.table.put(program.row, program.column, f"{min(compiled, graphs[program]):.2f} ms", details)
