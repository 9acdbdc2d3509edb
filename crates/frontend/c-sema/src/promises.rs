// SPDX-License-Identifier: Apache-2.0
//! What declarations promise about calls and about the lengths of members.
//!
//! This is the one place where attributes such as `nonnull` and `access`, `[static N]` and `_Noreturn`
//! are translated into the terms of [`c_spec`]. Checks, calls of functions without a body and
//! generated harnesses all read the resulting [`Promises`].

use std::collections::BTreeSet;

use c_spec::{Clause, Expr, Extent, Operand, Operator, Parameter, Place, Pointer};
use c_syntax::ast::{self, Binary, Declarator, ExprRef, Param, TypeSpec, Unary};
use c_syntax::{AccessMode, Annotation, Count, Position, Promise};

use crate::analyser::Analyser;
use crate::layout::{Member, find_member, size_align};
use crate::model::{DeclarationId, UnitModel};
use crate::types::{FunctionType, Type};

/// What the attributes and declarators of a function say about its calls. Unlike a specification
/// entry, promises are incomplete: the function may do more than they mention.
#[derive(Clone, Default, PartialEq, Debug)]
pub struct Promises {
    /// What a call requires. Each `requires` clause excludes a null pointer.
    pub clauses: Vec<Clause>,
    /// The position of the first argument beyond the declared parameters, if all such arguments
    /// must be non-null.
    pub nonnull_from: Option<Parameter>,
    /// The pointers through which nothing is written.
    pub read_only: BTreeSet<Parameter>,
    /// The pointers that expressly may be null.
    pub nullable: BTreeSet<Parameter>,
    /// Whether the function changes no memory.
    pub is_pure: bool,
    /// Whether the function does not return.
    pub never_returns: bool,
    /// Whether the function may return again, as `setjmp` does.
    pub returns_twice: bool,
    /// Whether the result is never null.
    pub returns_nonnull: bool,
    /// Whether no other pointer points to the object of the result.
    pub returns_new: bool,
    /// The size in bytes of the object to which the result points, as `alloc_size` gives it.
    pub result_size: Option<Expr>,
    /// The functions that release the result, each with the parameter that takes it.
    pub deallocators: BTreeSet<(String, Parameter)>,
    /// The names of the attributes that are not checked.
    pub unmodelled: BTreeSet<&'static str>,
}

impl Promises {
    /// Adds the promises of another declaration.
    pub fn merge(&mut self, other: &Self) {
        for clause in &other.clauses {
            self.require(clause.clone());
        }
        self.nonnull_from = self.nonnull_from.or(other.nonnull_from);
        self.read_only.extend(&other.read_only);
        self.nullable.extend(&other.nullable);
        self.is_pure |= other.is_pure;
        self.never_returns |= other.never_returns;
        self.returns_twice |= other.returns_twice;
        self.returns_nonnull |= other.returns_nonnull;
        self.returns_new |= other.returns_new;
        self.result_size = self.result_size.take().or_else(|| other.result_size.clone());
        self.deallocators.extend(other.deallocators.iter().cloned());
        self.unmodelled.extend(&other.unmodelled);
    }

    /// Adds a clause, unless it is there already.
    pub fn require(&mut self, clause: Clause) {
        if !self.clauses.contains(&clause) {
            self.clauses.push(clause);
        }
    }

    /// Adds the precondition that the argument at the position `pointer` is not null unless one of
    /// the arguments at `sizes` is 0.
    fn require_nonnull(&mut self, pointer: Position, sizes: &[Position]) {
        let mut condition = binary(Operator::NotEqual, argument(pointer), Expr::Integer(0));
        for &size in sizes {
            let is_zero = binary(Operator::Equal, argument(size), Expr::Integer(0));
            condition = binary(Operator::Or, condition, is_zero);
        }
        self.require(Clause::Requires(
            condition,
            format!("argument {} is not null", pointer.0 + 1),
        ));
    }
}

fn argument(Position(at): Position) -> Expr {
    Expr::Operand(Operand::Argument(Parameter(at)))
}

fn binary(operator: Operator, left: Expr, right: Expr) -> Expr {
    Expr::Binary(operator, left.into(), right.into())
}

/// The memory at an argument. Whether the argument may be null is a separate clause.
fn place(Position(at): Position, extent: Extent) -> Place {
    let pointer = Pointer { operand: Operand::Argument(Parameter(at)), may_be_null: true };
    Place { pointer, extent, may_be_absent: false }
}

