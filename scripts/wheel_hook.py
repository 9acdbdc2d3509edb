# SPDX-License-Identifier: Apache-2.0
"""The build hook of pyproject.toml: gives Hatchling the files that `cargo xtask stage` lays out.

An installer puts them into its prefix, so the programs find Z3 at the same relative path as in the archive.
"""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import sys
import tempfile
from importlib.metadata import distribution
from pathlib import Path
from typing import Any

from hatchling.builders.config import BuilderConfig
from hatchling.builders.hooks.plugin.interface import BuildHookInterface

PREREQUISITES = {
    "cargo": "Rust is missing; install it from https://rustup.rs",
    os.environ.get("CXX", "c++").split()[0]: "a C++ compiler is missing; on Debian and Ubuntu: apt-get install g++",
}


def platform_tag() -> str:
    """The tag of PEP 600 for this machine, whose C library is the oldest that the programs run with."""
    library, version = platform.libc_ver()
    if library != "glibc":
        sys.exit("error: cpa-tools needs Linux with glibc")
    return f"manylinux_{version.replace('.', '_')}_{platform.machine()}"


class Programs(BuildHookInterface[BuilderConfig]):
    """Builds the programs, and adds them to the wheel with Z3, the header and the manual."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Runs before the wheel is written."""
        build_data.update(pure_python=False, tag=f"py3-none-{platform_tag()}")
        for program, advice in PREREQUISITES.items():
            if shutil.which(program) is None:
                sys.exit(f"error: {advice}")
        environment = dict(os.environ)
        # A checkout that has been set up keeps its Z3, and so reuses what it has compiled.
        if not Path(self.root, "third_party/z3").exists():
            environment.setdefault("Z3_LIBRARY_PATH_OVERRIDE", str(distribution("z3-solver").locate_file("z3/lib")))
        self.stage = tempfile.TemporaryDirectory()
        stage = Path(self.stage.name)
        if subprocess.call(["cargo", "xtask", "stage", stage], cwd=self.root, env=environment) != 0:
            sys.exit("error: the programs could not be built; see above")
        build_data["shared_scripts"] = {str(program): program.name for program in (stage / "bin").iterdir()}
        # With `bypass-selection`, Hatchling takes nothing from a folder, so each file is named.
        data = [path for folder in ("include", "lib", "share") for path in (stage / folder).rglob("*") if path.is_file()]
        build_data["shared_data"] = {str(path): str(path.relative_to(stage)) for path in data}

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        """Runs after the wheel is written."""
        self.stage.cleanup()
