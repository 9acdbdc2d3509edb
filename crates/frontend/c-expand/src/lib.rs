// SPDX-License-Identifier: Apache-2.0
//! Expands the operations of C on typed values to edges.
//!
//! The lowering implements [`Emitter`]. Arithmetic, library models, and the accesses, copies and
//! calling conventions here use it, and know nothing of statements or declarations.
//! [`Assumption`] and [`Sites`] are what the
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

pub mod arith;
mod assumptions;
pub mod copies;
pub mod cpuid;
mod fixed_code;
mod goto_loops;
mod initialisers;
pub mod places;
mod scopes;
mod sites;
mod unsequenced;
mod value;
pub mod variadic;
pub mod words;

use c_sema::layout::Record;
use c_sema::types::Type;
use c_syntax::ast::Binary;
use cfa::{
    Construct, ExprId, Exprs, Fault, HavocOrigin, IntTy, MachineModel, NodeId, Op, Operands,
    Options, Var, VarId,
};
use rustc_hash::FxHashMap;

pub use assumptions::{Assumption, Assumptions};
pub use fixed_code::FixedCode;
pub use goto_loops::{GotoLoop, goto_loops};
pub use initialisers::static_initialiser;
pub use scopes::{Alive, Declarations};
pub use sites::{Header, Sites};
pub use unsequenced::{Code, Conflict, InlinedEffects};
pub use value::{Place, Slot, Val};

/// The interface through which helper crates emit CFA code for the source construct that is being
/// lowered. Each operation becomes an edge from the *current node*, whose successor then becomes
/// current.
pub trait Emitter {
    /// The arena in which the module's expressions are built.
    fn exprs(&mut self) -> &mut Exprs;
    /// A variable of the program.
    fn variable(&mut self, var: VarId) -> &mut Var;
    /// The options that control lowering.
    fn options(&self) -> &Options;
    /// The structures and unions.
    fn records(&self) -> &[Record];
    /// The size of a type in bytes, if it is known.
    fn size_of(&mut self, ty: &Type) -> Option<ExprId>;
    /// Whether the code is executed as part of a function body. False at file scope and in the
    /// initialiser of a static local.
    fn is_in_function(&self) -> bool;
    /// Records for the points-to analysis whether a value has pointer type.
    fn note_type(&mut self, value: &Val);
    /// A map from the temporaries that hold words of multiword values to their constant values,
    /// where known.
    fn constant_words(&mut self) -> &mut FxHashMap<ExprId, ExprId>;
    /// Whether the code belongs to a static initialiser, which cannot branch.
    fn is_static(&self) -> bool;
    /// Whether the code is for the concrete world, which has one x86-64 processor, and not for proofs.
    fn is_concrete(&self) -> bool;
    /// The expression for the run-time rounding mode, encoded as in `<fenv.h>`; `None` if the
    /// current code always rounds to nearest.
    fn rounding_mode(&mut self) -> Option<ExprId>;
    /// Whether the compiler evaluates operators on constants, and so rounds them to nearest.
    fn folds_constants(&self) -> bool;

    /// A new variable of a scalar type.
    fn temporary(&mut self, ty: &Type) -> VarId;
    /// Creates a temporary that counterexamples show as `name`.
    fn named_temporary(&mut self, name: &str, ty: IntTy) -> VarId;
    /// A new object in memory, which the caller must initialise.
    fn temporary_object(&mut self, name: &str, ty: &Type) -> Place;
    /// A placeholder value for use after an unsupported edge.
    fn arbitrary(&mut self, ty: &Type) -> Val;
    /// Appends an operation.
    fn emit(&mut self, op: Op);
    /// Appends an operation without checking its writes against the frame of a contract.
    fn emit_unchecked(&mut self, op: Op);
    /// Emits `var = value`. The caller must not use `value` again, because a temporary that holds
    /// the value may be eliminated.
    fn set(&mut self, var: VarId, value: ExprId);
    /// Limits the depth of expressions: returns `value`, or a temporary that is assigned `value` if
    /// the expression is nested too deeply.
    fn bounded(&mut self, value: ExprId) -> ExprId;
    /// The current node.
    fn current(&self) -> NodeId;
    /// Joins two branches, each with its last node and its value, and returns the merged value.
    fn join(&mut self, one: (NodeId, ExprId), other: (NodeId, ExprId), of: &Type) -> ExprId;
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
    /// Emits a havoc and returns its result, an unmodelled value of the arithmetic type `ty`.
    /// `what` describes the value in reports.
    fn unmodelled(&mut self, what: &str, ty: &Type) -> Val;

