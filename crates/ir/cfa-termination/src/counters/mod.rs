// SPDX-License-Identifier: Apache-2.0
//! Loops that end because they count, whatever the state in which they are entered.
//!
//! ```
//! use cfa::termination::Direction;
//! use cfa::{Edge, Op};
//! use cfa_termination::counters::{Counter, Loop, Place};
//!
//! let text = "void pause(void); unsigned input(void);
//!     int main(void) { unsigned left = input(); do pause(); while (--left); }";
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &Default::default())?;
//! let module = &program.checked.module;
//! let left = cfa::VarId::new(module.vars.iter().position(|var| var.name.ends_with("left")).unwrap());
//! let edges = Vec::from_iter(0..module.graph.edges.len());
//! let is_pause = |edge: &&Edge| matches!(edge.op, Op::Call { callee, .. } if &*module.funcs[callee.index()].name == "pause");
//! let head = module.graph.edges.iter().find(is_pause).unwrap().src;
//! let counter = Counter { place: Place::Variable(left), ty: module.vars[left.index()].ty, is_pointer: false };
//! let found = Loop { module, head, edges: &edges, is_harmless: &|_| false }.direction(counter);
//! assert_eq!(found, Some(Direction::Decreases));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! A data-flow analysis follows the value that a counter has at the head through one iteration, as an induction
//! variable (Aho, Lam, Sethi and Ullman, *Compilers*, 2007, section 9.8). The loop ends in four cases:
//!
//! | Each iteration | Example | Reason |
//! |---|---|---|
//! | adds 1 or -1, and has found the counter to differ from the same value | `while (--left)` | it takes all values of its type, also if it wraps around |
//! | moves it towards a bound that it has tested, by too little to wrap around | `while (len > 2) len -= 3` | the tested value moves in one direction |
//! | divides it, and has found it to be positive | `while (mask & bit) bit >>= 1` | it falls, and cannot wrap around |
//! | moves a pointer in one direction, and accesses what it points to or has found it to lie before an end | `for (; p != end; p++) use(*p)` | either is undefined outside of its object |
//!
//! None of that needs to know what a pointer points to, which is where abstract interpretation fails on real code.

mod iteration;

use cfa::termination::Direction;
use cfa::{ExprId, FuncId, IntTy, Module, NodeId, VarId};
use numeric::Interval;
use rustc_hash::FxHashMap;

use self::iteration::{Iteration, QUOTIENT, Test};

/// Where a number or a pointer is kept.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Place {
    /// In a variable.
    Variable(VarId),
    /// In memory, at an address whose variables the loop does not assign.
    Memory(ExprId),
}

/// A number or a pointer that may serve as the counter of a loop.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Counter {
    /// The variable or memory that holds the counter at the loop head.
    pub place: Place,
    /// The counter's type.
    pub ty: IntTy,
    /// Whether the counter is a pointer.
    pub is_pointer: bool,
}

/// A loop in which nothing but its own edges changes the counter: no other thread, and no device.
pub struct Loop<'m> {
    /// The module that contains the loop.
    pub module: &'m Module,
    /// The node at which each iteration starts.
    pub head: NodeId,
    /// The indices of the edges that an iteration may take.
    pub edges: &'m [usize],
    /// Whether a call of a function changes neither memory nor a global variable of the program.
    pub is_harmless: &'m dyn Fn(FuncId) -> bool,
}

/// The number of states that a node receives before the distances in them are widened.
const MAX_VISITS: u32 = 4;

impl Loop<'_> {
    /// Tries to prove that the loop terminates because every iteration moves `counter` towards a
    /// bound. Returns the direction of that movement on success, and otherwise `None`.
    pub fn direction(&self, counter: Counter) -> Option<Direction> {
        let end = self.end_of_iteration(counter)?;
        let step = *end.distances.get(&counter.place)?;
        let direction = if step.low > 0 { Direction::Increases } else { Direction::Decreases };
        let all = Interval::of_type(counter.ty);
        let ends_it = |test: &Test| match *test {
            Test::Differs { .. } => step.as_constant().is_some_and(|step| step.abs() == 1),
            Test::Within { range, .. } => (range + step).leq(all),
            Test::IsAccessed => true,
            Test::IsBefore(end) => end == direction,
        };
        (step == QUOTIENT || !step.contains(0) && end.tests.iter().any(ends_it))
            .then_some(direction)
    }

    /// Runs a data-flow analysis over one iteration, and returns the facts about `counter` that
    /// hold on every path back to the head. `None` if no path returns there.
    fn end_of_iteration(&self, counter: Counter) -> Option<Iteration> {
        let (edges, mut leaving) =
            (&self.module.graph.edges, FxHashMap::<NodeId, Vec<usize>>::default());
        self.edges.iter().for_each(|&at| leaving.entry(edges[at].src).or_default().push(at));
        let mut known = FxHashMap::<NodeId, (Iteration, u32)>::default();
        let mut waiting =
            std::collections::VecDeque::from([(self.head, Iteration::start(counter))]);
        while let Some((node, state)) = waiting.pop_front() {
            for &at in leaving.get(&node).into_iter().flatten() {
                let (mut next, target) = (state.clone(), edges[at].dst);
                next.take(self, counter, &edges[at].op);
                let visits = known.get(&target).map_or(0, |&(_, visits)| visits);
                if let Some((old, _)) = known.get(&target) {
                    next = old.join(&next, visits >= MAX_VISITS);
                    if next == *old {
                        continue;
                    }
                }
                if target != self.head {
                    waiting.push_back((target, next.clone()));
                }
                known.insert(target, (next, visits + 1));
            }
        }
        known.remove(&self.head).map(|(end, _)| end)
    }

    /// Whether the expression reads only local variables that the loop does not write, and so has
    /// the same value in all iterations.
    fn is_invariant(&self, id: ExprId) -> bool {
        let is_kept = |var: &VarId| {
            self.module.vars[var.index()].scope != cfa::Scope::Global
                && !self
                    .edges
                    .iter()
                    .any(|&at| self.module.graph.edges[at].op.written() == Some(*var))
        };
        self.module.exprs.vars(id).iter().all(is_kept)
    }
}
