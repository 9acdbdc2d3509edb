// SPDX-License-Identifier: Apache-2.0
//! The types of expressions (C17 6.5), and the declarations that identifiers refer to.
//!
//! A type that the rules here do not determine is [`Type::Unknown`], never a guess.

use c_syntax::ast::{
    Binary, Designator, Expr, ExprRef, Query, Stmt, StmtRef, TypeName, TypeSpec, Unary,
};
use cfa::{Compiler, IntTy, MachineModel};
use itertools::Itertools;

use crate::analyser::Analyser;
use crate::compatibility::composite;
use crate::initialisers::completed_by;
use crate::layout::{find_member, non_atomic, size_align};
use crate::literals::{self, Number};
use crate::model::{DeclarationKind, Reliance, TypeSite, Typed, UnitModel, WrittenType};
use crate::overloads::{best_overloads, type_generic};
use crate::types::{Type, common_arithmetic, int, promote};

const UNKNOWN: Type = Type::Unknown("value of an unknown type");

/// The text of the assumption that is reported if a type relies on gcc's treatment of bit-fields
/// wider than `int`.
pub const WIDE_BIT_FIELDS: &str = "operators compute in the width of a wide bit-field";

/// The text of the assumption that is reported if a type relies on the pre-C23 rule for the
/// constants of an enumeration that does not fit into `int`.
pub const INT_ENUMERATORS: &str = "an enumeration constant that fits into int has type int";

/// Whether a name is that of the array with the name of the current function (C17 6.4.2.2).
pub fn is_function_name(name: &str) -> bool {
    matches!(name, "__func__" | "__FUNCTION__" | "__PRETTY_FUNCTION__")
}

/// The value and type of a name that needs no declaration.
pub fn predefined_constant(name: &str, machine: MachineModel) -> Option<(i128, Type)> {
    Some(match name {
        "true" | "false" => ((name == "true").into(), Type::Bool),
        "NULL" | "nullptr" => (0, Type::Pointer(Type::Void.into())),
        "__CPROVER_max_malloc_size" => {
            (machine.largest_object().into(), Type::Int(machine.size_type()))
        }
        _ => return None,
    })
}

