"""Writes samples.png and interpolation.png with a generator of the trainer dcgan.

Needs `pip install torch numpy pillow safetensors`.
"""

import argparse
import sys
from pathlib import Path

import torch
from PIL import Image

from checkpoint import Checkpoint, CheckpointError
from models import swathrandom
from models.generators import Generator

# With the trainer's random streams and grids, the trial's seed reproduces its artifacts. torch.randn works as well.
SAMPLE_STREAM, INTERPOLATION_STREAM = 2, 3
SAMPLE_ROWS, SAMPLE_COLUMNS = 8, 8
INTERPOLATION_ROWS, INTERPOLATION_STEPS = 6, 10
GAP = 2  # pixels between images


def draw_latents(key: int, rows: int, columns: int, dim: int) -> torch.Tensor:
    return torch.tensor(swathrandom.normals(key, rows * columns * dim)).view(rows, columns, dim)


def fixed_noise(name: str, size: int) -> torch.Tensor:
    """Returns a layer's noise. All images share it, so that they differ only by their latents."""
    layer = swathrandom.hash_string(name)
    values = [swathrandom.normals(swathrandom.key(0, layer, pixel), 1) for pixel in range(size * size)]
    return torch.tensor(values).view(1, 1, size, size)


def draw_grid(model: Generator, latents: torch.Tensor, size: int) -> Image.Image:
    """Generates a grid of images from latents of (rows, columns, latent_dim)."""
    noises = [fixed_noise(*layer) for layer in model.noise_layers()]
    rows, columns, _ = latents.shape
    step = size + GAP
    grid = Image.new("RGB", (columns * step + GAP, rows * step + GAP))
    for row, z in enumerate(latents):
        images = ((model(z, noises) + 1) * 127.5).round().byte().permute(0, 2, 3, 1)
        for column, image in enumerate(images):
            grid.paste(Image.fromarray(image.numpy()), (GAP + column * step, GAP + row * step))
    return grid


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, metavar="DIR", help="the output of `swath checkpoints get`")
    parser.add_argument("--out", type=Path, required=True, metavar="OUTDIR", help="the directory for the images")
    parser.add_argument("--seed", type=int, help="another seed gives other images (default: the trial's seed)")
    parser.add_argument("--safetensors", type=Path, metavar="FILE", help="save the generator's weights to this file")
    args = parser.parse_args()

    torch.set_grad_enabled(False)
    checkpoint = Checkpoint(args.directory, "dcgan")
    model = checkpoint.load_generator()
    args.out.mkdir(parents=True, exist_ok=True)
    if args.safetensors:
        checkpoint.save_safetensors(model, args.safetensors)

    seed = checkpoint.params["seed"] if args.seed is None else args.seed
    dim = checkpoint.params["latent_dim"]
    samples = draw_latents(swathrandom.key(seed, SAMPLE_STREAM), SAMPLE_ROWS, SAMPLE_COLUMNS, dim)
    ends = draw_latents(swathrandom.key(seed, INTERPOLATION_STREAM), INTERPOLATION_ROWS, 2, dim)
    interpolation = torch.lerp(ends[:, :1], ends[:, 1:], torch.linspace(0, 1, INTERPOLATION_STEPS)[:, None])
    for name, latents in [("samples.png", samples), ("interpolation.png", interpolation)]:
        draw_grid(model, latents, checkpoint.params["image_size"]).save(args.out / name)
        print(args.out / name)


if __name__ == "__main__":
    try:
        main()
    except (CheckpointError, OSError) as error:
        sys.exit(f"error: {error}")
