// SPDX-License-Identifier: Apache-2.0
//! The intrinsics that `c-contracts` generates, and the checks of frame conditions.
//!
//! The current frame is ghost state: a few ranges of objects, and the address of an object that was
//! allocated when it began. Addresses grow in the reference placement, so the objects above that one
//! are newer than the frame, and may be written. For that, all locals in memory are allocated dynamically.
//!
//! | Intrinsic, with the prefix `__cpa_` | Effect |
//! |---|---|
//! | `havoc(x)`, `havoc_bytes(p, n)` | any values; a pointer becomes invalid |
//! | `havoc_within(x)` | likewise, but a pointer keeps its object |
//! | `havoc_implicit()` | any value for `errno`, which no frame has to list |
//! | `frame_begin()`, `assume_separation()` | an object that is older than all of the frame; an assumption |
//! | `save(x, e)`, `adopt(x, e)` | `x = e` for any type if `e` can be read; `x = e` if `x` is a pointer |
//! | `address(x)`, `size(x)`, `object(x)`, `is_array(x)` | `&x` or null; `sizeof x`; the object of a pointer or 0 |
//! | `allocate(n)` | a new heap object |
//! | `frame_push(id)`, `frame_pop(id)` | begins an empty frame; restores the one before |
//! | `loop_begin(x, ..)`, `loop_end()` | enclose the text of a loop, which may write only these older locals |
//! | `frame_infer(n)` | adds to a counter; while that is not 0, a write outside the frame is unsupported |
//! | `frame_may_write(k, p, n)`, `frame_may_free(k, p)` | sets a slot of the frame |
//! | `may_call("f")`, `may_call_any()` | unsupported if that call could continue in an exit or signal handler, or at a `setjmp` |
//! | `is_foreign("f")` | whether a function without a body is unknown, so that it may call back |
//! | `clause_depth(n)`, `is_in_clause()` | adds to the number of clauses that are being checked; whether there is one |
//! | `step()`, `step(i)` | counts a step of a checked clause; one of a loop whose counter is `i` |
//! | `has_exit_handlers()` | whether code may run after `main` has returned |
//! | `assume(c)`, `require(c)` | an assumption; one that is a precondition. Both are in `restrictions` |
//! | `assume_contract("f", "c")`, `unsupported("what")`, `stop()` | an assumption; an unsupported edge; no successor |

use c_expand::{Assumption, Emitter};
use c_libc::names::{DELIVER_SIGNAL, LONGJMP, NORETURN, SETJMP};
use cfa::objects::{CopyShape, Query};
use cfa::{
    AllocKind, BinOp, CmpOp, ExprId, Fault, FuncId, HavocOrigin, ObjectOp, Op, Operands, Role,
    Scope, VarId,
};
use rustc_hash::FxHashMap;

use super::call::Call;
use super::lvalue::{Lvalue, Place};
use super::{Lower, Val};
use crate::ast::{ExprRef, Range};
use crate::layout::leaves;
use crate::types::Type;

/// The prefix of the intrinsics.
const PREFIX: &str = "__cpa_";

/// The frames of functions have lower numbers.
const FIRST_LOOP: i128 = 2;

/// Objects with more scalar parts are havocked and saved by a copy.
const MAX_PARTS: usize = 32;

/// The most steps that the evaluation of checked clauses may take.
const MAX_STEPS: i128 = 10_000;

/// The functions of the C library that may run exit handlers.
const EXITS: [&str; 10] = [
    "exit",
    "quick_exit",
    "pthread_exit",
    "thrd_exit",
    "err",
    "errx",
    "verr",
    "verrx",
    "error",
    "error_at_line",
];

/// The functions of the C library that may raise a signal, unblock one or wait for one.
const SIGNALS: [&str; 14] = [
    "abort",
    "raise",
    "gsignal",
    "kill",
    "killpg",
    "tgkill",
    "pthread_kill",
    "sigqueue",
    "pause",
    "sigsuspend",
    "sigprocmask",
    "pthread_sigmask",
    "sigsetmask",
    "sigrelse",
];

/// The variables in which each `frame_push` has saved the frame before.
pub(super) type SavedFrames = FxHashMap<(FuncId, i128), Vec<VarId>>;

/// The ghost variables that bound the evaluation of checked clauses.
struct ClauseState {
    /// The number of clauses that are being checked; a function of one may check another.
    depth: VarId,
    /// The steps since the outermost one began.
    steps: VarId,
}

