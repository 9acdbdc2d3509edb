// SPDX-License-Identifier: Apache-2.0
//! Runs a test case with all guards, and decides whether it becomes a seed.

use std::collections::VecDeque;
use std::rc::Rc;

use cfa_vm::Resource;
use concrete_libc::{Ending, Entry, Process, RealFiles};
use steps::{Steps, Stopwatch};
use test_case::{Part, TestCase};

use super::{Context, is_text};
use crate::corpus::{Novelty, Requests, Seed, StartUp, cost};
use crate::edits::Probe;
use crate::executor::{
    FIRST_READS_AT_END, LONG_WORK, MUTANT_READS_AT_END, MUTANT_WORK, charge, run,
};
use crate::report::SampleRun;

/// The most runs of a unit test that are cut into scenarios.
const MAX_TEST_RUNS: usize = 32;

/// Where a test case comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The user's sample with this index.
    Sample(usize),
    /// A run of a test suite.
    Recorded,
    /// A sample of a server, sent line by line. Many servers take one command from each message, so
    /// this is a sample of its own if it reaches new code.
    SplitSample,
    /// The initial test case, which is kept whatever its run does.
    Start,
    /// What has been cut out of another run: a scenario, or an inner call.
    Carved,
    /// The corpus of an earlier campaign.
    Earlier,
    /// A mutant whose run took `work` instructions in the program without the guards of proved
    /// checks.
    Mutant { work: u64 },
    /// A mutant that entered a new block, but was cut off by its instruction limit.
    LongMutant,
}

impl Origin {
    /// The work by which a run is compared with others, if it takes so much `work` with all guards.
    fn compared_work(self, work: u64) -> u64 {
        if let Self::Mutant { work: focused_work } = self { focused_work } else { work }
    }
}

/// What the run of an examined test case has shown.
pub(crate) struct Examination {
    pub(crate) has_new_block: bool,
    /// Whether the run has not come to its end.
    pub(crate) is_cut_off: bool,
    /// The steps of the run itself, without those for its failures.
    pub(crate) steps: Steps,
}

/// A test case that a worker has added to its corpus. The fields mean the same as those of a [`Seed`].
pub(crate) struct KeptRun {
    case: TestCase,
    work: u64,
    is_cut_off: bool,
    is_sample: bool,
    requests: Requests,
    /// The [cost](crate::corpus::cost) of the run.
    cost: u32,
    /// How often the run has entered each block.
    counts: Box<[u8]>,
}

impl Context {
    /// Runs a test case with all guards, adds it to the corpus unless it ends badly, and reports its failures.
    pub(crate) fn examine(
        &mut self,
        case: Rc<TestCase>,
        max_work: u64,
        origin: Origin,
    ) -> Examination {
        let watch = Stopwatch::start();
        let (case, ending) = self.run_with_all_guards(&case, max_work, origin);
        let has_new_block = self.guidance.cover(self.executor.complete.machine().counts());
        self.records.is_progress |= has_new_block;
        if has_new_block {
            self.note_for_replay(&case, self.executor.complete.work_from_start());
        }
        let (has_choices, features) = (self.has_choices(), self.corpus.features());
        let work_before_spinning = self.executor.complete.work_before_spinning(&ending);
        let is_cut_off = matches!(ending, Ending::Exhausted(Resource::Work, _))
            && (has_choices || work_before_spinning.is_none());
        let examination = Examination { has_new_block, is_cut_off, steps: watch.elapsed() };
        let is_redundant = origin == Origin::Recorded && !has_new_block;
        let is_sample = match origin {
            Origin::Sample(_) | Origin::Carved => true,
            Origin::Recorded | Origin::SplitSample => has_new_block,
            Origin::Start | Origin::Earlier | Origin::Mutant { .. } | Origin::LongMutant => false,
        };
        if is_sample {
            for listener in &self.listeners {
                listener.borrow_mut().on_sample(&case, &self.executor.complete);
            }
        }
        if origin == Origin::Start {
            self.executor.spins_without_input = work_before_spinning.is_some();
        }
        let ends_well = has_choices
            || work_before_spinning.is_some()
            || !matches!(ending, Ending::Failed | Ending::Exhausted(..));
        if let Origin::Sample(_) = origin {
            let output = self.executor.complete.observations().output[..].into();
            self.records.samples.push(SampleRun { ending: ending.clone(), output });
        }
        let work = work_before_spinning.unwrap_or(self.executor.complete.work_from_start());
        if !self.holds_back(&case, &ending, origin)
            && !case.is_disturbed()
            && case.earlier_inputs.is_empty()
        {
            let start = is_cut_off.then(|| self.work_around_change(&case, work)).flatten();
            let is_wanted = !is_redundant && (ends_well || is_sample || origin == Origin::Start);
            if is_wanted || start.is_some() {
                let limit = start.or(is_cut_off.then_some(origin.compared_work(work)));
                self.keep(&case, &ending, origin, work, is_sample, limit);
            }
        }
        if has_new_block {
            self.records.covered_at = self.steps;
        }
        if self.corpus.features() > features {
            self.records.counted_at = self.steps;
        }
        self.report_failures(&case, origin, work);
        if has_new_block {
            for listener in &self.listeners {
                listener.borrow_mut().on_new_block(&case, work, &mut self.executor);
            }
        }
        examination
    }

