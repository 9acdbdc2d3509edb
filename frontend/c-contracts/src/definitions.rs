// SPDX-License-Identifier: Apache-2.0
//! The function definitions of a unit as tokens, from which variants can be generated.

use c_syntax::ast::Item;

use crate::tokens::{self, Tokens};
use crate::unit::Unit;

/// A definition with a prototype and a fixed number of parameters.
pub(crate) struct Definition<'u, 't> {
    pub(crate) name: &'t str,
    pub(crate) returns_void: bool,
    /// The names of the parameters.
    pub(crate) params: Vec<&'t str>,
    /// Their declarations; none for `(void)`.
    pub(crate) declarations: &'u Tokens<'t>,
    /// With its braces.
    pub(crate) body: &'u Tokens<'t>,
}

impl<'t> Unit<'t> {
    pub(crate) fn definitions(&self) -> impl Iterator<Item = Definition<'_, 't>> {
        self.ast.items.iter().filter_map(|item| {
            let Item::Function { declarator, body, .. } = item else { return None };
            let ((name, place), range) = (declarator.name()?, self.ast.stmt_range(*body));
            let [first, last] = [range.0, range.1].map(|at| self.token_at(at as usize));
            let open = self.token_at(place.0 as usize) + 1;
            if self.tokens.get(open)?.text != "("
                || tokens::closing(&self.tokens, open)? + 1 != first
            {
                return None;
            }
            let names = declarator.params()?.iter().filter_map(|it| Some(it.declarator.name()?.0));
            let params = Vec::from_iter(names);
            let declarations =
                if params.is_empty() { &[] } else { &self.tokens[open + 1..first - 1] };
            let is_fixed = tokens::split(declarations, ",").len() == params.len();
            let body = &self.tokens[first..last];
            let returns_void = self.tokens[..open - 1].last().is_some_and(|it| it.text == "void");
            is_fixed.then_some(Definition { name, returns_void, params, declarations, body })
        })
    }

    pub(crate) fn definition(&self, name: &str) -> Option<Definition<'_, 't>> {
        self.definitions().find(|it| it.name == name)
    }
}

impl<'u, 't> Definition<'u, 't> {
    pub(crate) fn mentions(&self, words: &[&str]) -> bool {
        self.body.iter().any(|token| words.contains(&token.text))
    }

    /// The call that starts at an index of the body, with its name and arguments.
    pub(crate) fn call_at(&self, at: usize) -> Option<&'u Tokens<'t>> {
        let is_call = tokens::is_identifier(&self.body[at])
            && self.body.get(at + 1)?.text == "("
            && ![".", "->"].contains(&self.body[at.checked_sub(1)?].text);
        Some(&self.body[at..=is_call.then(|| tokens::closing(self.body, at + 1))??])
    }

    /// The body with other text for some parts. `rewrite` gets the index of a token, and may return the
    /// number of tokens to replace from there on.
    pub(crate) fn rewritten(
        &self,
        unit: &Unit<'_>,
        mut rewrite: impl FnMut(usize) -> Option<(usize, String)>,
    ) -> String {
        let (mut text, mut done, mut at) = (String::new(), 0, 0);
        let placed = |part: &Tokens<'_>| {
            let statements = part.split_inclusive(|token| token.text == ";");
            String::from_iter(statements.map(|it| unit.marker(it[0].start) + &tokens::text(it)))
        };
        while at < self.body.len() {
            let Some((length, new)) = rewrite(at) else {
                at += 1;
                continue;
            };
            text.extend([placed(&self.body[done..at]), unit.marker(self.body[at].start), new]);
            at += length;
            done = at;
        }
        text + &placed(&self.body[done..])
    }
}
