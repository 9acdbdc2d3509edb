// SPDX-License-Identifier: Apache-2.0
//! Enumerations as gcc 12 implements them, including values outside the range of `int`.
//!
//! Since C23 (6.7.3.3), one such value gives all constants the type of the enumeration, and gcc 14
//! applies that rule in every mode. A use that can tell the difference is reported as an
//! assumption.

use cfa::ir::IntTy;
use rustc_hash::FxHashSet;

use crate::ast::{Ast, Decl, Expr, ExprRef, Item, Stmt, TypeSpec};
use crate::attributes::LayoutAttribute;
use crate::types::{Type, int};

use super::assumptions::Assumption;
use super::{Binding, Lower, Tag, Val};

const UNSIGNED: Type = int(32, false);

impl<'a> Lower<'a> {
    /// Declares an enumeration. Its type is unsigned unless a value is negative, and has 32 bits if
    /// they suffice. With `packed` it has the fewest bits that do; other attributes make it unknown.
    pub(super) fn enumeration(
        &mut self,
        tag: Option<&'a str>,
        items: Option<&'a [(&'a str, Option<ExprRef>)]>,
        attribute: LayoutAttribute,
    ) -> Type {
        let Some(items) = items else {
            return tag.map_or(UNSIGNED, |tag| self.enumeration_named(tag));
        };
        let values = self.enumerator_values(items);
        let holds_all = |ty: &IntTy| {
            values.as_ref().is_some_and(|all| all.iter().all(|value| fits(*value, *ty)))
        };
        let widths = if attribute.packed { &[8, 16, 32, 64][..] } else { &[32, 64] };
        let mut candidates =
            widths.iter().flat_map(|&bits| [false, true].map(|signed| IntTy { bits, signed }));
        let ty = candidates.find(holds_all).map_or(Type::Unknown("enumeration"), Type::Int);
        let wide = !holds_all(&IntTy::INT);
        for (at, (name, _)) in items.iter().enumerate() {
            let binding = match (&ty, &values) {
                (Type::Int(_), Some(values)) if fits(values[at], IntTy::INT) => {
                    self.scopes
                        .last_mut()
                        .expect("there is a scope")
                        .retyped_in_c23
                        .extend(wide.then_some(*name));
                    Binding::Const(values[at], Type::INT)
                }
                (Type::Int(_), Some(values)) => Binding::Const(values[at], ty.clone()),
                _ => Binding::Opaque(ty.clone()),
            };
            self.bind(name, binding, None);
        }
        let plain = LayoutAttribute { packed: false, ..attribute } == LayoutAttribute::default();
        let ty =
            if plain { ty } else { Type::Unknown("value of an enumeration with an attribute") };
        let tags = &mut self.scopes.last_mut().expect("there is a scope").tags;
        if let Some(Tag::ForwardEnum(first)) =
            tag.and_then(|tag| tags.insert(tag, Tag::Enum(ty.clone())))
            && ty != UNSIGNED
        {
            self.wanted.forward_enums.insert(first, ty.clone());
        }
        ty
    }

    /// The type `enum tag`. Before its definition (a GNU extension) it is taken to be `unsigned`;
    /// a definition that contradicts this requests another pass.
    fn enumeration_named(&mut self, tag: &'a str) -> Type {
        let first = match self.find_tag(tag) {
            Some(Tag::Enum(ty)) => return ty.clone(),
            Some(Tag::ForwardEnum(first)) => *first,
            Some(Tag::Record(_)) | None => {
                self.scopes
                    .last_mut()
                    .expect("there is a scope")
                    .tags
                    .insert(tag, Tag::ForwardEnum(tag.as_ptr()));
                tag.as_ptr()
            }
        };
        self.feedback.forward_enums.get(&first).cloned().unwrap_or(UNSIGNED)
    }

    /// The values of the enumerators; `None` if one is not constant or overflows. Within the list,
    /// a constant outside the range of `int` has the type of its expression.
    fn enumerator_values(&mut self, items: &'a [(&'a str, Option<ExprRef>)]) -> Option<Vec<i128>> {
        let (mut value, mut ty) = (0, IntTy::INT);
        let mut values = Vec::new();
        for (name, explicit) in items {
            if let Some(explicit) = explicit {
                let Val::Int(expr, _) = self.unevaluated(|lower| lower.value(*explicit)) else {
                    return None;
                };
                (value, ty) = (self.exprs.as_const(expr)?, self.exprs.ty(expr));
            }
            ty = [IntTy::INT, ty].into_iter().find(|ty| fits(value, *ty))?;
            self.bind(name, Binding::Const(value, Type::Int(ty)), None);
            values.push(value);
            value += 1;
        }
        Some(values)
    }

    /// Records whether the use of an enumeration constant depends on the compiler's version.
    pub(super) fn note_enumerator(&mut self, at: ExprRef, name: &str) {
        let (scope, ast) =
            (self.scopes.iter().rfind(|scope| scope.names.contains_key(name)), self.ast());
        if scope.is_some_and(|scope| scope.retyped_in_c23.contains(name))
            && !self.converted.entry(self.file).or_insert_with(|| converted(ast)).contains(&at.0)
        {
            self.rely_on(Assumption::EnumeratorIsInt, self.expr_range(at));
        }
    }
}

fn fits(value: i128, ty: IntTy) -> bool {
    ty.wrap(value) == value
}

/// Expressions that are immediately converted to a given type, so that only their values matter.
fn converted(ast: &Ast<'_>) -> FxHashSet<u32> {
    let initialisers = |decl: &Decl<'_>| match decl.spec.unqualified() {
        TypeSpec::Name("__auto_type" | "auto") => Vec::new(),
        _ => decl.items.iter().filter_map(|(_, init, _)| *init).collect(),
    };
    let in_exprs = ast.exprs.iter().flat_map(|(expr, _)| match expr {
        Expr::Assign(None, _, value) | Expr::Cast(_, value) | Expr::Index(_, value) => vec![*value],
        Expr::Init(items) => items.iter().map(|item| item.value).collect(),
        _ => Vec::new(),
    });
    let in_stmts = ast.stmts.iter().flat_map(|(stmt, _)| match stmt {
        Stmt::Return(Some(value)) | Stmt::Case(Some((value, _)), _) => vec![*value],
        Stmt::Decl(decl) => initialisers(decl),
        _ => Vec::new(),
    });
    let in_items = ast.items.iter().flat_map(|item| match item {
        Item::Decl(decl) => initialisers(decl),
        Item::Function { .. } => Vec::new(),
    });
    in_exprs.chain(in_stmts).chain(in_items).map(|at| at.0).collect()
}
