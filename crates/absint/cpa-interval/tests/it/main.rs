// SPDX-License-Identifier: Apache-2.0
//! Safe programs are proved and their unsafe variants are not; proofs of random programs are
//! checked against concrete executions.

mod branch_and_bound;
mod zonotopes;

use std::fmt::Write;
use std::sync::Arc;

use algo_floats::{IntervalProver, Strategy};
use cfa::{IntTy, Options, Program, Property, Source};
use cpa_core::cpa_algorithm::at_target;
use cpa_core::domain::{Cfg, DomainCpa, Passes};
use cpa_core::{
    CallstackCpa, Composite, Cx, Engine, Exploration, LocationCpa, Remerge, ReversePostOrder,
    Status, Verdict,
};
use cpa_interval::IntervalDomain;
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

fn load(text: &str) -> Arc<Program> {
    let head = "void abort(void); void reach_error(void); int __VERIFIER_nondet_int(void);
        unsigned __VERIFIER_nondet_uint(void); _Bool __VERIFIER_nondet_bool(void); float __VERIFIER_nondet_float(void);
        double __VERIFIER_nondet_double(void); double sin(double); void assume(int c) { if (!c) abort(); }
        void check(int c) { if (!c) reach_error(); } ";
    let source = Source { name: "t.c".into(), text: format!("{head}{text}") };
    Arc::new(cfa_c::load(&[source], &Options::default()).unwrap())
}

fn prover(program: &Arc<Program>, strategies: &[Strategy]) -> IntervalProver {
    let targets = program.targets(&Property::default_errors());
    IntervalProver::new(Arc::clone(program), targets).with_strategies(strategies)
}

fn proved_by(program: &Arc<Program>, strategies: &[Strategy]) -> bool {
    *prover(program, strategies).run(&mut Cx::unlimited()).verdict() == Verdict::True
}

fn proved(program: &Arc<Program>) -> bool {
    proved_by(program, &[Strategy::Widening, Strategy::SubdivideFactors, Strategy::Zonotopes(24)])
}

fn proved_by_cpa(program: &Arc<Program>) -> bool {
    let mut cpa = Composite::new(Arc::clone(program));
    cpa.add(LocationCpa::new(Arc::clone(program), program.targets(&Property::default_errors())));
    cpa.add(CallstackCpa::new(Arc::clone(program)));
    let domain = IntervalDomain::new(program, &Cfg::Program(Arc::clone(program)));
    cpa.add(domain.and_then(DomainCpa::new).unwrap().widening());
    let mut reached =
        Exploration::new(Box::new(ReversePostOrder::callstack_first()), Remerge::Keep);
    cpa_core::run(&mut Cx::unlimited(), &mut cpa, &mut reached, &mut at_target, None)
        == Ok(Status::Finished)
}

#[test]
fn the_cpa_widens_to_thresholds() {
    let text = "int main(void) { int i = 0; while (i < 100000) i++; check(i == 100000); }";
    assert!(proved_by_cpa(&load(text)));
    assert!(!proved_by_cpa(&load(&text.replace("==", "<"))));
}

#[test]
fn bisected_inputs_have_separate_fixpoints() {
    let text = "int main(void) { int n = __VERIFIER_nondet_int(); assume(n >= 0 && n < 8);
        int m = 7 - n; while (__VERIFIER_nondet_int()) check(n + m == 7); }";
    assert!(!proved(&load(text)) && proved_by(&load(text), &[Strategy::BisectInputs]));
    assert!(!proved_by(&load(&text.replace("n + m == 7", "m != 3")), &[Strategy::BisectInputs]));
}

