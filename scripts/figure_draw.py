# SPDX-License-Identifier: Apache-2.0
"""Draws the set `unseen` from the index of Debian's archive, by the rule in contrib/figures/README.md."""

import collections
import dataclasses
import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

SUITE = "bookworm"
PRIORITIES = ["required", "important", "standard"]
MOST_BYTES = 3_000_000
LINES = range(2_000, 60_001)
SIZE = 10

Stanza = dict[str, str]


@dataclasses.dataclass(frozen=True)
class Candidate:
    """A source package, and the binary package that gives it its place."""

    source: str
    version: str
    binary: str
    priority: str
    dependents: int

    @property
    def pin(self) -> str:
        return f"{self.source}={self.version}"

    def place(self) -> tuple[int, int, str]:
        rank = PRIORITIES.index(self.priority) if self.priority in PRIORITIES else len(PRIORITIES)
        return rank, -self.dependents, self.binary


def stanzas(index: str) -> list[Stanza]:
    """Parses a file `Packages` or `Sources`. The lines of a field are joined."""
    paragraphs = index.replace("\n ", " ").strip().split("\n\n")
    return [dict(re.findall(r"^([^:\n]+): *(.*)", text, re.MULTILINE)) for text in paragraphs]


def source_of(package: Stanza) -> str:
    return package.get("Source", package["Package"]).split()[0]


def is_c_program(package: Stanza) -> bool:
    tags = set(package.get("Tag", "").replace(",", " ").split())
    languages = {tag for tag in tags if tag.startswith("implemented-in::")}
    return "role::program" in tags and languages == {"implemented-in::c"}


def dependents(packages: list[Stanza]) -> dict[str, list[str]]:
    """For each name, the source of each package that needs or recommends it."""
    sources = collections.defaultdict(list)
    for package in packages:
        relations = ",".join(package.get(key, "") for key in ["Pre-Depends", "Depends", "Recommends"])
        for name in set(re.findall(r"(?:^|[,|]) *([a-z0-9][a-z0-9+.-]*)", relations)):
            sources[name].append(source_of(package))
    return sources


def candidates(packages: list[Stanza], sources: list[Stanza], known: set[str]) -> list[Candidate]:
    """The candidates in their order, without the source packages in `known`."""
    versions = {
        source["Package"]: source["Version"]
        for source in sources
        if source.get("Extra-Source-Only") != "yes"
        and sum(map(int, source["Files"].split()[1::3])) <= MOST_BYTES
    }
    users = dependents(packages)
    ranked = []
    for package in filter(is_c_program, packages):
        name, source = package["Package"], source_of(package)
        if source in versions and source not in known:
            count = sum(user != source for user in users.get(name, []))
            ranked.append(Candidate(source, versions[source], name, package["Priority"], count))
    first: dict[str, Candidate] = {}
    for candidate in sorted(ranked, key=Candidate.place):
        first.setdefault(candidate.source, candidate)
    return list(first.values())


def lines_of_c(root: Path) -> int:
    """Counts the lines of the `.c` files, without the copies that patching leaves in `.pc`."""
    files = (file for file in root.rglob("*.c") if ".pc" not in file.relative_to(root).parts)
    return sum(file.read_bytes().count(b"\n") for file in files if file.is_file())


def manifest(ordered: Iterable[Candidate], unpack: Callable[[str], Path]) -> Iterator[str]:
    """Yields the tables of the set, and a comment for each candidate that is skipped.

    `unpack` returns the patched sources of `NAME=VERSION`.
    """
    drawn = 0
    for candidate in ordered:
        lines = lines_of_c(unpack(candidate.pin))
        facts = f"{candidate.priority}, {candidate.dependents} dependents, {lines} lines"
        if lines not in LINES:
            yield f"# Skipped: {candidate.source} ({facts})\n"
            continue
        yield (
            f'["{candidate.source}"] # {facts}\npackage = "{candidate.pin}"\n'
            f'patched = true\nbinary = "{candidate.binary}"\n'
        )
        drawn += 1
        if drawn == SIZE:
            return
