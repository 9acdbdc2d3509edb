// SPDX-License-Identifier: Apache-2.0
//! Traces the operand of a check back to the global variable or the member from which it was read.
//!
//! ```c
//! int stack[200], top;
//! stack[top - 1]     // suggests that `top` is between 1 and 200
//! ```
//!
//! The results are guesses. They choose the thresholds of widenings, and the facts that are tried as causes.

use cfa::{
    BinOp, Check, CheckedModule, EdgeId, ExprId, ExprKind, Module, ObjectOp, Op, Operands, Scope,
    VarId,
};
use numeric::Interval;
use rustc_hash::FxHashMap;

/// The most operations between a read and its use.
const MAX_DEPTH: usize = 8;

/// A global variable, or a member of all structures of one layout.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Storage {
    /// A global variable that is not in memory.
    Variable(VarId),
    /// A scalar in a declared object, by its address.
    Declared(ExprId),
    /// A member that is reached through a pointer.
    Member(cfa::Member),
}

/// An operand that equals the value of some storage plus a constant.
#[derive(Clone, Copy)]
pub struct Traced {
    /// Where the value is read from.
    pub storage: Storage,
    /// The load of the value, unless it is that of a variable.
    pub load: Option<EdgeId>,
    /// The constant.
    pub addend: i128,
}

/// The index and the length of the subscript that `edge` checks, if the length is constant.
pub fn checked_subscript(module: &Module, edge: EdgeId) -> Option<(ExprId, i128)> {
    let &ObjectOp::Check(Check::Guard { operands: Operands::Index { index, length }, .. }) =
        module.graph.edges[edge.index()].op.as_object()?
    else {
        return None;
    };
    Some((index, module.exprs.as_const(length)?))
}

impl Storage {
    /// What the load, store or assignment at `edge` accesses.
    pub fn at(module: &Module, edge: EdgeId) -> Option<Self> {
        let edge = &module.graph.edges[edge.index()];
        let Some(address) = edge.op.accessed_address() else {
            let var = edge.op.written()?;
            return (module.vars[var.index()].scope == Scope::Global)
                .then_some(Self::Variable(var));
        };
        if module.exprs.as_address(address).is_some() {
            return Some(Self::Declared(address));
        }
        module.members.accessed_by(edge).map(Self::Member)
    }
}

/// What the code suggests about the values of global variables and members.
#[derive(Default)]
pub struct Guesses {
    /// For each local variable, the edge that gives it a value; `None` if there are several.
    definitions: FxHashMap<VarId, Option<EdgeId>>,
    /// The least values for which the subscripts of a storage fail, in ascending order.
    limits: FxHashMap<Storage, Vec<i128>>,
    constants: FxHashMap<Storage, Interval>,
}

impl Guesses {
    pub(crate) fn new(checked: &CheckedModule) -> Self {
        let (module, mut guesses) = (&checked.module, Self::default());
        let edges = || (0..module.graph.edges.len()).map(EdgeId::new);
        for edge in edges() {
            let op = &checked.edge(edge).op;
            if let Some(var) = op.written().filter(|_| !matches!(op, Op::Havoc { .. })) {
                guesses.definitions.entry(var).and_modify(|it| *it = None).or_insert(Some(edge));
            }
            if let Op::Assign { value, .. } | Op::Store { value, .. } = *op
                && let Some(value) = module.exprs.as_const(value).map(Interval::constant)
                && let Some(storage) = Storage::at(module, edge)
            {
                guesses
                    .constants
                    .entry(storage)
                    .and_modify(|it| *it = it.join(value))
                    .or_insert(value);
            }
        }
        for (index, length) in edges().filter_map(|edge| checked_subscript(module, edge)) {
            if let Some(Traced { storage, addend, .. }) = guesses.trace(module, index) {
                let limits = guesses.limits.entry(storage).or_default();
                if let Err(at) = limits.binary_search(&(length - addend)) {
                    limits.insert(at, length - addend);
                }
            }
        }
        guesses
    }

    /// Whether a single load gives `var` its values.
    pub fn is_loaded(&self, module: &Module, var: VarId) -> bool {
        matches!(self.definitions.get(&var), Some(Some(edge)) if matches!(module.graph.edges[edge.index()].op, Op::Load { .. }))
    }

    /// The storage from which `operand` seems to come.
    pub fn trace(&self, module: &Module, mut operand: ExprId) -> Option<Traced> {
        let mut addend = 0;
        for _ in 0..MAX_DEPTH {
            operand = match module.exprs.get(operand).kind {
                ExprKind::Cast(inner) => inner,
                ExprKind::Binary(op @ (BinOp::Add | BinOp::Sub), left, right) => {
                    let step = cfa::IntTy { signed: true, ..module.exprs.ty(right) }
                        .wrap(module.exprs.as_const(right)?);
                    addend += if op == BinOp::Add { step } else { -step };
                    left
                }
                ExprKind::Var(var) if module.vars[var.index()].scope == Scope::Global => {
                    return Some(Traced { storage: Storage::Variable(var), load: None, addend });
                }
                ExprKind::Var(var) => {
                    let edge = (*self.definitions.get(&var)?)?;
                    let Op::Assign { value, .. } = module.graph.edges[edge.index()].op else {
                        return Some(Traced {
                            storage: Storage::at(module, edge)?,
                            load: Some(edge),
                            addend,
                        });
                    };
                    value
                }
                _ => return None,
            };
        }
        None
    }

    /// The least upper bound that a subscript suggests for `storage`, which is known to reach `value`. An index may
    /// be the last valid one, or the one after.
    pub fn threshold(&self, storage: Storage, value: i128) -> Option<i128> {
        self.limits
            .get(&storage)?
            .iter()
            .flat_map(|&limit| [limit - 1, limit])
            .find(|&it| it >= value)
    }

    /// The hull of the constants that are stored to `storage`. They refute each range that lacks them.
    pub fn stored_constants(&self, storage: Storage) -> Option<Interval> {
        self.constants.get(&storage).copied()
    }
}
