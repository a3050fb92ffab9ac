"""The surrogate models of YAHPO Gym (Pfisterer et al. 2022)."""

from __future__ import annotations

import functools
import json
import math
import os
from typing import Any

os.environ["ORT_DISABLE_TELEMETRY"] = "1"  # onnxruntime reports its use by default

import numpy as np
import onnxruntime
from space import Metrics, Parameter, Params, data


@functools.cache
def _surrogate(family: str) -> tuple[Any, Any]:
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads, options.log_severity_level = 1, 3
    codes = json.loads(data(family, "encoding.json").read_text())
    return onnxruntime.InferenceSession(str(data(family, "model.onnx")), options), codes


def _predict(family: str, choices: dict[str, str], rows: list[list[float]]) -> Any:
    model, codes = _surrogate(family)
    coded = [[codes[name][value] for name, value in choices.items()]] * len(rows)
    return model.run(None, {"x_cat": np.array(coded, np.int32), "x_cont": np.array(rows, np.float32)})[0].astype(float)


def _log_time(seconds: float) -> float:
    return math.log10(max(seconds, 1e-3))


LCBENCH = [  # in the order of the surrogate's inputs
    Parameter("batch_size", 16, 512, log=True, integer=True),
    Parameter("learning_rate", 1e-4, 0.1, log=True),
    Parameter("momentum", 0.1, 0.99),
    Parameter("weight_decay", 1e-5, 0.1),
    Parameter("num_layers", 1, 5, integer=True),
    Parameter("max_units", 64, 1024, log=True, integer=True),
    Parameter("max_dropout", 0.0, 1.0),
]


def lcbench(instance: str, epochs: int, params: Params) -> list[Metrics]:
    """Return the metrics of a network's last epochs."""
    # The surrogate's epoch 1 is the evaluation before any training, so a full run ends at 51.
    rows = [[epoch, *(params[p.name] for p in LCBENCH)] for epoch in range(52 - epochs, 52)]
    outputs = _predict("lcbench", {"OpenML_task_id": instance}, rows)
    units = params["max_units"]
    size = math.log10(100 * units + (params["num_layers"] - 1) * units**2 / 3)  # of a funnel-shaped network, roughly
    return [{"loss": 100 - accuracy, "cost": _log_time(outputs[-1, 0]), "size": size} for accuracy in outputs[:, 1]]


def wide(instances: list[str], params: Params) -> list[Metrics]:
    """Return the error of several networks that must all be right."""
    accuracy = 1.0
    for k, instance in enumerate(instances):
        accuracy *= 1 - lcbench(instance, 1, {p.name: params[f"{p.name}_{k}"] for p in LCBENCH})[0]["loss"] / 100
    return [{"loss": 100 - 100 * accuracy}]


def _of(learner: str, names: str) -> str:
    return "".join(f" {learner}.{name} " for name in names.split())


DARTS = "NetworkSelectorDatasetInfo_COLON_darts_COLON_"
CELLS = ("normal", "reduce")
RPART = "cp maxdepth minbucket minsplit"
XGBOOST = (
    "nrounds eta gamma lambda alpha subsample max_depth min_child_weight colsample_bytree colsample_bylevel "
    "rate_drop skip_drop"
)
CHOICES = {  # the categorical inputs of each surrogate, in order
    "rbv2_rpart": "task_id num.impute.selected.cpo",
    "rbv2_xgboost": "task_id booster num.impute.selected.cpo",
    "rbv2_super": "task_id learner svm.kernel ranger.respect.unordered.factors ranger.splitrule aknn.distance "
    "xgboost.booster num.impute.selected.cpo",
    "iaml_super": "task_id learner ranger.replace ranger.respect.unordered.factors ranger.splitrule xgboost.booster",
    "nb301": "".join(f"{DARTS}edge_{cell}_{i} " for cell in CELLS for i in range(14))
    + "".join(f"{DARTS}inputs_node_{cell}_{i} " for cell in CELLS for i in (3, 4, 5)),
}
NUMBERS = {  # and its numeric inputs
    "rbv2_rpart": f"{RPART} trainsize repl",
    "rbv2_xgboost": f"{XGBOOST} trainsize repl",
    "rbv2_super": "svm.cost svm.gamma svm.tolerance svm.degree glmnet.alpha glmnet.s"
    + _of("rpart", RPART)
    + _of("ranger", "num.trees sample.fraction mtry.power min.node.size num.random.splits")
    + _of("aknn", "k M ef ef_construction")
    + _of("xgboost", XGBOOST)
    + "trainsize repl",
    "iaml_super": _of("ranger", "num.trees sample.fraction mtry.ratio min.node.size num.random.splits")
    + _of("rpart", RPART)
    + "glmnet.alpha glmnet.s"
    + _of("xgboost", XGBOOST)
    + "trainsize",
    "nb301": "epoch",
}
FULL_RUN = {"trainsize": 1, "repl": 10, "epoch": 98}


def _plain(name: str) -> str:
    return name.removeprefix(DARTS).replace(".", "_")  # a dot would nest the parameter


def read_space(family: str) -> list[Parameter]:
    """Return the search space of a family of CHOICES."""
    file = json.loads(data(family, "config_space.json").read_text())
    conditions = [part for c in file["conditions"] for part in c.get("conditions", [c])]  # all parts must hold
    space = []
    for h in file["hyperparameters"]:
        name = _plain(h["name"])
        when = {_plain(c["parent"]): c.get("values") or [c["value"]] for c in conditions if c["child"] == h["name"]}
        if name == "task_id" or name in FULL_RUN:
            continue
        if "choices" in h:
            space.append(Parameter(name, values=h["choices"], when=when))
        else:
            space.append(Parameter(name, h["lower"], h["upper"], h["log"], h["type"] == "uniform_int", when=when))
    return space


def full_run(family: str, instance: str, params: Params) -> list[Metrics]:
    """Return the final metrics of a configuration of a family of CHOICES."""
    inputs = {"task_id": instance, **FULL_RUN, **params}
    choices = {name: inputs.get(_plain(name), "#na#") for name in CHOICES[family].split()}
    out = _predict(family, choices, [[inputs.get(_plain(name), 0) for name in NUMBERS[family].split()]])[0]
    if family == "nb301":
        return [{"loss": 100 - out[0], "cost": _log_time(out[1])}]
    if family.endswith("_super"):
        return [{"loss": 100 * out[0], "cost": _log_time(out[4 if family == "rbv2_super" else 7])}]
    return [{"loss": 100 - 100 * out[0], "cost": _log_time(out[6])}]
