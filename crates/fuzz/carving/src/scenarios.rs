// SPDX-License-Identifier: Apache-2.0
//! Makes a scenario around each call of a unit test that has an input, and tries it.

mod builder;
mod handles;
mod slice;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use c_harness::signature::{Meaning, Parameter};
use cfa::Span;
use concrete_libc::{Ending, Options, Process};
use rustc_hash::{FxHashMap, FxHashSet};
use test_case::{EntryKind, Part, Scenario, TestCase};

use self::builder::Builder;
use self::handles::Handles;
use self::slice::History;
use crate::Interface;
use crate::forms::Reliance;
use crate::log::{Call, Effects, Log, Position, Record};
use crate::recorder::Recorder;

/// The most scenarios of one function that vary only numbers, or only let its calls of the C library fail.
const MAX_WITHOUT_TEXT: u32 = 6;
/// The most scenarios of one function for calls that execute nothing new, nor do the `NEARBY` records after them.
const MAX_REPEATED: u32 = 24;
const NEARBY: usize = 4;
/// The most instructions of a scenario.
const MAX_WORK: u64 = 20_000_000;
/// A recorded run is so many times slower.
const SLOWDOWN: u64 = 5;
/// The instructions that it takes to build a scenario, and to start its run.
const BUILDING_WORK: u64 = 10_000;
/// The same for each record that is looked at for a slice.
const SCANNING_WORK: u64 = 20;
/// The name under which a scenario runs.
const PROGRAM: &[u8] = b"./reproducer";
/// The ways in which a scenario is cut out, until one behaves like the test.
const ATTEMPTS: [(History, Reliance); 4] = [
    (History::Live, Reliance::Bounds),
    (History::All, Reliance::Bounds),
    (History::Live, Reliance::Terminator),
    (History::All, Reliance::Size),
];

/// The scenarios of one run of a unit test, which are made one by one.
pub struct Scenarios {
    facts: Facts,
    /// The test case of that run.
    case: Rc<TestCase>,
    /// The records that are still to be dealt with, the next one last.
    untried: Vec<Position>,
    /// The calls whose inputs an earlier scenario varies.
    covered: FxHashSet<Position>,
    /// For each function, the number of its scenarios without a text.
    without_text: FxHashMap<Arc<str>, u32>,
    /// The same for those that execute nothing new.
    repeated: FxHashMap<Arc<str>, u32>,
    /// How the run has ended.
    pub ending: Ending,
    /// The instructions of all work so far.
    pub work: u64,
}

/// The log, with what all its calls together show.
struct Facts {
    interface: Arc<Interface>,
    log: Log,
    handles: Handles,
    /// The number of the records that slices have looked at, and that are not charged yet.
    scanned: Cell<u64>,
    /// The values of each integer parameter, by the function and the position.
    numbers: FxHashMap<(Arc<str>, usize), BTreeSet<i64>>,
    /// For each parameter, the lengths of the strings that calls have read up to their terminators. Unless it points to
    /// characters, they have read no further.
    strings: FxHashMap<(Arc<str>, usize), BTreeSet<usize>>,
}

impl Facts {
    fn new(interface: &Arc<Interface>, log: Log) -> Self {
        let (mut numbers, mut strings) =
            (FxHashMap::<_, BTreeSet<_>>::default(), FxHashMap::<_, BTreeSet<_>>::default());
        for call in log.records.iter().filter_map(|it| it.call()) {
            let parameters = call.signature.iter().flat_map(|it| &it.parameters);
            for (position, (parameter, argument)) in parameters.zip(&call.arguments).enumerate() {
                let key = || (call.function.name.clone(), position);
                if matches!(parameter.meaning, Meaning::Number { .. } | Meaning::Position { .. }) {
                    numbers.entry(key()).or_default().insert(argument.bits as i64);
                } else if let Some(own) = call.use_of(argument)
                    && let Some(rest) =
                        own.view.bytes.get((argument.bits - own.view.address) as usize..)
                    && let read = own.read_end.saturating_sub(argument.bits) as usize
                    && let Some(length) = rest.iter().take(read).position(|&it| it == 0)
                    && (is_text(parameter) || length + 1 == read)
                {
                    strings.entry(key()).or_default().insert(length);
                }
            }
        }
        Self {
            interface: Arc::clone(interface),
            handles: Handles::new(&log),
            scanned: Cell::new(0),
            log,
            numbers,
            strings,
        }
    }

    /// Whether the callee of a `call` stops at the terminator of the argument at a `position`. Other bytes than
    /// characters may have a fixed number, and end with a zero by chance.
    fn takes_string(&self, call: &Call, position: usize) -> bool {
        let lengths = self.strings.get(&(call.function.name.clone(), position));
        let is_text = call.signature.as_ref().is_some_and(|it| is_text(&it.parameters[position]));
        lengths.is_some_and(|it| is_text || it.len() > 1)
    }

    /// Whether the library's users may make a `call`.
    fn is_public(&self, call: &Call) -> bool {
        self.interface
            .unit_test
            .as_ref()
            .is_some_and(|it| !it.private.contains(&*call.function.name))
    }
}

/// Whether one of the `records` at a `position` or shortly after it is a call that `has` some effect.
fn is_near(records: &[Record], position: Position, has: fn(&Effects) -> bool) -> bool {
    records[position..]
        .iter()
        .take(1 + NEARBY)
        .any(|it| it.call().is_some_and(|it| has(&it.effects)))
}

