// SPDX-License-Identifier: Apache-2.0
//! The object-level IR, which the front end produces and the passes remove.
//!
//! A pointer is an object and an offset. A value is an address only by origin: it comes from
//! [`PointerExpr::Address`] or from an allocation, never from a constant. The design follows the
//! memory models of CompCert (Leroy and Blazy, 2008) and IKOS (Brat, Navas, Shi and Venet, 2014).
//!
//! A [`Module`] may contain these expressions and operations. A [`Program`](crate::Program), which
//! the engines analyse, contains none of them: its pointers are integers and its checks are branches.
//! It is built from a [`CheckedModule`](crate::CheckedModule).

use std::num::NonZeroU32;
use std::sync::Arc;

use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::builder::RawGraph;
use crate::checks::{Fault, Operands};
use crate::exprs::Exprs;
use crate::ids::{ExprId, FuncId, NodeId, ObjectId, RegionId, VarId};
use crate::ir::ShortList;
use crate::ir::{Body, ExprKind, Function, IntTy, Linkage, Object, Op, Roots, Scope, Span, Var};
use crate::machine_model::MachineModel;

/// An expression that creates, moves or relates pointers. All have the width of a pointer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum PointerExpr {
    /// A pointer to a declared object, at an offset in bytes.
    Address(ObjectId, i64),
    /// The object of `base`, at its offset plus `index * scale` bytes. The index is signed, and the
    /// product does not wrap around in an execution that accesses the result.
    Offset {
        /// The pointer that is moved.
        base: ExprId,
        /// The number of elements.
        index: ExprId,
        /// The size of an element in bytes; negative for a subtraction.
        scale: i64,
    },
    /// The offset of the first pointer minus that of the second, as a signed number.
    Distance(ExprId, ExprId),
    /// A pointer converted to an integer, from which it may be recovered.
    Expose(ExprId),
}

/// An operation that occurs only in modules, where a pointer is an object and an offset: a check, a
/// copy or fill, a query about a pointer, or a change of lifetime. Flattening removes all such
/// operations.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum ObjectOp {
    /// Tests for a run-time error.
    Check(Check),
    /// Copies bytes with their provenance. The ranges are equal or disjoint, and already checked.
    Copy {
        /// The destination.
        to: ExprId,
        /// The source.
        from: ExprId,
        /// The number of bytes.
        size: ExprId,
        /// What is known about the two ranges.
        shape: CopyShape,
    },
    /// Overwrites a range that is already checked.
    Fill {
        /// The destination.
        to: ExprId,
        /// What the destination holds afterwards.
        value: Filling,
        /// The number of bytes.
        size: ExprId,
    },
    /// Stores a property of a pointer in a variable of type `size_t`.
    Query {
        /// The variable that is written.
        var: VarId,
        /// The pointer.
        pointer: ExprId,
        /// The property.
        query: Query,
    },
    /// Starts a lifetime of a local object.
    StorageLive(ObjectId),
    /// Ends the lifetime of the local object at this address, if it has started. For the variable of an
    /// allocation on the stack, it ends all objects that this activation has allocated into the variable.
    StorageDead(ExprId),
    /// Ends the lifetime of a stream, or of [storage of the library](crate::AllocKind::Library).
    Close(ExprId),
    /// Executes an operation if a condition is non-zero.
    When(ExprId, Op),
    /// Executes an operation if one of two values points into an object that the other value does
    /// not point into.
    UnlessSameObject([ExprId; 2], Op),
}

/// What an [`ObjectOp::Fill`] writes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Filling {
    /// Every byte of the range gets the given value.
    Byte(ExprId),
    /// Any values, on which no counterexample may depend.
    Unmodelled {
        /// A description of the values, such as "memory that 'getcwd' writes".
        what: Arc<str>,
        /// The size of each value in bytes: 1, 2, 4 or 8. The size and the address of the filled
        /// range are multiples of this size.
        unit: u32,
        /// Whether the values may be the bytes of pointers.
        has_pointers: bool,
        /// Whether any of the values may count as uninitialised.
        is_partial: bool,
    },
}

