// SPDX-License-Identifier: Apache-2.0
//! The settings of a pass, and the ladder of passes that the abstract interpreter climbs.

use cpa_core::domain::Detail;
use steps::Cost;

/// Which code a pass analyses with its precision.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Extent {
    /// Each function alone, for the arguments of all its calls and for any memory. Such a pass takes
    /// about linear time, and keeps its results for each function that it completes.
    Modular,
    /// The whole program. Such a pass proves nothing unless it ends. After a costly fixpoint, it raises
    /// the precision only in the functions on which an open check depends.
    Whole,
    /// The units with open checks, in groups that each continue a copy of the last fixpoint. That
    /// suits large programs. Without such a fixpoint, this means [`OpenAfresh`](Self::OpenAfresh).
    OpenResumed,
    /// The functions with open checks, and the callers into which they are inlined, in a new
    /// fixpoint with [`PRECISE`] elsewhere. Only so can the invariant of a field get smaller. In a large
    /// program with many open checks, this means [`OpenResumed`](Self::OpenResumed).
    OpenAfresh,
}

/// How nested loops get their invariants.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Nesting {
    /// A whole loop nest is solved in one fixpoint computation.
    Flat,
    /// A loop nest is solved in one fixpoint computation, except that small innermost loops, such
    /// as the scans of strings, are analysed anew in each iteration of the outer loop.
    Shallow,
    /// An inner loop is analysed anew in each iteration of the outer one.
    Nested,
}

/// The settings of one pass of abstract interpretation, which trade its cost against its precision.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Precision {
    /// The name of the pass in statistics.
    pub name: &'static str,
    /// Which code is analysed with these settings.
    pub extent: Extent,
    /// A function is inlined if it takes at most this many steps by a static estimate.
    pub inlined: u64,
    /// The most calls of the user's functions that are inlined within each other. With 0, not even
    /// a library model is inlined.
    pub inlining_depth: usize,
    /// If a location has at most this many states, the states are all kept apart instead of joined.
    pub paths: usize,
    /// The most states at a location that differ in flags, results of calls or null pointers.
    pub partitions: usize,
    /// How much the domain distinguishes.
    pub detail: Detail,
    /// The iterations of each loop that are analysed one by one.
    pub peeled: u32,
    /// The maximum number of iterations that are analysed one by one, for a loop that does not exit
    /// in these iterations or that runs over the digits of a number.
    pub unrolled: u32,
    /// The steps after which a loop is not unrolled further.
    pub unrolling_steps: u64,
    /// Whether the loops that promise to be short are unrolled completely, if they do end soon.
    pub unrolls_short_loops: bool,
    /// How nested loops are treated.
    pub nesting: Nesting,
    /// The steps after which a pass over the whole program gives up.
    pub max_steps: u64,
    /// A further limit on the steps of a pass, for each operation of the module.
    pub max_steps_per_operation: u64,
    /// The number of times that a candidate invariant grows by a plain join before widening starts.
    pub delay: u32,
    /// If the fixpoint of a loop takes more steps than this, the next analysis of the enclosing
    /// unit starts from the invariants already found. Reusing invariants is faster, but may lose
    /// precision.
    pub reused_loop: u64,
    /// A unit whose analysis takes at least this many steps is afterwards analysed only in the segments
    /// for which something has changed.
    pub resumed_unit: u64,
    /// About the number of edges in a segment.
    pub segment: usize,
    /// Whether the unit of a library model, which serves one call, may have several turns in a round.
    pub repeats_models: bool,
    /// The steps that are charged for a transfer, and for comparing or copying a state.
    pub transfer_steps: u64,
}

impl Precision {
    pub(crate) fn transfer_cost(&self) -> Cost {
        Cost::new(self.transfer_steps)
    }
}

