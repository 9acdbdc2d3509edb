// SPDX-License-Identifier: Apache-2.0
//! Compiles the check that a pointer from a union is used as the structure as which it was stored.
//!
//! ```c
//! value->as.text = text;        // `NoteVariant`
//! value->as.list->next = 0;     // `RequireVariant` fails
//! ```

use cfa::{Edge, ExprKind, Module, Op, PointerExpr, PointerVariant, VarId};
use cfa_passes::World;
use rustc_hash::FxHashMap;

use super::Compiler;
use crate::instruction::Instruction;

/// For each variable that may get a pointer from a member of a union, the variant that the member selects.
pub(super) fn selected_variants(module: &Module) -> FxHashMap<VarId, PointerVariant> {
    let (mut pending, mut receivers) = (Vec::new(), FxHashMap::<VarId, Vec<VarId>>::default());
    for edge in &module.graph.edges {
        if let Op::Load { var, .. } = edge.op
            && let Some(variant) = module.members.accessed_by(edge).and_then(|it| it.variant)
        {
            pending.push((var, variant));
        }
    }
    let mut selected = FxHashMap::default();
    if pending.is_empty() {
        return selected;
    }
    for edge in &module.graph.edges {
        let mut note_copy = |source: Option<VarId>, receiver| {
            source.map(|it| receivers.entry(it).or_default().push(receiver))
        };
        match edge.op {
            Op::Assign { var, value } => _ = note_copy(module.exprs.converted_var(value), var),
            Op::Call { callee, ref args, result } => {
                let callee = &module.funcs[callee.index()];
                for (&arg, &param) in args.iter().zip(&callee.params) {
                    note_copy(module.exprs.converted_var(arg), param);
                }
                if let Some(result) = result {
                    note_copy(callee.ret, result);
                }
            }
            _ => {}
        }
    }
    while let Some((var, variant)) = pending.pop() {
        selected.insert(var, variant);
        pending.extend(receivers.remove(&var).into_iter().flatten().map(|it| (it, variant)));
    }
    selected
}

impl Compiler<'_> {
    /// Emits what must precede the operation of `edge` if that stores a variant, or accesses one of its members.
    pub(super) fn track_variant(&mut self, edge: &Edge) -> Option<()> {
        if self.variants.is_empty() || self.executable.world != World::Concrete {
            return None;
        }
        let (member, address) =
            (self.module.members.accessed_by(edge)?, edge.op.accessed_address()?);
        if let (&Op::Store { value, .. }, Some(PointerVariant { starts_with_pointer, .. })) =
            (&edge.op, member.variant)
        {
            let pointer = self.value(value);
            self.emit(Instruction::NoteVariant { pointer, starts_with_pointer });
        }
        let (mut start, mut distance) = (address, 0);
        while let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) =
            self.module.exprs.get(start).kind
        {
            distance += self.module.exprs.as_const(index)? * i128::from(scale);
            start = base;
        }
        let &PointerVariant { starts_with_pointer, structure_size } =
            self.variants.get(&self.module.exprs.converted_var(start)?)?;
        if member.structure_size == structure_size && distance == member.offset.into() {
            let pointer = self.value(start);
            self.emit_access(address, Instruction::RequireVariant { pointer, starts_with_pointer });
        }
        Some(())
    }
}
