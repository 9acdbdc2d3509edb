// SPDX-License-Identifier: Apache-2.0
//! The octagon stage of the delegating refiner (Stieglmaier, 2014, sections 3.3.1 and 4.3.1).
//!
//! The path is executed at full precision. If it is infeasible, the variables of its assumptions
//! and their data dependencies are added to the precision.

use std::collections::BTreeSet;
use std::rc::Rc;

use cfa::{Op, VarId};
use cpa_core::{Arg, ArgId, ComponentPrecision, Cut, Cx, Handle, Refinement, Refiner, Step, Stop};
use steps::Steps;

use crate::cpa::OctagonCpa;
use crate::transfer::{Tracked, Transfer};

/// The number of case splits at one step of a path beyond which the refiner gives up refuting the
/// path.
const MAX_STATES: usize = 256;

/// A CEGAR refiner that shows an abstract counterexample to be infeasible with octagons, and adds
/// the variables needed to the precision.
pub struct OctagonRefiner {
    transfer: Rc<Transfer>,
    handle: Handle<OctagonCpa>,
    max_steps: Option<Steps>,
}

impl OctagonRefiner {
    /// A refiner for the component with the given handle. It spends at most `max_steps` on a path.
    pub fn new(
        transfer: Rc<Transfer>,
        handle: Handle<OctagonCpa>,
        max_steps: Option<Steps>,
    ) -> Self {
        Self { transfer, handle, max_steps }
    }

    /// The precision of the ARG node `target`, extended by `vars`.
    pub fn track(
        handle: Handle<OctagonCpa>,
        arg: &Arg,
        target: ArgId,
        vars: BTreeSet<VarId>,
    ) -> ComponentPrecision {
        let tracked: &Tracked = arg.precision(target).get(handle);
        handle.precision(
            tracked.as_ref().map(|tracked| Rc::new(tracked.union(&vars).copied().collect())),
        )
    }

    /// Executes `steps` abstractly with the variables `tracked`, and returns the index of the first
    /// infeasible step. `None` if there is none, or if the path splits into too many states.
    fn refuted(&self, cx: &Cx, steps: &[Step], tracked: &Tracked) -> Result<Option<usize>, Stop> {
        let mut states = vec![self.transfer.top()];
        for (index, &step) in steps.iter().enumerate() {
            if index.is_multiple_of(64) {
                cx.check()?;
            }
            states =
                states.iter().flat_map(|state| self.transfer.post(state, step, tracked)).collect();
            if states.is_empty() {
                return Ok(Some(index));
            }
            if states.len() > MAX_STATES {
                return Ok(None);
            }
        }
        Ok(None)
    }

    /// The variables of the assumptions on a path, together with the variables on which they
    /// depend.
    fn relevant(&self, steps: &[Step]) -> BTreeSet<VarId> {
        let program = self.transfer.program();
        let mut vars = BTreeSet::new();
        for step in steps {
            if let Op::Assume { cond, .. } = program.edge(step.edge()).op {
                vars.extend(program.exprs.vars(cond));
            }
        }
        loop {
            let before = vars.len();
            for &step in steps.iter().rev() {
                let op = &program.edge(step.edge()).op;
                match (step, op) {
                    (Step::Enter(_), Op::Call { callee, args, .. }) => {
                        for (param, &arg) in program.func(*callee).params.iter().zip(args) {
                            if vars.contains(param) {
                                vars.extend(program.exprs.vars(arg));
                            }
                        }
                    }
                    (Step::Leave(_), Op::Call { callee, result: Some(result), .. }) => {
                        if vars.contains(result) {
                            vars.extend(program.func(*callee).ret);
                        }
                    }
                    (Step::Edge(_), _) => {
                        if op.written().is_some_and(|var| vars.contains(&var)) {
                            vars.extend(program.read_by(op));
                        }
                    }
                    (Step::Enter(_) | Step::Leave(_), _) => {}
                }
            }
            if vars.len() == before {
                return vars;
            }
        }
    }
}

impl Refiner for OctagonRefiner {
    fn name(&self) -> &'static str {
        "octagon"
    }

    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let path = arg.path_to(target);
        let limited = self.max_steps.map(|max_steps| cx.share(max_steps));
        let end = match self.refuted(limited.as_ref().unwrap_or(cx), &path.steps, &None) {
            Ok(Some(end)) => end,
            Ok(None) => return Ok(Refinement::Inconclusive),
            Err(stop) => {
                // Distinguish the limit of this path from the global one.
                cx.check()?;
                return if stop == Stop::ShareUsed {
                    Ok(Refinement::Inconclusive)
                } else {
                    Err(stop)
                };
            }
        };
        let vars = self.relevant(&path.steps[..=end]);
        let Some(known) = arg.precision(target).get(self.handle) else {
            return Ok(Refinement::Inconclusive);
        };
        if vars.is_subset(known) {
            return Ok(Refinement::Inconclusive);
        }
        let program = self.transfer.program();
        let mentions = |step: &Step| {
            let op = &program.edge(step.edge()).op;
            program
                .read_by(op)
                .into_iter()
                .chain(op.written())
                .any(|var| vars.contains(&var) && !known.contains(&var))
        };
        // Before the first step with a new variable nothing changes.
        let first = path.steps[..=end].iter().position(mentions).unwrap_or(0);
        let pivot = path.nodes[first + 1];
        let precision = Self::track(self.handle, arg, target, vars);
        Ok(Refinement::Spurious { cuts: vec![Cut { pivot, precisions: vec![precision] }] })
    }
}
