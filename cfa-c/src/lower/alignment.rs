// SPDX-License-Identifier: Apache-2.0
//! The alignment of individual objects.

use crate::ast::{Alignment, Expr, ExprRef, Range};
use crate::layout::alignment;
use crate::types::Type;

use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// The value of a requested alignment, if it is a constant power of two.
    pub(super) fn alignment_in_bytes(&mut self, request: Alignment) -> Option<u64> {
        let bytes = match request {
            Alignment::Bytes(bytes) => bytes,
            Alignment::Operand(at) => u32::try_from(self.constant_value(at)?).ok()?.into(),
        };
        bytes.is_power_of_two().then_some(bytes)
    }

    /// Records the alignments that the declaration of the name at an offset requests.
    pub(super) fn request_alignment(&mut self, name: &'a str, at: u32) {
        for request in self.ast().alignments.get(&at).into_iter().flatten() {
            let bytes = self.alignment_in_bytes(*request);
            let scope = self.scopes.last_mut().expect("there is a scope");
            let known = scope.alignments.entry(name).or_insert(bytes);
            *known = known.zip(bytes).map(|(known, bytes)| known.max(bytes));
        }
    }

    /// The alignment of an object that is being declared, given that of its type.
    pub(super) fn object_alignment(&self, name: &str, natural: u64) -> u64 {
        let requested = self.scopes.last().and_then(|scope| *scope.alignments.get(name)?);
        requested.map_or(natural, |bytes| bytes.max(natural))
    }

    /// GNU's `__alignof__` of an expression. For other lvalues than variables it depends on how
    /// they are reached, which is not modelled.
    pub(super) fn align_of_value(&mut self, operand: ExprRef, range: Range) -> Val {
        let operand = self.chosen(operand);
        let ty = self.type_of(operand);
        let atomic = self.qualification(operand).top().atomic;
        let natural =
            alignment(&ty, atomic, &self.records, self.machine).map(|found| found.preferred);
        let bytes = match *self.ast().expr(operand) {
            Expr::Ident(name) => {
                let scope = self.scopes.iter().rfind(|scope| scope.names.contains_key(name));
                let requested = scope.and_then(|scope| scope.alignments.get(name).copied());
                requested.unwrap_or(natural.filter(|_| !matches!(ty, Type::Function(_))))
            }
            _ => natural.filter(|_| !self.is_lvalue(operand)),
        };
        match bytes.filter(|bytes| Some(*bytes) >= natural) {
            Some(bytes) => self.constant(bytes.into(), Type::Int(self.machine.size_type())),
            None => self.unsupported_value("alignment of this expression", range),
        }
    }
}
