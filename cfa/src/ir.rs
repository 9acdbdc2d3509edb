// SPDX-License-Identifier: Apache-2.0
//! The control-flow automaton: a graph of locations whose edges carry side-effect-free operations.
//!
//! Follows the CFA of Wendler, *Software Verification based on Adjustable Large-Block Encoding*,
//! section 2.1, with machine integers in place of unbounded ones. The front end's pointers are
//! objects and offsets ([`crate::objects`]). After the passes a pointer is an unsigned integer of the
//! machine's pointer width, an address in one flat memory that only loads and stores touch.
//! A floating-point number is the integer of its bits. Interprocedural control flow stays implicit:
//! a call is one edge from the call site to the return site; analyses enter the callee's entry and
//! come back from its exit.

use std::sync::Arc;

pub use numeric::{BinOp, CmpOp, FloatFn, FloatOp, FloatTy, IntTy, UnOp};

use serde::{Deserialize, Serialize};

use crate::ids::{EdgeId, ExprId, FuncId, NodeId, ObjectId, RegionId, VarId};
use crate::objects::{ObjectOp, PointerExpr};
use crate::roles::{FunctionRole, Role};

/// A list that is usually short, and then needs no allocation.
pub type ShortList<T> = smallvec::SmallVec<T, 4>;

/// The shape of a side-effect-free expression. Logical operators evaluate both operands, which is
/// the same as C's short circuit because the lowering turns operands with side effects into control
/// flow.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum ExprKind {
    /// A constant in the range of the expression's type.
    Const(i128),
    /// The value of a variable, of the variable's type.
    Var(VarId),
    /// A unary operator.
    Unary(UnOp, ExprId),
    /// A binary operator.
    Binary(BinOp, ExprId, ExprId),
    /// A comparison, of type `int` with value 0 or 1.
    Cmp(CmpOp, ExprId, ExprId),
    /// Logical negation: 1 when the operand (of any type) is 0, else 0; of type `int`.
    Not(ExprId),
    /// Logical conjunction of two truth values (operands of any type, non-zero is true); of type
    /// `int`.
    And(ExprId, ExprId),
    /// Logical disjunction; of type `int`.
    Or(ExprId, ExprId),
    /// The second operand when the first (of any type) is non-zero, else the third; these two have
    /// the result's type.
    Ite(ExprId, ExprId, ExprId),
    /// Conversion of an integer to the expression's type, modulo 2^bits.
    Cast(ExprId),
    /// A floating-point operator on the bits of two numbers; the result's bits.
    Float(FloatOp, FloatTy, ExprId, ExprId),
    /// A floating-point function on the bits of a number; the result's bits.
    FloatFn(FloatFn, FloatTy, ExprId),
    /// A floating-point comparison by [`CmpOp::Eq`], [`CmpOp::Lt`] or [`CmpOp::Le`], of type `int`
    /// with value 0 or 1; 0 if an operand is NaN.
    FloatCmp(CmpOp, FloatTy, ExprId, ExprId),
    /// The bits of the floating-point number nearest to an integer, which is signed or not as the
    /// operand's type is.
    FloatFromInt(FloatTy, ExprId),
    /// The integral part of a floating-point number of the given format as a value of the
    /// expression's type; undefined if it is not a value of that type.
    FloatToInt(FloatTy, ExprId),
    /// The bits of a number of the given format in the other format, rounded to nearest.
    FloatToFloat(FloatTy, ExprId),
    /// An expression of the object-level IR, which no [`crate::Program`] evaluates.
    Pointer(PointerExpr),
}

impl ExprKind {
    /// Whether the operation is one on floating-point numbers.
    pub fn is_float(&self) -> bool {
        matches!(
            self,
            ExprKind::Float(..)
                | ExprKind::FloatFn(..)
                | ExprKind::FloatCmp(..)
                | ExprKind::FloatFromInt(..)
                | ExprKind::FloatToInt(..)
                | ExprKind::FloatToFloat(..)
        )
    }
}

/// An expression with its type.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Expr {
    /// What the expression computes.
    pub kind: ExprKind,
    /// The type of the expression's value.
    pub ty: IntTy,
}

/// The value that an input must have to select a path which only proofs must cover. The value is
/// arbitrary, so a search for counterexamples is unlikely to try it.
pub const UNUSUAL_INPUT: i128 = 12345;

