// SPDX-License-Identifier: Apache-2.0
//! Selects the guesses that make up the invariants of memory abstraction.
//!
//! The emitted program itself is verified, so that what is proved here is what the other verifier gets.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{FuncId, Program, Property, Span};
use cpa_core::{CancelToken, Check, CheckKind, Reason, Verdict};
use houdini::Refuted;
use loopabs::{Dialect, Emitter, GuessId, Guesses, HeadFacts, Loops, Strategy};
use session::Failure;
use steps::Steps;
use verifier::{Config, Until, Verifier};

use super::job::{Job, decide};
use crate::output::print;

/// The steps for each verification of an emitted program.
const STEPS: Steps = Steps::giga(10);
/// The part of the remaining time that a verification may take, and that all attempts together may
/// take to shorten the invariants.
const PART_OF_TIME: f64 = 0.5;

/// The search for invariants with which a program passes its checks.
pub(super) struct GuessSearch<'a> {
    pub(super) job: &'a Job<'a>,
    /// The strategy of each loop.
    pub(super) chosen: &'a [Strategy],
    /// The analysis that verifies the emitted programs.
    pub(super) analysis: Config,
    /// The loops, with the guesses that are on offer.
    pub(super) loops: Loops,
    /// In a library, the function whose loops are tested, for any arguments and static data.
    pub(super) function: Option<FuncId>,
}

