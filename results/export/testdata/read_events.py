"""Prints what TensorBoard reads of a folder: the points of each trial, and its row in the tab HPARAMS."""

import json
import sys

from tensorboard import context
from tensorboard.backend.event_processing import data_provider, plugin_event_multiplexer
from tensorboard.plugins import base_plugin
from tensorboard.plugins.hparams import api_pb2, backend_context, list_session_groups

folder = sys.argv[1]
events = plugin_event_multiplexer.EventMultiplexer().AddRunsFromDirectory(folder)
events.Reload()
points = {
    run: {
        tag: [[e.step, str(e.tensor_proto.float_val[0])] for e in events.Tensors(run, tag)]
        for tag in events.Runs()[run]["tensors"]
        if not tag.startswith("_hparams_/")
    }
    for run in events.Runs()
}

provider = data_provider.MultiplexerDataProvider(events, folder)
request = api_pb2.ListSessionGroupsRequest(
    start_index=0, slice_size=100, allowed_statuses=[api_pb2.STATUS_SUCCESS, api_pb2.STATUS_FAILURE]
)
backend = backend_context.Context(base_plugin.TBContext(data_provider=provider))
found = list_session_groups.Handler(context.RequestContext(), backend, "", request).run()
params = {
    group.sessions[0].name: {k: getattr(v, v.WhichOneof("kind")) for k, v in group.hparams.items()}
    for group in found.session_groups
}
json.dump({"points": points, "params": params}, sys.stdout)
