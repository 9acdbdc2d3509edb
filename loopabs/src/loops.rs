// SPDX-License-Identifier: Apache-2.0
//! The summaries of all loops of a program, and the reasons why strategies do not apply.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{LoopSite, NodeId, Program, SiteKind};
use cpa_core::Invariants;

use crate::context::Site;
use crate::effects::Facts;
use crate::emit::memory::proposals::Proposal;
use crate::emit::{self, Dialect, GuessId, Guesses, HeadFacts, Library, Template};
use crate::strategy::Strategy;
use crate::summary::{Fidelity, Summary};

/// What summaries must over-approximate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    /// Summaries over-approximate the CFA, under the assumptions that it states. They can only be
    /// inserted into the CFA.
    Analysis,
    /// Summaries over-approximate the C program, as other tools read it. They can be inserted into
    /// the CFA and emitted as C.
    Emission,
}

/// Whether an emitted summary asserts the invariants that it assumes, or takes them as proved.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Obligations {
    /// The summary asserts that the invariants hold initially and after an iteration.
    Emitted,
    /// The invariants have been proved, and the summary only assumes them.
    Trusted,
}

/// A summary with its C code, if it was computed for emission.
type Entry = (Summary, Option<Template>);

/// The result of every strategy for every loop. Loops are identified by their index in
/// [`cfa::LoopSites::sites`].
#[derive(Clone, Debug)]
pub struct Loops {
    summaries: Vec<BTreeMap<Strategy, Result<Entry, String>>>,
    has_invariants: bool,
    has_missing_code: bool,
    needs_memory: Vec<bool>,
    is_reachable: Vec<bool>,
    /// The code of [`Strategy::Memory`] for each loop; empty unless it was asked for.
    memory: Vec<Result<Template, String>>,
    /// The further candidate invariants for each loop; empty unless they were asked for.
    proposals: Vec<Vec<Proposal>>,
    /// Whether the replacements of [`Strategy::Memory`] only serve to test the contracts of loops.
    tests_contracts: bool,
    /// The functions of the C library that emitted files define.
    library: Library,
}

impl Loops {
    /// Applies all strategies to all loops of a program loaded with [`cfa::Options::loop_sites`].
    pub fn new(program: &Program, targets: &BTreeSet<NodeId>, purpose: Purpose) -> Self {
        Self::with_invariants(program, targets, purpose, &Invariants::new())
    }

    /// Like [`Loops::new`], with invariants at loop heads for [`Strategy::Invariant`].
    pub fn with_invariants(
        program: &Program,
        targets: &BTreeSet<NodeId>,
        purpose: Purpose,
        invariants: &Invariants,
    ) -> Self {
        Self::of(&Facts::new(program, targets, purpose), invariants)
    }

    /// Like [`Loops::with_invariants`], for a program whose `targets` have been proved unreachable.
    /// The assertions with which a loop body begins are then invariants too, and are emitted.
    /// `obligations` matters only for [`Purpose::Emission`].
    pub fn with_proof(
        program: &Program,
        targets: &BTreeSet<NodeId>,
        purpose: Purpose,
        invariants: &Invariants,
        obligations: Obligations,
    ) -> Self {
        let mut facts = Facts::new(program, targets, purpose);
        if purpose == Purpose::Emission {
            facts.obligations = obligations;
        }
        facts.is_safe = true;
        Self::of(&facts, invariants)
    }

