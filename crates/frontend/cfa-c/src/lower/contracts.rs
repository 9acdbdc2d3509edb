// SPDX-License-Identifier: Apache-2.0
//! The intrinsics that `c-contracts` generates, and the checks of frame conditions.
//!
//! The frames themselves are added by a pass (`crates/ir/cfa-passes/src/frames.rs`). Loops are in `loop_contracts`,
//! and the intrinsics that need only the values of their arguments are in `c_libc::cprover`.
//!
//! | Intrinsic, with the prefix `__cpa_` | Effect |
//! |---|---|
//! | `havoc(x)`, `havoc_bytes(p, n)` | any values; a pointer becomes invalid |
//! | `havoc_implicit()` | any value for `errno`, which no frame has to list |
//! | `frame_begin()`, `assume_separation()` | an object that is older than all of the frame; an assumption |
//! | `save(x, e)`, `adopt(x, e)` | `x = e` for any type if `e` can be read; `x = e` if `x` is a pointer |
//! | `size(x)`, `object(x)` | `sizeof x`; the object of a pointer or 0 |
//! | `allocate(n)` | a new heap object |
//! | `frame_may_write(p, n)`, `frame_may_write(p->bits)`, `frame_may_free(p)` | adds to the next frame |
//! | `frame_push()`, `frame_pop()` | begins that frame; restores the one before |
//! | `may_call("f")`, `may_call_any()` | unsupported if that call could continue in an exit or signal handler, or at a `setjmp` |
//! | `is_foreign("f")` | whether a function without a body is unknown, so that it may call back |
//! | `client()` | stands for the code that calls a library |
//! | `has_exit_handlers()` | whether code may run after `main` has returned |
//! | `assume(c)`, `require(c)` | an assumption; one that is a precondition. Both are in `restrictions` |
//! | `assume_contract("f", "c")`, `unsupported("what")` | an assumption; an unsupported edge |

use c_expand::{Assumption, Emitter};
use c_libc::names::{DELIVER_SIGNAL, MASK_FOR_HANDLER};
use c_spec::Fact;
use cfa::{
    AllocKind, CopyShape, EdgeId, ExprId, Fault, HavocOrigin, ObjectOp, Op, Operands, Query, Role,
    Scope,
};
use cfa_passes::{BitField, Frame, FrameKind, FrameState, FrameTest, Frames, Permit};

use super::call::Call;
use super::loop_contracts::OpenLoop;
use super::lvalue::{Lvalue, Place};
use super::{Lower, Val};
use crate::ast::{ExprRef, Range};
use crate::layout::leaves;
use crate::types::Type;

/// The prefix of the intrinsics.
const PREFIX: &str = "__cpa_";

/// Objects with more scalar parts are havocked and saved by a copy.
pub(super) const MAX_PARTS: usize = 32;

/// The frames and the loops with contracts whose text is being lowered, the innermost one last.
#[derive(Default)]
pub(super) struct OpenContracts {
    /// The memory that the next frame to be opened permits to be written or freed.
    permits: Vec<Permit>,
    /// Indices into [`Frames::frames`].
    frames: Vec<usize>,
    pub(super) loops: Vec<OpenLoop>,
    /// The components of the termination measure (ranking function) of the next loop statement.
    pub(super) terms: Option<Vec<cfa_passes::Term>>,
    /// The bit-field whose storage unit is being stored.
    pub(super) written_bit_field: Option<BitField>,
}

/// The storage unit and bit position of `lvalue` for frame checks, if it is a bit-field in memory.
pub(super) fn bit_field_of(lvalue: &Lvalue) -> Option<BitField> {
    let (&Place::Memory(unit), Some(bits)) = (&lvalue.place, lvalue.bits) else { return None };
    Some(BitField { unit, unit_bits: bits.unit.bits, shift: bits.shift, width: bits.width })
}

