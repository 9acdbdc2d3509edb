// SPDX-License-Identifier: Apache-2.0
//! Differential testing on random nonlinear programs: the invariants hold in all executions and
//! exclude no reachable error.

mod data_flow;

use std::cell::RefCell;
use std::fmt::Write;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{IntTy, Program, Property, Source, VarId};
use cfa_smt::Encoding;
use cpa_core::Cx;
use cpa_predicate::{Library, Manager};
use program_interp::{End, InputRequest, Inputs, Interpreter, Setup, Storage};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use smt::Value;

use crate::inductiveness::nonlinear::is_unsat;
use crate::{InvariantGenerator, Strategy, TransitionSystem};

const RUNS: u32 = 40;
const JUMPS: u32 = 60;
/// The choices for how many candidate generators a random test runs: 1 covers the equations, and 5
/// also the templates over scalars.
const STAGES: [usize; 4] = [1, 1, 1, 5];

/// Random inputs, biased towards small values.
struct Numbers<'r>(&'r mut Pcg64Mcg);

impl Inputs for Numbers<'_> {
    fn value(&mut self, _asked: InputRequest, ty: IntTy) -> Option<i128> {
        let shift = self.0.random_range(0..128usize).min(62);
        let value = i128::from(self.0.next_u64().cast_signed() >> shift);
        let edge = if self.0.random_range(0..2) == 0 { ty.min() } else { ty.max() };
        Some(if self.0.random_range(0..12) == 0 { edge } else { ty.wrap(value) })
    }

    fn byte(&mut self, _asked: InputRequest, _addr: u64) -> Option<u8> {
        Some(0)
    }
}

const TYPES: [(&str, &str); 5] = [
    ("int", "int"),
    ("unsigned", "uint"),
    ("long long", "longlong"),
    ("unsigned long long", "ulonglong"),
    ("short", "short"),
];

/// A random C program with a loop and a final check of an equation, which the loop preserves unless
/// an injected mutation or a truncation breaks it.
fn program(random: &mut Pcg64Mcg) -> String {
    let mut text = String::from("int main(void) { ");
    let wide = random.random_range(0..2) == 0;
    for name in ["x", "y", "p", "c", "d"] {
        let (ty, function) = if wide && name != "d" {
            TYPES[2 + random.random_range(0..2usize)]
        } else {
            *TYPES.choose(random).unwrap()
        };
        let input = format!("__VERIFIER_nondet_{function}()");
        let value = if random.random_range(0..3) == 0 {
            random.random_range(0..3usize).to_string()
        } else {
            input
        };
        let _ = write!(text, "{ty} {name} = {value}; ");
    }
    if random.random_range(0..2) == 0 {
        let (name, bound) =
            (*["x", "y", "d"].choose(random).unwrap(), *["0", "1", "-5"].choose(random).unwrap());
        let _ = write!(text, "assume({name} >= {bound}); ");
    }
    let cast = *["", "", "(long long)", "(unsigned)", "(int)"].choose(random).unwrap();
    let invariant = match random.random_range(0..4) {
        0 => format!("p == {cast} x * y"),
        1 => format!("p + c == {cast} x * y"),
        2 => format!("p == {cast}(x * y) + c"),
        _ => format!("p - {cast} d * c == x * y"),
    };
    text += *["p = 0; x = 0; c = 0; ", "c = 0; p = x * y; ", "y = 1; x = 1; p = 1; c = 0; "]
        .choose(random)
        .unwrap();
    text += "while (__VERIFIER_nondet_int()) { ";
    if random.random_range(0..3) > 0 {
        let _ = write!(text, "check({invariant}); ");
    }
    for _ in 0..1 + random.random_range(0..2) {
        let k = random.random_range(0..4usize);
        let wrong = usize::from(random.random_range(0..5) == 0);
        let l = k + wrong;
        text += &match random.random_range(0..10) {
            0 => format!("x = x + {k}; p = p + {l} * y; "),
            1 => format!("y = y - {k}; p = p - x * {l}; "),
            2 => format!("if (x % 2 == {wrong}) {{ x = x / 2; y = y * 2; }} "),
            3 => format!("if (y % 2 == 0) {{ y = y / 2; x = 2 * x + {wrong}; }} "),
            4 => format!("if ((x & 1) == {wrong}) {{ x = x >> 1; y = y << 1; }} "),
            5 => "if (x % 2 == 1) { x = x - 1; p = p - y; } ".to_string(),
            6 => format!("p = 2 * p; x = x * 2; c = 2 * c + {wrong}; "),
            7 => format!("c = c + {k}; p = p + {l}; "),
            8 => format!(
                "if (p % 2 == 0 && x % 2 == {wrong}) {{ p = p / 2; x = x / 2; c = c / 2; }} "
            ),
            _ => format!(
                "if (x > {k}) {{ p = p - y; x = x - 1; }} else {{ c = c + {k}; p = p + d * {l}; }} "
            ),
        };
    }
    let _ = write!(text, "}} check({invariant}); return 0; }}");
    text
}

