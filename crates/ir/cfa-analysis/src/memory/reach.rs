// SPDX-License-Identifier: Apache-2.0
//! The memory that code outside the program can reach from a pointer. It follows the pointers that
//! the types of the call lead to ([`cfa::pointees`]), and all pointers where those say nothing.

use std::collections::BTreeSet;

use cfa::pointees::{Pointee, PointeeId};
use cfa::{Module, ObjectId, Op, RegionId};
use numeric::Congruence;
use rustc_hash::FxHashSet;

use super::classes::{Bytes, Classes, Value};
use super::points_to::PointsTo;
use super::regions::accessed_pointer;
use super::{Environment, Escape, Input};

/// The objects of one points-to class that code outside the program may write through a pointer
/// that it is given.
pub struct Targets {
    /// Whether the escaping pointer itself points into these objects.
    pub direct: bool,
    /// The declared objects of the class.
    pub declared: Vec<ObjectId>,
    /// Whether the class has dynamically allocated objects.
    pub dynamic: bool,
    /// The regions of the class that may be written and that the program reads.
    pub regions: Vec<RegionId>,
}

/// A function of the program whose address outside code can reach from a pointer that it is given,
/// and which it may therefore call.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Callback {
    /// The function's object.
    pub object: ObjectId,
    /// Whether the function is found in memory, as a pointer of its type.
    pub is_typed: bool,
}

/// What code outside the program may write and call by following a pointer that it is given.
pub struct Reach {
    /// The classes that may be written.
    pub targets: Vec<Targets>,
    /// The functions that may be called.
    pub callbacks: BTreeSet<Callback>,
    /// Whether memory of the environment may be written, and the program accesses such memory.
    pub foreign: bool,
}

/// The points-to classes that are found by following a pointer according to its type.
#[derive(Default)]
pub(super) struct Walk {
    /// The class of the pointer and its bytes that may be written, unless it points to `const`.
    pub(super) direct: Option<(usize, Bytes)>,
    /// The classes behind further pointers that may be written.
    pub(super) written: BTreeSet<usize>,
    /// The classes in which every pointer may be followed.
    pub(super) untyped: BTreeSet<usize>,
    /// The classes in `untyped` from which functions may be found.
    searched: BTreeSet<usize>,
    /// The classes of the function pointers, each with its type.
    functions: Vec<(usize, PointeeId)>,
    /// Whether a pointer in memory is followed to something that may be written.
    has_followed: bool,
}

impl Walk {
    pub(super) fn new(input: &Input<'_>, found: &mut PointsTo<'_>, escape: &Escape) -> Self {
        let (pointees, mut walk) = (&input.environment.pointees, Self::default());
        let pointer = found.target(escape.pointer);
        let Some(root) = pointer.class else { return walk };
        let (classes, word) = (&found.classes, u64::from(input.pointer_bits / 8));
        let start = pointer.at.unwrap_or(Congruence::TOP);
        if pointees[escape.pointee].is_writable() {
            let member = escape.member_size.map(|length| Bytes { starts: start, length });
            walk.direct = Some((root, member.unwrap_or(Bytes::ALL)));
        }
        let (mut open, mut seen) = (vec![(root, start, escape.pointee)], FxHashSet::default());
        while let Some((class, start, id)) = open.pop() {
            match pointees[id] {
                Pointee::Untyped { has_callbacks, .. } => {
                    walk.untyped.insert(class);
                    if has_callbacks {
                        walk.searched.insert(class);
                    }
                }
                Pointee::Function(_) => walk.functions.push((class, id)),
                Pointee::Typed { .. } => {}
            }
            for link in pointees[id].links() {
                let bytes = Bytes { starts: start + link.offsets, length: word };
                for field in classes.get(class).overlapping(bytes) {
                    let content = field.content;
                    if link.is_integer && (content.class.is_none() || !is_address(content)) {
                        continue;
                    }
                    walk.has_followed |= may_lead_to_writes(&pointees[link.target]);
                    for next in content.class.into_iter().chain(content.derived) {
                        let next = classes.find(next);
                        if pointees[link.target].is_writable() {
                            walk.written.insert(next);
                        }
                        let step = (next, content.at.unwrap_or(Congruence::TOP), link.target);
                        if seen.insert(step) {
                            open.push(step);
                        }
                    }
                }
            }
        }
        if escape.is_integer && !is_address(pointer) {
            walk.searched.clear();
        }
        walk
    }

