// SPDX-License-Identifier: Apache-2.0
//! The guards that keep a pointer within the member array from which it is derived.
//!
//! Each [bounded variable](c_bounds) has ghost variables for its bounds, as in SoftBound
//! (Nagarakatte, Zhao, Martin and Zdancewic, 2009, section 3.1). The guards are ordinary conditions on those, so
//! all analyses and both worlds have the same checks. [`stored_bounds`](super::stored_bounds) gives bounds to the
//! pointers that come from elsewhere.

use std::cell::OnceCell;
use std::rc::Rc;

use c_bounds::{Arrays, Derivation, Derivations, Flows, Reach, is_named_array};
use c_sema::DeclarationId;
use cfa::{BinOp, CmpOp, ExprId, Fault, FuncId, IntTy, Op, Operands, Receiver, Role, Scope, VarId};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Use;
use super::stored_bounds::StoredBounds;
use crate::ast::{Expr, ExprRef, Param, Range};
use crate::lower::{Binding, Lower, Val};
use crate::types::Type;

/// Where a pointer lies in its member array. Both numbers are signed and count bytes.
#[derive(Clone, Copy)]
pub(super) struct Position<T> {
    pub(super) offset: T,
    /// The size of the array; 0 if the pointer is bounded by its object alone.
    pub(super) size: T,
}

/// What a guard needs of a [`Position`].
pub(super) struct Bounds {
    /// Non-zero if a member array bounds the pointer. Otherwise the other fields mean nothing.
    is_bounded: ExprId,
    offset: ExprId,
    size: ExprId,
    /// Whether the pointer may be meant to leave the array.
    is_doubtful: bool,
}

/// The ghost variables of a bounded variable.
#[derive(Clone, Copy)]
struct Ghosts {
    /// The position of the value that was last assigned from elsewhere.
    position: Position<VarId>,
    /// That value, if the variable is stepped. A step thus changes no ghost variable.
    assigned: Option<VarId>,
}

/// What the lowering records for the bounds of members.
#[derive(Default)]
pub(in crate::lower) struct MemberBounds {
    pub(super) flows: Rc<Flows>,
    pub(super) stored: StoredBounds,
    /// Whether any pointer but a member itself is bounded by its member.
    is_enabled: bool,
    /// For each conditional expression with a bounded arm, by its condition: the position and the value of that
    /// expression when it was last evaluated.
    choices: FxHashMap<(usize, ExprRef), (Position<VarId>, VarId)>,
    ghosts: FxHashMap<(usize, DeclarationId), Ghosts>,
    /// For each function, the indices of the parameters whose positions follow all its other parameters.
    parameters: FxHashMap<FuncId, Vec<usize>>,
    /// The last value of each member array, of each expression that reads a bounded class and of each argument that
    /// goes to one. With it is a copy, if the rest of the expression may change a variable of that value before it is needed.
    pub(super) starts: FxHashMap<(usize, ExprRef), [ExprId; 2]>,
    /// The variables that hold the room in an array which the library may be meant to leave.
    pub(super) doubtful_rooms: FxHashSet<VarId>,
    pub(super) notes: super::member_pointers::Notes,
}

impl<'a> Lower<'a> {
    /// Finds the bounded variables of the program. There are none with contracts, which could not speak of
    /// the ghost variables. The flows of pointers may be `known` from an earlier lowering.
    pub(in crate::lower) fn find_bounded_variables(&mut self, known: &OnceCell<Rc<Flows>>) {
        if self.checks.has(Fault::OutOfBoundsPointer) {
            let units = Vec::from_iter(
                (0..self.library).map(|file| self.model.unit(file, &self.asts[file])),
            );
            let is_enabled = !self.options.has_frames && self.options.stand_ins.is_empty();
            self.checks.members.is_enabled = is_enabled;
            let (specifications, has_unseen_calls) =
                (&self.libc.specifications, |name: &str| self.has_unseen_calls(name));
            let analyse = || {
                Flows::new(&units, self.symbols, specifications, has_unseen_calls, is_enabled)
                    .into()
            };
            self.checks.members.flows = Rc::clone(known.get_or_init(analyse));
        }
    }

