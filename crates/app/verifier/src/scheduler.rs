// SPDX-License-Identifier: Apache-2.0
//! The loop of a run: gives a quantum to the stage whose turn it is, and has the stage take over the results.
//!
//! The loop knows a stage only as a [`Schedulable`]. How many steps a stage gets is up to the schedule.

use cfa::Span;
use cpa_core::{Cx, Stop};
use steps::{Steps, Stopwatch};

use crate::queue::{Event, JobId, Profile, Quantum, Turn};
use crate::run::Run;
use crate::schedule::{Kind, Stage};
use crate::{Error, Work};

/// The state and the behaviour of a stage. All methods are called on the scheduler's thread, so long work
/// belongs in a job. No method may depend on timing, or on how far a job has run ahead.
pub(crate) trait Schedulable<'a> {
    /// How the queue treats the stage. Called once, when the stage is added.
    fn profile(&self) -> Profile {
        Profile::default()
    }

    /// Whether the stage has work. May be called before each turn of any stage, until the stage has ended.
    fn demand(&self, run: &Run<'a>, cx: &Cx) -> Demand;

    /// Starts what the stage needs for its turn, at its own cost. Returns the job that gets the turn, which
    /// must be alive. A stage that returns none must have ended or made progress.
    fn prepare_turn(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<Option<JobId>, Error>;

    /// Takes over the `event` with which a quantum of the stage's `job` has ended. Also called for the last
    /// quanta of a job that has been stopped.
    fn commit(&mut self, run: &mut Run<'a>, cx: &Cx, job: JobId, event: Event)
    -> Result<(), Error>;

    /// Reacts to what has happened outside the jobs of the stage.
    fn notice(&mut self, _run: &mut Run<'a>, _cx: &Cx, _notice: Notice<'_>) -> Result<(), Error> {
        Ok(())
    }

    /// Publishes what the stage has found out besides its decisions. Called once, after all jobs have ended.
    fn finish(&mut self, _run: &mut Run<'a>) {}
}

/// How much a stage wants turns, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Demand {
    /// The stage has no work now.
    Nothing,
    /// The stage gets its share while another has work, but is no reason to continue the run.
    Background,
    /// The stage gets its share.
    Share,
    /// All stages without a demand of at least this rank wait.
    Precedence(u8),
}

impl Demand {
    pub(crate) fn share_if(has_work: bool) -> Self {
        if has_work { Self::Share } else { Self::Nothing }
    }
}

/// What a stage is told of. Unless stated otherwise, all stages are told, in the order of the queue.
#[derive(Clone, Copy)]
pub(crate) enum Notice<'n> {
    /// The run begins to decide checks. An auxiliary run, which only collects facts, never does.
    DecisionsBegin,
    /// Further work of the run is to decide no check.
    DecisionsEnd,
    /// The scheduler has committed a quantum in which another stage, of this kind, has settled checks.
    Settled(Kind),
    /// Some stage has had its turn. The steps of the reaction are charged to the stage that reacts.
    TurnEnded,
    /// A job of this stage has been dropped for lack of memory.
    JobDropped,
    /// A comparison knows which operations have lost their proofs, and goes on.
    ProofsLost(&'n [Span]),
    /// All jobs have been ended, by this limit if there is one.
    ShutDown(Option<&'n Stop>),
}

/// A run with its stages.
pub(crate) struct Scheduler<'a> {
    pub(crate) run: Run<'a>,
    /// One for each stage in the queue of the run, in the same order.
    stages: Vec<(Kind, Box<dyn Schedulable<'a> + 'a>)>,
}

impl<'a> Scheduler<'a> {
    pub(crate) fn new(run: Run<'a>) -> Self {
        Self { run, stages: Vec::new() }
    }

    /// Adds `stage` with its `entry` of a schedule, unless the run has a stage of that kind.
    pub(crate) fn add(&mut self, entry: Stage, stage: Box<dyn Schedulable<'a> + 'a>) {
        let kind = entry.kind;
        if self.run.queue.get(kind).is_none() {
            self.run.queue.add_stage(entry, stage.profile());
            self.stages.push((kind, stage));
        }
    }

    /// Gives turns to the stages until none has work, a limit is reached, or a violation ends the run. The jobs
    /// stay suspended. `demand` has the last word on what each stage asks for.
    pub(crate) fn give_turns(
        &mut self,
        cx: &Cx,
        demand: impl Fn(&Run<'a>, Kind, &dyn Schedulable<'a>) -> Demand,
    ) -> Result<(), Error> {
        while cx.check().is_ok() && !self.run.is_refuted() {
            let ready = self.ready_stages(&demand);
            let Some(&kind) = ready.first() else { break };
            let (run, stage) = self.lend(kind);
            if let Some(job) = on_behalf_of(run, kind, |run| stage.prepare_turn(run, cx))?
                && cx.check().is_ok()
            {
                self.take_turn(cx, job, &ready)?;
            }
            for (kind, stage) in &mut self.stages {
                on_behalf_of(&mut self.run, *kind, |run| stage.notice(run, cx, Notice::TurnEnded))?;
            }
        }
        Ok(())
    }

    /// The stages that may run, beginning with the one whose turn it is.
    fn ready_stages(
        &self,
        demand: impl Fn(&Run<'a>, Kind, &dyn Schedulable<'a>) -> Demand,
    ) -> Vec<Kind> {
        let with_demand =
            |kind| (kind, demand(&self.run, kind, &*self.stages[self.position(kind)].1));
        let waiting = Vec::from_iter(self.run.queue.waiting().into_iter().map(with_demand));
        let least = match waiting.iter().map(|&(_, demand)| demand).max() {
            None | Some(Demand::Nothing | Demand::Background) => return Vec::new(),
            Some(Demand::Share) => Demand::Background,
            Some(highest @ Demand::Precedence(_)) => highest,
        };
        waiting.into_iter().filter(|&(_, demand)| demand >= least).map(|(kind, _)| kind).collect()
    }

    fn position(&self, kind: Kind) -> usize {
        let position = self.stages.iter().position(|(other, _)| *other == kind);
        position.expect("only `add` puts a stage into the queue")
    }

    /// The run, and its stage of this `kind`.
    fn lend(&mut self, kind: Kind) -> (&mut Run<'a>, &mut dyn Schedulable<'a>) {
        let position = self.position(kind);
        (&mut self.run, &mut *self.stages[position].1)
    }

    /// Runs one quantum of `job`, and ends the job or its stage if that has had all its steps.
    fn take_turn(&mut self, cx: &Cx, job: JobId, ready: &[Kind]) -> Result<(), Error> {
        match self.run.queue.take_turn(cx, job, ready) {
            Turn::Done(quantum) => self.commit(cx, job, *quantum)?,
            Turn::MemoryPressure(largest) => {
                let name = &self.run.queue[largest].stage.name;
                self.run.log(format!("Memory pressure: dropping stage {name}"));
                self.stop_jobs(cx, &[largest], Some(&Stop::MemoryOut))?;
                let (run, stage) = self.lend(largest.stage);
                stage.notice(run, cx, Notice::JobDropped)?;
            }
            Turn::CutOff => {}
        }
        let queue = &mut self.run.queue;
        if queue[job.stage].account.is_spent() {
            queue[job.stage].account.has_ended = true;
            let jobs = Vec::from_iter(queue.jobs(job.stage));
            self.stop_jobs(cx, &jobs, Some(&Stop::ShareUsed))
        } else if queue[job].account.is_spent() {
            self.stop_jobs(cx, &[job], Some(&Stop::ShareUsed))
        } else {
            Ok(())
        }
    }

    /// Has the stage of `job` take over a quantum, and tells the other stages if that settles a check.
    fn commit(&mut self, cx: &Cx, job: JobId, quantum: Quantum) -> Result<(), Error> {
        let settled = self.run.decisions.settled_count();
        let (run, stage) = self.lend(job.stage);
        commit_quantum(run, stage, cx, job, quantum)?;
        if self.run.decisions.settled_count() > settled {
            for (_, other) in self.stages.iter_mut().filter(|(kind, _)| *kind != job.stage) {
                other.notice(&mut self.run, cx, Notice::Settled(job.stage))?;
            }
        }
        Ok(())
    }

    /// Ends `jobs` at a `limit` and takes over their last results, or ends them without a limit if no
    /// result is needed.
    pub(crate) fn stop_jobs(
        &mut self,
        cx: &Cx,
        jobs: &[JobId],
        limit: Option<&Stop>,
    ) -> Result<(), Error> {
        let quanta = self.run.queue.stop(jobs, limit);
        quanta.into_iter().try_for_each(|(job, quantum)| self.commit(cx, job, quantum))
    }

    /// Tells all stages.
    pub(crate) fn notify(&mut self, cx: &Cx, notice: Notice<'_>) -> Result<(), Error> {
        self.stages.iter_mut().try_for_each(|(_, stage)| stage.notice(&mut self.run, cx, notice))
    }

    /// Ends all jobs.
    pub(crate) fn shut_down(&mut self, cx: &Cx) -> Result<(), Error> {
        let limit = cx.check().err();
        self.stop_jobs(cx, &Vec::from_iter(self.run.queue.all_jobs()), limit.as_ref())?;
        self.notify(cx, Notice::ShutDown(limit.as_ref()))
    }

    /// Lets the stages publish their last results. Requires that the run has been shut down.
    pub(crate) fn finish(&mut self) {
        self.stages.iter_mut().for_each(|(_, stage)| stage.finish(&mut self.run));
    }
}

/// Charges a quantum of `job`, and has its `stage` take over the results. A stage that has settled a check
/// regains its full share.
pub(crate) fn commit_quantum<'a>(
    run: &mut Run<'a>,
    stage: &mut dyn Schedulable<'a>,
    cx: &Cx,
    job: JobId,
    quantum: Quantum,
) -> Result<(), Error> {
    run.queue.charge(cx, job, &quantum);
    let settled = run.decisions.settled_count();
    stage.commit(run, cx, job, quantum.event)?;
    if run.decisions.settled_count() > settled {
        run.queue[job].account.reward();
        run.queue[job.stage].account.reward();
    }
    Ok(())
}

/// Does `work` on the scheduler's own thread, and charges its steps to `stage`.
pub(crate) fn on_behalf_of<'a, T>(
    run: &mut Run<'a>,
    stage: Kind,
    work: impl FnOnce(&mut Run<'a>) -> T,
) -> T {
    let (watch, before) = (Stopwatch::start(), run.queue[stage].account.steps);
    let result = work(run);
    let entry = &mut run.queue[stage];
    // The quanta that `work` has committed are charged already.
    let steps = (before + watch.elapsed()).saturating_sub(entry.account.steps);
    if steps > Steps::ZERO {
        entry.account.charge(steps, steps);
        let is_search = entry.profile.is_search;
        let work =
            Work { stage: &entry.stage.name, is_search, pass: None, steps, ends_pass: false };
        run.verifier.observer.worked(&work);
    }
    result
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::sync::Arc;

    use cfa::Source;
    use cfa_passes::Loaded;
    use cpa_core::{CancelToken, Facts};

    use super::*;
    use crate::{Config, Verifier};

    const TURN: Steps = Steps::mega(1);

    /// A stage whose job takes the steps of one `TURN` at a time, and then sends a letter to be recorded.
    struct Speller<'a> {
        /// Only the key of the stage in the queue.
        kind: Kind,
        letter: char,
        turns: usize,
        demand: Demand,
        record: &'a RefCell<String>,
    }

    impl<'a> Schedulable<'a> for Speller<'a> {
        fn demand(&self, _: &Run<'a>, _: &Cx) -> Demand {
            if self.turns > 0 { self.demand } else { Demand::Nothing }
        }

        fn prepare_turn(&mut self, run: &mut Run<'a>, cx: &Cx) -> Result<Option<JobId>, Error> {
            if run.queue[self.kind].jobs.is_empty() {
                let (id, letter) = (run.queue.add_job(self.kind), self.letter);
                run.queue.start(cx, id, move |job| {
                    while !job.cx.cancel_token().is_cancelled() {
                        steps::advance(TURN);
                        job.yielder.tell(letter);
                    }
                    Ok(Default::default())
                })?;
            }
            Ok(run.queue.next_job_or_end(self.kind))
        }

        fn commit(&mut self, _: &mut Run<'a>, _: &Cx, _: JobId, event: Event) -> Result<(), Error> {
            self.turns -= 1;
            let letter = event.into_message::<char>();
            letter.map(|letter| self.record.borrow_mut().push(letter)).or_else(Event::into_result)
        }

        fn finish(&mut self, _: &mut Run<'a>) {
            self.record.borrow_mut().push('.');
        }
    }

    /// The turns of the stages `a` and `b`, each given by its time slice in turns, the number of turns that it
    /// wants, and its demand.
    fn turns(stages: [(u32, usize, Demand); 2]) -> String {
        let source = Source { name: "a.c".into(), text: "int main(void) { return 0; }".into() };
        let loaded = Loaded::from(&Arc::new(cfa_c::load(&[source], &Default::default()).unwrap()));
        let (verifier, record) = (Verifier::new(Config::default()), RefCell::default());
        let (cx, meter) = verifier.start(&CancelToken::new());
        let run = Run::new(&verifier, &meter, &loaded, &[], &Facts::default()).unwrap();
        let mut scheduler = Scheduler::new(run);
        let names = [(Kind::Campaign, 'a'), (Kind::Induction, 'b')];
        for ((kind, letter), (slice, turns, demand)) in names.into_iter().zip(stages) {
            let mut entry = Stage::default();
            (entry.kind, entry.time_slice) = (kind, Some(TURN * slice));
            scheduler
                .add(entry, Box::new(Speller { kind, letter, turns, demand, record: &record }));
        }
        scheduler.give_turns(&cx, |run, _, stage| stage.demand(run, &cx)).unwrap();
        scheduler.shut_down(&cx).unwrap();
        scheduler.finish();
        record.take()
    }

    #[test]
    fn a_new_stage_gets_the_turns_of_its_share() {
        assert_eq!(turns([(1, 3, Demand::Share), (2, 6, Demand::Share)]), "abbabbabb..");
    }

    #[test]
    fn a_stage_in_the_background_does_not_prolong_the_run() {
        assert_eq!(turns([(1, 9, Demand::Background), (1, 2, Demand::Share)]), "abab..");
    }

    #[test]
    fn the_others_wait_for_a_stage_with_precedence() {
        assert_eq!(turns([(1, 2, Demand::Share), (1, 2, Demand::Precedence(0))]), "bbaa..");
        assert_eq!(turns([(1, 2, Demand::Precedence(0)), (1, 2, Demand::Precedence(1))]), "bbaa..");
    }
}