    /// The functions whose addresses outside code may find by following the pointer `escape`, and
    /// may therefore call.
    fn callbacks(
        &self,
        input: &Input<'_>,
        found: &mut PointsTo<'_>,
        escape: &Escape,
    ) -> BTreeSet<Callback> {
        let Environment { pointees, functions, .. } = input.environment;
        // What the program stores through a pointer from the environment is not tracked.
        let mut untracked = BTreeSet::new();
        if found.is_unknown(escape.pointer) {
            untracked.extend(pointees.functions(escape.pointee));
        }
        let searched = &successors(&found.classes, self.searched.iter().copied()) | &self.searched;
        let mut callbacks = BTreeSet::new();
        if searched.is_empty() && untracked.is_empty() && self.functions.is_empty() {
            return callbacks;
        }
        for (&object, func) in functions {
            let class = found.classes.find(object.index());
            let is_stored_there = |&(holder, id): &(usize, PointeeId)| {
                holder == class
                    && matches!(&pointees[id], Pointee::Function(of_type) if of_type.contains(func))
            };
            if searched.contains(&class) {
                callbacks.insert(Callback { object, is_typed: false });
            } else if untracked.contains(func) || self.functions.iter().any(is_stored_there) {
                callbacks.insert(Callback { object, is_typed: true });
            }
        }
        callbacks
    }
}

/// Whether an integer is taken for an address: the program converts one, or stores only addresses
/// there. An integer that merely shares a field of the analysis with pointers is none.
fn is_address(value: Value) -> bool {
    value.exposed || !value.number
}

/// Whether something may be written through a pointer, or through one that is stored behind it.
fn may_lead_to_writes(pointee: &Pointee) -> bool {
    match pointee {
        Pointee::Typed { writable, links } => {
            *writable || links.iter().any(|link| !link.is_integer)
        }
        Pointee::Untyped { .. } => true,
        Pointee::Function(_) => false,
    }
}

/// For each of `escapes`, the functions that may be found from it. Fills and copies of units must be
/// expanded into loads and stores.
///
/// If it `may_stop`, the result is `None` as soon as it is evident that [`partition`](super::partition) would
/// return `None` for the module.
pub fn callbacks(
    module: &Module,
    environment: &Environment,
    escapes: &[Escape],
    may_stop: bool,
) -> Option<Vec<BTreeSet<Callback>>> {
    let input = &Input::new(module, environment);
    let found = &mut PointsTo::new(input, may_stop)?;
    let of_escape = |escape| Walk::new(input, found, escape).callbacks(input, found, escape);
    Some(escapes.iter().map(of_escape).collect())
}

/// What outside code can reach from the pointer `escape`. `regions` gives the regions of a class
/// that are read, among those that overlap some bytes.
pub(super) fn reach(
    input: &Input<'_>,
    found: &mut PointsTo<'_>,
    escape: &Escape,
    regions: impl Fn(&PointsTo<'_>, usize, Bytes) -> Vec<RegionId>,
) -> Reach {
    let walk = Walk::new(input, found, escape);
    let behind_untyped = successors(&found.classes, walk.untyped.iter().copied());

    // Any field that is wide enough may have received a pointer from the environment.
    let word = i64::from(input.pointer_bits / 8);
    let has_wide_field = |&class: &usize| {
        found.classes.get(class).fields.values().any(|field| field.end - field.start >= word)
    };
    let mut foreign = walk.has_followed || walk.untyped.union(&behind_untyped).any(has_wide_field);
    foreign |= found.is_unknown(escape.pointer)
        && may_lead_to_writes(&input.environment.pointees[escape.pointee]);

    let direct = walk.direct.map(|(class, bytes)| (class, bytes, true));
    let indirect = walk.written.union(&behind_untyped).map(|&class| (class, Bytes::ALL, false));
    let mut targets = Vec::new();
    for (root, bytes, direct) in direct.into_iter().chain(indirect) {
        let members = (0..input.module.objects.len()).filter(|&at| found.classes.find(at) == root);
        targets.push(Targets {
            direct,
            declared: members.map(ObjectId::new).collect(),
            dynamic: found.classes.get(root).allocated,
            regions: regions(found, root, bytes),
        });
    }
    let callbacks = walk.callbacks(input, found, escape);
    Reach { targets, callbacks, foreign: foreign && found.wild }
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