/// Where the value of a [`Op::Havoc`] comes from.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum HavocOrigin {
    /// A call of a function such as `__VERIFIER_nondet_int`: an input of the program.
    Nondet {
        /// The name of the called function.
        function: Arc<str>,
    },
    /// An input that code without a body writes to memory or returns in a structure.
    Output {
        /// The name of the called function, or `asm`.
        function: Arc<str>,
    },
    /// An input from a device, or the timing of an interrupt or a signal.
    External(crate::firmware::External),
    /// A variable without initialiser, or a function that ends without returning a value.
    Uninitialised,
    /// A value that is not modelled (a sine) or unspecified (an evaluation order). The havoc
    /// over-approximates it, so proofs hold, but counterexamples must not depend on it.
    Unmodelled {
        /// What the value is: "result of 'sin'".
        what: Arc<str>,
    },
    /// The unmodelled value that is tested before an access through a pointer from the environment.
    /// The test can always succeed; it only invalidates counterexamples.
    ForeignTarget,
    /// The unspecified bits of a NaN result. Counterexamples must hold for both default NaNs.
    NanBits,
    /// The bits in which an address differs between the real placement of objects and the reference
    /// placement of the automaton. A proof covers every value. A counterexample is replayed with 0,
    /// that is, in the reference placement.
    Placement,
    /// From which member array a pointer in memory is derived, if any. A proof covers every value. A counterexample
    /// is replayed with 0, for which only its object bounds the pointer.
    Derivation,
    /// Whether an operand is evaluated before one to its left that may end the process. A proof covers every value.
    /// A counterexample is replayed with 0, that is, from left to right.
    EarlyOperand,
    /// The padding that the assignment or initialisation of a structure leaves unspecified. A proof
    /// covers every value. A counterexample may copy it, but must not depend on it.
    Padding,
    /// The address of a live heap object that is unreachable from the roots, or 0 if there is none.
    /// It is no input: an analysis either computes it or over-approximates it by any value.
    LeakedObject(Roots),
}

/// The storage from which a heap object must be reachable through pointers in order not to count as
/// leaked.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Roots {
    /// There are no roots, so every live heap object is leaked.
    None,
    /// Objects with static storage duration.
    Static,
    /// Objects with static storage duration, the locals of all active blocks, and the operands that
    /// unfinished expressions have evaluated.
    StaticAndStack,
}

impl HavocOrigin {
    /// A description of the value, if it is unmodelled.
    pub fn unmodelled(&self) -> Option<&str> {
        match self {
            HavocOrigin::Nondet { .. }
            | HavocOrigin::Output { .. }
            | HavocOrigin::External(_)
            | HavocOrigin::Uninitialised => None,
            HavocOrigin::ForeignTarget => {
                Some("which object a pointer from outside the program points to")
            }
            HavocOrigin::Unmodelled { what } => Some(what),
            HavocOrigin::NanBits => Some("bits of a NaN result"),
            HavocOrigin::Placement => Some("bits of an address"),
            HavocOrigin::Derivation => Some("which member array a stored pointer is derived from"),
            HavocOrigin::EarlyOperand => {
                Some("whether an operand precedes one that may end the process")
            }
            HavocOrigin::Padding => Some("padding of a structure"),
            HavocOrigin::LeakedObject(_) => Some("leaked object"),
        }
    }

    /// Whether a counterexample is replayed with 0 for the value, whatever an analysis has chosen.
    pub fn is_replayed_as_zero(&self) -> bool {
        matches!(self, Self::Placement | Self::Derivation | Self::EarlyOperand | Self::Padding)
    }
}

/// The origin of an allocation.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum AllocKind {
    /// `malloc` and its relatives.
    Heap,
    /// The null-terminated array `argv`.
    Arguments,
    /// An object of the environment or the C library that lives until the process ends, such as a
    /// string of `argv`. Its initial contents are inputs.
    Static,
    /// An object of the C library whose initial contents are inputs, and whose lifetime the library
    /// may [end](crate::ObjectOp::Close): a directory entry, a mapping.
    Library,
    /// A read-only object of the environment or the C library, whose contents are inputs.
    ReadOnly,
    /// A local variable, `alloca`.
    Stack,
    /// A variable-length array. Executions in which its size overflows `size_t` are excluded.
    VariableLength,
}

impl AllocKind {
    /// Whether the object comes from the environment or the C library, with contents that are inputs.
    pub fn is_supplied(self) -> bool {
        matches!(self, Self::Static | Self::Library | Self::ReadOnly)
    }
}

