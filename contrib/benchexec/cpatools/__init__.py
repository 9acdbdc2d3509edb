# SPDX-License-Identifier: Apache-2.0
"""BenchExec tool-info modules for cpa-tools.

Add the parent directory to PYTHONPATH and set tool="cpatools.cpa_verify" in a benchmark definition.
"""