impl<'a> Lower<'a> {
    /// Lowers a call of an intrinsic for contracts; `None` for other functions.
    pub(super) fn contract_intrinsic(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let (name, range, word) =
            (call.name.strip_prefix(PREFIX)?, call.range, self.machine.size_type());
        // `<cpa.h>`, the entry of a library and the checks of termination use these outside of contracts.
        if !self.options.has_contracts && !matches!(name, "unsupported" | "client" | "loop_measure")
        {
            return None;
        }
        if let Some(marker) = name.strip_prefix("loop_") {
            return self.loop_marker(marker, call.args, range).map(|()| Val::Void);
        }
        let ast = self.ast();
        let text = |at| String::from_utf8(c_libc::literal_format(ast, at)?).ok();
        let pointer = Type::Pointer(Type::Void.into());
        match (name, call.args) {
            ("havoc", &[target]) => {
                let target = self.lvalue(target);
                self.havoc_lvalue(&target, range);
            }
            ("havoc_bytes", &[start, size]) => {
                let [start, size] = [start, size].map(|it| self.word(it, range));
                self.havoc_bytes(start, size, 1, range);
            }
            ("save", &[target, value]) => self.save(target, value, range),
            ("adopt", &[target, value]) => {
                if matches!(self.unit().type_of(target), Type::Pointer(_)) {
                    self.assign(None, target, value, range);
                }
            }
            ("size", &[target]) => {
                let ty = self.unit().type_of(target);
                if matches!(ty, Type::Void | Type::Function(_)) {
                    let remedy = "name the bytes with __CPROVER_object_upto";
                    self.reject(range.0, "a target without a size", remedy);
                }
                return self.size_of(&ty).map(|size| Val::Int(size, Type::Int(word)));
            }
            ("object", &[target]) if matches!(self.unit().type_of(target), Type::Pointer(_)) => {
                let value = self.word(target, range);
                return Some(Val::Int(self.query(Query::Object, value, range), Type::Int(word)));
            }
            ("object", [_]) => return Some(self.constant(0, Type::Int(word))),
            ("allocate", &[size]) => {
                let (size, var) = (self.word(size, range), self.typed_temporary(&pointer));
                let is_huge = self.exprs.outside(size, 0, self.machine.largest_object().into());
                let (never, next) = (self.fresh(), self.fresh());
                self.assume(is_huge, never, next, range);
                self.cur = next;
                self.alloc(var, size, AllocKind::Heap, range);
                return Some(self.read(var, &pointer));
            }
            ("frame_may_write", &[member]) => {
                let (member, size) = (self.lvalue(member), Some(self.exprs.constant(word, 0)));
                let bit_field = bit_field_of(&member)?;
                let start = bit_field.unit;
                self.open_contracts.permits.push(Permit {
                    start,
                    size,
                    bit_field: Some(bit_field),
                });
            }
            ("frame_may_write" | "frame_may_free", &[start, ref size @ ..]) => {
                let start = self.word(start, range);
                let size = size.first().map(|&size| self.word(size, range));
                self.open_contracts.permits.push(Permit { start, size, bit_field: None });
            }
            ("frame_push", []) => {
                let permits = std::mem::take(&mut self.open_contracts.permits);
                let (kind, begin) = (FrameKind::Call, self.marker(range));
                let frames = &mut self.frames(range).frames;
                let index = frames.len();
                let ends = Vec::new();
                frames.push(Frame { kind, havoc: None, begin, ends, permits, unless: None });
                self.open_contracts.frames.push(index);
            }
            ("frame_pop", []) => {
                let (index, end) = (self.open_contracts.frames.pop()?, self.marker(range));
                self.frames(range).frames[index].ends.push(end);
            }
            ("client", []) => {
                self.unsupported("code that calls the library", range);
                let edge = self.marker(range);
                self.annotations.callbacks.clients.push(edge);
            }
            ("assume_contract", &[function, contract]) => {
                self.rely_on(Assumption::Contract([text(function)?, text(contract)?]), range);
            }
            ("may_call", &[callee]) => {
                let callee = text(callee)?;
                let plain = cfa::plain_name(&callee);
                let (exits, jumps) =
                    (Fact::RunsExitHandlers.holds_for(plain), Fact::LongJump.holds_for(plain));
                let is_unknown = !exits
                    && !jumps
                    && self.links.is_noreturn(&callee)
                    && !Fact::NeverReturns.holds_for(&callee);
                if exits || is_unknown {
                    self.refuse_replaced_exit(range);
                }
                if jumps || is_unknown {
                    self.refuse_replaced_jump(range);
                }
                if Fact::RunsSignalHandlers.holds_for(plain) || is_unknown {
                    self.refuse_replaced_signal(range);
                }
            }
            ("has_exit_handlers", []) => {
                let has_any = self.has_exit_handlers();
                return Some(self.constant(has_any.into(), Type::int(self.machine)));
            }
            ("is_foreign", &[callee]) => {
                let is_foreign = c_libc::cprover::is_foreign(&text(callee)?);
                return Some(self.constant(is_foreign.into(), Type::int(self.machine)));
            }
            ("may_call_any", []) => {
                self.refuse_replaced_exit(range);
                self.refuse_replaced_jump(range);
                self.refuse_replaced_signal(range);
            }
            ("assume_separation", []) => self.rely_on(Assumption::Separation, range),
            ("havoc_implicit", []) => {
                self.clobber_errno(range);
                if self.checks.has(Fault::UninitializedRead) {
                    self.rely_on(Assumption::InitialisedTargets, range);
                }
            }
            ("frame_begin", []) => {
                let begin = self.frames(range).state.begin;
                return Some(self.read(begin, &Type::Int(word)));
            }
            ("unsupported", &[what]) => self.unsupported(text(what)?, range),
            _ => {
                let (mut out, call) = self.library_call(call);
                return c_libc::cprover::contract_intrinsic(&mut out, name, &call);
            }
        }
        Some(Val::Void)
    }