#[test]
fn invariants_include_the_first_visit_of_a_loop_head() {
    let program = load("int main(void) { int x = 9; for (;;) { x = x / 2; check(x < 5); } }");
    let mut prover = prover(&program, &[Strategy::Widening]);
    prover.run(&mut Cx::unlimited());
    let invariants = prover.invariants();
    let cases = invariants.at(invariants.locations().next().unwrap());
    let holds = |x| {
        let satisfied = |&fact| cfa::eval(&invariants.exprs, fact, &mut |_| x) == Ok(1);
        cases.iter().any(|case| case.iter().all(satisfied))
    };
    assert!([9, 4, 2, 1, 0].into_iter().all(holds) && !holds(10));
}

/// Asserts that the program is proved with `good` for `BOUND`, and not with `bad`.
#[track_caller]
fn bounded(text: &str, good: &str, bad: &str) {
    assert!(proved(&load(&text.replace("BOUND", good))), "{good} is not proved");
    assert!(!proved(&load(&text.replace("BOUND", bad))), "{bad} is proved");
}

#[test]
fn a_filter() {
    let text = "int main(void) { double y = 0.0, old = 0.0; for (int i = 0; i < 500000; i++) {
        double x = __VERIFIER_nondet_double(); assume(x >= -2.0 && x <= 2.0);
        if (__VERIFIER_nondet_int()) y = 0.0; else y = 0.99 * y + x - old;
        old = x; check(y >= -BOUND && y <= BOUND); } return 0; }";
    bounded(text, "1000.0", "3.9");
}

#[test]
fn narrowing_recovers_bounds() {
    let text =
        "int main(void) { float x = 0.0f; int n = 0; while (x < 1000.0f) { x += 0.75f; n++; }
        check(x >= 1000.0f && x < BOUND); return 0; }";
    bounded(text, "1000.8f", "1000.0f");
    let counter =
        "int main(void) { int i = 0; while (i < 123456) i += 3; check(i <= BOUND); return 0; }";
    bounded(counter, "123458", "123455");
}

#[test]
fn nan_is_tracked() {
    // Only a true comparison excludes NaN.
    let text = "int main(void) { double s = 0.0; while (__VERIFIER_nondet_int()) {
        double x = __VERIFIER_nondet_double(); if (BOUND) s = x; } check(s >= -1.0 && s <= 1.0); return 0; }";
    bounded(text, "x >= -1.0 && x <= 1.0", "!(x < -1.0) && !(x > 1.0)");
    // Infinity minus infinity.
    let text = "int main(void) { double s = 1.0; while (__VERIFIER_nondet_int()) { s = s * 2.0; } check(BOUND);
        return 0; }";
    bounded(text, "s == s", "s - s == 0.0");
    let text = "int main(void) { float s = 1.0f; while (__VERIFIER_nondet_int()) { s = s * 2.0f; } check(s >= BOUND);
        return 0; }";
    bounded(text, "1.0f", "2.0f");
}

#[test]
fn infinity_is_reached_by_sums() {
    let text = "int main(void) { double s = 0.0; while (__VERIFIER_nondet_int()) {
        if (s < 1e308) s = s + 1e307; else if (BOUND) s = s + 1e308; } check(s <= 1.5e308); return 0; }";
    bounded(text, "0", "1");
}

#[test]
fn integers_wrap_around() {
    let text = "int main(void) { unsigned i = 5; while (__VERIFIER_nondet_int()) { i = i BOUND; check(i >= 5); }
        return 0; }";
    bounded(text, "/ 2 + 5", "+ 1");
    let text = "int main(void) { int i = 0; while (__VERIFIER_nondet_int()) { if (i BOUND) i++; check(i >= 0); }
        return 0; }";
    bounded(text, "< 2147483647", ">= 0");
    let text = "int main(void) { unsigned char c = 200; while (__VERIFIER_nondet_int()) { if (c < BOUND) c += 2;
        check(c >= 200); } return 0; }";
    bounded(text, "254", "255");
}

#[test]
fn flags_partition_states() {
    let text = "int main(void) { int ready = 0; double x = 0.0; while (__VERIFIER_nondet_int()) {
        if (ready) check(x >= BOUND); else if (__VERIFIER_nondet_bool()) { x = 5.0; ready = 1; } } return 0; }";
    bounded(text, "5.0", "5.5");
}

