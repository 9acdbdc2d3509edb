// SPDX-License-Identifier: Apache-2.0
//! The effect of one operation, from which all other effects are computed.

use cfa::ir::ShortList;
use cfa::{AllocKind, Construct, ExprId, Exprs, FuncId, IntTy, ObjectOp, Op, RegionId, Var, VarId};

/// The number of bytes of an [`Access`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Size {
    /// The size of the variable that is loaded.
    OfVariable(VarId),
    /// The size of the value that is stored.
    OfValue(ExprId),
    /// The value of an expression.
    Bytes(ExprId),
}

impl Size {
    /// The size as an expression of the type `size_type`, which is `size_t`.
    pub fn in_bytes(self, exprs: &mut Exprs, vars: &[Var], size_type: IntTy) -> ExprId {
        let ty = match self {
            Self::OfVariable(var) => vars[var.index()].ty,
            Self::OfValue(value) => exprs.ty(value),
            Self::Bytes(bytes) => return bytes,
        };
        exprs.constant(size_type, (ty.bits / 8).into())
    }
}

/// A range of memory that an operation reads or writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Access {
    /// The address of the first byte.
    pub address: ExprId,
    /// The number of bytes.
    pub size: Size,
    /// The region; `None` for a copy or a fill, which a pass expands into loads and stores.
    pub region: Option<RegionId>,
}

/// What one operation may do, apart from [reading variables](read_variables) and from what its
/// callee does. Checks, and the start and end of the lifetime of a local object, have no effect.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct OpEffect<'op> {
    /// The variable that is written.
    pub assigned: Option<VarId>,
    /// The memory that is read.
    pub load: Option<Access>,
    /// The memory that is written.
    pub store: Option<Access>,
    /// The kind and the region of the object that is allocated.
    pub allocation: Option<(AllocKind, RegionId)>,
    /// The address of the object that is deallocated.
    pub freed: Option<ExprId>,
    /// The address of the stream, or other storage of the library, that is closed.
    pub closed: Option<ExprId>,
    /// The pointer of whose object a property is read, such as its size.
    pub queried: Option<ExprId>,
    /// The function that is called.
    pub callee: Option<FuncId>,
    /// The construct whose effect is unknown.
    pub unsupported: Option<&'op Construct>,
}

impl<'op> OpEffect<'op> {
    /// The effect of `op`. A conditional operation has the effect of the operation that it guards.
    #[inline]
    pub fn of(op: &'op Op) -> Self {
        let mut effect = Self { assigned: op.written(), ..Self::default() };
        let access = |address, size, region| Some(Access { address, size, region });
        match *op {
            Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Havoc { .. } => {}
            Op::Call { callee, .. } => effect.callee = Some(callee),
            Op::Load { var, addr, region } => {
                effect.load = access(addr, Size::OfVariable(var), Some(region));
            }
            Op::Store { addr, value, region } => {
                effect.store = access(addr, Size::OfValue(value), Some(region));
            }
            Op::Zero { addr, size, region } => {
                effect.store = access(addr, Size::Bytes(size), Some(region));
            }
            Op::Alloc { kind, region, .. } => effect.allocation = Some((kind, region)),
            Op::Free { addr } => effect.freed = Some(addr),
            Op::Unsupported { ref construct } => effect.unsupported = Some(construct),
            Op::Object(ref op) => match **op {
                ObjectOp::Check(_) | ObjectOp::StorageLive(_) | ObjectOp::StorageDead(_) => {}
                ObjectOp::Copy { to, from, size, .. } => {
                    effect.load = access(from, Size::Bytes(size), None);
                    effect.store = access(to, Size::Bytes(size), None);
                }
                ObjectOp::Fill { to, size, .. } => {
                    effect.store = access(to, Size::Bytes(size), None);
                }
                ObjectOp::Query { pointer, .. } => effect.queried = Some(pointer),
                ObjectOp::Close(address) => effect.closed = Some(address),
                ObjectOp::When(_, ref inner) | ObjectOp::UnlessSameObject(_, ref inner) => {
                    return Self::of(inner);
                }
            },
        }
        effect
    }

    /// The address of the object that is deallocated or closed.
    pub fn released(&self) -> Option<ExprId> {
        self.freed.or(self.closed)
    }

    /// The pointers to the objects whose contents or lifetimes the operation depends on.
    pub fn used_pointers(&self) -> impl Iterator<Item = ExprId> + use<> {
        let loaded = self.load.map(|access| access.address);
        [loaded, self.queried, self.released()].into_iter().flatten()
    }
}

/// The expressions that `op` may evaluate, including those of an operation that it guards.
pub(super) fn operands(op: &Op) -> ShortList<ExprId> {
    let mut all = op.operands();
    if let Some(ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner)) = op.as_object() {
        all.extend(operands(inner));
    }
    all
}

/// The variables that `op` may read. A variable may be listed several times.
pub fn read_variables(exprs: &Exprs, op: &Op) -> Vec<VarId> {
    operands(op).into_iter().flat_map(|operand| exprs.vars(operand)).collect()
}