/// The function type from which a type is derived by pointers and arrays.
fn function_in(ty: &Type) -> Option<&FunctionType> {
    match ty {
        Type::Function(function) => Some(function),
        Type::Pointer(inner) | Type::Array(inner, _) => function_in(inner),
        _ => None,
    }
}

/// The parameter list that is nearest to the declared name.
fn parameters_in<'d, 'a>(declarator: &'d Declarator<'a>) -> Option<&'d [Param<'a>]> {
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => None,
        Declarator::Pointer(inner, _) | Declarator::Array(inner, _) => parameters_in(inner),
        Declarator::Function(inner, params, _) => parameters_in(inner).or(Some(params)),
    }
}

/// The length of the declared array.
fn length_in(declarator: &Declarator<'_>) -> Option<ExprRef> {
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => None,
        Declarator::Array(inner, length)
            if matches!(**inner, Declarator::Name(..) | Declarator::Abstract) =>
        {
            *length
        }
        Declarator::Pointer(inner, _)
        | Declarator::Array(inner, _)
        | Declarator::Function(inner, ..) => length_in(inner),
    }
}

/// The state for translating the attributes and parameters of one function declaration into
/// promises.
struct Translation<'t> {
    unit: UnitModel<'t>,
    function: &'t FunctionType,
    params: &'t [Param<'t>],
    promises: Promises,
}