    fn of(facts: &Facts<'_>, invariants: &Invariants) -> Self {
        let emitted = facts.purpose == Purpose::Emission;
        let summarize = |statement: &LoopSite| {
            let mut site = Site::new(facts, statement, invariants);
            if emitted {
                site = site.and_then(|site| emit::check_preconditions(&site).map(|()| site));
            }
            let apply = |strategy: Strategy| {
                if strategy == Strategy::Base {
                    return Ok((Summary::identity(), None));
                }
                let site = site.as_ref().map_err(Clone::clone)?;
                let summary = strategy.apply(site)?;
                let template = emitted.then(|| Template::new(site, &summary)).transpose()?;
                Ok((summary, template))
            };
            Strategy::ALL.into_iter().map(|strategy| (strategy, apply(strategy))).collect()
        };
        let summaries = facts.program.loop_sites.sites.iter().map(summarize).collect();
        let has_invariants = facts.is_safe || invariants.locations().next().is_some();
        let needs_memory = |statement: &LoopSite| {
            Site::of_statement(facts, statement, invariants).is_ok_and(|site| {
                site.effects.memory
                    || matches!(statement.kind, SiteKind::Goto { .. })
                    || site.modified().is_err()
                    || facts.changes_shadow_state(site.graph, &site.effects)
            })
        };
        let needs_memory = facts.program.loop_sites.sites.iter().map(needs_memory).collect();
        let called = facts.reachable([facts.program.main]);
        let is_reachable =
            facts.program.loop_sites.sites.iter().map(|site| called.contains(&site.func)).collect();
        Self {
            summaries,
            has_invariants,
            has_missing_code: facts.missing_code.is_some(),
            needs_memory,
            is_reachable,
            memory: Vec::new(),
            proposals: Vec::new(),
            tests_contracts: false,
            library: Library::default(),
        }
    }

    /// Adds the candidate invariants of `cpa-verify` to the guesses from which
    /// [`Loops::with_memory`] chooses: those of its templates, and the `facts` that it has found.
    pub fn with_proposals(self, program: &Program, facts: &HeadFacts) -> Self {
        Self { proposals: emit::memory::proposals::of_all_loops(program, facts), ..self }
    }

    /// Lets emitted files define the functions of `library`.
    #[must_use]
    pub fn with_library(self, library: Library) -> Self {
        Self { library, ..self }
    }

    /// The functions of the C library that emitted files define.
    pub fn library(&self) -> &Library {
        &self.library
    }

    /// Adds the C code of [`Strategy::Memory`] in a dialect, with the given guesses.
    pub fn with_memory(
        self,
        program: &Program,
        targets: &BTreeSet<NodeId>,
        dialect: Dialect,
        guesses: &Guesses,
    ) -> Self {
        let facts = Facts::new(program, targets, Purpose::Emission);
        let memory = emit::memory::templates(
            &facts,
            dialect,
            self.tests_contracts,
            guesses,
            &self.proposals,
            &self.library,
        );
        Self { memory, ..self }
    }

    /// Makes the later replacements by [`Self::with_memory`] tests of the contracts that their guesses
    /// would make up. They skip iterations with opaque calls too, so they are not for output.
    #[must_use]
    pub fn testing_contracts(self) -> Self {
        Self { tests_contracts: true, ..self }
    }

    /// The guesses that are emitted if each loop gets its strategy in `chosen`.
    pub fn guesses(&self, chosen: &[Strategy]) -> BTreeSet<GuessId> {
        let templates = chosen.iter().enumerate().filter_map(|(site, it)| self.template(site, *it));
        templates.flat_map(|template| &template.guesses).copied().collect()
    }

    /// Whether the program may run code that is not among its sources, such as the client of a library.
    pub fn has_missing_code(&self) -> bool {
        self.has_missing_code
    }

    /// Whether the entry function may call the function of a loop.
    pub fn is_reachable(&self, site: usize) -> bool {
        self.is_reachable[site]
    }

    /// Whether a loop accesses memory, is made of `goto`, or modifies what only [`Strategy::Memory`] can havoc.
    pub fn needs_memory(&self, site: usize) -> bool {
        self.needs_memory[site]
    }

    /// Whether a strategy applies to a loop and has C code.
    pub fn is_emittable(&self, site: usize, strategy: Strategy) -> bool {
        strategy == Strategy::Base || self.template(site, strategy).is_some()
    }

    /// The summary of the loop with the index `site` under `strategy`, or the reason why the
    /// strategy does not apply.
    ///
    /// # Errors
    ///
    /// The reason why the strategy does not apply.
    pub fn summary(&self, site: usize, strategy: Strategy) -> Result<&Summary, &str> {
        let entry = self.summaries[site].get(&strategy).ok_or("the strategy has no summary")?;
        entry.as_ref().map(|(summary, _)| summary).map_err(String::as_str)
    }

