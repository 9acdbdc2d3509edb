// SPDX-License-Identifier: Apache-2.0
//! The specifiers and parameters that the pre-pass has hidden from the grammar.

use crate::ast::{Declarator, Expr, Param, TypeSpec};
use crate::error::ParseError;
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

    /// Adds to `spec` the keywords `signed`, `unsigned`, `short` and `long` that the pre-pass
    /// disguised as qualifiers because another specifier separates them from the type, as in
    /// `unsigned static int`.
    pub(super) fn with_separated_modifiers(
        &self,
        mut spec: TypeSpec<'a>,
        node: Node<'_>,
    ) -> TypeSpec<'a> {
        for qualifier in qualifier_nodes(node) {
            let word = self.name(qualifier).trim_matches('_');
            if !matches!(word, "signed" | "unsigned" | "short" | "long") {
                continue;
            }
            match &mut spec {
                TypeSpec::Words(words) => words.push(word),
                TypeSpec::Name(name) => spec = TypeSpec::Words(vec![word, *name]),
                TypeSpec::BitInt { signed, .. } => *signed = word == "signed",
                _ => spec = TypeSpec::Unknown("value of an unknown type"),
            }
        }
        spec
    }

    /// A compound literal, whose storage classes are parsed as qualifiers.
    pub(super) fn compound_literal(&mut self, node: Node<'_>) -> Result<Expr<'a>, ParseError> {
        let ty = self.required(node, "type")?;
        let name = self.type_name(ty)?;
        let init = self.initializer(self.required(node, "value")?)?;
        for qualifier in qualifier_nodes(ty) {
            match self.name(qualifier) {
                "static" => _ = self.ast.static_literals.insert(init),
                "thread_local" | "_Thread_local" | "__thread" => {
                    return self.reject(node, "a thread-local object without a name");
                }
                _ => {}
            }
        }
        Ok(Expr::Compound(name.into(), init))
    }

    /// Whether a parameter is a bare name in a K&R definition, although `repair` has given it `int`.
    pub(super) fn is_old_style_name(&self, parameter: Node<'_>) -> bool {
        let declarator = parameter.child_by_field("declarator");
        !self.old_style.is_empty()
            && declarator.is_some_and(|name| self.range(name) == self.range(parameter))
    }

    /// Puts the forward declarations of `f(int n; int a[n], int n)` in the places of the parameters
    /// that they announce. By their offsets, they then come into scope first.
    pub(super) fn merge_forward_declarations(
        &self,
        list: Node<'_>,
        params: &mut Vec<Param<'a>>,
    ) -> Result<(), ParseError> {
        let semicolons =
            list.children().filter(|&child| child.kind() == "," && self.source_of(child) == ";");
        let Some(last) = semicolons.last() else { return Ok(()) };
        let count = params.partition_point(|param| param.at < self.range(last).0);
        let name = |param: &Param<'a>| param.declarator.name().map(|(name, _)| name);
        for forward in Vec::from_iter(params.drain(..count)) {
            match params.iter_mut().find(|param| name(param) == name(&forward)) {
                Some(param) if derives_only_pointers(&param.declarator) => *param = forward,
                _ => return self.reject(list, "this forward declaration of a parameter"),
            }
        }
        Ok(())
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

/// Whether a declarator has no lengths or parameters, which another declaration might lack.
fn derives_only_pointers(declarator: &Declarator<'_>) -> bool {
    match declarator {
        Declarator::Name(..) | Declarator::Abstract => true,
        Declarator::Pointer(inner, _) => derives_only_pointers(inner),
        Declarator::Array(..) | Declarator::Function(..) => false,
    }
}
