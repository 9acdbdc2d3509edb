// SPDX-License-Identifier: Apache-2.0
//! Labels, `goto`, and GNU labels as values, which have addresses like functions.

use cfa::NodeId;
use cfa::ir::Scope as VarScope;

use crate::ast::{LabelName, Range, StmtRef};
use crate::error::ParseError;
use crate::types::Type;

use super::{Label, Lower, Val};

impl<'a> Lower<'a> {
    /// Defines a label at the current node.
    pub(super) fn place_label(
        &mut self,
        name: LabelName<'a>,
        range: Range,
    ) -> Result<(), ParseError> {
        let node = self.label(name);
        let alive = self.cx.alive;
        let label = self.cx.labels.get_mut(&name).expect("just made");
        if label.defined.replace((alive, range.0)).is_some() {
            return Err(ParseError::new(
                range.0,
                format!("a second label '{}'", name.0),
                "rename one of them",
            ));
        }
        self.flow_to(node, range);
        self.labels.push((name.0.into(), node));
        Ok(())
    }

    /// Lowers a labelled statement that yields the value of a statement expression.
    pub(super) fn labeled_value(
        &mut self,
        name: LabelName<'a>,
        inner: StmtRef,
        range: Range,
    ) -> Val {
        if let Err(ParseError { construct, .. }) = self.place_label(name, range) {
            self.unsupported(construct, range);
        }
        self.last_statement(inner)
    }

    pub(super) fn label(&mut self, name: LabelName<'a>) -> NodeId {
        if let Some(label) = self.cx.labels.get(&name) {
            return label.node;
        }
        let node = self.graph.node(self.cx.func, true);
        self.cx.labels.insert(name, Label { node, defined: None });
        node
    }

    /// Lowers GNU C's `&&label` to the address of an empty object that stands for the label.
    pub(super) fn label_address(&mut self, name: LabelName<'a>, range: Range) -> Val {
        let ty = Type::Pointer(Type::Void.into());
        if let Some((_, addr)) = self.cx.label_addresses.iter().find(|(other, _)| *other == name) {
            return Val::Int(*addr, ty);
        }
        let full = format!("{}::{}", self.cx.name, name.0);
        match self.object(full.into(), (0, 1), VarScope::Global, true) {
            Some(addr) if !self.at_file_scope() => {
                self.cx.label_addresses.push((name, addr));
                Val::Int(addr, ty)
            }
            _ => self.unsupported_value("the address of a label", range),
        }
    }

    /// Resolves pending jumps once all labels of the function are known.
    pub(super) fn finish_jumps(&mut self, exit: NodeId) {
        self.finish_computed_gotos(exit);
        for (from, name, alive, range) in std::mem::take(&mut self.cx.gotos) {
            match self.cx.labels.get(&name) {
                Some(Label { node, defined: Some((at_label, _)) }) => {
                    self.jump_into(from, *node, alive, *at_label, range)
                }
                _ => {
                    let construct = format!("goto to the undefined label '{}'", name.0);
                    self.reject(range.0, construct, "define it in this function");
                }
            }
        }
    }
}
