// SPDX-License-Identifier: Apache-2.0
//! AST construction for inline assembly.

use crate::ast::{Assembly, Expr, ExprRef};
use crate::error::ParseError;
use crate::strings;
use crate::tree::Node;

use super::{Builder, children};

impl<'a> Builder<'a, '_> {
    pub(super) fn assembly(&mut self, node: Node<'_>) -> Result<Expr<'a>, ParseError> {
        let part = |kind| node.named_children().find(|child| child.kind() == kind);
        let code = self.source_of(self.required(node, "assembly_code")?);
        let Some((units, _)) = strings::string(code, cfa::IntTy::INT) else {
            return Ok(Expr::Other("inline assembly with unknown characters"));
        };
        let character = |unit| u8::try_from(unit).map_or('?', char::from);
        let clobbers = part("gnu_asm_clobber_list").map(children).unwrap_or_default();
        Ok(Expr::Assembly(Box::new(Assembly {
            template: units.into_iter().map(character).collect(),
            outputs: self.assembly_operands(node.child_by_field("output_operands"))?,
            inputs: self.assembly_operands(node.child_by_field("input_operands"))?,
            clobbers_memory: clobbers.into_iter().any(|clobber| self.is_memory(clobber)),
            has_labels: part("gnu_asm_goto_list").is_some(),
        })))
    }

    /// Whether a clobber is `"memory"`, however it is spelled.
    fn is_memory(&self, clobber: Node<'_>) -> bool {
        strings::string(self.source_of(clobber), cfa::IntTy::INT)
            .is_some_and(|(units, _)| units.into_iter().eq("memory".bytes().map(i128::from)))
    }

    fn assembly_operands(
        &mut self,
        list: Option<Node<'_>>,
    ) -> Result<Vec<(&'a str, ExprRef)>, ParseError> {
        let mut operands = Vec::new();
        for operand in list.map(children).unwrap_or_default() {
            let Some(constraint) = operand.named_children().find(|n| n.kind() == "string_literal")
            else {
                return self.reject(operand, "an operand without a constraint");
            };
            let value = self.expr(self.required(operand, "value")?)?;
            operands.push((self.source_of(constraint).trim_matches('"'), value));
        }
        Ok(operands)
    }
}
