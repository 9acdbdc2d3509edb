# SPDX-License-Identifier: Apache-2.0
"""Reads the manifests in contrib/figures, and fetches and configures the programs that they pin.

The sources come from Debian's archive through a private configuration of apt, so nothing is
installed. contrib/figures/README.md describes the manifests.
"""
import dataclasses
import functools
import glob
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import tomllib
from pathlib import Path

MANIFESTS = Path(__file__).resolve().parent.parent / "contrib/figures"
SETS = ["unseen", "wide", "projects", "libraries", "bugs"]
DEFAULT_FOLDER = Path.home() / ".cache/cpa-tools/figures"
INPUT_BYTES = 64

SUITES = ["trixie", "bookworm"]
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
# The programs that fetching and configuring need, with their Debian packages.
NEEDED = {"apt-get": "apt", "dpkg-source": "dpkg-dev", "gcc": "gcc", "make": "make",
          "cmake": "cmake", "patch": "patch", "bison": "bison", "flex": "flex",
          "autoconf": "autoconf", "automake": "automake"}
# The keys of an entry that determine its folder.
RECIPE_KEYS = ["package", "patched", "patch", "revert", "prepare"]


class CorpusError(Exception):
    """A program cannot be had. The message tells the user why."""


@dataclasses.dataclass
class Program:
    """An entry of a manifest. `root` is the folder of its sources."""
    set: str
    name: str
    root: Path
    entry: dict

    def arguments(self):
        """Returns the flags and the files, as a compiler that runs in `root` takes them."""
        words = []
        for word in shlex.split(self.entry.get("arguments", "")):
            words += sorted(glob.glob(word, root_dir=self.root)) or [word]
        if self.set == "libraries":
            words += [f"-DSIZE={INPUT_BYTES}", str(MANIFESTS / "targets/driver.c")]
        if "target" in self.entry:
            words.append(str((MANIFESTS / self.entry["target"]).resolve()))
        return words

    def verifier_arguments(self):
        """Returns the arguments with which cpa-verify checks the program."""
        options = ["--64"]
        if "target" in self.entry and self.set != "libraries":
            options += ["--max-len", str(INPUT_BYTES)]
        if "sample" in self.entry:
            options += ["--sample", self.entry["sample"]]
        return options + self.arguments()

    def reverting_script(self):
        """Returns the shell commands that remove the fix of a known bug."""
        return self.entry.get("revert", f"patch -R -p1 < debian/patches/{self.entry['patch']}")

    @property
    def stamp(self):
        """The file that holds the recipe, once the sources are ready."""
        return self.root.with_name(f"{self.name}.ready")

    def recipe(self):
        return json.dumps([self.entry.get(key) for key in RECIPE_KEYS])

    def is_ready(self):
        return self.root.is_dir() and self.stamp.exists() and self.stamp.read_text() == self.recipe()


def read_set(name, folder):
    """Returns the programs of a set, whose sources belong in `folder`/SET/NAME."""
    manifest = tomllib.loads((MANIFESTS / f"{name}.toml").read_text())
    return [Program(name, program, folder.resolve() / name / program, entry)
            for program, entry in manifest.items()]


def known_packages():
    """Returns the source packages that the verifier has been developed or measured with."""
    listed = [line for line in (MANIFESTS / "known.txt").read_text().splitlines() if line[0] != "#"]
    pins = [program.entry["package"] for name in SETS if name != "unseen"
            for program in read_set(name, MANIFESTS)]
    return {pin.split("=")[0] for pin in listed + pins}


def output_of(command, **options):
    """Runs a command. If it fails, the error has the end of its output."""
    process = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True, errors="replace", **options)
    if process.returncode != 0:
        last_lines = "\n".join(process.stdout.splitlines()[-15:])
        raise CorpusError(f"{shlex.join(map(str, command))} failed:\n{last_lines}")
    return process.stdout


