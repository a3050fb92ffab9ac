"""The generators of the trainer dcgan. `p` holds the trainer's hyperparameters."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from . import layout

SMALLEST = 4  # size of the smallest feature maps
LEAK = 0.2  # slope of the leaky ReLUs


def features(p: dict[str, Any], network: str, size: int) -> int:
    """Feature maps of a network ("generator", "discriminator") at an image size."""
    return int(p[network + "_features"] * p["image_size"]) // 2 // size


def sizes(p: dict[str, Any]) -> Iterator[int]:
    """The sizes of images from the smallest feature maps to the image."""
    size = SMALLEST
    while size <= p["image_size"]:
        yield size
        size *= 2


def mapping_size(p: dict[str, Any]) -> tuple[int, int]:
    """Depth and width of the mapping network. 0 selects the generator's default."""
    depth, width = (4, 100) if p["generator"] == "adain" else (8, 512)
    return p["mapping_depth"] or depth, p["mapping_width"] or width


def upsampling_names(doublings: int) -> list[str]:
    """swath's names of the transposed convolutions, except the last."""
    return ["generator.project"] + [f"generator.{8 << i}" for i in range(doublings)]


class Generator(nn.Module):
    """Turns latents z of (batch, latent_dim) into images of (batch, 3, size, size), with values in [-1, 1].

    The argument noises has a tensor of (batch or 1, 1, size, size) for each noise layer. The default is random.
    """

    def swath_weights(self) -> layout.NamedTensors:
        raise NotImplementedError

    def swath_statistics(self) -> layout.NamedTensors:
        """The running statistics of the batch norms."""
        yield from ()

    def noise_layers(self) -> list[tuple[str, int]]:
        """swath's name and the image size of each layer that adds noise."""
        return []


class DCGANGenerator(Generator):
    """Radford, Metz and Chintala 2016: transposed convolutions, batch norm, ReLU; tanh at the end."""

    def __init__(self, p: dict[str, Any]) -> None:
        super().__init__()
        *inner, _ = sizes(p)
        maps = [features(p, "generator", s) for s in inner]
        self.project = nn.ConvTranspose2d(p["latent_dim"], maps[0], SMALLEST, bias=False)
        self.enlarge = nn.ModuleList(nn.ConvTranspose2d(a, b, 4, 2, 1, bias=False) for a, b in zip(maps, maps[1:]))
        self.norms = nn.ModuleList(nn.BatchNorm2d(m) for m in maps)
        self.image = nn.ConvTranspose2d(maps[-1], 3, 4, 2, 1, bias=False)
        self.names = upsampling_names(len(self.enlarge))

    def forward(self, z: Tensor, noises: list[Tensor] | None = None) -> Tensor:
        x = z[:, :, None, None]
        for layer, norm in zip([self.project, *self.enlarge], self.norms):
            x = F.relu(norm(layer(x)), inplace=True)
        return torch.tanh(self.image(x))

    def swath_weights(self) -> layout.NamedTensors:
        for name, layer, norm in zip(self.names, [self.project, *self.enlarge], self.norms):
            yield name + ".weight", layer.weight, layout.kernel
            yield from layout.norm(name + ".norm", norm)
        yield "generator.image.weight", self.image.weight, layout.kernel

    def swath_statistics(self) -> layout.NamedTensors:
        for name, norm in zip(self.names, self.norms):
            yield from layout.statistics(name + ".norm", norm)


class AdaINGenerator(Generator):
    """The DCGAN's generator with a mapping network, a standardized w, and noise and AdaIN in place of batch norm."""

    def __init__(self, p: dict[str, Any]) -> None:
        super().__init__()
        depth, width = mapping_size(p)
        maps = [features(p, "generator", s) for s in sizes(p)][:-1]
        self.mapping = nn.ModuleList(
            nn.Linear(width if i else p["latent_dim"], width, bias=i < depth - 1) for i in range(depth)
        )
        self.standardize = nn.BatchNorm1d(width, affine=False)
        self.project = nn.ConvTranspose2d(width, maps[0], SMALLEST, bias=False)
        self.enlarge = nn.ModuleList(nn.ConvTranspose2d(a, b, 4, 2, 1, bias=False) for a, b in zip(maps, maps[1:]))
        self.strengths = nn.ParameterList(torch.zeros(m) for m in maps)
        self.styles = nn.ModuleList(nn.Linear(width, 2 * m) for m in maps)
        self.image = nn.ConvTranspose2d(maps[-1], 3, 4, 2, 1, bias=False)
        self.names = upsampling_names(len(self.enlarge))

    def forward(self, z: Tensor, noises: list[Tensor] | None = None) -> Tensor:
        *hidden, last = self.mapping
        for layer in hidden:
            z = F.leaky_relu(layer(z), LEAK)
        w = self.standardize(last(z))
        x = w[:, :, None, None]
        for i, layer in enumerate([self.project, *self.enlarge]):
            x = layer(x)
            noise = noises[i] if noises else torch.randn_like(x[:, :1])
            x = F.instance_norm(x + self.strengths[i][:, None, None] * noise)
            scale, shift = self.styles[i](w)[:, :, None, None].chunk(2, 1)
            x = F.relu((1 + scale) * x + shift, inplace=True)
        return torch.tanh(self.image(x))

    def swath_weights(self) -> layout.NamedTensors:
        mapping = [(f"generator.mapping.{i}", layer) for i, layer in enumerate(self.mapping, 1)]
        styles = [(name + ".style", layer) for name, layer in zip(self.names, self.styles)]
        for name, layer in mapping + styles:
            yield name + ".weight", layer.weight, lambda t: t.t()[None, None]  # a 1x1 convolution in swath
            if layer.bias is not None:
                yield name + ".bias", layer.bias, layout.same
        for name, layer, strength in zip(self.names, [self.project, *self.enlarge], self.strengths):
            yield name + ".weight", layer.weight, layout.kernel
            yield name + ".noise.strength", strength, layout.same
        yield "generator.image.weight", self.image.weight, layout.kernel

    def swath_statistics(self) -> layout.NamedTensors:
        return layout.statistics("generator.w.norm", self.standardize)

    def noise_layers(self) -> list[tuple[str, int]]:
        return [(name + ".noise", SMALLEST << i) for i, name in enumerate(self.names)]


