// SPDX-License-Identifier: Apache-2.0
//! The call graph and the analysis of effects.

use std::collections::BTreeSet;

use cfa::{FuncId, Module, ObjectOp, Op, Program, RegionId, Scope, Source, VarId};
use cfa_analysis::{Bodies, CallGraph, Effects, ModRef, Objects, OpEffect, TrackedVariables};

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

#[test]
fn the_call_graph_is_followed_backwards_and_around_functions() {
    let program = program();
    let graph = CallGraph::new(&program);
    let reaching = graph.reaching(functions(&program, ["even"]));
    assert_eq!(reaching, functions(&program, ["even", "odd", "main"]));
    let even = program.find_func("even").unwrap();
    let reachable = graph.reachable_through([program.main], |func| func != even);
    assert_eq!(reachable, functions(&program, ["main", "odd"]));
}

/// A module before its passes, which has no regions yet.
fn module() -> Module {
    let text = "struct S { int a[99]; } from, to; int count, limit;
        void copy(void) { to = from; }
        void set(int *p) { int own = limit; *p = own; count = 1; }
        void both(int *p) { copy(); set(p); }
        int get(int i) { return from.a[i]; }
        int main(void) { both(to.a); return get(1); }";
    let sources = [Source { name: "t.c".into(), text: text.into() }];
    cfa_c::before_passes(&sources, &Default::default()).unwrap().module
}

fn function(module: &Module, name: &str) -> FuncId {
    FuncId::new(module.funcs.iter().position(|func| &*func.name == name).unwrap())
}

#[test]
fn effects_in_a_module_name_objects_and_tracked_variables() {
    let module = module();
    let globals =
        TrackedVariables::new(&module, |var| module.vars[var.index()].scope == Scope::Global);
    let mod_ref = ModRef::of_edges(&module, &module.graph, module.reachable_edges(), &globals);
    let objects = |objects: &Objects| {
        let names = objects.named.iter().map(|object| &*module.objects[object.index()].name);
        (Vec::from_iter(names), objects.has_indirect)
    };
    let variables = |vars: &BTreeSet<VarId>| {
        Vec::from_iter(vars.iter().map(|var| &*module.vars[var.index()].name))
    };
    let get = mod_ref.of_calls([function(&module, "get")]);
    assert_eq!(objects(&get.used_objects), (vec!["from"], false));
    assert_eq!(get.written_objects, Objects::default());
    let both = mod_ref.of_calls([function(&module, "both")]);
    assert_eq!(objects(&both.used_objects), (vec!["from"], false));
    assert_eq!(objects(&both.written_objects), (vec!["to"], true));
    assert_eq!([&both.reads, &both.writes].map(variables), [["limit"], ["count"]]);
}

#[test]
fn a_function_has_the_operations_of_its_callees() {
    let module = module();
    let bodies = Bodies::new(&module, &module.graph, module.reachable_edges());
    let stores = |at: usize| OpEffect::of(&module.graph.edges[at].op).store.is_some();
    let [copy, set, both] = ["copy", "set", "both"].map(|name| function(&module, name));
    assert_eq!(bodies.functions_with(stores), [copy, set, both, module.main].into());
    let called = bodies.called_edges(&module.graph, bodies.of(both));
    assert_eq!(called, [bodies.of(copy), bodies.of(set)].concat());
}

#[test]
fn a_conditional_operation_has_the_effects_of_the_one_that_it_guards() {
    let mut module = module();
    let word = module.machine.size_type();
    let vars = ["cond", "addr", "value"].map(|name| module.temporary(name, word, Scope::Global));
    let [cond, addr, value] = vars.map(|var| module.read(var));
    let store = Op::Store { addr, value, region: RegionId::SHARED };
    let mut effects = Effects::default();
    effects.add_operation(&module.exprs, &ObjectOp::When(cond, store).into());
    assert_eq!(effects.reads, vars.into());
    assert_eq!(effects.stores, [RegionId::SHARED].into());
}
