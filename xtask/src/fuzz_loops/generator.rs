// SPDX-License-Identifier: Apache-2.0
//! Small C programs with short loops in every statement position.
//!
//! All data is unsigned and only the loop header changes a counter, so the programs terminate and
//! have no undefined behaviour.

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg64;

/// A placeholder in generated programs, at which the fuzzer inserts code that prints or tests the
/// state. Every execution reaches one.
pub(super) const PROBE: &str = "<probe>";

/// The C expressions whose values make up the observed state of a generated program.
pub(super) const STATE: [&str; 24] = [
    "i",
    "j",
    "m",
    "x",
    "y",
    "c",
    "w",
    "b",
    "s.u",
    "s.f.lo",
    "a[0].u",
    "a[1].u",
    "a[1].v",
    "g",
    "seen",
    "(q - h)",
    "h[0]",
    "h[1]",
    "h[2]",
    "h[3]",
    "h[4]",
    "h[5]",
    "h[6]",
    "(slot[1] - h)",
];

/// A second translation unit, which `cpa-loopabs` does not see.
pub(super) const OTHER_UNIT: &str = "extern unsigned seen;\nvoid note(void) { seen++; }\n";

const PRELUDE: &str = "void reach_error(void);
void note(void);
int __VERIFIER_nondet_int(void);
void *calloc(__typeof__(sizeof 0), __typeof__(sizeof 0));
void *memset(void *, int, __typeof__(sizeof 0));
unsigned char *h, *q, *slot[2];
struct pair { unsigned u; unsigned short v, rest; };
unsigned g, seen;
static unsigned bump(unsigned by) { g += by; return g; }
static void put(unsigned char *to, unsigned value) { *to += value; }
static struct pair next(void) { struct pair p = { ++g, 0, 0 }; return p; }
";

const ALLOCATION: &str = "slot[0] = slot[1] = q = h = calloc(4096, 1); if (!h) return 0;";

const VARIABLES: [&str; 6] = [
    "int i = 0, j = 0;",
    "unsigned m = 0, n = 0, x = 1, y = 4294967290u;",
    "unsigned char c = 250; _Bool b = 0;",
    "unsigned long w = 4294967295u;",
    "struct { unsigned u; struct { unsigned lo : 3, hi : 29; } f; } s = { 0, { 0, 0 } };",
    "struct pair a[2] = { { 0, 0, 0 }, { 0, 0, 0 } };",
];

// In the productions, `$L` is a loop, `$B` its body, `$i` its counter, `$S` a simple statement,
// `$C` a condition, `$K` a small number, and `$N` a number that is unique to the production.
const POSITIONS: [&str; 22] = [
    "$L",
    "{ $S $L $S }",
    "if ($C) $L",
    "if ($C) $L else $S",
    "if (c == 7) $L else { g += 100; }",
    "if ($C) $S else $L",
    "if ($C) $S else if ($C) $L else $S",
    "if ($C) if ($C) $L else $S else $S",
    "switch (x & 1) { case 1: $L case 0: $S }",
    "switch (x & 1) { case 0: $S break; default: $L }",
    "switch (x & 1) default: $L",
    "{ if ($C) goto l$N; $S l$N: $L }",
    "{ int again = 1; l$N: $L if (again--) goto l$N; }",
    "do $L while (0);",
    "({ $L });",
    "y = ({ $L x; });",
    "if (({ $L $C; })) $S",
    "(void)($C && ({ $L 1; }));",
    "for (({ $L }); 0;) ;",
    "{ unsigned g = 5; $L x += g; }",
    "{\n#define g y\n$L\n#undef g\n}",
    "{ $L x += __LINE__ + __COUNTER__; }",
];

const LOOPS: [&str; 16] = [
    "while ($i < $K) { $i++; $B }",
    "while ($i <= $K) { $i += 2; $B }",
    "while ($i++ < $K) $B",
    "while ($i < $K) $i++;",
    "while ($i < $K || $i < $K) { $i++; $B }",
    "while ($i < $K && $C) { ++$i; $B }",
    "while (1) { if (++$i > $K) break; $B }",
    "for ($i = 0; $i < $K; $i++) $B",
    "for ($i = 2 * $K; $i != 0; $i -= 2) $B",
    "for ($i = $K; $i >= 0; $i -= 2, x++) $B",
    "for (int $i = 0; $i < $K; ++$i) $B",
    "for (unsigned char $i = 254; $i != 1; $i++) $B",
    "for (;; $i++) { if ($i >= $K) break; $B }",
    "do $B while (++$i < $K);",
    "do { $i++; $B } while ($i < $K);",
    "{\n#pragma GCC unroll 2\nfor ($i = 0; $i < $K; $i++) $B }",
];

/// Loops that only an invariant can prove to maintain `n == 2 * m`.
const UNBOUNDED_LOOPS: [&str; 3] = [
    "while (__VERIFIER_nondet_int()) { m++, n += 2; $B }",
    "for ($i = 0; __VERIFIER_nondet_int(); $i ^= 1, m++, n += 2) $B",
    "do { m++, n += 2; $B } while (__VERIFIER_nondet_int());",
];

const LINEAR: [&str; 9] = [
    "x += $K;",
    "y += x;",
    "y -= $i;",
    "c += $K;",
    "w += $K;",
    "x = $K;",
    "s.u += $K;",
    "g++;",
    "{ unsigned t = $K; x += t; }",
];

