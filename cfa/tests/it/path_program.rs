// SPDX-License-Identifier: Apache-2.0
//! Path programs.

use std::collections::BTreeSet;

use cfa::{EdgeId, Op};
use cfa::{Options, Property, Source, verify};
use cfa_c::load;

#[test]
fn only_the_path_is_left() {
    let text = "extern void reach_error(void); extern int nondet(void); int f(int x) { if (x) return 1; return 2; }
        int main(void) { int i = 0; while (i < 3) { if (nondet()) i = i + f(i); else i = 7; } if (i > 5) reach_error(); return 0; }";
    let source = Source { name: "t.c".into(), text: text.into() };
    let program = load(&[source], &Options { entry: "main".into(), ..Options::default() }).unwrap();
    let targets = program.targets(&Property::default_errors());
    // All edges but the assignment of 7.
    let seven = program
        .edge_ids()
        .find(|&id| {
            program.text(program.edge(id).span).contains("i = 7")
                && matches!(program.edge(id).op, Op::Assign { .. })
        })
        .unwrap();
    let all: BTreeSet<EdgeId> = program.edge_ids().filter(|id| *id != seven).collect();
    let restricted = program.path_program(&all);
    verify::verify(&restricted).unwrap();
    assert_eq!(restricted.nodes.len(), program.nodes.len() + 1);
    assert_eq!(restricted.loops.heads, program.loops.heads);
    let dead = restricted.edge(seven).dst;
    assert!(
        restricted.node(dead).leaving.is_empty()
            && !restricted.leading_to(&targets).contains(&dead)
    );
    // Nothing is changed when all edges are on the path; nothing but the entry is left when none
    // is.
    let whole = program.path_program(&program.edge_ids().collect());
    assert_eq!(whole.nodes.len(), program.nodes.len());
    let none = program.path_program(&BTreeSet::new());
    verify::verify(&none).unwrap();
    assert!(none.loops.heads.is_empty() && !none.leading_to(&targets).contains(&none.entry));
}