/// What is known about the ranges of an [`ObjectOp::Copy`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum CopyShape {
    /// The size is a multiple of this many bytes, 1, 2, 4 or 8, and so are the addresses.
    Units(u32),
    /// Both ranges start at the start of their objects, as in `realloc`. A pass adds the regions of
    /// those objects that are read.
    Prefix(Vec<RegionId>),
}

/// A condition that executions must satisfy.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Check {
    /// Requires that a condition on values is zero.
    Guard {
        /// The fault that occurs if `cond` is non-zero.
        fault: Fault,
        /// The operation in the source.
        span: Span,
        /// The condition under which the fault occurs.
        cond: ExprId,
        /// The values that explain the fault.
        operands: Operands,
        /// Whether an execution ends at the fault. Otherwise it goes on with the machine's result.
        is_fatal: bool,
    },
    /// A range lies within a live object. Loads and stores imply this check.
    Access {
        /// The first byte.
        pointer: ExprId,
        /// The number of bytes.
        bytes: ExprId,
        /// Whether the object must be writable.
        write: bool,
    },
    /// Two valid ranges do not overlap.
    Disjoint {
        /// The pointers to the first bytes of the two ranges.
        pointers: [ExprId; 2],
        /// The sizes of the two ranges in bytes.
        bytes: [ExprId; 2],
    },
    /// A pointer is a valid argument of `free`.
    Freeable(ExprId),
    /// A pointer points to a stream.
    Stream(ExprId),
    /// A pointer may be given to code that is not analysed: if it has an object, that object is live
    /// (C17 6.2.4p2). A pointer outside its object is a [`Fault::UncheckedCall`].
    Passable(ExprId),
    /// Two pointers have the same object, or are both null (C17 6.5.6p9, 6.5.8p5).
    SameObject([ExprId; 2]),
    /// A pointer is so close to its object that its address wraps around in no placement.
    NoWrap(ExprId),
    /// A pointer lies within its object or at its end, or is null (C17 6.5.6p8).
    InBounds(ExprId),
    /// All bits of a value are initialised.
    Initialised(ExprId),
    /// Every live heap object is reachable from the roots.
    NoLeaks(Roots),
}

/// A property of a pointer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Query {
    /// A number that identifies the pointer's object; 0 if it has none.
    Object,
    /// The pointer's offset; its address if it has no object.
    Offset,
    /// The size of the pointer's object; 0 if it has none.
    Size,
    /// The size of the pointer's object if that is dynamically allocated, and otherwise 0.
    DynamicSize,
    /// Whether the pointer's object is unknown.
    IsUnknown,
    /// Whether the pointer has no object, and a range at its address lies in
    /// [`Module::device_memory`].
    IsDevice {
        /// The number of bytes.
        bytes: ExprId,
    },
    /// Whether the pointer points into an object, and `other` points into the same object.
    SameObject {
        /// The pointer to compare with.
        other: ExprId,
    },
    /// Whether [`Check::Access`] would succeed.
    Accessible {
        /// The number of bytes.
        bytes: ExprId,
        /// Whether the object must be writable.
        write: bool,
    },
}

impl ObjectOp {
    /// The expressions that the operation evaluates.
    pub(crate) fn operands_mut(&mut self) -> ShortList<&mut ExprId> {
        match self {
            Self::Check(check) => check.operands_mut(),
            Self::Copy { to, from: other, size, .. }
            | Self::Fill { to, value: Filling::Byte(other), size } => {
                ShortList::from([to, other, size])
            }
            Self::Fill { to, value: Filling::Unmodelled { .. }, size } => {
                ShortList::from([to, size])
            }
            Self::Query {
                pointer,
                query:
                    Query::Accessible { bytes: other, .. }
                    | Query::IsDevice { bytes: other }
                    | Query::SameObject { other },
                ..
            } => ShortList::from([pointer, other]),
            Self::Query { pointer, .. } | Self::StorageDead(pointer) | Self::Close(pointer) => {
                ShortList::from([pointer])
            }
            Self::StorageLive(_) => ShortList::new(),
            Self::When(cond, _) => ShortList::from([cond]),
            Self::UnlessSameObject(pointers, _) => pointers.iter_mut().collect(),
        }
    }
}

