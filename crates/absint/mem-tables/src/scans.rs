// SPDX-License-Identifier: Apache-2.0
//! The loops that only look for the end of a string. The front end writes one for each string that it
//! passes to a library function without a model, as for each `%s` of `printf`:
//!
//! ```c
//! while ((character = text[index]) != 0) index++;
//! ```

use cfa::{
    BinOp, Check, EdgeId, ExprId, ExprKind, Module, NodeId, ObjectOp, Op, PointerExpr, VarId,
};
use rustc_hash::FxHashMap;

use crate::{Interrupt, tested_variable};

/// The maximum number of consecutive edges without an operation that are followed. A longer
/// sequence may be a cycle.
const MAX_SKIPS: usize = 8;

/// A loop that only looks for the end of a string:
/// `while ((character = text[index]) != 0) index++;`. Both `character` and `index` are temporaries.
#[derive(Clone, Copy)]
pub struct Scan {
    /// The edge that loads a character.
    pub load: EdgeId,
    /// The address of the loaded character, `text + index`.
    pub address: ExprId,
    /// The variable that counts the characters.
    pub index: VarId,
    /// The variable that holds the character loaded last.
    pub character: VarId,
    /// The call that lets handlers run after each load, if there is one.
    pub interrupt: Option<Interrupt>,
}

/// The string scans among `edges`, each keyed by the node between its increment and its load.
pub(crate) fn scans(module: &Module, edges: &[usize]) -> FxHashMap<NodeId, Scan> {
    let (leaving, mut found) = (module.graph.leaving(), FxHashMap::default());
    let next = |node: NodeId| match *leaving.of(node.index()) {
        [only] => Some(only as usize),
        _ => None,
    };
    // The next edge that is neither a skip nor a chance for a handler, with the nodes and the call up to it.
    let first_operation = |mut node: NodeId| {
        let (mut nodes, mut interrupt) = (Vec::new(), None);
        while nodes.len() < MAX_SKIPS {
            nodes.push(node);
            node = match next(node) {
                Some(at) if let Some(call) = Interrupt::at(module, at) => {
                    interrupt = Some(call);
                    module.graph.edges[at].dst
                }
                Some(at) if !is_passed_over(&module.graph.edges[at].op) => {
                    return Some((at, nodes, interrupt));
                }
                Some(at) => module.graph.edges[at].dst,
                None => {
                    let sides = leaving
                        .of(node.index())
                        .iter()
                        .map(|&at| module.graph.edges[at as usize].dst);
                    let Some(call) = sides.clone().find_map(|it| Interrupt::at(module, next(it)?))
                    else {
                        return Some((
                            *leaving.of(node.index()).first()? as usize,
                            nodes,
                            interrupt,
                        ));
                    };
                    interrupt = Some(call);
                    module.graph.edges[call.edge.index()].dst
                }
            };
        }
        None
    };
    for &increment in edges {
        let Some(index) = incremented(module, increment) else { continue };
        let Some((load, nodes, None)) = first_operation(module.graph.edges[increment].dst) else {
            continue;
        };
        let Some(scan) = scan(module, load, index) else { continue };
        let Some((test, _, interrupt)) = first_operation(module.graph.edges[load].dst) else {
            continue;
        };
        let goes_on = |&test: &u32| {
            let edge = &module.graph.edges[test as usize];
            tested_variable(module, &edge.op) == Some((scan.character, true))
                && matches!(first_operation(edge.dst), Some((at, _, None)) if at == increment)
        };
        if leaving.of(module.graph.edges[test].src.index()).iter().any(goes_on) {
            found.extend(nodes.into_iter().map(|node| (node, Scan { interrupt, ..scan })));
        }
    }
    found
}

/// Whether `op` may occur anywhere in a scan.
fn is_passed_over(op: &Op) -> bool {
    *op == Op::Skip || matches!(op.as_object(), Some(ObjectOp::Check(Check::Initialised(_))))
}

/// The temporary to which an edge adds 1.
fn incremented(module: &Module, edge: usize) -> Option<VarId> {
    let Op::Assign { var, value } = module.graph.edges[edge].op else { return None };
    let ExprKind::Binary(BinOp::Add, old, step) = module.exprs.get(value).kind else { return None };
    let is_increment =
        module.exprs.get(old).kind == ExprKind::Var(var) && module.exprs.as_const(step) == Some(1);
    (is_increment && module.vars[var.index()].temporary).then_some(var)
}

/// The string scan around the edge `load`, if the edge loads `text[index]`.
fn scan(module: &Module, load: usize, index: VarId) -> Option<Scan> {
    let Op::Load { var: character, addr, .. } = module.graph.edges[load].op else { return None };
    // The constant of `(text + 7)[index]` is added last.
    let element = match module.exprs.get(addr).kind {
        ExprKind::Pointer(PointerExpr::Offset { base, index, .. })
            if module.exprs.as_const(index).is_some() =>
        {
            base
        }
        _ => addr,
    };
    let ExprKind::Pointer(PointerExpr::Offset { base, index: offset, scale: 1 }) =
        module.exprs.get(element).kind
    else {
        return None;
    };
    let data = &module.vars[character.index()];
    let is_scan = data.temporary
        && data.ty.bits == 8
        && module.vars[index.index()].ty == module.machine.size_type()
        && module.exprs.get(offset).kind == ExprKind::Var(index)
        && module.exprs.vars(base).iter().all(|&var| var != index && var != character);
    is_scan.then_some(Scan {
        load: EdgeId::new(load),
        address: addr,
        index,
        character,
        interrupt: None,
    })
}
