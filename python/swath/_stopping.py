"""Ends an objective with an exception when swath stops its trial, so that its `finally` and `with` blocks run."""

from __future__ import annotations

import os
import signal
import threading
from typing import Any

EXIT_CODE = 128 + signal.SIGTERM
WAIT_SECONDS = 1.0  # for an objective to end itself; it is killed after the grace period, by default 10


class Stop:
    """Handles the SIGTERM with which swath prunes, cancels or moves a trial."""

    def __init__(self) -> None:
        """Start without a request."""
        self.requested = False
        self.polled = False  # the objective calls should_prune, so it can end at a point of its own choice
        self._ending = False  # another exception would interrupt the cleanup

    def install_sigterm_handler(self) -> None:
        """Handle the signal in this process, but not in its children, which libraries terminate with it."""
        signal.signal(signal.SIGTERM, self._on_sigterm)
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._restore_default_handler)

    def poll_stop_request(self) -> bool:
        """Report whether the objective should end itself now."""
        self.polled, self._ending = True, self.requested
        return self._ending

    def ignore_sigterm(self) -> None:
        """Ignore the signal from now on, because the objective has ended."""
        self._ending = True
        signal.signal(signal.SIGTERM, signal.SIG_IGN)

    def _restore_default_handler(self) -> None:
        if signal.getsignal(signal.SIGTERM) == self._on_sigterm:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)

    def _on_sigterm(self, *_: Any) -> None:
        first, self.requested = not self.requested, True
        if self._ending:
            return
        if first and self.polled:
            timer = threading.Timer(WAIT_SECONDS, signal.pthread_kill, (threading.get_ident(), signal.SIGTERM))
            timer.daemon = True
            timer.start()
            return
        self._ending = True
        raise SystemExit(EXIT_CODE)  # `except Exception` does not catch it