/// The pass of the *floor*, a domain with small states that precedes all other passes. It inlines no call.
pub const FLOOR: Precision = Precision {
    name: "points-to",
    inlining_depth: 0,
    partitions: 1,
    max_steps: u64::MAX,
    // It needs about 5.
    max_steps_per_operation: 500,
    delay: 1,
    reused_loop: 0,
    resumed_unit: 200,
    repeats_models: true,
    transfer_steps: 400,
    ..PRECISE
};

/// The first pass, which has results even for a program that is too large for all others.
pub const MODULAR: Precision = Precision {
    name: "modular",
    extent: Extent::Modular,
    inlined: 100,
    nesting: Nesting::Flat,
    max_steps: u64::MAX,
    reused_loop: u64::MAX,
    ..PRECISE
};

/// A cheaper variant of [`PRECISE`] that takes about half the time and leaves a few percent more
/// alarms. Most programs need less than a quarter of its steps. More are a sign that a pointer has
/// become unknown, which makes all states large, and which more precision may prevent.
pub const COARSE: Precision = Precision {
    name: "coarse",
    detail: Detail::Coarse,
    inlined: 20,
    max_steps_per_operation: 225,
    reused_loop: 50,
    ..PRECISE
};

/// The pass over the whole program with all kinds of facts.
pub const PRECISE: Precision = Precision {
    name: "precise",
    extent: Extent::Whole,
    inlined: 60,
    inlining_depth: 8,
    paths: 1,
    partitions: 2,
    detail: Detail::Full,
    peeled: 0,
    unrolled: 0,
    unrolling_steps: 0,
    unrolls_short_loops: false,
    nesting: Nesting::Shallow,
    max_steps: 20_000_000,
    max_steps_per_operation: u64::MAX,
    delay: 0,
    reused_loop: 3000,
    resumed_unit: 1500,
    segment: 40,
    repeats_models: false,
    transfer_steps: 2300,
};

/// More paths in the units in which the pass before has left a check open.
pub const OPEN_FUNCTIONS: Precision = Precision {
    name: "open functions",
    extent: Extent::OpenResumed,
    paths: 2,
    partitions: 8,
    ..PRECISE
};

/// Unrolled loops, with the cheap joins of the precise pass.
pub const SHORT_LOOPS: Precision = Precision {
    name: "short loops",
    extent: Extent::OpenAfresh,
    inlined: 200,
    paths: 5,
    unrolls_short_loops: true,
    ..PRECISE
};

/// More inlining, and an invariant for each state of a state machine.
pub const MODES: Precision = Precision {
    name: "modes",
    extent: Extent::OpenAfresh,
    inlined: 10_000,
    partitions: 8,
    detail: Detail::Modes,
    ..PRECISE
};

/// All calls inlined, and an invariant for each shape of the heap.
const SHAPES: Precision = Precision {
    name: "shapes",
    inlined: u64::MAX,
    inlining_depth: usize::MAX,
    paths: 8,
    partitions: 32,
    detail: Detail::Shapes,
    nesting: Nesting::Nested,
    delay: 1,

    ..MODES
};

/// Unrolled loops, and paths that are not joined.
const PATHS: Precision = Precision {
    name: "paths",
    inlined: 100_000,
    inlining_depth: 16,
    paths: 2,
    partitions: 16,
    detail: Detail::Conditions,
    peeled: 1,
    unrolled: 300,
    unrolling_steps: 200_000,
    nesting: Nesting::Nested,
    delay: 1,
    reused_loop: u64::MAX,
    ..MODES
};

/// Precisions of increasing cost. A later one does not always prove what an earlier one does.
pub const PRECISIONS: [Precision; 8] =
    [MODULAR, COARSE, PRECISE, OPEN_FUNCTIONS, SHAPES, SHORT_LOOPS, MODES, PATHS];

/// A precision for small programs, which inlines each function that is not recursive.
pub const INLINING: Precision = Precision {
    name: "inlining",
    inlined: u64::MAX,
    inlining_depth: usize::MAX,
    partitions: 4,
    nesting: Nesting::Flat,
    delay: 1,
    reused_loop: u64::MAX,
    ..PRECISE
};
