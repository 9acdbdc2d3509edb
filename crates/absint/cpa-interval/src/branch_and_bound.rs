// SPDX-License-Identifier: Apache-2.0
//! Interval branch and bound (Moore, *Interval Analysis*, 1966) over whole programs.
//!
//! The program is executed abstractly on a box of inputs, and a box that may reach a target is
//! bisected. This decides floating-point programs with short loops, where bit-blasting does not
//! scale. Counterexamples are sampled from a box and replayed.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::iter::repeat_n;
use std::sync::Arc;

use cfa::{NodeId, Program, VarId};
use cpa_core::{Assurance, Cx, Engine, Outcome, Progress, Reason, Statistics, Stop, Verdict};
use program_interp::counterexample;
use program_interp::replay;

use crate::input_box::{Input, InputBox};
use crate::state::{IntervalState, Taint, Value};
use crate::transfer::{Alarm, Point, Transfer};

/// The number of undecided boxes (one interval for each input) at which the search turns from
/// breadth-first to depth-first.
const MAX_BREADTH: usize = 2048;
/// The bisection depth from which every run may fork [`MAX_FORKS`] times.
const THOROUGH_DEPTH: u32 = 40;
/// The most steps of one run, over all its paths.
const MAX_STEPS: u32 = 20_000;
/// The maximum number of branches at which the abstract execution of one input box may follow
/// several paths.
const MAX_FORKS: u32 = 300;
/// The number of branches at which the execution of the initial input box may follow several paths.
/// A wide box is better bisected than explored.
const MIN_FORKS: u32 = 4;
/// The most interpreter steps for a sampled counterexample.
const REPLAY_STEPS: u64 = 1 << 22;
/// The number of runs between progress reports.
const REPORT_PERIOD: u64 = 256;

/// A path that keeps a box of input intervals from being proved safe.
struct OpenPath {
    /// The target that the path reaches. `None` if the path ends at a limit or at a possibly
    /// undefined operation.
    target: Option<NodeId>,
    /// Whether executions in the box may take other paths.
    forked: bool,
    inputs: Vec<(Input, VarId)>,
    /// The inputs that the conditions on the path depend on.
    taint: Taint,
}

/// The bit that stands for the input at `position` of a path in a set of inputs. Positions from 63
/// on share one bit.
fn taint_of(position: usize) -> Taint {
    1 << position.min(63)
}

/// Decides reachability by bisecting the inputs.
pub struct BranchAndBound {
    transfer: Transfer,
    start: (Point, IntervalState),
    max_bytes: usize,
    open: VecDeque<InputBox>,
    runs: u64,
}

impl Engine for BranchAndBound {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict =
            self.search(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.transfer.program.assumptions.clone())
    }

    fn statistics(&self) -> Statistics {
        Statistics::default().with("Number of interval runs", self.runs)
    }
}

impl BranchAndBound {
    /// A search for `targets`. `max_bytes` limits the program's memory during replay.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>, max_bytes: usize) -> Self {
        let (transfer, open) = (Transfer::new(program, targets), [InputBox::default()].into());
        Self { start: transfer.prefix(), transfer, max_bytes, open, runs: 0 }
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        let program = Arc::clone(&self.transfer.program);
        while !self.open.is_empty() {
            cx.check()?;
            // The box stays queued until it is dealt with, so that the search can resume.
            let at = if self.open.len() < MAX_BREADTH { 0 } else { self.open.len() - 1 };
            let inputs = self.open[at].clone();
            self.runs += 1;
            if self.runs.is_multiple_of(REPORT_PERIOD) {
                cx.report(&Progress::Executed { runs: self.runs, jumps: 0, loops: Vec::new() });
            }
            let thorough = self.runs.is_power_of_two() || inputs.depth() >= THOROUGH_DEPTH;
            let max_forks = if thorough { MAX_FORKS } else { MIN_FORKS + inputs.depth() / 2 };
            if let Some(path) = self.execute(&inputs, max_forks).map_err(|a| a.stop(&program))? {
                if let Some(verdict) = self.sample(cx, &inputs, &path)? {
                    return Ok(verdict);
                }
                let tainted = (0..path.inputs.len()).filter(|&at| path.taint & taint_of(at) != 0);
                let tainted: Vec<_> = tainted.map(|at| path.inputs[at]).collect();
                let halves =
                    [tainted, path.inputs].iter().find_map(|by| inputs.bisect(&program, by));
                let stuck = || Stop::GaveUp("intervals do not decide an indivisible box".into());
                self.open.extend(halves.ok_or_else(stuck)?);
            }
            self.open.remove(at);
        }
        Ok(Verdict::True)
    }

    /// Explores depth-first the paths for the input intervals `values`, splitting at most
    /// `max_forks` times. Returns the first path that is not proved safe, or `None` if all are
    /// safe.
    fn execute(&self, values: &InputBox, max_forks: u32) -> Result<Option<OpenPath>, Alarm> {
        let mut stack = vec![(self.start.clone(), Vec::<(Input, VarId)>::new())];
        let (mut steps, mut forks) = (0, 0);
        while let Some(((point, state), mut inputs)) = stack.pop() {
            steps += 1;
            let (taint, forked) = (state.path_taint, forks > 0);
            let mut next = match self.transfer.successors(&point, state) {
                Ok(next) if steps <= MAX_STEPS && forks <= max_forks => next,
                Err(alarm @ Alarm::Unsupported(_)) => return Err(alarm),
                end => {
                    let target = matches!(end, Err(Alarm::Target(_))).then_some(point.1);
                    return Ok(Some(OpenPath { target, forked, inputs, taint }));
                }
            };
            if let Some((edge, var)) = self.transfer.input_at(point.1)
                && let [(_, state)] = &mut next[..]
            {
                let input = (edge, inputs.iter().filter(|((e, _), _)| *e == edge).count() as u32);
                let interval = values.interval(&self.transfer.program, input, var);
                state.set(var, Value::tainted(interval, taint_of(inputs.len())));
                inputs.push((input, var));
            }
            forks += u32::from(next.len() > 1);
            let inputs = repeat_n(inputs, next.len());
            stack.extend(next.into_iter().zip(inputs));
        }
        Ok(None)
    }

    /// Tries the midpoint of the box `inputs` as a counterexample, if `path` reaches a target.
    /// Returns the verdict FALSE if the counterexample replays, and `None` otherwise.
    fn sample(
        &mut self,
        cx: &Cx,
        inputs: &InputBox,
        path: &OpenPath,
    ) -> Result<Option<Verdict>, Stop> {
        let (program, Some(target)) = (&self.transfer.program, path.target) else {
            return Ok(None);
        };
        if path.forked {
            self.runs += 1;
            let midpoint = inputs.point(program, &path.inputs);
            return match self.execute(&midpoint, MAX_FORKS) {
                Ok(Some(path)) if !path.forked => self.sample(cx, &midpoint, &path),
                _ => Ok(None),
            };
        }
        let value = |&(input, var): &(Input, VarId)| (input.0, inputs.sample(program, input, var));
        let (values, memory) = (Vec::from_iter(path.inputs.iter().map(value)), BTreeMap::new());
        let cex =
            counterexample(cx, program, target, &values, memory, self.max_bytes, REPLAY_STEPS)?;
        Ok(cex.filter(|cex| replay(program, cex, target).is_ok()).map(Verdict::False))
    }
}
