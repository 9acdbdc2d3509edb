// SPDX-License-Identifier: Apache-2.0
//! The bounds of the pointers that a program keeps outside plain local variables, in a *class* of [`c_bounds`].
//!
//! ```c
//! option->text = job->name;
//! option->text[8] = 0;          // outside `char name[8]`
//! ```
//!
//! A concrete execution records the position of each pointer that a bounded class receives, and looks it up after a load.
//! It does without bounds for a class to which the library may store, or which the program may overwrite with an integer or
//! bytewise. Since not every such store is evident, it also does without them for an object whose address has become an integer.
//!
//! A proof needs no such table. For each member array whose address may get into a class, two ghost variables say where
//! one instance of the array lies: the size of its object, and its offset in that object. Each selection of the member may
//! replace that instance. A loaded pointer may then be bounded by the array if its own object and offset fit. Both choices
//! are a [`HavocOrigin::Derivation`], so a proof covers all instances, and no counterexample relies on a false match.

use c_bounds::{Access, Candidate, ClassId, OriginId, Store};
use c_expand::Emitter;
use cfa::{
    BinOp, CmpOp, ExprId, ExprKind, Fault, HavocOrigin, IntTy, Op, PointerExpr, Query, Scope, VarId,
};
use cfa_passes::Executable;
use rustc_hash::FxHashMap;

use super::member_bounds::Position;
use crate::ast::{ExprRef, Range};
use crate::lower::{Init, Lower, Rank, Val};
use crate::types::Type;

/// Where an instance of a member array lies. Both numbers count bytes.
#[derive(Clone, Copy)]
struct Instance {
    object_size: VarId,
    offset: VarId,
}

/// The ghost variables for the bounds of stored pointers. All are global.
#[derive(Default)]
pub(super) struct StoredBounds {
    instances: FxHashMap<OriginId, Instance>,
    /// For each class: whether it has received a pointer that lay outside its member array.
    has_outside_pointers: FxHashMap<ClassId, VarId>,
}

