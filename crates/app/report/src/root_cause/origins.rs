// SPDX-License-Identifier: Apache-2.0
//! Where the operands of a check come from: a backward slice within its function (Weiser, 1981), along
//! data dependences only.

use std::collections::{BTreeSet, HashSet};

use cfa::{
    Adjacency, Check as Requirement, CheckedModule, Edge, ExprId, Fault, Module, NodeId, ObjectId,
    ObjectOp, Op, Operands, Scope, Span, VarId,
};
use cpa_core::{Check, CheckKind};

/// Where a slice ends.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Origin {
    /// A global variable or a parameter.
    Variable(VarId),
    /// A declared object, with an offset in bytes.
    Object(ObjectId, i64),
    /// A member in any structure of one size, with the last word of the text that reads it. Both numbers are in bytes.
    Member { structure_size: u32, offset: u32, name: String },
    /// The result of a call.
    Call(Span),
    /// Any other definition, such as the assignment of a constant.
    Definition(Span),
}

impl Origin {
    pub(super) fn as_call(&self) -> Option<Span> {
        if let Self::Call(span) = self { Some(*span) } else { None }
    }
}

#[derive(Default)]
pub(super) struct Slice {
    pub(super) origins: BTreeSet<Origin>,
    /// The variables of the source that the operands read.
    pub(super) names: BTreeSet<String>,
}

/// A read of a variable at a location, and whether the way from the check has led only through temporaries.
type Use = (NodeId, VarId, bool);

impl Slice {
    /// The slice of the operands that decide whether `check` fails. It is empty if there are none.
    pub(super) fn of(checked: &CheckedModule, check: &Check) -> Self {
        let (module, graph) = (&checked.module, &checked.module.graph);
        let (mut slice, mut pending) = (Self::default(), Vec::new());
        if let Some((edge, operands)) = operands(checked, check) {
            for operand in operands {
                slice.follow(module, (edge.src, true), operand, &mut pending);
            }
        }
        let ends = graph.edges.iter().enumerate().map(|(at, edge)| (edge.dst.index(), at));
        let (entering, mut seen) = (Adjacency::with_items(graph.len(), ends), HashSet::new());
        while let Some((node, var, is_direct)) = pending.pop() {
            if !seen.insert((node, var)) {
                continue;
            }
            let cfa::Var { name, scope, temporary, .. } = &module.vars[var.index()];
            if is_direct && !temporary {
                slice.names.insert(cfa::source_name(name).into());
            }
            let is_direct = is_direct && *temporary;
            let body = module.funcs[graph.func(node).index()].body;
            if *scope == Scope::Global || body.is_some_and(|body| body.entry == node) {
                slice.origins.insert(Origin::Variable(var));
                continue;
            }
            for edge in entering.of(node.index()).iter().map(|&at| &graph.edges[at as usize]) {
                match edge.op {
                    _ if edge.op.written() != Some(var) => pending.push((edge.src, var, is_direct)),
                    Op::Assign { value, .. } if module.exprs.as_const(value).is_none() => {
                        slice.follow(module, (edge.src, is_direct), value, &mut pending);
                    }
                    _ => {
                        let origin = origin(checked, edge);
                        if is_direct && let Origin::Member { name, .. } = &origin {
                            slice.names.insert(name.clone());
                        }
                        slice.origins.insert(origin);
                    }
                }
            }
        }
        slice
    }

    /// Adds the object that `expr` points into, and queues the variables that it reads at a location.
    fn follow(
        &mut self,
        module: &Module,
        at: (NodeId, bool),
        expr: ExprId,
        pending: &mut Vec<Use>,
    ) {
        let exprs = &module.exprs;
        let mut bases = std::iter::successors(Some(expr), |&it| exprs.operands(it).next());
        if let Some((object, offset)) = bases.find_map(|base| exprs.as_address(base)) {
            self.origins.insert(Origin::Object(object, offset));
        }
        pending.extend(exprs.vars(expr).into_iter().map(|var| (at.0, var, at.1)));
    }
}

/// The origin of the value that `edge` writes.
fn origin(checked: &CheckedModule, edge: &Edge) -> Origin {
    let module = &checked.module;
    match edge.op {
        Op::Call { .. } => Origin::Call(edge.span),
        Op::Load { addr, .. } if let Some((object, offset)) = module.exprs.as_address(addr) => {
            Origin::Object(object, offset)
        }
        Op::Load { addr, .. } if let Some(member) = module.members.at(addr, edge.span) => {
            let Span { file, start, end } = edge.span;
            let text = &checked.sources[file as usize].text[start as usize..end as usize];
            let name = text.rsplit(|it| !crate::source::is_word(it)).find(|word| !word.is_empty());
            let name = name.unwrap_or_default().into();
            Origin::Member { structure_size: member.structure_size, offset: member.offset, name }
        }
        _ => Origin::Definition(edge.span),
    }
}

/// The edge of `check` in the user's code, and those of its operands that are to blame for a fault.
fn operands<'a>(checked: &'a CheckedModule, check: &Check) -> Option<(&'a Edge, Vec<ExprId>)> {
    let module = &checked.module;
    let mut guards = checked.guards.iter().filter(|guard| guard.span == check.span);
    let guard = guards.find(|guard| check.kind == CheckKind::Fault(guard.fault))?;
    if module.is_model(module.func_of(guard.edge.index())) {
        let is_call = |edge: &&Edge| edge.span == check.span && matches!(edge.op, Op::Call { .. });
        let call = module.graph.edges.iter().find(is_call)?;
        return Some((call, call.op.operands().to_vec()));
    }
    let edge = &module.graph.edges[guard.edge.index()];
    let operands = match (&edge.op, edge.op.as_object()) {
        (_, Some(ObjectOp::Check(Requirement::Guard { operands, .. }))) => match *operands {
            Operands::Binary(_, _, right)
                if matches!(guard.fault, Fault::DivisionByZero | Fault::ShiftCount) =>
            {
                vec![right]
            }
            Operands::Binary(_, left, right) => vec![left, right],
            Operands::Index { index: value, .. }
            | Operands::Room { bytes: value, .. }
            | Operands::Access { address: value, .. }
            | Operands::Conversion { value, .. }
            | Operands::Value(value) => vec![value],
            _ => Vec::new(),
        },
        (&Op::Store { addr, .. }, _) => vec![addr],
        (op, _) => op.operands().to_vec(),
    };
    Some((edge, operands))
}