    /// The instructions that take `case` some way beyond the change, if its latest run has got there early, and has
    /// been cut off after so much `work`.
    fn work_around_change(&mut self, case: &Rc<TestCase>, work: u64) -> Option<u64> {
        let reaches_change = |this: &Self, process: &Process| {
            this.guidance.relevance(process.machine().counts()).reaches_change()
        };
        if self.guidance.suspects.is_empty()
            || self.has_choices()
            || !reaches_change(self, &self.executor.complete)
        {
            return None;
        }
        let limits = std::iter::successors(Some(MUTANT_WORK), |it| Some(it * 2));
        let limit = limits.take_while(|&it| it <= work.min(LONG_WORK) / 4).find(|&limit| {
            run(&mut self.executor.focused, case, limit);
            reaches_change(self, &self.executor.focused)
        });
        limit.map(|it| it + MUTANT_WORK)
    }

    /// Notes the latest run, of `case`, if it is that of a unit test as it is. Returns whether it is to be no seed: its
    /// mutants would only fail the test's expectations. A test that gets its input from outside is a program too.
    fn holds_back(&mut self, case: &Rc<TestCase>, ending: &Ending, origin: Origin) -> bool {
        let is_given = matches!(origin, Origin::Sample(_) | Origin::Recorded | Origin::Start);
        if !self.is_unit_test || case.is_varied() || !is_given && origin != Origin::Earlier {
            return false;
        }
        let process = &self.executor.complete;
        if is_given && self.test_runs.len() < MAX_TEST_RUNS {
            self.test_runs.push((Rc::clone(case), process.work_from_start()));
        }
        if matches!(origin, Origin::Start | Origin::Recorded) {
            self.records.test_ending.get_or_insert(ending.clone());
        }
        let is_own = |part: &Part| match part {
            Part::File(path) => case.arguments.contains(path),
            _ => *part == Part::Input,
        };
        let is_held = self.has_only_own_inputs && !process.observations().inputs.iter().any(is_own);
        if is_held && is_given {
            self.announce_test_run(case);
        }
        is_held
    }

    /// Tells the listeners of the latest run, which is that of a unit test on `case`, unless it is too long.
    pub(crate) fn announce_test_run(&self, case: &Rc<TestCase>) {
        let process = &self.executor.complete;
        for listener in self.listeners.iter().filter(|_| process.work_from_start() <= LONG_WORK) {
            listener.borrow_mut().on_test_run(case, process);
        }
    }

    /// Runs a test case. Returns it with the files and the values that its run has got, and how the run ends.
    fn run_with_all_guards(
        &mut self,
        case: &Rc<TestCase>,
        max_work: u64,
        origin: Origin,
    ) -> (Rc<TestCase>, Ending) {
        let has_working_directory = matches!(origin, Origin::Sample(_) | Origin::SplitSample)
            || origin == Origin::Start && self.is_unit_test;
        let real_files =
            self.executor.read_entry.clone().map(|read| RealFiles { read, has_working_directory });
        let watch = Stopwatch::start();
        self.executor.complete.limit_reads_at_end(match origin {
            Origin::Start => Some(FIRST_READS_AT_END),
            // The run must have the same counts as that of the mutant.
            Origin::Mutant { .. } => {
                self.executor.spins_without_input.then_some(MUTANT_READS_AT_END)
            }
            _ => None,
        });
        let ending = if let Origin::Sample(_) | Origin::Recorded = origin {
            self.executor.complete.run_sample(case, max_work, real_files)
        } else {
            self.executor.complete.run_with_real_files(case, max_work, real_files).0
        };
        self.executor.complete.limit_reads_at_end(None);
        let case = self.executor.complete.completed_case();
        charge(&self.executor.complete, &case, watch);
        self.executor.runs += 1;
        (case, ending)
    }

