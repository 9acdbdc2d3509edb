// SPDX-License-Identifier: Apache-2.0
//! The interface of a strategy, and the scheduler that gives the strategies their turns.
//!
//! A fuzzer is a list of strategies, like the stages of LibAFL (Fioraldi, Maier, Zhang and Balzarotti,
//! 2022). Here the list is ordered by priority: a turn goes to the first strategy that takes it. A
//! strategy leaves turns to the later ones by keeping to its [`Share`](crate::share::Share).

use crate::context::Context;
use crate::report::Report;

/// One way to find test cases, with its own state and its own share of the steps.
///
/// `Turn` is what the strategy is told about a turn: nothing for a turn of the campaign, and a
/// [`SeedTurn`](crate::strategies::SeedTurn) for the turn of a seed. A strategy that has to know of
/// the runs of the others [subscribes](Context::subscribe) to them.
pub(crate) trait Strategy<Turn = ()> {
    /// Does a short piece of work, if there is any and the share allows it. Returns whether that ends
    /// the turn; otherwise the next strategy is asked. Limits and findings are looked at between turns.
    fn take_turn(&mut self, context: &mut Context, turn: Turn) -> bool;

    /// Like [`take_turn`](Self::take_turn), but for a turn that no strategy has taken, so that the
    /// share need not be kept.
    fn take_spare_turn(&mut self, _context: &mut Context, _turn: Turn) -> bool {
        false
    }

    /// Forgets all that refers to the instructions of the program for mutants, which has been
    /// compiled anew.
    fn forget_instructions(&mut self) {}

    /// Adds what only this strategy knows to the `report` of the campaign.
    fn report(&self, _report: &mut Report) {}
}

/// Strategies in the order of their priority.
pub(crate) struct Scheduler<Turn = ()> {
    strategies: Vec<Box<dyn Strategy<Turn>>>,
    follow_ups: Vec<Box<dyn Strategy<Turn>>>,
}

impl<Turn: Copy> Scheduler<Turn> {
    pub(crate) fn new() -> Self {
        Self { strategies: Vec::new(), follow_ups: Vec::new() }
    }

    /// Adds a strategy that gets the turns which all earlier ones leave.
    pub(crate) fn add(&mut self, strategy: impl Strategy<Turn> + 'static) {
        self.strategies.push(Box::new(strategy));
    }

    /// Adds a strategy that is asked after every turn, and does not keep the campaign alive.
    pub(crate) fn add_follow_up(&mut self, strategy: impl Strategy<Turn> + 'static) {
        self.follow_ups.push(Box::new(strategy));
    }

    /// Offers a turn to one strategy after the other. Returns whether one has taken it.
    pub(crate) fn take_turn(&mut self, context: &mut Context, turn: Turn) -> bool {
        let is_taken = self.strategies.iter_mut().any(|it| it.take_turn(context, turn))
            || self.strategies.iter_mut().any(|it| it.take_spare_turn(context, turn));
        self.follow_up(context, turn);
        is_taken
    }

    /// Lets each follow-up deal with the runs so far.
    pub(crate) fn follow_up(&mut self, context: &mut Context, turn: Turn) {
        for strategy in &mut self.follow_ups {
            strategy.take_turn(context, turn);
        }
    }

    /// Calls [`Strategy::forget_instructions`] of each strategy.
    pub(crate) fn forget_instructions(&mut self) {
        for strategy in self.strategies.iter_mut().chain(&mut self.follow_ups) {
            strategy.forget_instructions();
        }
    }

