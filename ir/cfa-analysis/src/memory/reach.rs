// SPDX-License-Identifier: Apache-2.0
//! The memory that code outside the program can reach from a pointer.

use std::collections::BTreeSet;

use cfa::{ExprId, Module, ObjectId, Op, RegionId};

use super::classes::Classes;
use super::points_to::PointsTo;
use super::regions::accessed_pointer;
use super::{Environment, Input};

/// The objects of one points-to class.
pub struct Targets {
    /// Whether they are those that the pointer itself points into.
    pub direct: bool,
    /// The declared ones.
    pub declared: Vec<ObjectId>,
    /// Whether there are dynamically allocated ones.
    pub dynamic: bool,
    /// Their regions that the program reads.
    pub regions: Vec<RegionId>,
}

/// What is reachable from a pointer.
pub struct Reach {
    /// The classes.
    pub targets: Vec<Targets>,
    /// Whether it includes memory of the environment, and the program accesses such memory.
    pub foreign: bool,
}

/// For each of `pointers`, those of the `objects` that it points into, or to which a chain of stored
/// pointers leads from there. Fills and copies of units must be expanded into loads and stores.
pub fn reachable_objects(
    module: &Module,
    environment: &Environment,
    pointers: &[ExprId],
    objects: &[ObjectId],
) -> Vec<Vec<ObjectId>> {
    let input = &Input::new(module, environment);
    let found = &mut PointsTo::new(input);
    let mut reached = Vec::new();
    for &pointer in pointers {
        let direct = found.target(pointer).class;
        let mut classes = successors(&found.classes, direct);
        classes.extend(direct);
        let is_reached = |object: &ObjectId| classes.contains(&found.classes.find(object.index()));
        reached.push(objects.iter().copied().filter(is_reached).collect());
    }
    reached
}

/// `regions` gives the regions of a class that are read.
pub(super) fn reach(
    input: &Input<'_>,
    found: &mut PointsTo<'_>,
    pointer: ExprId,
    regions: impl Fn(&PointsTo<'_>, usize) -> Vec<RegionId>,
) -> Reach {
    let direct = found.target(pointer).class;
    let indirect = successors(&found.classes, direct);
    let mut foreign = found.is_unknown(pointer);
    let roots = direct.iter().map(|&c| (c, true)).chain(indirect.iter().map(|&c| (c, false)));
    let mut targets = Vec::new();
    for (root, direct) in roots {
        // Any field that is wide enough may have received a pointer from the environment.
        let (class, word) = (found.classes.get(root), i64::from(input.pointer_bits / 8));
        foreign |= class.fields.values().any(|field| field.end - field.start >= word);
        let members = (0..input.module.objects.len()).filter(|&at| found.classes.find(at) == root);
        targets.push(Targets {
            direct,
            declared: members.map(ObjectId::new).collect(),
            dynamic: class.allocated,
            regions: regions(found, root),
        });
    }
    Reach { targets, foreign: foreign && found.wild }
}

/// The classes to which a non-empty chain of stored pointers leads from one of `starts`.
pub(super) fn successors(
    classes: &Classes,
    starts: impl IntoIterator<Item = usize>,
) -> BTreeSet<usize> {
    let (mut reached, mut open) = (BTreeSet::new(), Vec::from_iter(starts));
    while let Some(class) = open.pop() {
        let next = classes.get(class).fields.values().filter_map(|field| field.content.class);
        open.extend(next.map(|class| classes.find(class)).filter(|&class| reached.insert(class)));
    }
    reached
}

/// The classes that share a region with the memory of the environment, if that is accessed: those
/// whose addresses are stored or mixed with pointers from the environment.
pub(super) fn shared_classes(input: &Input<'_>, found: &mut PointsTo<'_>) -> BTreeSet<usize> {
    let mut shared = BTreeSet::new();
    if !found.wild {
        return shared;
    }
    for (_, edge) in &input.edges {
        if let Op::Store { value, .. } = edge.op {
            shared.extend(found.pointed(value));
        }
        if let Some(addr) = accessed_pointer(&edge.op)
            && (found.is_unknown(addr) || found.value(addr).number)
        {
            shared.extend(found.target(addr).class);
        }
    }
    shared
}