impl Check {
    fn operands_mut(&mut self) -> ShortList<&mut ExprId> {
        match self {
            Self::Guard { cond: value, .. }
            | Self::Freeable(value)
            | Self::Stream(value)
            | Self::Passable(value)
            | Self::NoWrap(value)
            | Self::InBounds(value)
            | Self::Initialised(value) => ShortList::from([value]),
            Self::Access { pointer, bytes, .. } => ShortList::from([pointer, bytes]),
            Self::Disjoint { pointers, bytes } => pointers.iter_mut().chain(bytes).collect(),
            Self::SameObject(pointers) => pointers.iter_mut().collect(),
            Self::NoLeaks(_) => ShortList::new(),
        }
    }
}

impl From<ObjectOp> for Op {
    fn from(op: ObjectOp) -> Self {
        Op::Object(Box::new(op))
    }
}

impl From<Check> for Op {
    fn from(check: Check) -> Self {
        ObjectOp::Check(check).into()
    }
}

/// A generator of unique readable names, which numbers repeated names: `x`, `x#2`.
#[derive(Clone, Default, Debug)]
pub struct UniqueNames(FxHashMap<Arc<str>, u32>);

impl UniqueNames {
    /// `name`, with a number if it is taken.
    pub fn fresh(&mut self, name: &str) -> Arc<str> {
        if let Some(count) = self.0.get_mut(name) {
            *count += 1;
            return format!("{name}#{count}").into();
        }
        let name = Arc::from(name);
        self.0.insert(Arc::clone(&name), 1);
        name
    }

    /// Makes a name available again.
    pub fn release(&mut self, name: &str) {
        self.0.remove(name);
    }
}

/// The named locations of a module. A pass that copies code copies them too.
#[derive(Clone, Default)]
pub struct Sites {
    /// The call sites, with the names of their functions.
    pub calls: Vec<(Arc<str>, NodeId, Span)>,
    /// The labels.
    pub labels: Vec<(Arc<str>, NodeId)>,
    /// The marks.
    pub marks: Vec<(crate::Mark, NodeId, Span)>,
}

/// A whole program in the object-level IR.
///
/// Passes modify edges in place and append new ones, so an index into `graph.edges` denotes the same
/// step before and after a pass. The regions of memory operations are meaningless until a pass has
/// assigned them.
#[derive(Clone, Debug)]
pub struct Module {
    /// The properties of the target platform, such as the sizes of the basic types.
    pub machine: MachineModel,
    /// All expressions.
    pub exprs: Exprs,
    /// All variables.
    pub vars: Vec<Var>,
    /// All functions.
    pub funcs: Vec<Function>,
    /// The declared objects, of which at most one instance is live at a time.
    pub objects: Vec<Object>,
    /// The locations and edges.
    pub graph: RawGraph,
    /// Where the program starts.
    pub start: NodeId,
    /// The entry function.
    pub main: FuncId,
    /// The display names that are taken, so that new variables and functions get unique names.
    pub names: UniqueNames,
    /// The index of the first source file that holds library models. All files before it are the
    /// user's.
    pub library: usize,
    /// Whether the source file with the index `library` is the model of a real-time kernel.
    pub has_kernel: bool,
    /// Whether the start-up code creates the strings of `argv`. Otherwise its elements are arbitrary.
    pub has_argument_strings: bool,
    /// The expressions that occur with pointer type.
    pub pointers: FxHashSet<ExprId>,
    /// The structures and unions of the program.
    pub records: Arc<[crate::types::Record]>,
    /// The expressions that select members of structures.
    pub members: crate::Members,
    /// The operands that have the bounds of a member array.
    pub member_pointers: crate::MemberPointers,
    /// The calls of `setjmp`.
    pub jump_targets: FxHashSet<Span>,
    /// The alignment in bytes that an allocation guarantees, by edge, unless it is `malloc`'s.
    pub alignments: FxHashMap<usize, u64>,
    /// What the library's functions do, by the names under which the module has or calls them.
    pub behaviours: FxHashMap<Arc<str>, crate::Behaviours>,
    /// The declarations of the variables whose first values a library chooses.
    pub library_variables: FxHashSet<crate::Span>,
    /// Whether a call may make pages executable, so that a pointer to data may be called.
    pub maps_code: bool,
    /// The objects `*stdin`, `*stdout` and `*stderr`.
    pub standard_streams: Vec<ObjectId>,
    /// The function whose allocations are streams.
    pub stream_allocator: Option<FuncId>,
    /// The objects that are declared `_Thread_local`.
    pub thread_locals: Vec<ObjectId>,
    /// The addresses of device memory.
    pub device_memory: Vec<std::ops::RangeInclusive<u64>>,
    /// Maps an expression that was rewritten to cover every placement of objects in memory (in case
    /// an operand is an address) to the original expression. The original is much smaller, and
    /// serves analyses that rely on no placement.
    pub unplaced: FxHashMap<ExprId, ExprId>,
}

