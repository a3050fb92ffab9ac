"""The metrics swd and diversity of the trainer dcgan, computed on the device of the images.

The method and the amount of work are those of trainer/dcgan. The random places and directions are not.
"""

from __future__ import annotations

import torch
import torch.nn.functional as F
from torch import Tensor

PATCH_SIZE, PATCHES, DIRECTIONS = 7, 64, 128
SMALLEST_LEVEL = THUMBNAIL_SIZE = 16


def blur(images: Tensor, stride: int) -> Tensor:
    """Applies the binomial filter to each channel."""
    taps = torch.tensor([1.0, 4, 6, 4, 1], device=images.device) / 16
    kernel = torch.outer(taps, taps).repeat(3, 1, 1, 1)
    return F.conv2d(F.pad(images, (2, 2, 2, 2), mode="reflect"), kernel, stride=stride, groups=3)


def laplacian_pyramid(images: Tensor) -> list[Tensor]:
    """Returns the levels, largest first."""
    levels = []
    while images.shape[-1] // 2 >= SMALLEST_LEVEL:
        smaller = blur(images, stride=2)
        spread = torch.zeros_like(images)
        spread[:, :, ::2, ::2] = 4 * smaller
        levels.append(images - blur(spread, stride=1))
        images = smaller
    return [*levels, images]


def sorted_projections(images: Tensor) -> Tensor:
    """Projects random patches of each level onto random directions, which are the same in every call."""
    count, device = len(images), images.device
    random = torch.Generator(device).manual_seed(0)
    directions = F.normalize(torch.randn(DIRECTIONS, 3 * PATCH_SIZE**2, generator=random, device=device))
    image_index = torch.arange(count, device=device)[:, None]
    projections = []
    for level in laplacian_pyramid(images):
        y, x = torch.randint(level.shape[-1] - PATCH_SIZE + 1, (2, count, PATCHES), generator=random, device=device)
        windows = level.permute(0, 2, 3, 1).unfold(1, PATCH_SIZE, 1).unfold(2, PATCH_SIZE, 1)
        patches = windows[image_index, y, x].reshape(count * PATCHES, 3, -1)
        deviation, mean = torch.std_mean(patches, (0, 2), keepdim=True)
        descriptors = ((patches - mean) / deviation.clamp_min(1e-6)).flatten(1)
        projections.append((directions @ descriptors.T).sort().values)
    return torch.stack(projections)


def mean_neighbor_distance(images: Tensor) -> Tensor:
    """Returns the mean distance from each normalized thumbnail to the nearest other one."""
    thumbnails = F.adaptive_avg_pool2d(images.mean(1), THUMBNAIL_SIZE).flatten(1)
    thumbnails = F.normalize(thumbnails - thumbnails.mean(1, keepdim=True))
    return torch.cdist(thumbnails, thumbnails).fill_diagonal_(float("inf")).amin(1).mean()


class QualityMeter:
    """Compares generated images with held-out ones."""

    def __init__(self, held_out: Tensor) -> None:
        """Prepares the held-out images."""
        self.projections = sorted_projections(held_out)
        self.neighbor_distance = mean_neighbor_distance(held_out)

    def measure(self, images: Tensor) -> dict[str, float]:
        """Returns the metrics of as many generated images as there are held-out ones."""
        return {
            "swd": 1000 * (sorted_projections(images) - self.projections).abs().mean().item(),
            "diversity": (mean_neighbor_distance(images) / self.neighbor_distance).item(),
        }
