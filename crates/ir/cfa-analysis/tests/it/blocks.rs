// SPDX-License-Identifier: Apache-2.0
//! Block partitioning.

use std::collections::BTreeSet;

use cfa::*;
use cfa::{Options, Source};
use cfa_analysis::{Blocks, Partitioning};
use cfa_c::load;

fn blocks(text: &str, min_size: usize) -> (Program, Blocks) {
    let source = Source { name: "t.c".into(), text: text.into() };
    let program = load(&[source], &Options::default()).unwrap();
    let blocks = Blocks::find(&program, Partitioning { min_size, ..Partitioning::default() });
    (program, blocks)
}

/// The interprocedural control-flow edges as pairs of nodes. Each call becomes an edge into the
/// callee and an edge back from its exit.
fn flow(program: &Program) -> Vec<(NodeId, NodeId)> {
    let mut flow = Vec::new();
    for edge in &program.edges {
        match &edge.op {
            Op::Call { callee, .. } => {
                let body = program.func(*callee).body.unwrap();
                flow.extend([(edge.src, body.entry), (body.exit, edge.dst)]);
            }
            _ => flow.push((edge.src, edge.dst)),
        }
    }
    flow
}

/// The entry and exit locations, In(B) and Out(B), of the block with the locations `inside`, as
/// defined by Beyer and Friedberger (2018, section 2.2).
fn borders(program: &Program, inside: &BTreeSet<NodeId>) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
    let flow = flow(program);
    let is_in = |node: &NodeId| {
        flow.iter().any(|(from, to)| to == node && !inside.contains(from))
            || !flow.iter().any(|(_, to)| to == node)
    };
    let is_out = |node: &NodeId| {
        flow.iter().any(|(from, to)| from == node && !inside.contains(to))
            || !flow.iter().any(|(from, _)| from == node)
    };
    (
        inside.iter().copied().filter(is_in).collect(),
        inside.iter().copied().filter(is_out).collect(),
    )
}

/// Figure 1 of Beyer and Friedberger (2018): three nested blocks, each with one entry and one exit
/// location.
#[test]
fn the_blocks_of_figure_1() {
    let text = "int f(int x) { return x + 1; }
        int main(void) { int i = 0; while (i < 10) { i = f(i); } i = i + 1; return i; }";
    let (program, blocks) = blocks(text, 0);
    assert_eq!(blocks.ids().count(), 3);
    let function = |name: &str| blocks.of_function(program.find_func(name).unwrap()).unwrap();
    let inner = |head: &NodeId| blocks.of_head(*head);
    let (main, f, body) =
        (function("main"), function("f"), program.loops.heads.iter().find_map(inner).unwrap());
    let locations = |id| blocks.locations(&program, id);
    assert!(
        locations(f).is_subset(&locations(body)) && locations(body).is_subset(&locations(main))
    );
    for id in [main, f, body] {
        let (entries, exits) = borders(&program, &locations(id));
        assert_eq!(entries, BTreeSet::from([blocks.get(id).entry]), "In({id})");
        assert_eq!(exits, blocks.get(id).exits, "Out({id})");
        assert_eq!(exits.len(), 1);
    }
    assert_eq!(blocks.get(body).entry, *program.loops.heads.first().unwrap());
    let behind = program.node(*blocks.get(body).exits.first().unwrap());
    assert_eq!(behind.leaving.len(), 1, "what is behind the loop belongs to main");
}

/// Tests which variables a block depends on and which it determines; other activations of a
/// recursive function keep their variables.
#[test]
fn variables_of_blocks() {
    let text = "int g, h; int f(int x) { int y = x; g = y; if (x) { y = f(x - 1); } return y; }
        int main(void) { int a = 1; h = 2; return f(a) + h; }";
    let (program, blocks) = blocks(text, 100);
    assert_eq!(blocks.ids().count(), 2, "the recursive function is a block whatever its size is");
    let block = blocks.get(blocks.of_function(program.find_func("f").unwrap()).unwrap());
    let var =
        |name: &str| VarId::new(program.vars.iter().position(|var| &*var.name == name).unwrap());
    let sees = ["g", "h", "f::x", "f::y", "main::a"].map(|name| block.sees(&program, var(name)));
    assert_eq!(sees, [true, false, true, false, false]);
    let decides =
        ["g", "h", "f::x", "f::y", "main::a"].map(|name| block.decides(&program, var(name)));
    assert_eq!(decides, [true, false, true, true, false]);
    assert!(
        block.recursive && block.writes.contains(&var("g")) && !block.writes.contains(&var("h"))
    );
}
