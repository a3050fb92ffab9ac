"""Record training runs of real models, for `swath bench search --models bench/search/models`.

    pip install scikit-learn lightgbm xgboost
    python3 bench/search/models/record.py 450 svm-moons knn-diabetes

trains each of the two models 450 times, and writes svm-moons.json.gz and knn-diabetes.json.gz beside this script.
The models whose names begin with curves/ have a loss after each of 27 epochs. No constant of a search method was chosen
on the models whose names begin with aside/. To record another model, add it to MODELS or CURVES. The datasets come
with scikit-learn: breast_cancer, diabetes, digits and wine were collected, friedman and moons are generated.
"""

from __future__ import annotations

import gzip
import json
import math
import sys
import warnings
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, Callable

import numpy as np
from lightgbm import LGBMClassifier, LGBMRegressor
from scipy.stats import qmc
from sklearn import datasets, metrics
from sklearn.decomposition import PCA
from sklearn.ensemble import (
    AdaBoostClassifier,
    ExtraTreesClassifier,
    GradientBoostingRegressor,
    HistGradientBoostingClassifier,
    RandomForestClassifier,
    RandomForestRegressor,
)
from sklearn.gaussian_process import GaussianProcessRegressor, kernels
from sklearn.linear_model import ElasticNet, SGDClassifier
from sklearn.model_selection import KFold
from sklearn.neighbors import KNeighborsClassifier, KNeighborsRegressor
from sklearn.neural_network import MLPClassifier, MLPRegressor
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import FunctionTransformer, PolynomialFeatures, StandardScaler
from sklearn.svm import SVC, SVR
from sklearn.tree import DecisionTreeClassifier, DecisionTreeRegressor
from threadpoolctl import threadpool_limits
from xgboost import XGBClassifier


@dataclass
class Parameter:
    """A parameter of a model. Its position is 0 at the lower end of its range, and 1 at the upper end."""

    name: str
    low: float = 0
    high: float = 0
    scale: str = "linear"  # or log, or logit: the logarithm of v / (1 - v)
    whole: bool = False
    choices: tuple[str, ...] = ()

    def scaled(self, v: float) -> float:
        """Put a value on the scale."""
        return {"linear": lambda: v, "log": lambda: math.log(v), "logit": lambda: math.log(v / (1 - v))}[self.scale]()

    def ends(self) -> tuple[float, float]:
        """Return the ends of the scale. An integer begins and ends half a step further out."""
        half = 0.5 if self.whole else 0
        return self.scaled(self.low - half), self.scaled(self.high + half)

    def at(self, position: float) -> float:
        """Return the value at a position; for a choice, its index."""
        if self.choices:
            return min(int(position * len(self.choices)), len(self.choices) - 1)
        low, high = self.ends()
        s = low + position * (high - low)
        v = {"linear": lambda: s, "log": lambda: math.exp(s), "logit": lambda: 1 / (1 + math.exp(-s))}[self.scale]()
        return min(max(round(v) if self.whole else v, self.low), self.high)

    def position(self, v: float) -> float:
        """Return the position of a value."""
        if self.choices:
            return (v + 0.5) / len(self.choices)
        low, high = self.ends()
        return (self.scaled(v) - low) / (high - low)

    def described(self) -> dict[str, Any]:
        """Describe the parameter as the benchmark reads it."""
        if self.choices:
            return {"name": self.name, "choices": len(self.choices)}
        scale = {} if self.scale == "linear" else {self.scale: True}
        return {
            "name": self.name,
            "low": self.low,
            "high": self.high,
            **({"integer": True} if self.whole else {}),
            **scale,
        }


real = Parameter
whole = partial(Parameter, whole=True)


def choice(name: str, *choices: str) -> Parameter:
    """Make a parameter with listed values."""
    return Parameter(name, choices=choices)


def squares(model: Any, x: Any, y: Any) -> float:
    """Return the mean squared error."""
    return float(np.mean((model.predict(x) - y) ** 2))


def errors(model: Any, x: Any, y: Any) -> float:
    """Return the share of wrong classes."""
    return float(1 - model.score(x, y))


def log_loss(model: Any, x: Any, y: Any) -> float:
    """Return the logarithmic loss of the classes' probabilities."""
    return float(metrics.log_loss(y, np.clip(model.predict_proba(x), 1e-6, 1), labels=model.classes_))


