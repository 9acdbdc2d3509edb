// SPDX-License-Identifier: Apache-2.0
//! Every branch that the interpreter takes in a random program must be feasible. `SEEDS=FROM..TO`
//! selects other programs.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::{Analyser, PRECISIONS, Precision};
use cfa::{Category, EdgeId, IntTy, MachineModel, Op, Options, Program, Property};
use cpa_core::{Cx, Engine, Reason, Stop, Verdict};
use invgen::Refinement;
use program_interp::{InputRequest, Inputs, Interpreter, Setup, Storage};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

/// The productions for `symbol` in the grammar of random C programs; `None` for a terminal.
/// Non-terminals are capital letters, and the first two alternatives of each end the recursion.
fn alternatives(symbol: char) -> Option<&'static [&'static str]> {
    Some(match symbol {
        'V' => &["i", "j", "i", "j", "n", "u", "c", "w", "g"],
        'K' => &["0", "1", "1", "2", "3", "4", "7", "(-1)", "255", "2147483647"],
        'R' => &["<", "<=", "!=", "==", ">", ">="],
        'O' => &["+", "-", "+", "-", "*", "&", "|", "^"],
        'M' => &["a[X]", "h[X]", "*p", "s[X]", "*t", "z[X]", "((char *)a)[X]", "q->x", "r.y"],
        'X' => &["V & 3", "1", "0", "i", "j", "n - 1", "u % n"],
        'E' => &[
            "V",
            "K",
            "V",
            "M",
            "(E O E)",
            "(V O K)",
            "(E / 3)",
            "(E % 4)",
            "(E >> 1)",
            "(E << 2)",
            "(E % (V | 1))",
            "(C ? E : E)",
            "(unsigned char)E",
            "(long long)E",
            "~E",
            "(C)",
            "nondet_int()",
        ],
        'C' => &[
            "V R V",
            "V R K",
            "E R E",
            "M R K",
            "M R M",
            "(C && C)",
            "(C || C)",
            "*t",
            "nondet_int()",
        ],
        'S' => &[
            "V += K; P",
            "V = E; P",
            "M = E; P",
            "V--; M = K;",
            "S S",
            "if (C) { S } else { S } P",
            "if (C) { S }",
            "for (i = K; i R n; i++) { S } P",
            "for (j = n; j-- > 0;) { S S } P",
            "while (C) { S V++; if (C) break; } P",
            "while (*t) { t++; S } P",
            "for (p = h; p < h + n - 1; p++) { S } P",
            "p = C ? a + 1 : z;",
            "if (C) t = (char *)a;",
            "V = f(E, V); P",
            "if (C) q = calloc(1, sizeof r);",
            "if (C) h = p = malloc(32);",
            "if (C) goto end;",
            "memmove(h + (X), p, V & 7); P",
            "memset(t, E, X); P",
            "{ int *o = p; p = h; h = o; }",
        ],
        'P' => &["if (V R K) e();", "if (V R V) e();", "if (C) e(); if (M R K) e();"],
        _ => return None,
    })
}

const TEMPLATE: &str = "void *malloc(unsigned long), *calloc(unsigned long, unsigned long); int nondet_int(void);
    void *memmove(void *, const void *, unsigned long), *memset(void *, int, unsigned long);
    int g, z[4]; struct pair { int x, y; } r; void e(void) {}
    int f(int x, int y) { if (x R K) g++, z[1] = y; if (y > 0 && y < 9) return f(x O K, y - 1); return x; }
    int main(void) { int i = K, j = K, n = nondet_int(), a[4] = {1, 2}; unsigned u = K; char c = K; long w = nondet_int();
      if (n < 1 || n > 8) return 0;
      int *h = calloc(n + 3, 4), *p = h; char *s = malloc(n + 3), *t = s; struct pair *q = &r; s[n] = 0;
      S S S end: P }";

fn expand(text: &str, depth: u32, random: &mut Pcg64Mcg) -> String {
    let symbol = |symbol: char| match alternatives(symbol) {
        Some(all) => {
            let count = if depth > 2 && "SEC".contains(symbol) { 2 } else { all.len() };
            expand(all[random.random_range(0..count)], depth + 1, random)
        }
        None => symbol.to_string(),
    };
    text.chars().map(symbol).collect()
}

struct RandomInputs(Pcg64Mcg);

impl Inputs for RandomInputs {
    fn value(&mut self, _: InputRequest, ty: IntTy) -> Option<i128> {
        [0, 0, 1, 1, 2, 3, 4, 8, -1, 255, ty.min(), ty.max()].choose(&mut self.0).copied()
    }

    fn byte(&mut self, _: InputRequest, _: u64) -> Option<u8> {
        [0, 1, 2, 255].choose(&mut self.0).copied()
    }
}

/// A random program, with the edges that random executions cover.
pub(crate) struct Sample {
    pub(crate) seed: usize,
    pub(crate) program: Arc<Program>,
    covered: Vec<EdgeId>,
}