    /// Records that the current construct relies on `assumption`, which the report lists if the
    /// construct is reachable, or which gets its [check](Assumption::check). No execution is excluded.
    fn rely_on(&mut self, assumption: Assumption);

    /// Whether guards for `fault` are emitted here: the check is selected, and the current
    /// construct is user code that is evaluated at run time.
    fn is_checked(&self, fault: Fault) -> bool;
    /// Appends a guard that fails if `cond` is non-zero, unless `fault` is not checked or `cond`
    /// cannot hold. `operands` are the values that a report of the failure shows.
    fn guard(&mut self, fault: Fault, cond: ExprId, operands: Operands);
    /// Like [`Emitter::guard`], but the check is listed even if it cannot fail.
    fn list_guard(&mut self, fault: Fault, cond: ExprId, operands: Operands);
    /// Checks that bytes may be read or written, without accessing them.
    fn check_access(&mut self, address: ExprId, bytes: ExprId, write: bool);
    /// Emits an unsupported edge if `pointer` is a constant address that has left the bounds of an
    /// object which no file defines.
    fn confine_to_symbol(&mut self, pointer: ExprId);
    /// Converts a pointer to an integer, which exposes the pointer's object.
    fn exposed(&mut self, pointer: ExprId) -> ExprId;

    /// The bits and the type of a scalar; any other value is unsupported.
    fn integer(&mut self, value: Val) -> (ExprId, Type);
    /// A binary operator of C, with its conversions and checks.
    fn arithmetic(&mut self, op: Binary, left: Val, right: Val) -> Val;
    /// A conversion as by a cast.
    fn convert(&mut self, value: Val, to: &Type) -> Val;
    /// An integer that is 0 exactly if the value compares equal to 0.
    fn condition(&mut self, value: Val) -> ExprId;
    /// An integer value after the integer promotions.
    fn promoted(&mut self, value: Val) -> ExprId;
    /// Splits an arithmetic value into its words, in address order. See [`words::words`].
    fn words(&mut self, value: Val) -> Vec<ExprId>;
    /// Assembles a value of the arithmetic type `ty` from its words. See [`words::value_of_words`].
    fn value_of_words(&mut self, words: &[ExprId], ty: &Type) -> Val;
    /// Reinterprets the bits of `value` as type `to`. See [`words::reinterpret`].
    fn reinterpret(&mut self, value: Val, to: &Type) -> Option<Val>;
    /// The words of a value after a conversion as by assignment, with its checks.
    fn assigned_words(&mut self, value: Val, to: &Type) -> Vec<ExprId>;

    /// The data model.
    fn machine(&self) -> MachineModel {
        self.options().machine
    }

    /// A new variable of an integer type.
    fn integer_temporary(&mut self, ty: IntTy) -> VarId {
        self.temporary(&Type::Int(ty))
    }

    /// Appends an unsupported edge.
    fn refuse(&mut self, construct: impl Into<Construct>)
    where
        Self: Sized,
    {
        self.emit(Op::Unsupported { construct: construct.into() });
    }

    /// Appends an unsupported edge on the branch where `cond` holds.
    fn refuse_if(&mut self, cond: ExprId, construct: &str)
    where
        Self: Sized,
    {
        self.when(cond, |out| out.refuse(construct));
    }

    /// A constant of a scalar type, given by its bits.
    fn constant(&mut self, value: i128, ty: Type) -> Val {
        let storage = ty.storage(self.machine()).expect("a scalar type");
        Val::Int(self.exprs().constant(storage, value), ty)
    }

    /// Casts `value`, such as a truth value of another width, to the target's `int`.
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

    /// An expression that has an arbitrary value if `cond` holds at run time, and equals `value`
    /// otherwise.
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
