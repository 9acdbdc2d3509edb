// SPDX-License-Identifier: Apache-2.0
//! The memory that code outside the program can reach from a pointer.

use std::collections::BTreeSet;

use cfa::ids::{ExprId, RegionId};
use cfa::ir::{Edge, Op};

use super::Input;
use super::points_to::PointsTo;

/// The objects of one points-to class.
pub(crate) struct Targets {
    /// Whether they are those that the pointer itself points into.
    pub(crate) direct: bool,
    /// The indices of those with fixed addresses.
    pub(crate) fixed: Vec<usize>,
    /// Whether there are dynamically allocated ones.
    pub(crate) dynamic: bool,
    /// Their regions that the program reads.
    pub(crate) regions: Vec<RegionId>,
}

/// What is reachable from a pointer.
pub(crate) struct Reach {
    pub(crate) targets: Vec<Targets>,
    /// Whether it includes memory of the environment, and the program accesses such memory.
    pub(crate) foreign: bool,
}

/// `regions` gives the regions of a class that are read.
pub(super) fn reach(
    input: &Input<'_>,
    found: &mut PointsTo<'_>,
    pointer: ExprId,
    regions: impl Fn(usize) -> Vec<RegionId>,
) -> Reach {
    let direct = found.pointed(pointer);
    let indirect = successors(found, direct);
    let mut foreign = found.is_unknown(pointer);
    let classes = direct.iter().map(|&c| (c, true)).chain(indirect.iter().map(|&c| (c, false)));
    let mut targets = Vec::new();
    for (class, direct) in classes {
        // Any field that is wide enough may have received a pointer from the environment.
        let word = i64::from(input.pointer_bits / 8);
        foreign |= found.class(class).fields.iter().any(|field| field.end - field.start >= word);
        let fixed = (0..input.objects.len()).filter(|&at| found.find(at) == class).collect();
        targets.push(Targets {
            direct,
            fixed,
            dynamic: found.is_allocated(class),
            regions: regions(class),
        });
    }
    Reach { targets, foreign: foreign && found.wild }
}

/// The classes to which a non-empty chain of stored pointers leads.
pub(super) fn successors(found: &PointsTo<'_>, class: Option<usize>) -> BTreeSet<usize> {
    let (mut reached, mut open) = (BTreeSet::new(), Vec::from_iter(class));
    while let Some(class) = open.pop() {
        let next = found.class(class).fields.iter().filter_map(|field| field.target());
        open.extend(next.map(|class| found.find(class)).filter(|&class| reached.insert(class)));
    }
    reached
}

/// The classes that share region 0 with the memory of the environment, if that is accessed: those
/// whose addresses are stored or mixed with pointers from the environment.
pub(super) fn shared_classes(
    edges: &[(usize, &Edge)],
    found: &mut PointsTo<'_>,
) -> BTreeSet<usize> {
    let mut shared = BTreeSet::new();
    if !found.wild {
        return shared;
    }
    for (_, edge) in edges {
        if let Op::Store { value, .. } = edge.op {
            shared.extend(found.pointed(value));
        }
        if let Op::Load { addr, .. } | Op::Store { addr, .. } | Op::Zero { addr, .. } = edge.op
            && (found.is_unknown(addr) || found.value(addr).number)
        {
            shared.extend(found.pointed(addr));
        }
    }
    shared
}
