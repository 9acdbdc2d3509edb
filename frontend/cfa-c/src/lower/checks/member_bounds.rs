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
    variables: BoundedVariables,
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
        let position = self.received_position(source, value, ty);
        self.set_position(ghosts, position, range);
        self.store(var, value, range);
        self.remember_value(id, range);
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

    /// The position that a variable of type `ty` receives with `value`, the result of the expression `source`.
    fn received_position(&mut self, source: ExprRef, value: ExprId, ty: &Type) -> Position<ExprId> {
        let none = self.no_position();
        match self.unit().converted_derivation(source, ty) {
            Some(Derivation::Member(member, size)) => {
                let offset = match self.checks.members.starts.get(&(self.file, member)) {
                    _ if member == source => none.offset,
                    Some(&[start, copy]) => self
                        .exprs
                        .evident_distance(value, start)
                        .unwrap_or_else(|| self.exprs.distance(value, copy)),
                    None => return none,
                };
                Position { offset, size: self.exprs.constant(self.offset_type(), size.into()) }
            }
            Some(Derivation::Variable(id))
                if let Some(Position { offset, size }) = self.position_from(id, value) =>
            {
                let is_copied = self.exprs.converted_var(offset).is_some();
                Position {
                    offset: if is_copied {
                        offset
                    } else {
                        self.exprs.ite(size, offset, none.offset)
                    },
                    size,
                }
            }
            Some(Derivation::Variable(_)) | None => none,
        }
    }

    /// The position of `address`, which is derived from the variable `id`; `None` if that is not bounded.
    fn position_from(&mut self, id: DeclarationId, address: ExprId) -> Option<Position<ExprId>> {
        let (var, Ghosts { position, assigned }) = self.bounded_variable(id)?;
        let [base, offset, size] = [assigned.unwrap_or(var), position.offset, position.size]
            .map(|it| self.read_variable(it));
        let distance = self
            .exprs
            .evident_distance(address, base)
            .unwrap_or_else(|| self.exprs.distance(address, base));
        Some(Position { offset: self.exprs.binary(BinOp::Add, offset, distance), size })
    }

    /// The position of `address`, if the expression `pointer` that leads to it is derived from a bounded variable.
    fn position_through(&mut self, pointer: ExprRef, address: ExprId) -> Option<Position<ExprId>> {
        if self.checks.members.ghosts.is_empty() || !self.is_checked(Fault::OutOfBoundsPointer) {
            return None;
        }
        let Derivation::Variable(id) = self.unit().derivation(pointer)? else { return None };
        self.position_from(id, address)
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
    /// it has none. `None` unless `arg` is derived from a bounded variable.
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