class StyleLayer(nn.Module):
    """The end of a layer of StyleGAN's synthesis network: noise, leaky ReLU, AdaIN (figure 1b)."""

    def __init__(self, p: dict[str, Any], maps: int) -> None:
        super().__init__()
        self.strength = nn.Parameter(torch.zeros(maps))
        self.bias = nn.Parameter(torch.zeros(maps))
        self.style = nn.Linear(mapping_size(p)[1], 2 * maps)

    def forward(self, x: Tensor, w: Tensor, noise: Tensor | None) -> Tensor:
        if noise is None:
            noise = torch.randn(x.shape[0], 1, *x.shape[2:], dtype=x.dtype, device=x.device)
        x = x + self.strength[:, None, None] * noise + self.bias[:, None, None]
        x = F.instance_norm(F.leaky_relu(x, LEAK, inplace=True), eps=1e-8)
        scale, shift = self.style(w)[:, :, None, None].chunk(2, 1)
        return (1 + scale) * x + shift


class StyleGenerator(Generator):
    """Karras, Laine and Aila 2019, figure 1b, without growing; with a tanh at the end."""

    def __init__(self, p: dict[str, Any]) -> None:
        super().__init__()
        (depth, width), all_sizes = mapping_size(p), list(sizes(p))
        maps = [features(p, "generator", s) for s in all_sizes]
        self.mapping = nn.ModuleList(nn.Linear(p["latent_dim"] if i == 0 else width, width) for i in range(depth))
        self.constant = nn.Parameter(torch.randn(1, maps[0], SMALLEST, SMALLEST))
        self.convolutions, self.layers = nn.ModuleList(), nn.ModuleList([StyleLayer(p, maps[0])])
        for i, out in enumerate(maps):
            for into in [maps[max(i - 1, 0)], out] if i > 0 else [out]:
                self.convolutions.append(nn.Conv2d(into, out, 3, padding=1, bias=False))
                self.layers.append(StyleLayer(p, out))
        self.image = nn.Conv2d(maps[-1], 3, 1)
        self.names = ["generator.4.input", "generator.4.conv"]
        self.names += [f"generator.{size}.conv{i}" for size in all_sizes[1:] for i in (1, 2)]

    def forward(self, z: Tensor, noises: list[Tensor] | None = None) -> Tensor:
        remaining = iter(noises or [])
        w = z * torch.rsqrt(z.square().mean(1, keepdim=True) + 1e-8)
        for layer in self.mapping:
            w = F.leaky_relu(layer(w), LEAK, inplace=True)
        x = self.constant.expand(len(z), -1, -1, -1)
        x = self.layers[0](x, w, next(remaining, None))
        for i, (convolution, layer) in enumerate(zip(self.convolutions, self.layers[1:])):
            if i % 2 == 1:  # the first of a size's two
                x = F.interpolate(x, scale_factor=2, mode="bilinear", align_corners=False)
            x = layer(convolution(x), w, next(remaining, None))
        return torch.tanh(self.image(x))

    def swath_weights(self) -> layout.NamedTensors:
        for i, layer in enumerate(self.mapping, 1):
            yield from layout.linear(f"generator.mapping.{i}", layer)
        yield "generator.4.constant", self.constant, lambda t: layout.channels_last(t)[0]
        for name, layer in zip(self.names, self.layers):
            yield name + ".noise.strength", layer.strength, layout.same
            yield name + ".noise.bias", layer.bias, layout.same
            yield from layout.linear(name + ".style", layer.style)
        for name, convolution in zip(self.names[1:], self.convolutions):
            yield name + ".weight", convolution.weight, layout.kernel
        yield "generator.image.weight", self.image.weight, layout.kernel
        yield "generator.image.bias", self.image.bias, layout.same

    def noise_layers(self) -> list[tuple[str, int]]:
        return [(name + ".noise", SMALLEST << i // 2) for i, name in enumerate(self.names)]


GENERATORS: dict[str, type[Generator]] = {"dcgan": DCGANGenerator, "adain": AdaINGenerator, "style": StyleGenerator}