pub(crate) fn samples() -> impl Iterator<Item = Sample> {
    let seeds = std::env::var("SEEDS").unwrap_or(format!("0..{}", random_tests::rounds(40)));
    let (from, to) = seeds.split_once("..").unwrap();
    (from.parse().unwrap()..to.parse().unwrap()).map(|seed: usize| {
        let mut inputs = RandomInputs(Pcg64Mcg::seed_from_u64(seed as u64));
        let text = expand(TEMPLATE, 0, &mut inputs.0);
        let categories =
            if seed.is_multiple_of(5) { &Category::DEFAULT[..] } else { &[Category::Memory] };
        let machine = [MachineModel::ILP32, MachineModel::LP64][seed % 2];
        let options =
            Options { machine, faults: Property::of(categories).faults, ..Options::default() };
        let program = crate::load_with(&text, &options);
        let targets = BTreeSet::new();
        let setup = Setup { steps: true, ..Setup::new(&targets, Storage::Inputs) };
        let mut interpreter = Interpreter::new(&program, &setup, 1 << 24);
        let mut covered = BTreeSet::new();
        for _ in 0..200 {
            interpreter.reset(&program);
            interpreter.run(&program, &mut inputs, 300);
            let edges = interpreter.steps().iter().map(|step| step.edge());
            covered
                .extend(edges.filter(|&edge| matches!(program.edge(edge).op, Op::Assume { .. })));
        }
        let covered = covered.into_iter().collect();
        Sample { seed, program: program.into(), covered }
    })
}

fn describe(seed: usize, program: &Program, edge: EdgeId) -> String {
    let span = program.edge(edge).span;
    format!(
        "seed {seed}: {} {}\n{}",
        program.location(span),
        program.text(span),
        program.checked.sources[0].text
    )
}

#[test]
fn abstract_interpretation_contains_executions() {
    let mut infeasible = 0;
    for Sample { seed, program, covered } in samples() {
        let mut analyser = Analyser::with_domain(cpa_memory::MemoryDomain::of(&program.checked));
        for precision in &PRECISIONS {
            // Every other program has its calls summarised, however small the functions are.
            let inlined = if seed % 4 < 2 { 0 } else { precision.inlined };
            let precision = Precision { unrolling_steps: 300, inlined, ..*precision };
            analyser.refine(&Cx::unlimited(), precision).unwrap();
        }
        let feasible = analyser.feasible(&program);
        infeasible += program.edge_ids().filter(|&edge| !feasible.contains(edge)).count();
        for edge in covered {
            assert!(feasible.contains(edge), "{}", describe(seed, &program, edge));
        }
    }
    assert!(infeasible > 0);
}

/// Ends a search after a number of polls.
struct Fuel(std::cell::Cell<u32>);

impl cpa_core::Budget for Fuel {
    fn check(&self) -> Result<(), Stop> {
        self.0.get().checked_sub(1).map(|left| self.0.set(left)).ok_or(Stop::Timeout)
    }

    fn elapsed(&self) -> std::time::Duration {
        std::time::Duration::ZERO
    }
}

#[test]
fn bounded_model_checking_finds_executions() {
    let mut found = 0;
    for Sample { seed, program, covered } in samples() {
        for &edge in covered.iter().step_by(covered.len() / 12 + 1) {
            let mut cx = Cx::new(Box::new(Fuel(1_500.into())), Default::default());
            let targets = BTreeSet::from([program.edge(edge).dst]);
            match algo_bmc_sat::SatBmc::new(Arc::clone(&program), targets).run(&mut cx).verdict() {
                Verdict::False(_) => found += 1,
                Verdict::True | Verdict::Unknown(Reason::Stopped(Stop::Internal(_))) => {
                    panic!("{}", describe(seed, &program, edge))
                }
                Verdict::Unknown(_) => {}
            }
        }
    }
    assert!(found > 0);
}

#[test]
fn the_data_flow_analysis_excludes_no_execution() {
    let mut proofs = 0;
    for Sample { seed, program, covered } in samples() {
        let proves = |edge: EdgeId| {
            let targets = BTreeSet::from([program.edge(edge).dst]);
            let mut refinement = Refinement::new(Arc::clone(&program), targets);
            // A round checks its budget at the start, and then every few thousand steps.
            let cx = Cx::new(Box::new(Fuel(5.into())), Default::default());
            std::iter::from_fn(|| refinement.next_round(&cx).ok()?).any(|round| round.is_safe)
        };
        for &edge in covered.iter().step_by(covered.len() / 12 + 1) {
            assert!(!proves(edge), "{}", describe(seed, &program, edge));
        }
        let mut uncovered = program.edge_ids().filter(|edge| {
            matches!(program.edge(*edge).op, Op::Assume { .. }) && !covered.contains(edge)
        });
        proofs += usize::from(uncovered.next().is_some_and(proves));
    }
    assert!(proofs > 0);
}