impl<'t> Translation<'t> {
    /// The type that a parameter points to.
    fn pointee(&self, Position(at): Position) -> Option<&'t Type> {
        match self.function.params.get(at)? {
            Type::Pointer(pointee) => Some(pointee),
            _ => None,
        }
    }

    fn size_of(&self, ty: &Type) -> Option<u64> {
        let (size, _) = size_align(ty, self.unit.records, self.unit.machine())?;
        (*ty != Type::Void).then_some(size)
    }

    /// Translates an attribute. As in the compilers, one that does not fit the type has no effect.
    fn attribute(&mut self, promise: &Promise) {
        let returns_pointer = matches!(self.function.ret, Type::Pointer(_));
        match promise {
            &Promise::Access(mode, pointer, size) => self.access(mode, pointer, size),
            Promise::Nonnull(pointers) => self.nonnull(pointers),
            Promise::NonnullIfNonzero(pointer, sizes) => {
                self.promises.require_nonnull(*pointer, sizes)
            }
            Promise::Nullable(pointer) => {
                self.promises.nullable.insert(Parameter(pointer.0));
            }
            &Promise::String(pointer) => {
                self.promises.require(Clause::Reads(place(pointer, Extent::String(None))));
            }
            Promise::ReturnsTwice => self.promises.returns_twice = true,
            Promise::ReturnsNonnull => self.promises.returns_nonnull = returns_pointer,
            Promise::Malloc => self.promises.returns_new = returns_pointer,
            Promise::AllocSize(_) | Promise::Deallocator(..) if !returns_pointer => {}
            Promise::AllocSize(factors) => {
                let factors = factors.iter().copied().map(argument);
                self.promises.result_size = factors.reduce(|a, b| binary(Operator::Multiply, a, b));
            }
            Promise::Deallocator(name, pointer) => {
                let name = cfa::plain_name(name).to_owned();
                self.promises.deallocators.insert((name, Parameter(pointer.0)));
            }
            Promise::Other(
                name @ ("access" | "nonnull" | "nonnull_if_nonzero" | "null_terminated_string_arg"),
            ) => {
                self.promises.require(Clause::Unchecked(format!("these operands of '{name}'")));
            }
            Promise::Other(name) => {
                self.promises.is_pure |= matches!(*name, "pure" | "const");
                self.promises.unmodelled.insert(name);
            }
            Promise::Count(_)
            | Promise::StrictFlexArray(_)
            | Promise::Assume(_)
            | Promise::MustTail => {}
        }
    }

    fn nonnull(&mut self, listed: &[Position]) {
        let (count, mut pointers) = (self.function.params.len(), listed.to_vec());
        if listed.is_empty() {
            pointers.extend((0..count).map(Position));
            self.promises.nonnull_from = Some(Parameter(count));
        }
        for pointer in pointers {
            if self.function.unspecified || self.pointee(pointer).is_some() {
                self.promises.require_nonnull(pointer, &[]);
            }
        }
    }

    fn access(&mut self, mode: AccessMode, pointer: Position, size: Option<Position>) {
        if mode != AccessMode::Write {
            self.promises.read_only.insert(Parameter(pointer.0));
        }
        if let Some(size) = size
            && mode != AccessMode::None
        {
            self.promises.require_nonnull(pointer, &[size]);
        }
        let is_complete = self.pointee(pointer).is_some_and(|ty| self.size_of(ty).is_some());
        let extent = match size {
            Some(size) => Extent::Elements(argument(size)),
            None if is_complete && mode != AccessMode::None => Extent::Object,
            None => return,
        };
        self.promises.require(match mode {
            AccessMode::Read | AccessMode::None => Clause::Reads(place(pointer, extent)),
            AccessMode::Write => Clause::Writes(place(pointer, extent), None),
        });
    }

    /// Translates `[static length]` (C17 6.7.6.3p7), which does not say whether the array is written.
    fn static_array(&mut self, pointer: Position, length: ExprRef) {
        self.promises.require_nonnull(pointer, &[]);
        let clause = match self.extent(pointer, length) {
            Some(extent) => Clause::Reads(place(pointer, extent)),
            None => Clause::Unchecked("the length of an array parameter".into()),
        };
        self.promises.require(clause);
    }

    fn extent(&self, pointer: Position, length: ExprRef) -> Option<Extent> {
        let (mut count, mut element) = (self.expression(length)?, self.pointee(pointer)?);
        if self.size_of(element).is_some() {
            return Some(Extent::Elements(count));
        }
        while let Type::Vla(inner, length) = element {
            count = binary(Operator::Multiply, count, self.expression(*length)?);
            element = inner;
        }
        let size = Expr::Integer(self.size_of(element)?.into());
        Some(Extent::Bytes(binary(Operator::Multiply, count, size)))
    }

    /// Translates the C expression `at`, the length of an array parameter, into the language of
    /// specifications. `None` unless it consists of constants, parameters, what they point to, and
    /// `+ - * /`.
    fn expression(&self, at: ExprRef) -> Option<Expr> {
        if let Some(value) = self.unit.constant_value(at) {
            return Some(Expr::Integer(value));
        }
        let operand = match *self.unit.ast.expr(at) {
            ast::Expr::Binary(operator, left, right) => {
                let operator = match operator {
                    Binary::Add => Operator::Add,
                    Binary::Sub => Operator::Subtract,
                    Binary::Mul => Operator::Multiply,
                    Binary::Div => Operator::Divide,
                    _ => return None,
                };
                return Some(binary(operator, self.expression(left)?, self.expression(right)?));
            }
            ast::Expr::Unary(Unary::Deref, pointer) => Operand::Pointee(self.parameter(pointer)?),
            ast::Expr::Member { object, field, arrow: true } => {
                Operand::Member(self.parameter(object)?, field.into())
            }
            _ => Operand::Argument(self.parameter(at)?),
        };
        Some(Expr::Operand(operand))
    }

    /// The parameter that an expression names.
    fn parameter(&self, at: ExprRef) -> Option<Parameter> {
        let id = self.unit.resolve(at)?;
        let is_named = |param: &Param<'_>| self.unit.declared_by(&param.declarator) == Some(id);
        self.params.iter().position(is_named).map(Parameter)
    }
}

