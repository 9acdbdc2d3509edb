// SPDX-License-Identifier: Apache-2.0
//! The types of option values, and their textual form.

use std::time::Duration;

use bytesize::ByteSize;
use steps::Steps;

use crate::Error;

/// A type whose values can be written in options.
pub(crate) trait OptionValue: Sized {
    /// The text of `None` for options of this type.
    const NONE: &str = "none";
    fn parse(text: &str) -> Option<Self>;
    /// The inverse of [`OptionValue::parse`].
    fn show(&self) -> String;
    /// Describes the valid values.
    fn expected() -> String;
}

/// Parses the value of the option `key`.
pub(crate) fn parse<T: OptionValue>(key: &str, value: &str) -> Result<T, Error> {
    T::parse(value).ok_or_else(|| Error::InvalidValue {
        key: key.into(),
        value: value.into(),
        expected: T::expected(),
    })
}

/// Implements [`OptionValue`] from a description, a parser and a printer.
macro_rules! value {
    ($ty:ty, $expected:expr) => {
        value!($ty, $expected, |text: &str| text.parse().ok(), ToString::to_string);
    };
    ($ty:ty, $expected:expr, $parse:expr, $show:expr $(, none = $none:literal)?) => {
        impl $crate::config::OptionValue for $ty {
            $(const NONE: &str = $none;)?
            fn parse(text: &str) -> Option<Self> {
                $parse(text)
            }
            fn show(&self) -> String {
                $show(self)
            }
            fn expected() -> String {
                $expected.into()
            }
        }
    };
}

