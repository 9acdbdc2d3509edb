// SPDX-License-Identifier: Apache-2.0
//! The strategies of a campaign, one in each file, and their priorities.

mod aimed;
mod approach;
mod bounds;
mod concolic;
mod contents;
mod earlier_corpus;
mod failing_calls;
mod generated_runs;
mod messages;
mod nesting;
mod preemptions;
mod recorded;
mod schedules;
mod seeds;
mod sequences;
mod setting;
mod split_samples;
mod states;
mod systematic;
mod targeted;
mod unit_tests;
mod values;
mod warnings;
mod weighing;

pub(crate) use self::seeds::SeedTurn;
use crate::Plan;
use crate::context::Context;
use crate::scheduler::Scheduler;

/// The strategies for the turns of a worker. Only the first worker runs the test cases of the `plan`.
pub(crate) fn for_campaign(context: &mut Context, plan: &Plan, is_first_worker: bool) -> Scheduler {
    let mut scheduler = Scheduler::new();
    if context.executor.is_modelled {
        scheduler.add(preemptions::Preemptions::new(context));
    }
    if context.has_choices() {
        scheduler.add(generated_runs::GeneratedRuns::new(plan));
        scheduler.add(approach::Approaches::new());
    }
    scheduler.add(split_samples::SplitSamples::new(context));
    if is_first_worker {
        scheduler.add(earlier_corpus::EarlierCorpus::new(plan));
        scheduler.add(recorded::Recorded::new(plan));
        if plan.is_unit_test() {
            scheduler.add(unit_tests::UnitTests::new(plan));
        }
    }
    if plan.change.is_some() {
        scheduler.add(bounds::Bounds::new());
    }
    if is_first_worker && let Some(states) = states::States::new(context, plan) {
        scheduler.add(states);
    }
    scheduler.add(systematic::Systematic::new());
    scheduler.add(failing_calls::FailingCalls::new(plan));
    if let Some(nesting) = nesting::Nesting::new(context) {
        scheduler.add(nesting);
    }
    if plan.has_lasting_state {
        scheduler.add(sequences::Sequences::new());
    }
    scheduler.add(messages::Messages::new());
    scheduler.add(schedules::Schedules::new(context));
    scheduler.add(weighing::Weighing::default());
    scheduler.add(concolic::Concolic::new(plan));
    scheduler.add(aimed::Aimed::new());
    // This one has no share: it takes all turns that are left, as long as seeds have mutants.
    scheduler.add(seeds::Seeds::new(for_seed(context)));
    scheduler.add_follow_up(warnings::Warnings::new());
    scheduler
}

/// The strategies for the search from one [state](states).
fn for_inner_call(context: &Context, plan: &Plan) -> Scheduler {
    let mut scheduler = Scheduler::new();
    scheduler.add(bounds::Bounds::new());
    scheduler.add(systematic::Systematic::new());
    scheduler.add(weighing::Weighing::default());
    scheduler.add(concolic::Concolic::new(plan));
    scheduler.add(seeds::Seeds::new(for_seed(context)));
    scheduler
}

/// The strategies for the turn of a seed: targeted changes first, then random ones.
fn for_seed(context: &Context) -> Scheduler<SeedTurn> {
    let (mut scheduler, setting) = (Scheduler::new(), setting::Setting::new());
    scheduler.add(targeted::Targeted::new(setting.share()));
    if context.has_choices() {
        scheduler.add(values::Values);
    }
    if context.executor.takes_input {
        scheduler.add(setting);
        scheduler.add(contents::Contents);
    }
    scheduler
}
