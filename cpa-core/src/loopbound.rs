// SPDX-License-Identifier: Apache-2.0
//! The loop-bound CPA (Beyer, Dangl, Wendler, 2018, section 4.1): a state whose loop counter
//! reaches the bound has no successors, which deliberately under-approximates.
//!
//! It extends the paper in three respects. A counter is dropped at the loop exit, so paths with
//! different iteration counts merge again. Recursive activations count as iterations. States carry
//! the epoch of the last bound increase, so incremental unrolling does not merge new paths with
//! those already checked.
//!
//! No path visits a partition twice: every CFA cycle increments the counter of a loop that it does
//! not leave, and every call adds a frame.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::sync::Arc;

use cfa::ir::Op;
use cfa::{EdgeId, FuncId, Loops, NodeId, Program};
use rustc_hash::FxHasher;

use crate::cpa::{Cpa, PartitionKey, Rank};
use crate::cx::{Cx, Stop};
use cfa::Step;

/// What the loop bound counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Counting {
    /// The iterations of each loop since it was entered, and the activations of each function on
    /// the call stack.
    #[default]
    Iterations,
    /// The visits of any loop head after the first.
    Visits,
}

/// The loops enclosing the location in one activation of a function.
struct Frame {
    func: FuncId,
    /// The number of other activations of the function further down the call stack.
    activation: u32,
    /// The length of the prefix of `LoopCounters::position` that identifies this activation.
    base: usize,
    /// The heads visited since their loop was entered, outermost first, with the number of visits
    /// minus one.
    loops: Vec<(NodeId, u32)>,
    below: Option<Rc<Frame>>,
}

/// The state of the loop-bound CPA. It counts how often the body of each enclosing loop was
/// traversed, which is the number of visits of the loop head minus one.
#[derive(Clone)]
pub struct LoopCounters {
    frame: Rc<Frame>,
    /// Whether the state is at the entry of its function.
    entering: bool,
    visits: u32,
    epoch: u32,
    /// The position in the unrolled program; non-decreasing along every path.
    position: Rc<[u32]>,
}

impl LoopCounters {
    fn frames(&self) -> impl Iterator<Item = &Frame> {
        std::iter::successors(Some(&*self.frame), |frame| frame.below.as_deref())
    }

    /// The counter of a loop head enclosing the location; `None` (-1 in Beyer, Dangl and
    /// Wendler, 2018) before its first visit.
    pub fn get(&self, head: NodeId) -> Option<u32> {
        self.frame.loops.iter().find(|(known, _)| *known == head).map(|&(_, count)| count)
    }

    /// Whether the bound `k` stops a path here.
    pub fn at_bound(&self, k: u32, counting: Counting) -> bool {
        match counting {
            Counting::Iterations => {
                self.frame.loops.iter().any(|&(_, count)| count >= k)
                    || (self.entering && self.frame.activation >= k)
            }
            Counting::Visits => self.visits >= k,
        }
    }

    /// The heads of the loops that have reached the bound `k`, outermost first.
    pub fn loops_at_bound(&self, k: u32) -> impl Iterator<Item = NodeId> {
        self.frame.loops.iter().filter(move |&&(_, count)| count >= k).map(|&(head, _)| head)
    }

    /// The number of loop heads visited so far.
    pub fn visits(&self) -> u32 {
        self.visits
    }

    /// A copy of the counters in a later epoch, and thus in a fresh partition.
    #[must_use]
    pub fn in_epoch(&self, epoch: u32) -> Self {
        Self { epoch, ..self.clone() }
    }
}

impl PartialEq for LoopCounters {
    fn eq(&self, other: &Self) -> bool {
        self.epoch == other.epoch
            && self.visits == other.visits
            && self.frames().map(|frame| &frame.loops).eq(other.frames().map(|frame| &frame.loops))
    }
}
impl Eq for LoopCounters {}

impl fmt::Debug for LoopCounters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self} epoch {}", self.epoch)
    }
}

impl fmt::Display for LoopCounters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let loops = self.frames().flat_map(|frame| frame.loops.iter().rev());
        let mut counters: Vec<String> =
            loops.map(|(head, count)| format!("{head}:{count}")).collect();
        counters.reverse();
        f.write_str(&counters.join(" "))
    }
}

/// The CPA that counts loop iterations and cuts off each path that reaches a bound. Its precision
/// is the bound.
pub struct LoopBoundCpa {
    program: Arc<Program>,
    loops: Loops,
    /// For each node the heads of all loops whose bodies it is in, the outermost first. Bodies of
    /// irreducible loops may overlap, so this is more than the chain of parents.
    enclosing: Vec<Vec<NodeId>>,
    counting: Counting,
    k: u32,
    truncated: bool,
}

impl LoopBoundCpa {
    /// Creates the analysis for all loops of `program`, with the bound `k` on what `counting`
    /// counts. Panics if `k` is 0.
    pub fn new(program: Arc<Program>, counting: Counting, k: u32) -> Self {
        assert!(k > 0, "the bound of an unrolling is positive");
        let loops = Loops::find(&program);
        let mut enclosing = vec![Vec::new(); program.nodes.len()];
        let mut ordered: Vec<_> = loops.loops.iter().collect();
        ordered.sort_by_key(|l| {
            (std::cmp::Reverse(l.body.len()), program.nodes[l.head.index()].rpo, l.head)
        });
        for l in ordered {
            l.body.iter().for_each(|node| enclosing[node.index()].push(l.head));
        }
        Self { program, loops, enclosing, counting, k, truncated: false }
    }

