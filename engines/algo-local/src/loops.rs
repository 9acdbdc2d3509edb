// SPDX-License-Identifier: Apache-2.0
//! Cuts loops: a head is reached once, with any values of the variables that the loop writes.

use std::collections::BTreeSet;

use cfa::{HavocOrigin, NodeId, Op, Program, Rewriter, Span, VarId};

/// The origin of every arbitrary value of a local program.
pub(crate) fn any() -> HavocOrigin {
    HavocOrigin::Nondet { function: "any".into() }
}

/// An acyclic program that reaches every mark which `program`, a single function, reaches.
pub(crate) fn cut(program: &Program) -> Program {
    let (mut rewriter, func, span) = (Rewriter::<()>::new(program), program.main, Span::default());
    let copies = Vec::from_iter(program.node_ids().map(|node| rewriter.copy_node(node)));
    let (mut entries, end) = (copies.clone(), rewriter.node(func));
    let havoc = |rewriter: &mut Rewriter<()>, vars: BTreeSet<VarId>, before: NodeId| {
        vars.into_iter().fold(before, |next, var| {
            let node = rewriter.node(func);
            rewriter.edge(node, next, Op::Havoc { var, origin: any() }, span, ());
            node
        })
    };
    let mut irreducible = Vec::new();
    for cycle in &program.loops.loops {
        let head = copies[cycle.head.index()];
        if cycle.reducible {
            let edges = cycle.body.iter().flat_map(|&node| &program.node(node).leaving);
            let written = edges.filter_map(|&edge| program.edge(edge).op.written()).collect();
            entries[cycle.head.index()] = havoc(&mut rewriter, written, head);
        } else {
            irreducible.push(head);
        }
    }
    for edge in &program.edges {
        let is_back_edge = program.node(edge.dst).rpo <= program.node(edge.src).rpo;
        let mut next = if is_back_edge { end } else { entries[edge.dst.index()] };
        // A loop with several entries may be reached in any state.
        for &head in irreducible.iter().filter(|_| edge.src == program.entry) {
            let choice = rewriter.var(cfa::Var::temporary(
                "choice".into(),
                cfa::IntTy::INT,
                cfa::Scope::Local(func),
            ));
            let (cond, branch) =
                (rewriter.exprs().var(choice, cfa::IntTy::INT), rewriter.node(func));
            let entry =
                havoc(&mut rewriter, (0..program.vars.len()).map(VarId::new).collect(), head);
            rewriter.branch(branch, cond, [entry, next], span, ());
            next = havoc(&mut rewriter, [choice].into(), branch);
        }
        rewriter.edge(copies[edge.src.index()], next, edge.op.clone(), span, ());
    }
    rewriter.finish().0
}
