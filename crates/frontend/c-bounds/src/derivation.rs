// SPDX-License-Identifier: Apache-2.0
//! What the value of a pointer expression is computed from.
//!
//! The bounds follow a pointer through sums, conversions, conditional expressions, and searches such as `strchr`. All
//! rows of a member with several dimensions have the bounds of that member.

use c_sema::compatibility::interchangeable;
use c_sema::layout::{find_member, size_align};
use c_sema::types::Type;
use c_sema::{DeclarationKind, UnitModel};
use c_spec::Fact;
use c_syntax::ast::{Ast, Binary, Expr, ExprRef, Stmt, Storage, Unary};

/// What a pointer is computed from by additions and conversions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Derivation {
    /// An expression that selects a member array, and the size of that array in bytes.
    Member(ExprRef, u64),
    /// An lvalue or a call, which yields the pointer that some holder has.
    Held(ExprRef),
    /// A conditional expression of which an arm has a derivation.
    Choice {
        /// The condition, which identifies the expression.
        condition: ExprRef,
        /// The two arms.
        arms: [ExprRef; 2],
    },
}

/// What the expression `pointer` is derived from, if that may bound it more tightly than its object.
pub fn derivation(unit: UnitModel<'_>, pointer: ExprRef) -> Option<Derivation> {
    let (ast, pointer) = (unit.ast(), unit.chosen(pointer));
    let of_sum = |left, right| derivation(unit, pointer_operand(unit, left, right));
    match *ast.expr(pointer) {
        Expr::Call(..) if let Some(start) = returned_argument(unit, pointer) => {
            derivation(unit, start)
        }
        Expr::Unary(Unary::AddrOf, lvalue)
            if let Expr::Unary(Unary::Deref, operand) = *ast.expr(lvalue) =>
        {
            derivation(unit, operand)
        }
        Expr::Block(ref statements) if let Stmt::Expr(last) = *ast.stmt(*statements.last()?) => {
            derivation(unit, last)
        }
        // The initialiser of a pointer may stand in braces.
        Expr::Init(ref items) => derivation(unit, items.first()?.value),
        Expr::Ident(_)
        | Expr::Member { .. }
        | Expr::Compound(..)
        | Expr::Index(..)
        | Expr::Unary(Unary::Deref, _)
        | Expr::Call(..)
            if is_data_pointer(&unit.type_of(pointer)) =>
        {
            Some(Derivation::Held(pointer))
        }
        Expr::Member { .. } => {
            Some(Derivation::Member(pointer, size_of_bounded_member(unit, pointer)?))
        }
        Expr::Update { target, .. } | Expr::Assign(_, target, _) => derivation(unit, target),
        Expr::Comma(ref parts) => derivation(unit, *parts.last()?),
        _ if steps_back_to_header(ast, pointer) || is_generic_container_of(unit, pointer) => None,
        Expr::Binary(Binary::Add | Binary::Sub, left, right)
            if let ty = unit.type_of(pointer)
                && (ty.is_pointer_like() || matches!(ty, Type::Unknown(_))) =>
        {
            of_sum(left, right)
        }
        Expr::Unary(Unary::AddrOf, element)
            if let Expr::Index(array, index) = *ast.expr(element) =>
        {
            of_sum(array, index)
        }
        Expr::Index(array, index) if matches!(unit.type_of(pointer), Type::Array(..)) => {
            of_sum(array, index)
        }
        Expr::Unary(Unary::Deref, rows) if matches!(unit.type_of(pointer), Type::Array(..)) => {
            match *ast.expr(rows) {
                Expr::Unary(Unary::AddrOf, array) => derivation(unit, array),
                _ => derivation(unit, rows),
            }
        }
        Expr::Cond(condition, yes, no) => {
            let yes = yes.unwrap_or(condition);
            let is_derived = derivation(unit, yes).or_else(|| derivation(unit, no)).is_some();
            is_derived.then_some(Derivation::Choice { condition, arms: [yes, no] })
        }
        // A converted pointer to the first member points to the structure (C17 6.7.2.1p15).
        Expr::Cast(_, operand) if !is_first_member(unit, operand) => {
            converted_derivation(unit, operand, &unit.type_of(pointer))
        }
        _ => None,
    }
}

