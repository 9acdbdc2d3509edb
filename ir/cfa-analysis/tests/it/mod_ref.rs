// SPDX-License-Identifier: Apache-2.0
//! The call graph and the mod/ref analysis.

use std::collections::BTreeSet;

use cfa::{FuncId, Program, Scope, Source, VarId};
use cfa_analysis::{CallGraph, ModRef};

fn program() -> Program {
    let text = "int a, b, c, cells[9]; int odd(int);
        int leaf(int n) { cells[n] = b; return n; }
        int even(int n) { a = leaf(n); return n ? 1 + odd(n - 1) : a; }
        int odd(int n) { return n ? 1 + even(n - 1) : 0; }
        int main(void) { b = 1; c = odd(5); return c + cells[c]; }";
    cfa_c::load(&[Source { name: "t.c".into(), text: text.into() }], &Default::default()).unwrap()
}

fn functions<const N: usize>(program: &Program, names: [&str; N]) -> BTreeSet<FuncId> {
    names.iter().map(|name| program.find_func(name).unwrap()).collect()
}

#[test]
fn only_functions_on_a_cycle_are_recursive() {
    let program = program();
    let graph = CallGraph::new(&program);
    assert_eq!(graph.recursive(), functions(&program, ["even", "odd"]));
    let reachable = graph.reachable(functions(&program, ["odd"]));
    assert_eq!(reachable, functions(&program, ["even", "odd", "leaf"]));
}

#[test]
fn effects_include_those_of_callees_and_not_those_of_callers() {
    let program = program();
    let effects = ModRef::new(&program).of_calls(functions(&program, ["odd"]));
    let globals = |vars: &BTreeSet<VarId>| -> Vec<&str> {
        let vars = vars.iter().map(|&var| program.var(var));
        vars.filter(|var| var.scope == Scope::Global).map(|var| &*var.name).collect()
    };
    assert_eq!(globals(&effects.writes), ["a"]);
    assert!(globals(&effects.reads).contains(&"b") && !globals(&effects.reads).contains(&"c"));
    assert_eq!((effects.loads.len(), effects.stores.len()), (0, 1));
}
