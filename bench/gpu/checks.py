"""The parts that check whether the GPU computes correctly."""

from __future__ import annotations

import os
import re
import shutil
from contextlib import ExitStack
from pathlib import Path

from processes import Failure, Process, run, say
from settings import ROOT, Settings
from table import SWATH

DOCTOR_SECONDS = 60
TEST_SECONDS = 90

# The tests that use a device, by package.
DEVICE_TESTS = {"trainer": "Device", "trainer/device": ".", "trainer/vit": "Device", "trainer/dcgan": "Device"}
STAND_IN_TESTS = "StandIn|Emulator"  # these never use the GPU


def doctor(s: Settings) -> None:
    """Runs `swath doctor`. Its exit status is not enough, because a failed self-check is only a warning."""
    with s.table.attempt("doctor", SWATH):
        checks = run(["swath", "doctor", "--json"], s.log("doctor"), s.deadline(DOCTOR_SECONDS), s.scratch).records()
        for check in checks:
            if check["check"] in ("gpus", "self-check"):
                say(check["says"])
        results = {check["gpu"]["result"] for check in checks if "gpu" in check}
        if results != {"passed"}:
            raise Failure(", ".join(sorted(results - {"passed"})) or "no GPU")
        s.table.put("doctor", SWATH, "passed")


def test_binary(s: Settings, package: str) -> Path:
    """Returns the tests of a package, and builds them if they are missing."""
    directory = Path(os.environ.get("TEST_BINARIES") or s.scratch).resolve()
    binary = directory / f"{Path(package).name}.test"
    if not binary.exists():
        if not shutil.which("go"):
            raise Failure(f"no {binary.name}, and no Go")
        run(["go", "test", "-c", "-o", binary, f"./{package}"], s.log("build", package), s.end, ROOT)
    return binary


def tests(s: Settings) -> None:
    """Runs the device tests of all packages side by side."""
    rows = {f"tests of {package}": package for package in DEVICE_TESTS}
    started: dict[str, Process] = {}
    with ExitStack() as stack:
        for row in filter(s.only.search, rows):
            package = rows[row]
            with s.table.attempt(row, SWATH):
                command: list[str | Path] = ["env", "SWATH_DEVICE_TESTS=cuda", test_binary(s, package), "-test.v"]
                command += ["-test.run", DEVICE_TESTS[package], "-test.skip", STAND_IN_TESTS]
                process = Process(command, s.log(row), s.deadline(TEST_SECONDS), ROOT / package)
                started[row] = stack.enter_context(process)
        for row, process in started.items():
            with s.table.attempt(row, SWATH):
                s.table.put(row, SWATH, f"{count_passed_tests(process)} passed")


def count_passed_tests(process: Process) -> int:
    """Waits for a test binary, which must pass at least one test and fail none."""
    try:
        process.wait()
    finally:
        if failed := re.findall(r"--- FAIL: (\S+)", process.output()):
            say("failed: " + " ".join(failed[:20]))
    passed = len(re.findall(r"^--- PASS", process.output(), re.MULTILINE))
    if passed == 0:
        raise Failure("no test ran")
    return passed
