"""Serve the learning curves of LCBench from YAHPO Gym's surrogate model.

The argument is a directory with model.onnx and encoding.json.
Each input line is {"task": ID, "point": [7 hyperparameters]}.
The reply is a JSON list of the validation errors, in percent, after each of 50 epochs.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

import numpy as np
import onnxruntime

EPOCHS = 50


def main() -> None:
    """Reply to requests until standard input ends."""
    directory = Path(sys.argv[1])
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    model = onnxruntime.InferenceSession(str(directory / "model.onnx"), options)
    codes = json.loads((directory / "encoding.json").read_text())["OpenML_task_id"]
    for line in sys.stdin:
        request = json.loads(line)
        # The model's epoch 1 is the evaluation before any training.
        numbers = np.array([[epoch, *request["point"]] for epoch in range(2, EPOCHS + 2)], np.float32)
        task = np.full((EPOCHS, 1), codes[request["task"]], np.int32)
        accuracy = model.run(None, {"x_cat": task, "x_cont": numbers})[0][:, 1]
        print(json.dumps((100 - accuracy).tolist()) + "\n", end="", flush=True)


if __name__ == "__main__":
    main()
