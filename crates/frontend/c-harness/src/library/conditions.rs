// SPDX-License-Identifier: Apache-2.0
//! What must hold before a call: what the function asserts, and where other conditions come from.

use c_syntax::ast::{Expr, Stmt, StmtRef, Storage};
use c_syntax::tokenize;

use super::effects::Use;
use super::interface::{Function, Parameter};
use super::knowledge::Basis;
use crate::code::mentions;
use crate::preconditions;
use crate::unit::{Renaming, Unit, is_member};

/// The guessed precondition of a second call of a function that may be meant to be called once.
pub(super) const REPEATED: &str = "0";
/// What stands for the guessed precondition of a call after the global state has been released.
pub(super) const RESTARTED: &str = "!1";

/// A C expression over the parameters of a function.
#[derive(Clone)]
pub(super) struct Condition {
    pub(super) text: String,
    pub(super) basis: Basis,
}

impl Condition {
    pub(super) fn mentions(&self, name: &str) -> bool {
        mentions(&self.text, name)
    }

    /// Whether the caller of `function` seems to be responsible for this assertion, as for
    /// `assert(s->count > 0)` in a `stack_pop` if another function tells the count. Any other assertion
    /// about the state of the `object` alone is an invariant of the library, which must be proved.
    pub(super) fn binds_caller(
        &self,
        function: &Function<'_>,
        object: usize,
        family: &[&Function<'_>],
    ) -> bool {
        let mut others = function.params.iter().enumerate().filter(|&(at, _)| at != object);
        let tokens = tokenize(&self.text);
        let reads = |member| {
            (0..tokens.len()).any(|at| tokens[at].text == member && is_member(&tokens, at))
        };
        let is_observable = family
            .iter()
            .any(|it| it.name != function.name && it.is_query() && it.needed_members(0).any(reads));
        // An invariant such as `count <= capacity` includes its limit, and a precondition leaves room.
        let leaves_room = !tokens.iter().any(|token| matches!(token.text, "<=" | ">=" | "=="));
        let reads_contents = tokens.iter().any(|token| matches!(token.text, "*" | "["));
        others.any(|(_, param)| self.mentions(param.name))
            || family.iter().any(|it| self.mentions(it.name))
            || is_observable && leaves_room && !reads_contents
    }

    /// Whether another unit seems to know all the names in this condition of `function`.
    pub(super) fn is_visible(&self, function: &Function<'_>, unit: &Unit<'_>) -> bool {
        tokenize(&self.text).iter().all(|token| {
            !token.text.starts_with(|first: char| first.is_alphabetic() || first == '_')
                || function.params.iter().any(|param| param.name == token.text)
                || unit.tokens.iter().any(|known| known.text == token.text)
        })
    }
}

/// The assertions with which a function starts, except that a pointer parameter is not null.
///
/// A leading local variable stands for its initialiser: `node *top = q->top; assert(top);` gives
/// `q->top`.
pub(super) fn asserted<'a>(
    unit: &Unit<'a>,
    body: StmtRef,
    params: &[Parameter<'a>],
) -> Vec<Condition> {
    let aliases = aliases(unit, body);
    let names = Vec::from_iter(params.iter().map(|it| it.name));
    let locals = Vec::from_iter(aliases.keys().copied());
    let found = preconditions::find(unit, body, &names, &locals).into_iter();
    let found = found.map(|it| Condition { text: it.text(unit, &aliases), basis: Basis::Asserted });
    let is_about_null = |condition: &Condition| {
        let text = condition.text.replace(' ', "").replace("void*", "");
        tokenize(&text).iter().all(|token| {
            matches!(token.text, "(" | ")" | "0" | "!" | "!=" | "==" | "&&" | "||")
                || params.iter().any(|it| it.name == token.text && it.ty.target().is_some())
        })
    };
    found.filter(|it| !is_about_null(it)).collect()
}

/// The initial value of each scalar variable in the outermost block, in terms of the parameters.
fn aliases<'a>(unit: &Unit<'a>, body: StmtRef) -> Renaming<'a> {
    let mut aliases = Renaming::new();
    let Stmt::Block(stmts) = unit.ast.stmt(body) else { return aliases };
    for &stmt in stmts {
        let Stmt::Decl(decl) = unit.ast.stmt(stmt) else { continue };
        for (declarator, value, _) in &decl.items {
            if decl.storage == Storage::None
                && let Some(ty) = unit.type_of(declarator)
                && (ty.is_number() || ty.target().is_some())
                && let (Some((name, _)), Some(value)) = (declarator.name(), *value)
                && let (Some(cast), Some(id)) = (ty.declare(""), unit.model.declared_by(declarator))
            {
                let text = unit.text(value, &aliases);
                let is_plain = matches!(unit.ast.expr(value), Expr::Member { .. } | Expr::Ident(_))
                    && unit.model.type_of(value) == unit.model.declaration(id).ty;
                aliases.insert(name, if is_plain { text } else { format!("(({cast})({text}))") });
            }
        }
    }
    aliases
}

/// Whether a function accesses memory at an offset that its caller must keep in range.
pub(super) fn is_untested_offset(function: &Function<'_>, at: usize) -> bool {
    function.uses(at, Use::Offset)
        && ![Use::Tested, Use::Masked, Use::AllocationSize].iter().any(|&it| function.uses(at, it))
}
