# SPDX-License-Identifier: Apache-2.0
"""Tests scripts/figures in a copy of its files, with a fake verifier and without a network."""
import json
import os
import runpy
import shutil
import subprocess
import sys
import tempfile
import tomllib
import unittest
from pathlib import Path

import corpus
import figure_analyses
import figure_draw
import figure_projects

REPOSITORY = Path(__file__).resolve().parent.parent
FILES = ["README.md", "scripts/figures", "scripts/corpus.py",
         *(f"scripts/{file.name}" for file in (REPOSITORY / "scripts").glob("figure_*.py"))]
CHECKS = [{"file": "main.c", "line": 1, "status": "proved"},
          {"file": "main.c", "line": 2, "status": "unknown"},
          {"file": "/usr/include/stdio.h", "line": 3, "status": "unknown"}]
VERIFIER = f"""#!/bin/sh
[ "$1" = --version ] && exec echo cpa-verify 1.0
case $1 in
  --init) [ -e broken ] && echo "Error: $PWD/broken does not build" >&2 && exit 1
    printf '[proofs.main]\\n[proofs.aid]\\n' > cpa.toml; exec test -d .git ;;
  --project) echo "aid: aid.c"; exec echo "main: main.c '--timelimit=60s'" ;;
  --since) grep -q fixed main.c && exit 0; exit 10 ;;
esac
echo "$@" >> "$0.log"
echo '{json.dumps({"verdict": "unknown", "checks": CHECKS, "indexed_lines": {"checked": 4, "open": 3}})}'
"""
# Solves its first task, and has a wrong verdict on the second with the default preset.
BENCH = f"""#!{sys.executable}
import json, sys
tasks = [word for word in sys.argv if word.endswith(".yml")]
statuses = ["correct", "wrong" if "default" in sys.argv else "timeout"] + ["timeout"] * len(tasks)
with open(sys.argv[sys.argv.index("--output") + 1], "w") as output:
    for task, status in zip(tasks, statuses):
        print(json.dumps(dict(task=task, verdict="true", status=status, cpu_s=1)), file=output)
sys.exit(2 * ("wrong" in statuses))
"""
UNCONFINED = '#!/bin/sh\nuntil [ "$1" = timeout ]; do shift; done\nexec "$@"\n'
FAKES = {"cpa-bench": BENCH, "cbmc": "#!/bin/sh\necho 6.6\n", "dpkg-checkbuilddeps": "#!/bin/sh\n",
         "chown": "#!/bin/sh\n", "setpriv": UNCONFINED, "unshare": UNCONFINED}
FIX = "--- a/main.c\n+++ b/main.c\n@@ -1 +1 @@\n-faulty\n+fixed\n"


class Measuring(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(REPOSITORY / "contrib/figures", self.root / "contrib/figures")
        (self.root / "docs").mkdir()
        (self.root / "scripts").mkdir()
        for file in FILES:
            shutil.copy(REPOSITORY / file, self.root / file)
        self.verifier = self.root / "verifier"
        for name, text in {"verifier": VERIFIER, **FAKES}.items():
            (self.root / name).write_text(text)
            (self.root / name).chmod(0o755)
        self.programs = self.unpack("unseen")

    def unpack(self, name):
        programs = corpus.read_set(name, self.root / "sources")
        for program in programs:
            program.root.mkdir(parents=True)
            (program.root / "main.c").write_text("faulty\n")
            program.stamp.write_text(program.recipe())
        return programs

    def figures(self, *arguments):
        command = [sys.executable, self.root / "scripts/figures", *arguments,
                   "--sources", self.root / "sources", "--verifier", self.verifier]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                       env={**os.environ, "PATH": f"{self.root}:{os.environ['PATH']}"})

    def measure(self, *options):
        """Returns how many runs the verifier has made so far."""
        self.figures("measure", "--set", "unseen", *options)
        return len(self.verifier.with_suffix(".log").read_text().splitlines())

    def text(self, file):
        return (self.root / file).read_text()

    def has_new_figure(self):
        return "median 50 % (50 % to 50 %)" in self.text("README.md")

    def test_a_failed_set_up_is_a_result(self):
        (self.programs[0].root / "broken").touch()
        self.measure()
        self.assertIn("median 50 % (0 % to 50 %)", self.text("README.md"))
        self.assertIn(f"- {self.programs[0].name}: broken does not build", self.text("docs/figures.md"))
        self.assertIn("| 50 % | 25 % of 4 |", self.text("docs/figures.md"))
        self.assertIn("--cores 1 --timelimit 20s --json main.c\n", self.text("verifier.log"))

    def test_a_missing_build_dependency_is_no_result(self):
        before = self.text("README.md")
        (self.root / "dpkg-checkbuilddeps").write_text("#!/bin/sh\nexit 1\n")
        with self.assertRaises(subprocess.CalledProcessError):
            self.measure()
        self.assertEqual(self.text("README.md"), before)

    def test_the_removal_of_each_fix_is_checked_and_then_its_return(self):
        bugs = [program for program in self.unpack("bugs") if "input" in program.entry]
        for program in bugs:
            (program.root / "debian/patches").mkdir(parents=True)
            (program.root / "debian/patches" / program.entry["patch"]).write_text(FIX)
        self.figures("measure", "--tool", "since")
        self.assertIn("| {0}; {0} of the {0} fixes pass |".format(len(bugs)), self.text("README.md"))

    def test_the_analyses_are_counted_with_their_wrong_verdicts(self):
        tasks = (figure_analyses.FIGURES / "analyses.set").read_text().splitlines()[1:]
        for task in tasks:
            (self.root / task).parent.mkdir(exist_ok=True)
            (self.root / task).touch()
        self.figures("analyses", self.root)
        self.assertIn("| 1 to 1 by one alone, 1 by default | CBMC 1 |", self.text("README.md"))
        self.assertIn(f"| `default` |  | {len(tasks)} | 1 | 1 | 0 | 1 |", self.text("docs/figures.md"))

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


