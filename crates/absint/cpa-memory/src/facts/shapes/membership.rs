// SPDX-License-Identifier: Apache-2.0
//! The meaning of owning ranges.
//!
//! Each pointer of a range is followed in the execution. Its object must be of the kind of some node, whose
//! members are followed in turn, and no object may be met twice. A class may have several nodes, so the
//! search backtracks. At its end, each live object on the heap must be folded or have an obligation.

use std::cell::Cell;

use mem_values::Place;
use module_interp::{Instance, Mismatch, Pointing, require};

use super::{Length, Node, OwningPointers, OwningRange};
use crate::facts::Leaks;
use crate::membership::Membership;

/// The most pointers that are followed in one state. A larger heap is accepted.
const MAX_POINTERS: usize = 200;

/// A pointer in the memory of the execution that must be one of `pointers`.
#[derive(Clone, Copy)]
struct Link {
    holder: Instance,
    offset: i128,
    pointers: OwningPointers,
    /// The hole of the range from which the pointer was reached.
    hole: Option<Instance>,
}

/// A partial assignment of the objects of the execution to nodes.
#[derive(Clone, Default)]
struct Matching {
    /// The pointers that are yet to be followed.
    pending: Vec<Link>,
    folded: Vec<Instance>,
    /// The holes to which no member has pointed yet, once for each range.
    open_holes: Vec<Instance>,
    /// Whether a range may have further pointers, whose addresses are not known.
    is_partial: bool,
}

impl Membership<'_> {
    /// Tests the owning ranges, and that the state accounts for each live object on the heap.
    pub(super) fn folded_objects(&self) -> Result<(), Mismatch> {
        let mut matching = Matching::default();
        for range in &self.state.facts.shapes.ranges {
            self.add_links(range, &mut matching);
        }
        self.complete(matching, &Cell::new(0))
    }

    /// Adds the pointers that certainly belong to `range`.
    fn add_links(&self, range: &OwningRange, matching: &mut Matching) {
        let hole = range.hole.and_then(|hole| self.instances[hole.index()]);
        if let Some((holder, start)) = self.address(range.holder, &range.start)
            && let Some(length) = range.end.minus(&range.start)
            && hole.is_some() == range.hole.is_some()
        {
            let length = self.numbers.bounds(&length);
            let offsets = (start..start + length.low).step_by(range.stride as usize);
            for offset in offsets.take(MAX_POINTERS + 1) {
                matching.pending.push(Link { holder, offset, pointers: range.pointers, hole });
            }
            matching.open_holes.extend(hole);
            matching.is_partial |= length.low < length.high && self.state.may_own(range);
        } else {
            matching.is_partial |= self.state.may_own(range);
        }
    }

    /// Follows the pending pointers of `matching`. `followed` counts the pointers of all attempts.
    fn complete(&self, mut matching: Matching, followed: &Cell<usize>) -> Result<(), Mismatch> {
        while let Some(link) = matching.pending.pop() {
            followed.update(|count| count + 1);
            if followed.get() > MAX_POINTERS {
                return Ok(());
            }
            let word = self.heap.word_bytes() as i64;
            let pointer = self.execution.load(link.holder, link.offset, word);
            let pointer = pointer.ok_or("an owning pointer lies outside its object")?;
            require(pointer.is_initialised, || "an owning pointer is uninitialised".into())?;
            match pointer.pointing {
                Pointing::ByAddress => return Ok(()),
                Pointing::Nowhere if pointer.number == 0 && link.pointers.may_be_null => {}
                Pointing::Into(target, 0) if link.hole == Some(target) => {
                    let open = matching.open_holes.iter().position(|&hole| hole == target);
                    matching.open_holes.remove(open.ok_or("two members point to a hole")?);
                }
                Pointing::Into(target, 0) => return self.fold(link, target, matching, followed),
                Pointing::Nowhere | Pointing::Into(..) => {
                    return Err("an owning pointer is not the start of an object".into());
                }
            }
        }
        require(matching.open_holes.is_empty(), || "a segment does not lead to its hole".into())?;
        if matching.is_partial { Ok(()) } else { Leaks::admits_folded(self, &matching.folded) }
    }

    /// Completes `matching` with `target`, the object of `link`, as an instance of some node.
    fn fold(
        &self,
        link: Link,
        target: Instance,
        mut matching: Matching,
        followed: &Cell<usize>,
    ) -> Result<(), Mismatch> {
        require(self.execution.is_live(target), || "a folded object has been freed".into())?;
        let is_shared = matching.folded.contains(&target) || self.instances.contains(&Some(target));
        require(!is_shared, || "a folded object has a second pointer".into())?;
        self.length(link, target)?;
        matching.folded.push(target);

        let mut mismatch = "a folded object is of no known kind".to_owned();
        let nodes = self.state.facts.shapes.nodes_of(self.heap, link.pointers.targets);
        for node in nodes.filter(|node| self.may_belong(target, node.class)) {
            let mut attempt = matching.clone();
            for member in &node.members {
                let (offset, pointers) = (member.offset, member.pointers);
                attempt.pending.push(Link { holder: target, offset, pointers, hole: link.hole });
            }
            match self.node(node, target).and_then(|()| self.complete(attempt, followed)) {
                Ok(()) => return Ok(()),
                Err(why) => mismatch = why,
            }
        }
        Err(mismatch)
    }

    /// Tests the size of `target` against the number beside its pointer.
    fn length(&self, link: Link, target: Instance) -> Result<(), Mismatch> {
        let Some(Length { distance, ty, unit, extra }) = link.pointers.length else {
            return Ok(());
        };
        let stored = self.execution.load(link.holder, link.offset + distance, (ty.bits / 8).into());
        let expected = stored.map(|stored| unit * ty.wrap(stored.number) + extra);
        require(expected == Some(self.execution.size(target)), || {
            "the size of a folded object is not that of its length".into()
        })
    }

    /// Tests all that `node` says about `instance`, except for its members.
    fn node(&self, node: &Node, instance: Instance) -> Result<(), Mismatch> {
        require(!node.is_string || self.may_be_terminated(instance, 0), || {
            "a folded string has no end".into()
        })?;
        let word = self.heap.word_bytes() as i64;
        let offsets = node.members.iter().map(|member| member.offset as i64);
        let members = Vec::from_iter(offsets.map(|at| Place::scalar(node.class, at, word)));
        self.fields_of(instance, node.class, &members)
            .map_err(|why| format!("in a folded object, {why}"))
    }
}
