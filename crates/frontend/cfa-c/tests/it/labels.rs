// SPDX-License-Identifier: Apache-2.0
//! Computed gotos to invalid targets.

use cfa::Op;

#[test]
fn invalid_goto_targets_are_unsupported() {
    let text =
        "void reach_error(void); int nondet_int(void); int main(void) { int x = nondet_int(); void *p = x ? &&a : 0;
        goto *p; a: if (!x) reach_error(); return 0; }";
    let program = crate::load(text);
    let mut unsupported =
        program.edges.iter().filter(|edge| matches!(edge.op, Op::Unsupported { .. }));
    let behind = unsupported.next().expect("there is one").dst;
    assert!(unsupported.next().is_none());
    // The error is reachable from the unsupported edge.
    let seen = cfa::reachable([behind], |node| {
        program.node(node).leaving.iter().map(|edge| program.edge(*edge).dst)
    });
    let error =
        program.calls.iter().find(|(name, ..)| &**name == "reach_error").expect("it is called");
    assert!(seen.contains(&error.1));
}
