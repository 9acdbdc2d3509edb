# SPDX-License-Identifier: Apache-2.0
"""Runs one analysis of each publication, and CBMC, on a sample of SV-Benchmarks."""

import json
import subprocess
from pathlib import Path
from typing import Any

FIGURES = Path(__file__).resolve().parent.parent / "contrib/figures"
SECONDS = 2
# The preset that stands for each publication.
PUBLISHED = {
    "predicate": "Adjustable-block encoding",
    "octagon-refiner": "Octagons",
    "kinduction": "A unifying view",
    "predicate-bam": "Copy-on-write refinement",
    "bmc-la": "Loop abstraction",
}
PRESETS = [*PUBLISHED, "default"]
PEER = "cbmc"
WRONG_VERDICT = 2  # The exit code of cpa-bench, whose results are complete then.


class BenchError(Exception):
    """The tasks cannot be run. The message tells the user why."""


def task_files(tasks: Path) -> list[Path]:
    lines = (FIGURES / "analyses.set").read_text().splitlines()
    files = [tasks.resolve() / line for line in lines if not line.startswith("#")]
    if missing := [file for file in files if not file.exists()]:
        raise BenchError(f"{missing[0]} does not exist; name the folder `c` of SV-Benchmarks")
    return files


def measure(name: str, verifier: Path, tasks: Path, runs: Path) -> list[dict[str, Any]]:
    """Returns a record for each task, of a preset or of `PEER`. Runs that `runs` has are not repeated."""
    runs.mkdir(parents=True, exist_ok=True)
    results = runs / f"{name}.jsonl"
    command: list[str | Path] = [verifier.with_name("cpa-bench"), "run", *task_files(tasks)]
    command += ["--property", "unreach-call", "--timelimit", f"{SECONDS}s", "--walllimit", "60s"]
    command += ["--resume", "--output", results, "--tool"]
    if name == PEER:
        command += [f"cbmc={FIGURES / 'cbmc-deepening'}"]
    else:
        command += [f"cpa-verify={verifier}", "--", "--cores", "1", "--preset", name]
    if subprocess.run(command, check=False).returncode not in (0, WRONG_VERDICT):
        raise BenchError(f"cpa-bench has failed for {name}")
    latest = {run["task"]: run for run in map(json.loads, results.read_text().splitlines())}
    return [
        {"name": f"{name} {task}", "analysis": name, "task": task}
        | {key: run[key] for key in ["verdict", "status", "cpu_s"]}
        for task, run in latest.items()
    ]
