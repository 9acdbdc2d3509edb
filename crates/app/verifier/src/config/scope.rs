// SPDX-License-Identifier: Apache-2.0
//! The configurations in which an option has an effect.
//!
//! The stages of a portfolio have their own options, in the schedule. So only the options of the run as
//! a whole apply to a portfolio.

use std::fmt;

use cpa_octagon::MergeKind;

use super::{Config, InitialPrecision, Technique};

/// The part of the verifier that reads an option.
#[derive(Clone, Copy, Debug)]
pub(super) enum Scope {
    Run,
    Schedule,
    Slicing,
    QueryLog,
    Randomness,
    Analysis,
    LoopAbstraction,
    AbstractInterpretation,
    MemoryPasses,
    Smt,
    Unrolling,
    KInduction,
    Exploration,
    /// An exploration of the program, which a refiner accompanies.
    Refinement,
    /// An analysis with refinement, or k-induction.
    Proof,
    Bam,
    PathCheck,
    /// The named domain of an exploration.
    Domain(&'static str),
    PredicateBlocks,
    PredicatesWithoutBam,
    Numerical,
    OctagonRefinement,
    /// An exploration whose precision the value refiner extends.
    ValueRefinement,
}

impl Scope {
    /// Whether a run with this configuration has the part.
    pub(super) fn is_used_by(self, config: &Config) -> bool {
        let uses = |scope: Self| scope.is_used_by(config);
        let runs = |technique| !config.is_portfolio() && config.algorithm == technique;
        let interprets =
            |name| runs(Technique::AbstractInterpretation) && config.absint_domain.name == name;
        match self {
            Self::Run => true,
            Self::Schedule => config.restart.is_none(),
            Self::Slicing => !config.needs_loop_sites(),
            Self::Randomness => config.is_portfolio() || runs(Technique::Execution),
            Self::QueryLog => config.is_portfolio() || config.loop_abstraction || uses(Self::Smt),
            Self::Analysis => !config.is_portfolio(),
            Self::LoopAbstraction => !config.is_portfolio() && config.loop_abstraction,
            Self::AbstractInterpretation => runs(Technique::AbstractInterpretation),
            Self::MemoryPasses => interprets("memory"),
            Self::Smt => uses(Self::Refinement) || uses(Self::Unrolling),
            Self::Unrolling => runs(Technique::Bmc) || runs(Technique::KInduction),
            Self::KInduction => runs(Technique::KInduction),
            Self::Exploration => runs(Technique::Cpa) || runs(Technique::Cegar) || uses(Self::Bam),
            Self::Refinement => uses(Self::Exploration) && !config.explores_module(),
            Self::Proof => uses(Self::Refinement) || uses(Self::KInduction),
            Self::Bam => runs(Technique::Bam),
            Self::PathCheck => uses(Self::Refinement) && !uses(Self::Domain("predicate")),
            Self::Domain(name) => {
                uses(Self::Exploration) && config.domains.iter().any(|domain| domain.name == name)
            }
            Self::PredicateBlocks => uses(Self::Domain("predicate")) && !config.summarize,
            Self::PredicatesWithoutBam => uses(Self::Domain("predicate")) && !uses(Self::Bam),
            Self::Numerical => uses(Self::Domain("octagon")) || interprets("octagon"),
            Self::OctagonRefinement => {
                uses(Self::Domain("octagon")) && config.octagon_precision == InitialPrecision::Empty
            }
            Self::ValueRefinement => uses(Self::Domain("value")) || uses(Self::OctagonRefinement),
        }
    }
}

impl Config {
    /// Whether `cpa.composite.aggregateBasicBlocks` is set, and applies to the domains. A state that
    /// is left out of the graph cannot be merged.
    pub(crate) fn may_aggregate(&self) -> bool {
        let keeps_states_apart = self.uses_only("value")
            || self.uses_only("octagon") && self.octagon_merge == MergeKind::Separate;
        self.aggregates && keeps_states_apart && !self.loop_abstraction
    }

    /// Whether `analysis.ignoreMemoryWithBam` is set, and applies to the domains.
    pub(crate) fn may_ignore_memory_with_bam(&self) -> bool {
        self.ignores_memory_with_bam
            && (self.uses_only("value") || self.uses_only("predicate") || self.has_values_first())
    }

    /// Whether `analysis.ignoreMemoryFirst` is set, and applies to the technique.
    pub(crate) fn may_ignore_memory_first(&self) -> bool {
        self.ignores_memory_first && Scope::Proof.is_used_by(self) && !self.loop_abstraction
    }
}

/// A noun phrase, with an example of a preset where that helps.
impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, preset) = match *self {
            Self::Run => return f.write_str("every run"),
            Self::Schedule => return f.write_str("a run without restartAlgorithm.configFiles"),
            Self::Slicing => return f.write_str("a run without loop abstraction"),
            Self::Domain(name) => {
                return write!(f, "the {name} analysis, such as --preset {name}");
            }
            Self::Randomness => ("a portfolio or the fuzzer", "execution"),
            Self::QueryLog => ("a portfolio or an analysis with path formulas", "predicate"),
            Self::Analysis => ("a single analysis", "predicate"),
            Self::LoopAbstraction => ("loop abstraction", "bmc-la"),
            Self::AbstractInterpretation => ("abstract interpretation", "absint"),
            Self::MemoryPasses => ("abstract interpretation with the memory domain", "absint"),
            Self::Smt => ("an analysis with path formulas", "predicate"),
            Self::Unrolling => ("BMC on SMT or k-induction", "bmc"),
            Self::KInduction => ("k-induction", "kinduction"),
            Self::Exploration => ("the techniques CPA, CEGAR and BAM", "value"),
            Self::Refinement => ("CPA, CEGAR or BAM without the memory domain", "value-bam"),
            Self::Proof => ("CPA, CEGAR or BAM without the memory domain, or k-induction", "value"),
            Self::Bam => ("block-abstraction memoization", "value-bam"),
            Self::PathCheck => ("CPA, CEGAR or BAM without predicates", "octagon"),
            Self::PredicateBlocks => ("the predicate analysis without cfa.summarize", "predicate"),
            Self::PredicatesWithoutBam => ("the predicate analysis without BAM", "predicate"),
            Self::Numerical => ("a numerical domain", "octagon"),
            Self::OctagonRefinement => ("the refinement of octagons", "octagon-refiner"),
            Self::ValueRefinement => ("the value analysis or the refinement of octagons", "value"),
        };
        write!(f, "{what}, such as --preset {preset}")
    }
}
