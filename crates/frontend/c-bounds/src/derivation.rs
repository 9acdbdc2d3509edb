// SPDX-License-Identifier: Apache-2.0
//! What the value of a pointer expression is computed from.
//!
//! The bounds follow a pointer through sums, conversions, conditional expressions, and searches such as `strchr`. A
//! row that does not bound its pointers has the bounds of its table.

use c_sema::UnitModel;
use c_sema::compatibility::interchangeable;
use c_sema::types::Type;
use c_spec::Fact;
use c_syntax::ast::{Ast, Binary, Expr, ExprRef, Stmt, Unary};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::holders::Program;
use crate::reaches::{Reach, Reaches};

/// What a pointer is computed from by additions and conversions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Derivation {
    /// An expression that selects a member array or a row, and the size of that array in bytes.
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

/// What the derivations in one unit depend on, besides its syntax.
#[derive(Default)]
pub(crate) struct UnitFacts {
    reaches: FxHashMap<ExprRef, Reaches>,
    /// The calls of the library that return a pointer into their first argument. A function of the user is none, whatever its name.
    searches: FxHashSet<ExprRef>,
}

impl UnitFacts {
    pub(crate) fn new(
        program: &Program<'_, '_>,
        file: usize,
        reaches: FxHashMap<ExprRef, Reaches>,
    ) -> Self {
        let unit = program.units[file];
        let calls = (0..).map(ExprRef).zip(&unit.ast().exprs).filter(|&(at, (expr, _))| {
            matches!(*expr, Expr::Call(callee, _) if is_search(unit, at) && program.defined(file, callee).is_none())
        });
        UnitFacts { reaches, searches: calls.map(|(at, _)| at).collect() }
    }
}

/// The derivations of the pointers in one unit.
#[derive(Clone, Copy)]
pub struct Derivations<'d> {
    pub(crate) unit: UnitModel<'d>,
    /// `None` for a model of the library, and if bounds are not checked.
    pub(crate) facts: Option<&'d UnitFacts>,
}