    pub(crate) fn template(&self, site: usize, strategy: Strategy) -> Option<&Template> {
        if strategy == Strategy::Memory {
            return self.memory.get(site)?.as_ref().ok();
        }
        self.summaries[site][&strategy].as_ref().ok()?.1.as_ref()
    }

    /// The strategies that apply to a loop, the base strategy first.
    pub fn applicable(&self, site: usize) -> Vec<Strategy> {
        let entries = self.summaries[site].iter();
        entries.filter(|(_, entry)| entry.is_ok()).map(|(strategy, _)| *strategy).collect()
    }

    /// One report per loop. [`Strategy::Invariant`] is listed only if invariants were supplied.
    pub fn reports(&self, program: &Program) -> Vec<Report> {
        let listed = |strategy: &Strategy| {
            *strategy != Strategy::Base && (*strategy != Strategy::Invariant || self.has_invariants)
        };
        let report = |(site, statement): (usize, &LoopSite)| {
            let (mut applicable, mut refused) = (Vec::new(), Vec::new());
            for strategy in Strategy::ALL.into_iter().rev().filter(listed) {
                match self.summary(site, strategy) {
                    Ok(summary) => applicable.push((strategy, summary.fidelity)),
                    Err(reason) => refused.push((strategy, reason.to_owned())),
                }
            }
            match self.memory.get(site) {
                Some(Ok(_)) => applicable.push((Strategy::Memory, Fidelity::Over)),
                Some(Err(reason)) => refused.push((Strategy::Memory, reason.clone())),
                None => {}
            }
            let memory = self.template(site, Strategy::Memory);
            let calls = memory.into_iter().flat_map(|it| &it.opaque_calls);
            let opaque_calls = calls.map(|call| program.location(*call)).collect();
            Report {
                site,
                location: program.location(statement.span),
                // The graph of a loop may lack the paths through its labels.
                repeats: statement.graph.as_ref().is_some_and(|graph| {
                    statement.syntax.labels || crate::context::repeats(program, graph)
                }),
                applicable,
                opaque_calls,
                refused,
            }
        };
        program.loop_sites.sites.iter().enumerate().map(report).collect()
    }
}

/// Which strategies apply to one loop.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Report {
    /// The index of the loop in [`cfa::LoopSites::sites`].
    pub site: usize,
    /// The source location of the loop.
    pub location: cfa::Location,
    /// Whether it may have a second iteration, unlike `do { .. } while (0)`.
    pub repeats: bool,
    /// The strategies that apply, the most abstract one first.
    pub applicable: Vec<(Strategy, Fidelity)>,
    /// The calls with unknown effects. [`Strategy::Memory`] keeps a loop for the iterations that make one.
    pub opaque_calls: Vec<cfa::Location>,
    /// The strategies that do not apply, each with the reason.
    pub refused: Vec<(Strategy, String)>,
}

impl std::fmt::Display for Report {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let letters: Vec<String> =
            self.applicable.iter().map(|(strategy, _)| strategy.to_string()).collect();
        let letters = if letters.is_empty() { "none".to_owned() } else { letters.join(" ") };
        write!(f, "loop {}:{} strategies: {letters}", self.location.file, self.location.line)?;
        if !self.opaque_calls.is_empty() {
            let mut lines =
                Vec::from_iter(self.opaque_calls.iter().map(|call| call.line.to_string()));
            lines.dedup();
            write!(f, "; m keeps the iterations with an opaque call (line {})", lines.join(", "))?;
        }
        if !self.refused.is_empty() {
            let mut grouped: Vec<(&str, Vec<String>)> = Vec::new();
            for (strategy, reason) in &self.refused {
                match grouped.iter_mut().find(|(known, _)| known == reason) {
                    Some((_, strategies)) => strategies.push(strategy.to_string()),
                    None => grouped.push((reason, vec![strategy.to_string()])),
                }
            }
            let reasons: Vec<String> = grouped
                .iter()
                .map(|(reason, strategies)| format!("{} ({reason})", strategies.join(" ")))
                .collect();
            write!(f, "; not applicable: {}", reasons.join(", "))?;
        }
        Ok(())
    }
}