impl Module {
    /// The number of the parameters of a `function` before the ghosts that have the bounds of member arrays. Zeros in
    /// those mean no bounds.
    pub fn real_params(&self, function: &crate::Function) -> usize {
        function.params.iter().take_while(|it| !self.vars[it.index()].ghost).count()
    }

    /// Adds a temporary variable to a function, or a global one.
    pub fn temporary(&mut self, name: &str, ty: IntTy, scope: Scope) -> VarId {
        let name = match scope {
            Scope::Local(func) => format!("{}::__{name}", self.funcs[func.index()].name),
            Scope::Global => name.to_owned(),
        };
        self.vars.push(Var::temporary(self.names.fresh(&name), ty, scope));
        VarId::new(self.vars.len() - 1)
    }

    /// Adds a temporary that only holds the state of checks.
    pub fn ghost(&mut self, name: &str, ty: IntTy, scope: Scope) -> VarId {
        let var = self.temporary(name, ty, scope);
        self.vars[var.index()].ghost = true;
        var
    }

    /// Adds a function without parameters and edges.
    pub fn add_function(&mut self, name: &str, span: Span) -> (FuncId, Body) {
        let func = FuncId::new(self.funcs.len());
        let body = Body { entry: self.graph.node(func, true), exit: self.graph.node(func, true) };
        self.funcs.push(Function {
            name: self.names.fresh(name),
            linkage: Linkage::Internal,
            meets_devices: false,
            params: Vec::new(),
            ret: None,
            body: Some(body),
            span,
            role: crate::FunctionRole::Ordinary,
        });
        (func, body)
    }

    /// Builds the expression that reads a variable.
    pub fn read(&mut self, var: VarId) -> ExprId {
        self.exprs.var(var, self.vars[var.index()].ty)
    }

    /// A constant of type `size_t`.
    pub fn word(&mut self, value: i128) -> ExprId {
        self.exprs.constant(self.machine.size_type(), value)
    }

    /// The address of the start of an object.
    pub fn address(&mut self, object: ObjectId) -> ExprId {
        self.exprs.address(object, 0, self.machine.size_type())
    }

    /// The function that an edge belongs to.
    pub fn func_of(&self, edge: usize) -> FuncId {
        self.graph.func(self.graph.edges[edge].src)
    }

    /// Whether a function is a library model.
    pub fn is_model(&self, func: FuncId) -> bool {
        self.funcs[func.index()].span.file as usize >= self.library
    }

