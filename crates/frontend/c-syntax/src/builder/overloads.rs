// SPDX-License-Identifier: Apache-2.0
//! Clang's attribute `overloadable`, with which its `<tgmath.h>` is written.
//!
//! Each overload is named by its declarator, such as `f(float x)`, so that it is an ordinary
//! function to later stages. A call lists the calls of all overloads in [`Ast::overloads`].

use rustc_hash::FxHashMap;

use crate::annotations::Annotation;
use crate::ast::{Ast, Declarator, Expr, ExprRef, Item};

use super::Builder;

impl<'a> Builder<'a, '_> {
    /// Renames the overloads at file scope, and records the candidates of their calls.
    pub(super) fn distinguish_overloads(&mut self) {
        if self.links.iter().all(|(_, link)| *link != Annotation::Overloadable) {
            return;
        }
        let overloads = rename(&mut self.ast, self.source);
        for at in 0..self.ast.exprs.len() {
            let (Expr::Call(callee, args), range) = self.ast.exprs[at].clone() else { continue };
            let Expr::Ident(name) = self.ast.expr(callee) else { continue };
            let Some(all) = overloads.get(name) else { continue };
            let mut candidates: Vec<ExprRef> = Vec::new();
            for (name, _) in all.iter().filter(|(_, declared)| *declared < range.0) {
                let candidate = self.push_expr(Expr::Ident(name), self.ast.expr_range(callee));
                // Whole-program analyses find calls in the arena.
                self.push_expr(Expr::Call(candidate, args.clone()), range);
                candidates.push(candidate);
            }
            self.ast.overloads.insert(callee.0, candidates);
        }
    }
}

/// Renames each `overloadable` function at file scope to its name followed by its parameter list,
/// such as `f(int x)`. Returns the new names and their offsets for each old name.
fn rename<'a>(ast: &mut Ast<'a>, source: &'a str) -> FxHashMap<&'a str, Vec<(&'a str, u32)>> {
    let mut overloads: FxHashMap<_, Vec<_>> = FxHashMap::default();
    for item in &mut ast.items {
        let declarators = match item {
            Item::Function { declarator, .. } => vec![declarator],
            Item::Decl(decl) => decl.items.iter_mut().map(|(declarator, ..)| declarator).collect(),
        };
        for (name, (start, _)) in declarators.into_iter().filter_map(Declarator::name_mut) {
            let links = ast.annotations.get(&start);
            if links.is_some_and(|links| links.contains(&Annotation::Overloadable)) {
                let signature = through_parameters(&source[start as usize..]);
                overloads.entry(*name).or_default().push((signature, start));
                *name = signature;
            }
        }
    }
    overloads
}

/// The prefix of `text` up to the end of its first parenthesised group, such as `f(int x)` of
/// `f(int x) { .. }`. The whole text if there is no such group.
fn through_parameters(text: &str) -> &str {
    let mut depth = 0u32;
    for (at, bracket) in text.match_indices(['(', ')']) {
        match (bracket, depth) {
            ("(", _) => depth += 1,
            (_, 1) => return &text[..=at],
            _ => depth = depth.saturating_sub(1),
        }
    }
    text
}