/// The [`derivation`] of `pointer` after its conversion to `ty`. A pointer that becomes one to a structure may be
/// meant to reach all of that structure.
pub fn converted_derivation(
    unit: UnitModel<'_>,
    pointer: ExprRef,
    ty: &Type,
) -> Option<Derivation> {
    let Type::Pointer(target) = ty else { return None };
    if **target == Type::Void && is_first_member(unit, pointer) {
        return None;
    }
    let derivation = derivation(unit, pointer)?;
    let is_same = || interchangeable(target, &unit.accessed_type(pointer, true), unit.records());
    (!matches!(**target, Type::Record(_)) || is_same()).then_some(derivation)
}

/// If `at` is a call of the library that returns a pointer into one of its arguments, such as `strchr(text, ':')`
/// or `strcpy(to, from)`, possibly with a cast: that argument. The result may be null.
pub fn returned_argument(unit: UnitModel<'_>, at: ExprRef) -> Option<ExprRef> {
    match *unit.ast().expr(unit.chosen(at)) {
        Expr::Cast(_, operand) | Expr::Assign(None, _, operand) => returned_argument(unit, operand),
        Expr::Call(callee, ref args) if let Expr::Ident(name) = *unit.ast().expr(callee) => {
            let is_derived = Fact::ReturnsIntoFirstArgument.holds_for(cfa::plain_name(name))
                && is_external_function(unit, callee);
            args.first().copied().filter(|_| is_derived)
        }
        _ => None,
    }
}

/// Whether the identifier `callee` names a function with external linkage. Only then does C reserve a name of the
/// library for that function (C17 7.1.3).
fn is_external_function(unit: UnitModel<'_>, callee: ExprRef) -> bool {
    let ids = unit.resolve(callee).into_iter().flat_map(|id| unit.history(id));
    ids.map(|id| unit.declaration(id))
        .all(|it| it.kind == DeclarationKind::Function && it.storage != Storage::Static)
}

/// The member expression `s.m` in an argument of the form `s.m`, `s.m + i` or `&s.m[i]`, possibly
/// with a cast. The test is syntactic, so the member need not be an array.
pub fn named_member(ast: &Ast<'_>, mut argument: ExprRef) -> Option<ExprRef> {
    while let Expr::Cast(_, inner) = ast.expr(argument) {
        argument = *inner;
    }
    loop {
        argument = match *ast.expr(argument) {
            Expr::Member { .. } => return Some(argument),
            _ if steps_back_to_header(ast, argument) => return None,
            Expr::Binary(Binary::Add | Binary::Sub, left, _) => left,
            Expr::Unary(Unary::AddrOf, element) => match *ast.expr(element) {
                Expr::Index(array, _) => array,
                _ => return None,
            },
            _ => return None,
        };
    }
}

/// Whether the lvalue `element`, such as `s.m[i]` or `*p`, may be an element of a member array.
pub fn may_be_element_of_member(unit: UnitModel<'_>, element: ExprRef) -> bool {
    let pointer = match *unit.ast().expr(unit.chosen(element)) {
        Expr::Index(left, right) => pointer_operand(unit, left, right),
        Expr::Unary(Unary::Deref, pointer) => pointer,
        _ => return false,
    };
    is_named_array(unit, pointer) || derivation(unit, pointer).is_some()
}

/// Whether `pointer` is a member array or one of its rows, as `s.m` and `s.m[i]` are. The check of a subscript then
/// keeps each access through `pointer` within that member.
pub fn is_named_array(unit: UnitModel<'_>, pointer: ExprRef) -> bool {
    match *unit.ast().expr(unit.chosen(pointer)) {
        Expr::Member { .. } => true,
        Expr::Index(left, right) => is_named_array(unit, pointer_operand(unit, left, right)),
        _ => false,
    }
}

/// The members and holders from which `value` may be derived after its conversion to `ty`, if any, each with the
/// expression that is derived from it. None of them is a [`Derivation::Choice`].
pub(crate) fn sources(
    unit: UnitModel<'_>,
    value: ExprRef,
    ty: Option<&Type>,
) -> Vec<(ExprRef, Derivation)> {
    let derive = |value| match ty {
        Some(ty) => converted_derivation(unit, value, ty),
        None => derivation(unit, value),
    };
    match derive(value) {
        Some(Derivation::Choice { arms, .. }) => {
            arms.into_iter().flat_map(|arm| sources(unit, arm, ty)).collect()
        }
        other => Vec::from_iter(other.map(|derivation| (value, derivation))),
    }
}

