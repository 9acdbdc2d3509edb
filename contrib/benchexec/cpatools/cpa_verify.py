# SPDX-License-Identifier: Apache-2.0
"""BenchExec tool-info module for cpa-verify."""

import os
import re

import benchexec.result as result
import benchexec.tools.template
from benchexec.tools.sv_benchmarks_util import ILP32, LP64, get_data_model_from_task

VERDICT = re.compile(r"^Verification result: (TRUE|FALSE|UNKNOWN)\b")
VIOLATED = re.compile(r"^Verification result: FALSE\. Property violation \(([^:)]*)")


def split_input_files(task):
    """The programs of a task, and the witness that its option `witness_input_file` names."""
    options = task.options if isinstance(task.options, dict) else {}
    witness = os.path.basename(options.get("witness_input_file") or "")
    files = task.input_files_or_identifier
    witnesses = [file for file in files if witness and os.path.basename(file) == witness]
    return [file for file in files if file not in witnesses], witnesses


class Tool(benchexec.tools.template.BaseTool2):
    """Parses the verdict line or else the error."""

    REQUIRED_PATHS = ["bin/cpa-verify", "lib/cpa-tools"]

    def name(self):
        return "cpa-verify"

    def executable(self, tool_locator):
        return tool_locator.find_executable("cpa-verify", subdir="bin")

    def program_files(self, executable):
        return self._program_files_from_executable(executable, self.REQUIRED_PATHS, parent_dir=True)

    def version(self, executable):
        return self._version_from_tool(executable, line_prefix="cpa-verify")

    def cmdline(self, executable, options, task, rlimits):
        arguments = []
        if rlimits.cputime:
            arguments += ["--timelimit", f"{rlimits.cputime}s"]
        if rlimits.memory:
            arguments += ["--memlimit", f"{rlimits.memory}B"]
        if task.property_file:
            arguments += ["--spec", task.property_file]
        model = get_data_model_from_task(task, {ILP32: "--32", LP64: "--64"})
        if model and model not in options:
            arguments.append(model)
        programs, witnesses = split_input_files(task)
        for witness in witnesses:
            arguments += ["--validate-witness", witness]
        return [executable, *arguments, *options, *programs]

    def determine_result(self, run):
        status = None
        reason = None
        for line in run.output:
            found = VERDICT.match(line)
            if found:
                verdict = found.group(1)
                violated = VIOLATED.match(line)
                if verdict == "TRUE":
                    status = result.RESULT_TRUE_PROP
                elif verdict == "FALSE" and violated:
                    status = f"false({violated.group(1).strip()})"
                elif verdict == "FALSE":
                    status = result.RESULT_FALSE_PROP
                else:
                    status = result.RESULT_UNKNOWN
            elif line.startswith("Error: internal error") or " panicked at " in line:
                reason = "panic"
            elif line.startswith("Error:"):
                reason = line.removeprefix("Error:").strip()
        if status is None:
            # BenchExec detects timeouts and memory exhaustion itself.
            return f"{result.RESULT_ERROR} ({reason[:60]})" if reason else result.RESULT_ERROR
        # BenchExec would count `unknown (reason)` as an error; the reason is the column "Reason".
        return status

    def get_value_from_output(self, output, identifier):
        for line in output:
            if line.startswith(identifier):
                rest = line.removeprefix(identifier)
                if rest.startswith(":"):
                    return rest[1:].split("(")[0].strip()
        return None
