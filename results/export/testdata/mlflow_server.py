"""Serves MLflow from a folder, prints the address, and answers each line of input, the name of an experiment, with its runs.

MLflow's own client reads the runs from the server. Both are in one process, as to import MLflow takes longer than the test.
"""

import json
import os
import sys
import threading

folder = sys.argv[1]
os.environ["_MLFLOW_SERVER_FILE_STORE"] = f"sqlite:///{folder}/mlflow.db"  # as `mlflow server` hands it to its workers
os.environ["_MLFLOW_SERVER_ARTIFACT_ROOT"] = folder

from mlflow.server import app  # noqa: E402
from mlflow.tracking import MlflowClient  # noqa: E402
from werkzeug.serving import make_server  # noqa: E402

server = make_server("127.0.0.1", 0, app, threaded=True)
threading.Thread(target=server.serve_forever, daemon=True).start()
address = f"http://127.0.0.1:{server.server_port}"
print(json.dumps(address), flush=True)

client = MlflowClient(address)
for line in sys.stdin:
    experiment = client.get_experiment_by_name(line.strip()).experiment_id
    runs = client.search_runs([experiment], order_by=["attributes.run_name"])
    answer = [
        {
            "name": run.info.run_name,
            "status": run.info.status,
            "params": run.data.params,
            "tags": run.data.tags,
            "metrics": {
                name: [[m.step, str(m.value)] for m in client.get_metric_history(run.info.run_id, name)]
                for name in run.data.metrics
            },
        }
        for run in runs
    ]
    print(json.dumps(answer), flush=True)
