# SPDX-License-Identifier: Apache-2.0
"""Tests scripts/figures in a copy of its files, with a fake verifier and without a network."""
import json
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import corpus

REPOSITORY = Path(__file__).resolve().parent.parent
FILES = ["README.md", "scripts/figures", "scripts/corpus.py"]
CHECKS = [{"file": "main.c", "line": 1, "status": "proved"},
          {"file": "main.c", "line": 2, "status": "unknown"},
          {"file": "/usr/include/stdio.h", "line": 3, "status": "unknown"}]
VERIFIER = f"""#!/bin/sh
[ "$1" = --version ] && exec echo cpa-verify 1.0
echo run >> "$0.log"
echo '{json.dumps({"verdict": "unknown", "checks": CHECKS})}'
"""


class Measuring(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(REPOSITORY / "contrib/figures", self.root / "contrib/figures")
        (self.root / "docs").mkdir()
        (self.root / "scripts").mkdir()
        for file in FILES:
            shutil.copy(REPOSITORY / file, self.root / file)
        self.verifier = self.root / "verifier"
        self.verifier.write_text(VERIFIER)
        self.verifier.chmod(0o755)
        self.programs = corpus.read_set("unseen", self.root / "sources")
        for program in self.programs:
            program.root.mkdir(parents=True)
            program.stamp.write_text(program.recipe())

    def measure(self, *options):
        """Returns how many runs the verifier has made so far."""
        command = [sys.executable, self.root / "scripts/figures", "measure", "--set", "unseen",
                   "--sources", self.root / "sources", "--verifier", self.verifier, *options]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        return len(self.verifier.with_suffix(".log").read_text().splitlines())

    def has_new_figure(self):
        return "not tuned on: median of the lines decided | 50 % (50 % to 50 %)" in (
            self.root / "README.md").read_text()

    def test_a_measurement_resumes_until_the_verifier_changes(self):
        self.assertEqual(self.measure("--only", self.programs[0].name), 1)
        self.assertFalse(self.has_new_figure())
        self.assertEqual(self.measure("--jobs", "2"), len(self.programs))
        self.assertTrue(self.has_new_figure())
        self.verifier.write_text(VERIFIER + "# Another build.\n")
        self.assertEqual(self.measure(), 2 * len(self.programs))

    def test_a_trial_changes_no_figure(self):
        self.measure("--limit", "1")
        self.assertFalse(self.has_new_figure())

    def test_a_set_with_a_missing_program_keeps_its_figures(self):
        self.programs[0].stamp.write_text("another version")
        with self.assertRaises(subprocess.CalledProcessError):
            self.measure("--mirror", f"file:{self.root}/nowhere")
        self.assertFalse(self.has_new_figure())

    def test_a_withdrawn_version_is_not_replaced(self):
        archive = corpus.Archive(self.root)
        archive.versions = lambda _package: ["1.0-2"]
        with self.assertRaisesRegex(corpus.CorpusError, "1.0-1 of ed is no longer available.*1.0-2"):
            archive.download("ed=1.0-1", self.root)


class CommittedFiles(unittest.TestCase):
    def test_the_pages_are_up_to_date(self):
        for file, text in runpy.run_path(str(REPOSITORY / "scripts/figures"))["pages"]().items():
            self.assertEqual(file.read_text(), text, "run scripts/figures render")

    def test_no_unseen_package_is_in_another_set(self):
        def packages(name):
            return {it.entry["package"].split("=")[0] for it in corpus.read_set(name, REPOSITORY)}

        for name in set(corpus.SETS) - {"unseen"}:
            self.assertFalse(packages("unseen") & packages(name), name)


if __name__ == "__main__":
    unittest.main()