/// The values of variables at visits of the loop head.
type Visits = Vec<Vec<Option<i128>>>;

/// The states at the loop head in some executions, and whether one then violates the property.
fn runs(program: &Program, random: &mut Pcg64Mcg) -> (Visits, bool) {
    let targets = program.targets(&Property::default_errors());
    let setup = Setup { pauses: &program.loops.heads, ..Setup::new(&targets, Storage::Inputs) };
    let mut machine = Interpreter::new(program, &setup, 1 << 20);
    let (mut visits, mut violated) = (Visits::new(), false);
    for _ in 0..RUNS {
        machine.reset(program);
        let mut visited = false;
        for _ in 0..JUMPS {
            match machine.run(program, &mut Numbers(random), 0) {
                Some(End::Target(_)) => {
                    violated |= visited;
                    break;
                }
                Some(_) => break,
                None if machine.pause().is_some() => {
                    visited = true;
                    let values =
                        (0..program.vars.len()).map(|var| machine.variable(VarId::new(var)));
                    visits.push(values.collect());
                }
                None => {}
            }
        }
    }
    (visits, violated)
}

/// Tests the invariants that the first `stages` generators find for `text` against random
/// executions. Returns whether the invariants exclude all errors, and whether some execution
/// reaches an error; asserts that not both hold.
fn check(text: &str, stages: usize, random: &mut Pcg64Mcg) -> (bool, bool) {
    let program = load(text);
    let (visits, violated) = runs(&program, random);
    let targets = program.targets(&Property::default_errors());

    let manager = manager(&program);
    let mut cx = Cx::unlimited();
    let system = TransitionSystem::new(&program, &targets, &manager).expect("no recursion");
    let mut generator = InvariantGenerator::new(system, Strategy::Induction);
    generator.accepts_proofs = false;
    generator.generators.truncate(stages);
    while generator.strengthen(&mut cx).expect("no limits") {}
    let system = &generator.context.system;
    let &[known] = system.invariants() else { panic!("expected one loop: {text}") };
    for visit in &visits {
        let manager = manager.borrow();
        let value = manager.terms.try_eval(known, &mut |symbol, _| {
            let var = manager.encoder.variable(symbol).expect("invariants are about variables");
            manager.encoder.model_value(visit[var.index()].unwrap_or(0), program.var(var).ty)
        });
        assert_eq!(value, Some(Value::Bool(true)), "{} in {text}", manager.terms.display(known));
    }
    let manager = &mut *manager.borrow_mut();
    let excluded = system.steps[0].first_errors().iter().all(|&error| {
        let formula = manager.terms.and(known, error);
        is_unsat(&cx, manager, formula).expect("no limits")
    });
    assert!(!(excluded && violated), "excluded, but there is a run: {text}");
    (excluded, violated)
}

#[test]
fn random_programs() {
    let programs = random_tests::rounds(40);
    let mut random = Pcg64Mcg::seed_from_u64(2026);
    let (mut excluded, mut violated) = (0, 0);
    for number in 0..programs {
        let text = program(&mut random);
        let of_program = check(&text, *STAGES.choose(&mut random).unwrap(), &mut random);
        excluded += usize::from(of_program.0);
        violated += usize::from(of_program.1);
        if (number + 1) % 1000 == 0 {
            eprintln!("{} programs, {excluded} proved, {violated} with violations", number + 1);
        }
    }
    assert!(
        excluded * 20 > programs && violated * 20 > programs,
        "{excluded} proved, {violated} violated"
    );
}

/// Loads a program with a common prelude.
fn load(text: &str) -> Arc<Program> {
    let head = "void abort(void); void reach_error(void); int __VERIFIER_nondet_int(void);
        short __VERIFIER_nondet_short(void); unsigned __VERIFIER_nondet_uint(void);
        long long __VERIFIER_nondet_longlong(void); unsigned long long __VERIFIER_nondet_ulonglong(void);
        void assume(int c) { if (!c) abort(); } void check(int c) { if (!c) reach_error(); } ";
    let source = Source { name: "t.c".into(), text: format!("{head}{text}") };
    Arc::new(
        cfa_c::load(&[source], &cfa::Options::default())
            .unwrap_or_else(|error| panic!("{error}: {text}")),
    )
}

/// A manager with the bit-vector encoding.
fn manager(program: &Arc<Program>) -> Rc<RefCell<Manager>> {
    let manager = Manager::new(program, Encoding::Bitvector, Library::default());
    Rc::new(RefCell::new(manager.expect("bit-vectors are exact")))
}