#[test]
fn stored_conditions_split_states() {
    let text =
        "int inside(double x) { return x >= 0.0 && x <= 4.0; } int main(void) { double s = 0.0;
        for (;;) { double x = __VERIFIER_nondet_double(); int c = inside(x); if (!c) continue;
        s = s / 2.0 + x; check(s <= BOUND); } }";
    bounded(text, "10.0", "7.0");
}

#[test]
fn memory_in_loops() {
    let text = "double s; int n = -3; int main(void) { double *p = &s; int *q = &n; while (__VERIFIER_nondet_int()) {
        *p = *p * 0.5 + 1.0; if (*q < 7) *q += 1; check(s <= BOUND && n >= -3 && n <= 7); } return 0; }";
    bounded(text, "2.0", "1.9");
}

#[test]
fn weak_updates() {
    let text = "double a[20]; int count = 3; const float t[4] = { -1.0f, 0.5f, 2.0f, 3.0f }; int main(void) {
        for (int i = 0; i < 20; i++) a[i] = 1.0;
        for (;;) { unsigned i = __VERIFIER_nondet_uint(); assume(i < 20); if (a[i] < 4.5) a[i] = a[i] / 2.0 + 2.0;
        check(a[3] >= 1.0 && a[7] <= BOUND && count == 3); float x = t[i % 4]; check(x >= -1.0f && x <= 3.0f); } }";
    bounded(text, "4.5", "3.9");
    // An address that is not aligned.
    let text = "struct { char c[8]; } s; unsigned n; int main(void) { *(double *)s.c = 1.0;
        unsigned i = __VERIFIER_nondet_uint(); assume(i < 8); s.c[i] = BOUND; double x = *(double *)s.c;
        n = x == 1.0; check(n == 1); }";
    assert!(!proved(&load(&text.replace("BOUND", "3"))));
}

#[test]
fn loops_in_loops_and_functions() {
    let text = "float step(float x, int n) { while (n > 0) { x = x * 0.5f + 1.0f; n--; } return x; }
        int main(void) { float a = 0.0f, b = 0.0f; for (int i = 0; i < 1000; i++) {
        a = step(a, __VERIFIER_nondet_int()); for (int j = 0; j < i; j++) b = step(a, j); check(a + b <= BOUND); }
        return 0; }";
    bounded(text, "4.0f", "3.5f");
}

#[test]
fn alarms_prevent_proofs() {
    let undefined = "int main(void) { int n = 0, x = 3; while (n < 10) { x = 10 / (5 - n); n++; } check(n == 10); }";
    assert!(!proved(&load(undefined)));
    let unmodelled = "int main(void) { check(sin(1.0) <= 1.0); }";
    assert!(!proved(&load(unmodelled)));
    let unknown_address =
        "int a[3], b = 1; int main(void) { int i = __VERIFIER_nondet_int(); b = 0;
        assume(i >= 0 && i < 3); a[i] = 5; check(a[0] == 0); }";
    assert!(!proved(&load(unknown_address)));
}

#[test]
fn recursion_is_summarised() {
    let text =
        "int f(int x) { return x > 0 ? f(x - 1) : 0; } int main(void) { check(f(7) == BOUND); }";
    bounded(text, "0", "1");
}

#[test]
fn a_cancelled_run_resumes() {
    let text =
        "int main(void) { double x = 0.0; while (__VERIFIER_nondet_int()) { x = x * 0.5 + 1.0;
        check(x < 2.5); } return 0; }";
    let program = load(text);
    let targets = program.targets(&Property::default_errors());
    let mut fixpoint = IntervalProver::new(program, targets);
    let mut stopped = Cx::unlimited();
    stopped.cancel_token().cancel();
    assert!(fixpoint.run(&mut stopped).verdict().to_string().starts_with("UNKNOWN"));
    assert_eq!(fixpoint.run(&mut Cx::unlimited()).verdict().to_string(), "TRUE");
}

