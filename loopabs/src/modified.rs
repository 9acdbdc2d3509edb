// SPDX-License-Identifier: Apache-2.0
//! The modified set of a loop, both as storage of the CFA and as C lvalues.
//!
//! Whatever outlives an iteration and may be written must be assignable at the loop head.
//! Variables and objects are compared by identity, never by name.

use std::collections::BTreeSet;

use cfa::{Cell, EdgeId, Op, Part, ScalarType, Scope, VarId, Visible};

use crate::context::Site;

/// Storage that a loop may write.
#[derive(Clone, Debug)]
pub(crate) struct Modified {
    pub(crate) storage: Storage,
    /// The lvalues that overlap the storage.
    pub(crate) parts: Vec<Part>,
}

#[derive(Clone, Debug)]
pub(crate) enum Storage {
    Var(VarId),
    /// A variable of type `_Bool`.
    Bool(VarId),
    /// Cells of one object, each with its width in bits. Cells that the CFA never reads are omitted.
    Memory(Vec<(Cell, u32)>),
}

impl Site<'_> {
    /// The variables and memory that the loop may write and that outlive an iteration, which a
    /// summary must havoc. Fails with the reason if they cannot all be havocked by name.
    pub(crate) fn modified(&self) -> Result<Vec<Modified>, String> {
        if let Some(what) = &self.effects.unknown {
            return Err(format!("the loop contains {what}"));
        }
        let mut modified = Vec::new();
        for &var in self.effects.vars.iter().filter(|var| self.outlives_iteration(**var)) {
            modified.push(self.modified_variable(var)?);
        }
        let mut writes = Vec::new();
        for &edge in &self.effects.stores {
            writes.extend(self.written_objects(edge)?.into_iter().map(|object| (object, edge)));
        }
        writes.sort_unstable();
        for group in writes
            .chunk_by(|a, b| a.0 == b.0)
            .filter(|group| self.object_outlives_iteration(group[0].0))
        {
            modified.push(self.modified_object(group[0].0, group.iter().map(|write| write.1))?);
        }
        Ok(modified)
    }

    /// The lvalues that overlap a variable, or why it cannot be havocked.
    pub(crate) fn modified_variable(&self, var: VarId) -> Result<Modified, String> {
        let cfa::Var { name, ty, .. } = self.program.var(var);
        let (owner, offset) = self.owner_of_var(var).ok_or_else(|| out_of_scope(name))?;
        let is_bool = self.lvalue(var).is_some_and(|part| part.ty == ScalarType::Bool);
        let storage = if is_bool { Storage::Bool(var) } else { Storage::Var(var) };
        Ok(Modified { storage, parts: overlapping(owner, &[(offset, ty.bits)])? })
    }

    /// Whether a value that an iteration assigns to the variable can be read after the iteration.
    pub(crate) fn outlives_iteration(&self, id: VarId) -> bool {
        let var = self.program.var(id);
        match var.scope {
            // Emitted C cannot name such a ghost variable, and gets its own when it is verified.
            Scope::Global if var.role == cfa::Role::StoredBounds => {
                self.facts.purpose != crate::Purpose::Emission
            }
            Scope::Global => !self.program.loop_sites.return_slots.contains(&id),
            Scope::Local(func) => {
                func == self.statement.func
                    && !var.temporary
                    && !self.statement.inner_vars.contains(&id.index())
            }
        }
    }

    /// Whether an object exists before and after an iteration.
    pub(crate) fn object_outlives_iteration(&self, index: usize) -> bool {
        match self.program.objects[index].scope {
            Scope::Global => true,
            Scope::Local(func) if func == self.statement.func => {
                !self.statement.inner_objects.contains(&index)
            }
            Scope::Local(func) => {
                !self.effects.callees.contains(&func)
                    || self.facts.reachable([func]).contains(&self.statement.func)
            }
        }
    }

    /// The indices of the objects that a store may write.
    fn written_objects(&self, edge: EdgeId) -> Result<Vec<usize>, String> {
        let program = self.program;
        let (Op::Store { addr, region, .. } | Op::Zero { addr, region, .. }) = *self.facts.op(edge)
        else {
            unreachable!("`Effects::stores` holds only stores");
        };
        if let Some((object, offset)) = program.as_address(addr)
            && u64::try_from(offset).is_ok_and(|offset| offset < program.object(object).size)
        {
            return Ok(vec![object.index()]);
        }
        if let Some(what) = &self.facts.missing_code {
            return Err(format!("the loop writes to memory, and aliases may be hidden by {what}"));
        }
        let region = program.region(region);
        if region.others || program.loop_sites.dead_stores.contains_key(&edge) {
            return Err("the loop may write to allocated or unknown memory".to_owned());
        }
        let objects = region.objects.iter().map(|object| object.index());
        Ok(objects.filter(|index| !program.objects[*index].constant).collect())
    }

    fn modified_object(
        &self,
        index: usize,
        stores: impl Iterator<Item = EdgeId>,
    ) -> Result<Modified, String> {
        let program = self.program;
        let object = &program.objects[index];
        let owner = self
            .owner_of_object(cfa::ObjectId::new(index))
            .ok_or_else(|| out_of_scope(&object.name))?;
        // This also bounds the size of the object.
        parts(owner)?;
        let (mut cells, mut written) = (BTreeSet::new(), Vec::new());
        for edge in stores {
            let Op::Store { addr, value, region } = *self.facts.op(edge) else {
                return Err(format!("the loop may initialise '{}'", object.name));
            };
            let fixed = program
                .exprs
                .as_const(addr)
                .and_then(|addr| u64::try_from(addr).ok()?.checked_sub(object.addr));
            let (bits, offsets) = match fixed {
                Some(offset) => (program.exprs.ty(value).bits, vec![offset]),
                None => {
                    let cfa::Region { width, offsets, .. } = program.region(region);
                    let bits = width.unwrap_or(8);
                    (
                        bits,
                        (0..object.size)
                            .step_by(bits as usize / 8)
                            .filter(|at| offsets.contains(*at))
                            .collect(),
                    )
                }
            };
            for offset in
                offsets.into_iter().filter(|offset| offset + u64::from(bits / 8) <= object.size)
            {
                written.push((offset, bits));
                if !program.loop_sites.dead_stores.contains_key(&edge) {
                    cells
                        .insert((Cell { object: cfa::ObjectId::new(index), offset, region }, bits));
                }
            }
        }
        Ok(Modified {
            storage: Storage::Memory(Vec::from_iter(cells)),
            parts: overlapping(owner, &written)?,
        })
    }
}

pub(crate) fn out_of_scope(qualified_name: &str) -> String {
    let name = cfa::source_name(qualified_name);
    format!("the loop may modify '{name}', which is not in scope")
}

fn parts(owner: &Visible) -> Result<&[Part], String> {
    let reason = || {
        format!("the loop modifies '{}', which is too large or not fully assignable", owner.name)
    };
    owner.parts.as_deref().ok_or_else(reason)
}

/// The scalar lvalues of the variable `owner` that overlap `writes`, each of which is an offset in
/// bytes and a width in bits. Fails if one of them is a pointer, or if the variable cannot be
/// divided into lvalues.
fn overlapping(owner: &Visible, writes: &[(u64, u32)]) -> Result<Vec<Part>, String> {
    let is_written = |part: &&Part| {
        writes.iter().any(|(offset, bits)| {
            offset * 8 < part.bits.end && part.bits.start < offset * 8 + u64::from(*bits)
        })
    };
    let parts: Vec<Part> = parts(owner)?.iter().filter(is_written).cloned().collect();
    match parts.iter().find(|part| part.ty == ScalarType::Pointer) {
        Some(pointer) => Err(format!("the loop modifies the pointer '{}'", pointer.text)),
        None => Ok(parts),
    }
}