impl<'a> Analyser<'_, 'a> {
    pub(crate) fn expressions(&mut self, all: impl IntoIterator<Item = ExprRef>) {
        for at in all {
            self.expression(at);
        }
    }

    /// Analyses an expression that is never executed.
    pub(crate) fn unevaluated(&mut self, at: ExprRef) {
        let outer = std::mem::replace(&mut self.is_unevaluated, true);
        self.expression(at);
        self.is_unevaluated = outer;
    }

    /// Analyses an integer constant expression, and returns its value if that is known.
    pub(crate) fn constant_value(&mut self, at: ExprRef) -> Option<i128> {
        self.unevaluated(at);
        self.model().constant_value(at)
    }

    /// Analyses an expression and its operands, unless that has been done.
    pub(crate) fn expression(&mut self, at: ExprRef) {
        let ast = self.ast;
        if self.model().typed(at).is_some() {
            return;
        }
        let size_type = Type::Int(self.machine().size_type());
        let ty = match *ast.expr(at) {
            Expr::Number(_) | Expr::Char(_) | Expr::Str(_) => return,
            Expr::Init(ref items) => {
                for item in items {
                    self.designators(&item.path);
                    self.expression(item.value);
                }
                return;
            }
            Expr::Ident(name) => return self.identifier(at, name),
            Expr::Member { object, field, arrow } => return self.member(at, object, field, arrow),
            Expr::Binary(..) => return self.binary_chain(at),
            Expr::Unary(op, operand) => {
                self.expression(operand);
                if matches!(op, Unary::Deref)
                    && let Some(plain) = self.allow_unaligned_access(operand)
                {
                    return self.set_type(at, plain);
                }
                self.model().unary_type(op, operand)
            }
            Expr::Update { target, .. } => {
                self.expression(target);
                self.model().value_type(target)
            }
            Expr::Assign(_, target, value) => {
                self.expressions([target, value]);
                self.model().value_type(target)
            }
            Expr::Cond(condition, yes, no) => {
                self.expressions([condition].into_iter().chain(yes).chain([no]));
                self.model().conditional_type(condition, yes, no)
            }
            Expr::Comma(ref parts) => {
                self.expressions(parts.iter().copied());
                parts.last().map_or(Type::Void, |&last| self.model().last_operand_type(last))
            }
            Expr::Index(left, right) => {
                self.expressions([left, right]);
                match [left, right].map(|operand| self.model().value_type(operand)) {
                    [Type::Pointer(element) | Type::Vector(element, _), _]
                    | [_, Type::Pointer(element)] => (*element).clone(),
                    _ => UNKNOWN,
                }
            }
            Expr::Call(callee, ref args) => return self.call(at, callee, args),
            Expr::Generic(control, ref associations) => {
                return self.generic(at, control, associations);
            }
            Expr::Cast(ref name, operand) => {
                let ty = self.type_name_in(at, name);
                self.expression(operand);
                ty
            }
            Expr::Compound(ref name, init) => {
                let ty = self.type_name_in(at, name);
                self.expression(init);
                completed_by(self.model(), self.folded(ty), Some(init))
            }
            Expr::SizeofValue(operand) | Expr::AlignofValue(operand) => {
                self.unevaluated(operand);
                size_type
            }
            Expr::SizeofType(ref name) | Expr::AlignofType(ref name) => {
                self.type_name_in(at, name);
                size_type
            }
            Expr::Offsetof(ref name, ref path) => {
                self.type_name_in(at, name);
                self.designators(path);
                size_type
            }
            Expr::Query(query, ref spec) => {
                let ty = self.specifiers_in(at, spec);
                if query == Query::Count { size_type } else { ty }
            }
            Expr::LabelAddress(_) => Type::Pointer(Type::Void.into()),
            Expr::Block(ref list) => self.in_scope(ast.expr_range(at), |this| {
                this.statements(list);
                let model = this.model();
                model.result_of(list).map_or(Type::Void, |result| model.value_type(result))
            }),
            Expr::Assembly(ref assembly) => {
                let operands = assembly.outputs.iter().chain(&assembly.inputs);
                self.expressions(operands.map(|&(_, operand)| operand));
                Type::Void
            }
            Expr::Other(what) => Type::Unknown(what),
        };
        self.set_type(at, ty);
    }

    fn set(&mut self, at: ExprRef, typed: Typed) {
        self.tables.positions[at.0 as usize] = self.tables.typed.len() as u32;
        self.tables.typed.push(typed);
    }

    pub(crate) fn set_type(&mut self, at: ExprRef, ty: Type) {
        self.set(at, Typed { ty, declaration: None, width: None });
    }

    /// Records that `at`, a `_Generic` or `__builtin_choose_expr`, selects `operand`, and gives
    /// `at` the type of that operand.
    pub(crate) fn select(&mut self, at: ExprRef, operand: ExprRef) {
        self.tables.selections.insert(at, operand);
        let (ty, width) = (self.model().type_of(operand), self.model().bit_width(operand));
        self.set(at, Typed { ty, declaration: None, width });
    }

    fn designators(&mut self, path: &[Designator<'a>]) {
        for designator in path {
            if let Designator::Index(from, to) = *designator {
                self.expressions([from].into_iter().chain(to));
            }
        }
    }

    /// Resolves a type name.
    pub(crate) fn type_name(&mut self, name: &TypeName<'a>) -> WrittenType {
        let (base, spelling) = (self.spec_type(&name.spec), self.spec_spelling(&name.spec));
        let ty = self.declarator_type(base, &name.declarator);
        let spelling = self.derived_spelling(spelling, &name.declarator);
        WrittenType { ty, spelling }
    }

    /// Resolves and records the type name in the expression `at`.
    fn type_name_in(&mut self, at: ExprRef, name: &TypeName<'a>) -> Type {
        let first = self.operands.len();
        let written = self.type_name(name);
        self.record_type_name(at, first, written)
    }

    fn specifiers_in(&mut self, at: ExprRef, spec: &TypeSpec<'a>) -> Type {
        let first = self.operands.len();
        let (ty, spelling) = (self.spec_type(spec), self.spec_spelling(spec));
        self.record_type_name(at, first, WrittenType { ty, spelling })
    }

    fn record_type_name(
        &mut self,
        at: ExprRef,
        first_operand: usize,
        written: WrittenType,
    ) -> Type {
        self.assign_operands(first_operand, TypeSite::TypeName(at));
        let ty = written.ty.clone();
        self.tables.written_types.insert(at, written);
        ty
    }

    /// Records that the expression `at` relies on the compiler-specific behaviour `choice`, if the
    /// dialect is only assumed and the expression is unevaluated, so that the lowering will not see
    /// it.
    fn rely_on_dialect(&mut self, choice: &'static str, at: ExprRef) {
        if self.is_unevaluated && self.options.dialect.is_assumed {
            self.tables.reliances.push((Reliance::Dialect(choice), self.ast.expr_range(at)));
        }
    }

    fn identifier(&mut self, at: ExprRef, name: &str) {
        let (declaration, machine) = (self.lookup(name), self.machine());
        let ty = if let Some(id) = declaration {
            if self.has_version_dependent_type(id, at) {
                self.tables.version_dependent.insert(at);
                self.rely_on_dialect(INT_ENUMERATORS, at);
            }
            let declaration = &self.tables.declarations[id.index()];
            match declaration.kind {
                DeclarationKind::Typedef => UNKNOWN,
                DeclarationKind::Object if self.is_unevaluated => self.type_so_far(id),
                _ => declaration.ty.clone(),
            }
        } else if is_function_name(name) {
            let length = self.function.len() as u64 + 1;
            Type::Array(Type::Int(machine.plain_char()).into(), Some(length))
        } else if let Some((_, ty)) = predefined_constant(name, machine) {
            ty
        } else {
            if self.is_unevaluated {
                self.tables.unresolved.push(at);
            }
            UNKNOWN
        };
        self.set(at, Typed { ty, declaration, width: None });
    }

    fn member(&mut self, at: ExprRef, object: ExprRef, field: &str, arrow: bool) {
        self.expression(object);
        let (ty, width) = match self.model().accessed_type(object, arrow) {
            Type::Record(index) => match find_member(self.records, index, field) {
                Some((_, member)) if self.would_observe_alignment(member) => (UNKNOWN, None),
                Some((_, member)) => (member.ty.clone(), member.width),
                None => (UNKNOWN, None),
            },
            // The tree represents `__real__` and `__imag__` as members.
            Type::Complex(part) => ((*part).clone(), None),
            _ => (UNKNOWN, None),
        };
        let value = width.map(|width| bit_field_value(&ty, width, self.options));
        if let (Type::Int(_), Some(Type::BitInt(_))) = (&ty, value) {
            self.rely_on_dialect(WIDE_BIT_FIELDS, at);
        }
        self.set(at, Typed { ty, declaration: None, width });
    }

    /// Analyses and types a chain of left-nested binary operators such as `a + b + c`, iteratively
    /// because the chain may be too long for recursion.
    fn binary_chain(&mut self, at: ExprRef) {
        let (mut chain, mut first) = (Vec::new(), at);
        while let Expr::Binary(op, left, right) = *self.ast.expr(first) {
            chain.push((first, op, left, right));
            first = left;
        }
        self.expression(first);
        for (at, op, left, right) in chain.into_iter().rev() {
            self.expression(right);
            let [left, right] = [left, right].map(|operand| self.model().value_type(operand));
            let ty = self.model().binary_type(op, &left, &right).unwrap_or(UNKNOWN);
            self.set_type(at, ty);
        }
    }

    fn call(&mut self, at: ExprRef, callee: ExprRef, args: &[ExprRef]) {
        let ast = self.ast;
        let undeclared = match *ast.expr(callee) {
            Expr::Ident(name) if self.lookup(name).is_none() => Some(name),
            _ => None,
        };
        if undeclared.is_none() {
            self.expression(callee);
        }
        let overloads = ast.overloads.get(&callee.0);
        self.expressions(overloads.into_iter().flatten().chain(args).copied());
        let model = self.model();
        let ty = match (undeclared, args, overloads) {
            (None, ..) => model.result_type(callee),
            (Some("__builtin_choose_expr"), &[condition, yes, no], _) => {
                match model.constant_value(condition) {
                    Some(value) => return self.select(at, if value != 0 { yes } else { no }),
                    None => None,
                }
            }
            (Some("__builtin_tgmath"), ..) => {
                type_generic(model, args).and_then(|(function, _)| model.result_type(function))
            }
            (Some(_), _, Some(overloads)) => {
                let best = best_overloads(model, overloads, args).into_iter();
                best.map(|(_, ty)| ty).all_equal_value().ok()
            }
            (Some(name), _, None) => self.builtin_type(name, args),
        };
        self.set_type(at, ty.unwrap_or(UNKNOWN));
    }

    /// The result type of a call of the undeclared builtin `name`; `None` if unknown. An unknown
    /// `__builtin_f` has the result type of a declared function `f`.
    fn builtin_type(&self, name: &str, args: &[ExprRef]) -> Option<Type> {
        let counterpart = name.strip_prefix("__builtin_").and_then(|plain| self.lookup(plain));
        self.model().builtin_type(name, args).or_else(|| {
            match &self.tables.declarations[counterpart?.index()].ty {
                Type::Function(function) => Some(function.ret.clone()),
                _ => None,
            }
        })
    }
}

