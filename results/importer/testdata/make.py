"""Writes the files of this folder with the tools whose exports they are: pip install optuna mlflow wandb."""

import json
import logging
import os
import tempfile
from pathlib import Path

os.environ.update(WANDB_MODE="offline", WANDB_SILENT="true", WANDB_ERROR_REPORTING="false")
os.environ.update(MLFLOW_DISABLE_TELEMETRY="true")
out = Path(__file__).parent.resolve()
os.chdir(tempfile.mkdtemp())


def optuna_study():
    import optuna

    def objective(trial):
        lr = trial.suggest_float("lr", 1e-5, 1e-1, log=True)
        optimizer = trial.suggest_categorical("optimizer", ["adam", "sgd"])
        if optimizer == "sgd":
            trial.suggest_float("momentum", 0, 0.99)
        if trial.number == 3:
            raise ValueError("broken")
        trial.report(lr * 10, step=1)
        if trial.number == 5:
            raise optuna.TrialPruned
        return lr

    study = optuna.create_study(sampler=optuna.samplers.RandomSampler(seed=1))
    study.optimize(objective, n_trials=8, catch=ValueError)
    study.trials_dataframe().to_csv(out / "optuna.csv")


def mlflow_experiment():
    import mlflow

    mlflow.set_tracking_uri("sqlite:///mlflow.db")
    mlflow.set_experiment("digits")
    for lr in (0.1, 0.01, 0.001):
        with mlflow.start_run():
            mlflow.log_params({"lr": lr, "model/name": "vit"})
            for step in range(3):
                mlflow.log_metrics({"loss": lr + 1 / (step + 1), "val/acc": 1 - lr}, step=step)
    mlflow.search_runs().to_csv(out / "mlflow.csv", index=False)
    runs = mlflow.tracking.MlflowClient().search_runs(["1"])
    (out / "mlflow.json").write_text(json.dumps([run.to_dictionary() for run in runs]))


def wandb_runs():
    import pandas
    import wandb

    runs = []
    for lr in (0.1, 0.01, 0.001):
        with wandb.init(project="digits", config={"lr": lr, "model": {"width": 64, "act": "gelu"}}) as run:
            for step in range(3):
                run.log({"loss": lr + 1 / (step + 1), "val/acc": 1 - lr, "sample": wandb.Html("x")})
            runs.append({"name": run.id, "config": dict(run.config), "summary": run.summary._as_dict()})
    # As W&B's manual shows it for wandb.Api().runs(…).
    pandas.DataFrame(runs).to_csv(out / "wandb.csv")


logging.disable()
optuna_study()
mlflow_experiment()
wandb_runs()
for file in out.glob("mlflow.*"):
    file.write_text(file.read_text().replace(os.getcwd(), "/tmp"))
