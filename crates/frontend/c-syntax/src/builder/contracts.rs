// SPDX-License-Identifier: Apache-2.0
//! AST construction for contracts, whose clauses the pre-pass has rewritten.

use crate::ast::{Declarator, StmtRef};
use crate::contracts::{ClauseKind, Contract, Operand, Owner};
use crate::error::ParseError;
use crate::tree::Node;

use super::{Builder, children};

impl<'a> Builder<'a, '_> {
    /// The index in the tree's list of contract clauses of the clause that starts at `node`, if
    /// any.
    pub(super) fn clause_at(&self, node: Node<'_>) -> Option<usize> {
        self.ast.clauses.binary_search_by_key(&self.range(node).0, |clause| clause.range.0).ok()
    }

    /// Builds the body of the loop `node`, and records the contract clauses that precede the body.
    pub(super) fn loop_body(&mut self, node: Node<'_>) -> Result<StmtRef, ParseError> {
        let (mut body, mut clauses) = (self.required(node, "body")?, Vec::new());
        while let Some(clause) = self.clause_at(body) {
            self.operands(clause, self.required(body, "condition")?)?;
            clauses.push(clause);
            body = self.required(body, "body")?;
        }
        let body = self.stmt(body)?;
        self.add_contract(&clauses, || Owner::Loop(body));
        Ok(body)
    }

    /// Records the clauses after the parameters of a function declarator.
    pub(super) fn function_contract(
        &mut self,
        node: Node<'_>,
        declarator: &Declarator<'a>,
    ) -> Result<(), ParseError> {
        let mut clauses = Vec::new();
        for child in node.named_children() {
            if let (Some(clause), Some(list)) = (self.clause_at(child), child.first_named_child()) {
                self.operands(clause, list)?;
                clauses.push(clause);
            }
        }
        let start = self.item_start;
        self.add_contract(&clauses, || Owner::Function { start, declarator: declarator.clone() });
        Ok(())
    }

    fn add_contract(&mut self, clauses: &[usize], owner: impl FnOnce() -> Owner<'a>) {
        if let (Some(&first), Some(&last)) = (clauses.first(), clauses.last()) {
            self.ast.contracts.push(Contract { owner: owner(), clauses: first..last + 1 });
        }
    }

    /// Reads the operands of a clause from the parentheses around them.
    fn operands(&mut self, clause: usize, parentheses: Node<'_>) -> Result<(), ParseError> {
        let [mut rest] = children(parentheses)[..] else {
            return self.reject(parentheses, "a malformed clause");
        };
        while rest.kind() == "parenthesized_expression"
            && let Some(inner) = rest.first_named_child()
        {
            rest = inner;
        }
        let (kind, mut condition, mut operands) = (self.ast.clauses[clause].kind, None, Vec::new());
        while (kind.has_targets() || kind == ClauseKind::Decreases)
            && rest.kind() == "comma_expression"
        {
            let value = self.expr(self.required(rest, "left")?)?;
            let comma = rest.children().find(|child| child.kind() == ",");
            match comma.map(|comma| self.source.as_bytes()[self.range(comma).0 as usize]) {
                Some(b':') if condition.is_some() => {
                    return self.reject(rest, "a second condition");
                }
                Some(b':') => condition = Some(value),
                Some(b';') => operands.push(Operand { condition: condition.take(), value }),
                _ => operands.push(Operand { condition, value }),
            }
            rest = self.required(rest, "right")?;
        }
        if !kind.has_targets() {
            operands.push(Operand { condition, value: self.expr(rest)? });
        }
        self.ast.clauses[clause].operands = operands;
        Ok(())
    }
}
