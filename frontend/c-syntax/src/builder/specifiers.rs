// SPDX-License-Identifier: Apache-2.0
//! AST construction for the specifiers that are new in C23.

use crate::ast::{Expr, TypeSpec};
use crate::tree::Node;

use super::Builder;
use super::types::qualifier_nodes;

impl<'a> Builder<'a, '_> {
    /// The type `_BitInt(..)` at an offset, whose operand is parsed like that of `typeof`.
    pub(super) fn bit_precise(&mut self, at: u32, signed: bool) -> TypeSpec<'a> {
        let width = match self.typeofs.get(&at) {
            Some(TypeSpec::TypeofValue(width)) => *width,
            _ => self.push_expr(Expr::Other("this width"), (at, at)),
        };
        TypeSpec::BitInt { signed, width }
    }

    /// The fixed underlying type of the enumeration at an offset.
    pub(super) fn underlying_type(&self, at: u32) -> Option<TypeSpec<'a>> {
        let found = self.underlying_types.iter().find(|found| found.keyword == at)?;
        let words = found.words.iter().map(|&(from, to)| &self.source[from as usize..to as usize]);
        let words = Vec::from_iter(words.filter(|word| !matches!(*word, "const" | "volatile")));
        let keywords = ["_Bool", "char", "short", "int", "long", "signed", "unsigned"];
        Some(match words[..] {
            [name] if !keywords.contains(&name) => TypeSpec::Name(name),
            _ => TypeSpec::Words(words),
        })
    }
}

/// Whether a declaration has the specifier `constexpr`, which the grammar takes for a qualifier.
pub(super) fn is_constexpr(node: Node<'_>) -> bool {
    qualifier_nodes(node).flat_map(Node::children).any(|keyword| keyword.kind() == "constexpr")
}