/// An alias class of memory, computed by points-to analysis. Executions without undefined behaviour
/// access no byte through two regions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Region {
    /// The width in bits and alignment of all accesses, if it is the same for all; such a region is
    /// an array of cells, any other one of bytes.
    pub width: Option<u32>,
    /// Whether all the region's objects begin as zeros (static storage, `calloc`), so that it is
    /// all zero before the first store.
    pub zeroed: bool,
    /// The declared objects that may lie in the region, also partly, in ascending order.
    pub objects: Vec<ObjectId>,
    /// Whether the region may contain objects without fixed addresses.
    pub others: bool,
    /// The bytes of each object that belong to the region.
    pub offsets: Offsets,
    /// Whether the region is shadow memory for checks: an address space of its own, initially zero,
    /// in which every access is valid.
    pub shadow: bool,
}

/// The byte offsets in `start..end` plus any multiple of `stride`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Offsets {
    /// The first offset.
    pub start: i64,
    /// The exclusive end.
    pub end: i64,
    /// The period; 0 if the range does not repeat.
    pub stride: u64,
}

impl Offsets {
    /// All offsets.
    pub const ALL: Offsets = Offsets { start: 0, end: 1, stride: 1 };

    /// Whether the set contains an offset.
    pub fn contains(self, offset: u64) -> bool {
        let distance = i128::from(offset) - i128::from(self.start);
        let distance = distance.checked_rem_euclid(self.stride.into()).unwrap_or(distance);
        (0..i128::from(self.end - self.start)).contains(&distance)
    }
}

/// An object in memory with a fixed address.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Object {
    /// A unique readable name, formed like the name of a variable. For a string literal, the text
    /// of the literal.
    pub name: Arc<str>,
    /// The object's address in the reference placement; 0 until a pass has placed it.
    pub addr: u64,
    /// The alignment in bytes that the object has in every placement.
    pub align: u64,
    /// Number of bytes; 0 for functions, which have addresses but no contents.
    pub size: u64,
    /// Whether the object has static storage or is local to a function.
    pub scope: Scope,
    /// The object's region; the first one if it spans several.
    pub region: RegionId,
    /// Whether the program must not write to the object.
    pub constant: bool,
    /// Whether the object has external linkage, or the source uses its address other than to
    /// subscript it.
    pub is_exposed: bool,
    /// The object's contents, if it is constant and no edge initialises it.
    pub table: Option<Arc<crate::Table>>,
    /// What the object holds.
    pub role: Role,
    /// The source range in which the object's first declaration in the user's files is in scope, if
    /// there is such a declaration.
    pub visible: Option<Span>,
}

/// The operation of an edge.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Op {
    /// Nothing happens.
    Skip,
    /// The edge can be taken when `cond` is non-zero (`truth`) or zero (not `truth`).
    Assume {
        /// The condition, of any integer type.
        cond: ExprId,
        /// Whether the condition must be non-zero.
        truth: bool,
    },
    /// `var = value`; both have the same type.
    Assign {
        /// The variable that is written.
        var: VarId,
        /// The variable's new value.
        value: ExprId,
    },
    /// `var` takes any value of its type.
    Havoc {
        /// The variable that is written.
        var: VarId,
        /// Where the value comes from.
        origin: HavocOrigin,
    },
    /// A call of a function with a body: the parameters take the values of `args`, the body runs,
    /// and `result` takes the value of the callee's [`Function::ret`].
    Call {
        /// The called function; it has a body.
        callee: FuncId,
        /// One argument for each parameter, of the parameter's type.
        args: Vec<ExprId>,
        /// The variable that takes the returned value.
        result: Option<VarId>,
    },
    /// `var` takes the value of its type whose bytes are stored from `addr` on, in little-endian
    /// order.
    Load {
        /// The variable that is written.
        var: VarId,
        /// The address, of the machine's pointer type.
        addr: ExprId,
        /// The accessed region.
        region: RegionId,
    },
    /// The bytes from `addr` on become those of `value`, in little-endian order.
    Store {
        /// The address, of the machine's pointer type.
        addr: ExprId,
        /// The value; its type gives the number of bytes.
        value: ExprId,
        /// The accessed region.
        region: RegionId,
    },
    /// `var` takes the address of a new object that overlaps no other one, dead or alive. The
    /// address is a multiple of 16 and not 0, the contents are arbitrary.
    Alloc {
        /// The variable that takes the address; of the machine's pointer type.
        var: VarId,
        /// The number of bytes, of the machine's `size_t`.
        size: ExprId,
        /// The origin of the allocation.
        kind: AllocKind,
        /// The object's region; the first one if it spans several.
        region: RegionId,
    },
    /// Deallocates an object. A null pointer is ignored; other invalid addresses are undefined.
    Free {
        /// The address, of the machine's pointer type.
        addr: ExprId,
    },
    /// The bytes of an object become 0. There is one such operation for each region of the object.
    Zero {
        /// The address, of the machine's pointer type.
        addr: ExprId,
        /// The number of bytes, of the machine's `size_t`.
        size: ExprId,
        /// The region whose bytes are cleared.
        region: RegionId,
    },
    /// An unsupported construct, whose effect is unknown.
    Unsupported {
        /// The construct that is not supported.
        construct: crate::Construct,
    },
    /// An operation of the object-level IR, which no [`crate::Program`] contains.
    Object(Box<ObjectOp>),
}