class Archive:
    """The source packages of a Debian mirror; by default, of the one that this machine uses."""

    def __init__(self, folder, mirror=None, binary_suite=None):
        """With `binary_suite`, the index also lists the binary packages of that suite."""
        self.folder = folder.resolve() / "apt"
        self.mirror = mirror
        self.binary_suite = binary_suite

    @functools.cached_property
    def apt_options(self):
        """The options that make apt use the private index, which the first use downloads."""
        if missing := [package for tool, package in NEEDED.items() if not shutil.which(tool)]:
            raise CorpusError(f"install the packages {' '.join(missing)}")
        mirror = self.mirror or self.mirror_of_machine()
        (self.folder / "lists/partial").mkdir(parents=True, exist_ok=True)
        (self.folder / "status").touch()
        lines = [f"deb-src [signed-by={KEYRING}] {mirror} {suite} main\n" for suite in SUITES]
        if self.binary_suite:
            lines.append(f"deb [arch=amd64 signed-by={KEYRING}] {mirror} {self.binary_suite} main\n")
        (self.folder / "sources.list").write_text("".join(lines))
        settings = {"Dir::Etc::SourceList": self.folder / "sources.list",
                    "Dir::Etc::SourceParts": "-",
                    "Dir::State::Lists": self.folder / "lists",
                    "Dir::State::Status": self.folder / "status",
                    "Dir::Cache": self.folder}
        options = [f"--option={key}={value}" for key, value in settings.items()]
        output_of(["apt-get", *options, "update", "--error-on=any"])
        return options

    @staticmethod
    def mirror_of_machine():
        command = ["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)"]
        for address in output_of(command).split():
            if address.endswith("/debian/"):
                return address
        raise CorpusError("this machine uses no mirror of Debian; name one with --mirror")

    def index(self, suite, kind):
        """Returns the text of a suite's index; `kind` is `Packages` or `Sources`."""
        command = ["apt-get", *self.apt_options, "indextargets", "--format", "$(FILENAME)",
                   f"Codename: {suite}", f"Identifier: {kind}"]
        return output_of(["/usr/lib/apt/apt-helper", "cat-file", output_of(command).strip()])

    def versions(self, package):
        description = output_of(["apt-cache", *self.apt_options, "showsrc", "--only-source", package])
        return re.findall(r"^Version: (.*)", description, re.MULTILINE)

    def download(self, pin, destination):
        """Downloads the files of `PACKAGE=VERSION`. Another version never takes its place."""
        package, version = pin.split("=")
        if version not in (versions := self.versions(package)):
            raise CorpusError(
                f"version {version} of {package} is no longer available; the mirror has "
                f"{', '.join(versions) or 'no version'}. Name a snapshot of Debian's archive with "
                "--mirror, or pin another version in contrib/figures")
        command = ["apt-get", *self.apt_options, "source", "--only-source", "--download-only", pin]
        output_of(command, cwd=destination)


def unpack(program, downloads):
    """Unpacks the package with Debian's patches if the entry asks for them, else as released upstream."""
    if program.entry.get("patched") or "patch" in program.entry:
        output_of(["dpkg-source", "--no-copy", "--extract", *downloads.glob("*.dsc"), program.root])
    else:
        program.root.mkdir()
        tarballs = [file for file in downloads.glob("*.orig.tar.*") if file.suffix != ".asc"]
        output_of(["tar", "-xf", *tarballs, "-C", program.root, "--strip-components=1"])


def fetch(program, archive):
    """Downloads, unpacks and configures a program, in place of whatever its folder holds."""
    program.root.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as downloads:
        archive.download(program.entry["package"], downloads)
        program.stamp.unlink(missing_ok=True)
        shutil.rmtree(program.root, ignore_errors=True)
        unpack(program, Path(downloads))
    scripts = [program.entry.get("prepare", "")]
    if "patch" in program.entry:
        scripts.insert(0, program.reverting_script())
    environment = {**os.environ, "FIGURES": str(MANIFESTS)}
    output_of(["sh", "-ec", "\n".join(scripts)], cwd=program.root, env=environment)
    program.stamp.write_text(program.recipe())
