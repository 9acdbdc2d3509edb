#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Z3 5.3.2 (the wheel z3-solver): `rlimit`, its deterministic limit, is no uniform measure of work. A unit
# takes several times as long while the circuits of floating-point operations are bit-blasted as during the
# search in linear integer arithmetic. Seen: 95 ns for integers, 533 ns for floats.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
python3 -m pip --disable-pip-version-check install --quiet --target "$work" z3-solver==5.3.2.0 2>/dev/null
PYTHONPATH=$work python3 - <<'PYTHON'
import time
import z3

LIMIT = 500_000

def nanoseconds_per_unit(solver, formulas):
    solver.set("rlimit", LIMIT)
    solver.push()
    solver.add(formulas)
    start = time.process_time()
    assert solver.check() == z3.unknown
    return (time.process_time() - start) * 1e9 / LIMIT

holes = z3.IntVector("hole", 14)
pigeons = [z3.And(0 <= hole, hole < 13) for hole in holes]
pigeons += [one != other for at, one in enumerate(holes) for other in holes[:at]]
integers = nanoseconds_per_unit(z3.SimpleSolver(), pigeons)

x = root = z3.FP("x", z3.Float64())
for _ in range(3):
    root = (root + x / root) / 2
circuit = z3.Then("simplify", "fpa2bv", "simplify")(z3.And(x > 1, x < 100, root * root < x * 0.99))
floats = nanoseconds_per_unit(z3.SolverFor("QF_BV"), circuit.as_expr())

print(f"Z3 {z3.get_version_string()}: {integers:.0f} ns per unit for integers, {floats:.0f} ns for floats")
assert floats > 4 * integers
PYTHON