impl Op {
    /// The expressions that the operation evaluates.
    pub fn operands(&self) -> ShortList<ExprId> {
        match self {
            Op::Skip | Op::Havoc { .. } | Op::Unsupported { .. } => ShortList::new(),
            Op::Assume { cond: expr, .. }
            | Op::Assign { value: expr, .. }
            | Op::Load { addr: expr, .. }
            | Op::Alloc { size: expr, .. }
            | Op::Free { addr: expr } => ShortList::from([*expr]),
            Op::Store { addr: one, value: other, .. } | Op::Zero { addr: one, size: other, .. } => {
                ShortList::from([*one, *other])
            }
            Op::Call { args, .. } => ShortList::from(&args[..]),
            Op::Object(op) => (**op).clone().operands_mut().into_iter().map(|expr| *expr).collect(),
        }
    }

    /// The region that a load, a store or a `Zero` accesses; `None` for all other operations,
    /// including copies and fills.
    pub fn accessed(&self) -> Option<RegionId> {
        match *self {
            Op::Load { region, .. } | Op::Store { region, .. } | Op::Zero { region, .. } => {
                Some(region)
            }
            _ => None,
        }
    }

    /// Whether the operation chooses from which member array a pointer is derived.
    pub fn chooses_derivation(&self) -> bool {
        matches!(self, Self::Havoc { origin: HavocOrigin::Derivation, .. })
    }

    /// The address at which the operation loads or stores, or for which it checks an access.
    pub fn accessed_address(&self) -> Option<ExprId> {
        match (self, self.as_object()) {
            (Op::Load { addr, .. } | Op::Store { addr, .. }, _)
            | (
                _,
                Some(crate::ObjectOp::Check(crate::objects::Check::Access {
                    pointer: addr, ..
                })),
            ) => Some(*addr),
            _ => None,
        }
    }

    /// The variable that the operation writes.
    pub fn written(&self) -> Option<VarId> {
        match self {
            Op::Assign { var, .. }
            | Op::Havoc { var, .. }
            | Op::Load { var, .. }
            | Op::Alloc { var, .. } => Some(*var),
            Op::Call { result, .. } => *result,
            Op::Object(op) => match &**op {
                ObjectOp::Query { var, .. } => Some(*var),
                ObjectOp::When(_, op) | ObjectOp::UnlessSameObject(_, op) => op.written(),
                _ => None,
            },
            Op::Skip | Op::Assume { .. } | Op::Unsupported { .. } => None,
            Op::Store { .. } | Op::Zero { .. } | Op::Free { .. } => None,
        }
    }

    /// Mutable references to the operands, which may be replaced by expressions of the same types.
    pub fn operands_mut(&mut self) -> ShortList<&mut ExprId> {
        match self {
            Op::Skip | Op::Havoc { .. } | Op::Unsupported { .. } => ShortList::new(),
            Op::Assume { cond: expr, .. }
            | Op::Assign { value: expr, .. }
            | Op::Load { addr: expr, .. }
            | Op::Alloc { size: expr, .. }
            | Op::Free { addr: expr } => ShortList::from([expr]),
            Op::Store { addr: one, value: other, .. } | Op::Zero { addr: one, size: other, .. } => {
                ShortList::from([one, other])
            }
            Op::Call { args, .. } => args.iter_mut().collect(),
            Op::Object(op) => op.operands_mut(),
        }
    }

    /// The operation of the object-level IR, if it is one.
    pub fn as_object(&self) -> Option<&ObjectOp> {
        match self {
            Op::Object(op) => Some(op),
            _ => None,
        }
    }
}

