// SPDX-License-Identifier: Apache-2.0
//! The guards that keep a pointer within the member array from which it is derived.
//!
//! Each [bounded variable](c_sema::member_bounds) has ghost variables for its bounds, as in SoftBound
//! (Nagarakatte, Zhao, Martin and Zdancewic, 2009, section 3.1). The guards are ordinary conditions on those, so
//! all analyses and both worlds have the same checks.

use c_sema::member_bounds::{BoundedVariables, Derivation};
use c_sema::model::DeclarationId;
use cfa::{BinOp, CmpOp, ExprId, Fault, FuncId, IntTy, Op, Operands, Role, Scope, VarId};
use itertools::Itertools;
use rustc_hash::FxHashMap;

use super::Use;
use crate::ast::{ExprRef, Param, Range};
use crate::lower::{Binding, Lower, Val};
use crate::types::Type;

/// Where a pointer lies in its member array. Both numbers are signed and count bytes.
#[derive(Clone, Copy)]
struct Position<T> {
    offset: T,
    /// The size of the array; 0 if the pointer is bounded by its object alone.
    size: T,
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
    /// Whether any pointer but a member itself is bounded by its member.
    is_enabled: bool,
    variables: BoundedVariables,
    /// For each conditional expression with a bounded arm, by its condition: the position and the value of that
    /// expression when it was last evaluated.
    choices: FxHashMap<(usize, ExprRef), Ghosts>,
    ghosts: FxHashMap<(usize, DeclarationId), Ghosts>,
    /// For each function, the indices of the parameters whose positions follow all its other parameters.
    parameters: FxHashMap<FuncId, Vec<usize>>,
    /// The address of each displaced member array when it was last evaluated, and a copy of that value.
    starts: FxHashMap<(usize, ExprRef), [ExprId; 2]>,
}

impl<'a> Lower<'a> {
    /// Finds the bounded variables of the program. There are none with contracts, which could not speak of
    /// the ghost variables.
    pub(in crate::lower) fn find_bounded_variables(&mut self) {
        if self.checks.has(Fault::OutOfBoundsPointer)
            && !self.options.has_frames
            && self.options.stand_ins.is_empty()
        {
            let units = Vec::from_iter(
                (0..self.library).map(|file| self.model.unit(file, &self.asts[file])),
            );
            self.checks.members.is_enabled = true;
            self.checks.members.variables =
                BoundedVariables::new(&units, self.symbols, |name| self.has_unseen_calls(name));
        }
    }

    fn has_unseen_calls(&self, function: &str) -> bool {
        function == self.options.entry || self.preanalysis.is_function_taken(function)
    }

    fn offset_type(&self) -> IntTy {
        IntTy { signed: true, ..self.machine.size_type() }
    }

    fn read_variable(&mut self, var: VarId) -> ExprId {
        self.exprs.var(var, self.vars[var.index()].ty)
    }

