"""Times a training step on a GPU, for bench/gpu. It answers each line of its input with a line of JSON.

    prepare MODE    builds the step; the result is the seconds that this took
    measure MODE    times the prepared step; the result is the median in milliseconds

The modes are:

    eager       PyTorch's defaults
    graph       fused Adam, channels last and cuDNN's fastest algorithms, with the whole step in one CUDA graph
    compiled    the same, with torch.compile for each network

As in `swath bench train`, a step ends when the host has its loss.
"""

from __future__ import annotations

import argparse
import functools
import gc
import json
import math
import os
import statistics
import sys
import time
import traceback
from collections.abc import Callable
from typing import Any

import common
import dcgan
import torch
import torch.nn.functional as F
import vit
from torch import Tensor, nn

WARMUP, STEPS = 5, 20

Step = Callable[[], Tensor]  # trains on a batch, and returns the loss


def optimizer_of(mode: str, device: torch.device) -> Callable[..., torch.optim.Adam]:
    """Returns the constructor of the mode's optimizer."""
    if mode == "eager":
        return functools.partial(torch.optim.Adam)
    return functools.partial(torch.optim.Adam, fused=True, capturable=device.type == "cuda")


def configure(network: nn.Module, p: dict[str, Any], mode: str) -> None:
    """Applies the precision and the mode to a network."""
    common.cast(network, p["precision"])
    if mode == "compiled":
        network.compile(dynamic=False)


def vit_step(p: dict[str, Any], mode: str, device: torch.device) -> Step:
    """Builds the step of the ViT."""
    with device:
        model = vit.build(p)
        images = torch.randn(p["batch_size"], p["channels"], p["image_size"], p["image_size"])
        labels = torch.randint(p["classes"], (p["batch_size"],))
    configure(model, p, mode)
    optimizer = optimizer_of(mode, device)(model.parameters(), lr=p["learning_rate"])

    def step() -> Tensor:
        optimizer.zero_grad(set_to_none=True)
        loss = F.cross_entropy(model(images), labels)
        loss.backward()
        optimizer.step()
        return loss.detach()

    return step


def dcgan_step(p: dict[str, Any], mode: str, device: torch.device) -> Step:
    """Builds the step of a GAN."""
    batch = p["batch_size"]
    layout = torch.contiguous_format if mode == "eager" else torch.channels_last
    with device:
        generator, discriminator = dcgan.build_initialised(p, layout)
        real = torch.randn(batch, 3, p["image_size"], p["image_size"]).to(memory_format=layout)
        training = dcgan.Training(p, generator, discriminator, optimizer_of(mode, device))
    configure(generator, p, mode)
    configure(discriminator, p, mode)
    noise_shapes = [(batch, 1, size, size) for _, size in generator.noise_layers()]

    def step() -> Tensor:
        noises = [torch.randn(shape, device=device) for shape in noise_shapes]
        loss_d, loss_g = training.step(real, torch.randn(batch, p["latent_dim"], device=device), noises)
        return loss_d + loss_g

    return step


class Graph:
    """A step as one CUDA graph."""

    def __init__(self, step: Step) -> None:
        """Warms the step up, which also compiles it, and records it."""
        self.step = step  # keeps the tensors alive that the graph uses
        stream = torch.cuda.Stream()
        torch.cuda.synchronize()
        with torch.cuda.stream(stream):
            for _ in range(3):
                step()
        torch.cuda.synchronize()
        self.graph = torch.cuda.CUDAGraph()
        with torch.cuda.graph(self.graph, stream=stream):
            self.loss = step()

    def __call__(self) -> Tensor:
        """Replays the step."""
        self.graph.replay()
        return self.loss


def prepare(model: str, p: dict[str, Any], mode: str, device: torch.device) -> Step:
    """Returns a step that has run once."""
    torch.backends.cudnn.benchmark = mode != "eager"
    step = (vit_step if model == "vit" else dcgan_step)(p, mode, device)
    if mode != "eager" and device.type == "cuda":
        step = Graph(step)
    step().item()
    return step


def median_milliseconds(step: Step) -> float:
    """Times a step."""
    times = []
    for _ in range(WARMUP + STEPS):
        started = time.perf_counter()
        loss = step().item()
        times.append(time.perf_counter() - started)
        if not math.isfinite(loss):
            raise ArithmeticError(f"the loss is {loss}")
    return 1e3 * statistics.median(times[WARMUP:])


def main() -> None:
    """Answers requests until the input ends."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("model", choices=["vit", "dcgan"])
    parser.add_argument("--device", type=torch.device, default="cuda")
    parser.add_argument("--param", action="append", default=[], metavar="NAME=VALUE")
    args = parser.parse_args()
    p = common.parameters((vit if args.model == "vit" else dcgan).DEFAULTS, args.param)
    # Many of these programs compile side by side.
    os.environ.setdefault("TORCHINDUCTOR_COMPILE_THREADS", "3")
    torch.set_num_threads(1)
    torch.manual_seed(0)
    steps: dict[str, Step] = {}
    for line in sys.stdin:
        request, mode = line.split()
        answer: dict[str, object] = {"request": line.strip(), "torch": torch.__version__}
        try:
            started = time.perf_counter()
            if request == "prepare":
                steps = {mode: prepare(args.model, p, mode, args.device)}
                answer["result"] = time.perf_counter() - started
            else:
                answer["result"] = median_milliseconds(steps.pop(mode))
        except Exception as error:
            traceback.print_exc()
            answer["error"] = repr(error)
        # The programs share the GPU's memory.
        gc.collect()
        torch.cuda.empty_cache()
        print("\n" + json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