def stages(model: Any, x: Any, y: Any, new_x: Any, new_y: Any) -> list[float]:
    """Train 54 trees. An epoch is two of them."""
    return [float(np.mean((found - new_y) ** 2)) for found in model.fit(x, y).staged_predict(new_x)][1::2]


def rounds(model: Any, x: Any, y: Any, new_x: Any, new_y: Any) -> list[float]:
    """Train 81 trees. An epoch is three of them."""
    model.fit(x, y, eval_set=[(new_x, new_y)])
    return [float(v) for v in model.evals_result_["valid_0"]["binary_logloss"][2::3]]


def passes(model: Any, x: Any, y: Any, new_x: Any, new_y: Any) -> list[float]:
    """Train a network. An epoch is a pass through the data."""
    losses: list[float] = []
    try:
        while len(losses) < 27:
            losses.append(squares(model.partial_fit(x, y), new_x, new_y))
    except ValueError:  # the training diverged
        losses += [math.inf] * (27 - len(losses))
    return losses


def polynomial(degree: int, **settings: Any) -> Any:
    """Make a linear model of products of the inputs."""
    return make_pipeline(PolynomialFeatures(degree), StandardScaler(), ElasticNet(**settings))


def shrunk(shrink: float, class_weight: str, **settings: Any) -> Any:
    """Make a support vector machine whose large inputs are made smaller."""
    smaller = FunctionTransformer(lambda x: np.sign(x) * np.abs(x) ** (1 - 0.9 * shrink))
    return make_pipeline(smaller, SVC(max_iter=20000, class_weight=class_weight or None, **settings))


def deep(kind: Any, layers: int, hidden: int, **settings: Any) -> Any:
    """Make a network with layers of the same size."""
    return kind(hidden_layer_sizes=(hidden,) * layers, **settings)


def reduced(model: Any, components: int, **settings: Any) -> Any:
    """Make a model of the inputs' principal components."""
    return make_pipeline(PCA(components), model(**settings))


def matern(length: float, nu: float, **settings: Any) -> Any:
    """Make a Gaussian process whose kernel stays as it is."""
    return GaussianProcessRegressor(kernels.Matern(length, nu=nu), optimizer=None, **settings)


def boosted(learning_rate: float, n_estimators: int, **settings: Any) -> Any:
    """Boost decision trees."""
    return AdaBoostClassifier(
        DecisionTreeClassifier(random_state=0, **settings), learning_rate=learning_rate, n_estimators=n_estimators
    )


# fmt: off
TREE = [
    whole("max_depth", 1, 15), real("min_samples_split", 0.01, 0.99, "logit"),
    real("min_samples_leaf", 0.01, 0.49, "logit"), real("min_weight_fraction_leaf", 0.01, 0.49, "logit"),
    real("max_features", 0.01, 0.99, "logit"), real("min_impurity_decrease", 0, 0.5),
]
NETWORK = [
    whole("hidden_layer_sizes", 50, 200), real("alpha", 1e-5, 10, "log"), whole("batch_size", 10, 250),
    real("learning_rate_init", 1e-5, 0.1, "log"),
]
ADAM = [
    *NETWORK, real("tol", 1e-5, 0.1, "log"), real("validation_fraction", 0.1, 0.9, "logit"),
    real("beta_1", 0.5, 0.99, "logit"), real("beta_2", 0.9, 1 - 1e-6, "logit"), real("epsilon", 1e-9, 1e-6, "log"),
]
SGD = [
    *NETWORK, real("power_t", 0.1, 0.9, "logit"), real("tol", 1e-5, 0.1, "log"),
    real("momentum", 0.001, 0.999, "logit"), real("validation_fraction", 0.1, 0.9, "logit"),
]
DEEP = [
    whole("layers", 1, 3), whole("hidden", 4, 128, "log"), choice("activation", "relu", "tanh", "logistic"),
    real("alpha", 1e-6, 10, "log"), real("learning_rate_init", 1e-5, 1, "log"), whole("batch_size", 16, 128, "log"),
]
network = partial(MLPClassifier, early_stopping=True, max_iter=25, learning_rate="invscaling")