const NONLINEAR: [&str; 13] = [
    "x ^= y >> $K;",
    "w += y;",
    "b = !b;",
    "s.f.lo += $K;",
    "a[$i & 1].u += $K;",
    "a[1].v++;",
    "a[x & 1] = next();",
    "((unsigned char *)a)[8 + ($i & 5)]++;",
    "{ unsigned *p = $C ? &a[0].u : &y; ++*p; }",
    "bump($K);",
    "{ unsigned t = next().u; x += next().u - t; }",
    "{ static unsigned calls; x += ++calls; }",
    "note();",
];

/// Statements on the heap block `h`, which is large enough for all moves of `q`.
const MEMORY: [&str; 18] = [
    "h[$i + 2] += $K;",
    "h[300 - $i] = h[301 - $i] + $K, x += h[300 - $i];",
    "h[$i + 3] = h[$i + 2] + 1;",
    "h[$K]++;",
    "x += h[$K];",
    "++*q;",
    "put(q + 1, $K);",
    "*slot[1]++ = $K;",
    "slot[$i & 1] = q;",
    "((unsigned short *)h)[$i + 2] += 257;",
    "*q++ = $K;",
    "*++q = x;",
    "q += $K;",
    "q[1] += $K;",
    "h[$i & 3] += $K;",
    "q = h + (x & 3);",
    "memset(q, $K, 2);",
    "{ unsigned char *r = $C ? q : h; x += ++*r; }",
];

const CONTROL: [&str; 12] = [
    "if ($C) $S else $S",
    "{ if ($C) $S }",
    "{ if ($C) break; }",
    "{ if ($C) continue; }",
    "{ if ($C) goto out; }",
    "{ if ($C) $R }",
    "{ if ($i == $K) { <probe> } }",
    "x += ({ if ($C) break; 1; });",
    "switch (({ if ($C) break; $i; })) { default: $S }",
    "switch ($i) { case 1: continue; case 2: break; default: $S }",
    "y += __LINE__ + __COUNTER__;",
    "{\n#ifndef UNDEFINED\n$S\n#endif\n}",
];

const CONDITIONS: [&str; 7] =
    ["$i == $K", "$i < $K", "$i >= $K", "x > $K", "x != $K", "(y & 1)", "c > 251"];

/// The program of a seed, with [`PROBE`] marks. It is deterministic unless its outer loops are
/// `unbounded`; inputs then decide when they end. If it `uses_heap`, most of its statements move
/// pointers or access the heap.
pub(super) fn program(seed: u64, unbounded: bool, uses_heap: bool) -> String {
    let mut rng = Pcg64::seed_from_u64(seed);
    let in_callee = rng.random_bool(0.2);
    let (globals, locals): (Vec<&str>, Vec<&str>) =
        VARIABLES.iter().partition(|_| in_callee || rng.random_bool(0.2));
    let (globals, locals) = (globals.join("\n"), locals.join("\n"));
    let mut generator = Generator { rng, in_callee, unbounded, uses_heap, productions: 0 };
    let code = generator.expand(&POSITIONS, 0);
    let (callee, code) = match in_callee {
        true => (
            format!("static void run(void) {{\n{code}\nx += 16;\nout: ;\n}}\n"),
            "run();".to_owned(),
        ),
        false => (String::new(), format!("{code}\nx += 16;\nout: ;")),
    };
    format!(
        "{PRELUDE}{globals}\n{callee}int main(void) {{\n{locals}\n{ALLOCATION}\n{code}\n{PROBE}\nreturn 0;\n}}\n"
    )
}

struct Generator {
    rng: Pcg64,
    in_callee: bool,
    unbounded: bool,
    uses_heap: bool,
    productions: u32,
}

impl Generator {
    /// Picks one of `productions` at random and recursively expands its `$` symbols into C code.
    /// `depth` is the number of enclosing loops.
    fn expand(&mut self, productions: &[&str], depth: u32) -> String {
        self.productions += 1;
        let unique = self.productions;
        let mut parts =
            productions.choose(&mut self.rng).expect("there are productions").split('$');
        let mut text = parts.next().unwrap_or("").to_owned();
        for part in parts {
            let (symbol, rest) = part.split_at(1);
            text += &match symbol {
                "L" if self.unbounded && depth == 0 => self.expand(&UNBOUNDED_LOOPS, 1),
                "L" => format!("\n{}\n", self.expand(&LOOPS, depth + 1)),
                "B" => self.expand(&["$T", "{ $T $T }", "{ $T $T $T }"], depth),
                "T" if depth == 1 && self.rng.random_bool(0.1) => {
                    self.expand(&POSITIONS[..18], depth)
                }
                "T" if self.rng.random_bool(0.25) => self.expand(&CONTROL, depth),
                "T" | "S" if self.uses_heap && self.rng.random_bool(0.6) => {
                    self.expand(&MEMORY, depth)
                }
                "T" | "S" if self.rng.random_bool(0.3) => self.expand(&NONLINEAR, depth),
                "T" | "S" => self.expand(&LINEAR, depth),
                "C" => self.expand(&CONDITIONS, depth),
                "K" => self.rng.random_range(1..=4).to_string(),
                "N" => unique.to_string(),
                "R" if self.in_callee => "return;".to_owned(),
                "R" => format!("{{ {PROBE} return 0; }}"),
                "i" => if depth < 2 { "i" } else { "j" }.to_owned(),
                _ => unreachable!("the productions use no other symbols"),
            };
            text += rest;
        }
        text
    }
}