struct Choices(Pcg64Mcg);

impl Inputs for Choices {
    fn value(&mut self, _asked: InputRequest, ty: IntTy) -> Option<i128> {
        let simple = [
            0.0,
            -0.0,
            1.0,
            -1.0,
            0.5,
            2.5,
            -3.0,
            1e30,
            f64::INFINITY,
            f64::NEG_INFINITY,
            f64::NAN,
        ];
        let (small, number) =
            (self.0.random_range(0..8usize) as i128 - 3, *simple.choose(&mut self.0).unwrap());
        Some(ty.wrap(match self.0.random_range(0..6) {
            0 => i128::from(number.to_bits()),
            1 | 2 => i128::from((number as f32).to_bits()),
            3 => *[ty.min(), ty.max(), -1].choose(&mut self.0).unwrap(),
            _ => small,
        }))
    }
    fn byte(&mut self, _asked: InputRequest, _addr: u64) -> Option<u8> {
        Some(0)
    }
}

/// The number of random programs that are tested.
const PROGRAMS: usize = 100;

const DOUBLES: [&str; 4] = ["x", "y", "g", "a[1]"];
const INTEGERS: [&str; 4] = ["i", "j", "u", "c"];
const NUMBERS: [&str; 8] = ["0.0", "1.0", "-0.5", "3.0", "0.1", "1e300", "x", "y"];
const SMALL: [&str; 7] = ["0", "1", "2", "7", "-3", "i", "j"];
const COMPARISONS: [&str; 6] = ["<", "<=", ">", ">=", "==", "!="];

/// Generates the C text of a random condition.
fn condition(random: &mut Pcg64Mcg) -> String {
    let (op, other) = (*COMPARISONS.choose(random).unwrap(), *COMPARISONS.choose(random).unwrap());
    let (d, e) = (*DOUBLES.choose(random).unwrap(), *NUMBERS.choose(random).unwrap());
    let (i, k) = (*INTEGERS.choose(random).unwrap(), *SMALL.choose(random).unwrap());
    match random.random_range(0..9) {
        0 => format!("{d} {op} {e}"),
        1 => format!("f {op} {e}"),
        2 => format!("!({d} {op} {e})"),
        3 => format!("{d} {op} {e} && {i} {other} {k}"),
        4 => format!("{d} {op} {e} || {i} {other} {k}"),
        5 => "t".into(),
        6 => "u".into(),
        _ => format!("{i} {op} {k}"),
    }
}

