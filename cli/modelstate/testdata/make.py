"""Writes the Lightning checkpoints in this directory. The validation loss is 0.5, 0.25 and 0.75."""

import argparse
import collections

import lightning
import torch
from lightning.pytorch.callbacks import ModelCheckpoint


class Model(lightning.LightningModule):
    """A model whose hyperparameters have classes that only Python knows."""

    def __init__(self, options: object) -> None:
        super().__init__()
        self.save_hyperparameters()
        self.layer = torch.nn.Linear(1, 1)

    def training_step(self, batch: torch.Tensor, _: int) -> torch.Tensor:
        """Return any loss."""
        return self.layer(batch).sum()

    def validation_step(self, *_: object) -> None:
        """Log the loss of the epoch."""
        self.log("val_loss", [0.5, 0.25, 0.75][self.current_epoch])

    def configure_optimizers(self) -> torch.optim.Optimizer:
        """Return an optimizer with a state."""
        return torch.optim.Adam(self.parameters())


data = torch.utils.data.DataLoader(torch.ones(1, 1))
callbacks = [ModelCheckpoint(".", "best", monitor="val_loss"), ModelCheckpoint(".", "last")]
options = argparse.Namespace(sizes={1, 2}, counts=collections.defaultdict(int, a=1), recent=collections.deque([1]), dtype=torch.half)
lightning.Trainer(max_epochs=3, logger=False, callbacks=callbacks).fit(Model(options), data, data)