/// Whether `value` has the very address of the member or holder from which it is derived.
pub(crate) fn keeps_address(unit: UnitModel<'_>, value: ExprRef) -> bool {
    let value = unit.chosen(value);
    match *unit.ast().expr(value) {
        Expr::Cast(_, operand) | Expr::Assign(None, operand, _) => keeps_address(unit, operand),
        Expr::Cond(condition, yes, no) => [yes.unwrap_or(condition), no]
            .into_iter()
            .all(|it| derivation(unit, it).is_none() || keeps_address(unit, it)),
        _ => matches!(
            derivation(unit, value),
            Some(Derivation::Member(source, _) | Derivation::Held(source)) if source == value
        ),
    }
}

/// The operand of a sum or a subscript that is the pointer.
pub fn pointer_operand(unit: UnitModel<'_>, left: ExprRef, right: ExprRef) -> ExprRef {
    // The result of a builtin may have an unknown type.
    let is_reversed =
        unit.type_of(right).is_pointer_like() && !unit.type_of(left).is_pointer_like();
    if is_reversed { right } else { left }
}

/// Whether `ty` is a pointer to anything but a function.
pub(crate) fn is_data_pointer(ty: &Type) -> bool {
    matches!(ty, Type::Pointer(target) if !matches!(**target, Type::Function(_)))
}

/// Whether `pointer` leaves its member on purpose, as the difference in `container_of` does. A step back from a sum,
/// as in `p + n - sizeof x`, does not.
fn steps_back_to_header(ast: &Ast<'_>, pointer: ExprRef) -> bool {
    let Expr::Binary(Binary::Sub, left, right) = *ast.expr(pointer) else { return false };
    is_distance_to_header(ast, right) && !matches!(ast.expr(left), Expr::Binary(Binary::Add, ..))
}

/// Whether `pointer` has the form `(char *)key - offset`, where `key` is a `void *` and `offset` is a variable or member. A generic
/// container finds its element that way, with an `offsetof` that its user has given it.
fn is_generic_container_of(unit: UnitModel<'_>, pointer: ExprRef) -> bool {
    let ast = unit.ast();
    let Expr::Binary(Binary::Sub, left, offset) = *ast.expr(pointer) else { return false };
    let Expr::Cast(_, key) = *ast.expr(left) else { return false };
    matches!(ast.expr(offset), Expr::Ident(_) | Expr::Member { .. })
        && matches!(unit.type_of(key), Type::Pointer(target) if *target == Type::Void)
}

/// Whether `at` is an `offsetof` or a `sizeof`, by which a pointer steps back to the start of its structure.
pub(crate) fn is_distance_to_header(ast: &Ast<'_>, at: ExprRef) -> bool {
    match *ast.expr(at) {
        Expr::Cast(_, operand) => is_distance_to_header(ast, operand),
        // The address is that of `&((type *)0)->member`.
        Expr::Offsetof(..)
        | Expr::SizeofType(_)
        | Expr::SizeofValue(_)
        | Expr::Unary(Unary::AddrOf, _) => true,
        _ => false,
    }
}

/// Whether `at` selects an array at the start of its structure. A choice between such an array and another bounded
/// pointer is a choice between arrays, and not between structures.
fn is_first_member(unit: UnitModel<'_>, at: ExprRef) -> bool {
    if let Expr::Cond(_, Some(yes), no) = *unit.ast().expr(at) {
        return [yes, no]
            .into_iter()
            .all(|arm| is_first_member(unit, arm) || derivation(unit, arm).is_none());
    }
    let Expr::Member { object, field, arrow } = *unit.ast().expr(at) else { return false };
    let Type::Record(record) = unit.accessed_type(object, arrow) else { return false };
    find_member(unit.records(), record, field)
        .is_some_and(|(bit, member)| bit == 0 && matches!(member.ty, Type::Array(..)))
}

/// The size in bytes of the member array `at`, unless programs customarily go beyond such an array: a
/// trailing one, a part of a union, or one of a single element that marks where other members start.
fn size_of_bounded_member(unit: UnitModel<'_>, at: ExprRef) -> Option<u64> {
    let ty @ Type::Array(_, Some(2..)) = unit.type_of(at) else { return None };
    let (size, _) = size_align(&ty, unit.records(), unit.machine())?;
    (!unit.is_last_member(at) && unit.enclosing_unions(at).is_empty()).then_some(size)
}
