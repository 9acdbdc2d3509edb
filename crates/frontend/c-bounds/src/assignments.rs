// SPDX-License-Identifier: Apache-2.0
//! The operations that move pointers between holders: assignments, initialisers, arguments and results.

use c_sema::initialisers::{self, Step};
use c_sema::types::{FunctionType, Type};
use c_sema::{DeclarationKind, UnitModel};
use c_syntax::ast::{Binary, Expr, ExprRef, Item, Storage, Unary};
use rustc_hash::FxHashSet;

use crate::derivation::{is_data_pointer, is_distance_to_header, pointer_operand};
use crate::holders::{
    Callee, Holder, Program, Site, Variable, has_pointers, may_lead_to_pointers, member_at,
    untyped_pointer,
};
use crate::library::{IndirectAccess, LibraryCall, Source, Transfer};
use crate::references::returned_values;
use crate::signatures::{Signature, called_type};

/// A holder gets the value of an expression.
pub(crate) struct Assignment<'a> {
    pub(crate) target: Holder<'a>,
    /// The unit of `value`.
    pub(crate) file: usize,
    pub(crate) value: ExprRef,
    /// The type to which the value is converted.
    pub(crate) ty: Type,
    /// Whether the assignment is a part of the initialiser of a static object.
    pub(crate) is_static: bool,
}

/// A holder gets a sum of its own value, as in `p++`.
pub(crate) struct Increment<'a> {
    pub(crate) target: Holder<'a>,
    /// The unit of `lvalue`.
    pub(crate) file: usize,
    pub(crate) lvalue: ExprRef,
    /// Whether the pointer steps back to the start of its structure, and so leaves its member on purpose.
    pub(crate) leaves_member: bool,
}

