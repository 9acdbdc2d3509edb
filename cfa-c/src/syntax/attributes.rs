// SPDX-License-Identifier: Apache-2.0
//! AST construction for the attributes of declared names.

use crate::annotations::Annotation;
use crate::ast::{Expr, Unary};
use crate::text::identifier_at;

use super::Builder;

impl Builder<'_, '_> {
    /// Attaches an annotation to the name that is declared at an offset.
    pub(super) fn attach(&mut self, at: u32, link: &Annotation) {
        let name = identifier_at(self.source, at);
        match *link {
            Annotation::Hook(hook) => self.ast.hooks.push((name, hook)),
            Annotation::Cleanup(function) => {
                let range = (at, at + name.len() as u32);
                let callee =
                    self.push_expr(Expr::Ident(identifier_at(self.source, function)), range);
                let object = self.push_expr(Expr::Ident(name), range);
                let address = self.push_expr(Expr::Unary(Unary::AddrOf, object), range);
                let call = self.push_expr(Expr::Call(callee, vec![address]), range);
                self.ast.cleanups.insert(at, call);
            }
            _ => self.ast.annotations.entry(at).or_default().push(link.clone()),
        }
    }
}
