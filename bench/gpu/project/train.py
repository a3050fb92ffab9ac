"""The training script of `bench/run.sh sharing`: eager PyTorch on synthetic images, with a fixed seed.

It knows nothing of swath, and prints one line of JSON for each epoch.
"""

from __future__ import annotations

import argparse
import json
import time
from collections.abc import Callable

import torch
from torch import nn
from torch.nn import functional

CLASSES = 10
EPOCHS = 10
BATCHES = 16


def convolution(inputs: int, outputs: int, kernel: int, stride: int = 1) -> nn.Module:
    """Returns a convolution with batch normalization."""
    return nn.Sequential(nn.Conv2d(inputs, outputs, kernel, stride, kernel // 2, bias=False), nn.BatchNorm2d(outputs))


class Residual(nn.Module):
    """A block of a ResNet."""

    def __init__(self, inputs: int, outputs: int, stride: int, is_bottleneck: bool) -> None:
        """Makes the layers."""
        super().__init__()
        if is_bottleneck:
            inner = outputs // 4
            layers = [convolution(inputs, inner, 1), nn.ReLU(True), convolution(inner, inner, 3, stride)]
            layers += [nn.ReLU(True), convolution(inner, outputs, 1)]
        else:
            layers = [convolution(inputs, outputs, 3, stride), nn.ReLU(True), convolution(outputs, outputs, 3)]
        self.branch = nn.Sequential(*layers)
        self.shortcut = nn.Identity() if inputs == outputs else convolution(inputs, outputs, 1, stride)

    def forward(self, x: torch.Tensor) -> torch.Tensor:
        """Returns the block's output."""
        return functional.relu(self.branch(x) + self.shortcut(x))


def resnet(depths: tuple[int, ...], is_bottleneck: bool) -> nn.Module:
    """Returns a ResNet with this many blocks in each stage. It is written out so that torchvision is not needed."""
    inputs = 64
    layers = [convolution(3, inputs, 7, 2), nn.ReLU(True), nn.MaxPool2d(3, 2, 1)]
    for stage, depth in enumerate(depths):
        outputs = (256 if is_bottleneck else 64) << stage
        for block in range(depth):
            layers.append(Residual(inputs, outputs, 2 if stage > 0 and block == 0 else 1, is_bottleneck))
            inputs = outputs
    return nn.Sequential(*layers, nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(inputs, CLASSES))


class VisionTransformer(nn.Module):
    """Four layers over the 64 patches of an image with 32 by 32 pixels."""

    def __init__(self) -> None:
        """Makes the layers."""
        super().__init__()
        width = 240
        self.patches = nn.Conv2d(3, width, kernel_size=4, stride=4)
        self.positions = nn.Parameter(torch.randn(64, width) / 50)
        options = {"nhead": 12, "dim_feedforward": 1024, "activation": "gelu", "batch_first": True, "norm_first": True}
        self.layers = nn.Sequential(*(nn.TransformerEncoderLayer(width, **options) for _ in range(4)))
        self.classifier = nn.Linear(width, CLASSES)

    def forward(self, images: torch.Tensor) -> torch.Tensor:
        """Returns the logits."""
        tokens = self.patches(images).flatten(2).mT + self.positions
        return self.classifier(self.layers(tokens).mean(dim=1))


def perceptron() -> nn.Module:
    """Returns a network with two hidden layers."""
    hidden = [nn.Linear(3 * 32 * 32, 512), nn.ReLU(), nn.Dropout(0.1), nn.Linear(512, 512), nn.ReLU()]
    return nn.Sequential(nn.Flatten(), *hidden, nn.Linear(512, CLASSES))


NETWORKS: dict[str, Callable[[], nn.Module]] = {
    "mlp": perceptron,
    "resnet18": lambda: resnet((2, 2, 2, 2), is_bottleneck=False),
    "vit": VisionTransformer,
    "resnet50": lambda: resnet((3, 4, 6, 3), is_bottleneck=True),
}


def train(model: str, lr: float, steps: int, device: str) -> float:
    """Trains for this many steps in each epoch, and returns the last validation loss."""
    torch.manual_seed(0)
    # Otherwise, rounding alone could change the winner.
    torch.backends.cudnn.deterministic = True
    fills_gpu = model == "resnet50" and device != "cpu"
    side = 224 if fills_gpu else 32
    batch = 2 if device == "cpu" else 100 if model == "vit" else 128
    network = NETWORKS[model]().to(device)
    optimizer = torch.optim.Adam(network.parameters(), lr=lr)
    # Each class is a faint pattern under noise. The first batch is held out.
    patterns = torch.randn(CLASSES, 3, side, side, device=device) / 20
    labels = torch.randint(CLASSES, (BATCHES, batch), device=device)
    images = torch.randn(BATCHES, batch, 3, side, side, device=device).add_(patterns[labels])

    def loss_of(index: int) -> torch.Tensor:
        with torch.autocast(device, torch.bfloat16, enabled=fills_gpu):
            return functional.cross_entropy(network(images[index]), labels[index])

    for epoch in range(EPOCHS):
        started = time.monotonic()
        network.train()
        total = 0.0
        for step in range(epoch * steps, (epoch + 1) * steps):
            optimizer.zero_grad()
            loss = loss_of(1 + step % (BATCHES - 1))
            loss.backward()
            optimizer.step()
            total += loss.item()  # waits for the GPU in each step, as most scripts do
        step_seconds = (time.monotonic() - started) / steps
        network.eval()
        with torch.no_grad():
            val_loss: float = loss_of(0).item()
        line = {"epoch": epoch + 1, "loss": total / steps, "val_loss": val_loss, "step_seconds": step_seconds}
        print(json.dumps(line), flush=True)
    return val_loss


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", choices=NETWORKS, required=True)
    parser.add_argument("--lr", type=float, default=1e-4)
    parser.add_argument("--steps", type=int, required=True, help="in each epoch")
    parser.add_argument("--device", default="cuda")
    parser.add_argument("--repeat", type=int, help="tells trials with the same learning rate apart")
    args = parser.parse_args()
    train(args.model, args.lr, args.steps, args.device)
