"""How PyTorch's tensors correspond to those of a swath checkpoint."""

from collections.abc import Callable, Iterator

import torch
from torch import Tensor, nn

# Each item has swath's name, PyTorch's tensor, and a function that returns a view of that tensor in swath's layout.
NamedTensors = Iterator[tuple[str, Tensor, Callable[[Tensor], Tensor]]]


def same(t: Tensor) -> Tensor:
    return t


def kernel(t: Tensor) -> Tensor:
    """swath's convolution kernels have the rows and columns first."""
    return t.permute(2, 3, 1, 0)


def channels_last(t: Tensor) -> Tensor:
    return t.permute(0, 2, 3, 1)


def linear(name: str, layer: nn.Module) -> NamedTensors:
    """swath's matrices have a row for each input, and PyTorch's a row for each output."""
    yield name + ".weight", layer.get_parameter("weight"), torch.t
    yield name + ".bias", layer.get_parameter("bias"), same


def norm(name: str, layer: nn.Module) -> NamedTensors:
    yield name + ".gamma", layer.get_parameter("weight"), same
    yield name + ".beta", layer.get_parameter("bias"), same


def statistics(name: str, batch_norm: nn.Module) -> NamedTensors:
    yield name + ".mean", batch_norm.get_buffer("running_mean"), same
    yield name + ".variance", batch_norm.get_buffer("running_var"), same
