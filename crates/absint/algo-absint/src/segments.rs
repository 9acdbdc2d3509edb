// SPDX-License-Identifier: Apache-2.0
//! Resuming the analysis of a large unit at the blocks for which something has changed.
//!
//! An interpreter has a `switch` with a hundred cases. If the summary of one callee grows, only one case
//! needs a new analysis. So the body is divided into *segments* of consecutive blocks, and the solver
//! keeps the states before and after each. A segment is passed without an analysis if it is entered in
//! the same states, and nothing has grown that it has read.
//!
//! Segments only speed up the way to the fixpoint. Proofs come from the full sweep that follows.

use std::ops::Range;
use std::sync::Arc;

use cpa_core::Stop;
use cpa_core::domain::{Analysis, Dependences, Unit};
use rustc_hash::FxHashMap;

use crate::blocks::{Body, Position};
use crate::erased::{AnyDomain, State};
use crate::iterator::{Frontier, Pass, add_all};

/// The most analyses that are kept of one segment. They differ in the partition or the iteration of the
/// enclosing loop.
const MAX_RECORDS: usize = 4;

/// One analysis of a segment.
struct Record {
    analysis: Analysis,
    dependences: Dependences,
    before: Frontier,
    after: Frontier,
    callees: Vec<Unit>,
}

/// The segments of one unit, with their latest analyses.
#[derive(Clone)]
pub(crate) struct Segments {
    /// The blocks of the segments, in ascending order. A segment has a small loop as a whole or not at
    /// all. The head of any other loop lies in no segment.
    blocks: Vec<Range<Position>>,
    /// The analyses of each segment, by its first block.
    records: FxHashMap<Position, Vec<Arc<Record>>>,
}

impl Segments {
    /// Divides `body` into segments of about `size` edges.
    pub(crate) fn new(body: &Body, size: usize) -> Self {
        let mut blocks = Vec::<Range<Position>>::new();
        let (mut position, mut edges) = (0, 0);
        while let Some(block) = body.blocks.get(position) {
            let small_loop = body.small_loop(position);
            if block.loop_end.is_some() && small_loop.is_none() {
                position += 1;
                continue;
            }
            let added = small_loop.unwrap_or(position..position + 1);
            match blocks.last_mut() {
                Some(last)
                    if edges < size
                        && last.end == position
                        && body.blocks[last.start].parent == block.parent =>
                {
                    last.end = added.end;
                }
                _ => {
                    blocks.push(added.clone());
                    edges = 0;
                }
            }
            position = added.end;
            edges += body.blocks[added]
                .iter()
                .map(|block| 1 + block.edges.len() + block.interruptions.len())
                .sum::<usize>();
        }
        Self { blocks, records: FxHashMap::default() }
    }

    fn around(&self, position: Position) -> Option<Range<Position>> {
        let index = self.blocks.partition_point(|blocks| blocks.end <= position);
        self.blocks.get(index).filter(|blocks| blocks.contains(&position)).cloned()
    }
}

fn are_equal(domain: &dyn AnyDomain, one: &Frontier, other: &Frontier) -> bool {
    let are_equal_lists = |(ours, theirs): (&Vec<State>, &Vec<State>)| {
        ours.len() == theirs.len()
            && ours.iter().zip(theirs).all(|(one, other)| domain.are_equal(one, other))
    };
    one.keys().eq(other.keys()) && one.values().zip(other.values()).all(are_equal_lists)
}

impl Pass<'_> {
    /// If the block at `position` lies in a segment, moves the states of `frontier` through that segment.
    /// Returns whether it does.
    pub(crate) fn pass_segment(
        &mut self,
        body: &Body,
        position: Position,
        frontier: &mut Frontier,
    ) -> Result<bool, Stop> {
        let Some(active) = self.solver.active.last_mut() else { return Ok(false) };
        let unit = active.unit;
        let Some(blocks) = active.segments.as_ref().and_then(|all| all.around(position)) else {
            return Ok(false);
        };
        // The head of a loop may inline a call.
        if !std::ptr::eq(body, self.functions.body_or_start(self.solver.units[unit].func())) {
            return Ok(false);
        }
        let mut segments = active.segments.take().expect("it has segments");
        let before = Frontier::from_iter(frontier.extract_if(blocks.clone(), |_, _| true));
        let records = segments.records.entry(blocks.start).or_default();
        add_all(frontier, self.states_after(unit, body, blocks, before, records)?);
        self.solver.active.last_mut().expect("the unit is active").segments = Some(segments);
        Ok(true)
    }

    /// The states after the segment `blocks` of `unit`, from one of its `records` or from a new analysis.
    fn states_after(
        &mut self,
        unit: Unit,
        body: &Body,
        blocks: Range<Position>,
        mut before: Frontier,
        records: &mut Vec<Arc<Record>>,
    ) -> Result<Frontier, Stop> {
        self.domain.begin_segment(before.values_mut().flatten().collect());
        steps::charge(self.precision.transfer_cost(), before.values().flatten().count());
        let schedule = self.solver.units.schedule(self.domain);
        records.retain(|record| schedule.is_reusable(record.analysis));
        if let Some(index) =
            records.iter().position(|it| are_equal(self.domain, &it.before, &before))
        {
            let record = records.remove(index);
            if self.repeat(unit, &record)? {
                let (after, _) = self.end_segment(&record.after);
                records.push(record);
                return Ok(after);
            }
        }

        let analysis = self.solver.units.schedule(self.domain).begin_segment();
        let first_call = self.solver.units[unit].callees.len();
        let mut after = before.clone();
        self.sweep(body, blocks, &mut after)?;
        self.solver.units.schedule(self.domain).end_segment();
        let (result, dependences) = self.end_segment(&after);
        if let Some(dependences) = dependences {
            if records.len() == MAX_RECORDS {
                records.remove(0);
            }
            let callees = self.solver.units[unit].callees[first_call..].to_vec();
            records.push(Arc::new(Record { analysis, dependences, before, after, callees }));
        }
        Ok(result)
    }

    /// Brings the callees of a `record` up to date. Returns whether the record still holds then.
    fn repeat(&mut self, unit: Unit, record: &Record) -> Result<bool, Stop> {
        if !self.solver.units.unknowns(self.domain).repeat_segment(&record.dependences) {
            return Ok(false);
        }
        for &callee in &record.callees {
            self.update(callee)?;
            if !self.solver.units.schedule(self.domain).is_reusable(record.analysis) {
                return Ok(false);
            }
        }
        self.solver.units.schedule(self.domain).reuse(record.analysis);
        self.solver.units[unit].callees.extend(&record.callees);
        Ok(true)
    }

    /// Ends the current segment. Returns the states `after` it in terms of the whole unit.
    fn end_segment(&mut self, after: &Frontier) -> (Frontier, Option<Dependences>) {
        let mut after = after.clone();
        for state in after.values_mut().flatten() {
            steps::charge(self.precision.transfer_cost(), 1);
            self.domain.leave_segment(state);
        }
        (after, self.solver.units.unknowns(self.domain).end_segment())
    }
}
