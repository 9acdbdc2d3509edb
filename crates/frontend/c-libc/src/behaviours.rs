// SPDX-License-Identifier: Apache-2.0
//! The facts about library functions that a module records, so that no analysis needs their names.

use std::sync::Arc;

use c_spec::{Clause, Fact, Implicit, Keeping, Specifications, library};
use cfa::{Behaviour, Behaviours, Construct};

use crate::aliases::target_of;
use crate::streams::{EXPECT_ACCESS, EXPECT_ACCESS_THROUGH, EXPECT_MODE};

/// Each fact with the behaviour that it implies.
const IMPLIED: &[(Fact, Behaviour)] = &[
    (Fact::ReturnsTwice, Behaviour::ReturnsTwice),
    (Fact::LongJump, Behaviour::Jumps),
    (Fact::SwitchesContext, Behaviour::Jumps),
    (Fact::LoopsOnCallback, Behaviour::LoopsOnCallback),
    (Fact::LinksCode, Behaviour::LinksCode),
    (Fact::MapsCode, Behaviour::MapsCode),
    (Fact::SharesMemory, Behaviour::SharesMemory),
    (Fact::OnlyDetaches, Behaviour::OnlyDetaches),
    (Fact::YieldsOwnMemory, Behaviour::YieldsOwnMemory),
    (Fact::YieldsLentMemory, Behaviour::YieldsLentMemory),
    (Fact::ReleasesNoBlock, Behaviour::ReleasesNoBlock),
    (Fact::CallsMeanwhile, Behaviour::CallsMeanwhile),
    (Fact::SendsBytes, Behaviour::SendsBytes),
    (Fact::ClosesAllStreams, Behaviour::ClosesAllStreams),
    (Fact::Allocates, Behaviour::Allocates),
    (Fact::WritesBlock, Behaviour::WritesBlock),
    (Fact::PrintsToBuffer, Behaviour::WritesText),
    (Fact::InstallsHandler, Behaviour::InstallsHandler),
    (Fact::CreatesThread, Behaviour::CreatesThread),
    (Fact::SizesThreadStack, Behaviour::SizesThreadStack),
    (Fact::SetsLimits, Behaviour::SetsLimits),
    (Fact::Gated, Behaviour::Gated),
];

/// What the library function of this name does; nothing for any other name.
pub fn behaviours_of(name: &str) -> Behaviours {
    let name = target_of(name);
    let implied = IMPLIED.iter().filter(|(fact, _)| fact.holds_for(name));
    let thread_unsafe = updates_hidden_state(name).then_some(Behaviour::ThreadUnsafe);
    implied
        .map(|&(_, behaviour)| behaviour)
        .chain(thread_unsafe)
        .chain(behaviour_of_model(cfa::plain_name(name)))
        .collect()
}

/// Whether the entry of the function `name` [keeps addresses](Behaviour::KeepsAddresses).
pub fn keeps_addresses(specifications: &Specifications, name: &str) -> bool {
    let entry = specifications.entry(name).or_else(|| library::entry(target_of(name)));
    entry.is_some_and(|it| {
        it.all_clauses().iter().any(|it| matches!(it, Clause::Keeps(Keeping::Cookie(_))))
    })
}

/// What a model or its helper does, apart from the facts about the real function.
fn behaviour_of_model(name: &str) -> Option<Behaviour> {
    match name {
        crate::getopt::OPTION_INVARIANT => Some(Behaviour::StatesInvariant),
        crate::OBSTACK_OBJECT => Some(Behaviour::DividesBlock),
        "__mapping_shared_with_child" => Some(Behaviour::SharesMemory),
        "syscall" => Some(Behaviour::MakesAnySystemCall),
        "__at_exit" => Some(Behaviour::CallsExitHandlers),
        "__qsort_exchange" | "__qsort_exchange_bytes" => Some(Behaviour::ExchangesElements),
        EXPECT_ACCESS | EXPECT_ACCESS_THROUGH | EXPECT_MODE | "__expect_open" => {
            Some(Behaviour::FiltersCounterexamples)
        }
        _ if name.starts_with("__print_") || Fact::WritesText.holds_for(name) => {
            Some(Behaviour::WritesText)
        }
        _ if name.ends_with("qsort") => Some(Behaviour::Sorts),
        _ => None,
    }
}

/// Whether the entry of a function says that some call writes hidden state without a lock.
fn updates_hidden_state(name: &str) -> bool {
    let mut clauses = library::entry(name).into_iter().flat_map(|entry| entry.all_clauses());
    clauses.any(|clause| matches!(clause, Clause::Implicit(Implicit::UpdatesState(_))))
}

/// The construct for an unsupported call of a library function.
pub fn unmodelled_call(name: Arc<str>) -> Construct {
    let behaviours = behaviours_of(&name);
    Construct::UnmodelledCall(name, behaviours)
}

/// The construct for a call that is unsupported for this `reason`, and after which the library may at any time write
/// to the memory that the arguments reach.
pub(crate) fn call_that_writes_later(name: &str, reason: &str) -> Construct {
    let behaviours = behaviours_of(name).with(Behaviour::WritesLater);
    let call = Construct::UnmodelledCall(name.into(), behaviours);
    Construct::Explained(call.into(), reason.into()).interfering()
}