    /// Makes a call that is replaced by its contract unsupported if the program has exit handlers.
    /// No contract describes the state in which the call runs them.
    fn refuse_replaced_exit(&mut self, range: Range) {
        if self.has_exit_handlers() || self.library_function("__run_quick_exit_handlers").is_some()
        {
            self.unsupported("replaced call that may run exit handlers", range);
        }
    }

    /// Makes a call that is replaced by its contract unsupported if the program calls `setjmp`. No
    /// contract describes the state in which the call jumps there.
    fn refuse_replaced_jump(&mut self, range: Range) {
        if self.libc.program.has_jump_target {
            self.unsupported("replaced call that may leave by 'longjmp'", range);
        }
    }

    /// Makes a call that is replaced by its contract unsupported if a signal handler may run. No
    /// contract describes the state in which the call runs the handler.
    fn refuse_replaced_signal(&mut self, range: Range) {
        if self.library_function(DELIVER_SIGNAL).is_some() {
            self.unsupported("replaced call that may run a signal handler", range);
        }
    }

    /// The value of a pointer or of a size.
    pub(super) fn word(&mut self, at: ExprRef, range: Range) -> ExprId {
        let value = self.value(at);
        let value = self.integer(value, range).0;
        self.exprs.cast(value, self.machine.size_type())
    }

    fn save(&mut self, target: ExprRef, value: ExprRef, range: Range) {
        let source =
            self.unit().is_lvalue(value).then(|| self.unevaluated(|lower| lower.lvalue(value)));
        if source.is_none_or(|it| it.bits.is_some() || matches!(it.place, Place::Vars(..))) {
            self.assign(None, target, value, range);
            return;
        }
        let (from, to) = (self.lvalue(value), self.lvalue(target));
        let (Place::Memory(address), Some(bytes)) = (&from.place, self.size_of(&from.ty)) else {
            return self.unsupported("earlier value of an object of unknown size", range);
        };
        let is_readable = self.query(Query::Accessible { bytes, write: false }, *address, range);
        let after = self.emitter(range).enter_if(is_readable);
        match to.place {
            Place::Memory(to)
                if leaves(&from.ty, self.records, self.machine, MAX_PARTS).is_none() =>
            {
                let shape = CopyShape::Units(self.unit_of(&from.ty));
                self.emit(ObjectOp::Copy { to, from: *address, size: bytes, shape }.into(), range);
            }
            _ if from.ty.storage(self.machine).is_some() => {
                let value = self.rvalue(from, range);
                self.memory.note_type(&value);
                let value = self.convert_int(value, &to.ty, range);
                self.write(&to, value, range);
            }
            _ => self.copy(&to.place, &from.place, &from.ty, range),
        }
        self.flow_to(after, range);
    }

