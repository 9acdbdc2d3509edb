// SPDX-License-Identifier: Apache-2.0
//! Compiles the check that a pointer from a union is used as the structure as which it was stored.
//!
//! ```c
//! value->as.text = text;        // `NoteVariant`
//! next = value->as.list->next;  // `RequireVariant` fails
//! ```
//!
//! A store is not checked, since it gives a block on the heap a new effective type (C17 6.5p6).

use cfa::{Edge, ExprKind, HavocOrigin, Module, Op, PointerExpr, PointerVariant, VarId};
use cfa_passes::World;
use rustc_hash::FxHashMap;

use super::Compiler;
use crate::instruction::Instruction;

/// Where a variable gets a value from.
#[derive(Clone, Copy)]
enum Source {
    Variant(PointerVariant),
    Variable(VarId),
    Other,
}

/// The sources of the values of each variable, apart from the lack of an initialiser.
fn sources(module: &Module) -> FxHashMap<VarId, Vec<Source>> {
    let mut sources = FxHashMap::<VarId, Vec<Source>>::default();
    let copy_of = |var: Option<VarId>| var.map_or(Source::Other, Source::Variable);
    for edge in &module.graph.edges {
        let source = match edge.op {
            Op::Havoc { origin: HavocOrigin::Uninitialised, .. } => continue,
            Op::Load { .. } => {
                let variant = module.members.accessed_by(edge).and_then(|it| it.variant);
                variant.map_or(Source::Other, Source::Variant)
            }
            Op::Assign { value, .. } => copy_of(module.exprs.converted_var(value)),
            Op::Call { callee, ref args, .. } => {
                let callee = &module.funcs[callee.index()];
                for (&arg, &param) in args.iter().zip(&callee.params) {
                    sources
                        .entry(param)
                        .or_default()
                        .push(copy_of(module.exprs.converted_var(arg)));
                }
                copy_of(callee.ret)
            }
            _ => Source::Other,
        };
        if let Some(var) = edge.op.written() {
            sources.entry(var).or_default().push(source);
        }
    }
    sources
}

/// The variables that get all their values from members of unions that select one variant, each with that variant.
pub(super) fn selected_variants(module: &Module) -> FxHashMap<VarId, PointerVariant> {
    let mut selected = FxHashMap::default();
    let has_variant =
        |edge| module.members.accessed_by(edge).is_some_and(|it| it.variant.is_some());
    if !module.graph.edges.iter().any(has_variant) {
        return selected;
    }
    let mut undecided = sources(module);
    loop {
        let known = selected.len();
        undecided.retain(|&var, sources| {
            let mut variants = sources.iter().map(|&source| match source {
                Source::Variant(variant) => Some(variant),
                Source::Variable(other) => selected.get(&other).copied(),
                Source::Other => None,
            });
            let only =
                variants.next().flatten().filter(|&first| variants.all(|it| it == Some(first)));
            selected.extend(only.map(|variant| (var, variant)));
            only.is_none()
        });
        if selected.len() == known {
            return selected;
        }
    }
}

impl Compiler<'_> {
    /// Emits what must precede the operation of `edge` if that stores a variant, or reads one of its members.
    pub(super) fn track_variant(&mut self, edge: &Edge) -> Option<()> {
        if self.variants.is_empty() || self.executable.world != World::Concrete {
            return None;
        }
        let member = self.module.members.accessed_by(edge);
        if let Op::Store { value, .. } = edge.op
            && self.module.exprs.ty(value).bits == self.module.machine.pointer_bits
        {
            // An initialiser, or a store through the address of a member, may select either variant.
            let stored = match member {
                Some(member) => Vec::from_iter(member.variant.map(|it| it.starts_with_pointer)),
                None => vec![false, true],
            };
            for starts_with_pointer in stored {
                let pointer = self.value(value);
                self.emit(Instruction::NoteVariant { pointer, starts_with_pointer });
            }
        }
        let (member, address) = (member?, edge.op.accessed_address()?);
        let (mut start, mut distance) = (address, 0);
        while let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) =
            self.module.exprs.get(start).kind
        {
            distance += self.module.exprs.as_const(index)? * i128::from(scale);
            start = base;
        }
        let &PointerVariant { starts_with_pointer, structure_size } =
            self.variants.get(&self.module.exprs.converted_var(start)?)?;
        let is_member = member.structure_size == structure_size && distance == member.offset.into();
        if is_member && matches!(edge.op, Op::Load { .. }) {
            let pointer = self.value(start);
            self.emit_access(address, Instruction::RequireVariant { pointer, starts_with_pointer });
        }
        Some(())
    }
}
