// SPDX-License-Identifier: Apache-2.0
//! Replay of counterexamples built from given branches and inputs.

use cfa::ir::Op;
use cfa::{NodeId, Options, Program, Source};
use cpa_core::{Counterexample, Step};
use expect_test::{Expect, expect};
use program_interp::{ReplayError, replay};

fn program(text: &str) -> Program {
    let prefix = "extern int __VERIFIER_nondet_int(void); extern void reach_error(void);\n";
    let source = Source { name: "test.c".to_owned(), text: format!("{prefix}{text}") };
    cfa_c::load(&[source], &Options::default()).unwrap()
}

fn error(program: &Program) -> NodeId {
    let call = program.calls.iter().find(|(name, _, _)| &**name == "reach_error");
    call.expect("the program calls reach_error").1
}

/// Walks from the entry, taking the given branches and giving the given inputs, until reach_error
/// is called or the branches are used up.
fn walk(program: &Program, branches: &[bool], inputs: &[i128]) -> Counterexample {
    let mut cex = Counterexample::default();
    let (mut branches, mut inputs) = (branches.iter(), inputs.iter());
    let mut calls = Vec::new();
    let mut at = program.entry;
    while at != error(program) {
        let leaving = &program.nodes[at.index()].leaving;
        let step = match leaving.as_slice() {
            [] => match calls.pop() {
                Some(call) => Step::Leave(call),
                None => break,
            },
            [only] if matches!(program.edges[only.index()].op, Op::Call { .. }) => {
                calls.push(*only);
                Step::Enter(*only)
            }
            [only] => Step::Edge(*only),
            [yes, no] => match branches.next() {
                Some(true) => Step::Edge(*yes),
                Some(false) => Step::Edge(*no),
                None => break,
            },
            more => panic!("{more:?}"),
        };
        if let Step::Edge(edge) = step
            && matches!(program.edges[edge.index()].op, Op::Havoc { .. })
            && let Some(input) = inputs.next()
        {
            cex.inputs.push((cex.steps.len(), *input));
        }
        cex.steps.push(step);
        at = step.destination(program);
    }
    cex
}

fn check(text: &str, branches: &[bool], inputs: &[i128], expected: Expect) {
    let program = program(text);
    let cex = walk(&program, branches, inputs);
    let text = match replay(&program, &cex, error(&program)) {
        Ok(()) => "believed".to_owned(),
        Err(disbelief) => disbelief.to_string(),
    };
    expected.assert_eq(&text);
}

const BRANCH: &str =
    "int main(void) { int x = __VERIFIER_nondet_int(); if (x * x == 49) reach_error(); return 0; }";

#[test]
fn a_feasible_path_is_accepted() {
    check(BRANCH, &[true], &[7], expect!["believed"]);
    check(BRANCH, &[true], &[-7], expect!["believed"]);
}

#[test]
fn every_assumption_must_hold() {
    check(BRANCH, &[true], &[8], expect!["test.c:2:55: the branch is not taken (step 1, e1)"]);
    check(BRANCH, &[false], &[7], expect!["test.c:2:55: the branch is not taken (step 1, e2)"]);
}

#[test]
fn inputs_must_be_there_and_in_range() {
    check(BRANCH, &[true], &[], expect!["test.c:2:22: there is no value for the input 'main::x'"]);
    check(
        BRANCH,
        &[true],
        &[1 << 40],
        expect!["test.c:2:22: 1099511627776 is no value of 'main::x'"],
    );
}

#[test]
fn nothing_may_be_undefined() {
    let text = "int main(void) { int x = __VERIFIER_nondet_int(); int y = 10 / x; if (y == 5) reach_error(); return 0; }";
    check(text, &[true], &[2], expect!["believed"]);
    check(text, &[true], &[0], expect!["test.c:2:55: division by zero"]);
    let text = "int main(void) { int x = __VERIFIER_nondet_int(); int y = 1 << x; if (y) reach_error(); return 0; }";
    check(text, &[true], &[3], expect!["believed"]);
    check(text, &[true], &[32], expect!["test.c:2:55: shift by a negative or too large amount"]);
}

#[test]
fn globals_calls_and_results() {
    let text = "int g = 3; int twice(int x) { g = g + 1; return 2 * x; }
        int main(void) { int a = twice(4); int b = twice(a); if (b == 16 && g == 5) reach_error(); return 0; }";
    check(text, &[true, true], &[0, 0, 0, 0, 0, 0], expect!["believed"]);
}

#[test]
fn recursive_calls_have_variables_of_their_own() {
    let text = "int f(int x) { int y = x; if (x > 0) { f(x - 1); return y; } return 7; }
        int main(void) { if (f(2) == 2) reach_error(); return 0; }";
    check(text, &[true, true, false, true], &[0; 9], expect!["believed"]);
    check(
        text,
        &[true, false, true],
        &[0; 9],
        expect!["test.c:2:31: the branch is not taken (step 5, e2)"],
    );
}

