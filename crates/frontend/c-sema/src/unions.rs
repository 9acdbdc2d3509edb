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
    pub fn enclosing_unions(self, mut at: ExprRef) -> Vec<(&'a Record, &'a Member)> {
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
        let is_no_address = match ty {
            // An address is computed in a member of its own, not in one of several counts.
            Type::Int(int) if int.signed && size(&ty) == word => {
                unions.iter().all(|(union, variant)| {
                    size(&variant.ty) > 2 * word || !self.has_pointer_member(union)
                })
            }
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
        is_no_address
            && !unions.iter().any(may_be_part_of_pointer)
            && unions.iter().any(|(union, _)| self.has_pointer_member(union))
    }

    /// Whether the structure `target` starts with a pointer. `None` unless `record` is a union whose pointers all lead to
    /// structures, of which some start with a pointer and some do not.
    pub fn start_of_variant(self, record: usize, target: &Type) -> Option<bool> {
        let Record { union: true, members: Some(members), .. } = &self.records()[record] else {
            return None;
        };
        let start = |target: &Type| {
            self.starts_with_pointer(target).filter(|_| matches!(target, Type::Record(_)))
        };
        let (own, mut has_other) = (start(target)?, false);
        for member in members {
            if let Type::Pointer(other) = &member.ty {
                has_other |= start(other)? != own;
            }
        }
        has_other.then_some(own)
    }

    /// Whether the first scalar of `ty` is a pointer; `None` if that is not certain.
    fn starts_with_pointer(self, ty: &Type) -> Option<bool> {
        match *ty {
            Type::Pointer(_) => Some(true),
            Type::Bool | Type::Int(_) | Type::Float(..) => Some(false),
            Type::Record(record) if !self.records()[record].union => {
                self.starts_with_pointer(&self.records()[record].members.as_ref()?.first()?.ty)
            }
            _ => None,
        }
    }

    fn has_pointer_member(self, record: &Record) -> bool {
        record.members.iter().flatten().any(|member| match *member.ty.innermost_element() {
            Type::Pointer(_) => true,
            Type::Record(inner) => self.has_pointer_member(&self.records()[inner]),
            _ => false,
        })
    }
}
