// SPDX-License-Identifier: Apache-2.0
//! Searches from the states in which runs enter a changed function (Kampmann and Zeller, 2019).
//!
//! Each state has a [`Search`] of its own, which varies the arguments of that one call. No real run need pass those,
//! so its coverage stays apart. What it finds is [lifted](lifting) to the input of the whole run.

mod lifting;
mod search;

use std::cell::RefCell;
use std::rc::Rc;

use carving::ChangedCode;
use cfa::FuncId;
use cfa_vm::Counter;
use concrete_libc::Process;
use steps::{Steps, Stopwatch};
use test_case::TestCase;

use self::search::Search;
use crate::context::{Context, Listener};
use crate::executor::{FIRST_WORK, MUTANT_WORK, charge_rest};
use crate::scheduler::Strategy;
use crate::share::Share;
use crate::{Plan, Report};

/// These searches get one in this many steps of the campaign.
const SHARE: u32 = 3;
/// The most functions that are searched, and the most runs that wait for each.
const MAX_FUNCTIONS: usize = 12;
const MAX_WAITING: usize = 16;

/// A run that enters a changed function.
#[derive(Clone)]
struct Entrance {
    case: Rc<TestCase>,
    /// Its instructions.
    work: u64,
    /// Whether it executes a changed operation of that function.
    reaches_change: bool,
}

/// A changed function.
struct Target {
    function: FuncId,
    /// Its first block, and those with its changed operations.
    entry: Counter,
    changed_blocks: Vec<Counter>,
    waiting: Vec<Entrance>,
    search: Option<Search>,
    spent: Steps,
    /// Whether a search has started from a call that executes a changed operation.
    is_varied: bool,
}

/// The changed functions, which hear of each run that enters one.
struct Targets(Vec<Target>);

pub(super) struct States {
    plan: Plan,
    code: Rc<ChangedCode>,
    targets: Rc<RefCell<Targets>>,
    share: Share,
}

impl Targets {
    fn note(&mut self, case: &Rc<TestCase>, process: &Process) {
        let is_entered = |block: &Counter| process.machine().counts()[block.index()] > 0;
        for target in self.0.iter_mut().filter(|it| is_entered(&it.entry)) {
            let reaches_change = target.changed_blocks.iter().any(is_entered);
            target.waiting.push(Entrance {
                case: Rc::clone(case),
                work: process.work_from_start(),
                reaches_change,
            });
            // A run that takes ten times as long is worse, and of the others an earlier one is more typical.
            target
                .waiting
                .sort_by_key(|it| (!it.reaches_change, it.work.max(MUTANT_WORK).ilog10()));
            target.waiting.truncate(MAX_WAITING);
        }
    }
}

impl Listener for Targets {
    fn on_seed(&mut self, case: &Rc<TestCase>, process: &Process) {
        self.note(case, process);
    }

    fn on_test_run(&mut self, case: &Rc<TestCase>, process: &Process) {
        self.note(case, process);
    }
}

impl Target {
    /// Whether a waiting run is to take the place of the current search.
    fn wants_other_state(&self) -> bool {
        self.waiting.first().is_some_and(|next| {
            self.search
                .as_ref()
                .is_none_or(|it| it.has_stalled() || next.reaches_change && !it.reaches_change)
        })
    }

    fn has_work(&self) -> bool {
        self.wants_other_state() || self.search.as_ref().is_some_and(|it| !it.has_stalled())
    }
}

impl States {
    /// `None` unless the `plan` changes several functions, or one whose arguments may be varied.
    pub(super) fn new(context: &mut Context, plan: &Plan) -> Option<Self> {
        let change = plan.change.as_ref().filter(|_| !plan.has_choices())?;
        let compiled = context.executor.complete.machine().code();
        let code = ChangedCode::new(compiled, &plan.options, &plan.interface, &change.operations);
        let target = |function: FuncId| {
            Some(Target {
                function,
                entry: compiled.entry_counter(function)?,
                changed_blocks: context
                    .guidance
                    .suspects_in(plan.executable.module.funcs[function.index()].span),
                waiting: Vec::new(),
                search: None,
                spent: Steps::ZERO,
                is_varied: false,
            })
        };
        let targets = Vec::from_iter(code.functions().filter_map(target).take(MAX_FUNCTIONS));
        (!targets.is_empty() || code.has_several_functions()).then(|| Self {
            plan: plan.without_test_cases(),
            code: code.into(),
            targets: context.subscribe(Targets(targets)),
            share: Share::one_in(SHARE),
        })
    }

    /// Starts a search from the call of a `function` in a run.
    fn start(&self, context: &mut Context, function: FuncId, run: Entrance) -> Option<Search> {
        let (watch, process) = (Stopwatch::start(), &mut context.executor.complete);
        let (states, work) =
            self.code.states(process, &run.case, (run.work + MUTANT_WORK).min(FIRST_WORK));
        charge_rest(work, watch);
        let state = states.into_iter().find(|it| it.function == function)?;
        let parts = process.observations().inputs.clone();
        Search::new(context, &self.plan, &run.case, parts, run.work, state)
    }
}

impl Strategy for States {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if !self.share.is_due(context.steps) {
            return false;
        }
        let watch = Stopwatch::start();
        // The targets hear of the runs that a search lifts, so they are not borrowed meanwhile.
        let (position, function, run, mut search) = {
            let all = self.targets.borrow_mut();
            let mut all = std::cell::RefMut::map(all, |it| &mut it.0);
            let due = all.iter_mut().enumerate().filter(|(_, it)| it.has_work());
            let Some((position, target)) = due.min_by_key(|(_, it)| it.spent) else { return false };
            let run = target.wants_other_state().then(|| target.waiting.remove(0));
            (position, target.function, run, target.search.take())
        };
        match (run, &mut search) {
            (Some(run), _) => search = self.start(context, function, run).or(search),
            (None, Some(search)) => search.advance(context),
            (None, None) => {}
        }
        let target = &mut self.targets.borrow_mut().0[position];
        target.is_varied |= search.as_ref().is_some_and(|it| it.reaches_change);
        (target.search, target.spent) = (search, target.spent + watch.elapsed());
        self.share.charge(watch.elapsed());
        true
    }

    fn report(&self, report: &mut Report) {
        let targets = &self.targets.borrow().0;
        // A scenario that executes one changed function says nothing about another.
        report.varies_change &= !self.code.has_several_functions();
        report.varies_change |=
            (1..MAX_FUNCTIONS).contains(&targets.len()) && targets.iter().all(|it| it.is_varied);
    }
}
