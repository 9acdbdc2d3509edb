// SPDX-License-Identifier: Apache-2.0
//! Loop abstraction: Figures 4 and 5 of Beyer, Lingsch Rosenfeld, Spiessl (2022), the agreement of
//! emitted programs with the augmented CFA, and verdicts.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{Options, Program, Property, Source};
use cpa_core::Engine;
use cpa_core::{Cx, Invariants, Outcome, Progress, Verdict};
use loopabs::{Augmented, Choice, Emitter, Loops, Order, Purpose, Strategy};
use verifier::Task;
use verifier::engines::{self, CegarAnalysis, LoopAbstraction, Strategies};

use crate::{HEADER, analysis, config, load_module, load_with, loop_task};

fn emit(program: &Program, loops: &Loops, strategy: impl Fn(usize) -> Strategy) -> String {
    Emitter::new(program, loops, 0, strategy).preprocessed().unwrap()
}

fn load(text: &str) -> Program {
    load_with(text, &Options { loop_sites: true, ..Options::default() })
}

fn run(body: &str, preset: &str, options: &[(&str, &str)]) -> (Outcome, cpa_core::Statistics) {
    let loaded = load_module(
        &format!("{HEADER}{body}"),
        &Options { loop_sites: true, ..Options::default() },
    );
    let task = loop_task(&loaded, &Property::default_errors(), config(preset, options));
    let mut analysis = engines::build(&task).unwrap();
    (analysis.run(&mut Cx::unlimited()), analysis.statistics())
}

/// Figure 2 with a property that the exit condition alone does not imply.
const FIGURE_2: &str = "int main(void) {
  int N = __VERIFIER_nondet_int();
  if (N < 0) return 0;
  int i = 0;
  while (i < N) { i = i + 1; }
  if (i != N) { reach_error(); }
  return 0;
}";

#[test]
fn figure_4_the_augmented_automaton() {
    let program = load(&format!("{HEADER}{FIGURE_2}"));
    let loops =
        Loops::new(&program, &program.targets(&Property::default_errors()), Purpose::Emission);
    let augmented = Augmented::new(&program, &loops, &BTreeSet::from([Strategy::Havoc]));
    assert_eq!(
        augmented.choices,
        [Choice { site: 0, strategies: vec![Strategy::Havoc, Strategy::Base] }]
    );
    let entries: Vec<_> =
        augmented.program.edge_ids().filter_map(|edge| augmented.entered(edge)).collect();
    assert_eq!(entries, [(0, Strategy::Havoc)]);
    // The loop itself is still there, and its program restricted to havoc has none.
    assert_eq!(augmented.program.loops.loops.len(), 1);
    assert!(Augmented::fixed(&program, &loops, |_| Strategy::Havoc).program.loops.loops.is_empty());
}

#[test]
fn abstract_interpretation_analyses_the_abstracted_program() {
    let proves = |statement: &str| {
        let text = format!(
            "{HEADER} int a[2], b[2]; int main(void) {{ int i = 0, *p = a; a[1] = 1;
            while (i != 10) {{ i = 10; b[0] = 5; }} {statement}; return 0; }}"
        );
        let property = Property::of(&cfa::Category::DEFAULT);
        let faults = property.faults.clone();
        let program = load_with(&text, &Options { loop_sites: true, faults, ..Options::default() });
        let loops = Loops::new(&program, &program.targets(&property), Purpose::Analysis);
        let program = Augmented::fixed(&program, &loops, |_| Strategy::Havoc).program;
        assert!(program.loops.loops.is_empty());
        let targets = program.targets(&property);
        let mut analysis = analysis(program, targets, &config("absint", &[])).unwrap();
        *analysis.run(&mut Cx::unlimited()).verdict() == Verdict::True
    };
    // The module keeps the contents of memory, the objects of pointers, and the checks.
    assert!(proves("if (a[1] != 1) reach_error(); p[i - 9] = b[0]"));
    assert!(!proves("p[i - 8] = 0"));
    assert!(!proves("if (b[0] != 0) reach_error()"));
    assert!(!proves("if (b[0] != 5) reach_error()"), "only the loop excludes it");
}