/// Whether a `parameter` leads to plain characters.
fn is_text(parameter: &Parameter) -> bool {
    parameter.ty.target().is_some_and(|it| it.target().unwrap_or(it).is_character())
}

impl Scenarios {
    /// Runs a unit test on `case` for at most `max_work` instructions, and records its calls. Those that execute
    /// one of the `changed` operations come first.
    pub fn record(
        process: &mut Process,
        options: &Options,
        interface: &Arc<Interface>,
        case: &Rc<TestCase>,
        max_work: u64,
        changed: &FxHashSet<Span>,
    ) -> Self {
        let recorder = Rc::new(RefCell::new(Recorder::new(
            process.machine().code(),
            options,
            interface,
            changed,
        )));
        let ending = process.run_with(recorder.clone(), case, max_work);
        let mut recorder = recorder.borrow_mut();
        let records = &recorder.log.records;
        let mut untried = Vec::from_iter((0..records.len()).rev());
        untried.sort_by_cached_key(|&at| is_near(records, at, |it| it.reaches_change));
        let (covered, without_text, repeated) = Default::default();
        Self {
            work: SLOWDOWN * process.work()
                + recorder.work
                + 200 * recorder.log.records.len() as u64,
            facts: Facts::new(interface, std::mem::take(&mut recorder.log)),
            case: Rc::clone(case),
            untried,
            covered,
            without_text,
            repeated,
            ending,
        }
    }

    /// Whether every call has been dealt with.
    pub fn is_finished(&self) -> bool {
        self.untried.is_empty()
    }

    /// Whether the next call, or one shortly after it, executes a changed operation.
    pub fn is_at_change(&self) -> bool {
        let records = &self.facts.log.records;
        self.untried.last().is_some_and(|&at| is_near(records, at, |it| it.reaches_change))
    }

    /// Deals with the next call. If that gives a scenario which behaves like the test, returns its test case, whose run
    /// is then the latest of `process`.
    pub fn try_next(&mut self, process: &mut Process) -> Option<Rc<TestCase>> {
        let (target, facts) = (self.untried.pop()?, &self.facts);
        let call = facts.log.records.get(target)?.call().filter(|it| it.signature.is_some())?;
        if !facts.is_public(call) || self.covered.contains(&target) {
            return None;
        }
        if !is_near(&facts.log.records, target, |it| it.is_new) {
            let count = self.repeated.entry(call.function.name.clone()).or_default();
            *count += 1;
            if *count > MAX_REPEATED {
                return None;
            }
        }
        if !builder::has_text(facts, call) && (!call.effects.reads_file || call.is_of_c_library) {
            let count = self.without_text.entry(call.function.name.clone()).or_default();
            let is_wanted = call.effects.allocates || builder::has_number(facts, call);
            if call.is_of_c_library || !is_wanted || *count == MAX_WITHOUT_TEXT {
                return None;
            }
            *count += 1;
        }
        let mut tried = Vec::<Scenario>::new();
        for (history, reliance) in ATTEMPTS {
            let positions = slice::around(facts, target, history);
            self.work += BUILDING_WORK + SCANNING_WORK * facts.scanned.take();
            let Some(positions) = positions else { continue };
            let Some((scenario, varied)) = Builder::build(facts, &positions, target, reliance)
            else {
                continue;
            };
            // A stream that the library never gets is the test's own business.
            let calls = positions.range(target..).filter_map(|&it| facts.log.records[it].call());
            if calls.clone().all(|it| it.is_of_c_library) {
                return None;
            } else if tried.contains(&scenario) {
                continue;
            }
            let case = Rc::new(self.case_of(tried.push_mut(scenario)));
            let ending = process.run(&case, MAX_WORK);
            self.work += process.work();
            let steps = case.scenario.as_ref().map_or(0, |it| it.steps.len());
            let is_clean = ending == Ending::Exit(0) && process.machine().failures().is_empty();
            if is_clean && process.observations().faithful_steps == steps {
                self.covered.extend(varied);
                return Some(without_unread_files(&case, &process.observations().inputs).into());
            } else if matches!(ending, Ending::Exhausted(..))
                && process.work_from_start() > MAX_WORK
            {
                return None;
            }
        }
        None
    }

    fn case_of(&self, scenario: &Scenario) -> TestCase {
        let TestCase { environment, files, system_files, directory_modified, .. } =
            TestCase::clone(&self.case);
        TestCase {
            arguments: vec![PROGRAM.into()],
            environment,
            files,
            system_files,
            directory_modified,
            passed: scenario.inputs.iter().map(|it| it.original.clone()).collect(),
            scenario: Some(scenario.clone().into()),
            ..TestCase::default()
        }
    }
}

/// `case` without the data files of other tests, given the parts that its run has `read`.
fn without_unread_files(case: &TestCase, read: &[Part]) -> TestCase {
    let mut pruned = TestCase { files: Arc::default(), ..case.clone() };
    let reads_any = read.iter().any(|part| matches!(part, Part::File(_)))
        || case.files.values().any(|it| it.data_file.is_some());
    for (path, entry) in case.files.iter().filter(|_| reads_any) {
        let is_input = entry.kind == EntryKind::File && entry.data_file.is_none();
        if !is_input || read.contains(&Part::File(path.clone())) {
            pruned.add_entry(path, entry.clone());
        }
    }
    pruned
}
