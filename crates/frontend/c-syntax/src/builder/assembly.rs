// SPDX-License-Identifier: Apache-2.0
//! AST construction for inline assembly.

use crate::ast::{Assembly, Expr, ExprRef};
use crate::error::ParseError;
use crate::strings;
use crate::tree::Node;

use super::{Builder, children};

/// Replaces each reference to the operand `name` in an assembly `template` by its `number`, so that
/// `%[name]` and `%z[name]` become, for example, `%0` and `%z0`.
fn with_number(template: &str, name: &str, number: usize) -> String {
    let (reference, mut result) = (format!("[{name}]"), String::new());
    for piece in template.split_inclusive(&reference) {
        match piece.strip_suffix(&reference) {
            Some(before) if before.chars().rev().take(2).any(|c| c == '%') => {
                result += &format!("{before}{number}");
            }
            _ => result += piece,
        }
    }
    result
}

impl<'a> Builder<'a, '_> {
    pub(super) fn assembly(&mut self, node: Node<'_>) -> Result<Expr<'a>, ParseError> {
        let part = |kind| node.named_children().find(|child| child.kind() == kind);
        let code = self.source_of(self.required(node, "assembly_code")?);
        let Some((units, _)) = strings::string(code, cfa::IntTy::INT) else {
            return Ok(Expr::Other("inline assembly with unknown characters"));
        };
        let character = |unit| u8::try_from(unit).map_or('?', char::from);
        let clobbers = part("gnu_asm_clobber_list").map(children).unwrap_or_default();
        let mut template = String::from_iter(units.into_iter().map(character));
        let lists = ["output_operands", "input_operands"].map(|name| node.child_by_field(name));
        for (number, operand) in lists.into_iter().flatten().flat_map(children).enumerate() {
            if let Some(name) = operand.child_by_field("symbol") {
                template = with_number(&template, self.source_of(name), number);
            }
        }
        Ok(Expr::Assembly(Box::new(Assembly {
            template,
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