#[test]
fn figure_5_step_by_step() {
    let program = load(&format!("{HEADER}{FIGURE_2}"));
    let property = Property::default_errors();
    let loops = Loops::new(&program, &program.targets(&property), Purpose::Emission);
    let allowed = BTreeSet::from([Strategy::Base, Strategy::Havoc]);
    let augmented = Arc::new(Augmented::new(&program, &loops, &allowed));
    let strategies =
        Strategies { augmented: Arc::clone(&augmented), order: Order::default(), allowed };
    let targets = augmented.program.targets(&property);
    let program = Arc::clone(&augmented.program);
    let mut analysis = CegarAnalysis::new(
        &Task::new(program, targets, config("predicate", &[])),
        Some(strategies),
    )
    .unwrap();
    let steps = Rc::new(RefCell::new(Vec::new()));
    let mut cx = Cx::unlimited();
    let seen = Rc::clone(&steps);
    cx.on_progress(move |progress| {
        if let Progress::Refined { what, .. } = progress {
            seen.borrow_mut().push(what.split(':').next().unwrap_or("").to_owned());
        }
    });
    assert_eq!(*analysis.run(&mut cx).verdict(), Verdict::True);
    let steps = steps.borrow();
    // (a), (b): the path through havoc is feasible, so the strategy refiner takes havoc away there.
    assert_eq!(steps[0], "strategy", "{steps:?}");
    // (c), (d): from then on the paths lead through the loop, and the wrapped refiner finds
    // predicates.
    assert!(steps.len() > 1 && steps[1..].iter().all(|name| name != "strategy"), "{steps:?}");
    // The final ARG does not enter havoc.
    let arg = analysis.cegar.arg();
    let entered = arg
        .ids()
        .any(|id| arg.parents(id).iter().any(|(_, step)| augmented.entered(step.edge()).is_some()));
    assert!(!entered);
}

#[test]
fn all_analyses_profit() {
    // Fig. 1: no loop has to be unrolled.
    let figure_1 = "int main(void) { unsigned int x = 0x0ffffff0; while (x > 0) { x -= 2; }
        if (x % 2 != 0) reach_error(); return 0; }";
    for preset in ["bmc-la", "value-la", "predicate-la", "octagon-la", "kinduction-la"] {
        assert_eq!(*run(figure_1, preset, &[]).0.verdict(), Verdict::True, "{preset}");
    }
    assert!(matches!(run(figure_1, "bmc", &[]).0.verdict(), Verdict::Unknown(_)));
}

#[test]
fn a_violation_through_an_abstraction_is_no_violation() {
    // Havoc and naive abstraction lose that i is even.
    let safe = "int main(void) { int i = 0; while (i < 6) { i += 2; } if (i != 6) reach_error(); return 0; }";
    for preset in ["bmc-la", "value-la", "predicate-la", "kinduction-la"] {
        for strategies in ["h", "n", "h,n", "p", "h,n,c,o,p,i"] {
            let (outcome, _) = run(safe, preset, &[("loopabs.strategies", strategies)]);
            assert_eq!(*outcome.verdict(), Verdict::True, "{preset} {strategies}");
        }
    }
}

#[test]
fn variables_named_like_temporaries_are_havocked() {
    let bug =
        "int main(void) { int __retres = 0; unsigned i = 0; while (i < 1000) { i = i + 1; __retres = __retres + 2; }
        if (__retres == 2000) reach_error(); return 0; }";
    for preset in ["bmc-la", "value-la", "predicate-la", "kinduction-la"] {
        let (outcome, _) = run(bug, preset, &[]);
        assert!(!matches!(outcome.verdict(), Verdict::True), "{preset}: {}", outcome.verdict());
    }
}

#[test]
fn violations_are_carried_over_to_the_program() {
    // Too many iterations to unroll, but few enough to execute.
    let bug = "int main(void) { int n = __VERIFIER_nondet_int(); int i = 0, s = 1; if (n < 100000) return 0;
        while (i < n) { i++; s += 2; } if (s == 240001) reach_error(); return 0; }";
    for preset in ["bmc-la", "predicate-la"] {
        let (outcome, _) = run(bug, preset, &[]);
        let Verdict::False(run) = outcome.verdict() else {
            panic!("{preset}: {}", outcome.verdict())
        };
        assert_eq!(
            run.inputs.iter().find(|(_, value)| *value != 0).map(|(_, value)| *value),
            Some(120_000)
        );
    }
}

#[test]
fn a_violation_in_a_loop_is_found_by_naive_abstraction_and_refined() {
    // Figure 3.
    let program = |bound: &str| {
        format!(
            "int main(void) {{ int N = __VERIFIER_nondet_int(); int i = 0;
            while (i < N) {{ if (i >= {bound}) reach_error(); i = i + 1; }} return 0; }}"
        )
    };
    assert_eq!(*run(&program("N"), "bmc-la", &[]).0.verdict(), Verdict::True);
    assert!(matches!(run(&program("3"), "bmc-la", &[]).0.verdict(), Verdict::False(_)));
}

