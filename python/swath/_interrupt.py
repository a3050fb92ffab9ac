"""Starts the binary so that only this process can interrupt it.

Ctrl-C then reaches it once, and in the same way from a terminal and a notebook.
"""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

from ._program import environ_with_active_python, find_binary

SendInterrupt = Callable[[], None]


@contextlib.contextmanager
def start_interruptible_binary(
    args: list[str], **streams: Any
) -> Iterator[tuple[subprocess.Popen[bytes], SendInterrupt]]:
    """Run the binary. Yield its process, and a function that asks it to shut down gracefully."""
    command, env = [find_binary(), *args], environ_with_active_python()
    if sys.platform == "win32":
        import msvcrt

        # Windows sends signals only through a console, which a notebook may not have. So the binary watches a pipe:
        # see cli/signals_windows.go.
        read_end, write_end = os.pipe()
        with open(read_end, "rb"), open(write_end, "wb") as pipe:
            handle = msvcrt.get_osfhandle(read_end)
            os.set_handle_inheritable(handle, True)
            with subprocess.Popen(
                command,
                env={**env, "SWATH_INTERRUPT_PIPE": str(handle)},
                startupinfo=subprocess.STARTUPINFO(lpAttributeList={"handle_list": [handle]}),
                creationflags=subprocess.CREATE_NEW_PROCESS_GROUP,
                **streams,
            ) as process:
                yield process, pipe.close
    else:
        with subprocess.Popen(command, env=env, start_new_session=True, **streams) as process:
            yield process, lambda: process.send_signal(signal.SIGINT)
