#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Z3 4.13.4 exports the bits of a float as `fp.to_ieee_bv`, which is no SMT-LIB function, and
# Bitwuzla 0.9.1 raises an error on the script. `--dump queries` declares a bit vector and equates its
# `to_fp` with the float instead. Seen: "exported rejected".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -m venv venv
venv/bin/pip install --quiet z3-solver==4.13.4.0 bitwuzla==0.9.1
seen=$(venv/bin/python - <<'END'
import bitwuzla, z3
solver = z3.Solver()
solver.add(z3.fpToIEEEBV(z3.FP("x", z3.Float32())) == 1)
script = "(set-logic ALL)\n" + solver.sexpr()
print("exported" if "fp.to_ieee_bv" in script else "avoided", end=" ")
open("query.smt2", "w").write(script)
try:
    bitwuzla.Parser(bitwuzla.TermManager(), bitwuzla.Options()).parse("query.smt2")
    print("accepted")
except bitwuzla.BitwuzlaException as error:
    print("rejected" if "fp.to_ieee_bv" in str(error) else error)
END
)
echo "Z3 4.13.4, Bitwuzla 0.9.1: $seen"
[ "$seen" = "exported rejected" ]
