// SPDX-License-Identifier: Apache-2.0
//! Memory management functions (C11 7.22.3).

use cfa::Allocation;
use cfa::ids::{ExprId, RegionId};
use cfa::ir::{AllocKind, BinOp, CmpOp, Op};
use cfa::objects::{CopyShape, Query};
use cfa::{Choice, ObjectOp, plain_name};

use crate::ast::Range;
use crate::types::Type;

use super::call::Call;
use super::{Lower, Val};

const ENOMEM: i128 = 12;

/// The modelled functions and the number of their arguments.
pub(super) const FUNCTIONS: [(&str, usize); 7] = [
    ("malloc", 1),
    ("calloc", 2),
    ("realloc", 2),
    ("aligned_alloc", 2),
    ("memalign", 2),
    ("alloca", 1),
    ("free", 1),
];

impl<'a> Lower<'a> {
    /// Lowers a call of one of [`FUNCTIONS`]; `None` for other functions.
    pub(super) fn allocation(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { func, args, range, .. } = *call;
        let name = plain_name(call.name);
        if !FUNCTIONS.contains(&(name, args.len())) {
            return None;
        }
        let size_type = Type::Int(self.machine.size_type());
        let pointer = Type::Pointer(Type::Void.into());
        let first = if matches!(name, "realloc" | "free") { &pointer } else { &size_type };
        let params = [first.clone(), size_type];
        let values = self.values(call, &params);
        self.call_site(call.name, range);
        self.check_preconditions(call, &values);
        let exprs: Vec<ExprId> = values
            .into_iter()
            .zip(&params)
            .map(|(value, ty)| self.convert_int(value, ty, range))
            .collect();
        let (first, size) = (exprs[0], exprs[exprs.len() - 1]);
        let addr = match name {
            "free" => {
                self.emit(Op::Free { addr: first }, range);
                return Some(Val::Void);
            }
            "alloca" => self.fresh_object(size, AllocKind::Stack, false, range),
            "calloc" => self.fallible(Some(first), size, range, |lower| {
                let size = lower.exprs.binary(BinOp::Mul, first, size);
                let size = lower.bounded(size, range);
                lower.fresh_object(size, AllocKind::Heap, true, range)
            }),
            "realloc" => {
                self.check_freeable(first, range);
                // glibc frees an object that is resized to 0 bytes.
                let is_empty = self.exprs.not(size);
                let mut frees = self.exprs.and(is_empty, first);
                // Other libraries may return a block.
                if !self.machine.has_glibc() && self.exprs.as_const(frees) != Some(0) {
                    let what = "whether 'realloc' frees an object that is resized to 0 bytes";
                    let origin = cfa::HavocOrigin::Unmodelled { what: what.into() };
                    let never = self.exprs.truth_const(false);
                    let mut out = self.emitter(range);
                    let chosen = c_expand::Emitter::havoc_if(&mut out, frees, never, origin);
                    frees = self.exprs.truth(chosen);
                }
                let resize = |lower: &mut Self| lower.reallocation(first, size, range);
                let free = |lower: &mut Self| lower.emit(Op::Free { addr: first }, range);
                self.null_if(frees, range, free, |lower| lower.fallible(None, size, range, resize))
            }
            _ => self.fallible(None, size, range, |lower| {
                if let ("aligned_alloc" | "memalign", Some(align)) =
                    (name, lower.exprs.as_const(first))
                    && (align as u64).is_power_of_two()
                {
                    lower.memory.alignments.insert(lower.graph.edges.len(), align as u64);
                }
                lower.fresh_object(size, AllocKind::Heap, false, range)
            }),
        };
        let ty = func.map(|func| self.signatures[func.index()].ret.clone());
        Some(Val::Int(addr, ty.filter(|ty| matches!(ty, Type::Pointer(_))).unwrap_or(pointer)))
    }

    /// The result of `allocate`, or null if a request for `count` times `size` bytes fails.
    fn fallible(
        &mut self,
        count: Option<ExprId>,
        size: ExprId,
        range: Range,
        allocate: impl FnOnce(&mut Self) -> ExprId,
    ) -> ExprId {
        // Even a successful allocation may have made a system call that failed.
        self.clobber_errno(range);
        let fails = match self.libc.allocation {
            Allocation::NeverFails => return allocate(self),
            Allocation::FailsIfTooLarge => self.is_too_large(count, size),
            Allocation::MayFail => {
                let exhausted = self.choose(Choice::AllocationFailure, range);
                let (exhausted, too_large) =
                    (self.condition(exhausted, range), self.is_too_large(count, size));
                self.exprs.or(exhausted, too_large)
            }
        };
        let code = self.constant(ENOMEM, Type::int(self.machine));
        self.null_if(fails, range, |lower| lower.set_errno(code, range), allocate)
    }

    /// Whether the mathematical product of `count` and `size` exceeds the size of the largest object.
    fn is_too_large(&mut self, count: Option<ExprId>, size: ExprId) -> ExprId {
        let ty = self.machine.size_type();
        let [one, most] =
            [1, self.machine.largest_object().into()].map(|value| self.exprs.constant(ty, value));
        let count = count.unwrap_or(one);
        // A division by a constant is folded.
        let (factor, divisor) =
            if self.exprs.as_const(count).is_some() { (size, count) } else { (count, size) };
        let non_zero = self.exprs.truth(divisor);
        let divisor = self.exprs.ite(non_zero, divisor, one);
        let limit = self.exprs.binary(BinOp::Div, most, divisor);
        let exceeds = self.exprs.cmp(CmpOp::Lt, limit, factor);
        self.exprs.and(non_zero, exceeds)
    }

    /// Lowers `cond ? (effect, NULL) : otherwise`.
    fn null_if(
        &mut self,
        cond: ExprId,
        range: Range,
        effect: impl FnOnce(&mut Self),
        otherwise: impl FnOnce(&mut Self) -> ExprId,
    ) -> ExprId {
        if self.exprs.as_const(cond) == Some(0) {
            return otherwise(self);
        }
        let (yes, no) = (self.fresh(), self.fresh());
        self.assume(cond, yes, no, range);
        self.cur = yes;
        effect(self);
        let null = (
            std::mem::replace(&mut self.cur, no),
            self.exprs.constant(self.machine.size_type(), 0),
        );
        let addr = otherwise(self);
        self.join(null, (self.cur, addr), &Type::Pointer(Type::Void.into()), range)
    }

    /// A pointer to a new object.
    fn fresh_object(
        &mut self,
        size: ExprId,
        kind: AllocKind,
        zeroed: bool,
        range: Range,
    ) -> ExprId {
        let ty = self.machine.size_type();
        let var = self.temporary(ty);
        let addr = self.exprs.var(var, ty);
        self.alloc(var, size, kind, range);
        if zeroed {
            self.emit(Op::Zero { addr, size, region: RegionId::SHARED }, range);
        }
        addr
    }

    /// Allocates a new object and copies the common prefix.
    fn reallocation(&mut self, old: ExprId, size: ExprId, range: Range) -> ExprId {
        let new = self.fresh_object(size, AllocKind::Heap, false, range);
        self.when(old, range, |lower| {
            let before = lower.query(Query::Size, old, range);
            let fewer = lower.exprs.cmp(CmpOp::Lt, before, size);
            let kept = lower.exprs.ite(fewer, before, size);
            let (size, shape) = (lower.saved(kept, range), CopyShape::Prefix(Vec::new()));
            lower.emit(ObjectOp::Copy { to: new, from: old, size, shape }.into(), range);
            lower.emit(Op::Free { addr: old }, range);
        });
        new
    }
}
