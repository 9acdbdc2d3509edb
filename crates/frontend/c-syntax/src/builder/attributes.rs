// SPDX-License-Identifier: Apache-2.0
//! AST construction for the attributes of declared names.

use crate::annotations::Annotation;
use crate::ast::{Alignment, Declarator, Expr, ExprRef, Range, TypeSpec, Unary};
use crate::error::ParseError;
use crate::text::identifier_at;
use crate::tree::Node;

use super::Builder;

impl Builder<'_, '_> {
    /// The operand of the attribute whose name is at an offset. It is parsed like that of `typeof`.
    pub(super) fn attribute_operand(&mut self, at: u32) -> ExprRef {
        match self.typeofs.get(&at) {
            Some(TypeSpec::TypeofValue(operand)) => *operand,
            _ => self.push_expr(Expr::Other("this operand of an attribute"), (at, at)),
        }
    }

    /// Records the alignments that a declaration requests for its objects.
    pub(super) fn align_objects(
        &mut self,
        node: Node<'_>,
        items: &[(Declarator<'_>, Option<ExprRef>, Range)],
    ) -> Result<(), ParseError> {
        let (alignas, attributes) = (self.alignas(node)?, self.own(node, self.layout));
        if alignas.is_empty() && attributes.is_empty() {
            return Ok(());
        }
        let commas = node.children().filter(|child| child.kind() == ",");
        let commas: Vec<u32> = commas.map(|comma| self.range(comma).0).collect();
        let position = |at: u32| commas.partition_point(|comma| *comma < at);
        for (_, (name, _)) in items.iter().filter_map(|(declarator, ..)| declarator.name()) {
            let mut all: Vec<_> = alignas.iter().copied().map(Alignment::Operand).collect();
            for (at, attribute) in &attributes {
                if *at < items[0].2.0 || position(*at) == position(name) {
                    all.extend(attribute.aligned.map(Alignment::Bytes));
                    all.extend(
                        attribute.operand.map(|at| Alignment::Operand(self.attribute_operand(at))),
                    );
                }
            }
            self.ast.alignments.insert(name, all);
        }
        Ok(())
    }

    /// Attaches an annotation to the name that is declared at an offset.
    pub(super) fn attach(&mut self, at: u32, link: &Annotation) {
        let name = identifier_at(self.source, at);
        match *link {
            Annotation::Hook(hook) => self.ast.hooks.push((name, hook)),
            Annotation::Interrupt => self.ast.handlers.push((name, true)),
            Annotation::Signal => self.ast.handlers.push((name, false)),
            Annotation::Naked => self.ast.naked.push(name),
            Annotation::NoInit => self.ast.uninitialised.push(name),
            Annotation::Section(_) => {
                self.ast.in_sections.push(name);
                self.ast.annotations.entry(at).or_default().push(link.clone());
            }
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
