// SPDX-License-Identifier: Apache-2.0
//! Tells the unions that hold one of several *variants* from those that reinterpret the bytes of a pointer.
//!
//! ```c
//! union { struct node *child; int count; } variant;        // a store to `count` invalidates `child`
//! union { void *pointer; uintptr_t bits; } tagged;          // a store to `bits` makes a pointer
//! union { void *pointer; struct { unsigned low, high; }; }  // and so do stores to both halves
//! ```

use c_syntax::ast::{Expr, ExprRef};

use crate::UnitModel;
use crate::layout::{Member, Record, member_path, size_align};
use crate::types::Type;

impl<'a> UnitModel<'a> {
    /// The unions through which the member expression `at` leads since its last pointer or subscript, each
    /// with its member that has the selected one.
    pub(crate) fn enclosing_unions(self, mut at: ExprRef) -> Vec<(&'a Record, &'a Member)> {
        let mut found = Vec::new();
        while let Expr::Member { object, field, arrow } = *self.ast().expr(at)
            && let Type::Record(outer) = self.accessed_type(object, arrow)
        {
            for (record, index) in member_path(self.records(), outer, field).into_iter().flatten() {
                if let record @ Record { union: true, members: Some(members), .. } =
                    &self.records()[record]
                {
                    found.push((record, &members[index]));
                }
            }
            if arrow {
                break;
            }
            at = object;
        }
        found
    }

    /// Whether the lvalue `at` is a number in a union with pointers, and is of a type that programs do not use
    /// to compose a pointer.
    pub fn is_variant_number(self, at: ExprRef) -> bool {
        let unions = self.enclosing_unions(at);
        if unions.is_empty() || self.bit_width(at).is_some() {
            return false;
        }
        let (ty, machine) = (self.type_of(at), self.machine());
        let size = |ty: &Type| size_align(ty, self.records(), machine).map_or(u64::MAX, |it| it.0);
        let word = u64::from(machine.pointer_bits / 8);
        let is_too_narrow = match ty {
            Type::Bool | Type::Int(_) => size(&ty) < word,
            Type::Float(..) => word == 8 && size(&ty) <= word,
            _ => false,
        };
        let may_be_part_of_pointer = |&(union, variant): &(&Record, &Member)| match variant.ty {
            Type::Record(_) => {
                size(&variant.ty) <= word
                    && matches!(ty, Type::Int(_))
                    && (!ty.is_signed() || union.layout.is_none_or(|it| it.size <= word))
            }
            Type::Int(int) => int.bits < machine.int_bits && !int.signed,
            _ => false,
        };
        is_too_narrow
            && !unions.iter().any(may_be_part_of_pointer)
            && unions.iter().any(|(union, _)| self.has_pointer_member(union))
    }

    fn has_pointer_member(self, record: &Record) -> bool {
        record.members.iter().flatten().any(|member| match *member.ty.innermost_element() {
            Type::Pointer(_) => true,
            Type::Record(inner) => self.has_pointer_member(&self.records()[inner]),
            _ => false,
        })
    }
}