    pub(super) fn derivations(&self) -> Derivations<'_> {
        self.checks.members.flows.derivations(self.file, self.unit())
    }

    fn has_unseen_calls(&self, function: &str) -> bool {
        function == self.options.entry || self.preanalysis.is_function_taken(function)
    }

    pub(super) fn offset_type(&self) -> IntTy {
        IntTy { signed: true, ..self.machine.size_type() }
    }

    pub(super) fn read_variable(&mut self, var: VarId) -> ExprId {
        self.exprs.var(var, self.vars[var.index()].ty)
    }

    fn add_ghosts(&mut self, func: FuncId, id: DeclarationId) -> Ghosts {
        let name =
            format!("{}::{}", self.funcs[func.index()].name, self.unit().declaration(id).name);
        let (scope, ty) = (Scope::Local(func), self.offset_type());
        let [offset, size] =
            ["position", "member"].map(|it| self.ghost(&format!("{name}@{it}"), ty, scope));
        self.vars[size.index()].role = Role::MemberSize;
        let assigned = self.checks.members.flows.is_stepped(self.file, id).then(|| {
            let var = self.ghost(&format!("{name}@assigned"), self.machine.size_type(), scope);
            self.describe(var, &self.unit().declaration(id).ty);
            var
        });
        let ghosts = Ghosts { position: Position { offset, size }, assigned };
        self.checks.members.ghosts.insert((self.file, id), ghosts);
        ghosts
    }

    /// Appends the positions of its bounded `params` to the parameters of `func`.
    pub(in crate::lower) fn add_position_parameters(&mut self, func: FuncId, params: &[Param<'a>]) {
        if self.has_unseen_calls(&self.funcs[func.index()].name) {
            return;
        }
        let mut indices = Vec::new();
        for (index, param) in params.iter().enumerate() {
            if let Some(id) = self.unit().declared_by(&param.declarator)
                && self.checks.members.flows.is_bounded(self.file, id)
            {
                let Position { offset, size } = self.add_ghosts(func, id).position;
                self.funcs[func.index()].params.extend([offset, size]);
                indices.push(index);
            }
        }
        self.checks.members.parameters.insert(func, indices);
    }

    /// The arguments for those parameters in the call at `range` with `values`. `args` are their expressions, if they have any.
    pub(in crate::lower) fn position_arguments(
        &mut self,
        func: FuncId,
        args: &[ExprRef],
        values: &[Val],
        range: Range,
    ) -> Vec<ExprId> {
        let mut passed = Vec::new();
        for index in self.checks.members.parameters.get(&func).cloned().unwrap_or_default() {
            let ty = self.signatures[func.index()].params[index].clone();
            let Position { offset, size } = match (args.get(index), &values[index]) {
                (Some(&arg), &Val::Int(value, _)) => {
                    let derivation = self.derivations().converted(arg, &ty);
                    self.note_member_pointer(
                        (Receiver::Parameter(func), None),
                        (value, derivation),
                        range,
                    );
                    self.received_position(arg, value, &ty)
                }
                _ => self.no_position(),
            };
            passed.extend([offset, size]);
        }
        passed
    }

    /// Initialises the ghost variables of the current function, which spans `range`. A jump may pass a declaration.
    pub(in crate::lower) fn start_bounded_variables(&mut self, range: Range) {
        let (unit, start) = (self.unit(), (range.0, range.0));
        let own = self
            .checks
            .members
            .flows
            .variables(self.file)
            .filter(|&id| (range.0..range.1).contains(&unit.declaration(id).at));
        for id in own.sorted_by_key(|id| id.index()) {
            if !self.checks.members.ghosts.contains_key(&(self.file, id)) {
                let ghosts = self.add_ghosts(self.cx.func, id);
                let class = self.checks.members.flows.class_of_arguments(self.file, id);
                let position = match class.zip(self.bounded_variable(id)) {
                    Some((class, (var, _))) => {
                        let pointer = self.read_variable(var);
                        self.position_of_argument(class, pointer, start)
                    }
                    None => self.no_position(),
                };
                self.set_position(ghosts.position, position, start);
            }
            self.remember_value(id, start);
        }
    }

    pub(super) fn no_position(&mut self) -> Position<ExprId> {
        let zero = self.exprs.constant(self.offset_type(), 0);
        Position { offset: zero, size: zero }
    }

    /// New ghost variables for the position of an intermediate value.
    pub(super) fn position_variables(&mut self) -> Position<VarId> {
        let [offset, size] = [(); 2].map(|()| self.ghost_temporary(&Type::Int(self.offset_type())));
        Position { offset, size }
    }

    pub(super) fn ghost_temporary(&mut self, ty: &Type) -> VarId {
        let var = self.typed_temporary(ty);
        self.vars[var.index()].ghost = true;
        var
    }

    pub(super) fn read_position(&mut self, vars: Position<VarId>) -> Position<ExprId> {
        Position { offset: self.read_variable(vars.offset), size: self.read_variable(vars.size) }
    }

    pub(super) fn set_position(
        &mut self,
        vars: Position<VarId>,
        position: Position<ExprId>,
        range: Range,
    ) {
        for (var, value) in [(vars.offset, position.offset), (vars.size, position.size)] {
            if value != self.read_variable(var) {
                self.emit_unchecked(Op::Assign { var, value }, range);
            }
        }
    }

    /// Sets `vars` to the position of `pointer`, which `compute` yields. Null has no distance from a member, so it
    /// takes a branch of its own.
    pub(super) fn set_position_unless_null(
        &mut self,
        vars: Position<VarId>,
        pointer: ExprId,
        range: Range,
        compute: impl FnOnce(&mut Self) -> Position<ExprId>,
    ) {
        let (present, missing) = (self.fresh(), self.fresh());
        let is_present = self.condition(Val::Int(pointer, Type::Pointer(Type::Void.into())), range);
        self.assume(is_present, present, missing, range);
        self.cur = present;
        let position = compute(self);
        self.set_position(vars, position, range);
        let present_end = std::mem::replace(&mut self.cur, missing);
        let position = self.no_position();
        self.set_position(vars, position, range);
        self.edge(present_end, self.cur, Op::Skip, range);
    }

    /// The variable of the declaration `id` and its ghosts, if it is a bounded variable.
    fn bounded_variable(&self, id: DeclarationId) -> Option<(VarId, Ghosts)> {
        let &ghosts = self.checks.members.ghosts.get(&(self.file, id))?;
        let &Binding::Var(var, _) = self.binding_of(id)? else { return None };
        Some((var, ghosts))
    }

    fn remember_value(&mut self, id: DeclarationId, range: Range) {
        if let Some((var, Ghosts { assigned: Some(assigned), .. })) = self.bounded_variable(id) {
            let value = self.read_variable(var);
            self.emit_unchecked(Op::Assign { var: assigned, value }, range);
        }
    }

    /// Assigns `value`, which the expression `source` has yielded, to the variable `var` of the declaration `id`.
    pub(in crate::lower) fn store_with_bounds(
        &mut self,
        (id, var): (DeclarationId, VarId),
        source: ExprRef,
        value: ExprId,
        range: Range,
    ) {
        let (unit, ty) = (self.unit(), &self.unit().declaration(id).ty);
        let Some((_, ghosts)) = self.bounded_variable(id) else {
            self.note_pointer_for_class(Receiver::Variable(var), (value, source), range);
            return self.store(var, value, range);
        };
        let derivation = self.derivations().converted(source, ty);
        self.note_member_pointer((Receiver::Variable(var), None), (value, derivation), range);
        if matches!(derivation, Some(Derivation::Held(at)) if unit.resolve(at) == Some(id)) {
            return self.store(var, value, range);
        }
        self.set_received_position(ghosts.position, source, value, ty);
        self.store(var, value, range);
        self.remember_value(id, range);
    }

    /// Prepares the lowering of a conditional expression, if one of its `arms` may be bounded.
    pub(in crate::lower) fn start_choice(&mut self, condition: ExprRef, arms: [ExprRef; 2]) {
        let (unit, key) = (self.unit(), (self.file, condition));
        if self.checks.members.is_enabled
            && self.file < self.library
            && arms.iter().all(|&arm| {
                unit.type_of(arm).is_pointer_like() || unit.is_null_pointer(arm) == Some(true)
            })
            && self.arrays(Derivation::Choice { condition, arms }).is_some()
            && unit.constant_value(condition).is_none()
        {
            let position = self.position_variables();
            let value = self.ghost_temporary(&Type::Pointer(Type::Void.into()));
            self.checks.members.choices.insert(key, (position, value));
        }
    }

    /// Notes that the conditional expression with this `condition` has the `value` of its `arm`.
    pub(in crate::lower) fn note_arm(&mut self, condition: ExprRef, arm: ExprRef, value: &Val) {
        let Some(&(vars, var)) = self.checks.members.choices.get(&(self.file, condition)) else {
            return;
        };
        let range = self.expr_range(arm);
        let value = if let Val::Int(pointer, ref ty @ Type::Pointer(_)) = *value {
            self.set_received_position(vars, arm, pointer, ty);
            pointer
        } else {
            let position = self.no_position();
            self.set_position(vars, position, range);
            self.exprs.constant(self.machine.size_type(), 0)
        };
        self.emit_unchecked(Op::Assign { var, value }, range);
    }

    /// Notes that the expression `member` has been evaluated to an array at `address`.
    pub(in crate::lower) fn note_start_of_member(&mut self, member: ExprRef, address: ExprId) {
        if self.checks.members.flows.is_displaced(self.file, member) {
            self.note_start(member, address);
        } else if self.unevaluated_at.is_none() {
            self.checks.members.starts.insert((self.file, member), [address; 2]);
        }
        self.note_instance(member, address);
    }

    /// Notes the `value` of the expression `at`, in case it comes from a bounded class or goes to one.
    pub(in crate::lower) fn note_bounded_value(&mut self, at: ExprRef, value: &Val) {
        if !self.checks.members.flows.has_classes() {
            return;
        }
        match *self.ast().expr(at) {
            Expr::Assign(None, left, _) => self.note_held_pointer(left, value),
            Expr::Cast(_, operand) => self.note_exposure(at, operand, value),
            Expr::Call(_, ref args) => {
                self.forget_arguments(args);
                self.note_held_pointer(at, value);
            }
            _ => self.note_held_pointer(at, value),
        }
        self.note_stored_pointer(at, value);
    }

    /// Notes that the lvalue or call `at` has this `value`, if it belongs to a bounded class.
    pub(super) fn note_held_pointer(&mut self, at: ExprRef, value: &Val) {
        if let &Val::Int(pointer, Type::Pointer(_)) = value
            && self.checks.members.flows.class_of(self.file, at).is_some()
            && self.is_evaluated()
        {
            self.note_start(at, pointer);
        }
    }

    /// Notes the `pointer` from which the expressions around `at` compute other pointers.
    pub(super) fn note_start(&mut self, at: ExprRef, pointer: ExprId) {
        // The rest of the expression may change a variable of the pointer.
        let is_temporary = |var: VarId| self.vars[var.index()].temporary;
        let mut copy = pointer;
        if !self.exprs.vars(pointer).into_iter().all(is_temporary) {
            copy = self.saved_as(pointer, &Type::Pointer(Type::Void.into()), self.expr_range(at));
        }
        self.checks.members.starts.insert((self.file, at), [pointer, copy]);
    }

    /// The arrays that may bound a pointer with this `derivation`.
    fn arrays(&self, derivation: Derivation) -> Option<Arrays> {
        self.checks.members.flows.arrays((self.file, self.unit()), derivation)
    }

    /// Sets `vars` to the [position that a variable receives](Self::received_position).
    fn set_received_position(
        &mut self,
        vars: Position<VarId>,
        source: ExprRef,
        value: ExprId,
        ty: &Type,
    ) {
        let range = self.expr_range(source);
        if self.is_bounded_search(source) {
            self.set_position_unless_null(vars, value, range, |lower| {
                lower.position_of_non_null(source, value, ty)
            });
        } else {
            let position = self.position_of_non_null(source, value, ty);
            self.set_position(vars, position, range);
        }
    }

    /// The position that a holder of type `ty` receives with `value`, the result of the expression `source`.
    pub(super) fn received_position(
        &mut self,
        source: ExprRef,
        value: ExprId,
        ty: &Type,
    ) -> Position<ExprId> {
        if !self.is_bounded_search(source) {
            return self.position_of_non_null(source, value, ty);
        }
        let vars = self.position_variables();
        self.set_received_position(vars, source, value, ty);
        self.read_position(vars)
    }

    /// Whether `at` is a search in a string that a member array may bound. Its result may be null.
    fn is_bounded_search(&self, at: ExprRef) -> bool {
        self.derivations().returned_argument(at).is_some()
            && self.derivations().of(at).and_then(|it| self.arrays(it)).is_some()
    }

    fn position_of_non_null(
        &mut self,
        source: ExprRef,
        value: ExprId,
        ty: &Type,
    ) -> Position<ExprId> {
        let none = self.no_position();
        let derivation = self.derivations().converted(source, ty);
        let Some(Position { mut offset, size }) = (match derivation {
            Some(Derivation::Member(member, size)) => self.position_in(member, size, source, value),
            Some(other) => self.position_from(other, value),
            None => None,
        }) else {
            return none;
        };
        let is_member = matches!(derivation, Some(Derivation::Member(..)));
        if !is_member && self.exprs.converted_var(offset).is_none() {
            offset = self.exprs.ite(size, offset, none.offset);
        }
        Position { offset, size }
    }

    /// The position of `value`, the result of the expression `source`, in the array `member` of `size` bytes.
    /// In a concrete execution, a doubtful array bounds nothing.
    fn position_in(
        &mut self,
        member: ExprRef,
        size: u64,
        source: ExprRef,
        value: ExprId,
    ) -> Option<Position<ExprId>> {
        if self.execution.is_some()
            && self.derivations().reach_of_pointers(member) == Reach::Doubtful
        {
            return None;
        }
        let size = self.exprs.constant(self.offset_type(), size.into());
        if member == source {
            return Some(Position { size, ..self.no_position() });
        }
        Some(Position { offset: self.offset_in_member(member, value)?, size })
    }

    /// The distance in bytes from the array `member`, which has just been evaluated, to a `pointer` that is derived from it.
    pub(super) fn offset_in_member(&mut self, member: ExprRef, pointer: ExprId) -> Option<ExprId> {
        let &start = self.checks.members.starts.get(&(self.file, member))?;
        let at_start = self.no_position();
        Some(self.moved(at_start, start, pointer).offset)
    }

    /// The position of `address`, which has this `derivation`; `None` unless that is a bounded holder or a choice.
    pub(super) fn position_from(
        &mut self,
        derivation: Derivation,
        address: ExprId,
    ) -> Option<Position<ExprId>> {
        let (base, vars) = match derivation {
            Derivation::Held(at)
                if let Some(class) = self.checks.members.flows.class_of(self.file, at) =>
            {
                let &[start, copy] = self.checks.members.starts.get(&(self.file, at))?;
                let position = self.stored_position(class, copy, self.expr_range(at));
                return Some(self.moved(position, [start, copy], address));
            }
            Derivation::Held(at) => {
                let id = self.unit().resolve(at)?;
                let (var, Ghosts { position, assigned }) = self.bounded_variable(id)?;
                (assigned.unwrap_or(var), position)
            }
            Derivation::Choice { condition, .. } => {
                let &(position, value) =
                    self.checks.members.choices.get(&(self.file, condition))?;
                (value, position)
            }
            Derivation::Member(..) => return None,
        };
        let (base, position) = (self.read_variable(base), self.read_position(vars));
        Some(self.moved(position, [base; 2], address))
    }

    /// The position of `address`, which is computed from a pointer at `position`. That pointer is given by its
    /// expression and by a copy of its value.
    fn moved(
        &mut self,
        position: Position<ExprId>,
        [start, copy]: [ExprId; 2],
        address: ExprId,
    ) -> Position<ExprId> {
        let distance = self.exprs.evident_distance(address, start);
        let distance = distance.unwrap_or_else(|| self.exprs.distance(address, copy));
        Position { offset: self.exprs.binary(BinOp::Add, position.offset, distance), ..position }
    }

    /// The derivation of `pointer`, if its guards hold it to each member array that may bound it.
    pub(super) fn certain_derivation(&self, pointer: ExprRef) -> Option<Derivation> {
        let derivation = self.derivations().of(pointer).filter(|_| self.checks.members.is_enabled);
        derivation.filter(|&it| self.arrays(it).is_some_and(|arrays| !arrays.is_doubtful))
    }

    /// The bounds of `address`, if the expression `pointer` that leads to it may be derived from a member array.
    fn bounds_through(&mut self, pointer: ExprRef, address: ExprId) -> Option<Bounds> {
        if !self.checks.members.is_enabled || !self.is_checked(Fault::OutOfBoundsPointer) {
            return None;
        }
        let derivation = self.derivations().of(pointer)?;
        let arrays = self.arrays(derivation)?;
        let position = match derivation {
            Derivation::Member(..) if is_named_array(self.unit(), pointer) => return None,
            Derivation::Member(member, size) => self.position_in(member, size, pointer, address)?,
            _ => self.position_from(derivation, address)?,
        };
        Some(self.bounds_at(position, arrays))
    }

    /// The bounds of a pointer at `position`, whose member array is one of `arrays`.
    pub(super) fn bounds_at(&mut self, position: Position<ExprId>, arrays: Arrays) -> Bounds {
        let (sizes, is_doubtful) = (arrays.sizes, arrays.is_doubtful && self.execution.is_none());
        let Position { offset, size: is_bounded } = position;
        // An interval of sizes that includes 0 includes the sizes below the least one too.
        let mut size = self.exprs.constant(self.offset_type(), (*sizes.start()).into());
        if sizes.start() != sizes.end() {
            let is_less = self.exprs.cmp(CmpOp::Lt, is_bounded, size);
            size = self.exprs.ite(is_less, size, is_bounded);
        }
        Bounds { is_bounded, offset, size, is_doubtful }
    }

    /// Guards the lvalue at `range`, which reaches an `element` at `address` through the expression `pointer`.
    pub(in crate::lower) fn check_member_bounds(
        &mut self,
        pointer: ExprRef,
        address: ExprId,
        element: &Type,
        range: Range,
    ) {
        let usage = self.checks.uses.get(&self.span(range)).copied().unwrap_or(Use::Read);
        if usage != Use::Address && !matches!(element, Type::Array(..)) {
            self.check_element_of_member(pointer, address, element, usage, range);
        }
    }

    /// Notes that the subscript `row` has been evaluated to an array of type `ty` at `address`, through the expression
    /// `table`. A row with bounds of its own loses those of the table, so it must lie within them.
    pub(in crate::lower) fn note_row(
        &mut self,
        row: ExprRef,
        table: ExprRef,
        address: ExprId,
        ty: &Type,
    ) {
        if self.derivations().reach_of_pointers(row) != Reach::Beyond {
            self.note_start_of_member(row, address);
            self.check_element_of_member(
                table,
                address,
                ty,
                Use::AddressOfMember,
                self.expr_range(row),
            );
        }
    }

    /// Guards the selection of a member of type `ty` at `range` from the `structure` at `address`, to which the
    /// expression `pointer` leads.
    pub(in crate::lower) fn check_structure_in_member(
        &mut self,
        pointer: ExprRef,
        (address, structure): (ExprId, &Type),
        ty: &Type,
        range: Range,
    ) {
        let usage = match self.checks.uses.get(&self.span(range)) {
            Some(Use::Address) => Use::AddressOfMember,
            Some(&usage) => usage,
            // An array that is not subscripted is converted to its address.
            None if matches!(ty, Type::Array(..)) => Use::AddressOfMember,
            None => Use::Read,
        };
        self.check_element_of_member(pointer, address, structure, usage, range);
    }

    fn check_element_of_member(
        &mut self,
        pointer: ExprRef,
        address: ExprId,
        element: &Type,
        usage: Use,
        range: Range,
    ) {
        if *element == Type::Void {
            return;
        }
        let Some(Bounds { is_bounded, offset, size, is_doubtful }) =
            self.bounds_through(pointer, address)
        else {
            return;
        };
        let Some(bytes) = self.size_of(element).filter(|&it| self.exprs.as_truth(it) == Some(true))
        else {
            return;
        };
        let bytes = self.exprs.cast(bytes, self.offset_type());
        let exprs = &mut self.exprs;
        let last = exprs.binary(BinOp::Sub, size, bytes);
        let (is_before, is_beyond) =
            (exprs.outside(offset, 0, i128::MAX), exprs.cmp(CmpOp::Lt, last, offset));
        let is_outside = exprs.or(is_before, is_beyond);
        let cond = exprs.and(is_bounded, is_outside);
        let [index, length] = [offset, size].map(|it| exprs.binary(BinOp::Div, it, bytes));
        if usage == Use::AddressOfMember {
            self.doubt_element(cond, Operands::Index { index, length }, range);
        } else {
            let cond = if is_doubtful { self.unless_meant(cond, range) } else { cond };
            self.guard(usage.fault(), cond, Operands::Index { index, length }, range);
            if usage == Use::Write
                && self.is_checked(usage.fault())
                && let Some(derivation) = self.certain_derivation(pointer)
            {
                self.checks
                    .members
                    .notes
                    .guarded_writes
                    .insert((self.file, range.0), (address, derivation));
            }
        }
    }

    /// The number of bytes from `pointer`, the value of `arg`, to the end of its member array; the greatest size if
    /// it has none. `None` unless `arg` is derived from a bounded holder or from a choice.
    pub(in crate::lower) fn room_of_held_pointer(
        &mut self,
        arg: ExprRef,
        pointer: ExprId,
        range: Range,
    ) -> Option<ExprId> {
        let bounds = self.bounds_through(arg, pointer)?;
        Some(self.room_within(bounds, range))
    }

    /// The number of bytes from a pointer with these `bounds` to their end; the greatest size if they do not apply.
    pub(super) fn room_within(&mut self, bounds: Bounds, range: Range) -> ExprId {
        let Bounds { is_bounded, offset, size, is_doubtful } = bounds;
        let (word, exprs) = (self.machine.size_type(), &mut self.exprs);
        let [offset, size] = [offset, size].map(|it| exprs.cast(it, word));
        let [none, unlimited] = [0, word.max()].map(|it| exprs.constant(word, it));
        let (is_inside, rest) =
            (exprs.cmp(CmpOp::Le, offset, size), exprs.binary(BinOp::Sub, size, offset));
        let room = exprs.ite(is_inside, rest, none);
        let room = exprs.ite(is_bounded, room, unlimited);
        self.saved_room(room, is_doubtful, range)
    }

    /// Saves the `room` that is left in an array. If it `is_doubtful`, an excess only leaves a check open.
    pub(super) fn saved_room(&mut self, room: ExprId, is_doubtful: bool, range: Range) -> ExprId {
        let room = self.saved(room, range);
        if is_doubtful {
            self.checks.members.doubtful_rooms.extend(self.exprs.vars(room));
        }
        room
    }

    /// The condition under which the library's access fails, if it `exceeds` the `room` in its array.
    pub(super) fn excess_of_room(&mut self, exceeds: ExprId, room: ExprId, range: Range) -> ExprId {
        let is_doubtful =
            self.exprs.vars(room).iter().any(|it| self.checks.members.doubtful_rooms.contains(it));
        if is_doubtful { self.unless_meant(exceeds, range) } else { exceeds }
    }
}