# Each model has a dataset, a loss, a function that makes it, and its parameters.
MODELS: dict[str, tuple[str, Callable[..., float], Callable[..., Any], list[Parameter]]] = {
    "tree-breast": ("breast_cancer", log_loss, DecisionTreeClassifier, TREE),
    "tree-diabetes": ("diabetes", squares, DecisionTreeRegressor, TREE),
    "tree-wine": ("wine", errors, DecisionTreeClassifier, TREE),
    "forest-digits": ("digits", errors, partial(RandomForestClassifier, n_estimators=10), TREE),
    "forest-diabetes": ("diabetes", squares, partial(RandomForestRegressor, n_estimators=10), TREE),
    "mlp-digits": ("digits", errors, partial(network, solver="sgd"), SGD),
    "mlp-wine": ("wine", log_loss, partial(network, solver="adam"), ADAM),
    "mlp-breast": ("breast_cancer", log_loss, partial(network, solver="adam"), ADAM),
    "svm-digits": ("digits", errors, SVC, [
        real("C", 0.01, 1000, "log"), real("gamma", 1e-5, 1, "log"), real("tol", 1e-5, 0.1, "log"),
    ]),
    "knn-diabetes": ("diabetes", squares, KNeighborsRegressor, [
        whole("n_neighbors", 1, 100), real("p", 1, 5), choice("weights", "uniform", "distance"),
    ]),
    "logistic-breast": ("breast_cancer", log_loss, partial(
        SGDClassifier, loss="log_loss", penalty="elasticnet", learning_rate="invscaling", tol=None,
    ), [
        real("alpha", 1e-7, 10, "log"), real("l1_ratio", 0, 1), real("eta0", 1e-5, 1, "log"),
        real("power_t", 0.1, 0.9, "logit"), whole("max_iter", 1, 60),
    ]),
    "gbt-diabetes": ("diabetes", squares, GradientBoostingRegressor, [
        real("learning_rate", 1e-3, 1, "log"), whole("n_estimators", 5, 60), whole("max_depth", 1, 8),
        real("subsample", 0.1, 1), real("max_features", 0.01, 0.99, "logit"),
        real("min_samples_leaf", 0.01, 0.49, "logit"),
    ]),
    "lgbm-breast": ("breast_cancer", log_loss, partial(LGBMClassifier, n_jobs=1, verbose=-1, subsample_freq=1), [
        real("learning_rate", 1e-3, 0.5, "log"), whole("num_leaves", 2, 128), whole("min_child_samples", 1, 100),
        real("subsample", 0.3, 1), real("colsample_bytree", 0.1, 1), real("reg_lambda", 1e-6, 100, "log"),
        whole("n_estimators", 10, 150),
    ]),
    "svm-diabetes": ("diabetes", squares, partial(SVR, max_iter=20000), [
        real("C", 0.001, 1000, "log"), real("gamma", 1e-5, 10, "log"), real("epsilon", 0.001, 1, "log"),
    ]),
    "svm-moons": ("moons", errors, partial(SVC, max_iter=20000), [
        real("C", 0.001, 10000, "log"), real("gamma", 0.001, 1000, "log"), choice("kernel", "rbf", "poly", "sigmoid"),
        whole("degree", 1, 6), real("coef0", 0, 5),
    ]),
    "linear-digits": ("digits", errors, partial(SGDClassifier, tol=None), [
        choice("loss", "hinge", "log_loss", "modified_huber", "perceptron"),
        choice("penalty", "l2", "l1", "elasticnet"), real("alpha", 1e-7, 1, "log"), real("l1_ratio", 0, 1),
        choice("learning_rate", "constant", "invscaling", "adaptive"), real("eta0", 1e-5, 10, "log"),
        whole("max_iter", 1, 20),
    ]),
    "poly-friedman": ("friedman250", squares, polynomial, [
        whole("degree", 1, 4), real("alpha", 1e-5, 10, "log"), real("l1_ratio", 0, 1), whole("max_iter", 5, 200, "log"),
    ]),
    "lgbm-friedman": ("friedman250", squares, partial(LGBMRegressor, n_jobs=1, verbose=-1, subsample_freq=1), [
        real("learning_rate", 1e-3, 1, "log"), whole("num_leaves", 2, 64, "log"), whole("min_child_samples", 1, 60),
        real("subsample", 0.1, 1), real("colsample_bytree", 0.1, 1), real("reg_lambda", 1e-6, 100, "log"),
        whole("n_estimators", 5, 100),
    ]),
    "xgb-wine": ("wine", log_loss, partial(XGBClassifier, n_jobs=1, tree_method="hist"), [
        real("learning_rate", 1e-3, 1, "log"), whole("max_depth", 1, 10), real("min_child_weight", 0.01, 100, "log"),
        real("subsample", 0.1, 1), real("colsample_bytree", 0.1, 1), real("reg_lambda", 1e-4, 100, "log"),
        real("reg_alpha", 1e-4, 10, "log"), whole("n_estimators", 5, 40),
    ]),
    "aside/svm-breast": ("breast_cancer", errors, shrunk, [
        real("C", 0.001, 10000, "log"), real("gamma", 1e-6, 10, "log"), choice("class_weight", "balanced", ""),
        real("shrink", 0, 1),
    ]),
    "aside/knn-digits": ("digits250", errors, partial(reduced, KNeighborsClassifier), [
        whole("n_neighbors", 1, 50), real("p", 1, 5), choice("weights", "uniform", "distance"),
        whole("components", 1, 40),
    ]),
    "aside/gp-diabetes": ("diabetes", squares, partial(reduced, matern), [
        real("length", 0.01, 1000, "log"), real("alpha", 1e-5, 100, "log"), real("nu", 0.3, 4),
        whole("components", 1, 10),
    ]),
    "aside/mlp-moons": ("moons", log_loss, partial(deep, MLPClassifier, max_iter=12), DEEP),
    "aside/mlp-friedman": ("friedman250", squares, partial(deep, MLPRegressor), [
        whole("layers", 1, 3), whole("hidden", 4, 100, "log"), choice("activation", "relu", "tanh", "logistic"),
        real("alpha", 1e-6, 100, "log"), real("learning_rate_init", 1e-4, 1, "log"),
        whole("batch_size", 8, 128, "log"), whole("max_iter", 3, 40),
    ]),
    "aside/trees-digits": ("digits", log_loss, ExtraTreesClassifier, [
        whole("n_estimators", 5, 20), whole("max_depth", 1, 20), whole("min_samples_leaf", 1, 20),
        real("max_features", 0.01, 1), choice("criterion", "gini", "entropy"), real("ccp_alpha", 1e-5, 0.1, "log"),
    ]),
    "aside/ada-breast": ("breast_cancer", log_loss, boosted, [
        real("learning_rate", 1e-3, 3, "log"), whole("n_estimators", 2, 20), whole("max_depth", 1, 8),
        whole("min_samples_leaf", 1, 50), real("max_features", 0.05, 1),
    ]),
    "aside/gbt-wine": ("wine", log_loss, partial(HistGradientBoostingClassifier, early_stopping=False), [
        real("learning_rate", 1e-3, 2, "log"), whole("max_iter", 2, 30), whole("max_leaf_nodes", 2, 31),
        whole("min_samples_leaf", 1, 60), real("l2_regularization", 1e-6, 100, "log"), real("max_features", 0.1, 1),
    ]),
    "aside/xgb-digits": ("digits250", log_loss, partial(XGBClassifier, n_jobs=1, tree_method="hist"), [
        real("learning_rate", 1e-3, 1, "log"), whole("max_depth", 1, 10), real("min_child_weight", 0.01, 100, "log"),
        real("subsample", 0.1, 1), real("colsample_bytree", 0.1, 1), real("reg_lambda", 1e-4, 100, "log"),
        whole("n_estimators", 5, 30),
    ]),
}