impl Derivations<'_> {
    fn reaches(self, array: ExprRef) -> Option<Reaches> {
        self.facts?.reaches.get(&array).copied()
    }

    /// The reach of a subscript that is applied to the expression `array`.
    pub fn reach_of_subscript(self, array: ExprRef) -> Reach {
        self.reaches(array).map_or(Reach::Array, |it| it.subscript)
    }

    /// The reach of the pointers that are derived from the expression `array`.
    pub fn reach_of_pointers(self, array: ExprRef) -> Reach {
        self.reaches(array).map_or(Reach::Beyond, |it| it.pointers)
    }

    /// If `at` is a call of the library that returns a pointer into one of its arguments, such as `strchr(text, ':')`
    /// or `strcpy(to, from)`, possibly with a cast: that argument. The result may be null.
    pub fn returned_argument(self, at: ExprRef) -> Option<ExprRef> {
        let at = self.unit.chosen(at);
        match *self.unit.ast().expr(at) {
            Expr::Cast(_, operand) | Expr::Assign(None, _, operand) => {
                self.returned_argument(operand)
            }
            Expr::Call(_, ref args) if self.facts?.searches.contains(&at) => args.first().copied(),
            _ => None,
        }
    }

    /// What the expression `pointer` is derived from, if that may bound it more tightly than its object.
    pub fn of(self, pointer: ExprRef) -> Option<Derivation> {
        let unit = self.unit;
        let (ast, pointer) = (unit.ast(), unit.chosen(pointer));
        if let Some(reaches) = self.reaches(pointer).filter(|it| it.pointers != Reach::Beyond) {
            return Some(Derivation::Member(pointer, reaches.size));
        }
        let of_sum = |left, right| self.of(pointer_operand(unit, left, right));
        match *ast.expr(pointer) {
            Expr::Call(..) if let Some(start) = self.returned_argument(pointer) => self.of(start),
            Expr::Unary(Unary::AddrOf, lvalue)
                if let Expr::Unary(Unary::Deref, operand) = *ast.expr(lvalue) =>
            {
                self.of(operand)
            }
            Expr::Block(ref statements)
                if let Stmt::Expr(last) = *ast.stmt(*statements.last()?) =>
            {
                self.of(last)
            }
            // The initialiser of a pointer may stand in braces.
            Expr::Init(ref items) => self.of(items.first()?.value),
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
            Expr::Unary(Unary::AddrOf, array) if matches!(unit.type_of(array), Type::Array(..)) => {
                self.of(array)
            }
            Expr::Update { target, .. } | Expr::Assign(_, target, _) => self.of(target),
            Expr::Comma(ref parts) => self.of(*parts.last()?),
            _ if steps_back_to_header(ast, pointer) || is_generic_container_of(unit, pointer) => {
                None
            }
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
                self.of(rows)
            }
            Expr::Cond(condition, yes, no) => {
                let yes = yes.unwrap_or(condition);
                let is_derived = self.of(yes).or_else(|| self.of(no)).is_some();
                is_derived.then_some(Derivation::Choice { condition, arms: [yes, no] })
            }
            Expr::Cast(_, operand) => self.converted(operand, &unit.type_of(pointer)),
            _ => None,
        }
    }

    /// The [derivation](Self::of) of `pointer` after its conversion to `ty`. A pointer that becomes one to a structure may be
    /// meant to reach all of that structure.
    pub fn converted(self, pointer: ExprRef, ty: &Type) -> Option<Derivation> {
        let Type::Pointer(target) = ty else { return None };
        let unit = self.unit;
        let derivation = self.of(pointer)?;
        let is_same =
            || interchangeable(target, &unit.accessed_type(pointer, true), unit.records());
        (!matches!(**target, Type::Record(_)) || is_same()).then_some(derivation)
    }

    /// Whether the lvalue `element`, such as `s.m[i]` or `*p`, may be an element of a member array.
    pub fn may_be_element_of_member(self, element: ExprRef) -> bool {
        let unit = self.unit;
        let pointer = match *unit.ast().expr(unit.chosen(element)) {
            Expr::Index(left, right) => pointer_operand(unit, left, right),
            Expr::Unary(Unary::Deref, pointer) => pointer,
            _ => return false,
        };
        is_named_array(unit, pointer) || self.of(pointer).is_some()
    }

    /// The members and holders from which `value` may be derived after its conversion to `ty`, if any, each with the
    /// expression that is derived from it. None of them is a [`Derivation::Choice`].
    pub(crate) fn sources(self, value: ExprRef, ty: Option<&Type>) -> Vec<(ExprRef, Derivation)> {
        let derive = |value| match ty {
            Some(ty) => self.converted(value, ty),
            None => self.of(value),
        };
        match derive(value) {
            Some(Derivation::Choice { arms, .. }) => {
                arms.into_iter().flat_map(|arm| self.sources(arm, ty)).collect()
            }
            other => Vec::from_iter(other.map(|derivation| (value, derivation))),
        }
    }

    /// Whether `value` has the very address of the member or holder from which it is derived.
    pub(crate) fn keeps_address(self, value: ExprRef) -> bool {
        let unit = self.unit;
        let value = unit.chosen(value);
        match *unit.ast().expr(value) {
            Expr::Cast(_, operand) | Expr::Assign(None, operand, _) => self.keeps_address(operand),
            Expr::Cond(condition, yes, no) => [yes.unwrap_or(condition), no]
                .into_iter()
                .all(|it| self.of(it).is_none() || self.keeps_address(it)),
            _ => matches!(
                self.of(value),
                Some(Derivation::Member(source, _) | Derivation::Held(source)) if source == value
            ),
        }
    }
}

/// Whether `call` names a function with the name of one of the library that returns a pointer into its first argument.
pub(crate) fn is_search(unit: UnitModel<'_>, call: ExprRef) -> bool {
    let Expr::Call(callee, _) = *unit.ast().expr(call) else { return false };
    matches!(*unit.ast().expr(callee), Expr::Ident(name) if Fact::ReturnsIntoFirstArgument.holds_for(cfa::plain_name(name)))
        && !matches!(unit.type_of(callee), Type::Pointer(_))
}

/// The operand of the casts with which `at` starts.
pub fn without_casts(ast: &Ast<'_>, mut at: ExprRef) -> ExprRef {
    while let Expr::Cast(_, operand) = *ast.expr(at) {
        at = operand;
    }
    at
}

/// The member expression `s.m` in an argument of the form `s.m`, `s.m + i` or `&s.m[i]`, possibly
/// with a cast. The test is syntactic, so the member need not be an array.
pub fn named_member(ast: &Ast<'_>, argument: ExprRef) -> Option<ExprRef> {
    let mut argument = without_casts(ast, argument);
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

/// Whether `pointer` is a member array or one of its rows, as `s.m` and `s.m[i]` are. The check of a subscript then
/// keeps each access through `pointer` within that member.
pub fn is_named_array(unit: UnitModel<'_>, pointer: ExprRef) -> bool {
    match *unit.ast().expr(unit.chosen(pointer)) {
        Expr::Member { .. } => true,
        Expr::Index(left, right) => is_named_array(unit, pointer_operand(unit, left, right)),
        _ => false,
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