    /// The bound for explorations that start from now on.
    pub fn set_bound(&mut self, k: u32) {
        assert!(k > 0, "the bound of an unrolling is positive");
        self.k = k;
        self.truncated = false;
    }

    /// The counters of a path that starts at `node` inside the given calls, outermost first.
    pub fn start(&self, calls: &[EdgeId], node: NodeId) -> LoopCounters {
        // The number of visits comes before everything else in a position.
        let base = usize::from(self.counting == Counting::Visits);
        let frame =
            Frame { func: self.program.main, activation: 0, base, loops: Vec::new(), below: None };
        let position = Rc::from(vec![0; base]);
        let mut state =
            LoopCounters { frame: Rc::new(frame), entering: false, visits: 0, epoch: 0, position };
        for &call in calls {
            state = self.moved(&state, self.program.edges[call.index()].src, false);
            state = self.entered(&state, call);
        }
        LoopCounters {
            visits: 0,
            entering: false,
            ..self.moved(&state, node, self.loops.is_head(node))
        }
    }

    fn entered(&self, state: &LoopCounters, call: EdgeId) -> LoopCounters {
        let Op::Call { callee, .. } = self.program.edges[call.index()].op else {
            panic!("Enter is only made for call edges, but {call} is none");
        };
        let activations = state.frames().filter(|frame| frame.func == callee).count();
        let frame = Frame {
            func: callee,
            activation: u32::try_from(activations).expect("call stacks are short"),
            base: state.position.len(),
            loops: Vec::new(),
            below: Some(Rc::clone(&state.frame)),
        };
        LoopCounters { frame: Rc::new(frame), entering: true, ..state.clone() }
    }

    fn left(&self, state: &LoopCounters) -> Option<LoopCounters> {
        let below = state.frame.below.as_ref()?;
        Some(LoopCounters { frame: Rc::clone(below), entering: false, ..state.clone() })
    }

    /// The state at another node of the same activation; `visit` says whether a head is visited.
    fn moved(&self, state: &LoopCounters, node: NodeId, visit: bool) -> LoopCounters {
        let mut loops: Vec<(NodeId, u32)> = Vec::new();
        if self.counting == Counting::Iterations {
            for &head in &self.enclosing[node.index()] {
                match state.get(head) {
                    Some(count) if head == node && visit => loops.push((head, count + 1)),
                    Some(count) => loops.push((head, count)),
                    None if head == node && visit => loops.push((head, 0)),
                    None => {}
                }
            }
        }
        let visits = state.visits + u32::from(visit && self.counting == Counting::Visits);
        let mut position: Vec<u32> = state.position[..state.frame.base].to_vec();
        if self.counting == Counting::Visits {
            position[0] = visits;
        }
        for &(head, count) in &loops {
            position.extend([self.program.nodes[head.index()].rpo, count + 1]);
        }
        position.push(self.program.nodes[node.index()].rpo);
        let frame = if loops == state.frame.loops {
            Rc::clone(&state.frame)
        } else {
            let Frame { func, activation, base, ref below, .. } = *state.frame;
            Rc::new(Frame { func, activation, base, loops, below: below.clone() })
        };
        LoopCounters { frame, visits, position: position.into(), ..state.clone() }
    }
}

impl Cpa for LoopBoundCpa {
    type State = LoopCounters;
    type Precision = u32;

    fn name(&self) -> &'static str {
        "loop bound"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(LoopCounters, u32), Stop> {
        Ok((self.start(&[], self.program.entry), self.k))
    }

    fn transfer(
        &mut self,
        _cx: &mut Cx,
        state: &LoopCounters,
        step: Step,
        precision: &u32,
    ) -> Result<Vec<LoopCounters>, Stop> {
        if state.at_bound(*precision, self.counting) {
            self.truncated = true;
            return Ok(Vec::new());
        }
        let node = step.destination(&self.program);
        let from = match step {
            Step::Edge(_) => LoopCounters { entering: false, ..state.clone() },
            Step::Enter(call) => self.entered(state, call),
            Step::Leave(_) => match self.left(state) {
                Some(from) => from,
                None => return Ok(Vec::new()),
            },
        };
        Ok(vec![self.moved(&from, node, self.loops.is_head(node))])
    }

    fn leq(
        &mut self,
        _cx: &mut Cx,
        lesser: &LoopCounters,
        greater: &LoopCounters,
    ) -> Result<bool, Stop> {
        Ok(lesser == greater)
    }

    fn partition(&self, state: &LoopCounters) -> Option<PartitionKey> {
        let mut hasher = FxHasher::default();
        (state.epoch, state.visits).hash(&mut hasher);
        state.frames().for_each(|frame| frame.loops.hash(&mut hasher));
        Some(PartitionKey(hasher.finish()))
    }

    fn rank(&self, state: &LoopCounters) -> Rank {
        Rank { position: Some(Rc::clone(&state.position)), ..Rank::default() }
    }

    fn truncated(&self) -> Option<String> {
        self.truncated.then(|| format!("loops were unrolled at most {} times", self.k))
    }
}
