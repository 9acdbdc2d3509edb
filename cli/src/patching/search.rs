// SPDX-License-Identifier: Apache-2.0
//! The search for abstractions of all loops with which a program passes its checks.

use std::collections::BTreeMap;

use cfa::Program;
use cpa_core::{Cx, Engine};
use loopabs::{Dialect, Library, Loops, Purpose, Report, Strategy};
use session::Failure;
use steps::Steps;
use verifier::engines::LoopAbstraction;
use verifier::resources::context;
use verifier::{Config, Task};

use super::guesses::GuessSearch;
use super::job::Job;
use super::validation::Destination;

/// The step budget for the loop strategies that are tried before memory abstraction.
const SHARE_BEFORE_MEMORY: Steps = Steps::giga(2);

/// A strategy for each loop, and the summaries that they refer to.
type Abstraction = (Vec<Strategy>, Loops);

impl Job<'_> {
    /// Searches for a strategy for each loop with which the abstracted program passes its checks.
    /// Returns `None` if no such abstraction is found within the limits.
    pub(super) fn proving(&self, reports: &[Report]) -> Result<Option<Abstraction>, Failure> {
        let chosen = self.with_memory(reports);
        if self.args.annotate.is_some() {
            return self.prove_with_guesses(chosen, Library::default());
        }
        // A proof here may unwind a loop of the library, which the other verifier would have to do too.
        let library = self.called_functions();
        let has_summaries = library.summarised().next().is_some();
        if has_summaries
            && let Some(found) = self.prove_with_guesses(chosen.clone(), library.clone())?
        {
            return Ok(Some(found));
        }
        // Marks change lines outside of the loops, so they are only added if they are needed.
        let with_marks = || match self.library(Library::with_marks) {
            Some(marked) => self.prove_with_guesses(chosen.clone(), marked),
            None => Ok(None),
        };
        if has_summaries && let Some(found) = with_marks()? {
            return Ok(Some(found));
        }
        let is_needed =
            |site: usize| chosen[site] == Strategy::Memory && self.loops.needs_memory(site);
        if (0..chosen.len()).any(is_needed) {
            let mut simple = Config {
                loop_fallback: false,
                loop_steps: SHARE_BEFORE_MEMORY,
                ..self.clock.share(&self.config, SHARE_BEFORE_MEMORY)
            };
            simple.loop_strategies.retain(|strategy| *strategy != Strategy::Invariant);
            if let Some(found) = self.search(&simple, &mut context(&simple))? {
                return Ok(Some(found));
            }
            let exact = library.without_summaries();
            if let Some(found) = self.prove_with_guesses(chosen.clone(), exact)? {
                return Ok(Some(found));
            }
            if !has_summaries && let Some(found) = with_marks()? {
                return Ok(Some(found));
            }
        }
        self.search(&self.config, &mut self.clock.search(&self.config))
    }

    /// Chooses a strategy for each loop: constant extrapolation if it applies, otherwise memory
    /// abstraction, otherwise none.
    fn with_memory(&self, reports: &[Report]) -> Vec<Strategy> {
        let mut chosen = vec![Strategy::Base; self.program.loop_sites.sites.len()];
        for site in reports.iter().map(|report| report.site) {
            if !self.loops.is_reachable(site) {
                continue;
            }
            let applies = |strategy: &Strategy| {
                self.wanted.contains(strategy) && self.loops.is_emittable(site, *strategy)
            };
            chosen[site] = [Strategy::Constant, Strategy::Memory]
                .into_iter()
                .find(applies)
                .unwrap_or(Strategy::Base);
        }
        chosen
    }

    /// The functions of the C library that go with memory abstraction. `None` if they do not
    /// fit the declarations of the program.
    fn library(&self, choose: fn(&Program) -> Option<Library>) -> Option<Library> {
        if !self.wanted.contains(&Strategy::Memory)
            || self.args.dialect() != Dialect::Cbmc
            || !self.args.loops.is_empty()
        {
            return None;
        }
        let library = choose(&self.program)?;
        let loops = self.loops.clone().with_library(library.clone());
        let fits = |file| {
            !library.changes(file)
                || self.emit(&loops, file, &BTreeMap::new(), Destination::InPlace).is_ok()
        };
        (0..self.input.units.len()).all(fits).then_some(library)
    }

    /// The definitions for the functions of the C library that the program calls.
    fn called_functions(&self) -> Library {
        self.library(|program| Some(Library::of(program))).unwrap_or_default()
    }

    fn prove_with_guesses(
        &self,
        chosen: Vec<Strategy>,
        library: Library,
    ) -> Result<Option<Abstraction>, Failure> {
        let search = self.guess_search(&chosen, "bmc-sat")?;
        let loops = GuessSearch { loops: search.loops.with_library(library), ..search }.run()?;
        Ok(loops.map(|loops| (chosen, loops)))
    }

    /// The summaries for strategies that the user has `chosen`. A contract claims its invariant, so it
    /// gets only what is proved.
    pub(super) fn summaries_for(&self, chosen: Vec<Strategy>) -> Result<Abstraction, Failure> {
        let loops = match self.args.annotate {
            // The objects of a library's arguments have any size, so that no bound would suffice.
            Some(_) => self.guess_search(&chosen, "default")?.keep_reliable()?,
            None => self.loops.clone().with_library(self.called_functions()),
        };
        Ok((chosen, loops))
    }

    fn guess_search<'s>(
        &'s self,
        chosen: &'s [Strategy],
        preset: &str,
    ) -> Result<GuessSearch<'s>, Failure> {
        let loops = self.loops.clone();
        let loops = if self.args.annotate.is_some() { loops.testing_contracts() } else { loops };
        Ok(GuessSearch {
            job: self,
            chosen,
            analysis: self.args.analysis(preset)?,
            loops,
            function: None,
        })
    }

    /// Searches for an abstraction that leads to a proof, among the strategies that can be inserted
    /// into the CFA in the form in which they are emitted.
    fn search(&self, config: &Config, cx: &mut Cx) -> Result<Option<Abstraction>, Failure> {
        let targets = self.program.targets(&self.input.property);
        let task = Task::new(self.program.clone(), targets, config.clone());
        let mut analysis = LoopAbstraction::new(&task, Purpose::Emission)?
            .with_obligations(self.args.obligations());
        analysis.run(cx);
        Ok(analysis.proof().map(|chosen| (chosen.to_vec(), analysis.loops().clone())))
    }
}
