"""Train grids of a small digit classifier that has its own early stopping."""

from __future__ import annotations

import itertools
from typing import Any

import numpy as np
from sklearn.datasets import load_digits

MAX_EPOCHS = 150
SPLIT_SIZE = 600
BATCH_SIZE = 40


def train(rate: float, width: int, patience: int, seed: int) -> list[float]:
    """Return the validation loss of each epoch, until it has not improved for `patience` epochs."""
    images, labels = load_digits(return_X_y=True)
    images = (images / 16).astype("f")
    order = np.random.default_rng(seed).permutation(len(labels))
    training, validation = order[: 2 * SPLIT_SIZE].reshape(2, -1)
    rng = np.random.default_rng(seed)
    weights = [rng.normal(0, 0.15, (64, width)), rng.normal(0, width**-0.5, (width, 10))]
    means, squares = [np.zeros_like(w) for w in weights], [np.zeros_like(w) for w in weights]  # of Adam

    def forward(rows: Any) -> tuple[Any, Any]:
        hidden = np.maximum(images[rows] @ weights[0], 0)
        logits = hidden @ weights[1]
        odds = np.exp(logits - logits.max(1, keepdims=True))
        return hidden, odds / odds.sum(1, keepdims=True)

    curve: list[float] = []
    step = 0
    for epoch in range(MAX_EPOCHS):
        for rows in rng.permutation(training).reshape(-1, BATCH_SIZE):
            step += 1
            hidden, error = forward(rows)
            error[range(BATCH_SIZE), labels[rows]] -= 1
            for i, gradient in enumerate([images[rows].T @ (error @ weights[1].T * (hidden > 0)), hidden.T @ error]):
                means[i] = 0.9 * means[i] + 0.1 * gradient
                squares[i] = 0.999 * squares[i] + 0.001 * gradient * gradient
                weights[i] -= rate * means[i] / (1 - 0.9**step) / (np.sqrt(squares[i] / (1 - 0.999**step)) + 1e-8)
        likelihoods = forward(validation)[1][range(SPLIT_SIZE), labels[validation]]
        curve.append(float(-np.log(likelihoods + 1e-12).mean()))
        if epoch - np.argmin(curve) >= patience:
            break
    return curve


def train_grids() -> dict[str, Any]:
    """Return six grids in the format of recorded.py."""
    return {
        f"patience {patience}, seed {seed}": [
            {"params": {"lr": rate, "width": width}, "curve": train(rate, width, patience, seed)}
            for rate, width in itertools.product((0.1, 0.03, 0.01, 0.003, 0.001), (64, 128))
        ]
        for patience, seed in itertools.product((3, 5), range(3))
    }
