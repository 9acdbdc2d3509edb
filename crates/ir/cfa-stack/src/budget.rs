// SPDX-License-Identifier: Apache-2.0
//! Sums the frames along the call graph, and divides the rest of each stack.
//!
//! A recursion counts as one frame, of the size of one of its levels. Further levels and the allocations of variable
//! size are *consumers*. Each gets the same share, such that those of any chain of calls fit together.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use cfa::{FuncId, Module, Operands};
use itertools::Itertools;

use crate::calls::{Call, Calls};
use crate::recursions::Recursion;
use crate::stacks::{Stack, Stacks};
use crate::{Frames, Prologues};

/// An allocation within a recursion gets this fraction of the spare bytes on each level, or else the least share.
const LEVELS_WITH_ALLOCATIONS: u64 = 1024;
const LEAST_SHARE_OF_LEVEL: u64 = 128;

/// The use of a stack by a chain of calls, or the greatest of each part among several chains.
#[derive(Clone, Copy, Default)]
struct Use {
    bytes: u64,
    consumers: u64,
}

impl Use {
    fn plus(self, other: Self) -> Self {
        let bytes = self.bytes.saturating_add(other.bytes);
        Self { bytes, consumers: self.consumers + other.consumers }
    }

    fn max(self, other: Self) -> Self {
        Self { bytes: self.bytes.max(other.bytes), consumers: self.consumers.max(other.consumers) }
    }
}

/// What is known about a strongly connected component of the call graph. All sizes are in bytes.
#[derive(Clone, Copy)]
struct Component {
    /// The use by one activation, or one level.
    own: Use,
    is_recursive: bool,
    /// The share of a consumer on the smallest stack that it may run on.
    share: u64,
    /// The greatest size of a stack that it may run on.
    ceiling: u64,
    /// The least that is in use when it is entered.
    least_above: u64,
}

/// The room that each function has.
pub(crate) struct Budget<'c> {
    calls: &'c Calls,
    components: Vec<Component>,
    /// The calls between components, those of callers first.
    descending: Vec<&'c Call>,
    share_of_level: u64,
    /// The calls by their edges, and the roots of a stack, whose frames may not fit.
    crowded_calls: BTreeMap<usize, &'c Call>,
    crowded_roots: BTreeSet<FuncId>,
}

