# SPDX-License-Identifier: Apache-2.0
"""Builds the wheel with a stand-in for Cargo. Needs Hatchling on the PYTHONPATH."""

import os
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

STAGED = ["bin/cpa-verify", "include/cpa.h", "lib/cpa-tools/libz3.so.5", "share/man/man1/cpa-verify.1"]


class Wheel(unittest.TestCase):
    def test_has_all_staged_files(self):
        with tempfile.TemporaryDirectory() as folder:
            cargo = Path(folder, "cargo")
            cargo.write_text("#!/bin/sh\n" + "".join(f'install -D /dev/null "$3/{name}"\n' for name in STAGED))
            cargo.chmod(0o755)
            command = [sys.executable, "-m", "hatchling", "build", "--target", "wheel", "--directory", folder]
            environment = os.environ | {"PATH": f"{folder}:{os.environ['PATH']}"}
            subprocess.run(command, cwd=Path(__file__).parent.parent, env=environment, check=True)
            with zipfile.ZipFile(next(Path(folder).glob("*.whl"))) as wheel:
                names = {name.partition(".data/")[2] for name in wheel.namelist()}
        self.assertEqual(names - {""}, {"scripts/cpa-verify", *(f"data/{name}" for name in STAGED[1:])})


if __name__ == "__main__":
    unittest.main()