/// Programs with loops of many kinds.
const SAMPLES: [&str; 9] = [
    "int main(void) { unsigned x = 10; while (x > 0) x -= 2; if (x) reach_error(); return 0; }",
    "int main(void) { int i = 0, n = __VERIFIER_nondet_int(); while (i < n) { i += 3; if (i == 9) break; } if (i == 8) reach_error(); return 0; }",
    "int main(void) { int s = 0; for (int i = 0; i < 5; i++) { for (int j = 0; j < i; j++) s++; } if (s == 11) reach_error(); return 0; }",
    "int main(void) { int i = 0; do { i++; if (__VERIFIER_nondet_int()) continue; i++; } while (i < 4); if (i > 5) reach_error(); return 0; }",
    "int main(void) { int i = 0; while (i++ < 4) { if (i == 7) goto out; } if (i != 5) reach_error(); out: return 0; }",
    "int g; int step(int x) { g += x; return g < 6; } int main(void) { while (step(2)) ; if (g != 6) reach_error(); return 0; }",
    "int main(void) { int a[3] = {1, 2, 3}; int s = 0; for (int i = 0; i < 3; i++) { a[i] = a[i] + i; s += a[i]; } if (s < 0) reach_error(); return 0; }",
    "int f(int n) { for (int i = 0; ; i++) { if (i == n) return i; if (i > 3) return -1; } } int main(void) { if (f(2) == 3) reach_error(); return 0; }",
    "int main(void) { struct { unsigned char c; float x; _Bool b; } s = {0, 0, 0}; while (s.c < 200) { s.c += 100; s.b = !s.b; s.x = s.x + 1; } if (s.b) reach_error(); return 0; }",
];

/// The verdict of bounded model checking on `program`, as "TRUE", "FALSE" or "UNKNOWN".
fn bounded(program: Program) -> &'static str {
    let targets = program.targets(&Property::default_errors());
    let mut bmc = engines::bmc(&Task::new(Arc::new(program), targets, config("bmc", &[]))).unwrap();
    match bmc.run(&mut Cx::unlimited()).verdict() {
        Verdict::True => "TRUE",
        Verdict::False(_) => "FALSE",
        Verdict::Unknown(_) => "UNKNOWN",
    }
}

#[test]
fn emitted_programs_agree_with_the_augmented_automaton() {
    for body in SAMPLES {
        agree(&load(&format!("{HEADER}{body}")), &Invariants::new());
    }
}

/// A C program that only the loop strategy with invariants can prove. It needs y = 2x, and z = 0 at
/// the head of the inner loop; the other strategies lose both.
const WITH_INVARIANTS: &str = "int main(void) { unsigned x = 0, y = 0, z = 0;
    while (__VERIFIER_nondet_int()) {
      if (__VERIFIER_nondet_int()) { x += 1; y += 2; } else { x += 3; y += 6; }
      do { if (z != 0) reach_error(); y += 2; x++; } while (__VERIFIER_nondet_int());
    }
    if (y != 2 * x) reach_error(); return 0; }";

#[test]
fn invariants_are_asked_for_where_other_strategies_do_not_suffice() {
    let program = load(&format!("{HEADER}{WITH_INVARIANTS}"));
    let targets = program.targets(&Property::default_errors());
    let own = [("loopabs.strategies", "h,n,c,o,p")];
    assert!(matches!(run(WITH_INVARIANTS, "bmc-la", &own).0.verdict(), Verdict::Unknown(_)));
    for preset in ["bmc-la", "predicate-la"] {
        let limited = [("loopabs.strategies", "i")];
        assert_eq!(*run(WITH_INVARIANTS, preset, &limited).0.verdict(), Verdict::True, "{preset}");
    }
    let task = Task::new(Arc::new(program.clone()), targets.clone(), config("bmc", &[]));
    let mut analysis = LoopAbstraction::new(&task, Purpose::Emission).unwrap();
    assert_eq!(*analysis.run(&mut Cx::unlimited()).verdict(), Verdict::True);
    assert_eq!(analysis.proof(), Some(&[Strategy::Invariant; 2][..]));
    // The emitted program and the automaton are the same with invariants, too, and both are proved.
    let loops = Loops::new(&program, &targets, Purpose::Emission);
    let proof = engines::InductionProof::find(&mut Cx::unlimited(), &task, &loops).unwrap();
    let known = proof.unwrap().invariants();
    assert_eq!(known.locations().count(), 2);
    agree(&program, &known);
    let loops = Loops::with_invariants(&program, &targets, Purpose::Emission, &known);
    let emitted = emit(&program, &loops, |_| Strategy::Invariant);
    assert_eq!(bounded(load(&emitted)), "TRUE", "{emitted}");
}