    fn add_ghosts(&mut self, func: FuncId, id: DeclarationId) -> Ghosts {
        let name =
            format!("{}::{}", self.funcs[func.index()].name, self.unit().declaration(id).name);
        let (scope, ty) = (Scope::Local(func), self.offset_type());
        let [offset, size] =
            ["position", "member"].map(|it| self.ghost(&format!("{name}@{it}"), ty, scope));
        self.vars[size.index()].role = Role::MemberSize;
        let assigned = self.checks.members.variables.is_stepped(self.file, id).then(|| {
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
                && self.checks.members.variables.contains(self.file, id)
            {
                let Position { offset, size } = self.add_ghosts(func, id).position;
                self.funcs[func.index()].params.extend([offset, size]);
                indices.push(index);
            }
        }
        self.checks.members.parameters.insert(func, indices);
    }

    /// The arguments for those parameters in a call with `values`. `args` are their expressions, if they have any.
    pub(in crate::lower) fn position_arguments(
        &mut self,
        func: FuncId,
        args: &[ExprRef],
        values: &[Val],
    ) -> Vec<ExprId> {
        let mut passed = Vec::new();
        for index in self.checks.members.parameters.get(&func).cloned().unwrap_or_default() {
            let ty = self.signatures[func.index()].params[index].clone();
            let Position { offset, size } = match (args.get(index), &values[index]) {
                (Some(&arg), &Val::Int(value, _)) => self.received_position(arg, value, &ty),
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
            .variables
            .of_unit(self.file)
            .filter(|&id| (range.0..range.1).contains(&unit.declaration(id).at));
        for id in own.sorted_by_key(|id| id.index()) {
            if !self.checks.members.ghosts.contains_key(&(self.file, id)) {
                let (ghosts, position) = (self.add_ghosts(self.cx.func, id), self.no_position());
                self.set_position(ghosts, position, start);
            }
            self.remember_value(id, start);
        }
    }

    fn no_position(&mut self) -> Position<ExprId> {
        let zero = self.exprs.constant(self.offset_type(), 0);
        Position { offset: zero, size: zero }
    }

    fn set_position(&mut self, ghosts: Ghosts, position: Position<ExprId>, range: Range) {
        self.emit_unchecked(
            Op::Assign { var: ghosts.position.offset, value: position.offset },
            range,
        );
        self.emit_unchecked(Op::Assign { var: ghosts.position.size, value: position.size }, range);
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
        let ty = &self.unit().declaration(id).ty;
        let is_step =
            || self.unit().converted_derivation(source, ty) == Some(Derivation::Variable(id));
        let Some((_, ghosts)) = self.bounded_variable(id).filter(|_| !is_step()) else {
            return self.store(var, value, range);
        };
        if self.unit().searched_pointer(source).is_some() {
            self.set_found_position(ghosts, source, value, ty, range);
        } else {
            let position = self.received_position(source, value, ty);
            self.set_position(ghosts, position, range);
        }
        self.store(var, value, range);
        self.remember_value(id, range);
    }

    /// Sets the `ghosts` of a variable of type `ty` to the position of `value`, the result of the search `source`.
    /// Null has no distance from the member, so it takes a branch of its own.
    fn set_found_position(
        &mut self,
        ghosts: Ghosts,
        source: ExprRef,
        value: ExprId,
        ty: &Type,
        range: Range,
    ) {
        let (found, missing) = (self.fresh(), self.fresh());
        let is_found = self.condition(Val::Int(value, ty.clone()), range);
        self.assume(is_found, found, missing, range);
        self.cur = found;
        let position = self.position_of_non_null(source, value, ty);
        self.set_position(ghosts, position, range);
        let found_end = std::mem::replace(&mut self.cur, missing);
        let position = self.no_position();
        self.set_position(ghosts, position, range);
        self.edge(found_end, self.cur, Op::Skip, range);
    }

    /// Prepares the lowering of a conditional expression, if one of its `arms` may be bounded.
    pub(in crate::lower) fn start_choice(&mut self, condition: ExprRef, arms: [ExprRef; 2]) {
        let (unit, key) = (self.unit(), (self.file, condition));
        let is_bounded = |arm| match unit.derivation(arm) {
            Some(Derivation::Member(..) | Derivation::Choice { .. }) => true,
            Some(Derivation::Variable(id)) => self.bounded_variable(id).is_some(),
            None => false,
        };
        if self.checks.members.is_enabled
            && self.file < self.library
            && arms.iter().all(|&arm| {
                unit.type_of(arm).is_pointer_like() || unit.is_null_pointer(arm) == Some(true)
            })
            && arms.into_iter().any(is_bounded)
            && unit.constant_value(condition).is_none()
        {
            let [offset, size] = [(); 2].map(|()| self.temporary(self.offset_type()));
            let assigned = self.typed_temporary(&Type::Pointer(Type::Void.into()));
            for var in [offset, size, assigned] {
                self.vars[var.index()].ghost = true;
            }
            let ghosts = Ghosts { position: Position { offset, size }, assigned: Some(assigned) };
            self.checks.members.choices.insert(key, ghosts);
        }
    }

    /// Notes that the conditional expression with this `condition` has the `value` of its `arm`.
    pub(in crate::lower) fn note_arm(&mut self, condition: ExprRef, arm: ExprRef, value: &Val) {
        let Some(&ghosts) = self.checks.members.choices.get(&(self.file, condition)) else {
            return;
        };
        let (range, null) =
            (self.expr_range(arm), self.exprs.constant(self.machine.size_type(), 0));
        let (value, position) = match *value {
            Val::Int(value, ref ty @ Type::Pointer(_)) => {
                (value, self.received_position(arm, value, ty))
            }
            _ => (null, self.no_position()),
        };
        self.set_position(ghosts, position, range);
        if let Some(var) = ghosts.assigned {
            self.emit_unchecked(Op::Assign { var, value }, range);
        }
    }

    /// Notes that the expression `member` has been evaluated to an array at `address`.
    pub(in crate::lower) fn note_start_of_member(&mut self, member: ExprRef, address: ExprId) {
        if self.checks.members.variables.is_displaced(self.file, member) {
            // The rest of the expression may change a variable of the address.
            let mut copy = address;
            if !self.exprs.is_constant(address) {
                copy = self.saved_as(
                    address,
                    &Type::Pointer(Type::Void.into()),
                    self.expr_range(member),
                );
            }
            self.checks.members.starts.insert((self.file, member), [address, copy]);
        }
    }

    /// The position that a variable of type `ty` receives with `value`, the result of the expression `source`. The
    /// result of a search has none, since it may be null.
    fn received_position(&mut self, source: ExprRef, value: ExprId, ty: &Type) -> Position<ExprId> {
        if self.unit().searched_pointer(source).is_some() {
            return self.no_position();
        }
        self.position_of_non_null(source, value, ty)
    }

    fn position_of_non_null(
        &mut self,
        source: ExprRef,
        value: ExprId,
        ty: &Type,
    ) -> Position<ExprId> {
        let none = self.no_position();
        let derivation = self.unit().converted_derivation(source, ty);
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
    fn position_in(
        &mut self,
        member: ExprRef,
        size: u64,
        source: ExprRef,
        value: ExprId,
    ) -> Option<Position<ExprId>> {
        let offset = if member == source {
            self.no_position().offset
        } else {
            let &[start, copy] = self.checks.members.starts.get(&(self.file, member))?;
            let distance = self.exprs.evident_distance(value, start);
            distance.unwrap_or_else(|| self.exprs.distance(value, copy))
        };
        Some(Position { offset, size: self.exprs.constant(self.offset_type(), size.into()) })
    }

    /// The position of `address`, which has this `derivation`; `None` unless that has ghost variables.
    fn position_from(
        &mut self,
        derivation: Derivation,
        address: ExprId,
    ) -> Option<Position<ExprId>> {
        let (base, position) = match derivation {
            Derivation::Variable(id) => {
                let (var, Ghosts { position, assigned }) = self.bounded_variable(id)?;
                (assigned.unwrap_or(var), position)
            }
            Derivation::Choice { condition, .. } => {
                let ghosts = self.checks.members.choices.get(&(self.file, condition))?;
                (ghosts.assigned?, ghosts.position)
            }
            Derivation::Member(..) => return None,
        };
        let [base, offset, size] =
            [base, position.offset, position.size].map(|it| self.read_variable(it));
        let distance = self
            .exprs
            .evident_distance(address, base)
            .unwrap_or_else(|| self.exprs.distance(address, base));
        Some(Position { offset: self.exprs.binary(BinOp::Add, offset, distance), size })
    }

    /// The position of `address`, if the expression `pointer` that leads to it is derived from a bounded variable
    /// or from a choice.
    fn position_through(&mut self, pointer: ExprRef, address: ExprId) -> Option<Position<ExprId>> {
        let MemberBounds { ghosts, choices, .. } = &self.checks.members;
        if ghosts.is_empty() && choices.is_empty() || !self.is_checked(Fault::OutOfBoundsPointer) {
            return None;
        }
        self.position_from(self.unit().derivation(pointer)?, address)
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
        if usage == Use::Address || matches!(element, Type::Array(..) | Type::Void) {
            return;
        }
        let Some(Position { offset, size }) = self.position_through(pointer, address) else {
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
        let cond = exprs.and(size, is_outside);
        let [index, length] = [offset, size].map(|it| exprs.binary(BinOp::Div, it, bytes));
        self.guard(usage.fault(), cond, Operands::Index { index, length }, range);
    }

    /// The number of bytes from `pointer`, the value of `arg`, to the end of its member array; the greatest size if
    /// it has none. `None` unless `arg` is derived from a bounded variable or from a choice.
    pub(in crate::lower) fn room_of_bounded_variable(
        &mut self,
        arg: ExprRef,
        pointer: ExprId,
        range: Range,
    ) -> Option<ExprId> {
        let Position { offset, size } = self.position_through(arg, pointer)?;
        let (word, exprs) = (self.machine.size_type(), &mut self.exprs);
        let [offset, size] = [offset, size].map(|it| exprs.cast(it, word));
        let [none, unlimited] = [0, word.max()].map(|it| exprs.constant(word, it));
        let (is_inside, rest) =
            (exprs.cmp(CmpOp::Le, offset, size), exprs.binary(BinOp::Sub, size, offset));
        let room = exprs.ite(is_inside, rest, none);
        let room = exprs.ite(size, room, unlimited);
        Some(self.saved(room, range))
    }
}
