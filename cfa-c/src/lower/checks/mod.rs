// SPDX-License-Identifier: Apache-2.0
//! Guards against undefined behaviour.
//!
//! While functions are lowered, a check is a *marker*: an assignment to a ghost variable, which the
//! passes for evaluation order, placement and points-to sets treat like any other operation.
//! Afterwards the shadow state of pointers is added (`shadow`), accesses get their guards (`memory`,
//! `definedness`, `leaks`), and `expansion` turns the markers into branches.

mod arithmetic;
mod definedness;
mod expansion;
mod instrumenter;
mod leaks;
mod lifetimes;
mod memory;
mod preconditions;
mod provenance;
mod queries;
mod shadow;
mod subscripts;

use std::collections::BTreeMap;

use cfa::{ExprId, Fault, Faults, FuncId, IntTy, Op, Operands, Roots, Scope, Span, VarId};
use rustc_hash::{FxHashMap, FxHashSet};

use self::lifetimes::Local;
pub(super) use self::queries::Query;
pub(super) use self::subscripts::Use;
use super::{Lower, Val};
use crate::ast::{Expr, ExprRef, Range, Unary};
use crate::types::Type;

/// What the value that is assigned to a marker variable stands for.
#[derive(Clone, Copy, Debug)]
enum Marker {
    /// The condition under which a fault occurs.
    Guard { fault: Fault, span: Span, operands: Operands },
    /// A pointer through which some bytes must be readable or writable.
    Access { bytes: ExprId, write: bool },
    /// The destination of a copy, whose `written` bytes must not overlap the `read` ones.
    Copy { from: ExprId, written: ExprId, read: ExprId },
    /// A pointer that must be a valid argument of `free`.
    Freeable,
    /// A pointer that must be a stream.
    Stream,
    /// A stream whose lifetime ends.
    Close,
    /// A pointer of which a property is stored in a variable.
    Query(VarId, Query),
    /// A pointer; if `other` has another object, [`Marker::Havoc`] applies.
    Unrelated { other: ExprId, var: VarId, what: Option<&'static str> },
    /// The condition under which a variable takes the described unmodelled value, or else one that
    /// depends on the placement.
    Havoc(VarId, Option<&'static str>),
    /// A pointer for which the results of [`Lower::dynamic_extent`] are stored in variables.
    Extent([VarId; 3]),
    /// The condition under which a construct is not supported.
    Unsupported(&'static str),
    /// A value that must be initialised.
    Read,
    /// Nothing; the process ends here.
    Exit(Roots),
}

/// What the lowering records for checks.
#[derive(Default)]
pub(super) struct Checks {
    faults: Faults,
    markers: FxHashMap<VarId, Marker>,
    /// The lvalues that have each address: their ends by file and start.
    lvalues: FxHashMap<ExprId, BTreeMap<(u32, u32), u32>>,
    /// How subscript expressions are used, unless they are read.
    uses: FxHashMap<Span, Use>,
    /// The array that was last converted to a pointer, and its length.
    decayed: Option<(Range, ExprId)>,
    /// The variables of inner blocks, with their blocks.
    block_variables: Vec<(VarId, Span)>,
    /// The addresses of `*stdin`, `*stdout` and `*stderr`.
    pub(super) standard_streams: Vec<i128>,
    /// The statement that was last begun.
    pub(super) statement: Range,
    /// The source offset of the last label.
    pub(super) last_label: u32,
    /// The functions that end the process.
    pub(super) exiting: std::collections::BTreeSet<FuncId>,
    /// The sums and differences whose left operand is the pointer.
    pub(super) displacements: FxHashSet<ExprId>,
    /// The expressions whose values are discarded or only copied.
    unread: FxHashSet<Span>,
    /// The local objects, by the expression for their address.
    locals: FxHashMap<ExprId, Local>,
    /// The source offsets at which local variables are declared.
    pub(super) declared_at: FxHashMap<VarId, u32>,
    /// The nodes at which the bodies of functions end.
    pub(super) returns: FxHashSet<cfa::NodeId>,
    pub(super) heap_counter: Option<VarId>,
    /// The edges whose accesses are valid by construction.
    pub(super) valid_edges: FxHashSet<usize>,
    /// The model that allocates streams, which do not count as allocations of the program.
    pub(super) new_stream: Option<FuncId>,
}

impl Checks {
    pub(super) fn new(faults: &Faults) -> Self {
        Self { faults: faults.clone(), ..Self::default() }
    }

    pub(super) fn has(&self, fault: Fault) -> bool {
        self.faults.contains(&fault)
    }

    pub(super) fn has_any(&self) -> bool {
        !self.faults.is_empty()
    }

    /// Whether accesses are checked.
    pub(super) fn has_memory(&self) -> bool {
        self.has(Fault::OutOfBoundsRead)
    }

    /// Whether an expression is the address of a local object.
    pub(super) fn is_local(&self, address: ExprId) -> bool {
        self.locals.contains_key(&address)
    }

    pub(super) fn has_leaks(&self) -> bool {
        self.has(Fault::MemoryLeak) || self.has(Fault::UnfreedMemory)
    }
}

impl Lower<'_> {
    /// Whether the current code is executed at run time.
    fn is_evaluated(&self) -> bool {
        self.unevaluated_at.is_none() && !self.before_start && !self.at_file_scope()
    }

    /// Whether the current operation is the user's and is checked for a fault.
    pub(super) fn is_checked(&self, fault: Fault) -> bool {
        self.checks.has(fault) && self.file < self.library && self.is_evaluated()
    }

    pub(super) fn ghost(&mut self, name: &str, ty: IntTy, scope: Scope) -> VarId {
        let var = self.new_var(name, ty, scope, true);
        self.vars[var.index()].ghost = true;
        var
    }

    fn local_ghost(&mut self, name: &str, ty: IntTy, func: FuncId) -> VarId {
        let name = format!("{}::__{name}", self.funcs[func.index()].name);
        self.ghost(&name, ty, Scope::Local(func))
    }

    fn marker(&mut self, marker: Marker, value: ExprId, func: FuncId) -> Op {
        let var = self.local_ghost("check", self.exprs.ty(value), func);
        self.checks.markers.insert(var, marker);
        Op::Assign { var, value }
    }

    fn emit_marker(&mut self, marker: Marker, value: ExprId, range: Range) {
        if self.is_evaluated() {
            let op = self.marker(marker, value, self.cx.func);
            self.emit(op, range);
        }
    }

    /// Emits a guard for a fault that occurs if `cond` is non-zero.
    pub(super) fn guard(&mut self, fault: Fault, cond: ExprId, operands: Operands, range: Range) {
        if self.checks.has(fault) {
            self.emit_marker(
                Marker::Guard { fault, span: self.span(range), operands },
                cond,
                range,
            );
        }
    }

    /// Checks that `bytes` bytes at `address` may be read or written, without accessing them.
    pub(super) fn check_range(
        &mut self,
        address: ExprId,
        bytes: ExprId,
        write: bool,
        range: Range,
    ) {
        if self.checks.has_memory() && self.is_evaluated() {
            let bytes =
                if self.exprs.as_const(bytes).is_some() { bytes } else { self.saved(bytes, range) };
            self.emit_marker(Marker::Access { bytes, write }, address, range);
        }
    }

    /// A pointer's offset, the size of its object or 0 unless that is dynamically allocated, and
    /// whether its object is unknown.
    pub(super) fn dynamic_extent(&mut self, pointer: ExprId, range: Range) -> [ExprId; 3] {
        let ty = self.machine.size_type();
        let vars =
            ["offset", "size", "unknown"].map(|name| self.local_ghost(name, ty, self.cx.func));
        self.emit_marker(Marker::Extent(vars), pointer, range);
        vars.map(|var| self.exprs.var(var, ty))
    }

    /// Marks the end of the process, where leaks are checked.
    pub(super) fn check_exit(&mut self, roots: Roots, range: Range) {
        if self.checks.has_leaks() {
            let nothing = self.exprs.truth_const(false);
            self.emit_marker(Marker::Exit(roots), nothing, range);
        }
    }

    /// Permits an expression to have an indeterminate value.
    pub(super) fn mark_unread(&mut self, at: ExprRef) {
        if self.checks.has(Fault::UninitializedRead) {
            self.checks.unread.insert(self.span(self.expr_range(at)));
        }
    }

    /// Checks the value of an lvalue or call of the user's code, or a character in a string model.
    pub(super) fn check_read(&mut self, at: ExprRef, value: &Val) {
        use Expr::{Call, Ident, Index, Member};
        let inspects_string = self.file >= self.library
            && (self.cx.name.starts_with("str") || &*self.cx.name == "__number")
            && matches!(self.ast().expr(at), Index(..) | Expr::Unary(..));
        if (self.is_checked(Fault::UninitializedRead) || inspects_string)
            && matches!(
                value,
                Val::Int(..) | Val::Aggregate(_, Type::Int128 { .. } | Type::Float(..))
            )
            && let Ident(_) | Index(..) | Member { .. } | Call(..) | Expr::Unary(Unary::Deref, _) =
                self.ast().expr(at)
            && !self.checks.unread.contains(&self.span(self.expr_range(at)))
        {
            let range = self.expr_range(at);
            for word in self.words(value.clone(), range) {
                self.check_initialised(word, range);
            }
        }
    }

    /// Checks that all bits of a value are initialised.
    pub(super) fn check_initialised(&mut self, value: ExprId, range: Range) {
        if self.checks.has(Fault::UninitializedRead) && self.exprs.as_const(value).is_none() {
            self.emit_marker(Marker::Read, value, range);
        }
    }
}
