// SPDX-License-Identifier: Apache-2.0
//! Propagation from one loop head to the next ones with a bounded number of states per location
//! (Mauborgne and Rival, *Trace Partitioning in Abstract Interpretation Based Static Analyzers*,
//! 2005).

use std::collections::{BTreeMap, BTreeSet};

use cfa::{Program, VarId};
use cpa_core::{Cx, Stop};

use crate::input_box::{Input, InputBox};
use crate::roles::{flags, is_declaration};
use crate::state::{IntervalState, Value};
use crate::transfer::{Alarm, Point, Transfer};
use crate::widening::{Thresholds, Widening};

/// The most states per location between loop heads.
const MAX_STATES: usize = 8;

/// Identifies a partition: the values of the partitioning variables, where they are constant.
pub(crate) type Key = Vec<Option<i128>>;

/// The outcome of following loop-free paths.
#[derive(Default)]
pub(crate) struct Segment {
    /// The states that reach loop heads.
    pub(crate) arrived: BTreeMap<Point, Vec<IntervalState>>,
    pub(crate) alarm: Option<Alarm>,
    /// The inputs read outside of calls, hence at most once per path.
    pub(crate) inputs: BTreeSet<(Input, VarId)>,
}

/// What the fixpoint solvers share.
pub(crate) struct Propagator {
    pub(crate) transfer: Transfer,
    pub(crate) thresholds: Thresholds,
    /// The variables that only take constants and truth values.
    pub(crate) flags: Vec<VarId>,
    /// The end of the program's straight-line prefix.
    pub(crate) start: (Point, IntervalState),
    /// The number of states expanded so far.
    pub(crate) steps: u64,
}

impl Propagator {
    pub(crate) fn new(transfer: Transfer) -> Self {
        let (thresholds, flags) =
            (Thresholds::new(&transfer.program), flags(&transfer.program, false));
        Self { start: transfer.prefix(|_, _| {}), transfer, thresholds, flags, steps: 0 }
    }

    /// Follows all paths from a state to the next loop heads and adds the outcome to `segment`.
    pub(crate) fn follow(
        &mut self,
        cx: &Cx,
        inputs: &InputBox,
        (point, state): (Point, IntervalState),
        segment: &mut Segment,
    ) -> Result<(), Stop> {
        let (transfer, program) = (&self.transfer, &*self.transfer.program);
        let mut queue = BTreeMap::from([((transfer.rank(&point), point), vec![state])]);
        // Only edges to loop heads lead backwards, so a point is complete when it is dequeued.
        while let Some(((_, point), mut states)) = queue.pop_first() {
            cx.check()?;
            for vars in [&self.flags[..], &[]] {
                if states.len() > MAX_STATES {
                    states = partition(program, vars, states).into_values().collect();
                }
            }
            for state in states {
                self.steps += 1;
                let next = transfer.successors(&point, state);
                for (to, mut state) in
                    next.inspect_err(|&a| segment.alarm = Some(a)).unwrap_or_default()
                {
                    if let Some((edge, var)) = transfer.input_at(point.1) {
                        state.set(var, Value::new(inputs.interval(program, (edge, 0), var)));
                        if to.0.is_empty() && !is_declaration(&program.edge(edge).op) {
                            segment.inputs.insert(((edge, 0), var));
                        }
                    }
                    if program.loops.is_head(to.1) {
                        segment.arrived.entry(to).or_default().push(state);
                    } else {
                        queue.entry((transfer.rank(&to), to)).or_default().push(state);
                    }
                }
            }
        }
        Ok(())
    }
}

/// Joins the states that agree on `vars`.
pub(crate) fn partition(
    program: &Program,
    vars: &[VarId],
    states: impl IntoIterator<Item = IntervalState>,
) -> BTreeMap<Key, IntervalState> {
    let mut groups: BTreeMap<Key, IntervalState> = BTreeMap::new();
    for state in states {
        let group = groups.entry(vars.iter().map(|&v| state.interval(v).as_constant()).collect());
        group.and_modify(|group| group.widen(program, &state, Widening::None)).or_insert(state);
    }
    groups
}