impl UnitModel<'_> {
    /// The type of an expression: an array is not converted to a pointer, and a bit-field has its
    /// declared type.
    pub fn type_of(self, at: ExprRef) -> Type {
        if let Some(typed) = self.typed(at) {
            return typed.ty.clone();
        }
        let machine = self.machine();
        match *self.ast.expr(at) {
            Expr::Number(text) => literals::number(text, machine).map_or(UNKNOWN, number_type),
            Expr::Char(text) => literals::character(text, machine).map_or(UNKNOWN, |(_, ty)| ty),
            Expr::Str(text) => match literals::string_of(text, self.options) {
                Some((units, ty)) => {
                    Type::Array(Type::Int(ty).into(), Some(units.len() as u64 + 1))
                }
                None => Type::Unknown("string literal with unknown characters"),
            },
            _ => UNKNOWN,
        }
    }

    /// The type of the value of an expression (C17 6.3.2.1), with a bit-field promoted.
    pub(crate) fn value_type(self, at: ExprRef) -> Type {
        let ty = self.type_of(at);
        match self.bit_width(at) {
            Some(width) => bit_field_value(&ty, width, self.options),
            None => non_atomic(&ty, self.records).decayed(),
        }
    }

    /// Whether an expression designates an object or a function.
    pub fn is_lvalue(self, at: ExprRef) -> bool {
        match *self.ast.expr(at) {
            Expr::Ident(name) => match self.referent(at) {
                Some(declaration) => !matches!(declaration.kind, DeclarationKind::Enumerator(_)),
                None => predefined_constant(name, self.machine()).is_none(),
            },
            Expr::Unary(Unary::Deref, _) | Expr::Index(..) | Expr::Member { .. } => true,
            Expr::Str(_) | Expr::Compound(..) => true,
            _ => false,
        }
    }

    /// Whether what was parsed as `left ?: right` is CBMC's `left ==> right`.
    pub fn is_implication(self, left: ExprRef, right: ExprRef) -> bool {
        self.ast.implications.contains(&(left, right))
    }

    /// Whether a condition is a disjunction or an implication, or a conjunction with such a part.
    pub fn has_alternatives(self, mut cond: ExprRef) -> bool {
        while let Expr::Binary(Binary::And, left, right) = *self.ast.expr(cond) {
            if self.has_alternatives(right) {
                return true;
            }
            cond = left;
        }
        match *self.ast.expr(cond) {
            Expr::Cond(premise, None, conclusion) => {
                self.is_implication(premise, conclusion)
                    && !matches!(self.ast.expr(conclusion), Expr::Cond(_, Some(_), _))
            }
            ref other => matches!(other, Expr::Binary(Binary::Or, ..)),
        }
    }

    /// Whether `name` occurs textually in an expression, even as a member or within a string.
    pub fn mentions(self, at: ExprRef, name: &str) -> bool {
        let (start, end) = self.ast.expr_range(at);
        let text = &self.text()[start as usize..end as usize];
        text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c != '$')
            .any(|word| word == name)
    }

    /// The subexpression of `lvalue` that designates the enclosing object, such as `a[i]` for
    /// `a[i].m`; for `*(p + i)`, the sum. `None` for a variable, for `a[i]` with an identifier `a`,
    /// and for an access through an ordinary pointer.
    pub fn enclosing(self, lvalue: ExprRef) -> Option<ExprRef> {
        match *self.ast.expr(lvalue) {
            Expr::Member { object, arrow: false, .. } => Some(object),
            Expr::Member { object: pointer, .. } | Expr::Unary(Unary::Deref, pointer)
                if let Expr::Unary(Unary::AddrOf, inner) = *self.ast.expr(pointer) =>
            {
                Some(inner)
            }
            Expr::Index(array, _) if !matches!(self.ast.expr(array), Expr::Ident(_)) => {
                matches!(self.type_of(array), Type::Array(..) | Type::Vla(..)).then_some(array)
            }
            Expr::Unary(Unary::Deref, sum) if matches!(self.ast.expr(sum), Expr::Binary(..)) => {
                Some(sum)
            }
            _ => None,
        }
    }

    /// Whether `at` selects the last member of its record. For `s.a.b`, `a` must also be the last
    /// member of `s`.
    pub fn is_last_member(self, at: ExprRef) -> bool {
        let Expr::Member { object, field, arrow } = *self.ast.expr(at) else { return false };
        let is_nested = !arrow && matches!(self.ast.expr(object), Expr::Member { .. });
        if is_nested && !self.is_last_member(object) {
            return false;
        }
        let Type::Record(index) = self.accessed_type(object, arrow) else { return true };
        let members = || self.records[index].members.iter().flatten();
        let member = members().find(|member| member.name.as_deref() == Some(field));
        member.is_none_or(|member| members().all(|other| other.bit <= member.bit))
    }

    /// The type of the structure in `object.member`, or with `arrow` in `object->member`.
    pub fn accessed_type(self, object: ExprRef, arrow: bool) -> Type {
        if arrow { self.unary_type(Unary::Deref, object) } else { self.type_of(object) }
    }

    fn result_type(self, callee: ExprRef) -> Option<Type> {
        match self.unary_type(Unary::Deref, callee) {
            Type::Function(function) => Some(function.ret.clone()),
            _ => None,
        }
    }

    /// The type that the last operand gives to a comma expression or a statement expression.
    fn last_operand_type(self, last: ExprRef) -> Type {
        // Compilers disagree on the type of a bit-field's value.
        if self.bit_width(last).is_some() {
            Type::Unknown("bit-field after a comma operator")
        } else {
            self.value_type(last)
        }
    }

    /// The expression that gives a statement expression its value.
    fn result_of(self, statements: &[StmtRef]) -> Option<ExprRef> {
        match *self.ast.stmt(*statements.last()?) {
            Stmt::Expr(value) => Some(value),
            Stmt::Labeled(_, inner) => self.result_of(&[inner]),
            _ => None,
        }
    }

    /// Whether an expression has the type of a bit-field, as `s.b` and `s.b++` do.
    pub(crate) fn has_bit_field_type(self, at: ExprRef) -> bool {
        let source = match *self.ast.expr(self.chosen(at)) {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => Some(target),
            Expr::Comma(ref parts) => parts.last().copied(),
            Expr::Block(ref list) => self.result_of(list),
            _ => return self.bit_width(at).is_some(),
        };
        source.is_some_and(|source| self.has_bit_field_type(source))
    }

    /// The type of an expression as `sizeof`, `typeof` and `auto` see it.
    pub(crate) fn observed_type(self, at: ExprRef) -> Type {
        if self.bit_width(at).is_none() && self.has_bit_field_type(at) {
            Type::Unknown("value whose type is that of a bit-field")
        } else {
            self.type_of(at)
        }
    }

    fn unary_type(self, op: Unary, operand: ExprRef) -> Type {
        match (op, self.value_type(operand)) {
            (Unary::AddrOf, _) => Type::Pointer(self.type_of(operand).into()),
            (Unary::Deref, Type::Pointer(target)) => (*target).clone(),
            (Unary::Deref, _) | (Unary::Not, Type::Vector(..)) => UNKNOWN,
            (Unary::Not, _) => Type::int(self.machine()),
            (Unary::Plus | Unary::Neg | Unary::BitNot, ty) => promoted(ty, self.machine()),
        }
    }

    /// The result type of a binary operator on values of these types.
    fn binary_type(self, op: Binary, left: &Type, right: &Type) -> Option<Type> {
        let machine = self.machine();
        match (op, left, right) {
            (Binary::And | Binary::Or, ..) => Some(Type::int(machine)),
            (_, Type::Unknown(_), _) | (_, _, Type::Unknown(_)) => None,
            (_, Type::Vector(element, count), _) | (_, _, Type::Vector(element, count))
                if op.is_comparison() =>
            {
                let (size, _) = size_align(element, self.records, machine)?;
                Some(Type::Vector(int(8 * size as u32, true).into(), *count))
            }
            _ if op.is_comparison() => Some(Type::int(machine)),
            (Binary::Sub, Type::Pointer(_), Type::Pointer(_)) => {
                Some(int(machine.pointer_bits, true))
            }
            (Binary::Add | Binary::Sub, pointer @ Type::Pointer(_), _)
            | (Binary::Add, _, pointer @ Type::Pointer(_)) => Some(pointer.clone()),
            (Binary::Shl | Binary::Shr, ..) if left.is_real() && right.is_real() => {
                Some(promoted(left.clone(), machine))
            }
            _ => common_arithmetic(left, right, machine),
        }
    }

    /// The type of `condition ? yes : no`, or of GNU's `condition ?: no` (C17 6.5.15).
    fn conditional_type(self, condition: ExprRef, yes: Option<ExprRef>, no: ExprRef) -> Type {
        if yes.is_none() && self.is_implication(condition, no) {
            return Type::int(self.machine());
        }
        let arms = [yes.unwrap_or(condition), no];
        let types = arms.map(|arm| self.value_type(arm));
        // The type must not depend on an arm of which it is not known whether it is null.
        let [one, other] = [false, true].map(|guess| {
            let is_null = |at: usize| self.is_null_pointer(arms[at]).unwrap_or(guess);
            common_of_arms(types.clone(), is_null, self.machine()).unwrap_or(UNKNOWN)
        });
        if one == other { one } else { UNKNOWN }
    }
}