/// Whether a function without a body belongs neither to the C library nor to a compiler or verifier.
fn is_foreign(name: &str) -> bool {
    !(c_libc::names::is_function(name)
        || c_libc::names::belongs_to_implementation(name)
        || cfa::assertions::AssertionFunction::named(name).is_some()
        || name.starts_with(PREFIX)
        || name.starts_with("nondet_"))
}

/// A loop with a contract whose text is being lowered.
pub(super) struct OpenLoop {
    func: FuncId,
    /// The variables from this one on are declared in the loop.
    first_own: VarId,
    /// The older variables that get any values at its head.
    targets: Vec<VarId>,
}

impl<'a> Lower<'a> {
    /// Lowers a call of an intrinsic for contracts; `None` for other functions.
    pub(super) fn contract_intrinsic(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let (name, range, word) =
            (call.name.strip_prefix(PREFIX)?, call.range, self.machine.size_type());
        // `<cpa.h>` uses this one outside of contracts too.
        if !self.options.has_contracts && name != "unsupported" {
            return None;
        }
        let ast = self.ast();
        let text = |at| String::from_utf8(c_libc::literal_format(ast, at)?).ok();
        let pointer = Type::Pointer(Type::Void.into());
        match (name, call.args) {
            ("havoc" | "havoc_within", &[target]) => {
                let target = self.lvalue(target);
                self.havoc_lvalue(&target, name == "havoc_within", range);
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
            ("address", &[target]) => {
                return Some(match self.lvalue(target).place {
                    Place::Memory(address) => Val::Int(address, pointer),
                    _ => self.constant(0, pointer),
                });
            }
            ("size", &[target]) => {
                let ty = self.unit().type_of(target);
                if matches!(ty, Type::Void | Type::Function(_)) {
                    let remedy = "name the bytes with __CPROVER_object_upto";
                    self.reject(range.0, "a target without a size", remedy);
                }
                return self.size_of(&ty).map(|size| Val::Int(size, Type::Int(word)));
            }
            ("is_array", &[target]) => {
                let is_array =
                    matches!(self.unit().type_of(target), Type::Array(_, Some(_)) | Type::Vla(..));
                return Some(self.constant(is_array.into(), Type::int(self.machine)));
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
            ("frame_push" | "frame_pop", &[id]) => {
                let id = self.unit().constant_value(id)?;
                self.switch_frame(id, name == "frame_push", range);
            }
            ("loop_begin", locals) => {
                let mut targets = Vec::new();
                for &local in locals {
                    if let Place::Vars(slots, _) = self.lvalue(local).place {
                        targets.extend(slots.iter().map(|slot| slot.var));
                    }
                }
                let first_own = VarId::new(self.vars.len());
                self.open_loops.push(OpenLoop { func: self.cx.func, first_own, targets });
            }
            ("loop_end", []) => {
                self.open_loops.pop();
            }
            ("frame_infer", &[change]) => {
                let (var, change) = (self.frame(range)[2], self.word(change, range));
                let old = self.exprs.var(var, word);
                let value = self.exprs.binary(BinOp::Add, old, change);
                self.emit(Op::Assign { var, value }, range);
            }
            ("frame_may_write" | "frame_may_free", &[slot, start, ref size @ ..]) => {
                let slot = usize::try_from(self.unit().constant_value(slot)?).ok()?;
                let (start, size) =
                    (self.word(start, range), size.first().map(|&it| self.word(it, range)));
                self.set_slot(slot, start, size, range)?;
            }
            ("assume_contract", &[function, contract]) => {
                self.rely_on(Assumption::Contract([text(function)?, text(contract)?]), range);
            }
            ("may_call", &[callee]) => {
                let callee = text(callee)?;
                let plain = cfa::plain_name(&callee);
                let (exits, jumps) = (EXITS.contains(&plain), LONGJMP.contains(&plain));
                let is_unknown = !exits
                    && !jumps
                    && self.links.is_noreturn(&callee)
                    && !NORETURN.contains(callee.as_str());
                if exits || is_unknown {
                    self.refuse_replaced_exit(range);
                }
                if jumps || is_unknown {
                    self.refuse_replaced_jump(range);
                }
                if SIGNALS.contains(&plain) || is_unknown {
                    self.refuse_replaced_signal(range);
                }
            }
            ("clause_depth", &[change]) => {
                let change = self.word(change, range);
                self.change_clause_depth(change, range);
            }
            ("is_in_clause", []) => {
                let depth = self.clause_state(range).depth;
                return Some(self.read(depth, &Type::Int(word)));
            }
            ("step", counter) => self.count_step(counter.first().copied(), range),
            ("has_exit_handlers", []) => {
                let has_any = self.has_exit_handlers();
                return Some(self.constant(has_any.into(), Type::int(self.machine)));
            }
            ("is_foreign", &[callee]) => {
                let is_foreign = is_foreign(&text(callee)?);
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
                let begin = self.frame(range)[0];
                return Some(self.read(begin, &Type::Int(word)));
            }
            ("unsupported", &[what]) => self.unsupported(text(what)?, range),
            ("stop", []) => self.cur = self.fresh(),
            _ => return None,
        }
        Some(Val::Void)
    }

    fn clause_state(&mut self, range: Range) -> ClauseState {
        let vars = self.state_of("(clause)", vec![self.machine.size_type(); 2], range);
        ClauseState { depth: vars[0], steps: vars[1] }
    }

    fn change_clause_depth(&mut self, change: ExprId, range: Range) {
        let (state, word) = (self.clause_state(range), self.machine.size_type());
        let (depth, zero) = (self.exprs.var(state.depth, word), self.exprs.constant(word, 0));
        let value = self.exprs.binary(BinOp::Add, depth, change);
        self.emit(Op::Assign { var: state.depth, value }, range);
        let has_ended = self.exprs.not(depth);
        self.when(has_ended, range, |lower| {
            lower.emit(Op::Assign { var: state.steps, value: zero }, range);
        });
    }

    /// Counts a step if a clause is being checked. An integer that is incremented or decremented
    /// forever is -1 again and again, so only those iterations of its loop count.
    fn count_step(&mut self, counter: Option<ExprRef>, range: Range) {
        let (state, word) = (self.clause_state(range), self.machine.size_type());
        let mut counts = self.exprs.var(state.depth, word);
        if let Some(counter) = counter
            && matches!(self.unit().type_of(counter), Type::Int(_))
        {
            let value = self.value(counter);
            let value = self.integer(value, range).0;
            let ty = self.exprs.ty(value);
            let minus_one = self.exprs.constant(ty, -1);
            let is_minus_one = self.exprs.cmp(CmpOp::Eq, value, minus_one);
            counts = self.exprs.and(counts, is_minus_one);
        }
        let steps = self.exprs.var(state.steps, word);
        let [one, most] = [1, MAX_STEPS].map(|number| self.exprs.constant(word, number));
        let is_exhausted = self.exprs.cmp(CmpOp::Eq, steps, most);
        let value = self.exprs.binary(BinOp::Add, steps, one);
        self.when(counts, range, |lower| {
            lower.unsupported_if(is_exhausted, "checked clause that may not terminate", range);
            lower.emit(Op::Assign { var: state.steps, value }, range);
        });
    }

    /// No contract describes the state in which a call runs the exit handlers.
    fn refuse_replaced_exit(&mut self, range: Range) {
        if self.has_exit_handlers() || self.library_function("__run_quick_exit_handlers").is_some()
        {
            self.unsupported("replaced call that may run exit handlers", range);
        }
    }

    /// No contract describes the state in which a call jumps to a `setjmp`.
    fn refuse_replaced_jump(&mut self, range: Range) {
        let has_target = self.asts.iter().any(|ast| {
            ast.calls_by_name().any(|(name, _)| SETJMP.contains(&cfa::plain_name(name)))
        });
        if has_target {
            self.unsupported("replaced call that may leave by 'longjmp'", range);
        }
    }

    /// No contract describes the state in which a call runs a signal handler.
    fn refuse_replaced_signal(&mut self, range: Range) {
        if self.library_function(DELIVER_SIGNAL).is_some() {
            self.unsupported("replaced call that may run a signal handler", range);
        }
    }

    /// The value of a pointer or of a size.
    fn word(&mut self, at: ExprRef, range: Range) -> ExprId {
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

    pub(super) fn havoc_lvalue(&mut self, target: &Lvalue, keeps_object: bool, range: Range) {
        let input = HavocOrigin::Nondet { function: "havoc".into() };
        if let (Type::Pointer(_), true) = (&target.ty, keeps_object) {
            return self.move_pointer(target, range);
        }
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

    /// Gives a pointer any offset in its object. One without an object becomes unknown.
    fn move_pointer(&mut self, target: &Lvalue, range: Range) {
        let old = self.rvalue(target.clone(), range);
        self.memory.note_type(&old);
        let old = self.integer(old, range).0;
        let object = self.query(Query::Object, old, range);
        let (has_object, has_none, after) = (self.fresh(), self.fresh(), self.fresh());
        self.assume(object, has_object, has_none, range);
        self.cur = has_object;
        let distance = Type::Int(self.machine.size_type());
        let distance =
            self.havoc(HavocOrigin::Nondet { function: "havoc".into() }, &distance, range);
        let distance = self.integer(distance, range).0;
        let moved = self.exprs.offset(old, distance, 1);
        self.write(target, moved, range);
        self.flow_to(after, range);
        self.cur = has_none;
        let what = "pointer that a loop with a contract assigns".into();
        let unknown = self.havoc(HavocOrigin::Unmodelled { what }, &target.ty, range);
        let unknown = self.integer(unknown, range).0;
        self.write(target, unknown, range);
        self.flow_to(after, range);
    }

    /// Copies the arbitrary contents of a new object, in units of so many bytes.
    pub(super) fn havoc_bytes(&mut self, to: ExprId, size: ExprId, unit: u32, range: Range) {
        let var = self.typed_temporary(&Type::Pointer(Type::Void.into()));
        self.vars[var.index()].role = Role::HavocSource;
        self.vars[var.index()].name = self.names.fresh(&format!("{}::__arbitrary", self.cx.name));
        self.alloc(var, size, AllocKind::Static, range);
        let from = self.exprs.var(var, self.machine.size_type());
        self.memory.pointers.insert(from);
        self.emit(ObjectOp::Copy { to, from, size, shape: CopyShape::Units(unit) }.into(), range);
    }

    /// The address at which the frame began, or 0; whether a loop encloses it; whether it is inferred;
    /// then the object, start and end of each slot.
    fn frame(&mut self, range: Range) -> Vec<VarId> {
        let count = 3 + 3 * self.options.frame_slots.unwrap_or(0);
        self.state_of("(frame)", vec![self.machine.size_type(); count], range)
    }

    fn switch_frame(&mut self, id: i128, begins: bool, range: Range) {
        let (frame, word, key) = (self.frame(range), self.machine.size_type(), (self.cx.func, id));
        if !self.saved_frames.contains_key(&key) {
            let name = format!("{}::__frame", self.cx.name);
            let saved =
                frame.iter().map(|_| self.ghost(&name, word, Scope::Local(key.0))).collect();
            self.saved_frames.insert(key, saved);
        }
        for (&current, saved) in frame.iter().zip(self.saved_frames[&key].clone()) {
            let [old, restored] = [current, saved].map(|var| self.exprs.var(var, word));
            if begins {
                let zero = self.exprs.constant(word, 0);
                self.emit(Op::Assign { var: saved, value: old }, range);
                let value = if current == frame[1] { old } else { zero };
                self.emit(Op::Assign { var: current, value }, range);
            } else {
                self.emit(Op::Assign { var: current, value: restored }, range);
            }
        }
        if begins {
            let (var, one) = (self.temporary(word), self.exprs.constant(word, 1));
            let (kind, region) = (AllocKind::Heap, cfa::RegionId::SHARED);
            self.emit_unchecked(Op::Alloc { var, size: one, kind, region }, range);
            let addr = self.exprs.var(var, word);
            self.memory.pointers.insert(addr);
            let value = self.query(Query::Object, addr, range);
            self.emit_unchecked(Op::Free { addr }, range);
            self.emit(Op::Assign { var: frame[0], value }, range);
            if id >= FIRST_LOOP {
                self.emit(Op::Assign { var: frame[1], value: one }, range);
            }
        }
    }

    /// Lets `size` bytes be written or, without a size, an object be freed: that is a range from 1 to 0.
    fn set_slot(
        &mut self,
        slot: usize,
        start: ExprId,
        size: Option<ExprId>,
        range: Range,
    ) -> Option<()> {
        let vars = self.frame(range).get(3 + 3 * slot..6 + 3 * slot)?.to_vec();
        let [object, offset] =
            [Query::Object, Query::Offset].map(|it| self.query(it, start, range));
        let [low, high] = match size {
            Some(size) => [offset, self.exprs.binary(BinOp::Add, offset, size)],
            None => [1, 0].map(|bound| self.exprs.constant(self.machine.size_type(), bound)),
        };
        for (var, value) in vars.into_iter().zip([object, low, high]) {
            self.emit(Op::Assign { var, value }, range);
        }
        Some(())
    }

    /// Whether the current frame must permit writes to a variable or object with static storage.
    pub(super) fn is_in_frames(&self, role: Role) -> bool {
        self.options.frame_slots.is_some()
            && self.file < self.library
            && !matches!(role, Role::Errno | Role::LeakRoot | Role::ContractState)
    }

    /// Checks that the current frame permits an operation that is about to be emitted.
    pub(super) fn check_frame(&mut self, op: &Op, range: Range) {
        if self.options.frame_slots.is_none() || !self.is_evaluated() {
            return;
        }
        self.note_state_pointer(op);
        if op.written().is_some_and(|var| self.is_kept_by_loop(var)) {
            self.refuse_in_loop("write to a local variable that is no target", range);
        }
        let word = self.machine.size_type();
        let (pointer, size) = match (op, op.as_object()) {
            (&Op::Store { addr, value, .. }, _) => {
                (addr, Some(self.exprs.constant(word, (self.exprs.ty(value).bits / 8).into())))
            }
            (&Op::Zero { addr: to, size, .. }, _)
            | (_, Some(&(ObjectOp::Copy { to, size, .. } | ObjectOp::Fill { to, size, .. }))) => {
                (to, Some(size))
            }
            (&Op::Free { addr }, _) => (addr, None),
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
                    let begin = self.frame(range)[0];
                    let is_active = self.exprs.var(begin, word);
                    self.forbid(is_active, range);
                }
                return;
            }
            _ => return,
        };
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

    /// Whether a local variable keeps its value at the head of an enclosing loop with a contract.
    fn is_kept_by_loop(&self, var: VarId) -> bool {
        let data = &self.vars[var.index()];
        !data.temporary
            && self.open_loops.iter().any(|open| {
                data.scope == Scope::Local(open.func)
                    && var.index() < open.first_own.index()
                    && !open.targets.contains(&var)
            })
    }

    /// A write outside the frame is an error, unless the frame is only a guess, or the write may be
    /// that of a handler.
    fn forbid(&mut self, is_outside: ExprId, range: Range) {
        if self.preemptible {
            let what = "write outside a frame in a program with interrupt or signal handlers";
            return self.unsupported_if(is_outside, what, range);
        }
        if self.options.has_inferred_frames {
            let is_inferred = self.frame(range)[2];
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

    /// Whether the frame must list a static object that is about to be written.
    ///
    /// No contract of a caller can list a static local. Its value is arbitrary when a function is
    /// checked, but a loop would have to change it.
    fn needs_permission(&mut self, role: Role, range: Range) -> bool {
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
        let in_loop = self.frame(range)[1];
        let in_loop = self.exprs.var(in_loop, self.machine.size_type());
        self.unsupported_if(in_loop, &format!("{what} in a loop with a contract"), range);
    }

    /// Checks that the current frame lets code without a body write through a pointer.
    pub(super) fn check_opaque_write(&mut self, pointer: ExprId, range: Range) {
        if self.options.frame_slots.is_none() {
            return;
        }
        let one = self.exprs.constant(self.machine.size_type(), 1);
        let is_outside = self.is_outside_frame(pointer, Some(one), range);
        self.unsupported_if(
            is_outside,
            "code without a body that may write outside the frame",
            range,
        );
        self.rely_on(Assumption::OpaqueFrame, range);
    }

    fn is_outside_frame(&mut self, pointer: ExprId, size: Option<ExprId>, range: Range) -> ExprId {
        let word = self.machine.size_type();
        let frame =
            Vec::from_iter(self.frame(range).into_iter().map(|var| self.exprs.var(var, word)));
        let [object, offset] =
            [Query::Object, Query::Offset].map(|it| self.query(it, pointer, range));
        let exprs = &mut self.exprs;
        // A pointer without an object fails another check.
        let is_old = exprs.cmp(CmpOp::Lt, object, frame[0]);
        let mut is_outside = exprs.and(object, is_old);
        is_outside = size.map_or(is_outside, |size| exprs.and(size, is_outside));
        for slot in frame[3..].chunks(3) {
            let is_covered = match size {
                Some(size) => {
                    let end = exprs.binary(BinOp::Add, offset, size);
                    let (from, to) =
                        (exprs.cmp(CmpOp::Le, slot[1], offset), exprs.cmp(CmpOp::Le, end, slot[2]));
                    exprs.and(from, to)
                }
                None => exprs.cmp(CmpOp::Lt, slot[2], slot[1]),
            };
            let is_same = exprs.cmp(CmpOp::Eq, object, slot[0]);
            let is_listed = exprs.and(is_same, is_covered);
            let is_other = exprs.not(is_listed);
            is_outside = exprs.and(is_outside, is_other);
        }
        // One branch, and one step of a counterexample.
        let var = self.ghost(
            &format!("{}::__outside", self.cx.name),
            cfa::IntTy::INT,
            Scope::Local(self.cx.func),
        );
        self.emit_unchecked(Op::Assign { var, value: is_outside }, range);
        self.exprs.var(var, cfa::IntTy::INT)
    }
}