    /// Makes a seed of `case`, whose run with all guards has just come to this `ending` after so much `work`. If
    /// it was cut off, its mutants get a `limit`.
    fn keep(
        &mut self,
        case: &Rc<TestCase>,
        ending: &Ending,
        origin: Origin,
        work: u64,
        is_sample: bool,
        limit: Option<u64>,
    ) {
        let process = &self.executor.complete;
        let (machine, observations) = (process.machine(), process.observations());
        let mut variants =
            self.prober.variants(case, observations, &mut self.dictionary, is_sample);
        if origin == Origin::Start || process.has_required_terminal() {
            variants.splice(0..0, process.other_surroundings(ending));
        }
        variants.retain(|_| !case.is_varied());
        // A unit test expects its calls to succeed, whereas a scenario tests their results.
        let (new_calls, known_calls) =
            match case.inner.is_some() || self.has_only_own_inputs && case.scenario.is_none() {
                true => Default::default(),
                false => self.prober.failing_calls(observations),
            };
        let is_contents = |part: &&Part| {
            !matches!(part, Part::Argument(_) | Part::Variable(_)) && is_text(case, part)
        };
        let kept = KeptRun {
            case: TestCase::clone(case),
            work: limit.unwrap_or(work),
            is_cut_off: limit.is_some(),
            cost: cost(origin.compared_work(work), case.size()),
            counts: machine.counts().into(),
            is_sample,
            requests: Requests {
                contents: observations.varied_inputs().filter(is_contents).cloned().collect(),
                calls_before_contents: process.calls_before_contents(),
                missing_paths: observations.missing_paths.clone(),
                listed_directories: observations.listed_directories.clone(),
                sockets: observations.sockets,
                started_programs: observations.started_programs,
            },
        };
        let seed = Seed {
            probes: variants.into_iter().map(|it| Probe::Case(it.into())).collect(),
            new_calls,
            known_calls,
            is_explored: !self.executor.takes_input && !self.has_choices(),
            is_adopted: false,
            may_be_trimmed: matches!(origin, Origin::Mutant { .. } | Origin::LongMutant)
                && !self.has_choices(),
            ..self.adopted_seed(&kept)
        };
        self.corpus.add(seed, kept.cost, &kept.counts, &self.importance);
        // An engine has no other workers.
        self.records.kept.extend((!self.executor.is_modelled).then_some(kept));
        for listener in &self.listeners {
            listener.borrow_mut().on_seed(case, process);
        }
    }

    /// Makes a seed of a `run` of another worker, if it is a sample or has anything new.
    pub(crate) fn adopt(&mut self, run: &KeptRun) {
        if self.corpus.observe(&run.counts, run.cost) > Novelty::None || run.is_sample {
            self.corpus.add(self.adopted_seed(run), run.cost, &run.counts, &self.importance);
        }
    }

    /// The seed for a `run` that gets only random mutations.
    fn adopted_seed(&self, run: &KeptRun) -> Seed {
        Seed {
            case: Rc::new(run.case.clone()),
            work: run.work,
            is_cut_off: run.is_cut_off,
            is_sample: run.is_sample,
            has_arguments_of_sample: self.sample_arguments.contains(&run.case.arguments),
            relevance: self.guidance.relevance(&run.counts),
            checksums: Vec::new(),
            requests: run.requests.clone(),
            probes: VecDeque::new(),
            new_calls: Vec::new(),
            known_calls: Vec::new(),
            start_up: match self.executor.options.entry {
                Entry::FuzzTarget if self.executor.complete.has_long_start() => StartUp::Long,
                Entry::FuzzTarget | Entry::Main => StartUp::Ordinary,
            },
            layout: Rc::default(),
            may_be_trimmed: false,
            replacements: None,
            is_explored: true,
            is_adopted: true,
            spent: 0,
        }
    }
}
