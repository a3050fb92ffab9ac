"""Makes the golden files of the GANs' parity tests: trainer/dcgan/testdata/parity/{dcgan,dcgan-wide,adain,style}.golden.gz.

Tiny networks (dcgan.py's, the ones that are benchmarked) train 20 steps with
torch.optim.Adam in double precision. A file holds first weights, real images and latents,
and of each step the losses and every gradient, and the weights after the last step with
the running statistics of the generator's batch norms.
"""

import argparse

import torch

import dcgan
import golden
from models import swathrandom
from models.layout import channels_last, kernel, norm

STEPS = 20
STEP_LATENTS = 1  # the purpose of a step's latents, in trainer/dcgan/latent.go

# The parameters as swath's trainer knows them.
PARAMS = {
    "image_size": 16, "latent_dim": 6, "generator_features": 4, "discriminator_features": 4,
    "mapping_depth": 2, "mapping_width": 8, "learning_rate": 1e-3, "beta1": 0.5, "batch_size": 4, "seed": 0,
}

# Enough channels for swath's convolutions by minimal filtering, which the narrow networks do without.
WIDE = {"generator_features": 16, "discriminator_features": 16}


def discriminator_names(network):
    size = PARAMS["image_size"] // 2
    for i, layer in enumerate(network.halve):
        name = f"discriminator.{size >> i}"
        yield name + ".weight", layer.weight, kernel
        if i > 0:
            yield from norm(name + ".norm", network.norms[i - 1])
    yield "discriminator.verdict.weight", network.verdict.weight, kernel


def noises(network, step):
    """The noise images of a generator's layers in a step."""
    batch = PARAMS["batch_size"]
    for name, size in network.noise_layers():
        layer = swathrandom.hash_string(name)
        values = [swathrandom.normals(swathrandom.key(PARAMS["seed"], step, layer, row), 1)[0] for row in range(batch * size * size)]
        yield torch.tensor(values, dtype=torch.float64).view(batch, 1, size, size)


def make(kind, path, changed):
    params = {**PARAMS, **changed, "generator": kind}
    random = golden.generator(1)
    generator, discriminator = (network.double().train() for network in dcgan.build(params))
    weights = list(generator.swath_weights()) + list(discriminator_names(discriminator))
    if len(weights) != len(list(generator.parameters())) + len(list(discriminator.parameters())):
        raise ValueError("a parameter of the networks has no name")
    out = golden.Writer(f"parity_dcgan.py, PyTorch {torch.__version__}, double precision", params, STEPS)
    with torch.no_grad():
        for name, weight, layout in weights:
            mean = 1.0 if name.endswith(".gamma") else 0.0
            weight.copy_(golden.normal(random, weight.shape, mean, 0.2))
            out.exact("start/" + name, layout(weight))

    training = dcgan.Training(params, generator, discriminator, torch.optim.Adam)
    side, batch = params["image_size"], params["batch_size"]
    for step in range(1, STEPS + 1):
        real = golden.pixels(random, (batch, 3, side, side))
        z = swathrandom.normals(swathrandom.key(params["seed"], STEP_LATENTS, step), batch * params["latent_dim"])
        z = torch.tensor(z, dtype=torch.float64).view(batch, -1)
        out.exact(f"{step}/images", channels_last(real))
        out.exact(f"{step}/latents", z)
        loss_d, loss_g = training.step(real, z, list(noises(generator, step)))
        out.result(f"{step}/loss_d", loss_d)
        out.result(f"{step}/loss_g", loss_g)
        for name, weight, layout in weights:
            out.result(f"{step}/gradient/{name}", layout(weight.grad))
    for name, weight, layout in weights:
        out.result("end/" + name, layout(weight))
    for name, values, layout in generator.swath_statistics():
        out.result("statistics/" + name, layout(values))
    out.write(path)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", help="where to write")
    directory = parser.parse_args().directory
    make("dcgan", f"{directory}/dcgan.golden.gz", {})
    make("dcgan", f"{directory}/dcgan-wide.golden.gz", WIDE)
    make("adain", f"{directory}/adain.golden.gz", {})
    make("style", f"{directory}/style.golden.gz", {})


if __name__ == "__main__":
    main()
