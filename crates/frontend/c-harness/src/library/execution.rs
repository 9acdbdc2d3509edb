// SPDX-License-Identifier: Apache-2.0
//! The interface to a machine that runs a driver on given choices, and tells what the library does.

use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::{Fault, Span};

use super::interface::Interface;
pub use crate::listing::LineId;
use crate::listing::{LineKind, Listing};

/// The line marker that precedes generated code in the text of its unit.
pub const MARKER: &str = "\n# 1 \"<harness>\"\n";

/// The code of a driver, which follows the text of a unit and the [`MARKER`].
pub struct Appendix {
    /// The index of the unit.
    pub unit: usize,
    /// Declarations and definitions, without directives or macros.
    pub text: String,
    pub(super) listing: Listing,
    /// The offset of each line in the extended text, and of the end.
    offsets: Vec<usize>,
}

impl Appendix {
    pub(super) fn new(interface: &Interface<'_>, listing: Listing) -> Self {
        let (unit, text) = (interface.host, listing.text());
        let start = interface.units[unit].model.text().len() + MARKER.len();
        let ends = text.match_indices('\n').map(|(at, _)| start + at + 1);
        Self { unit, offsets: std::iter::once(start).chain(ends).collect(), text, listing }
    }

    /// The line of the driver in which `span` starts; `None` outside the driver.
    pub fn line_at(&self, span: Span) -> Option<LineId> {
        let line = self.offsets.partition_point(|&it| it <= span.start as usize).checked_sub(1)?;
        (span.file as usize == self.unit && line < self.listing.0.len()).then_some(LineId(line))
    }

    /// Whether the static object with this `name` holds the *items*: what the driver passes for the pointers that the
    /// library seems only to store, compare or pass on. The driver defines no other object at file scope.
    pub fn defines_items(&self, name: &str) -> bool {
        self.listing
            .0
            .iter()
            .any(|line| matches!(&line.kind, LineKind::Definition(own) if own == name))
    }

    /// Whether a line makes one of the calls of the protocol.
    pub fn is_call(&self, line: LineId) -> bool {
        self.listing[line].kind == LineKind::Call
    }
}

/// Makes drivers executable.
pub trait Compiler {
    /// A runner of the library with this driver; `None` if they cannot be run.
    fn compile(&self, driver: &Arc<Appendix>) -> Option<Box<dyn Runner>>;

    /// Runs the tests and examples of the library. Returns the calls that each makes of some `functions`.
    fn run_examples(&self, functions: &[&str]) -> Vec<Vec<ExampleCall>>;
}

/// A call of the library by one of its tests or examples.
#[derive(Clone)]
pub struct ExampleCall {
    /// The name of the function.
    pub function: String,
    /// The arguments at the start of the call.
    pub arguments: Vec<ExampleArgument>,
}

/// A number or a pointer that a test passes.
#[derive(Clone)]
pub struct ExampleArgument {
    /// The bits of the value.
    pub bits: i64,
    /// The number of bytes from the pointer to the end of its object; 0 if there is no object.
    pub room: u64,
    /// The first of these bytes.
    pub contents: Vec<u8>,
}

/// Runs one driver, each time from the start.
pub trait Runner {
    /// Runs the driver for at most `max_work` instructions. The limit is tested at least at each call
    /// and return.
    fn run(&mut self, choices: &Choices, max_work: u64) -> Trace;
}

/// All that determines a run.
#[derive(Clone, Default)]
pub struct Choices {
    /// The values that each line chooses, for a floating-point number as bits. They start again when
    /// they are used up. Any other line chooses 0.
    pub values: BTreeMap<LineId, Vec<i128>>,
    /// The allocation that fails.
    pub failing: Option<Allocation>,
}

/// A call of an allocator of the C library.
#[derive(Clone, PartialEq, Eq)]
pub struct Allocation {
    /// The name of the allocator.
    pub function: Arc<str>,
    /// The number of the call among those of that function, from 1.
    pub occurrence: u32,
}

/// What has happened in a run. Calls and blocks are identified by their positions.
#[derive(Default)]
pub struct Trace {
    /// The calls of the protocol.
    pub calls: Vec<ObservedCall>,
    /// The blocks of the heap.
    pub blocks: Vec<Block>,
    /// How many of its [values](Choices::values) each line has taken.
    pub values_taken: BTreeMap<LineId, usize>,
    /// The failed checks, in their order.
    pub failures: Vec<FailedCheck>,
    /// The first allocation at each place that allocates.
    pub allocations: Vec<Allocation>,
    /// The number of instructions.
    pub work: u64,
}

/// A call of the library by the driver.
#[derive(Clone, Copy)]
pub struct ObservedCall {
    /// The line of the call.
    pub line: LineId,
    /// The bits of the result; `None` if the call has not returned.
    pub result: Option<i64>,
    /// The block at whose start the result points.
    pub result_block: Option<usize>,
    /// The number of instructions and of accessed bytes, as a measure of how much the call has done.
    pub effort: u64,
}

/// A block of the heap, and what the library has done with it.
pub struct Block {
    /// The line of the driver that has allocated it, unless the library has.
    pub line: Option<LineId>,
    /// The size in bytes.
    pub size: u64,
    /// The first call that has started after the allocation.
    pub next_call: usize,
    /// The offset after the last byte that the library has accessed, or has tried to.
    pub extent: u64,
    /// The last call that has accessed it.
    pub last_use: Option<usize>,
    /// The call that has freed it.
    pub freed_in: Option<usize>,
}

/// A check that a run has failed.
#[derive(Clone, Copy)]
pub struct FailedCheck {
    /// The operation.
    pub span: Span,
    /// What the check forbids; `None` for an assertion.
    pub fault: Option<Fault>,
    /// Whether the run has ended there.
    pub is_fatal: bool,
    /// The line of the driver that has allocated the block which the fault concerns.
    pub allocated_at: Option<LineId>,
    /// Whether the fault concerns an [item](Appendix::defines_items).
    pub concerns_item: bool,
}

impl FailedCheck {
    /// Whether the operation overlaps a `span`. The check of an argument has only a part of the call.
    pub fn is_at(&self, span: Span) -> bool {
        self.span.file == span.file && self.span.start < span.end && span.start < self.span.end
    }
}

impl Trace {
    /// The failed check that has ended the run.
    pub(super) fn crash(&self) -> Option<FailedCheck> {
        self.failures.last().copied().filter(|failure| failure.is_fatal)
    }
}