impl<'c> Budget<'c> {
    pub(crate) fn new(
        module: &Module,
        frames: &Frames,
        calls: &'c Calls,
        recursions: &[Recursion<'_>],
        stacks: &Stacks,
    ) -> Self {
        let spare = stacks.all.iter().map(|stack| stack.spare).min().unwrap_or_default();
        let between = calls.nested.iter().filter(|call| !calls.is_recursive(call));
        let unreached = Component {
            own: Use::default(),
            is_recursive: false,
            share: u64::MAX,
            ceiling: 0,
            least_above: u64::MAX,
        };
        let mut budget = Self {
            calls,
            components: vec![unreached; module.funcs.len()],
            descending: between.sorted_by_key(|it| Reverse(calls.component(it.caller))).collect(),
            share_of_level: (spare / LEVELS_WITH_ALLOCATIONS).max(LEAST_SHARE_OF_LEVEL),
            crowded_calls: BTreeMap::new(),
            crowded_roots: BTreeSet::new(),
        };
        let allocations = |func| frames.allocations.get(&func).map_or(0, Vec::len) as u64;
        for func in (0..module.funcs.len()).map(FuncId::new) {
            budget.components[calls.component(func)].own =
                Use { bytes: frames.of(func).most, consumers: allocations(func) };
        }
        for recursion in recursions {
            let bytes = recursion.size_of_level(|func| {
                frames.of(func).most.saturating_add(allocations(func) * budget.share_of_level)
            });
            let component = &mut budget.components[calls.component(recursion.functions[0])];
            (component.own, component.is_recursive) = (Use { bytes, consumers: 1 }, true);
        }
        for stack in &stacks.all {
            budget.divide(frames, stack);
        }
        budget
    }

    fn component(&self, func: FuncId) -> Component {
        self.components[self.calls.component(func)]
    }

    /// Gives the functions that may run on a `stack` their shares of it.
    fn divide(&mut self, frames: &Frames, stack: &Stack) {
        let Calls { handlers, exit_handlers, .. } = self.calls;
        let mut used = self.deepest(&stack.roots, Use::default(), stack.room);
        used = self.deepest(exit_handlers, used, stack.room);
        for &handler in handlers {
            used = self.deepest(&[handler].into(), used, stack.room);
        }
        let share = stack.spare.min(stack.room - used.bytes) / used.consumers.max(1);

        let mut least_above = vec![None; self.components.len()];
        for &root in stack.roots.iter().chain(exit_handlers).chain(handlers) {
            least_above[self.calls.component(root)] = Some(0);
        }
        for call in &self.descending {
            let Some(above) = least_above[self.calls.component(call.caller)] else { continue };
            let bytes = least_of_caller(frames, call).saturating_add(above);
            let known = &mut least_above[self.calls.component(call.callee)];
            *known = Some(known.map_or(bytes, |known: u64| known.min(bytes)));
        }
        for (component, above) in self.components.iter_mut().zip(least_above) {
            let Some(above) = above else { continue };
            component.share = component.share.min(share);
            component.ceiling = component.ceiling.max(stack.ceiling);
            component.least_above = component.least_above.min(above);
        }
    }

    /// The greatest use by the chains of calls from `roots` on top of a `base`. A chain ends before a call whose
    /// frame exceeds the `room`, which is noted for a guard.
    fn deepest(&mut self, roots: &BTreeSet<FuncId>, base: Use, room: u64) -> Use {
        let mut reached = BTreeMap::<usize, Use>::new();
        let enter = |this: &Self, reached: &mut BTreeMap<usize, Use>, func, above: Use| {
            let used = above.plus(this.component(func).own);
            if used.bytes <= room {
                let known = reached.entry(this.calls.component(func)).or_default();
                *known = known.max(used);
            }
            used.bytes <= room
        };
        for &root in roots {
            if !enter(self, &mut reached, root, base) {
                self.crowded_roots.insert(root);
            }
        }
        for at in 0..self.descending.len() {
            let call = self.descending[at];
            if let Some(&above) = reached.get(&self.calls.component(call.caller))
                && !enter(self, &mut reached, call.callee, above)
            {
                self.crowded_calls.insert(call.edge, call);
            }
        }
        reached.into_values().fold(base, Use::max)
    }

    /// The bytes that each allocation of a function may take in one activation.
    pub(crate) fn share_of_allocation(&self, func: FuncId) -> u64 {
        let component = self.component(func);
        if component.is_recursive { self.share_of_level } else { component.share }
    }

    /// How many levels the recursion of a function may have after its first.
    pub(crate) fn levels(&self, func: FuncId) -> u64 {
        let component = self.component(func);
        component.share / component.own.bytes.max(1)
    }

    /// The most bytes that can be left when the component of a function is entered; `None` if there is no limit.
    pub(crate) fn most_left(&self, func: FuncId) -> Option<u64> {
        let Component { ceiling, least_above, .. } = self.component(func);
        (1..u64::MAX).contains(&ceiling).then(|| ceiling.saturating_sub(least_above))
    }

    /// Adds a check for each function whose frame may not fit.
    pub(crate) fn guard_frames(
        &self,
        module: &mut Module,
        frames: &Frames,
        entries: &mut Prologues,
    ) {
        let guards = |module: &mut Module, span, needed: u64, left: Option<u64>| {
            let overflows = module.exprs.truth_const(left.is_some_and(|left| needed > left));
            let conditions = [overflows, module.exprs.truth_const(true)];
            crate::guards(module, span, conditions, Operands::None)
        };
        for &root in &self.crowded_roots {
            let (frame, cfa::Function { body, span, .. }) =
                (frames.of(root), module.funcs[root.index()].clone());
            let span = frame.largest.unwrap_or(span);
            let ops = guards(module, span, frame.least, self.most_left(root));
            entries.entry(body.expect("it is called").entry).or_default().extend(ops);
        }
        let mut spans = BTreeMap::new();
        for call in self.crowded_calls.values() {
            let (frame, own) = (frames.of(call.callee), module.graph.edges[call.edge].span);
            let span = *spans.entry(call.callee).or_insert(frame.largest.unwrap_or(own));
            let needed = least_of_caller(frames, call).saturating_add(frame.least);
            let ops = guards(module, span, needed, self.most_left(call.caller));
            crate::insert_before(module, call.edge, ops);
        }
    }
}

/// The fewest bytes of the caller's frame that stay in use during a call.
pub(crate) fn least_of_caller(frames: &Frames, call: &Call) -> u64 {
    let is_tail = call.jump.is_some() || frames.is_tail_call_at(call.node);
    if is_tail { 0 } else { frames.of(call.caller).least }
}
