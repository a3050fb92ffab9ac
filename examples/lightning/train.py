#!/usr/bin/env python3
"""Train a small classifier with Lightning. It downloads nothing, and runs in seconds on a CPU.

The task is to tell whether a random point is inside a sphere. The script has no code for swath.

    pip install torch lightning tensorboard
    python3 train.py --output_dir out
"""

import argparse

import lightning as L
import torch
from lightning.pytorch.callbacks import ModelCheckpoint
from lightning.pytorch.loggers import TensorBoardLogger
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

FEATURES = 4


def make_dataset(size: int, seed: int) -> TensorDataset:
    points = torch.randn(size, FEATURES, generator=torch.Generator().manual_seed(seed))
    return TensorDataset(points, (points.norm(dim=1) < 1.8).long())


class Classifier(L.LightningModule):
    def __init__(self, lr: float) -> None:
        super().__init__()
        self.save_hyperparameters()
        self.net = nn.Sequential(nn.Linear(FEATURES, 32), nn.ReLU(), nn.Linear(32, 2))

    def loss(self, batch: list[torch.Tensor]) -> torch.Tensor:
        points, labels = batch
        return nn.functional.cross_entropy(self.net(points), labels)

    def training_step(self, batch: list[torch.Tensor]) -> torch.Tensor:
        return self.loss(batch)

    def validation_step(self, batch: list[torch.Tensor]) -> None:
        self.log("val_loss", self.loss(batch), prog_bar=True)

    def test_step(self, batch: list[torch.Tensor]) -> None:
        self.log("test_loss", self.loss(batch))

    def configure_optimizers(self) -> torch.optim.Optimizer:
        return torch.optim.Adam(self.parameters(), self.hparams.lr)

    def train_dataloader(self) -> DataLoader:
        # Lightning's checkpoints have no random state. With shuffling, a resumed run would get other batches.
        return DataLoader(make_dataset(512, seed=1), batch_size=32)

    def val_dataloader(self) -> DataLoader:
        return DataLoader(make_dataset(256, seed=2), batch_size=256)

    def test_dataloader(self) -> DataLoader:
        return DataLoader(make_dataset(256, seed=3), batch_size=256)


def main() -> None:
    parser = argparse.ArgumentParser(description="Train a small classifier with Lightning.")
    parser.add_argument("--lr", type=float, default=1e-3)
    parser.add_argument("--max_epochs", type=int, default=6)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--output_dir", default="out")
    parser.add_argument("--ckpt_path", help="the checkpoint to resume from")
    args = parser.parse_args()

    L.seed_everything(args.seed)
    model = Classifier(args.lr)
    best = ModelCheckpoint(args.output_dir, filename="best-{epoch}", monitor="val_loss")
    # With `monitor`, save_last would only save in epochs that improve. So a second callback saves every epoch.
    last = ModelCheckpoint(args.output_dir, filename="last", enable_version_counter=False)
    trainer = L.Trainer(
        max_epochs=args.max_epochs,
        callbacks=[best, last],
        logger=TensorBoardLogger(args.output_dir),
    )
    trainer.fit(model, ckpt_path=args.ckpt_path)
    trainer.test(model, ckpt_path=best.best_model_path)


if __name__ == "__main__":
    main()
