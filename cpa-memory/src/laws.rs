// SPDX-License-Identifier: Apache-2.0
//! Property tests: transfer, join, widening and inclusion lose no concrete state.
//!
//! Two runs of a random program each give a concrete state and an abstract one that contains it.

use cfa::{Category, EdgeId, MachineModel, Op, Options, Property, Source, Step};
use cfa_replay::{Advance, Concretisation, Execution, RunInputs};
use cpa_core::domain::{Candidates, Domain, Env, Globals};
use itertools::Itertools;
use numeric::Interval;
use proptest::prelude::*;

use crate::MemoryDomain;
use crate::constraints::Constraints;
use crate::form::{Form, Symbol};
use crate::state::State;

/// Templates of the C statements in random test programs. `X` and `Y` stand for variables, and `K`
/// for a small constant.
const STATEMENTS: [&str; 16] = [
    "X = input();",
    "X = input() & 15;",
    "X = Y + K;",
    "X = K * Y - X;",
    "X = Y & 7;",
    "X = X * Y;",
    "X = Y / (K + 1);",
    "X = (signed char)Y;",
    "a[K] = X;",
    "a[X & 7] = K;",
    "X = a[Y & 7];",
    "p = a + (X & 7);",
    "p = b + K;",
    "*p = X;",
    "s[X & 7] = 0;",
    "s[K] = Y;",
];

fn statement() -> impl Strategy<Value = String> {
    let variable = || prop::sample::select(&["x", "y", "z"][..]);
    let guards = ["", "", "if (input() & 1) ", "if (X < Y) ", "if (X == K) "];
    let parts = (prop::sample::select(guards.to_vec()), prop::sample::select(&STATEMENTS[..]));
    (parts, variable(), variable(), 0..8u8).prop_map(|((guard, statement), x, y, k)| {
        format!("{guard}{statement}").replace('X', x).replace('Y', y).replace('K', &k.to_string())
    })
}

fn inputs() -> impl Strategy<Value = Vec<u32>> {
    prop::collection::vec(prop_oneof![3 => 0..8u32, 1 => any::<u32>()], 16)
}

/// Runs a program without calls to its end. The result is the state that the transfer relation gives
/// for its path, which must contain the concrete state at each step.
fn follow(domain: &mut MemoryDomain, execution: &mut Execution<'_>) -> State {
    let (cfg, mut state) = (domain.cfg().clone(), domain.initial());
    while let Advance::Completed(edge) = execution.step() {
        let (edge, mut successors) = (EdgeId::new(edge), Vec::new());
        let (op, globals, alarms) = (&cfg.edge(edge).op, &mut Globals::default(), &mut ());
        domain.post(&mut Env::new(&[], globals, alarms), state, Step::Edge(edge), &mut successors);
        let successor =
            successors.into_iter().find(|state| domain.admits(state, execution).is_ok());
        state = successor.unwrap_or_else(|| panic!("the transfer of {op:?} loses a state"));
    }
    assert_eq!(Some(execution.node()), cfg.func(cfg.main()).body.map(|body| body.exit));
    state
}

fn check_laws(statements: &[String], values: [Vec<u32>; 2]) {
    let text = format!(
        "unsigned input(void); unsigned x, y, z, a[8], b[8], *p = a; char s[8] = \"abc\";
         int main(void) {{ {} return x + y + z + *p + s[x & 7] == 0; }}",
        statements.join(" ")
    );
    let faults = Property::of(&[Category::Memory]).faults;
    let options = Options { machine: MachineModel::LP64, faults, ..Options::default() };
    let program = cfa_c::load(&[Source { name: "t.c".into(), text }], &options).unwrap();
    let ir = &program.checked;
    let (module, leaving) = (&ir.module, ir.module.graph.leaving());
    let mut domain = MemoryDomain::of(&program.checked);
    let inputs = values.map(|values| {
        let havocs = program
            .derivation
            .input_edges
            .iter()
            .filter(|(_, at)| matches!(module.graph.edges[**at].op, Op::Havoc { .. }));
        let edges = havocs.map(|(&edge, _)| edge).sorted();
        RunInputs {
            values: edges.zip(values.into_iter().map(i128::from)).collect(),
            ..RunInputs::default()
        }
    });
    let mut executions = inputs.each_ref().map(|inputs| Execution::new(&program, &leaving, inputs));
    let [one, other] = executions.each_mut().map(|execution| follow(&mut domain, execution));

    let joined = domain.join(one.clone(), other.clone());
    let widened = domain.widen(one.clone(), other.clone(), 0);
    for execution in &executions {
        assert_eq!(domain.admits(&joined, execution), Ok(()), "join");
        assert_eq!(domain.admits(&widened, execution), Ok(()), "widening");
    }
    for state in [&one, &other] {
        assert!(
            domain.may_include(&widened, state, Symbol::FIRST),
            "a widening includes its operands"
        );
    }
    if domain.leq(&other, &one) {
        assert_eq!(domain.admits(&one, &executions[1]), Ok(()), "order");
    }
    let candidate = domain.candidate(one, Symbol::FIRST);
    if domain.includes(&candidate, &mut other.clone()) {
        assert_eq!(domain.admits(&candidate.state, &executions[1]), Ok(()), "inclusion");
    }
}

fn symbols() -> [Symbol; 3] {
    [Symbol::FIRST, Symbol::FIRST.next(), Symbol::FIRST.next().next()]
}

/// Generates random linear forms over the test symbols.
fn form() -> impl Strategy<Value = Form> {
    ([-3..=3i128, -3..=3, -3..=3], -8..=8i128).prop_map(|(factors, constant)| {
        let terms = symbols().map(Form::symbol).into_iter().zip(factors);
        terms.fold(Form::constant(constant), |sum, (symbol, factor)| {
            sum.plus(factor, &symbol).unwrap()
        })
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn no_operation_loses_a_state(statements in prop::collection::vec(statement(), 1..10), one in inputs(), other in inputs()) {
        check_laws(&statements, [one, other]);
    }

    #[test]
    fn bounds_and_projection_keep_all_solutions(assumed in prop::collection::vec(form(), 1..5), query in form()) {
        let mut constraints = Constraints::default();
        symbols().into_iter().for_each(|symbol| constraints.declare(symbol, Interval::new(-4, 4)));
        let is_feasible = assumed.iter().all(|form| constraints.assume(form).is_ok());
        let mut projected = constraints.clone();
        if is_feasible {
            projected.project(|symbol| symbol != symbols()[1]);
        }
        for (a, b, c) in itertools::iproduct!(-4..=4, -4..=4, -4..=4) {
            let point = |symbol| Some(Form::constant([a, b, c][symbols().binary_search(&symbol).ok()?]));
            let value = |form: &Form| form.substituted(point).unwrap().constant;
            if assumed.iter().all(|form| value(form) <= 0) {
                prop_assert!(is_feasible && constraints.bounds(&query).contains(value(&query)));
                let rest = query.without(symbols()[1]);
                prop_assert!(projected.bounds(&rest).contains(value(&rest)));
            }
        }
    }
}