impl<'a> Analyser<'_, 'a> {
    /// Records the promises of a function, or of a name whose type `ty` leads to functions. It
    /// inherits those of its typedef and of its `previous` declaration.
    pub(crate) fn note_promises(
        &mut self,
        spec: &TypeSpec<'a>,
        declarator: &Declarator<'a>,
        ty: &Type,
        previous: Option<DeclarationId>,
    ) {
        let (Some(function), Some((_, (at, _)))) = (function_in(ty), declarator.name()) else {
            return;
        };
        let (unit, params) = (self.model(), parameters_in(declarator));
        let origin_of_type = match spec.unqualified() {
            _ if params.is_some() => None,
            TypeSpec::Name(name) => self.lookup(name),
            TypeSpec::TypeofValue(value) => unit.resolve(*value),
            _ => None,
        };
        let mut promises = Promises::default();
        if let Some(inherited) = origin_of_type.and_then(|id| unit.promises(id)) {
            // `noreturn`, `malloc` and `pure` are not part of a function's type.
            promises = Promises {
                never_returns: inherited.never_returns && !matches!(ty, Type::Function(_)),
                returns_new: false,
                is_pure: false,
                deallocators: BTreeSet::new(),
                ..inherited.clone()
            };
        }
        if let Some(earlier) = previous.and_then(|id| unit.promises(id)) {
            promises.merge(earlier);
        }
        let annotations = self.ast.annotations.get(&at);
        promises.never_returns |=
            annotations.is_some_and(|all| all.contains(&Annotation::Noreturn));

        let params = params.unwrap_or_default();
        let mut translation = Translation { unit, function, params, promises };
        for promise in self.ast.promises(at) {
            translation.attribute(promise);
        }
        for (position, param) in params.iter().enumerate() {
            if let Some(length) = length_in(&param.declarator)
                && self.ast.static_lengths.contains(&length)
            {
                translation.static_array(Position(position), length);
            }
        }
        let promises = translation.promises;
        if promises != Promises::default() {
            self.tables.promises.insert(at, promises);
        }
    }
}

impl<'a> UnitModel<'a> {
    /// What a declaration and the earlier ones of its name promise about calls, if anything.
    pub fn promises(self, id: DeclarationId) -> Option<&'a Promises> {
        self.tables.promises.get(&self.declaration(id).at)
    }

    /// The promises of the declaration of the function pointer through which `callee` calls, such
    /// as the member `f` in `s->f(x)`.
    pub fn promises_of_pointer(self, callee: ExprRef) -> Option<&'a Promises> {
        match *self.ast.expr(callee) {
            ast::Expr::Unary(Unary::Deref, inner) | ast::Expr::Index(inner, _) => {
                self.promises_of_pointer(inner)
            }
            ast::Expr::Member { .. } => self.tables.promises.get(&self.member_declaration(callee)?),
            _ => self.promises(self.resolve(callee)?),
        }
    }

    /// The member `name` of the structure from which an expression selects a member.
    fn sibling(self, member: ExprRef, name: &str) -> Option<&'a Member> {
        let ast::Expr::Member { object, arrow, .. } = *self.ast.expr(member) else { return None };
        let Type::Record(index) = self.accessed_type(object, arrow) else { return None };
        find_member(self.records, index, name).map(|(_, found)| found)
    }

    /// The source offset of the declaration of `m`, if the expression `member` is `s.m` or `p->m`.
    pub fn member_declaration(self, member: ExprRef) -> Option<u32> {
        let ast::Expr::Member { field, .. } = *self.ast.expr(member) else { return None };
        self.sibling(member, field)?.declared_at
    }

    /// The attribute such as `counted_by` on the declaration of `m`, if the expression `member` is
    /// `s.m` or `p->m`.
    pub fn count_of(self, member: ExprRef) -> Option<&'a Count> {
        self.ast.count_of(self.member_declaration(member)?)
    }

    /// The type of `__builtin_counted_by_ref(member)`.
    pub(crate) fn count_reference_type(self, member: ExprRef) -> Type {
        let counter = self.count_of(member).and_then(|count| self.sibling(member, &count.member));
        Type::Pointer(counter.map_or(Type::Void, |counter| counter.ty.clone()).into())
    }

    /// Whether a trailing array of `length` elements, declared at the source offset `member`,
    /// counts as a flexible array member.
    pub fn is_flexible_length(self, member: u32, length: u64) -> bool {
        self.flexible_arrays(member).include(length)
    }

    /// The rule for a trailing array that is declared at the source offset `member`: that of its
    /// `strict_flex_array` attribute, or else of `-fstrict-flex-arrays`.
    pub fn flexible_arrays(self, member: u32) -> cfa::FlexibleArrays {
        let own = self.ast.promises(member).find_map(|promise| match promise {
            Promise::StrictFlexArray(level) => Some(*level),
            _ => None,
        });
        own.unwrap_or(self.options.dialect.flexible_arrays)
    }

    /// Whether an array of `length` elements stands for a flexible array member.
    pub fn is_flexible(self, array: ExprRef, length: u64) -> bool {
        self.is_last_member(array)
            && self.member_declaration(array).is_none_or(|at| self.is_flexible_length(at, length))
    }
}