    pub(super) fn havoc_lvalue(&mut self, target: &Lvalue, range: Range) {
        let input = HavocOrigin::Nondet { function: "havoc".into() };
        if target.ty.is_real() && target.ty.storage(self.machine).is_some() {
            let value = self.havoc(input, &target.ty, range);
            let value = self.integer(value, range).0;
            self.write(target, value, range);
            return;
        }
        let limit = if matches!(target.place, Place::Vars(..)) { usize::MAX } else { MAX_PARTS };
        match (leaves(&target.ty, self.records, self.machine, limit), &target.place) {
            (Some(parts), _) => {
                for part in parts {
                    let (var, place) =
                        (self.temporary(part.ty), self.offset_place(&target.place, part.offset));
                    self.vars[var.index()].float = part.float;
                    let origin = if self.checks.has(Fault::UninitializedRead) {
                        HavocOrigin::Output { function: "havoc".into() }
                    } else {
                        HavocOrigin::Uninitialised
                    };
                    self.emit(Op::Havoc { var, origin }, range);
                    let value = self.exprs.var(var, part.ty);
                    self.store_at(&place, value, range);
                }
            }
            (None, &Place::Memory(start)) if let Some(size) = self.size_of(&target.ty) => {
                self.havoc_bytes(start, size, self.unit_of(&target.ty), range);
            }
            _ => self.unsupported("havoc of an object of unknown size", range),
        }
    }

    /// Havocs `size` bytes at `to` by copying the arbitrary contents of a new object, in units of
    /// `unit` bytes.
    pub(super) fn havoc_bytes(&mut self, to: ExprId, size: ExprId, unit: u32, range: Range) {
        let var = self.typed_temporary(&Type::Pointer(Type::Void.into()));
        self.vars[var.index()].role = Role::HavocSource;
        self.vars[var.index()].name = self.names.fresh(&format!("{}::__arbitrary", self.cx.name));
        self.alloc(var, size, AllocKind::Static, range);
        let from = self.exprs.var(var, self.machine.size_type());
        self.memory.pointers.insert(from);
        self.emit(ObjectOp::Copy { to, from, size, shape: CopyShape::Units(unit) }.into(), range);
    }

    /// Emits a skip edge at which a pass adds code, and returns it.
    pub(super) fn marker(&mut self, range: Range) -> EdgeId {
        self.emit_unchecked(Op::Skip, range);
        self.graph.last_edge()
    }

    /// The record of frame conditions for the passes.
    pub(super) fn frames(&mut self, range: Range) -> &mut Frames {
        let vars = self.state_of("(frame)", vec![self.machine.size_type(); 3], range);
        let state = FrameState { begin: vars[0], is_in_loop: vars[1], is_inferred: vars[2] };
        self.annotations.frames.get_or_insert(Frames::new(state))
    }

    /// Whether a write by the current code to a static variable with this `role` is subject to
    /// frame checks. Library models, `errno` and the verifier's own state are exempt.
    pub(super) fn is_in_frames(&self, role: Role) -> bool {
        self.options.has_frames
            && self.file < self.library
            && !matches!(role, Role::Errno | Role::LeakRoot | Role::ContractState)
    }

    /// Checks that the current frame permits an operation that is about to be emitted.
    pub(super) fn check_frame(&mut self, op: &Op, range: Range) {
        if !self.options.has_frames || !self.is_evaluated() {
            return;
        }
        self.note_state_pointer(op);
        let word = self.machine.size_type();
        match (op, op.as_object()) {
            (_, Some(&ObjectOp::Close(stream))) => {
                let is_older = self.is_outside_frame(stream, None, range);
                return self.unsupported_if(
                    is_older,
                    "closing of a stream that is older than a contract",
                    range,
                );
            }
            // The iteration that is analysed ends without a check for leaks.
            (&Op::Alloc { kind: AllocKind::Heap, .. }, _) if self.checks.has_leaks() => {
                return self.refuse_in_loop("leak check of an allocation", range);
            }
            (&Op::Assign { var, .. }, _) => {
                let data = &self.vars[var.index()];
                if data.scope == Scope::Global
                    && !data.temporary
                    && self.needs_permission(data.role, range)
                {
                    // Only the frame of a loop without `assigns` contains variables.
                    let FrameState { begin, is_inferred, .. } = self.frames(range).state;
                    let [is_active, is_inferred] =
                        [begin, is_inferred].map(|var| self.exprs.var(var, word));
                    let is_listed = self.exprs.not(is_inferred);
                    let is_outside = self.exprs.and(is_active, is_listed);
                    self.forbid(is_outside, range);
                }
                return;
            }
            _ => {}
        }
        let needed = Permit::needed_by(op, &mut self.exprs, &self.vars, word);
        let Some(Permit { start: pointer, size, .. }) = needed else { return };
        let object = if self.points_to_state(pointer) {
            Some(Role::StaticLocal)
        } else {
            self.declared_object(pointer).map(|object| object.role)
        };
        if object.is_none_or(|role| self.needs_permission(role, range)) {
            // An invalid write is a violation, however the frame was guessed.
            if let Some(size) = size.filter(|_| self.options.has_inferred_frames) {
                self.check_range(pointer, size, true, range);
            }
            let is_forbidden = self.is_outside_frame(pointer, size, range);
            self.forbid(is_forbidden, range);
        }
    }

