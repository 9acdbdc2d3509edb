// SPDX-License-Identifier: Apache-2.0
//! Property tests: transfer, join, widening and inclusion lose no concrete state.
//!
//! Two runs of a random program each give a concrete state and an abstract one that contains it.

use cfa::{Category, MachineModel, Op, Options, Property, Source};
use cfa_interp::{Advance, Execution, RunInputs};
use cpa_core::Cx;
use itertools::Itertools;
use numeric::Interval;
use proptest::prelude::*;

use super::is_included;
use crate::PRECISIONS;
use crate::blocks::Functions;
use crate::candidate::Candidate;
use crate::constraints::Constraints;
use crate::context::{Context, Hints, Tables};
use crate::findings::Findings;
use crate::form::Form;
use crate::iterator::{Pass, Watched};
use crate::state::State;

/// `X` and `Y` stand for variables, and `K` for a small constant.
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
fn follow<'c>(pass: &mut Pass<'c>, execution: &mut Execution<'_>) -> State<'c> {
    let (module, mut state) = (pass.context.module, State::initial(pass.context));
    while let Advance::Completed(edge) = execution.step() {
        let (op, mut successors) = (&module.graph.edges[edge].op, Vec::new());
        pass.transfer(edge, op, state, &mut successors);
        let successor = successors.into_iter().find(|state| state.admits(execution).is_ok());
        state = successor.unwrap_or_else(|| panic!("the transfer of {op:?} loses a state"));
    }
    assert_eq!(
        Some(execution.node()),
        module.funcs[module.main.index()].body.map(|body| body.exit)
    );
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
    let ir = program.uninstrumented.as_ref().unwrap();
    let (module, leaving) = (&ir.module, ir.module.graph.leaving());
    let (tables, functions) = (Tables::new(module), Functions::new(module));
    let context = Context::new(module, &tables, Hints::default(), true);
    let (cx, findings, watched) = (Cx::unlimited(), Findings::new(ir), Watched::default());
    let startup = module.startup_edges().into_iter().collect();
    let mut pass =
        Pass::new(&cx, &context, &functions, &findings, PRECISIONS[2], &startup, &watched);
    let inputs = values.map(|values| {
        let havocs = ir
            .input_edges
            .iter()
            .filter(|(_, at)| matches!(module.graph.edges[**at].op, Op::Havoc { .. }));
        let edges = havocs.map(|(&edge, _)| edge).sorted();
        RunInputs {
            values: edges.zip(values.into_iter().map(i128::from)).collect(),
            ..RunInputs::default()
        }
    });
    let mut executions = inputs.each_ref().map(|inputs| Execution::new(ir, &leaving, inputs));
    let [one, other] = executions.each_mut().map(|execution| follow(&mut pass, execution));

    let joined = one.clone().join(other.clone());
    let mut widened = Candidate::new(one.clone(), 1, 0);
    widened.widen(&mut other.clone());
    for execution in &executions {
        assert_eq!(joined.admits(execution), Ok(()), "join");
        assert_eq!(widened.state.admits(execution), Ok(()), "widening");
    }
    for state in [&one, &other] {
        assert!(is_included(state, &widened.state, 1, None), "a widening includes its operands");
    }
    if Candidate::new(one.clone(), 1, 0).includes(&mut other.clone()).is_some() {
        assert_eq!(Candidate::new(one, 1, 0).state.admits(&executions[1]), Ok(()), "inclusion");
    }
}

/// A form over the symbols 1 to 3.
fn form() -> impl Strategy<Value = Form> {
    ([-3..=3i128, -3..=3, -3..=3], -8..=8i128).prop_map(|(factors, constant)| {
        let terms = (1..).map(Form::symbol).zip(factors);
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
        (1..=3).for_each(|symbol| constraints.declare(symbol, Interval::new(-4, 4)));
        let is_feasible = assumed.iter().all(|form| constraints.assume(form).is_ok());
        let mut projected = constraints.clone();
        if is_feasible {
            projected.project(|symbol| symbol != 2);
        }
        for (a, b, c) in itertools::iproduct!(-4..=4, -4..=4, -4..=4) {
            let point = |symbol: u32| Some(Form::constant([a, b, c][symbol as usize - 1]));
            let value = |form: &Form| form.substituted(point).unwrap().constant;
            if assumed.iter().all(|form| value(form) <= 0) {
                prop_assert!(is_feasible && constraints.bounds(&query).contains(value(&query)));
                let rest = query.without(2);
                prop_assert!(projected.bounds(&rest).contains(value(&rest)));
            }
        }
    }
}
