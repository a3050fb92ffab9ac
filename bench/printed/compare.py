"""Compares the CPU time of two swath binaries for scripts that print 100,000 lines: compare.py OLD NEW [PAIRS]"""
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile

LINES = 100_000


def cpu_time(binary, output, quiet, trials):
    """Returns the CPU time of `swath run` and its children. The first trials are quiet, and the others copy the output."""
    with tempfile.TemporaryDirectory() as d:
        pathlib.Path(d, "output").write_text(output)
        pathlib.Path(d, "s.yaml").write_text(
            f"command: [sh, -c, '[ $0 -lt {quiet} ] && echo val_acc=0 || cat output', '${{x}}']\n"
            f"method: grid\nmetric: {{name: val_acc, goal: maximize}}\nparameters: {{x: {{values: {list(range(trials))}}}}}\n"
        )
        before = os.times()
        env = dict(os.environ, SWATH_HOME=d + "/home", SWATH_HTTP="off")
        subprocess.run([binary, "run", "s.yaml", "--slots", "1"], cwd=d, env=env, check=True, capture_output=True)
        after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system


def main(old, new, pairs="5"):
    # Workers look more closely at the first ten trials of a sweep, so later ones are measured separately.
    for every, quiet, trials in ((1000, 10, 20), (1, 10, 13), (1, 0, 1)):
        output = "".join(
            f"step={i} train_loss={1 / i:.6f} grad_norm={i % 97 / 10} lr=0.001" + (f" val_acc={i % 7919 / 1e4}\n" if i % every == 0 else "\n")
            for i in range(1, LINES + 1)
        )
        times = [[cpu_time(os.path.abspath(b), output, quiet, trials) for b in (old, new)] for _ in range(int(pairs))]
        a, b, ratio = (statistics.median(column) for column in zip(*[(a, b, b / a) for a, b in times]))
        print(f"objective on every {every} lines, trials {quiet} to {trials - 1}: {a:.2f} s, {b:.2f} s, median ratio {ratio:.2f}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