impl Lower<'_> {
    /// Notes that the expression `member` has been evaluated to an array at `address`.
    pub(super) fn note_instance(&mut self, member: ExprRef, address: ExprId) {
        let Some(origin) = self.checks.members.flows.escaping_origin(self.file, member) else {
            return;
        };
        if self.execution.is_some() || self.unevaluated_at.is_some() {
            return;
        }
        let (instance, range) = (self.instance(origin), self.expr_range(member));
        let vars = [instance.object_size, instance.offset];
        if !self.is_evaluated() {
            if let Some((object, offset)) = self.exprs.as_address(address) {
                let size = self.memory.objects[object.index()].size;
                self.initialise_ghosts(vars, [size.into(), offset.into()], range);
            }
            return;
        }
        let new = [Query::Size, Query::Offset].map(|it| self.signed_query(it, address, range));
        let old = vars.map(|var| self.read_variable(var));
        let [size_differs, offset_differs] =
            [0, 1].map(|at| self.exprs.cmp(CmpOp::Ne, new[at], old[at]));
        let differs = self.exprs.or(size_differs, offset_differs);
        // Not all engines can follow a write to a global variable, and most programs need none.
        let choice = self.ghost_temporary(&Type::Int(IntTy::INT));
        let replaces = self.read_variable(choice);
        self.emitter(range).when(differs, |out| {
            out.emit_unchecked(Op::Havoc { var: choice, origin: HavocOrigin::Derivation });
            for at in 0..vars.len() {
                let value = out.exprs().ite(replaces, new[at], old[at]);
                out.emit_unchecked(Op::Assign { var: vars[at], value });
            }
        });
    }

    /// Notes the `value` of the expression `at`, if a bounded class receives it.
    pub(super) fn note_stored_pointer(&mut self, at: ExprRef, value: &Val) {
        let (Some(store), &Val::Int(pointer, Type::Pointer(_))) =
            (self.checks.members.flows.store_of(self.file, at).cloned(), value)
        else {
            return;
        };
        if self.records_positions(store.class) && self.exprs.as_const(pointer).is_none() {
            let position = self.received_position(at, pointer, &store.ty);
            self.store_position(store.class, pointer, position, self.expr_range(at));
            if store.is_argument && self.execution.is_some() && self.is_evaluated() {
                self.note_start(at, pointer);
            }
        }
    }

    /// Notes that the cast `at` has converted its pointer `operand` to the integer `value`. The program may store that
    /// integer over a pointer with the same address, and no record would tell.
    pub(super) fn note_exposure(&mut self, at: ExprRef, operand: ExprRef, value: &Val) {
        if let &Val::Int(mut address, Type::Int(ty)) = value
            && self.execution.is_some()
            && self.unevaluated_at.is_none()
            && self.file < self.library
            && ty.bits == self.machine.pointer_bits
            && self.unit().type_of(operand).is_pointer_like()
            && self.exprs.as_const(address).is_none()
        {
            address = self.exprs.cast(address, self.machine.size_type());
            // Only the pointer itself counts as a constant in a static initialiser.
            if let ExprKind::Pointer(PointerExpr::Expose(pointer)) = self.exprs.get(address).kind {
                address = pointer;
            }
            self.call_table(Executable::EXPOSE_OBJECT, vec![address], self.expr_range(at));
        }
    }

    /// Calls the internal function `name`, which changes the table of a concrete execution. In a static initialiser,
    /// the call is made at the start of the program.
    fn call_table(&mut self, name: &'static str, args: Vec<ExprId>, range: Range) {
        let callee = self.import(name, self.span(range));
        let has_constants = args.iter().all(|&it| self.exprs.is_constant(it));
        let call = Op::Call { callee, args, result: None };
        if self.is_evaluated() {
            self.emit_unchecked(call, range);
        } else if has_constants {
            let span = self.span(range);
            self.inits.push(Init { ops: vec![call], rank: Rank::Explicit, span });
        }
    }

    /// Removes the records of `args` after their call. The callee may not have used them, and a later call by the
    /// library, which records nothing, must not find them.
    pub(super) fn forget_arguments(&mut self, args: &[ExprRef]) {
        if self.execution.is_none() || !self.is_evaluated() {
            return;
        }
        for &arg in args {
            if let Some(&Store { class, is_argument: true, .. }) =
                self.checks.members.flows.store_of(self.file, arg)
                && let Some(&[_, pointer]) = self.checks.members.starts.get(&(self.file, arg))
            {
                self.forget_position(class, pointer, self.expr_range(arg));
            }
        }
    }

    fn forget_position(&mut self, class: ClassId, pointer: ExprId, range: Range) {
        let args = vec![self.table_number(class), pointer];
        self.call_table(Executable::FORGET_BOUNDS, args, range);
    }

    /// Notes that an increment or a compound assignment changes the pointer at `lvalue` from `old` to `new`.
    pub(in crate::lower) fn note_increment(&mut self, lvalue: ExprRef, old: &Val, new: ExprId) {
        let (Some(class), true) =
            (self.checks.members.flows.class_of(self.file, lvalue), self.is_evaluated())
        else {
            return;
        };
        self.note_held_pointer(lvalue, old);
        if self.records_positions(class) {
            let mut position = None;
            if self.checks.members.flows.keeps_bounds(self.file, lvalue) {
                position = self.position_from(c_bounds::Derivation::Held(lvalue), new);
            }
            let position = position.unwrap_or_else(|| self.no_position());
            self.store_position(class, new, position, self.expr_range(lvalue));
        }
        // If `lvalue` is a variable, it is about to lose its old value.
        if let Some([start, copy]) = self.checks.members.starts.get_mut(&(self.file, lvalue)) {
            *start = *copy;
        }
    }

    /// See [`c_libc::Caller::room_of_loaded_pointer`].
    pub(in crate::lower) fn room_of_loaded_pointer(
        &mut self,
        arg: ExprRef,
        pointer: ExprId,
        range: Range,
    ) -> Option<ExprId> {
        if !self.is_checked(Fault::OutOfBoundsPointer) {
            return None;
        }
        // An argument may lead to several classes, as that of `sendmsg` does.
        let mut least = None;
        for (class, _) in self.checks.members.flows.loaded_through(self.file, arg).to_vec() {
            let position = self.stored_position(class, pointer, range);
            let bounds = self.bounds_at(position, self.checks.members.flows.arrays_of_class(class));
            let room = self.room_within(bounds, range);
            least = Some(least.map_or(room, |other| {
                let is_less = self.exprs.cmp(CmpOp::Lt, room, other);
                self.exprs.ite(is_less, room, other)
            }));
        }
        least
    }

    /// See [`c_libc::Caller::fault_of_loaded_pointers`].
    pub(in crate::lower) fn fault_of_loaded_pointers(&self, arg: ExprRef) -> Option<Fault> {
        let loaded = self.checks.members.flows.loaded_through(self.file, arg);
        let fault = match loaded.iter().map(|&(_, access)| access).max()? {
            Access::Read => Fault::OutOfBoundsRead,
            Access::Write => Fault::OutOfBoundsWrite,
        };
        self.execution.is_none().then_some(fault)
    }

    /// Whether the position of a pointer matters when `class` receives it.
    fn records_positions(&self, class: ClassId) -> bool {
        let flows = &self.checks.members.flows;
        let is_needed = if self.execution.is_some() {
            flows.is_closed(class)
        } else {
            flows.candidates(class).iter().any(|it| it.is_displaced)
        };
        is_needed && self.unevaluated_at.is_none()
    }

    fn store_position(
        &mut self,
        class: ClassId,
        pointer: ExprId,
        Position { offset, size }: Position<ExprId>,
        range: Range,
    ) {
        if self.execution.is_some() {
            let args = vec![self.table_number(class), pointer, offset, size];
            self.call_table(Executable::STORE_BOUNDS, args, range);
            return;
        }
        let exprs = &mut self.exprs;
        let (is_before, is_beyond) =
            (exprs.outside(offset, 0, i128::MAX), exprs.cmp(CmpOp::Lt, size, offset));
        let is_outside = exprs.or(is_before, is_beyond);
        let has_left_member = exprs.and(size, is_outside);
        match (exprs.as_truth(has_left_member), self.is_evaluated()) {
            (Some(false), _) => {}
            (_, true) => {
                let (var, value) =
                    (self.has_outside_pointers(class), self.exprs.constant(self.offset_type(), 1));
                self.emitter(range)
                    .when(has_left_member, |out| out.emit_unchecked(Op::Assign { var, value }));
            }
            (_, false) => {
                let var = self.has_outside_pointers(class);
                self.initialise_ghosts([var], [1], range);
            }
        }
    }

    /// The position of the argument `pointer` of a function that is called through pointers, which `class` has received.
    pub(super) fn position_of_argument(
        &mut self,
        class: ClassId,
        pointer: ExprId,
        range: Range,
    ) -> Position<ExprId> {
        let position = self.stored_position(class, pointer, range);
        // The function may itself let the library make a call, which records nothing.
        if self.execution.is_some() {
            self.forget_position(class, pointer, range);
        }
        position
    }

    /// The position of a `pointer` that has been loaded from `class`.
    pub(super) fn stored_position(
        &mut self,
        class: ClassId,
        pointer: ExprId,
        range: Range,
    ) -> Position<ExprId> {
        if self.execution.is_some() && !self.checks.members.flows.is_closed(class) {
            return self.no_position();
        }
        let vars = self.position_variables();
        if self.execution.is_some() {
            let args = vec![self.table_number(class), pointer];
            for (name, var) in
                [(Executable::STORED_OFFSET, vars.offset), (Executable::STORED_SIZE, vars.size)]
            {
                let callee = self.import(name, self.span(range));
                self.emit_unchecked(
                    Op::Call { callee, args: args.clone(), result: Some(var) },
                    range,
                );
            }
        } else {
            self.set_position_unless_null(vars, pointer, range, |lower| {
                lower.choose_position(class, pointer, range)
            });
        }
        self.read_position(vars)
    }

    /// Any position that a `pointer` of `class`, which is not null, may have.
    fn choose_position(
        &mut self,
        class: ClassId,
        pointer: ExprId,
        range: Range,
    ) -> Position<ExprId> {
        let [object_size, offset] =
            [Query::Size, Query::Offset].map(|query| self.signed_query(query, pointer, range));
        let var = self.ghost_temporary(&Type::Int(IntTy::INT));
        self.emit_unchecked(Op::Havoc { var, origin: HavocOrigin::Derivation }, range);
        let choice = self.read_variable(var);
        let candidates = self.checks.members.flows.candidates(class).to_vec();
        let (vars, none) = (self.position_variables(), self.no_position());
        self.set_position(vars, none, range);
        for (number, &Candidate { origin, is_displaced }) in (1..).zip(&candidates) {
            let (instance, size) = (self.instance(origin), self.size_of_origin(origin));
            let [own_object_size, start] =
                [instance.object_size, instance.offset].map(|it| self.read_variable(it));
            let distance = self.exprs.binary(BinOp::Sub, offset, start);
            let mut is_reachable = self.exprs.cmp(CmpOp::Eq, offset, start);
            if is_displaced {
                let has_outside_pointers = self.has_outside_pointers(class);
                let has_outside_pointers = self.read_variable(has_outside_pointers);
                let is_outside = self.exprs.outside(distance, 0, size);
                let is_inside = self.exprs.not(is_outside);
                is_reachable = self.exprs.or(is_inside, has_outside_pointers);
            }
            let [old_offset, old_size] = [vars.offset, vars.size].map(|it| self.read_variable(it));
            let (offset_type, exprs) = (self.offset_type(), &mut self.exprs);
            let has_size = exprs.cmp(CmpOp::Eq, object_size, own_object_size);
            let (is_chosen, fits) =
                (exprs.equals(choice, number), exprs.and(has_size, is_reachable));
            let (is_derived, size) =
                (exprs.and(is_chosen, fits), exprs.constant(offset_type, size));
            let position = Position {
                offset: match (is_displaced, candidates.len()) {
                    (false, _) => old_offset,
                    // Without a choice, an analysis keeps the relation between the pointer and its position.
                    (true, 1) => distance,
                    (true, _) => exprs.ite(is_derived, distance, old_offset),
                },
                size: exprs.ite(is_derived, size, old_size),
            };
            self.set_position(vars, position, range);
        }
        self.read_position(vars)
    }

    fn size_of_origin(&self, origin: OriginId) -> i128 {
        self.checks.members.flows.origins()[origin.0].size.into()
    }

    fn table_number(&mut self, class: ClassId) -> ExprId {
        let table = self.checks.members.flows.set_of(class);
        self.exprs.constant(self.machine.size_type(), table.0 as i128)
    }

    fn signed_query(&mut self, query: Query, pointer: ExprId, range: Range) -> ExprId {
        let value = self.query(query, pointer, range);
        self.exprs.cast(value, self.offset_type())
    }

    /// The ghost variables of `origin`. They start with an object that is just the structure, which most objects are.
    fn instance(&mut self, origin: OriginId) -> Instance {
        if let Some(&instance) = self.checks.members.stored.instances.get(&origin) {
            return instance;
        }
        let data = self.checks.members.flows.origins()[origin.0].clone();
        let vars @ [object_size, offset] = ["object", "offset"]
            .map(|what| self.global_ghost(&format!("({what} of {})", data.name)));
        self.initialise_ghosts(vars, [data.structure_size.into(), data.offset.into()], (0, 0));
        let instance = Instance { object_size, offset };
        self.checks.members.stored.instances.insert(origin, instance);
        instance
    }

    fn has_outside_pointers(&mut self, class: ClassId) -> VarId {
        if let Some(&var) = self.checks.members.stored.has_outside_pointers.get(&class) {
            return var;
        }
        let var = self.global_ghost("(has pointers outside their members)");
        self.initialise_ghosts([var], [0], (0, 0));
        self.checks.members.stored.has_outside_pointers.insert(class, var);
        var
    }

    fn global_ghost(&mut self, name: &str) -> VarId {
        let var = self.ghost(name, self.offset_type(), Scope::Global);
        self.vars[var.index()].role = cfa::Role::StoredBounds;
        var
    }

    /// Gives `values` to the global ghost variables `vars` before the program starts. A later call overrides an earlier one.
    fn initialise_ghosts<const N: usize>(
        &mut self,
        vars: [VarId; N],
        values: [i128; N],
        range: Range,
    ) {
        let ops = Vec::from_iter(vars.into_iter().zip(values).map(|(var, value)| Op::Assign {
            var,
            value: self.exprs.constant(self.offset_type(), value),
        }));
        // Initialisers run in the order of their spans, and otherwise in that of this list.
        let span = cfa::Span { file: 0, ..self.span(range) };
        self.inits.push(Init { ops, rank: Rank::Explicit, span });
    }
}
