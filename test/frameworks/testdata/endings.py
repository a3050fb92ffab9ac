"""Trains the Hugging Face example once per learning rate, and then evaluates it on a test set in eight ways.

It records the output of each part in RATE-PART.stdout and RATE-PART.stderr, and the Trainer's own numbers in RATE.json.
"""

import json
import logging
import os
import sys
from contextlib import contextmanager
from pathlib import Path

import train


@contextmanager
def recorded(name):
    streams = {"stdout": sys.stdout, "stderr": sys.stderr}
    originals = [os.dup(stream.fileno()) for stream in streams.values()]
    for suffix, stream in streams.items():
        with open(f"{name}.{suffix}", "w") as file:
            os.dup2(file.fileno(), stream.fileno())
    try:
        yield
    finally:
        for original, stream in zip(originals, streams.values()):
            stream.flush()
            os.dup2(original, stream.fileno())


def heading_dict(trainer):
    print("Scoring the test set...")
    print(trainer.evaluate(TEST))


def heading_keys(trainer):
    metrics = trainer.evaluate(TEST)
    print("Test results:")
    for key, value in metrics.items():
        print(f"  {key}: {value:.4f}")


ENDINGS = {
    "titled": lambda trainer: print("Test results:", trainer.evaluate(TEST)),
    "logged": lambda trainer: logging.info("Test metrics: %s", trainer.evaluate(TEST)),
    "heading_dict": heading_dict,
    "heading_keys": heading_keys,
    "log_metrics": lambda trainer: trainer.log_metrics("test", trainer.evaluate(TEST)),
    "bare": lambda trainer: print(trainer.evaluate(TEST)),
    "own_words": lambda trainer: print(f"Test loss: {trainer.evaluate(TEST)['eval_loss']:.4f}"),
    "prefixed": lambda trainer: print(trainer.evaluate(TEST, metric_key_prefix="test")),
}

# The validation labels are inverted, so the trial that learns more loses, although its test loss is the lowest of all values.
TEST, VALIDATION = train.make_dataset(64, seed=3), train.make_dataset(64, seed=2)
VALIDATION.datasets["labels"] ^= 1

logging.basicConfig(level=logging.INFO, format="%(asctime)s - %(levelname)s - %(message)s")
for rate in sys.argv[1:]:
    with recorded(f"{rate}-training"):
        train.set_seed(0)
        config = train.BertConfig(
            vocab_size=train.VOCABULARY,
            hidden_size=32,
            num_hidden_layers=1,
            num_attention_heads=2,
            intermediate_size=64,
            pad_token_id=None,
        )
        args = train.TrainingArguments(
            learning_rate=float(rate),
            num_train_epochs=4,
            per_device_train_batch_size=32,
            eval_strategy="epoch",
            logging_strategy="epoch",
            save_strategy="no",
        )
        model = train.BertForSequenceClassification(config)
        trainer = train.Trainer(model, args, train_dataset=train.make_dataset(512, seed=1), eval_dataset=VALIDATION)
        trainer.train()
    curve = [entry["eval_loss"] for entry in trainer.state.log_history if "eval_loss" in entry]
    for name, ending in ENDINGS.items():
        with recorded(f"{rate}-{name}"):
            ending(trainer)
    Path(f"{rate}.json").write_text(json.dumps({"curve": curve, "test": trainer.state.log_history[-1]["test_loss"]}))