class Projects(unittest.TestCase):
    def test_the_program_is_chosen_by_the_first_name_that_is_listed(self):
        listing = "ps: ps.c\ntop: 'my top.c' '--timelimit=60s'\n"
        self.assertEqual(figure_projects.choose_program(listing, ["x", "top", "ps"]), ("top", ["my top.c"]))
        self.assertIsNone(figure_projects.choose_program(listing, ["x"]))

    def test_patches_are_restored_in_the_opposite_order(self):
        self.assertEqual(figure_projects.fixing_script("patch -R -p1 < b\npatch -R -p1 < a\n"),
                         "patch -p1 < a\npatch -p1 < b")


class Drawing(unittest.TestCase):
    def test_candidates_are_ordered_by_priority_and_then_by_dependents(self):
        def package(name, *fields, priority="optional", language="c"):
            tags = f"Tag: implemented-in::{language},\n role::program"
            return "\n".join([f"Package: {name}", f"Priority: {priority}", tags, *fields])

        packages = [package("alone"), package("used"), package("base", priority="required"),
                    package("known"), package("large"), package("other", language="c++"),
                    package("alone-data", "Source: alone (1)", "Depends: alone, x | used:any (>= 1)")]
        sizes = {"alone": 1, "used": 1, "base": 1, "known": 1, "other": 1, "large": 2_000_000}
        sources = [f"Package: {name}\nVersion: 1\nFiles:\n 0 {size} a.tar\n 0 {size} b.tar"
                   for name, size in sizes.items()]
        indexes = (figure_draw.stanzas("\n\n".join(index)) for index in [packages, sources])
        self.assertEqual([it.pin for it in figure_draw.candidates(*indexes, {"known"})],
                         ["base=1", "used=1", "alone=1"])

    def test_only_the_size_is_a_ground_for_a_skip(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / ".pc").mkdir()
        (root / ".pc/main.c").write_text("\n")

        def unpack(pin):
            (root / "main.c").write_text("\n" * int(pin.split("=")[0]))
            return root

        candidates = [figure_draw.Candidate(str(lines), "1", "x", "optional", 0) for lines in range(1999, 2020)]
        manifest = tomllib.loads("".join(figure_draw.manifest(candidates, unpack)))
        self.assertEqual(list(manifest), [str(lines) for lines in range(2000, 2010)])


class Ablation(unittest.TestCase):
    def test_a_table_has_the_credits_and_the_losses_of_a_part(self):
        script = runpy.run_path(str(REPOSITORY / "scripts/ablation"))
        part = script["Part"]("stage", "octagons")
        program = script["Program"](script["TASKS"], "loop", REPOSITORY, [], "1G")
        result = script["Result"]({"TRUE"}, {part: 3})
        text = script["render_parts"]([program], [result], {part: {0: 1}}, [part])
        self.assertEqual(text.splitlines()[-1], "| octagons | 1 | 3 | 1 | 0 | 0 | `loop` |")


class CommittedFiles(unittest.TestCase):
    def test_the_pages_are_up_to_date(self):
        for file, text in runpy.run_path(str(REPOSITORY / "scripts/figures"))["pages"]().items():
            self.assertEqual(file.read_text(), text, "run scripts/figures render")

    def test_no_unseen_package_is_known(self):
        unseen = {it.entry["package"].split("=")[0] for it in corpus.read_set("unseen", REPOSITORY)}
        self.assertFalse(unseen & corpus.known_packages())


if __name__ == "__main__":
    unittest.main()
