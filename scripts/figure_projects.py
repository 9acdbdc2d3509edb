# SPDX-License-Identifier: Apache-2.0
"""Makes git repositories of programs, for the measurements of `--init` and `--since`."""

import dataclasses
import os
import shlex
import shutil
import subprocess
import tomllib
from collections.abc import Sequence
from pathlib import Path

SET_UP_SECONDS = 600
TIMED_OUT = (124, 137)  # The exit codes of `timeout`.
ANSWERS = {0: "passed", 10: "new violation", 20: "other evidence", 30: "incomplete"}
# Bear needs the loopback interface of the private network.
WITH_LOOPBACK = 'ip link set lo up; exec setpriv --inh-caps=-all --ambient-caps=-all "$@"'
GIT_ENVIRONMENT = {
    "GIT_CONFIG_GLOBAL": os.devnull,
    "GIT_AUTHOR_NAME": "figures",
    "GIT_AUTHOR_EMAIL": "figures@example.org",
    "GIT_COMMITTER_NAME": "figures",
    "GIT_COMMITTER_EMAIL": "figures@example.org",
}


class ProjectError(Exception):
    """The machine cannot make a measurement. This is no result of the verifier."""


def execute(command: Sequence[str | Path], root: Path) -> str:
    # A git hook that runs this script names its own repository in these variables.
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    process = subprocess.run(
        command,
        cwd=root,
        env=inherited | GIT_ENVIRONMENT,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        errors="replace",
        check=False,
    )
    if process.returncode != 0:
        words = shlex.join(map(str, command))
        raise ProjectError(f"{words} failed in {root}:\n{process.stderr or process.stdout}")
    return process.stdout


def commit_copy(sources: Path, root: Path) -> None:
    """Makes `root` a repository whose one commit has the sources."""
    shutil.copytree(sources, root, symlinks=True, ignore=shutil.ignore_patterns(".pc"))
    execute(["git", "init", "--quiet", "--initial-branch", "main"], root)
    execute(["git", "add", "--force", "."], root)
    execute(["git", "commit", "--quiet", "--message", "Import the sources"], root)


# A project that --init sets up


@dataclasses.dataclass(frozen=True)
class Project:
    """A repository. Commands run there after the words of `confinement`."""

    root: Path
    confinement: list[str]

    def main_program(self, verifier: Path, names: list[str]) -> tuple[str, list[str]] | None:
        """The name and the arguments of the entry of cpa.toml to verify, if it has a valid one."""
        command: list[str | Path] = [*self.confinement, verifier, "--project", "cpa.toml", "--list"]
        try:
            listing = execute(command, self.root)
        except ProjectError:
            return None
        # The listing is in alphabetical order, and the rule asks for that of the file.
        entries = tomllib.loads((self.root / "cpa.toml").read_text()).get("proofs", {})
        return choose_program(listing, [*names, *entries])


def choose_program(listing: str, names: list[str]) -> tuple[str, list[str]] | None:
    """Takes the first of `names` that the output of `--list` has."""
    programs = dict(line.split(": ", 1) for line in listing.splitlines())
    for name in names:
        if name in programs:
            words = shlex.split(programs[name])
            return name, [word for word in words if not word.startswith("--timelimit=")]
    return None


def new_project(sources: Path, folder: Path, verifier: Path) -> Project:
    """Commits a copy of a Debian package in `folder`.

    The tests of system programs send packets and signals and edit accounts. So the project's
    commands see only their own network and processes, and never run as root.
    """
    execute(["dpkg-checkbuilddeps", "-B"], sources)
    root, home = folder / "work" / sources.name, folder / "work" / "home"
    commit_copy(sources, root)
    home.mkdir()
    confinement = ["env", f"HOME={home}"]
    if os.geteuid() == 0:
        execute(["chown", "--recursive", "--no-dereference", "nobody:", root, home], root)
        confinement += ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    confinement += ["unshare", "--map-current-user", "--net", "--pid", "--mount-proc", "--kill-child"]
    confinement += ["--keep-caps", "sh", "-ec", WITH_LOOPBACK, "sh"]
    confinement += ["timeout", "--foreground", "--kill-after=10", str(SET_UP_SECONDS)]
    execute([*confinement, "test", "-x", verifier, "-a", "-w", root], root)
    return Project(root, confinement)


def set_up_failure(exit_code: int, messages: str, root: Path) -> str:
    """Says in one line why --init has failed."""
    if exit_code in TIMED_OUT:
        return "time limit"
    errors = [line for line in messages.splitlines() if line.lower().startswith("error: ")]
    if not errors:
        return f"exit code {exit_code}"
    return errors[-1].partition(": ")[2].replace(f"{root}/", "").replace(str(root), ".")


# The history of a known bug


def fixing_script(reverting_script: str) -> str:
    """Inverts shell commands that call `patch -R`, one on each line."""
    lines = reversed(reverting_script.splitlines())
    return "\n".join(line.replace("patch -R", "patch") for line in lines)


def commit_fixed_version(faulty: Path, root: Path, reverting_script: str) -> None:
    """Makes `root` a repository whose last commit edits C files and headers to fix the bug."""
    commit_copy(faulty, root)
    execute(["sh", "-ec", fixing_script(reverting_script)], root)
    edited = execute(["git", "diff", "--name-only", "-z", "--diff-filter=M", "--", "*.[ch]"], root)
    if not edited:
        raise ProjectError(f"the fix edits no C file or header of {faulty}")
    execute(["git", "commit", "--quiet", "--message", "Fix the bug", "--", *edited.split("\0")[:-1]], root)
    execute(["git", "reset", "--quiet", "--hard"], root)
    execute(["git", "clean", "--quiet", "--force", "-dx"], root)


def revert_last_commit(root: Path) -> None:
    execute(["git", "revert", "--no-edit", "HEAD"], root)