    /// Calls [`Strategy::report`] of each strategy.
    pub(crate) fn report(&self, report: &mut Report) {
        for strategy in self.strategies.iter().chain(&self.follow_ups) {
            strategy.report(report);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::rc::Rc;

    use concrete_libc::Process;
    use cpa_core::Cx;
    use steps::Steps;
    use test_case::TestCase;

    use super::*;
    use crate::Plan;
    use crate::context::{Listener, Origin};
    use crate::executor::FIRST_WORK;
    use crate::share::Share;

    /// The names of the strategies that have worked, in their order.
    type Log = RefCell<String>;

    /// Has some jobs of one step each.
    struct Jobs {
        name: char,
        left: usize,
        share: Share,
        takes_spare_turns: bool,
    }

    fn jobs(name: char, left: usize, one_in: u32) -> Jobs {
        Jobs { name, left, share: Share::one_in(one_in), takes_spare_turns: false }
    }

    impl Jobs {
        fn work(&mut self, context: &mut Context, log: &Log) -> bool {
            let Some(left) = self.left.checked_sub(1) else { return false };
            self.left = left;
            self.share.charge(Steps::new(1));
            context.steps += Steps::new(1);
            log.borrow_mut().push(self.name);
            true
        }
    }

    impl Strategy<&Log> for Jobs {
        fn take_turn(&mut self, context: &mut Context, log: &Log) -> bool {
            !self.share.is_exceeded(context.steps) && self.work(context, log)
        }

        fn take_spare_turn(&mut self, context: &mut Context, log: &Log) -> bool {
            self.takes_spare_turns && self.work(context, log)
        }

        fn forget_instructions(&mut self) {
            self.left = 0;
        }

        fn report(&self, report: &mut Report) {
            report.untried += self.left;
        }
    }

    fn context() -> Context {
        let text = "int main(void) { return 0; }";
        let executable = cfa_c::load_executable(text, concrete_libc::provides).unwrap();
        let plan = Plan::new(executable.into(), Default::default());
        Context::new(&Cx::unlimited(), &plan, 0).unwrap()
    }

    fn scheduler<'l>(
        strategies: impl IntoIterator<Item = Jobs>,
        follow_ups: impl IntoIterator<Item = Jobs>,
    ) -> Scheduler<&'l Log> {
        let mut scheduler = Scheduler::new();
        strategies.into_iter().for_each(|it| scheduler.add(it));
        follow_ups.into_iter().for_each(|it| scheduler.add_follow_up(it));
        scheduler
    }

    /// Who works in which order, until a turn is not taken.
    fn order(
        strategies: impl IntoIterator<Item = Jobs>,
        follow_ups: impl IntoIterator<Item = Jobs>,
    ) -> String {
        let (log, mut context) = (Log::default(), context());
        let mut scheduler = scheduler(strategies, follow_ups);
        while scheduler.take_turn(&mut context, &log) {}
        log.take()
    }

    #[test]
    fn a_turn_goes_to_the_first_strategy_that_has_work() {
        assert_eq!(order([jobs('a', 2, 1), jobs('b', 0, 1), jobs('c', 1, 1)], []), "aac");
        assert_eq!(order([], []), "");
    }

    #[test]
    fn a_strategy_leaves_the_steps_beyond_its_share_to_later_ones() {
        assert_eq!(order([jobs('a', 9, 3), jobs('b', 5, 1)], []), "abbabbab");
    }

    #[test]
    fn a_turn_is_spare_only_if_no_strategy_takes_it() {
        let eager = Jobs { takes_spare_turns: true, ..jobs('a', 4, 3) };
        assert_eq!(order([eager, jobs('b', 3, 1)], []), "abbabaa");
    }

    #[test]
    fn all_follow_ups_come_after_each_turn_and_take_none() {
        assert_eq!(order([jobs('a', 2, 1)], [jobs('x', 9, 1), jobs('y', 9, 1)]), "axyaxyxy");
    }

    #[test]
    fn each_strategy_reports_and_hears_of_new_instructions() {
        let mut scheduler = scheduler([jobs('a', 1, 1), jobs('b', 2, 1)], [jobs('x', 4, 1)]);
        let untried = |scheduler: &Scheduler<&Log>| {
            let mut report = Report::default();
            scheduler.report(&mut report);
            report.untried
        };
        assert_eq!(untried(&scheduler), 7);
        scheduler.forget_instructions();
        assert_eq!(untried(&scheduler), 0);
    }

    #[test]
    fn a_listener_hears_of_a_run_during_the_turn() {
        struct RunSample;
        impl Strategy for RunSample {
            fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
                context.examine(Rc::default(), FIRST_WORK, Origin::Sample(0));
                true
            }
        }
        struct Events(Vec<&'static str>);
        impl Listener for Events {
            fn on_sample(&mut self, _: &Rc<TestCase>, _: &Process) {
                self.0.push("sample");
            }
            fn on_seed(&mut self, _: &Rc<TestCase>, _: &Process) {
                self.0.push("seed");
            }
        }
        let (mut context, mut scheduler) = (context(), Scheduler::new());
        let events = context.subscribe(Events(Vec::new()));
        scheduler.add(RunSample);
        assert!(scheduler.take_turn(&mut context, ()));
        assert_eq!(events.borrow().0, ["sample", "seed"]);
    }
}