/// Appends one to four random C statements to `text`, nested at most `depth` deep.
fn statements(random: &mut Pcg64Mcg, text: &mut String, depth: u32) {
    for _ in 0..1 + random.random_range(0..4) {
        let (d, e, n) = (
            *DOUBLES.choose(random).unwrap(),
            *DOUBLES.choose(random).unwrap(),
            *NUMBERS.choose(random).unwrap(),
        );
        let (i, j, k) = (
            *INTEGERS.choose(random).unwrap(),
            *INTEGERS.choose(random).unwrap(),
            *SMALL.choose(random).unwrap(),
        );
        let (op, cond) = (*["+", "-", "*", "/"].choose(random).unwrap(), condition(random));
        let _ = match random.random_range(0..if depth > 0 { 23 } else { 17 }) {
            0 => write!(text, "{d} = __VERIFIER_nondet_double(); "),
            1 => write!(text, "f = __VERIFIER_nondet_float(); assume(f >= -4.0f && f <= 4.0f); "),
            2 => write!(text, "{d} = __VERIFIER_nondet_double(); assume({d} >= {n}); "),
            3 | 4 => write!(text, "{d} = {e} {op} {n}; "),
            5 => write!(text, "{d} = 0.5 * {e} {op} {d}; "),
            6 => write!(text, "f = (float){d}; "),
            7 => write!(text, "{d} = f {op} {i}; "),
            8 => write!(
                text,
                "{i} = {j} {} {k}; ",
                *["+", "-", "*", "&", "|", "^"].choose(random).unwrap()
            ),
            9 => write!(text, "{i} = __VERIFIER_nondet_int(); assume({i} <= 7 && {i} >= -1); "),
            10 => write!(text, "t = {cond}; "),
            11 => write!(text, "if ({i} < 9) {i}++; "),
            12 => write!(text, "{i} = __VERIFIER_nondet_uint(); "),
            13 => write!(text, "if ({d} > -100.0 && {d} < 100.0) {i} = (int){d}; "),
            14 => {
                write!(text, "h = &{}; *h = {n}; ", *["g", "a[0]", "a[1]"].choose(random).unwrap())
            }
            15 => write!(text, "assume({cond}); "),
            16 => write!(text, "if (j >= 0 && j < 2) a[j] = {n}; "),
            17 => {
                let _ = write!(
                    text,
                    "for (i = 0; i < {}; i++) {{ ",
                    *["3", "10", "1000", "j"].choose(random).unwrap()
                );
                statements(random, text, 0);
                write!(text, "}} ")
            }
            18 | 19 => {
                let _ = write!(text, "while ({cond}) {{ ");
                statements(random, text, depth - 1);
                write!(text, "}} ")
            }
            20 => {
                let _ = write!(text, "while (__VERIFIER_nondet_bool()) {{ ");
                statements(random, text, depth - 1);
                write!(text, "}} ")
            }
            _ => {
                let _ = write!(text, "if ({cond}) {{ ");
                statements(random, text, depth - 1);
                let _ = write!(text, "}} else {{ ");
                statements(random, text, depth - 1);
                write!(text, "}} ")
            }
        };
    }
}

/// Whether one of 60 bounded runs with random inputs reaches the error.
fn reaches(program: &Program, inputs: &mut Choices) -> bool {
    let targets = program.targets(&Property::default_errors());
    let setup = Setup::new(&targets, Storage::Inputs);
    (0..60).any(|_| {
        let mut machine = Interpreter::new(program, &setup, 1 << 20);
        matches!(machine.run(program, inputs, 3000), Some(End::Target(_)))
    })
}

#[test]
fn executions_are_contained() {
    let count = random_tests::rounds(PROGRAMS) as u32;
    let mut choices = Choices(Pcg64Mcg::seed_from_u64(1));
    let (mut proofs, mut errors) = (0, 0);
    for _ in 0..count {
        let mut text =
            "double g, a[2] = { 0.0, -1.0 }; int main(void) { double x = 0.0, y = 1.0, *h = &g;
            float f = 0.5f; int i = 0, j = 1; unsigned u = 3; signed char c = -1; _Bool t = 0; "
                .to_owned();
        statements(&mut choices.0, &mut text, 2);
        statements(&mut choices.0, &mut text, 2);
        let _ = write!(
            text,
            "if ({} && !({})) reach_error(); return 0; }}",
            condition(&mut choices.0),
            condition(&mut choices.0)
        );
        let program = load(&text);
        let is_safe = proved(&program) || proved_by_cpa(&program);
        let is_reached = reaches(&program, &mut choices);
        assert!(!(is_safe && is_reached), "the error is reached in\n{text}");
        proofs += u32::from(is_safe);
        errors += u32::from(is_reached);
    }
    let enough = count / 8;
    assert!(
        proofs > enough && errors > enough,
        "{proofs} proofs and {errors} errors of {count} programs"
    );
}

#[test]
fn factors_are_subdivided() {
    // Newton's iteration for reciprocals is bounded, but undivided intervals diverge.
    bounded(
        "int main(void) { double a = __VERIFIER_nondet_double(), x = 0.0625, y; assume(a >= 20.0 && a <= 30.0);
        do { y = x; x = 2 * y - a * y * y; } while (x - y > 1e-10 || x - y < -1e-10);
        check(x >= 0.0 && x <= BOUND); }",
        "0.06",
        "0.049",
    );
}
