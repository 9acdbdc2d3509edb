# SPDX-License-Identifier: Apache-2.0
"""Renders the records in contrib/figures/results as Markdown.

A function for a section takes the results of cpa-verify and then those of the peers.
"""

import statistics
from collections.abc import Iterable, Sequence
from typing import Any

from figure_analyses import PEER, PRESETS, PUBLISHED

Record = dict[str, Any]
Results = dict[str, Record]  # The records of a tool, by their names.

FAILED = {"new violation", "other evidence"}


def table(headings: Sequence[str], rows: Iterable[Sequence[object]], alignment: str = "--:") -> str:
    lines = ["| " + " | ".join(map(str, row)) + " |" for row in [headings, *rows]]
    lines.insert(1, "|---|" + f"{alignment}|" * (len(headings) - 1))
    return "\n".join(lines)


def percent(share: float) -> str:
    """Rounds down, so that 100 % means every line."""
    return f"{int(round(100 * share, 6))} %"


def decided(record: Record) -> float:
    if "failure" in record:
        return 0
    return float(1 - record["open"] / record["checked"])


def unproved(record: Record) -> int:
    return int(record["checked"] - record["proved"])


def cost(record: Record) -> str:
    return f"{record['cpu_seconds']} s, {record['megabytes']} MB" if "cpu_seconds" in record else ""


def count(records: Iterable[Record], key: str, value: object = True) -> int:
    return sum(record.get(key) == value for record in records)


def package(record: Record) -> str:
    return str(record["package"]).replace("=", " ")


def line_counts(record: Record) -> list[object]:
    if "failure" in record:
        return [record["failure"], "", "", "", percent(0)]
    return [*(record[key] for key in ["checked", "proved", "violated", "open"]), percent(decided(record))]


LINE_HEADINGS = ["Checked lines", "Proved", "Violated", "Open", "Decided"]


def best_first(results: Results) -> list[Record]:
    return sorted(results.values(), key=decided, reverse=True)


def averages(results: Results) -> str:
    shares = [decided(record) for record in results.values()]
    median, mean = percent(statistics.median(shares)), percent(statistics.mean(shares))
    return f"The median share of decided lines is **{median}**, and the mean is {mean}."


def packages(ours: Results) -> str:
    rows = [[package(record), *line_counts(record), cost(record)] for record in best_first(ours)]
    return averages(ours) + "\n\n" + table(["Package", *LINE_HEADINGS, "Cost"], rows)


def projects_of_init(ours: Results) -> str:
    def row(record: Record) -> list[object]:
        indexed = record.get("indexed", {})
        share = f"{percent(decided(indexed))} of {indexed['checked']}" if indexed.get("checked") else ""
        program = f"`{record['program']}`" if "program" in record else ""
        return [package(record), f"{record['set_up_seconds']} s", program, *line_counts(record), share, cost(record)]

    headings = ["Package", "`--init`", "Program", *LINE_HEADINGS, "Indexed lines decided", "Cost"]
    paragraphs = [
        f"`--init` sets up {count(ours.values(), 'set_up')} of the {len(ours)} packages. {averages(ours)}",
        table(headings, map(row, best_first(ours))),
    ]
    if reasons := [f"- {name}: {record['reason']}" for name, record in ours.items() if "reason" in record]:
        paragraphs += ["Where it fails, it says:", "\n".join(reasons), "The measurement:"]
    return "\n\n".join(paragraphs)


def libraries(ours: Results, eva: Results, cbmc: Results) -> str:
    rows = [
        [
            name,
            record.get("checked", ""),
            record.get("failure") or unproved(record),
            cost(record),
            eva[name].get("failure") or "{counted} ({alarms})".format(**eva[name]),
            cost(eva[name]),
            cbmc[name].get("failure") or ("proved" if cbmc[name]["safe"] else "not proved"),
        ]
        for name, record in ours.items()
    ]
    headings = ["Library", "Checked lines", "Left by `cpa-verify`", "Cost", "Left by Eva", "Eva's cost", "CBMC"]
    both = [name for name in ours if "failure" not in ours[name] and "failure" not in eva[name]]
    return (
        f"`cpa-verify` proves {count(ours.values(), 'safe')} of the {len(ours)} libraries completely, "
        f"Eva {count(eva.values(), 'safe')} and CBMC {count(cbmc.values(), 'safe')}. "
        f"In the {len(both)} that Eva also finishes,\n"
        f"`cpa-verify` leaves {sum(unproved(ours[name]) for name in both)} lines to review, "
        f"and Eva {sum(eva[name]['counted'] for name in both)}.\n\n{table(headings, rows)}"
    )


