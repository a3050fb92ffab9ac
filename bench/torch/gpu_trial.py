"""One trial of a library sweep, as a researcher would write it for a GPU. It prints its metrics as lines of JSON.

PyTorch's settings are the defaults. The dataset is on the GPU, the host waits only for what it prints, and the
model and the optimizer are saved once, at the end.
"""

from __future__ import annotations

import argparse
import json
from pathlib import Path
from typing import Any

import common
import dcgan
import numpy as np
import torch
import torch.nn.functional as F
import vit
from PIL import Image
from quality import QualityMeter
from torch import Tensor, nn

# The parameters of the library's sweeps that do not change a step. 0 images are all.
VIT_SETTINGS = {"epochs": 10, "train_images": 0, "test_images": 0, "val_fraction": 0.2, "report_every": 50}
DCGAN_SETTINGS = {"epochs": 80, "train_images": 0, "swd_images": 512, "report_every": 10, "sample_every": 5}

EVALUATION_BATCH = 500


def report(**metrics: float) -> None:
    """Prints metrics."""
    print(json.dumps(metrics), flush=True)


def read_cifar10(files: list[Path], size: int, device: torch.device) -> tuple[Tensor, Tensor]:
    """Returns the images and the labels of files in CIFAR-10's binary format."""
    records = torch.from_numpy(np.concatenate([np.fromfile(file, np.uint8) for file in files]))
    records = records.to(device).view(-1, 1 + 3 * 32 * 32)
    images = records[:, 1:].reshape(-1, 3, 32, 32).float()
    return images if size == 32 else F.interpolate(images, size), records[:, 0].long()


def evaluate(model: nn.Module, images: Tensor, labels: Tensor) -> tuple[float, float]:
    """Returns the loss and the accuracy on a split."""
    model.eval()
    with torch.no_grad():
        logits = torch.cat([model(batch) for batch in images.split(EVALUATION_BATCH)])
    return F.cross_entropy(logits, labels).item(), (logits.argmax(1) == labels).float().mean().item()


def train_vit(p: dict[str, Any], data: Path, out: Path, device: torch.device) -> None:
    """Trains the ViT on CIFAR-10, and evaluates it on the validation and test images after each epoch."""
    directory = data / "cifar-10-batches-bin"
    images, labels = read_cifar10(sorted(directory.glob("data_batch_*.bin")), p["image_size"], device)
    test_images, test_labels = read_cifar10([directory / "test_batch.bin"], p["image_size"], device)
    deviation, mean = torch.std_mean(images, (0, 2, 3), keepdim=True)
    images, test_images = (images - mean) / deviation, (test_images - mean) / deviation
    used, tested = p["train_images"] or len(images), p["test_images"] or len(test_images)
    trained = used - round(used * p["val_fraction"])
    with device:
        model = vit.build(p)
    optimizer = torch.optim.Adam(model.parameters(), lr=p["learning_rate"])
    for epoch in range(1, p["epochs"] + 1):
        model.train()
        order = torch.randperm(trained, device=device)
        losses, outputs = [], []
        for batch in order.split(p["batch_size"]):
            logits = model(images[batch])
            loss = F.cross_entropy(logits, labels[batch])
            optimizer.zero_grad()
            loss.backward()
            optimizer.step()
            losses.append(loss.detach())
            outputs.append(logits.detach())
            if len(losses) % p["report_every"] == 0:
                report(loss=torch.stack(losses[-p["report_every"] :]).mean().item())
        val_loss, val_accuracy = evaluate(model, images[trained:used], labels[trained:used])
        test_loss, test_accuracy = evaluate(model, test_images[:tested], test_labels[:tested])
        report(
            epoch=epoch,
            train_loss=torch.stack(losses).mean().item(),
            train_accuracy=(torch.cat(outputs).argmax(1) == labels[order]).float().mean().item(),
            val_loss=val_loss,
            val_accuracy=val_accuracy,
            test_loss=test_loss,
            test_accuracy=test_accuracy,
        )
    torch.save({"model": model.state_dict(), "optimizer": optimizer.state_dict()}, out / "model.pt")


def read_pictures(directory: Path, count: int, size: int, device: torch.device) -> Tensor:
    """Returns the first pictures of a directory, or all for a count of 0, with values from -1 to 1."""
    files = sorted(directory.iterdir())[: count or None]
    pixels = np.stack([np.asarray(Image.open(file).convert("RGB").resize((size, size))) for file in files])
    return torch.from_numpy(pixels).to(device).permute(0, 3, 1, 2).contiguous() / 127.5 - 1


def generate(generator: nn.Module, latents: Tensor) -> Tensor:
    """Returns the images of latents, without training."""
    generator.eval()
    with torch.no_grad():
        images = generator(latents)
    generator.train()
    return images


def write_grid(images: Tensor, path: Path) -> None:
    """Writes 64 images as one picture."""
    size = images.shape[-1]
    grid = images.reshape(8, 8, 3, size, size).permute(0, 3, 1, 4, 2).reshape(8 * size, 8 * size, 3)
    Image.fromarray(((grid + 1) * 127.5).byte().cpu().numpy()).save(path)


def train_dcgan(p: dict[str, Any], data: Path, out: Path, device: torch.device) -> None:
    """Trains the DCGAN on the dogs, and computes swd and diversity after each epoch."""
    images = read_pictures(data / "afhq/train/dog", p["train_images"], p["image_size"], device)
    held_out = read_pictures(data / "afhq/test/dog", p["swd_images"], p["image_size"], device)
    meter = QualityMeter(held_out)
    with device:
        generator, discriminator = dcgan.build_initialised(p, torch.contiguous_format)
        training = dcgan.Training(p, generator, discriminator, torch.optim.Adam)
        quality_latents, sample_latents = torch.randn(len(held_out), p["latent_dim"]), torch.randn(64, p["latent_dim"])
    size = p["batch_size"]
    recent: list[Tensor] = []
    for epoch in range(1, p["epochs"] + 1):
        order = torch.randperm(len(images), device=device)
        for batch in order[: len(images) // size * size].split(size):
            recent += training.step(images[batch], torch.randn(size, p["latent_dim"], device=device))
            if len(recent) == 2 * p["report_every"]:
                loss_d, loss_g = torch.stack(recent).view(-1, 2).mean(0).tolist()
                report(loss_d=loss_d, loss_g=loss_g)
                recent = []
        if epoch % p["sample_every"] == 0 or epoch == p["epochs"]:
            write_grid(generate(generator, sample_latents), out / f"samples-epoch-{epoch:03}.png")
        report(epoch=epoch, **meter.measure(generate(generator, quality_latents)))
    parts = (generator, discriminator, training.adam_g, training.adam_d)
    torch.save([part.state_dict() for part in parts], out / "model.pt")


def main() -> None:
    """Runs the trial."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("model", choices=["vit", "dcgan"])
    parser.add_argument("--device", type=torch.device, default="cuda")
    parser.add_argument("--param", action="append", default=[], metavar="NAME=VALUE")
    parser.add_argument("--data", type=Path, required=True, help="a data directory of swath")
    parser.add_argument("--out", type=Path, required=True, help="a directory for the model and the pictures")
    args = parser.parse_args()
    args.out.mkdir(parents=True, exist_ok=True)
    torch.manual_seed(0)
    if args.model == "vit":
        train_vit(common.parameters(vit.DEFAULTS | VIT_SETTINGS, args.param), args.data, args.out, args.device)
    else:
        train_dcgan(common.parameters(dcgan.DEFAULTS | DCGAN_SETTINGS, args.param), args.data, args.out, args.device)


if __name__ == "__main__":
    main()
