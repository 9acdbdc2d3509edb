// SPDX-License-Identifier: Apache-2.0
//! The interface through which C operations are expanded to CFA edges.
//!
//! The lowering implements [`Emitter`]. Multiword arithmetic and library models use it, and know
//! nothing of scopes, declarations or the layout of memory. [`Assumption`] and [`Sites`] are what the
//! lowering records beside the edges.
//!
//! ```
//! use c_expand::{Emitter, Val};
//! use c_syntax::ast::Binary;
//!
//! /// Emits `x * x` with its overflow check.
//! fn square(out: &mut impl Emitter, x: Val) -> Val {
//!     out.arithmetic(Binary::Mul, x.clone(), x)
//! }
//! ```

mod assumptions;
mod interrupt_masks;
mod sites;
mod value;

use c_sema::types::Type;
use c_syntax::ast::Binary;
use cfa::{ExprId, Exprs, Fault, HavocOrigin, MachineModel, NodeId, Op, Operands, VarId};

pub use assumptions::{Assumption, Assumptions};
pub use interrupt_masks::{MASK_TYPE, access_mask};
pub use sites::{Header, Sites};
pub use value::{Place, Slot, Val};

/// Appends code for one construct of the source at a current node.
pub trait Emitter {
    /// The expressions of the program.
    fn exprs(&mut self) -> &mut Exprs;
    /// The data model.
    fn machine(&self) -> MachineModel;
    /// Whether the code belongs to a static initialiser, which cannot branch.
    fn is_static(&self) -> bool;
    /// The floating-point rounding mode as in `<fenv.h>`, unless it is always to nearest here.
    fn rounding_mode(&mut self) -> Option<ExprId>;
    /// Whether the compiler evaluates operators on constants, and so rounds them to nearest.
    fn folds_constants(&self) -> bool;

    /// A new variable of a scalar type.
    fn temporary(&mut self, ty: &Type) -> VarId;
    /// Appends an operation.
    fn emit(&mut self, op: Op);
    /// A new node.
    fn fresh(&mut self) -> NodeId;
    /// Branches on whether `cond` is non-zero. A call of [`Emitter::resume`] must follow.
    fn branch(&mut self, cond: ExprId, yes: NodeId, no: NodeId);
    /// Makes a node the current one.
    fn resume(&mut self, node: NodeId);
    /// Connects the current node to `node`, and continues there.
    fn flow_to(&mut self, node: NodeId);
    /// Appends an unsupported edge, and returns a placeholder value.
    fn unsupported(&mut self, construct: String) -> Val;
    /// Any value of an arithmetic type; no counterexample may depend on it.
    fn unmodelled(&mut self, what: &str, ty: &Type) -> Val;

    /// Reports an assumption if the construct is reachable.
    fn rely_on(&mut self, assumption: Assumption);

    /// Whether the construct is the user's, is executed, and is checked for a fault.
    fn is_checked(&self, fault: Fault) -> bool;
    /// Appends a check, if it is selected and `cond`, the condition of the fault, can hold.
    fn guard(&mut self, fault: Fault, cond: ExprId, operands: Operands);

    /// A binary operator of C, with its conversions and checks.
    fn arithmetic(&mut self, op: Binary, left: Val, right: Val) -> Val;
    /// A conversion as by a cast.
    fn convert(&mut self, value: Val, to: &Type) -> Val;
    /// An integer that is 0 exactly if the value compares equal to 0.
    fn condition(&mut self, value: Val) -> ExprId;
    /// An integer value after the integer promotions.
    fn promoted(&mut self, value: Val) -> ExprId;
    /// The words of a scalar or vector value in address order.
    fn words(&mut self, value: Val) -> Vec<ExprId>;
    /// The words of a value after a conversion as by assignment, with its checks.
    fn assigned_words(&mut self, value: Val, to: &Type) -> Vec<ExprId>;
    /// The value of an arithmetic or vector type that consists of the words, truncated as needed.
    fn value_of_words(&mut self, words: &[ExprId], ty: &Type) -> Val;
    /// The value of another type that has the same bytes; `None` if the sizes differ.
    fn reinterpret(&mut self, value: Val, to: &Type) -> Option<Val>;

    /// A constant of a scalar type, given by its bits.
    fn constant(&mut self, value: i128, ty: Type) -> Val {
        let storage = ty.storage(self.machine()).expect("a scalar type");
        Val::Int(self.exprs().constant(storage, value), ty)
    }

    /// A value of type `int`, such as a truth value, whose expression may have another width.
    fn int_value(&mut self, value: ExprId) -> Val {
        let ty = self.machine().int();
        Val::Int(self.exprs().cast(value, ty), Type::Int(ty))
    }

    /// A constant of type `int`.
    fn int_constant(&mut self, value: i128) -> Val {
        self.constant(value, Type::int(self.machine()))
    }

    /// A constant of type `size_t`.
    fn size(&mut self, value: i128) -> ExprId {
        let ty = self.machine().size_type();
        self.exprs().constant(ty, value)
    }

    /// The expression of a value after its conversion to a scalar type.
    fn scalar(&mut self, value: Val, to: &Type) -> ExprId {
        let value = self.convert(value, to);
        self.words(value)[0]
    }

    /// Saves a value of a scalar type in a temporary.
    fn saved_as(&mut self, value: ExprId, ty: &Type) -> ExprId {
        let (var, storage) = (self.temporary(ty), self.exprs().ty(value));
        self.emit(Op::Assign { var, value });
        self.exprs().var(var, storage)
    }

    /// Saves an integer in a temporary.
    fn saved(&mut self, value: ExprId) -> ExprId {
        let ty = self.exprs().ty(value);
        self.saved_as(value, &Type::Int(ty))
    }

    /// Opens a branch on which `cond` holds. Returns the node where the other branch continues.
    fn enter_if(&mut self, cond: ExprId) -> NodeId {
        let (yes, no) = (self.fresh(), self.fresh());
        self.branch(cond, yes, no);
        self.resume(yes);
        no
    }

    /// Emits `then` on the branch where `cond` holds.
    fn when<T>(&mut self, cond: ExprId, then: impl FnOnce(&mut Self) -> T) -> T
    where
        Self: Sized,
    {
        let after = self.enter_if(cond);
        let result = then(self);
        self.flow_to(after);
        result
    }

    /// `value`, or any value of its type where `cond` holds.
    fn havoc_if(&mut self, cond: ExprId, value: ExprId, origin: HavocOrigin) -> ExprId {
        if self.exprs().as_const(cond) == Some(0) {
            return value;
        }
        let ty = self.exprs().ty(value);
        let var = self.temporary(&Type::Int(ty));
        let result = self.exprs().var(var, ty);
        if self.is_static() {
            self.emit(Op::Havoc { var, origin });
            return self.exprs().ite(cond, result, value);
        }
        self.emit(Op::Assign { var, value });
        // One branch, even for a compound condition.
        let cond = self.saved(cond);
        let after = self.enter_if(cond);
        self.emit(Op::Havoc { var, origin });
        self.flow_to(after);
        result
    }
}