def outcome(record: Record | None) -> str:
    if record is None:
        return "not run"
    return record.get("failure") or ("**found**" if record["found"] else "missed")


def bugs(ours: Results, afl: Results) -> str:
    rows, totals = [], []
    for tuned, description in (False, "not tuned on"), (True, "tuned on"):
        names = [name for name in ours if ours[name]["tuned"] == tuned]
        for name in names:
            record = ours[name]
            rows.append([package(record), f"`{record['patch']}`", description, outcome(record), outcome(afl.get(name))])
        both = [name for name in names if name in afl]
        totals.append(
            f"- Of the {len(names)} bugs that it was {description}, `cpa-verify` finds "
            f"{count((ours[name] for name in names), 'found')}. AFL++ runs on {len(both)} of them and finds "
            f"{count((afl[name] for name in both), 'found')}, where `cpa-verify` finds "
            f"{count((ours[name] for name in both), 'found')}."
        )
    return "\n".join(totals) + "\n\n" + table(["Package", "Patch removed", "Set", "`cpa-verify`", "AFL++"], rows)


def changes(ours: Results, afl: Results) -> str:
    rows = [
        [
            package(record),
            *(cell for key in ["removal", "fix"] for cell in [record[key]["answer"], cost(record[key])]),
            outcome(afl.get(name)),
        ]
        for name, record in ours.items()
    ]
    return table(["Package", "Fix removed", "Cost", "Fix restored", "Cost", "AFL++"], rows)


def runs_of(results: Results, analysis: str) -> list[Record]:
    return [record for record in results.values() if record["analysis"] == analysis]


def solved(results: Results, analysis: str) -> list[Record]:
    return [record for record in runs_of(results, analysis) if record["status"] == "correct"]


def analyses(ours: Results, cbmc: Results) -> str:
    def counts(results: Results, analysis: str) -> list[int]:
        runs, correct = runs_of(results, analysis), solved(results, analysis)
        proofs, violations = count(correct, "verdict", "true"), count(correct, "verdict", "false")
        return [len(runs), len(correct), proofs, violations, count(runs, "status", "wrong")]

    rows = [[f"`{name}`", PUBLISHED.get(name, ""), *counts(ours, name)] for name in PRESETS]
    rows.append(["CBMC", "", *counts(cbmc, PEER)])
    return table(["Preset or peer", "Publication", "Tasks", "Solved", "Proofs", "Bugs", "Wrong"], rows)


# The rows of the README


def analyses_row(ours: Results, cbmc: Results) -> list[str]:
    numbers = [len(solved(ours, name)) for name in PUBLISHED]
    return [
        f"**Published analyses:** solved, of {len(cbmc)} tasks of SV-Benchmarks",
        f"{min(numbers)} to {max(numbers)} by one alone, {len(solved(ours, 'default'))} by default",
        f"CBMC {len(solved(cbmc, PEER))}",
    ]


def bugs_row(ours: Results, afl: Results) -> list[str]:
    return [
        f"**Real bugs:** found, of {len(afl)} in Debian programs",
        str(count((ours[name] for name in afl), "found")),
        f"AFL++ {count(afl.values(), 'found')}",
    ]


def changes_row(ours: Results, afl: Results) -> list[str]:
    caught = sum(record["removal"]["answer"] in FAILED for record in ours.values())
    passed = sum(record["fix"]["answer"] == "passed" for record in ours.values())
    return [
        f"**Checked changes:** caught, of {len(ours)} commits that bring these bugs back",
        f"{caught}; {passed} of the {len(ours)} fixes pass",
        f"AFL++ {count(afl.values(), 'found')}",
    ]


def proofs_row(ours: Results, eva: Results, unseen: Results) -> list[str]:
    shares = [decided(record) for record in unseen.values()]
    spread = f"median {percent(statistics.median(shares))} ({percent(min(shares))} to {percent(max(shares))})"
    programs = f"lines decided in {len(unseen)} widely installed programs, not tuned on"
    return [
        f"**Proofs:** libraries proved completely, of {len(ours)}<br>{programs}",
        f"{count(ours.values(), 'safe')}<br>{spread}",
        f"Frama-C Eva {count(eva.values(), 'safe')}<br>not run",
    ]
