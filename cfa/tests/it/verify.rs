// SPDX-License-Identifier: Apache-2.0
//! The validator rejects broken modules.

use cfa::verify::verify_module;
use cfa::{Check, Edge, IntTy, MachineModel, Module, NodeId, Op, Options, Source};

fn valid_module() -> Module {
    let text =
        "int cells[9]; void set(int at) { if (at) cells[at] = 1; } int main(void) { set(2); }";
    let sources = [Source { name: "t.c".into(), text: text.into() }];
    let options = Options { machine: MachineModel::LP64, ..Options::default() };
    let module = cfa_c::before_passes(&sources, &options).unwrap().module;
    assert_eq!(verify_module(&module, None), Ok(()));
    module
}

fn problem(module: &Module) -> String {
    verify_module(module, None).unwrap_err().problem
}

fn first(module: &mut Module, is_wanted: fn(&Op) -> bool) -> &mut Edge {
    module.graph.edges.iter_mut().find(|edge| is_wanted(&edge.op)).unwrap()
}

fn is_store(op: &Op) -> bool {
    matches!(op, Op::Store { .. })
}

fn is_call(op: &Op) -> bool {
    matches!(op, Op::Call { .. })
}

#[test]
fn an_edge_to_nowhere() {
    let module = &mut valid_module();
    first(module, is_store).dst = NodeId::new(9999);
    assert_eq!(problem(module), "an edge at a node that does not exist");
}

#[test]
fn an_edge_into_another_function() {
    let module = &mut valid_module();
    first(module, is_store).dst = module.start;
    assert_eq!(problem(module), "an edge between functions");
}

#[test]
fn half_a_branch() {
    let module = &mut valid_module();
    first(module, |op| matches!(op, Op::Assume { .. })).op = Op::Skip;
    assert_eq!(problem(module), "two leaving edges that are not complementary");
}

#[test]
fn an_edge_out_of_an_exit() {
    let module = &mut valid_module();
    first(module, is_call).src = module.funcs[module.main.index()].body.unwrap().exit;
    assert_eq!(problem(module), "an exit has leaving edges");
}

#[test]
fn a_foreign_variable() {
    let module = &mut valid_module();
    first(module, is_call).op = first(module, is_store).op.clone();
    assert_eq!(problem(module), "a variable of another function");
}

#[test]
fn a_missing_argument() {
    let module = &mut valid_module();
    let Op::Call { args, .. } = &mut first(module, is_call).op else { unreachable!() };
    args.pop();
    assert_eq!(problem(module), "a call with a wrong number of arguments");
}

#[test]
fn a_narrow_address() {
    let module = &mut valid_module();
    *first(module, is_store).op.operands_mut()[0] = module.exprs.constant(IntTy::INT, 4);
    assert_eq!(problem(module), "a store with wrong types");
}

#[test]
fn a_check_of_a_narrow_pointer() {
    let module = &mut valid_module();
    let narrow = module.exprs.constant(IntTy::INT, 4);
    first(module, is_store).op = Check::Freeable(narrow).into();
    assert_eq!(problem(module), "an operation on objects with wrong operands");
}

#[test]
fn the_address_of_no_object() {
    let module = &mut valid_module();
    module.objects.clear();
    assert_eq!(problem(module), "an expression with wrong types");
}

#[test]
fn a_region_that_does_not_exist() {
    assert!(verify_module(&valid_module(), Some(&[])).is_err());
}