# Each model has a dataset, a function that trains it and returns its losses, one that makes it, and its parameters.
CURVES: dict[str, tuple[str, Callable[..., list[float]], Callable[..., Any], list[Parameter]]] = {
    "curves/gbt-diabetes": ("diabetes", stages, partial(GradientBoostingRegressor, n_estimators=54), [
        real("learning_rate", 1e-3, 1, "log"), whole("max_depth", 1, 8), real("subsample", 0.1, 1),
        real("max_features", 0.05, 1), whole("min_samples_leaf", 1, 60),
    ]),
    "curves/lgbm-breast": ("breast_cancer", rounds, partial(
        LGBMClassifier, n_estimators=81, n_jobs=1, verbose=-1, subsample_freq=1,
    ), [
        real("learning_rate", 1e-3, 1, "log"), whole("num_leaves", 2, 64, "log"), whole("min_child_samples", 1, 60),
        real("colsample_bytree", 0.1, 1), real("reg_lambda", 1e-6, 100, "log"), real("subsample", 0.2, 1),
    ]),
    "curves/mlp-friedman": ("friedman400", passes, partial(MLPRegressor, solver="sgd"), [
        real("learning_rate_init", 1e-5, 1, "log"), whole("hidden_layer_sizes", 4, 128, "log"),
        real("alpha", 1e-6, 10, "log"), whole("batch_size", 8, 128, "log"), real("momentum", 0, 0.99),
    ]),
}
# fmt: on


