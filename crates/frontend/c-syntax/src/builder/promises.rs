// SPDX-License-Identifier: Apache-2.0
//! Attaches promises to the names and statements that they concern.

use std::iter::successors;

use crate::annotations::Annotation;
use crate::ast::{Expr, ExprRef, Stmt, TypeSpec};
use crate::promises::{Position, Promise};
use crate::tree::Node;

use super::Builder;

impl<'a> Builder<'a, '_> {
    /// Restates the nullability of the result and the attributes of the parameters as promises of the
    /// function, or pointer to a function, whose name is at an offset within `declaration`.
    pub(super) fn lift_promises(&mut self, declaration: Node<'_>, name: u32) {
        let mut declarators = declaration.children_by_field("declarator");
        let nested = derivations(declarators.find(|&node| name < self.range(node).1));
        let Some(last) = nested.iter().rposition(|node| node.kind() == "function_declarator")
        else {
            return;
        };
        let (function, mut lifted) = (nested[last], Vec::new());
        for (at, link) in self.own(declaration, self.links) {
            let is_in_result = at < self.range(function).0 && self.qualifies(at, &nested[..last]);
            if link == Annotation::Nonnull && is_in_result {
                lifted.push(Promise::ReturnsNonnull);
            }
        }
        let params =
            function.child_by_field("parameters").into_iter().flat_map(Node::named_children);
        for (position, param) in (0..).map(Position).zip(params) {
            for (at, link) in self.own(param, self.links) {
                let nested = derivations(param.child_by_field("declarator"));
                let is_function =
                    nested.iter().any(|node| node.kind().ends_with("function_declarator"));
                lifted.push(match link {
                    Annotation::Nonnull if self.qualifies(at, &nested) => {
                        Promise::Nonnull(vec![position])
                    }
                    Annotation::Nullable if self.qualifies(at, &nested) => {
                        Promise::Nullable(position)
                    }
                    Annotation::Promise(Promise::Nonnull(operands))
                        if operands.is_empty() && !is_function =>
                    {
                        Promise::Nonnull(vec![position])
                    }
                    Annotation::Promise(Promise::Count(_)) => Promise::Other("counted_by"),
                    Annotation::Promise(other @ Promise::Other(_)) => other,
                    _ => continue,
                });
            }
        }
        for promise in lifted {
            self.attach(name, &Annotation::Promise(promise));
        }
    }

    /// Whether the qualifier at the offset `at` applies to the type that the declarators
    /// `derivations` finally yield. For example, `_Nonnull` does in `int **_Nonnull`, but not in
    /// `int *_Nonnull *`.
    fn qualifies(&self, at: u32, derivations: &[Node<'_>]) -> bool {
        derivations.last().is_none_or(|&last| self.range(last).0 < at)
    }

    /// A null statement. With the attribute `assume`, it is a call of clang's `__builtin_assume`.
    pub(super) fn null_statement(&mut self, node: Node<'_>) -> Stmt<'a> {
        let mut calls = Vec::new();
        for (start, link) in self.own(node, self.links) {
            if let Annotation::Promise(Promise::Assume(name)) = link {
                let Some(&TypeSpec::TypeofValue(condition)) = self.typeofs.get(&name) else {
                    return Stmt::Unsupported("this operand of the attribute 'assume'");
                };
                let range = (start, self.range(node).0);
                let callee = self.push_expr(Expr::Ident("__builtin_assume"), (start, start));
                let call = self.push_expr(Expr::Call(callee, vec![condition]), range);
                calls.push(self.push_stmt(Stmt::Expr(call), range));
            }
        }
        if calls.is_empty() { Stmt::Empty } else { Stmt::Block(calls) }
    }

    /// Records the value of a `return` statement that has the attribute `musttail`.
    pub(super) fn note_tail_call(&mut self, statement: Node<'_>, value: Option<ExprRef>) {
        let links = self.own(statement, self.links);
        if links.iter().any(|(_, link)| *link == Annotation::Promise(Promise::MustTail)) {
            self.ast.tail_calls.extend(value);
        }
    }
}

/// The pointer, array and function declarators within a declarator, from the outermost one on.
fn derivations(declarator: Option<Node<'_>>) -> Vec<Node<'_>> {
    let nested = successors(declarator, |node| {
        if node.kind().ends_with("parenthesized_declarator") {
            node.named_children().last()
        } else {
            node.child_by_field("declarator")
        }
    });
    let kinds = ["pointer_declarator", "array_declarator", "function_declarator"];
    nested.filter(|node| kinds.iter().any(|kind| node.kind().ends_with(kind))).collect()
}
