// SPDX-License-Identifier: Apache-2.0
//! What a run has asked of its test case. A fuzzer learns from that which changes may matter.

use std::collections::{BTreeMap, BTreeSet};

use cfa::{EdgeId, Span};
use cfa_vm::{Address, InputId};
use test_case::{Act, Arrival, Bytes, EntryKind, FailingCall, Mishap, Part};

/// The maximum length of each list of details in the observations of a run, such as the missing
/// paths.
const MAX_ITEMS: usize = 256;

/// What one run has asked of its environment, such as inputs, missing files and options, and what
/// it has printed. The fuzzer derives new test cases from this.
#[derive(Clone, Default)]
pub struct Observations {
    /// The parts of the test case whose contents or size the run has obtained. An [`InputId`] is an
    /// index into this list.
    pub inputs: Vec<Part>,
    /// The number of those that a [varied](test_case::TestCase::is_varied) run has got before it has replaced an argument.
    pub(crate) fixed_inputs: usize,
    /// The number of the steps of a scenario that were skipped, or whose results are like those in the test.
    pub faithful_steps: usize,
    /// The number of calls of the library before the first that has looked at the contents of a file.
    pub(crate) calls_before_contents: Option<u64>,
    /// How often the run has come to depend on contents, on values or on peers.
    pub(crate) dependences: u64,
    /// Whether the run also records details such as its output, missing paths and accepted options.
    pub(crate) is_detailed: bool,
    /// The nondeterministic values in their order, each with the edge that has chosen it.
    pub choices: Vec<(EdgeId, i128)>,
    /// Standard output.
    pub output: Vec<u8>,
    /// The relative paths at which the process has found nothing, each with the kind of entry that
    /// it expected.
    pub missing_paths: Vec<(Bytes, EntryKind)>,
    /// The relative paths of the directories that the process has listed; the working directory is
    /// the empty path.
    pub listed_directories: Vec<Bytes>,
    /// The unset environment variables that the process has looked up.
    pub missing_variables: Vec<Bytes>,
    /// The options that the program has declared to `getopt` or `getopt_long`.
    pub options: Vec<CommandOption>,
    /// The first call that could have failed, for each calling context.
    pub fallible_calls: Vec<(CallSite, FailingCall)>,
    pub(crate) call_sites: BTreeSet<CallSite>,
    /// The first occasion for a signal from outside, for each call and each handler.
    pub possible_arrivals: BTreeMap<ArrivalSite, Arrival>,
    /// The source span of the call that has been made to fail, or after which a signal has arrived.
    pub failed_call: Option<Span>,
    /// Whether the run has used a stored pointer without the bounds of its member array, and so may have left that unnoticed.
    pub has_lost_bounds: bool,
    /// See [`test_case::TestCase::acts`].
    pub acts: Option<Vec<Act>>,
    /// The greatest number of sockets among which a peer could choose.
    pub sockets: usize,
    /// The number of other programs that have been started.
    pub started_programs: usize,
    /// How many reads of streams have met the end of their file.
    pub(crate) reads_at_end: u32,
    /// The work of the machine when `reads_at_end` reached [`SPINNING_READS`].
    pub(crate) work_before_spinning: Option<u64>,
    pub(crate) terminal: Demand,
    /// Whether the process has looked at its user, or has tried what only root may do.
    pub(crate) asks_for_root: bool,
}

/// A run that does not end, and has met the end of a file so often, is taken to wait for more input in a loop.
pub(crate) const SPINNING_READS: u32 = 8;

/// How much a run without a terminal has wanted one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum Demand {
    #[default]
    None,
    /// It has looked for one.
    Asked,
    /// It has tried to set its modes before it has read any input.
    Required,
}

/// A call with its two innermost callers, so that the users of a wrapper such as `xmalloc` count apart,
/// and what may happen to it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug)]
pub struct CallSite(pub(crate) [Span; 3], pub(crate) Mishap);

/// A call of the library, and the handler of a signal that may arrive as it returns, or the signal
/// that it waits for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ArrivalSite(pub(crate) Span, pub(crate) Address);

/// An option that a program accepts.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct CommandOption {
    /// The spelling of the option with its dashes, such as `-o` or `--output`.
    pub name: Bytes,
    /// Whether a value may follow.
    pub takes_value: bool,
}

impl Observations {
    /// The [inputs](Self::inputs) that may be changed without changing the way to a replaced argument.
    pub fn varied_inputs(&self) -> impl Iterator<Item = &Part> {
        self.inputs.iter().skip(self.fixed_inputs)
    }

    pub(crate) fn has_read_input(&self) -> bool {
        self.inputs.contains(&Part::Input)
    }

    pub(crate) fn note_act(&mut self, act: impl FnOnce() -> Act) {
        if self.is_detailed {
            self.acts.get_or_insert_default().push(act());
        }
    }

    /// Records that the process gets a part, and returns its number.
    pub(crate) fn add_input(&mut self, part: Part) -> InputId {
        self.inputs.push(part);
        InputId::new(self.inputs.len() - 1)
    }

    /// Adds an item to one of the lists, if the record is detailed.
    pub(crate) fn note<T: PartialEq>(
        &mut self,
        list: fn(&mut Self) -> &mut Vec<T>,
        item: impl FnOnce() -> T,
    ) {
        if self.is_detailed && list(self).len() < MAX_ITEMS {
            let item = item();
            if !list(self).contains(&item) {
                list(self).push(item);
            }
        }
    }
}