/// A half-open byte range of a source file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug)]
pub struct Span {
    /// The index into [`crate::CheckedModule::sources`].
    pub file: u32,
    /// First byte.
    pub start: u32,
    /// The exclusive end.
    pub end: u32,
}

/// An edge of the automaton.
#[derive(Clone, Debug)]
pub struct Edge {
    /// The node at which the edge starts.
    pub src: NodeId,
    /// The node at which the edge ends.
    pub dst: NodeId,
    /// The operation.
    pub op: Op,
    /// The source text the edge was lowered from.
    pub span: Span,
}

/// A location. Its leaving edges are: none, one edge with any operation, or two [`Op::Assume`]
/// edges over the same condition with opposite truth. So all branching is deterministic.
#[derive(Clone, Debug)]
pub struct Node {
    /// The function the location belongs to.
    pub func: FuncId,
    /// Position in the reverse post-order of its function: 0 for the entry; every edge that is not
    /// a back edge leads to a greater number.
    pub rpo: u32,
    /// Leaving edges; of two assume edges the one with `truth: true` comes first.
    pub leaving: ShortList<EdgeId>,
    /// Arriving edges.
    pub entering: ShortList<EdgeId>,
}

impl Node {
    /// A location without edges.
    pub fn new(func: FuncId, rpo: u32) -> Self {
        Self { func, rpo, leaving: ShortList::new(), entering: ShortList::new() }
    }
}

/// Whether a variable or object exists once for the whole run, or belongs to a function. This is
/// its storage duration, not the lexical scope of its name.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Scope {
    /// A global variable or a static local one: one instance for the whole run.
    Global,
    /// A parameter, local variable or temporary of a function.
    Local(FuncId),
}

/// A variable.
#[derive(Clone, Debug)]
pub struct Var {
    /// A unique readable name: `g` for a global, `f::x` for a local, `f::x#2` for the second one of
    /// that name in `f`, `f::__tmp3` for a temporary.
    pub name: Arc<str>,
    /// The variable's type; for a pointer the unsigned integer type of its width.
    pub ty: IntTy,
    /// The format, if the variable holds the bits of a floating-point number.
    pub float: Option<FloatTy>,
    /// The variable's scope.
    pub scope: Scope,
    /// Whether the lowering made the variable; such a variable has no name in the source.
    pub temporary: bool,
    /// Whether the variable holds a Boolean result that the program only compares with 0.
    pub truth: bool,
    /// Whether the variable is a temporary that only holds the state of checks, such as the bounds
    /// of a pointer.
    pub ghost: bool,
    /// Whether the variable has external linkage, so that code outside the program can name it.
    pub is_external: bool,
    /// What the variable holds.
    pub role: Role,
    /// The path of the member that the variable holds, such as `.x`, if a structure is split into
    /// variables.
    pub member: Option<Arc<str>>,
}

impl Var {
    /// An integer variable that has no name in the source.
    pub fn temporary(name: Arc<str>, ty: IntTy, scope: Scope) -> Self {
        Self {
            name,
            ty,
            float: None,
            scope,
            temporary: true,
            truth: false,
            ghost: false,
            is_external: false,
            role: Role::Ordinary,
            member: None,
        }
    }
}

/// The entry and exit nodes of the CFA of a defined function.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Body {
    /// Where a call enters.
    pub entry: NodeId,
    /// Where all `return` statements lead; it has no leaving edges.
    pub exit: NodeId,
}

/// The linkage of an identifier (C17 6.2.2).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Linkage {
    /// The identifier denotes the same entity in all translation units.
    External,
    /// The identifier is local to one translation unit: `static`, or an inline definition.
    Internal,
}

/// A function.
#[derive(Clone, Debug)]
pub struct Function {
    /// The function's name in the source; functions with internal linkage may share it with others.
    pub name: Arc<str>,
    /// The function's linkage.
    pub linkage: Linkage,
    /// Whether the function may access a device, or memory that a device writes. A summary that is
    /// selected by the name of a library model then does not apply.
    pub meets_devices: bool,
    /// The function's parameters; a structure is passed by its parts.
    pub params: Vec<VarId>,
    /// The variable that holds the returned value; none for `void` and types without values. A
    /// structure is returned by the parts of a global variable.
    pub ret: Option<VarId>,
    /// The function's body; none if it is only declared.
    pub body: Option<Body>,
    /// Where the function is defined or declared.
    pub span: Span,
    /// What the function is for.
    pub role: FunctionRole,
}