impl GuessSearch<'_> {
    /// The summaries with guesses that lead to a proof; `None` if there is no proof.
    ///
    /// Tries the reliable guesses, then all guesses of memory abstraction, and then also the
    /// candidates of `cpa-verify`.
    pub(super) fn run(mut self) -> Result<Option<Loops>, Failure> {
        let dialect = self.job.args.dialect();
        if self.proves(&Guesses::Reliable)? {
            return Ok(Some(self.loops(dialect, &Guesses::Reliable)));
        }
        let mut inductive = self.inductive(&Guesses::All)?;
        if let Some(obstacle) = self.obstacle(&Guesses::Only(inductive.clone()))? {
            let facts = self.head_facts()?;
            self.loops = self.loops.with_proposals(&self.job.program, &facts);
            inductive = self.inductive(&Guesses::All)?;
            let is_stronger = inductive.iter().any(|guess| guess.is_proposed);
            let all = Guesses::Only(inductive.clone());
            let remaining = if is_stronger { self.obstacle(&all)? } else { Some(obstacle) };
            if let Some(obstacle) = remaining {
                print(&format!("Strategy m{} leads to no proof: {obstacle}", self.aids()))?;
                return Ok(None);
            }
        }
        Ok(Some(self.loops(dialect, &Guesses::Only(self.necessary(inductive)?))))
    }

    /// What the search uses besides the loops, as the rest of a phrase.
    fn aids(&self) -> String {
        let library = self.loops.library();
        match Vec::from_iter(library.summarised()).join(", ") {
            _ if library.has_marks() => " with marked terminators".to_owned(),
            names if names.is_empty() => names,
            names => format!(" with summaries of {names}"),
        }
    }

    /// The summaries with those of the reliable guesses that are proved to hold.
    pub(super) fn keep_reliable(mut self) -> Result<Loops, Failure> {
        let sites = self.job.program.loop_sites.sites.iter();
        let functions = sites.map(|site| self.job.is_library().then_some(site.func));
        let mut inductive = BTreeSet::new();
        for function in BTreeSet::from_iter(functions) {
            self.function = function;
            inductive.extend(self.inductive(&Guesses::Reliable)?);
        }
        Ok(self.loops(self.job.args.dialect(), &Guesses::Only(inductive)))
    }

    /// What abstract interpretation of the original program knows at the heads of its loops.
    fn head_facts(&self) -> Result<HeadFacts, Failure> {
        let Job { program, args, .. } = self.job;
        let statements = program.loop_sites.sites.iter();
        let files = BTreeSet::from_iter(statements.map(|it| program.location(it.span).file.into()));
        let verifier = Verifier::new(self.limit(&args.named_analysis("default")?));
        // If no pass ends in time, there are no facts, and the other candidates remain.
        let files = files.into_iter().collect();
        Ok(verifier.loop_invariants(&program.into(), files, &CancelToken::new()))
    }

    /// Those of the `offered` guesses that are mutually inductive.
    fn inductive(&self, offered: &Guesses) -> Result<BTreeSet<GuessId>, Failure> {
        let mut tested = self.chosen.to_vec();
        for (strategy, site) in tested.iter_mut().zip(&self.job.program.loop_sites.sites) {
            if self.function.is_some_and(|function| function != site.func) {
                *strategy = Strategy::Base;
            }
        }
        let mut guesses = self.loops(self.dialect(), offered).guesses(&tested);
        // The one verification condition is the emitted program, which assumes all guesses.
        let check = |(), guesses: &BTreeSet<GuessId>| self.refuted(guesses).map(Refuted::All);
        houdini::keep_inductive(&mut guesses, &[()], |(), _| true, check)?;
        Ok(guesses)
    }

    /// The `guesses` that an iteration may not preserve if all of them are assumed, and the proposed
    /// ones whose evaluation may fail a check.
    fn refuted(&self, guesses: &BTreeSet<GuessId>) -> Result<Vec<GuessId>, Failure> {
        let Some(program) = self.program(&Guesses::OnTrial(guesses.clone())) else {
            return Ok(guesses.iter().copied().collect());
        };
        let property = Property {
            calls: vec![GuessId::REFUTATION.to_owned()],
            ..self.job.input.property.clone()
        };
        let tested_guess = |check: &Check| {
            let statement = rest_of_statement(&program, check.span);
            let guess = guesses.iter().find(|guess| statement.contains(&guess.refutation()))?;
            (guess.is_proposed || matches!(check.kind, CheckKind::Call(_))).then_some(*guess)
        };
        let mut checks = Check::all(&program.checked, &property);
        checks.retain(|check| tested_guess(check).is_some());
        let results = decide(&program, &checks, self.limit(&self.analysis), Until::AllDecided)?;
        // A wrong guess may let an operation fail before the test of another guess. That refutes
        // neither, and the program is verified once more with the guesses that remain.
        checks.retain(|check| {
            let verdict = results.checks[&check.id].verdict();
            !matches!(verdict, Verdict::True | Verdict::Unknown(Reason::Blocked(_)))
        });
        Ok(checks.iter().filter_map(tested_guess).collect())
    }

    /// Drops the `sufficient` guesses that the proof can do without, the least likely ones first.
    fn necessary(&self, sufficient: BTreeSet<GuessId>) -> Result<BTreeSet<GuessId>, Failure> {
        let reserve = self.limit(&self.analysis).time_cpu.unwrap_or_default();
        let (basic, others): (Vec<_>, Vec<_>) = sufficient.into_iter().partition(|it| it.is_basic);
        let with_basic = |others: &[GuessId]| basic.iter().chain(others).copied().collect();
        let suffices = |others: &[GuessId]| -> Result<bool, Failure> {
            Ok(self.job.clock.limits.has_time(reserve)
                && self.proves(&Guesses::Only(with_basic(others)))?)
        };
        Ok(with_basic(&houdini::necessary(others, suffices)?))
    }

    fn proves(&self, guesses: &Guesses) -> Result<bool, Failure> {
        Ok(self.obstacle(guesses)?.is_none())
    }

    /// Why the abstracted program is not proved; `None` if it is.
    fn obstacle(&self, guesses: &Guesses) -> Result<Option<String>, Failure> {
        let Some(program) = self.program(guesses) else {
            return Ok(Some("its output fails validation".to_owned()));
        };
        Ok(match self.job.verdict(&program, self.limit(&self.analysis))? {
            Verdict::True => None,
            // The lines of the emitted text would mean nothing to the user.
            Verdict::Unknown(Reason::Imprecise(_)) => {
                Some("a check may fail with values that the analysis does not model".to_owned())
            }
            Verdict::Unknown(reason) => Some(reason.to_string()),
            Verdict::False(run) => {
                let mut edges = run.steps.iter().rev().map(|step| program.edge(step.edge()));
                let last = edges.find(|edge| program.is_users(edge.span)).map(|edge| {
                    let function = &program.func(program.node(edge.src).func).name;
                    let code = program.checked.text(edge.span).lines().next().unwrap_or_default();
                    format!(" at `{code}` in '{function}'")
                });
                Some(format!(
                    "a check may fail{}, by a bug or for lack of an invariant",
                    last.unwrap_or_default()
                ))
            }
        })
    }

    /// An `analysis` with the limits of one verification.
    fn limit(&self, analysis: &Config) -> Config {
        let share = self.job.clock.share(analysis, STEPS);
        Config { time_cpu: share.time_cpu.map(|left| left.mul_f64(PART_OF_TIME)), ..share }
    }

    /// The dialect in which guesses are verified.
    fn dialect(&self) -> Dialect {
        if self.job.args.annotate.is_some() { Dialect::Cbmc } else { self.job.args.dialect() }
    }

    fn loops(&self, dialect: Dialect, guesses: &Guesses) -> Loops {
        let Job { program, input, .. } = self.job;
        self.loops.clone().with_memory(program, &program.targets(&input.property), dialect, guesses)
    }

    /// The program with abstracted loops; `None` if it cannot be emitted.
    fn program(&self, guesses: &Guesses) -> Option<Arc<Program>> {
        let Job { program, input, .. } = self.job;
        let loops = self.loops(self.dialect(), guesses);
        let mut sources = program.checked.sources[..input.units.len()].to_vec();
        for (file, source) in sources.iter_mut().enumerate() {
            let emitter = Emitter::new(program, &loops, file, |site| self.chosen[site]);
            source.text = emitter.checked_by(&input.property).preprocessed().ok()?;
        }
        let Some(function) = self.function else { return self.job.load_emitted(&sources).ok() };
        // Without the checks of memory, a proof allows for stores through the arguments.
        let options = cfa::Options {
            entry: program.func(function).name.to_string(),
            nondet_static: true,
            faults: cfa::Faults::new(),
            ..input.options.clone()
        };
        c_load::load(&sources, &options).ok()
    }
}

/// The text from the start of `span` to the next `;`.
fn rest_of_statement(program: &Program, span: Span) -> &str {
    let source = program.checked.sources.get(span.file as usize);
    let rest = source.and_then(|source| source.text.get(span.start as usize..)).unwrap_or_default();
    rest.split(';').next().unwrap_or_default()
}
