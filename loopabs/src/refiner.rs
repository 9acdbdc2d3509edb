// SPDX-License-Identifier: Apache-2.0
//! The strategy refiner, chained after the refiner of the analysis (section 3.2, equation 2).
//!
//! A path that the wrapped refiner finds feasible is an execution of the augmented CFA. If it
//! enters no over-approximating summary, it is a real counterexample. Otherwise the first such
//! strategy is excluded where it was entered, and the ARG is pruned there.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use cpa_core::{Arg, ArgId, Cut, Cx, Handle, Refinement, Refiner, Step, Stop};

use crate::augment::{Augmented, ChoiceId};
use crate::cpa::{Exclusions, StrategyCpa};
use crate::strategy::Strategy;

/// A refiner that wraps the refiner of an analysis. If the wrapped refiner finds a path feasible
/// that uses an over-approximating loop summary, the path counts as spurious, and the strategy of
/// the first such summary is excluded there.
pub struct StrategyRefiner {
    wrapped: Box<dyn Refiner>,
    augmented: Arc<Augmented>,
    handle: Handle<StrategyCpa>,
    exclusions: Rc<RefCell<Exclusions>>,
    answered: bool,
}

impl StrategyRefiner {
    /// Creates a refiner that runs `wrapped` before it refines the strategies. `handle` must refer
    /// to `cpa`.
    pub fn new(
        wrapped: Box<dyn Refiner>,
        augmented: Arc<Augmented>,
        handle: Handle<StrategyCpa>,
        cpa: &StrategyCpa,
    ) -> Self {
        Self { wrapped, augmented, handle, exclusions: cpa.exclusions(), answered: false }
    }

    /// Finds the first step of a path that enters an over-approximating summary. Returns the step's
    /// index, with the choice and the strategy that it takes.
    fn first_abstract(&self, steps: &[Step]) -> Option<(usize, ChoiceId, Strategy)> {
        steps.iter().enumerate().find_map(|(at, step)| {
            let (choice, strategy) = self.augmented.entered(step.edge())?;
            self.augmented.approximation(step.edge()).map(|_| (at, choice, strategy))
        })
    }
}

impl Refiner for StrategyRefiner {
    fn name(&self) -> &'static str {
        if self.answered { "strategy" } else { self.wrapped.name() }
    }

    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        self.answered = false;
        let found = self.wrapped.refine(cx, arg, target)?;
        let Refinement::Feasible(run) = &found else { return Ok(found) };
        let steps = if run.rest.is_none() { run.steps.clone() } else { arg.path_to(target).steps };
        let Some((at, choice, strategy)) = self.first_abstract(&steps) else { return Ok(found) };
        // Pruning the branch node makes the strategy CPA select again.
        let pivot = at.checked_sub(1).and_then(|select| node_after(arg, target, &steps, select));
        let Some(pivot) = pivot else {
            return Err(Stop::GaveUp(
                "a run through a loop abstraction is not in the graph".to_owned(),
            ));
        };
        self.answered = true;
        self.exclusions.borrow_mut().add(choice, strategy);
        let allowed = arg.precision(pivot).get(self.handle);
        let precision = self.handle.precision(allowed.without(choice, strategy));
        Ok(Refinement::Spurious { cuts: vec![Cut { pivot, precisions: vec![precision] }] })
    }
}

/// The ARG node after the given step of a path to `target`. Nodes may have several parents, so the
/// path is traced backwards through all matching ones.
fn node_after(arg: &Arg, target: ArgId, steps: &[Step], at: usize) -> Option<ArgId> {
    // For each step, the nodes after it from which the remaining steps reach the target.
    let mut layers: Vec<BTreeMap<ArgId, ArgId>> = vec![BTreeMap::from([(target, target)])];
    for step in steps[at + 1..].iter().rev() {
        let mut before = BTreeMap::new();
        for node in layers.last()?.keys() {
            for (parent, along) in arg.parents(*node) {
                if along == step {
                    before.entry(*parent).or_insert(*node);
                }
            }
        }
        if before.is_empty() {
            return None;
        }
        layers.push(before);
    }
    let entered = |node: &&ArgId| arg.parents(**node).iter().any(|(_, along)| *along == steps[at]);
    layers.last()?.keys().find(entered).copied()
}

impl std::fmt::Debug for StrategyRefiner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("StrategyRefiner").field(&self.wrapped.name()).finish()
    }
}