/// What a program does with pointers.
#[derive(Default)]
pub(crate) struct Assignments<'a> {
    pub(crate) assignments: Vec<Assignment<'a>>,
    pub(crate) increments: Vec<Increment<'a>>,
    pub(crate) transfers: Vec<Transfer<'a>>,
    /// The members that an argument of the library names with an offset or a cast, each with the index of its unit.
    pub(crate) displaced_in_arguments: Vec<(usize, ExprRef)>,
    /// The pointers through which the program or the library may access memory, each with the index of its unit.
    pub(crate) accessed: Vec<(usize, ExprRef)>,
    pub(crate) indirect_accesses: Vec<IndirectAccess<'a>>,
    /// The pairs of holders that may be the same memory.
    pub(crate) aliases: Vec<[Holder<'a>; 2]>,
    /// The parameters of the functions that are called through pointers, each with the holder of its arguments.
    pub(crate) indirect_parameters: Vec<(Variable, Holder<'a>)>,
    /// The holders that may get a pointer without an assignment of one: from the library, or as an integer or bytes.
    pub(crate) with_unseen_stores: Vec<Holder<'a>>,
    /// The automatic variables that may change without an assignment that names them, or that leave their members.
    irregular: FxHashSet<Variable>,
}

impl<'a> Assignments<'a> {
    pub(crate) fn of(program: &Program<'_, 'a>) -> Self {
        let mut found = Self::default();
        for (file, &unit) in program.units.iter().enumerate() {
            for (id, declaration) in unit.declarations() {
                // A declaration need not agree with the definition on what the parameters point to.
                if let Type::Function(declared) = &declaration.ty
                    && declaration.kind == DeclarationKind::Function
                    && let Some(defined) = program.type_of_taken_function(file, declaration.name)
                {
                    found.unite_functions(program, declared, defined);
                }
                if let Some(initialiser) = declaration.initialiser {
                    let is_static =
                        declaration.has_linkage() || declaration.storage == Storage::Static;
                    let object = (program.declared((file, id)), &declaration.ty);
                    found.add_initialiser(program, file, object, initialiser, is_static);
                }
            }
            for index in 0..unit.ast().exprs.len() {
                found.add_expression(program, file, ExprRef(index as u32));
            }
            found.add_functions(program, file);
        }
        if let Some(&unit) = program.units.first() {
            found.add_unions(program, unit);
        }
        found
    }

    /// The variable that `holder` is, if it is automatic and changes only by assignments that name it.
    pub(crate) fn plain_variable(
        &self,
        program: &Program<'_, 'a>,
        holder: Holder<'a>,
    ) -> Option<Variable> {
        let Holder { site: Site::Variable(variable @ (file, id)), dereferences: 0 } = holder else {
            return None;
        };
        let declaration = program.units[file].declaration(id);
        let is_plain =
            matches!(declaration.kind, DeclarationKind::Object | DeclarationKind::Parameter)
                && matches!(declaration.ty, Type::Pointer(_))
                && declaration.storage != Storage::Static
                && !declaration.spelling.qualifiers().volatile
                && !self.irregular.contains(&variable);
        is_plain.then_some(variable)
    }

    fn add(&mut self, program: &Program<'_, 'a>, assignment: Assignment<'a>) {
        if matches!(assignment.ty, Type::Pointer(_)) {
            self.add_conversion(program, assignment.file, assignment.value, &assignment.ty);
        }
        if !is_data_pointer(&assignment.ty) {
            return;
        }
        if may_lead_to_pointers(&assignment.ty)
            && let Some(target) = program.target(assignment.file, assignment.value)
        {
            self.aliases.push([assignment.target.pointee(), target]);
        }
        self.assignments.push(assignment);
    }

    /// Adds the conversion of `value` to the type `to`, if either is a pointer to a function, as in `(void (*)(void *))clear`,
    /// or if the result presents pointers as integers, as `(uintptr_t *)&text` does.
    fn add_conversion(
        &mut self,
        program: &Program<'_, 'a>,
        file: usize,
        value: ExprRef,
        to: &Type,
    ) {
        let unit = program.units[file];
        let from = unit.type_of(value).decayed();
        if matches!(to, Type::Pointer(target) if target.integer().is_some()) {
            self.with_unseen_stores.extend(program.target(file, value));
        }
        match (called_type(&from), called_type(to)) {
            (Some(from), Some(to)) => self.unite_functions(program, from, to),
            (Some(function), None) | (None, Some(function))
                if [&from, to].contains(&&untyped_pointer())
                    && unit.is_null_pointer(value) != Some(true) =>
            {
                self.forget_prototype(program, function);
            }
            _ => {}
        }
    }

    /// Unites the arguments and the results of the functions of two types.
    fn unite_functions(
        &mut self,
        program: &Program<'_, 'a>,
        one: &FunctionType,
        other: &FunctionType,
    ) {
        if one.unspecified || other.unspecified || one.params.len() != other.params.len() {
            self.forget_prototype(program, one);
            self.forget_prototype(program, other);
        } else if one != other {
            self.unite_signatures(program, [one, other].map(|it| (program.signature(it, 0), it)));
        }
    }

    /// Unites the arguments and the results of the functions of one type with those of calls without a prototype.
    fn forget_prototype(&mut self, program: &Program<'_, 'a>, function: &FunctionType) {
        if !function.unspecified {
            let own = program.signature(function, 0);
            self.unite_signatures(
                program,
                [own, Signature::without_prototype(own.arity)].map(|it| (it, function)),
            );
        }
    }

    fn unite_signatures(
        &mut self,
        program: &Program<'_, 'a>,
        pair: [(Signature, &FunctionType); 2],
    ) {
        if pair.iter().all(|(_, function)| is_data_pointer(&function.ret)) {
            self.aliases.push(
                pair.map(|(signature, function)| program.indirect_result(signature, &function.ret)),
            );
        }
        for position in 0..pair[0].0.arity {
            if pair.iter().all(|(_, function)| is_data_pointer(&function.params[position])) {
                self.aliases.push(pair.map(|(signature, function)| {
                    program.indirect_argument(signature, position, &function.params[position])
                }));
            }
        }
    }

    pub(crate) fn add_transfer(&mut self, program: &Program<'_, 'a>, transfer: Transfer<'a>) {
        let pointee = match transfer.source {
            _ if !may_lead_to_pointers(&transfer.ty) => None,
            Source::Value(file, value) => program.target(file, value),
            Source::Held(holder) => Some(holder.pointee()),
        };
        self.aliases.extend(pointee.map(|pointee| [transfer.target.pointee(), pointee]));
        self.transfers.push(transfer);
    }

    /// Adds the values that `initialiser` gives to an `object`, which is described by its holder and its type.
    fn add_initialiser(
        &mut self,
        program: &Program<'_, 'a>,
        file: usize,
        object: (Holder<'a>, &Type),
        initialiser: ExprRef,
        is_static: bool,
    ) {
        let (unit, (holder, ty)) = (program.units[file], object);
        if !has_pointers(unit, ty) {
            return;
        }
        initialisers::walk(unit, ty, initialiser, &mut |part, step, value| {
            if matches!(step, Step::Value) && matches!(part.ty, Type::Pointer(_)) {
                let member = member_at(unit, ty, part.offset);
                let target = member.map_or(holder, |name| Holder::of(Site::Member(name)));
                let ty = part.ty.clone();
                self.add(program, Assignment { target, file, value, ty, is_static });
            }
        });
    }

    fn add_expression(&mut self, program: &Program<'_, 'a>, file: usize, at: ExprRef) {
        let unit = program.units[file];
        match *unit.ast().expr(at) {
            Expr::Assign(None, left, value) => {
                if unit.chosen(left) != left {
                    self.mark_irregular(program, file, left);
                }
                if let Some(target) = program.holder(file, left) {
                    let ty = unit.type_of(left);
                    self.add(program, Assignment { target, file, value, ty, is_static: false });
                }
            }
            Expr::Assign(Some(operator), lvalue, right) => {
                let leaves_member =
                    operator == Binary::Sub && is_distance_to_header(unit.ast(), right);
                self.add_increment(program, file, lvalue, leaves_member);
            }
            Expr::Update { target, .. } => self.add_increment(program, file, target, false),
            Expr::Unary(Unary::AddrOf, lvalue) => self.mark_irregular(program, file, lvalue),
            Expr::Assembly(ref assembly) => {
                for &(_, output) in &assembly.outputs {
                    self.mark_irregular(program, file, output);
                }
            }
            Expr::Unary(Unary::Deref, pointer)
            | Expr::Member { object: pointer, arrow: true, .. } => {
                self.accessed.push((file, pointer));
            }
            Expr::Index(left, right) => {
                self.accessed.push((file, pointer_operand(unit, left, right)));
            }
            Expr::Cast(_, operand) if let ty @ Type::Pointer(_) = unit.type_of(at) => {
                self.add_conversion(program, file, operand, &ty);
            }
            Expr::Call(callee, ref args) => self.add_call(program, (file, at), callee, args),
            Expr::Compound(_, initialiser) => {
                let object = (Holder::of(Site::Literal), &unit.type_of(at));
                let start = unit.ast().expr_range(at).0;
                let is_in_function = unit.ast().items.iter().any(|item| {
                    matches!(item, Item::Function { range, .. } if (range.0..range.1).contains(&start))
                });
                let is_static =
                    !is_in_function || unit.ast().static_literals.contains(&initialiser);
                self.add_initialiser(program, file, object, initialiser, is_static);
            }
            Expr::Cond(condition, yes, no) => {
                let arms = [yes.unwrap_or(condition), no];
                if let [Some(yes), Some(no)] = arms.map(|arm| program.target(file, arm)) {
                    self.aliases.push([yes, no]);
                }
            }
            _ => {}
        }
    }

    fn add_increment(
        &mut self,
        program: &Program<'_, 'a>,
        file: usize,
        lvalue: ExprRef,
        leaves_member: bool,
    ) {
        let unit = program.units[file];
        if is_data_pointer(&unit.type_of(lvalue))
            && let Some(target) = program.holder(file, lvalue)
        {
            if leaves_member || unit.chosen(lvalue) != lvalue {
                self.mark_irregular(program, file, lvalue);
            }
            self.increments.push(Increment { target, file, lvalue, leaves_member });
        }
    }

    fn mark_irregular(&mut self, program: &Program<'_, 'a>, file: usize, lvalue: ExprRef) {
        let unit = program.units[file];
        self.irregular.extend(unit.resolve(unit.chosen(lvalue)).map(|id| (file, id)));
    }

    fn add_call(
        &mut self,
        program: &Program<'_, 'a>,
        (file, at): (usize, ExprRef),
        callee: ExprRef,
        args: &[ExprRef],
    ) {
        let (unit, entered) = (program.units[file], program.callee(file, callee, args));
        let declared = match unit.accessed_type(callee, true) {
            Type::Function(function) => Some(function),
            _ => None,
        };
        let parameters = declared.as_ref().map_or(&[][..], |function| &function.params);
        let is_variadic = declared.as_ref().is_some_and(|function| function.variadic);
        let arguments = args.iter().enumerate().map(|(position, &value)| {
            let ty = parameters.get(position).cloned();
            (value, ty.unwrap_or_else(|| unit.type_of(value).decayed()))
        });
        let arguments = Vec::from_iter(arguments);
        for name in program.library_functions(&entered) {
            LibraryCall::new(program, (file, at), name, arguments.clone()).add_to(self);
        }
        for (position, (value, ty)) in arguments.into_iter().enumerate() {
            let (target, ty) = match entered {
                Callee::Library(_) => {
                    self.add_conversion(program, file, value, &ty);
                    continue;
                }
                _ if is_variadic && position >= parameters.len() => {
                    (Holder::of(Site::VariableArgument), ty)
                }
                Callee::Direct(_, function) => {
                    let Some(&Some(parameter)) = function.parameters.get(position) else {
                        continue;
                    };
                    let ty = &program.units[parameter.0].declaration(parameter.1).ty;
                    (program.declared(parameter), ty.clone())
                }
                Callee::Indirect(signature) => {
                    (program.indirect_argument(signature, position, &ty), ty)
                }
            };
            self.add(program, Assignment { target, file, value, ty, is_static: false });
        }
    }

    /// Unites the pointers that are members of one union. `unit` is any unit, since all have the same table of records.
    fn add_unions(&mut self, program: &Program<'_, 'a>, unit: UnitModel<'a>) {
        for record in unit.records().iter().filter(|record| record.union) {
            let pointers = record.members.iter().flatten().filter(|it| is_data_pointer(&it.ty));
            let names = pointers.filter_map(|member| member.name.as_deref());
            let holders = Vec::from_iter(names.map(|name| Holder::of(Site::Member(name))));
            self.aliases.extend(holders.windows(2).map(|pair| [pair[0], pair[1]]));
            let can_hold_address = |ty: &Type| {
                ty.integer().is_some_and(|it| it.bits >= unit.machine().size_type().bits)
            };
            if record.members.iter().flatten().any(|member| can_hold_address(&member.ty)) {
                self.with_unseen_stores.extend(holders);
            }
            let members = record.members.iter().flatten();
            let functions = Vec::from_iter(members.filter_map(|member| called_type(&member.ty)));
            for (position, one) in functions.iter().enumerate() {
                // Functions with different numbers of parameters are variants of which only one is called.
                for other in functions[..position].iter() {
                    if one.unspecified
                        || other.unspecified
                        || one.params.len() == other.params.len()
                    {
                        self.unite_functions(program, one, other);
                    }
                }
            }
        }
    }

    /// Adds the results of the functions of the unit `file`, and the parameters that indirect calls assign.
    fn add_functions(&mut self, program: &Program<'_, 'a>, file: usize) {
        let unit = program.units[file];
        for item in &unit.ast().items {
            let Item::Function { declarator, .. } = item else { continue };
            let Some((name, _)) = declarator.name() else { continue };
            if let Callee::Indirect(signature) = program.function(file, name) {
                for (position, param) in declarator.params().into_iter().flatten().enumerate() {
                    if let Some(id) = unit.declared_by(&param.declarator) {
                        self.add_indirect_parameter(program, (file, id), signature, position);
                    }
                }
            }
        }
        for (name, value) in returned_values(unit) {
            let declaration = unit.top_level(name, DeclarationKind::Function);
            if let Some(Type::Function(function)) = declaration.map(|it| &it.ty)
                && let Some(target) = program.result(&program.function(file, name), &function.ret)
            {
                let ty = function.ret.clone();
                self.add(program, Assignment { target, file, value, ty, is_static: false });
            }
        }
    }

    fn add_indirect_parameter(
        &mut self,
        program: &Program<'_, 'a>,
        parameter: Variable,
        signature: Signature,
        position: usize,
    ) {
        let ty = &program.units[parameter.0].declaration(parameter.1).ty;
        let arguments = program.indirect_argument(signature, position, ty);
        if may_lead_to_pointers(ty) {
            self.aliases.push([program.declared(parameter).pointee(), arguments.pointee()]);
        }
        if is_data_pointer(ty) {
            self.indirect_parameters.push((parameter, arguments));
        }
    }
}
