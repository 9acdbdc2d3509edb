// SPDX-License-Identifier: Apache-2.0
//! Tests the guesses about a library by running a draft of its driver.
//!
//! Each function is first *explored*: it is called on a new object with random arguments, half of which
//! are variants of those on which it has done the most. Random sequences of the calls that have passed
//! follow, as in feedback-directed testing (Pacheco, Lahiri, Ernst and Ball, 2007). A call that fails on
//! nearly every input suggests a wrong guess, and one that fails rarely suggests a bug (Chen, Xie, Lyu,
//! Wang and Chen, *Hopper*, 2023). All limits are in instructions, so the results are repeatable.

mod bench;
mod constructors;
mod guards;
mod sizes;

use std::collections::BTreeMap;
use std::sync::Arc;

use itertools::Itertools;
use rand::prelude::*;

pub(super) use self::bench::draw;
use self::bench::{Attempt, Bench, Invocation};
use super::calls::{Call, Outcome};
use super::effects::Origin;
use super::execution::{Appendix, Compiler, Trace};
use super::handles::Creation;
use super::knowledge::{HabitualFailure, Knowledge};
use super::protocol::{Library, Phases, Protocol};
use super::questions::is_overrun;
use super::writer::Program;

/// The most runs that explore a function, and that try it in another state.
const MANY_RUNS: usize = 96;
const FEW_RUNS: usize = 4;
/// The number of random sequences in each scenario, and their length.
const WALKS: usize = 24;
const WALK_LENGTH: usize = 10;
/// The share of runs, in per cent, that counts as nearly all.
const NEARLY_ALL: usize = 90;

/// The knowledge of `library`, with what the runs of its trial `program` show.
pub(super) fn learn<'a>(
    library: &Library<'a>,
    protocol: &Protocol<'a>,
    program: Program,
    compiler: &dyn Compiler,
) -> Knowledge {
    let appendix = Arc::new(Appendix::new(library.interface, program.listing));
    let knowledge = library.knowledge.clone();
    let Some(runner) = compiler.compile(&appendix) else { return knowledge };
    let mut trials = Trials { bench: Bench::new(&appendix, runner), knowledge };
    if let Some(start) = trials.prepare(Vec::new(), &protocol.global.preparations) {
        for (phases, scenario) in protocol.phases().zip(&program.scenarios) {
            let start = [&start[..], &[Invocation::of(scenario)]].concat();
            if std::ptr::eq(phases, &protocol.global) {
                trials.operate(&[start], phases);
            } else {
                trials.live(&start, phases);
            }
        }
    }
    let Trials { bench, mut knowledge } = trials;
    sizes::learn(protocol, &bench.measurements, &mut knowledge);
    knowledge
}

/// A sequence of calls from the start of the program.
type Script = Vec<Invocation>;

struct Trials<'t> {
    bench: Bench<'t>,
    knowledge: Knowledge,
}

/// Invocations of each function, by its name, of which those that have passed come first.
type Repertoire<'a> = BTreeMap<&'a str, Vec<Attempt>>;

fn nearly_always_crash(attempts: &[Attempt]) -> bool {
    let crashes = attempts.iter().filter(|attempt| attempt.crash.is_some()).count();
    crashes > 0 && crashes * 100 >= attempts.len() * NEARLY_ALL
}

/// Whether an attempt has crashed in a way that an earlier call may prevent, whatever the arguments are.
fn lacks_preparation(attempt: &Attempt) -> bool {
    attempt.crash.is_some_and(|crash| !is_overrun(crash.fault))
}

fn extended(script: &[Invocation], next: &Invocation) -> Script {
    [script, std::slice::from_ref(next)].concat()
}