/// Gives case-insensitive names to the variants of a new or an existing enum.
macro_rules! choice {
    ($(#[$doc:meta])+ $name:ident { $($(#[$vdoc:meta])+ $variant:ident = $text:literal,)+ }) => {
        $(#[$doc])+
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum $name { $($(#[$vdoc])+ $variant),+ }
        choice!($name: $($variant = $text),+);
    };
    ($ty:ty: $($variant:ident = $text:literal $(| $alias:literal)?),+) => {
        $crate::config::value!(
            $ty,
            [$($text $(, $alias)?),+].join(", "),
            |text: &str| [$(($text, Self::$variant) $(, ($alias, Self::$variant))?),+]
                .into_iter()
                .find_map(|(name, value)| name.eq_ignore_ascii_case(text).then_some(value)),
            |value: &Self| match value { $(Self::$variant => $text.to_owned()),+ }
        );
    };
}
pub(crate) use {choice, value};

/// Parses a duration; a bare number is in seconds. The bound keeps deadlines from overflowing.
fn duration(text: &str) -> Option<Duration> {
    let time = humantime::parse_duration(text).or(humantime::parse_duration(&format!("{text}s")));
    time.ok().filter(|time| time.as_secs() <= 1_000_000_000)
}

/// Parses an amount of work. A time with a unit stands for one step in each nanosecond, since the papers
/// and CPAchecker give such limits as times.
fn amount_of_work(text: &str) -> Option<Steps> {
    let from_time = || u64::try_from(humantime::parse_duration(text).ok()?.as_nanos()).ok();
    // For `humantime`, "5m" would be minutes.
    let is_time = text.ends_with('s') || text.ends_with("min");
    if is_time { from_time().map(Steps::new) } else { text.parse().ok() }
}

value!(
    Steps,
    "a number of steps such as 500M or 20G",
    amount_of_work,
    Steps::to_string,
    none = "0"
);
value!(bool, "true or false");
value!(u32, "a non-negative integer");
value!(String, "a name");
value!(Duration, "a time such as 900s or 15min", duration, |t| format!("{t:?}"), none = "0");
value!(
    ByteSize,
    "a size such as 4GB or 500MB",
    |text: &str| text.parse().ok(),
    |size: &Self| format!("{}B", size.0),
    none = "0"
);
value!(loopabs::Strategy, "h, n, c, o, p, m, i", Self::parse, |s: &Self| s.letter().to_string());

impl<T: OptionValue + PartialEq> OptionValue for Option<T> {
    fn parse(text: &str) -> Option<Self> {
        Some(Some(T::parse(text)?).filter(|value| T::parse(T::NONE).as_ref() != Some(value)))
    }
    fn show(&self) -> String {
        self.as_ref().map_or(T::NONE.into(), T::show)
    }
    fn expected() -> String {
        format!("{}, or {}", T::expected(), T::NONE)
    }
}

impl<T: OptionValue> OptionValue for Vec<T> {
    fn parse(text: &str) -> Option<Self> {
        text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(T::parse).collect()
    }
    fn show(&self) -> String {
        self.iter().map(T::show).collect::<Vec<_>>().join(",")
    }
    fn expected() -> String {
        format!("a comma-separated list of {}", T::expected())
    }
}

choice! {
    /// The verification technique.
    Technique {
        /// Counterexample-guided abstraction refinement.
        Cegar = "CEGAR",
        /// CEGAR with block-abstraction memoization.
        Bam = "BAM",
        /// The CPA algorithm at full precision.
        Cpa = "CPA",
        /// Bounded model checking.
        Bmc = "BMC",
        /// Concrete execution and coverage-guided fuzzing.
        Execution = "EXECUTION",
        /// Explicit-state model checking with large blocks.
        Blocks = "BLOCKS",
        /// Branch and bound over input intervals.
        BranchAndBound = "BRANCH_AND_BOUND",
        /// Abstract interpretation with intervals and affine forms.
        Intervals = "INTERVALS",
        /// Bounded model checking by symbolic execution with state merging.
        BmcSat = "BMC_SAT",
        /// Relational abstract interpretation.
        AbstractInterpretation = "ABSINT",
        /// Symbolic execution with loop summaries.
        Summaries = "SUMMARIES",
        /// The exploration of the schedules of threads.
        Schedules = "SCHEDULES",
        /// k-induction.
        KInduction = "KINDUCTION",
    }
}
choice! {
    /// The merge operator of the predicate analysis.
    PredicateMerge {
        /// Disjoin path formulas within a block.
        Abe = "ABE",
        /// Never merge.
        Sep = "SEP",
    }
}
choice! {
    /// The forced-covering operator.
    ForcedCoverings {
        /// No forced covering.
        None = "NONE",
        /// Strengthen along the path from a common ancestor.
        Impact = "IMPACT",
    }
}
choice! {
    /// Which variables are tracked initially.
    InitialPrecision {
        /// All.
        Full = "STATIC_FULL",
        /// None, until refinement adds them.
        Empty = "REFINEABLE_EMPTY",
    }
}
choice! {
    /// The blocks of BAM.
    BlockHeuristic {
        /// Functions.
        Functions = "FunctionPartitioning",
        /// Loops.
        Loops = "LoopPartitioning",
        /// Both.
        FunctionsAndLoops = "FunctionAndLoopPartitioning",
    }
}
choice! {
    /// The waitlist order.
    Traversal {
        /// Depth first.
        Dfs = "DFS",
        /// Breadth first.
        Bfs = "BFS",
    }
}
choice! {
    /// The BDD library.
    BddChoice {
        /// OxiDD.
        Oxidd = "oxidd",
        /// CUDD, in builds with the feature `cudd`.
        Cudd = "cudd",
    }
}

choice!(algo_bmc::Increase: Never = "STATIC", ByOne = "INCREMENT", Double = "DOUBLE");
choice!(invgen::Strategy:
    Nothing = "DO_NOTHING", DataFlow = "REACHED_SET", Induction = "INDUCTION");
choice!(cpa_octagon::MergeKind: Separate = "SEP", Join = "JOIN", Widening = "WIDENING");
choice!(cpa_octagon::domain::DomainKind: Boxes = "box", Octagon = "octagon",
    Equalities = "linear-equalities", Polyhedra = "polyhedra" | "polyhedra-strict");
choice!(cpa_predicate::Computation:
    Cartesian = "CARTESIAN", Boolean = "BOOLEAN", Combined = "COMBINED");
choice!(cfa_smt::Encoding: Bitvector = "bitvector", Integer = "integer");
choice!(cpa_predicate::Representation: Bdd = "BDD", Smt = "FORMULA");
choice!(cpa_predicate::Sharing:
    Path = "PATH", Location = "LOCATION", Function = "FUNCTION", Global = "GLOBAL");
choice!(cpa_predicate::Strategy: Predicate = "PREDICATE", Impact = "IMPACT", Both = "BOTH");
choice!(smt_itp::EngineKind:
    Constants = "constants", Stepwise = "stepwise", Invariants = "invariants", Ic3 = "ic3", Newton = "newton");
choice!(cpa_value::Restart: Pivot = "PIVOT", Root = "ROOT");