#[test]
fn invariants_are_strengthened_until_the_summary_suffices() {
    // The assertion is 1-inductive, so k-induction needs no invariant.
    let body = "int main(void) { unsigned x = 0, y = 0;
        while (__VERIFIER_nondet_int()) {
          if (__VERIFIER_nondet_int()) { x += 1; y += 1; } else { x += 3; y += 3; }
          if (x != y) reach_error();
        } return 0; }";
    let program = load(&format!("{HEADER}{body}"));
    let targets = program.targets(&Property::default_errors());
    let task = Task::new(Arc::new(program), targets, config("bmc", &[]));
    let mut analysis = LoopAbstraction::new(&task, Purpose::Emission).unwrap();
    assert_eq!(*analysis.run(&mut Cx::unlimited()).verdict(), Verdict::True);
    assert_eq!(analysis.proof(), Some(&[Strategy::Invariant][..]));
}

#[test]
fn explicit_values_begin_with_exact_strategies() {
    let phases = "int main(void) { unsigned x = 0, y = 10000000, z = 5000000;
        while (x < y) { if (x >= 5000000) z--; x++; } if (z != 0) reach_error(); return 0; }";
    let (outcome, statistics) = run(phases, "value-la", &[]);
    assert_eq!(*outcome.verdict(), Verdict::True);
    assert_eq!(statistics.get("Number of programs analysed"), Some(&1u32.into()));
    let (outcome, _) = run(&phases.replace("z != 0", "z == 0"), "value-la", &[]);
    assert!(matches!(outcome.verdict(), Verdict::False(_)), "{}", outcome.verdict());
}

/// Compares the emitted programs with the augmented automata on the task set that `CPA_LOOP_TASKS`
/// names, if that variable is set. This takes long.
#[test]
fn emitted_programs_agree_on_tasks() {
    let Some(set) = std::env::var_os("CPA_LOOP_TASKS").map(std::path::PathBuf::from) else {
        return;
    };
    let tasks = std::fs::read_to_string(&set).unwrap();
    for task in tasks.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let path = set.parent().unwrap().join(task);
        let definition = std::fs::read_to_string(&path).unwrap();
        let value = |key: &str| {
            let line =
                definition.lines().map(str::trim).find(|line| line.starts_with(key)).unwrap_or("");
            line.split_once(':').map_or("", |(_, value)| value.trim().trim_matches(['"', '\'']))
        };
        let text =
            std::fs::read_to_string(path.parent().unwrap().join(value("input_files"))).unwrap();
        let machine = if value("data_model") == "LP64" {
            cfa::MachineModel::LP64
        } else {
            cfa::MachineModel::ILP32
        };
        let options = Options { machine, loop_sites: true, ..Options::default() };
        let source = Source { name: task.into(), text };
        agree(&cfa_c::load(&[source], &options).unwrap(), &Invariants::new());
    }
}

/// Asserts for each loop strategy that BMC gives the same verdict on the emitted C code as on the
/// abstracted CFA, and that no emitted program is proved if the original is unsafe.
fn agree(program: &Program, known: &Invariants) {
    let original = bounded(program.clone());
    let loops = Loops::with_invariants(
        program,
        &program.targets(&Property::default_errors()),
        Purpose::Emission,
        known,
    );
    for strategy in Strategy::ALL {
        let of = |site: usize| {
            if loops.summary(site, strategy).is_ok() { strategy } else { Strategy::Base }
        };
        let emitted = emit(program, &loops, of);
        let source = Source { name: "emitted.c".into(), text: emitted.clone() };
        let of_emitted = bounded(cfa_c::load(&[source], &program.options).unwrap());
        let of_automaton =
            bounded(Arc::unwrap_or_clone(Augmented::fixed(program, &loops, of).program));
        assert_eq!(of_emitted, of_automaton, "{strategy}\n{emitted}");
        assert!(
            of_emitted != "TRUE" || original != "FALSE",
            "{strategy} proves too much\n{emitted}"
        );
    }
}

#[test]
fn proofs_name_their_strategies() {
    let program = load(&format!("{HEADER}{FIGURE_2}"));
    let targets = program.targets(&Property::default_errors());
    let mut analysis = LoopAbstraction::new(
        &Task::new(Arc::new(program), targets, config("bmc", &[])),
        Purpose::Emission,
    )
    .unwrap();
    assert_eq!(*analysis.run(&mut Cx::unlimited()).verdict(), Verdict::True);
    // Havoc is not enough, the last iteration is.
    assert_eq!(analysis.proof(), Some(&[Strategy::Naive][..]));
}