impl Trials<'_> {
    /// Extends a script by a successful invocation of each of the `calls`.
    fn prepare(&mut self, mut script: Script, calls: &[Call<'_>]) -> Option<Script> {
        for call in calls {
            let success = self.successes(&script, call).into_iter().next()?;
            script.push(success);
        }
        Some(script)
    }

    /// Tries the life of an object.
    fn live(&mut self, start: &Script, phases: &Phases<'_>) {
        if phases.constructors.is_empty() {
            let starts = Vec::from_iter(self.prepare(start.clone(), &phases.preparations));
            return self.operate(&starts, phases);
        }
        let mut objects = Vec::new();
        for call in &phases.constructors {
            let created = self.successes(start, call).into_iter().map(|it| extended(start, &it));
            let ready =
                Vec::from_iter(created.filter_map(|it| self.prepare(it, &phases.preparations)));
            if !ready.is_empty() {
                objects.push((call, ready));
            }
        }
        if objects.len() > 1 && !phases.is_stated {
            self.compare_constructors(&objects, phases);
        }
        objects.retain(|(call, _)| !self.knowledge.of(call.function.name).needs_constructor);
        self.operate(&Vec::from_iter(objects.into_iter().flat_map(|(_, ready)| ready)), phases);
    }

    /// Finds the functions that crash on the objects of some constructors, but never on those of another.
    fn compare_constructors(&mut self, objects: &[(&Call<'_>, Vec<Script>)], phases: &Phases<'_>) {
        let mut misfits = vec![Vec::new(); objects.len()];
        let calls = phases.operations.iter().chain(&phases.destructors);
        for call in calls.filter(|call| !call.facts.answered.is_complete) {
            let results =
                objects.iter().map(|(_, starts)| self.bench.explore(starts, call, FEW_RUNS));
            let results = Vec::from_iter(results);
            if results.iter().any(|it| !it.is_empty() && it.iter().all(Attempt::has_passed)) {
                for at in results.iter().positions(|attempts| nearly_always_crash(attempts)) {
                    misfits[at].push(call.function.name);
                }
            }
        }
        let has_universal = misfits.iter().any(Vec::is_empty);
        for ((constructor, _), misfits) in objects.iter().zip(misfits) {
            let name = constructor.function.name;
            let is_setter =
                matches!(constructor.outcome, Outcome::Creates(Creation::Initialises(_)))
                    && !constructor.function.effects.allocates;
            self.knowledge.about(name).needs_constructor =
                is_setter && has_universal && !misfits.is_empty();
            for function in misfits {
                self.knowledge.about(function).incompatible.insert(name.into());
            }
        }
    }

    fn fits(&self, start: &Script, call: &Call<'_>) -> bool {
        let incompatible = &self.knowledge.of(call.function.name).incompatible;
        !start.iter().any(|it| incompatible.contains(&it.function))
    }

    /// Tries the operations and destructors after each of some `starts`.
    fn operate(&mut self, starts: &[Script], phases: &Phases<'_>) {
        let on_objects = phases.destructors.iter().filter(|call| call.object().is_some());
        let calls = Vec::from_iter(phases.operations.iter().chain(on_objects));
        let mut repertoire = Repertoire::new();
        for call in &calls {
            let starts = Vec::from_iter(starts.iter().filter(|it| self.fits(it, call)).cloned());
            let mut attempts = self.bench.explore(&starts, call, MANY_RUNS);
            attempts.sort_by_key(|attempt| !attempt.has_passed());
            self.learn_releases(call, &attempts);
            repertoire.insert(call.function.name, attempts);
        }
        repertoire.retain(|_, attempts| !attempts.is_empty());
        let mut operations = Vec::from_iter(&phases.operations);
        operations.retain(|it| {
            let facts = self.knowledge.of(it.function.name);
            repertoire.contains_key(it.function.name) && !facts.frees_object && !facts.frees_parts
        });
        if !phases.is_stated {
            operations.retain(|call| !self.spoils_object(call, &repertoire));
        }
        for call in calls {
            let Some(attempts) = repertoire.get(call.function.name) else { continue };
            let is_habit = nearly_always_crash(attempts);
            if !self.learn_guard(call, &operations, &repertoire)
                && (is_habit || attempts.iter().any(lacks_preparation))
            {
                let remedy = self.remedy(attempts, &operations, &repertoire);
                match remedy {
                    None if !is_habit => {}
                    Some(earlier)
                        if call.facts.examples.always_follow(&earlier) && !phases.is_stated =>
                    {
                        self.knowledge.about(&earlier).is_preparation = true
                    }
                    _ => self.note_habit(call, attempts, remedy),
                }
            }
        }
        for _ in 0..WALKS {
            let Some(start) = starts.choose(&mut self.bench.random) else { return };
            let mut script = self.walk(start, &operations, &repertoire, WALK_LENGTH);
            let destructor = phases.destructors.iter().find(|it| self.fits(start, it));
            let last = destructor.and_then(|it| repertoire.get(it.function.name));
            script.extend(last.map(|attempts| attempts[0].invocation.clone()));
            let trace = self.bench.run(&script, None);
            let has_ended = trace.calls.last().zip(destructor).is_some_and(|(call, it)| {
                call.result.is_some() && self.bench.function_of(call) == it.function.name
            });
            self.learn_ownership(&trace, has_ended);
        }
    }

    /// Notes whether some `attempts` of a call have freed the object, or parts of it.
    fn learn_releases(&mut self, call: &Call<'_>, attempts: &[Attempt]) {
        let facts = self.knowledge.about(call.function.name);
        facts.frees_object |=
            call.outcome != Outcome::Replaces && attempts.iter().any(|it| it.frees_object);
        facts.frees_parts |=
            call.is_named_like_end && attempts.iter().any(|it| it.frees_older_block);
    }

    /// Extends a script by up to `length` random operations that have passed before.
    fn walk(
        &mut self,
        start: &Script,
        operations: &[&Call<'_>],
        repertoire: &Repertoire<'_>,
        length: usize,
    ) -> Script {
        let mut script = start.clone();
        for _ in 0..length {
            let Some(call) = operations.choose(&mut self.bench.random) else { break };
            let attempt = repertoire[call.function.name].choose(&mut self.bench.random);
            let attempt = attempt.filter(|it| it.has_passed() && self.fits(start, call));
            script.extend(attempt.map(|it| it.invocation.clone()));
        }
        script
    }

    /// Whether a function that takes only the object frees parts of it, after which other calls crash.
    fn spoils_object(&mut self, call: &Call<'_>, repertoire: &Repertoire<'_>) -> bool {
        let (function, own) = (call.function, &repertoire[call.function.name][0]);
        if !function.effects.frees(Origin::Inside(0))
            || function.params.len() > 1
            || call.facts.answered.is_complete
            || !own.has_passed()
        {
            return false;
        }
        let passed = repertoire
            .values()
            .flat_map(|it| it.iter().filter(|it| it.has_passed()).take(2 * FEW_RUNS));
        let spoils = passed.into_iter().any(|later| {
            let script = extended(&later.start, &own.invocation);
            self.bench
                .attempt(&script, later.invocation.clone())
                .is_some_and(|it| it.crash.is_some())
        });
        self.knowledge.about(function.name).spoils_object |= spoils;
        spoils
    }

    /// An operation after which one of some crashed `attempts` passes.
    fn remedy(
        &mut self,
        attempts: &[Attempt],
        operations: &[&Call<'_>],
        repertoire: &Repertoire<'_>,
    ) -> Option<String> {
        let failed = attempts.iter().rfind(|it| lacks_preparation(it)).or(attempts.last())?;
        let mut candidates =
            operations.iter().flat_map(|it| repertoire[it.function.name].iter().take(FEW_RUNS));
        let found = candidates.find(|earlier| {
            // A function that only adds an element helps only once.
            let script =
                [&failed.start[..], &[earlier.invocation.clone(), failed.invocation.clone()]]
                    .concat();
            self.bench.attempt(&script, failed.invocation.clone()).is_some_and(|it| it.has_passed())
        });
        found.map(|it| it.invocation.function.clone())
    }

    /// Notes the checks at which nearly all `attempts` of a call crash.
    fn note_habit(&mut self, call: &Call<'_>, attempts: &[Attempt], remedy: Option<String>) {
        // No order of calls excuses the overflow of the library's own memory by what it is given to process.
        let has_array = (0..call.arguments.len()).any(|at| call.elements(at).is_some());
        let crashes = attempts.iter().filter_map(|attempt| attempt.crash);
        let excusable =
            crashes.filter(|it| !(has_array && is_overrun(it.fault) && remedy.is_none()));
        let habits = excusable
            .unique_by(|it| it.span)
            .map(|check| HabitualFailure { check, remedy: remedy.clone() });
        self.knowledge.about(call.function.name).habitual_failures.extend(habits);
    }

    /// Notes which results the library frees itself, and which outlive an object that `has_ended`.
    fn learn_ownership(&mut self, trace: &Trace, has_ended: bool) {
        for call in &trace.calls {
            let Some(block) = call.result_block.map(|at| &trace.blocks[at]) else { continue };
            let facts = self.knowledge.about(self.bench.function_of(call));
            if block.freed_in.is_some() {
                facts.gives_result_away = Some(false);
            } else if has_ended {
                facts.gives_result_away.get_or_insert(true);
            }
        }
    }
}