    /// Whether each variable occurs with pointer type, or is copied from or to one that does.
    pub fn pointer_variables(&self) -> Vec<bool> {
        let (exprs, mut is_pointer) = (&self.exprs, vec![false; self.vars.len()]);
        for &id in &self.pointers {
            if let ExprKind::Var(var) = exprs.get(id).kind {
                is_pointer[var.index()] = true;
            }
        }
        for edge in self.graph.edges.iter().rev().chain(&self.graph.edges) {
            let mut link = |a: VarId, b: VarId| {
                let either = is_pointer[a.index()] || is_pointer[b.index()];
                (is_pointer[a.index()], is_pointer[b.index()]) = (either, either);
            };
            match edge.op {
                Op::Assign { var, value } => match exprs.get(value).kind {
                    ExprKind::Var(source) => link(var, source),
                    _ => {
                        is_pointer[var.index()] |=
                            self.pointers.contains(&value) && exprs.as_const(value).is_none()
                    }
                },
                Op::Call { callee, result: Some(result), .. } => {
                    self.funcs[callee.index()].ret.into_iter().for_each(|ret| link(result, ret));
                }
                _ => {}
            }
        }
        is_pointer
    }

    /// The edges that are reachable from the start, in ascending order.
    pub fn reachable_edges(&self) -> Vec<usize> {
        let entry = |func: FuncId| self.funcs[func.index()].body.map(|body| body.entry);
        let roots = entry(self.main).into_iter().chain([self.start]).collect();
        edges_from(&self.graph, roots, |edge| match edge.op {
            Op::Call { callee, .. } => Some([edge.dst, entry(callee).unwrap_or(edge.dst)]),
            _ => Some([edge.dst; 2]),
        })
    }

    /// The edges that execute before the entry function, in ascending order.
    pub fn startup_edges(&self) -> Vec<usize> {
        self.startup_edges_of(&self.graph)
    }

    /// The edges of `graph`, an earlier version of the module's graph, that execute before the
    /// entry function, in ascending order.
    pub fn startup_edges_of(&self, graph: &RawGraph) -> Vec<usize> {
        let entry = self.funcs[self.main.index()].body.map(|body| body.entry);
        if entry == Some(self.start) {
            return Vec::new();
        }
        let func = graph.func(self.start);
        edges_from(graph, vec![self.start], |edge| {
            let next = if Some(edge.dst) == entry { edge.src } else { edge.dst };
            (graph.func(edge.src) == func).then_some([next; 2])
        })
    }
}

/// The edges to which a path leads from the nodes in `worklist`, in ascending order. `successors` gives the
/// two nodes, possibly equal, at which paths go on after an edge, or `None` to leave the edge out.
fn edges_from(
    graph: &RawGraph,
    mut worklist: Vec<NodeId>,
    successors: impl Fn(&crate::Edge) -> Option<[NodeId; 2]>,
) -> Vec<usize> {
    /// An element of the linked list of the edges that leave one node.
    struct Leaving {
        edge: u32,
        successors: [NodeId; 2],
        /// The position of the previous element, from 1.
        previous: Option<NonZeroU32>,
    }
    // Most passes call this, and the edges of a large module fit no cache. So they are read only once.
    let (mut last, mut lists) = (vec![None; graph.len()], Vec::with_capacity(graph.edges.len()));
    for (at, edge) in (0..).zip(&graph.edges) {
        if let Some(successors) = successors(edge) {
            lists.push(Leaving { edge: at, successors, previous: last[edge.src.index()] });
            last[edge.src.index()] = NonZeroU32::new(lists.len() as u32);
        }
    }
    let mut found = FixedBitSet::with_capacity(graph.edges.len());
    while let Some(node) = worklist.pop() {
        while let Some(position) = last[node.index()] {
            let Leaving { edge, successors: [one, other], previous } =
                lists[position.get() as usize - 1];
            last[node.index()] = previous;
            found.insert(edge as usize);
            worklist.push(one);
            if other != one {
                worklist.push(other);
            }
        }
    }
    found.ones().collect()
}

/// Panics. Serves as the match arm for expressions and operations of the object-level IR, which no
/// [`Program`](crate::Program) contains.
///
/// # Panics
///
/// Always: the passes have removed them, which [`crate::verify::verify`] checks.
#[track_caller]
pub fn removed_by_passes() -> ! {
    unreachable!("a program contains nothing of the object-level IR")
}
