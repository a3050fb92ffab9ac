"""Has a tool write a directory of runs, as it does without a server: make_directory.py mlflow|wandb DIR."""

import os
import sys

tool, folder = sys.argv[1:]
os.environ.update(WANDB_MODE="offline", WANDB_SILENT="true", WANDB_ERROR_REPORTING="false", WANDB_DIR=folder)
os.environ.update(MLFLOW_DISABLE_TELEMETRY="true", MLFLOW_ALLOW_FILE_STORE="true")
for lr in (0.1, 0.01):
    points = [{"loss": lr + 1 / step, "val/acc": 1 - lr} for step in (1, 2)]
    if tool == "mlflow":
        import mlflow

        mlflow.set_tracking_uri(folder)
        mlflow.set_experiment("digits")
        with mlflow.start_run():
            mlflow.log_params({"lr": lr, "model/name": "vit"})
            for step, metrics in enumerate(points):
                mlflow.log_metrics(metrics, step=step)
    else:
        import wandb

        with wandb.init(config={"lr": lr, "model/name": "vit"}) as run:
            for metrics in points:
                run.log({**metrics, "sample": wandb.Html("x")})