    /// Emits an `OutsideFrame` guard that fails if `is_outside` holds. The write is unsupported
    /// instead if the frame was only inferred, or if the program has interrupt or signal handlers.
    pub(super) fn forbid(&mut self, is_outside: ExprId, range: Range) {
        if self.preemptible {
            let what = "write outside a frame in a program with interrupt or signal handlers";
            return self.unsupported_if(is_outside, what, range);
        }
        if self.options.has_inferred_frames {
            let is_inferred = self.frames(range).state.is_inferred;
            let is_inferred = self.exprs.var(is_inferred, self.machine.size_type());
            let cond = self.exprs.and(is_inferred, is_outside);
            self.unsupported_if(
                cond,
                "write that needs an assigns clause in a loop contract",
                range,
            );
        }
        self.guard(Fault::OutsideFrame, is_outside, Operands::None, range);
    }

    /// Whether a write to a static object with this `role` must be checked against the frame.
    ///
    /// Static locals and the library's state are exempt, because no caller's contract can list
    /// them. A static local has an arbitrary value when a function is checked. A loop contract
    /// would have to change such state, so a write in its loop gets an unsupported edge.
    pub(super) fn needs_permission(&mut self, role: Role, range: Range) -> bool {
        // The mask is as before when the handler returns. Only `longjmp` can leave it otherwise.
        let is_mask = self.file >= self.library && &*self.cx.name == MASK_FOR_HANDLER;
        if is_mask && !self.libc.program.has_jump_target {
            return false;
        }
        let is_private = role == Role::StaticLocal;
        if is_private && self.is_in_frames(role) {
            self.refuse_in_loop("write to a static local", range);
        } else if self.file >= self.library && !matches!(role, Role::Errno | Role::LeakRoot) {
            self.refuse_in_loop("change of the state of the C library", range);
            self.rely_on(Assumption::LibraryState, range);
        }
        !is_private && self.is_in_frames(role)
    }

    fn refuse_in_loop(&mut self, what: &str, range: Range) {
        let in_loop = self.frames(range).state.is_in_loop;
        let in_loop = self.exprs.var(in_loop, self.machine.size_type());
        self.unsupported_if(in_loop, &format!("{what} in a loop with a contract"), range);
    }

    /// Emits an unsupported edge that is taken if code without a body gets a `pointer` whose first
    /// byte is outside the current frame. That the code otherwise stays within the frame is
    /// reported as an assumption.
    pub(super) fn check_opaque_write(&mut self, pointer: ExprId, range: Range) {
        if !self.options.has_frames || !self.is_evaluated() {
            return;
        }
        self.annotations
            .loop_contracts
            .hints
            .opaque
            .insert(self.graph.edges.len(), (pointer, None));
        let one = self.exprs.constant(self.machine.size_type(), 1);
        let is_outside = self.is_outside_frame(pointer, Some(one), range);
        self.unsupported_if(
            is_outside,
            "code without a body that may write outside the frame",
            range,
        );
        self.rely_on(Assumption::OpaqueFrame, range);
    }

    /// The run-time condition that the current frame forbids writing `size` bytes at `start` or,
    /// without a size, freeing that object. A later pass fills in the test.
    pub(super) fn is_outside_frame(
        &mut self,
        start: ExprId,
        size: Option<ExprId>,
        range: Range,
    ) -> ExprId {
        let name = format!("{}::__outside", self.cx.name);
        let var = self.ghost(&name, cfa::IntTy::INT, Scope::Local(self.cx.func));
        // The pass fills in the value.
        let (edge, value) = (self.graph.next_edge(), self.exprs.truth_const(true));
        self.emit_unchecked(Op::Assign { var, value }, range);
        let needed = Permit { start, size, bit_field: self.open_contracts.written_bit_field };
        self.frames(range).tests.push(FrameTest { edge, needed });
        self.exprs.var(var, cfa::IntTy::INT)
    }
}
