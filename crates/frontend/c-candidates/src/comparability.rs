// SPDX-License-Identifier: Apache-2.0
//! Which variables it makes sense to compare (O'Callahan and Jackson, 1997).
//!
//! `length <= flags` may hold in all runs, but only by chance. Two variables or members are
//! *comparable* if a chain of comparisons, sums, subscripts and assignments in the unit links them.

use std::collections::BTreeMap;

use c_sema::UnitModel;
use c_syntax::ast::{Binary, Expr, ExprRef};
use itertools::Itertools;

/// A variable, by the index of its declaration, or all members with one name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Entity<'a> {
    Variable(usize),
    Member(&'a str),
}

/// The number of the class of each entity that meets another one in some operation.
pub(crate) struct Comparability<'a>(BTreeMap<Entity<'a>, usize>);

/// The entities that each entity meets in some operation.
#[derive(Default)]
struct Links<'a>(BTreeMap<Entity<'a>, Vec<Entity<'a>>>);

impl<'a> Comparability<'a> {
    pub(crate) fn of(unit: UnitModel<'a>) -> Self {
        let mut links = Links::default();
        for (expression, _) in &unit.ast().exprs {
            let operands = match *expression {
                Expr::Binary(op, left, right) if op.is_comparison() => [left, right],
                Expr::Binary(Binary::Add | Binary::Sub, left, right)
                | Expr::Assign(None | Some(Binary::Add | Binary::Sub), left, right)
                | Expr::Index(left, right) => [left, right],
                _ => continue,
            };
            links.link(operands.into_iter().filter_map(|it| entity(unit, it)));
        }
        for (id, declaration) in unit.declarations() {
            let value = declaration.initialiser.and_then(|it| entity(unit, it));
            links.link(value.into_iter().chain([Entity::Variable(id.index())]));
        }
        let mut classes = BTreeMap::new();
        for (class, &entity) in links.0.keys().enumerate() {
            if !classes.contains_key(&entity) {
                let members = cfa::reachable([entity], |it| links.0[&it].iter().copied());
                classes.extend(members.into_iter().map(|member| (member, class)));
            }
        }
        Self(classes)
    }

    /// The number that `entity` shares with the entities that are comparable with it, if there are any.
    pub(crate) fn class_of(&self, entity: Entity<'a>) -> Option<usize> {
        self.0.get(&entity).copied()
    }
}

impl<'a> Links<'a> {
    fn link(&mut self, entities: impl Iterator<Item = Entity<'a>>) {
        for (one, other) in entities.tuple_windows() {
            self.0.entry(one).or_default().push(other);
            self.0.entry(other).or_default().push(one);
        }
    }
}

/// An entity that is measured in the same unit as an expression: `n` for `(int)(n + 1)`.
fn entity(unit: UnitModel<'_>, at: ExprRef) -> Option<Entity<'_>> {
    match *unit.ast().expr(at) {
        Expr::Ident(_) => Some(Entity::Variable(unit.resolve(at)?.index())),
        Expr::Member { field, .. } => Some(Entity::Member(field)),
        Expr::Cast(_, inner) | Expr::Update { target: inner, .. } | Expr::Assign(_, inner, _) => {
            entity(unit, inner)
        }
        Expr::Binary(Binary::Add | Binary::Sub | Binary::Rem | Binary::BitAnd, left, right)
        | Expr::Cond(_, Some(left), right) => entity(unit, right).or_else(|| entity(unit, left)),
        _ => None,
    }
}