def data(name: str) -> tuple[Any, Any]:
    """Load a dataset, with at most 400 rows, or as many as its name says. Inputs and real targets are standardised."""
    kind = name.rstrip("0123456789")
    size = int(name[len(kind) :] or 400)
    if kind == "moons":
        return datasets.make_moons(300, noise=0.3, random_state=3)  # type: ignore[no-any-return]
    if kind == "friedman":
        x, y = datasets.make_friedman1(size, noise=1, random_state=3)
    else:
        x, y = getattr(datasets, f"load_{kind}")(return_X_y=True)
        rows = np.random.RandomState(0).permutation(len(x))[:400]
        x, y = x[rows], y[rows]
    x, y = (x - x.mean(0)) / (x.std(0) + 1e-9), (y - y.mean()) / y.std() if y.dtype == float else y
    return x[:size], y[:size]


def rounded(v: float, scale: str = "linear") -> float:
    """Round to three digits that matter: on a logit scale, those of the distance from 0 or 1."""
    size = min(v, 1 - v) if scale == "logit" else abs(v)
    v = round(v, 2 - math.floor(math.log10(size))) if size else 0
    return int(v) if v == int(v) else v


def losses(name: str, x: Any, y: Any, model: Any) -> list[float]:
    """Train a model, and return its losses after each epoch, or the mean loss of a cross-validation."""
    if name in CURVES:
        part = int(len(x) * 0.6)
        found = CURVES[name][1](model, x[:part], y[:part], x[part:], y[part:])
        return [v if v < 2 else 2 for v in found]  # such a training has learned nothing
    loss, folds = MODELS[name][1], list(KFold(3, shuffle=True, random_state=1).split(x))
    try:
        mean = sum(loss(model.fit(x[a], y[a]), x[b], y[b]) / len(folds) for a, b in folds)
    except ValueError:  # the training diverged
        mean = math.inf
    return [mean if math.isfinite(mean) else math.inf]


def record(name: str, trials: int) -> None:
    """Train a model at points that cover its space, then at points near the best of them, and write its file."""
    dataset, _, make, space = CURVES[name] if name in CURVES else MODELS[name]
    x, y = data(dataset)
    results: list[tuple[list[float], list[float]]] = []

    def train(positions: Any) -> None:
        point = [p.at(u) for p, u in zip(space, positions)]
        model = make(**{p.name: p.choices[int(v)] if p.choices else v for p, v in zip(space, point)})
        if "random_state" in model.get_params():
            model.set_params(random_state=0)
        results.append((point, losses(name, x, y, model)))

    for positions in qmc.Sobol(len(space), seed=1).random(trials * 2 // 3):
        train(positions)
    r = np.random.RandomState(5)
    for i in range(trials // 3):
        good = sorted(results, key=lambda result: min(result[1]))[:10]
        center = np.array([p.position(v) for p, v in zip(space, good[r.randint(len(good))][0])])
        step = r.normal(size=len(space)) * [0.03, 0.1, 0.25][i % 3] * (r.rand(len(space)) < 0.6)
        train(np.clip(center + step, 0, 1))
    worst = max(v for _, found in results for v in found if v < math.inf)
    rows = [
        [*(rounded(v, p.scale) for v, p in zip(point, space)), *(rounded(min(v, worst)) for v in found)]
        for point, found in results
    ]
    text = '{"space": [\n' + ",\n".join(json.dumps(p.described()) for p in space) + '\n], "trials": [\n'
    text += ",\n".join(json.dumps(row, separators=(",", ":")) for row in rows) + "\n]}\n"
    (Path(__file__).parent / f"{name}.json.gz").write_bytes(gzip.compress(text.encode(), mtime=0))


if __name__ == "__main__":
    warnings.filterwarnings("ignore")  # that a training has not converged
    with threadpool_limits(1):
        for model in sys.argv[2:]:
            record(model, int(sys.argv[1]))
