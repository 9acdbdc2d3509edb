// SPDX-License-Identifier: Apache-2.0
//! What may follow a structure in its block of memory, as far as the program's allocations, conversions and types tell.
//!
//! ```c
//! struct message *message = malloc(sizeof *message + length);   // extended
//! struct header *header = (struct header *)buffer;              // laid over other data
//! struct user users[4];                                         // each has a neighbour
//! ```

use c_sema::types::Type;
use c_syntax::ast::{Binary, Expr, ExprRef};
use rustc_hash::FxHashSet;

use crate::assignments::Assignments;
use crate::derivation::{pointer_operand, without_casts};
use crate::holders::{Expression, untyped_pointer};
use crate::measures::{Clues, Ingredient, Part};
use crate::references::site_of;
use crate::structures::StructureId;

/// The most variables and results through which a pointer is traced to its allocation.
const MAX_HOPS: usize = 4;

/// Something that holds for some instance of a structure.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Block {
    /// It is allocated with more than its size.
    Extended,
    /// It is laid over bytes or over another structure.
    Overlaid,
    /// It comes from a `void *` of unknown origin.
    Untyped,
    /// It is part of a larger union, or is followed by bytes or by an array like the one in which it ends.
    Continued,
    /// It is followed by another element or member.
    HasNeighbour,
}

/// The facts about all structures.
pub(crate) struct Blocks(FxHashSet<(StructureId, Block)>);

impl Blocks {
    pub(crate) fn of<'a>(clues: &Clues<'_, 'a>, assignments: &Assignments<'a>) -> Self {
        let mut blocks = Blocks(FxHashSet::default());
        for structure in clues.structures.all() {
            blocks.add_members(clues, structure);
        }
        for it in &assignments.assignments {
            blocks.add_conversion(clues, (it.file, it.value), &it.ty);
        }
        for (file, unit) in clues.program.units.iter().enumerate() {
            for (_, declaration) in unit.declarations() {
                blocks.add_elements(clues, &declaration.ty);
            }
            for index in 0..unit.ast().exprs.len() {
                blocks.add_expression(clues, (file, ExprRef(index as u32)));
            }
        }
        blocks
    }

    pub(crate) fn has(&self, structure: StructureId, block: Block) -> bool {
        self.0.contains(&(structure, block))
    }

    /// Adds a fact about `structure`, and so about the structures in which it ends.
    fn add(&mut self, clues: &Clues<'_, '_>, structure: Option<StructureId>, block: Block) {
        let Some(structure) = structure.filter(|&it| self.0.insert((it, block))) else { return };
        let members = clues.structures.members(structure);
        for last in members.iter().filter(|it| Some(it.bit) == members.last().map(|it| it.bit)) {
            self.add(clues, clues.structures.of(&last.ty), block);
        }
    }

    fn add_elements(&mut self, clues: &Clues<'_, '_>, ty: &Type) {
        if matches!(ty, Type::Array(..) | Type::Vla(..)) {
            self.add(clues, clues.structures.of(ty.innermost_element()), Block::HasNeighbour);
        }
    }

    fn add_members(&mut self, clues: &Clues<'_, '_>, outer: StructureId) {
        let (structures, members) = (&clues.structures, clues.structures.members(outer));
        for (position, member) in members.iter().enumerate() {
            self.add_elements(clues, &member.ty);
            let Some(inner) = structures.of(&member.ty) else { continue };
            if structures.is_union(outer) {
                if structures.size(inner) < structures.size(outer) {
                    self.add(clues, Some(inner), Block::Continued);
                }
            } else if let Some(next) = members.get(position + 1) {
                self.add(clues, Some(inner), Block::HasNeighbour);
                if let (Some(Type::Array(own, _)), Type::Array(other, _)) =
                    (structures.members(inner).last().map(|it| &it.ty), &next.ty)
                    && [1, structures.size_of(own)].contains(&structures.size_of(other))
                {
                    self.add(clues, Some(inner), Block::Continued);
                }
            }
        }
    }

    fn add_expression(&mut self, clues: &Clues<'_, '_>, (file, at): Expression) {
        let unit = clues.program.units[file];
        let stepped = match *unit.ast().expr(at) {
            Expr::Cast(_, operand) => {
                // A function may return a block through `(void **)&pointer`.
                if let Type::Pointer(target) = unit.type_of(operand)
                    && matches!(*target, Type::Pointer(_))
                {
                    self.add(clues, clues.structures.pointed_to(&target), Block::Untyped);
                }
                return self.add_conversion(clues, (file, operand), &unit.type_of(at));
            }
            Expr::Index(_, index) if unit.constant_value(index) == Some(0) => return,
            Expr::Index(left, right) | Expr::Binary(Binary::Add, left, right) => {
                pointer_operand(unit, left, right)
            }
            Expr::Update { target, .. } | Expr::Assign(Some(_), target, _) => target,
            _ => return,
        };
        self.add(clues, clues.structures.pointed_to(&unit.type_of(stepped)), Block::HasNeighbour);
    }

    /// Adds the conversion of `value` to the type `to`.
    fn add_conversion(&mut self, clues: &Clues<'_, '_>, value: Expression, to: &Type) {
        if let Some(structure) = clues.structures.pointed_to(to)
            && clues.structures.pointed_to(&clues.program.units[value.0].type_of(value.1))
                != Some(structure)
            && let Some(block) = block_of(clues, value, structure)
        {
            self.add(clues, Some(structure), block);
        }
    }
}

/// What the `pointer` that is converted to one to `structure` tells about its block; `None` if the block has just that
/// structure, or an array of it.
fn block_of(
    clues: &Clues<'_, '_>,
    mut pointer: Expression,
    structure: StructureId,
) -> Option<Block> {
    let Clues { program, references, structures, .. } = clues;
    for _ in 0..MAX_HOPS {
        let (file, unit) = (pointer.0, program.units[pointer.0]);
        let at = without_casts(unit.ast(), pointer.1);
        let ty = unit.type_of(at);
        if unit.constant_value(at) == Some(0) || structures.pointed_to(&ty) == Some(structure) {
            return None;
        }
        if let Expr::Call(callee, ref args) = *unit.ast().expr(at) {
            let sizes = args.iter().filter(|&&arg| unit.type_of(arg).integer().is_some());
            let measures = Vec::from_iter(sizes.map(|&arg| clues.measure((file, arg))));
            let parts = || measures.iter().flat_map(|it| it.iter()).filter(|it| it.is_certain);
            let has = |part| parts().any(|it| it.part == part);
            let is_larger = |it: &Ingredient<'_>| matches!(it.part, Part::Constant(size) if size > structures.size(structure));
            if has(Part::Extended(structure)) {
                return Some(Block::Extended);
            } else if has(Part::Structure(structure)) {
                return None;
            } else if program.defined(file, callee).is_none() && parts().any(is_larger) {
                return Some(Block::Extended);
            }
        }
        match site_of(program, (file, at)).and_then(|it| references.only_value(program, it)) {
            Some(value) if matches!(ty, Type::Pointer(_)) => pointer = value,
            _ if ty == untyped_pointer() => break,
            _ => return Some(Block::Overlaid),
        }
    }
    Some(Block::Untyped)
}