/// The type of a conditional expression whose arms have values of these types (C17 6.5.15).
/// `is_null` tells whether the `void *` at position 0 or 1 is a null pointer constant.
pub fn common_of_arms(
    [one, other]: [Type; 2],
    is_null: impl Fn(usize) -> bool,
    machine: MachineModel,
) -> Option<Type> {
    Some(match (&one, &other) {
        (Type::Void, _) | (_, Type::Void) => Type::Void,
        (Type::Pointer(target), Type::Pointer(_)) if **target == Type::Void && is_null(0) => other,
        (Type::Pointer(_), Type::Pointer(target)) if **target == Type::Void => {
            if is_null(1) {
                one
            } else {
                other
            }
        }
        (Type::Pointer(_), Type::Pointer(_)) => composite(one, &other),
        (Type::Pointer(_), _) if other.integer().is_some() => one,
        (_, Type::Pointer(_)) if one.integer().is_some() => other,
        (Type::Record(_) | Type::VaList, _) if one == other => one,
        _ => common_arithmetic(&one, &other, machine)?,
    })
}

fn number_type(number: Number) -> Type {
    match number {
        Number::Int(_, ty) => Type::Int(ty),
        Number::BitPrecise(_, ty) | Number::Float(_, ty) => ty,
        Number::Imaginary(part) => Type::Complex(number_type(*part).into()),
    }
}

/// A type after the integer promotions, which leave all other types as they are.
fn promoted(ty: Type, machine: MachineModel) -> Type {
    match ty {
        Type::Bool => Type::int(machine),
        Type::Int(ty) => Type::Int(promote(ty, machine)),
        ty => ty,
    }
}

/// The type of the value of a bit-field. The integer promotions go by its width (C17 6.3.1.1p2).
/// Beyond that of `int`, gcc computes in the width of the field, and clang in the declared type.
pub fn bit_field_value(declared: &Type, width: u32, options: &cfa::Options) -> Type {
    let bits = options.machine.int_bits;
    match *declared {
        Type::Int(ty) if width <= bits => int(bits, width < bits || ty.signed),
        Type::Int(ty) if width < ty.bits && options.dialect.compiler == Compiler::Gcc => {
            Type::BitInt(IntTy { bits: width, ..ty })
        }
        _ => declared.clone(),
    }
}
