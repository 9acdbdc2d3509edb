// SPDX-License-Identifier: Apache-2.0
//! Generators that instantiate the templates against sampled executions.

use std::rc::Rc;

use cpa_core::{Cx, Stop};
use itertools::Itertools;
use smt::Term;

use crate::generators::{CandidateGenerator, Generators, LoopContext};
use crate::inductiveness::Candidates;
use crate::memory::layout::Layout;
use crate::syntax::has_polynomials;
use crate::templates::Templates;
use crate::templates::preconditions::weakest_preconditions;
use crate::terms::nontrivial;

/// A candidate generator that fits templates to states sampled from concrete runs. The variant
/// selects the templates.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sampled {
    /// Only the equations between variables, for nonlinear programs.
    Equations,
    /// All templates over variables.
    Scalars,
    /// All templates over variables, cells and arrays.
    Memory,
    /// All templates, also guarded by branch conditions.
    Conditional,
}

impl CandidateGenerator for Sampled {
    fn generate(&mut self, cx: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop> {
        let manager = Rc::clone(&context.system.manager);
        if *self == Self::Equations && !has_polynomials(&manager.borrow())
            || *self == Self::Conditional && !context.has_memory() && context.system.multiplies()
        {
            return Ok(Vec::new());
        }
        if context.samples.is_none() {
            let steps = &context.system.steps;
            context.preconditions = weakest_preconditions(&mut manager.borrow_mut().terms, steps);
            context.samples = Some(context.sample(cx)?);
        }
        let samples = context.samples.as_deref().unwrap_or_default();
        let layout = if self.uses_memory() { &context.layout } else { &Layout::default() };
        let instantiate = |at: usize, mut templates: Templates| {
            let mut facts = templates.instantiate(&context.preconditions[at]);
            let terms = &templates.manager.terms;
            match self {
                Self::Equations => facts.retain(|&fact| matches!(terms.get(fact), Term::Eq(..))),
                Self::Conditional => facts = templates.conditional(facts),
                Self::Scalars | Self::Memory => {}
            }
            (facts, templates.fallbacks)
        };
        let found: Vec<_> = context.map_points(layout, samples, instantiate);
        // A cut point that no execution reached inherits the memory facts of those that were
        // reached.
        let (candidates, fallbacks) = context.map_points(layout, samples, |at, mut templates| {
            let (mut facts, mut fallbacks) = found[at].clone();
            let mut fits = |fact| {
                templates.manager.terms.has_array(fact)
                    && templates.can_express(fact, Templates::in_scope)
            };
            for from in samples.iter().positions(|x| samples[at].is_empty() && !x.is_empty()) {
                facts.extend(found[from].0.iter().filter(|&&fact| fits(fact)));
                fallbacks
                    .extend(found[from].1.iter().filter(|fallbacks| fits(fallbacks.candidate)));
            }
            (nontrivial(facts), fallbacks)
        });
        context.fallbacks = fallbacks;
        Ok(candidates)
    }

    fn follow_up(&self, context: &mut LoopContext, failed: Candidates) -> Generators {
        if *self == Self::Memory { weaken(context, failed) } else { Vec::new() }
    }

    fn uses_memory(&self) -> bool {
        matches!(self, Self::Memory | Self::Conditional)
    }
}

/// Failed array candidates, restricted to smaller ranges.
struct Weakened(Candidates);

impl CandidateGenerator for Weakened {
    fn generate(&mut self, _: &Cx, _: &mut LoopContext) -> Result<Candidates, Stop> {
        Ok(std::mem::take(&mut self.0))
    }

    fn follow_up(&self, context: &mut LoopContext, failed: Candidates) -> Generators {
        weaken(context, failed)
    }

    fn uses_memory(&self) -> bool {
        true
    }
}

/// Replaces failed candidates by their fallbacks. The other failed memory facts are retried, since
/// they may depend on a fallback.
fn weaken(context: &mut LoopContext, mut failed: Candidates) -> Generators {
    let (terms, mut found) = (&context.system.manager.borrow().terms, false);
    for (failed, fallbacks) in failed.iter_mut().zip(&mut context.fallbacks) {
        failed.retain(|&fact| terms.has_array(fact));
        let next = fallbacks
            .extract_if(.., |fallbacks| failed.contains(&fallbacks.replaces))
            .collect_vec();
        failed.retain(|&fact| next.iter().all(|fallbacks| fallbacks.replaces != fact));
        *failed = nontrivial(failed.iter().copied().chain(next.iter().map(|x| x.candidate)));
        found |= !next.is_empty();
    }
    if found { vec![Box::new(Weakened(failed))] } else { Vec::new() }
}