#[test]
fn unwritten_variables_are_not_read() {
    let program =
        program("int g = 1; int main(void) { int y = g; if (y) reach_error(); return 0; }");
    let mut cex = walk(&program, &[true], &[]);
    assert_eq!(replay(&program, &cex, error(&program)), Ok(()));
    // The same without the initialisation of the global variable, which nothing else can do.
    let begin = cex
        .steps
        .iter()
        .position(|step| matches!(step, Step::Edge(e) if is_assignment(&program, *e)))
        .unwrap();
    let mut edited = program.clone();
    edited.edges[cex.steps[begin].edge().index()].op = Op::Skip;
    let disbelief = replay(&edited, &cex, error(&edited));
    assert!(matches!(disbelief, Err(ReplayError::Unwritten { .. })), "{disbelief:?}");
    // Steps that are left out or changed do not fit together.
    cex.steps.remove(begin);
    let disbelief = replay(&program, &cex, error(&program));
    assert!(matches!(disbelief, Err(ReplayError::Disconnected { .. })), "{disbelief:?}");
}

fn is_assignment(program: &Program, edge: cfa::EdgeId) -> bool {
    matches!(program.edges[edge.index()].op, Op::Assign { .. })
}

#[test]
fn stray_inputs_and_wrong_targets_are_rejected() {
    let program = program(BRANCH);
    let good = walk(&program, &[true], &[7]);
    let target = error(&program);
    assert_eq!(replay(&program, &good, target), Ok(()));

    let mut stray = good.clone();
    stray.inputs.push((good.steps.len() - 1, 1));
    assert!(matches!(replay(&program, &stray, target), Err(ReplayError::StrayInput { .. })));

    assert!(matches!(replay(&program, &good, program.entry), Err(ReplayError::WrongEnd { .. })));

    let mut kind = good.clone();
    kind.steps[0] = Step::Enter(kind.steps[0].edge());
    assert!(matches!(replay(&program, &kind, target), Err(ReplayError::WrongKind { .. })));

    let mut far = good;
    far.steps[0] = Step::Edge(cfa::EdgeId::new(100_000));
    assert!(matches!(replay(&program, &far, target), Err(ReplayError::WrongKind { .. })));
}

#[test]
fn signed_overflow_wraps_around_on_paths_of_any_length() {
    let counting = |start: i64, ty: &str| {
        program(&format!(
            "int main() {{ {ty} x = {start}; for (int i = 0; i < 9999; i++) x++; if (x < {start}) reach_error(); }}"
        ))
    };
    let mut branches = vec![true; 9999];
    branches.extend([false, true]);
    let replayed =
        |program: &Program| replay(program, &walk(program, &branches, &[]), error(program));
    assert_eq!(replayed(&counting(0x7fff_ffff, "int")), Ok(()));
    assert_eq!(replayed(&counting(0x7fff_ffff - 9000, "int")), Ok(()));
    assert_eq!(replayed(&counting(0xffff_ffff - 9000, "unsigned")), Ok(()));
    assert_eq!(replayed(&counting(0x7fff - 9000, "short")), Ok(()), "a conversion is no overflow");
}

#[test]
fn a_store_that_a_pass_has_lost_is_noticed() {
    let mut program =
        program("int a[2]; int main(void) { a[1] = 1; if (!a[1]) reach_error(); return 0; }");
    let store = program.edges.iter_mut().find(|edge| matches!(edge.op, Op::Store { .. }));
    store.unwrap().op = Op::Skip;
    let (cex, target) = (walk(&program, &[false], &[]), error(&program));
    let result = replay(&program, &cex, target);
    assert!(matches!(result, Err(ReplayError::Objects { .. })), "{result:?}");
    let path_program = program.path_program(&program.edge_ids().collect());
    assert_eq!(replay(&path_program, &cex, target), result);
    program.is_exact = false;
    assert_eq!(replay(&program, &cex, target), Ok(()));
}

#[test]
fn a_guard_that_a_pass_has_got_wrong_is_noticed() {
    let text = "int __VERIFIER_nondet_int(void); char a[2];
        int main(void) { char *p = a; return p[__VERIFIER_nondet_int()]; }";
    let faults = cfa::Category::Memory.faults().collect();
    let source = Source { name: "test.c".into(), text: text.into() };
    let mut program = cfa_c::load(&[source], &Options { faults, ..Options::default() }).unwrap();
    let target = program.guards.iter().find_map(|guard| guard.target).unwrap();
    let run = |program: &Program, index| {
        let input = program.edge_ids().find(|&id| matches!(program.edge(id).op, Op::Havoc { .. }));
        let (cx, inputs) = (cpa_core::Cx::unlimited(), [(input.unwrap(), index)]);
        let memory = Default::default();
        let cex =
            program_interp::counterexample(&cx, program, target, &inputs, memory, 1 << 20, 100);
        replay(program, &cex.unwrap().expect("the guard fails"), target)
    };
    assert_eq!(run(&program, 2), Ok(()));
    // With the branches exchanged, the guard fails for a valid index.
    let branch = program.edge(program.node(target).entering[0]).src;
    let [yes, no] = [0, 1].map(|at| program.node(branch).leaving[at].index());
    (program.edges[yes].dst, program.edges[no].dst) =
        (program.edges[no].dst, program.edges[yes].dst);
    assert!(matches!(run(&program, 1), Err(ReplayError::Objects { .. })));
}
