"""Tests the pruning callbacks of optuna-integration with the real libraries. A test is skipped if one is missing.

Each objective has a good trial and a bad one. After its callback has reported, the bad one waits to be pruned, so the
result does not depend on timing.
"""

import importlib.util
import os
import tempfile
import time
import unittest

import swath


def needs(*modules):
    missing = [name for name in ("optuna_integration", *modules) if importlib.util.find_spec(name) is None]
    return unittest.skipIf(missing, f"not installed: {', '.join(missing)}")


def wait_if(bad):
    if bad:
        time.sleep(300)


def regression():
    import numpy

    x = numpy.linspace(0, 1, 200).reshape(-1, 1)
    return x, 10 * x[:, 0]


def with_lightgbm(trial):
    import lightgbm
    from optuna_integration import LightGBMPruningCallback

    rate = trial.suggest_categorical("rate", [1e-6, 0.9])
    data, record = lightgbm.Dataset(*regression()), {}
    params = {"learning_rate": rate, "metric": "l1", "verbose": -1, "num_threads": 1}
    callbacks = [LightGBMPruningCallback(trial, "l1", valid_name="check"), lightgbm.record_evaluation(record)]
    lightgbm.train(
        params, data, 3, valid_sets=[data.create_valid(*regression())], valid_names=["check"], callbacks=callbacks
    )
    wait_if(rate < 0.1)
    return record["check"]["l1"][-1]


def with_xgboost(trial):
    import xgboost
    from optuna_integration import XGBoostPruningCallback

    rate = trial.suggest_categorical("rate", [1e-6, 0.9])
    data, record = xgboost.DMatrix(*regression()), {}
    params = {"eta": rate, "eval_metric": "mae", "nthread": 1}
    callbacks = [XGBoostPruningCallback(trial, "check-mae")]
    xgboost.train(params, data, 3, evals=[(data, "check")], evals_result=record, callbacks=callbacks)
    wait_if(rate < 0.1)
    return record["check"]["mae"][-1]


def with_lightning(trial):
    import lightning
    import torch
    from optuna_integration import PyTorchLightningPruningCallback

    rate = trial.suggest_categorical("rate", [1e-6, 0.9])

    class Model(lightning.LightningModule):
        def __init__(self):
            super().__init__()
            self.weight = torch.nn.Parameter(torch.tensor(3.0))

        def training_step(self, batch):
            return self.weight**2 / 2

        def validation_step(self, batch):
            self.log("loss", self.weight.abs(), batch_size=1)

        def configure_optimizers(self):
            return torch.optim.SGD(self.parameters(), rate)

    callback, data = PyTorchLightningPruningCallback(trial, "loss"), torch.utils.data.DataLoader([0])
    quiet = {"logger": False, "enable_checkpointing": False, "enable_progress_bar": False}
    trainer = lightning.Trainer(max_epochs=3, accelerator="cpu", callbacks=[callback], **quiet)
    trainer.fit(Model(), data, data)
    callback.check_pruned()
    wait_if(rate < 0.1)
    return trainer.callback_metrics["loss"].item()


class PruningCallbacks(unittest.TestCase):
    def check(self, objective):
        with tempfile.TemporaryDirectory() as directory:
            home = os.path.join(directory, "home")
            s = swath.run(objective, early_terminate={"type": "threshold", "value": 2}, slots=1, home=home)
            rows = s.results(columns="rate,class")
            self.assertEqual([{"rate": 0.9, "class": "ok"}, {"rate": 1e-6, "class": "stopped"}], rows)
            self.assertEqual([0, 1, 2], [p["step"] for p in s.series("value", trial=s.best["index"])][:3])

    @needs("lightgbm", "sklearn")
    def test_lightgbm(self):
        self.check(with_lightgbm)

    @needs("xgboost")
    def test_xgboost(self):
        self.check(with_xgboost)

    @needs("lightning")
    def test_lightning(self):
        self.check(with_lightning)


class Seeds(unittest.TestCase):
    @needs("torch")
    def test_pytorch_is_seeded_by_the_caller(self) -> None:
        import torch

        def draws() -> list[float]:
            torch.manual_seed(1)
            with tempfile.TemporaryDirectory() as home:
                sweep = swath.run(lambda x: torch.rand(1).item(), {"x": [1, 2]}, home=home)
                return [row["value"] for row in sweep.results(sort="index")]

        first = draws()
        self.assertNotEqual(*first)
        self.assertEqual(first, draws())


if __name__ == "__main__":
    unittest.main()
