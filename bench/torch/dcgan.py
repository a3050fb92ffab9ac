"""A training step of the GANs of swath's trainer dcgan, in PyTorch.

The generator of the DCGAN paper, the same with AdaIN, or the style-based one, the discriminator of the DCGAN
paper, and a step that updates both: the same layers and parameters with the same
defaults as the trainer. parity_dcgan.py proves that they are the same.
"""

import torch
import torch.nn.functional as F
from torch import nn

import common
from models.generators import GENERATORS, LEAK, SMALLEST, features, mapping_size, sizes

# Parameters of the trainer that change the work of a step.
DEFAULTS = {
    "image_size": 64, "generator": "dcgan", "latent_dim": 100, "generator_features": 64, "discriminator_features": 64,
    "mapping_depth": 0, "mapping_width": 0, "learning_rate": 2e-4, "beta1": 0.5, "batch_size": 128,
}

STYLE_RATE = 5  # the style generator's base rate as a multiple of the learning rate
MAPPING_RATE = 0.01  # the mapping network's share of the base rate


class Discriminator(nn.Module):
    """Radford, Metz and Chintala 2016: convolutions, batch norm but on the first, leaky ReLU; one logit."""

    def __init__(self, p):
        super().__init__()
        maps = [3] + [features(p, "discriminator", s) for s in reversed(list(sizes(p))[:-1])]
        self.halve = nn.ModuleList(nn.Conv2d(a, b, 4, 2, 1, bias=False) for a, b in zip(maps, maps[1:]))
        self.norms = nn.ModuleList(nn.BatchNorm2d(m) for m in maps[2:])
        self.verdict = nn.Conv2d(maps[-1], 1, SMALLEST, bias=False)

    def forward(self, x):
        x = F.leaky_relu(self.halve[0](x), LEAK, inplace=True)
        for layer, norm in zip(self.halve[1:], self.norms):
            x = F.leaky_relu(norm(layer(x)), LEAK, inplace=True)
        return self.verdict(x).flatten()


def build(p):
    """The two networks."""
    return GENERATORS[p["generator"]](p), Discriminator(p)


def rate_factor(p: dict, name: str, weight: torch.Tensor) -> float:
    """The learning rate of a generator's parameter as a multiple of learning_rate; equalized for the style generator."""
    factor = MAPPING_RATE if name.startswith("mapping.") else 1.0
    if p["generator"] != "style":
        return factor
    factor *= STYLE_RATE
    if name.endswith(".weight"):
        linear = name.startswith("image.") or ".style." in name
        factor *= (1.0 if linear else nn.init.calculate_gain("leaky_relu", LEAK)) / weight[0].numel() ** 0.5
    return factor


class Training:
    """One step of both networks: Goodfellow et al. 2014, algorithm 1, non-saturating."""

    def __init__(self, p, generator, discriminator, adam):
        self.generator, self.discriminator = generator, discriminator
        options = {"lr": p["learning_rate"], "betas": (p["beta1"], 0.999)}
        by_rate = {}
        for name, weight in generator.named_parameters():
            by_rate.setdefault(rate_factor(p, name, weight) * p["learning_rate"], []).append(weight)
        groups = [{"params": weights, "lr": rate} for rate, weights in by_rate.items()]
        self.adam_g, self.adam_d = adam(groups, **options), adam(discriminator.parameters(), **options)
        self.one, self.zero = torch.ones(p["batch_size"]), torch.zeros(p["batch_size"])

    def step(self, real, *latents):
        """latents are what the generator takes. Returns the losses of discriminator and generator."""
        d, loss = self.discriminator, F.binary_cross_entropy_with_logits
        one, zero = self.one.to(real.dtype), self.zero.to(real.dtype)
        generated = self.generator(*latents)

        d.requires_grad_(True)
        self.adam_d.zero_grad(set_to_none=True)
        on_real = loss(d(real), one)
        on_real.backward()
        on_generated = loss(d(generated.detach()), zero)
        on_generated.backward()
        self.adam_d.step()

        # The generator's step needs the gradient of the images, not of the discriminator's weights.
        d.requires_grad_(False)
        self.adam_g.zero_grad(set_to_none=True)
        loss_g = loss(d(generated), one)
        loss_g.backward()
        self.adam_g.step()
        return on_real.detach() + on_generated.detach(), loss_g.detach()


def flops(p):
    """Operations of a step, counted as swath counts them: convolutions and matrix products only.

    The generator goes forward once and back with both gradients. The discriminator goes
    forward and back twice for its own update, without the gradient of the images, and
    forward and back to the images for the generator's.
    """
    def up(network, size):  # of a layer between this size with its feature maps and the next larger
        outer = 3 if size * 2 == p["image_size"] else features(p, network, size * 2)
        return size * size * 16 * features(p, network, size) * outer

    inner = list(sizes(p))[:-1]
    first = up("discriminator", p["image_size"] // 2)
    d = sum(up("discriminator", s) for s in inner) + SMALLEST**2 * features(p, "discriminator", SMALLEST)
    work = 2 * (3 * d - first) + 2 * d
    depth, width = mapping_size(p)
    if p["generator"] == "style":
        g, into = 0, None
        for s in sizes(p):
            maps = features(p, "generator", s)
            pairs = maps * maps if into is None else into * maps + maps * maps
            g += s * s * 9 * pairs + 2 * width * 2 * maps
            into = maps
        g += p["image_size"]**2 * into * 3
        g += width * width * (depth - 1)
        work += 3 * g + 2 * p["latent_dim"] * width  # no gradient of z
    elif p["generator"] == "adain":
        g = sum(up("generator", s) + width * 2 * features(p, "generator", s) for s in inner)
        g += width * width * (depth - 1) + width * SMALLEST**2 * features(p, "generator", SMALLEST)
        work += 3 * g + 2 * p["latent_dim"] * width
    else:
        g = sum(up("generator", s) for s in inner)
        work += 3 * g + 2 * p["latent_dim"] * SMALLEST**2 * features(p, "generator", SMALLEST)
    return 2 * p["batch_size"] * work


def initialise(network):
    """N(0, 0.02) as in the DCGAN paper."""
    for module in network.modules():
        if isinstance(module, (nn.Conv2d, nn.ConvTranspose2d)):
            nn.init.normal_(module.weight, 0.0, 0.02)


def build_initialised(p: dict, layout: torch.memory_format) -> tuple[nn.Module, nn.Module]:
    """The two networks, ready to train."""
    generator, discriminator = build(p)
    if p["generator"] != "style":
        initialise(generator)
    initialise(discriminator)
    return generator.to(memory_format=layout), discriminator.to(memory_format=layout)


def options(parser):
    parser.add_argument("--layout", choices=["channels_last", "contiguous"], default="channels_last",
                        help="memory format of images and weights")


def main():
    args, p = common.parse(__doc__, DEFAULTS, options)
    layout = torch.channels_last if args.layout == "channels_last" else torch.contiguous_format
    generator, discriminator = build_initialised(p, layout)
    common.cast(generator, p["precision"])
    common.cast(discriminator, p["precision"])
    training = Training(p, generator, discriminator, common.adam)
    side = p["image_size"]
    real = torch.randn(p["batch_size"], 3, side, side).to(memory_format=layout)

    def step():
        loss_d, loss_g = training.step(real, torch.randn(p["batch_size"], p["latent_dim"]))
        return loss_d.item() + loss_g.item()

    common.measure("dcgan", args, step, flops(p))


if __name__ == "__main__":
    main()
