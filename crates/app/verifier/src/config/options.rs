// SPDX-License-Identifier: Apache-2.0
//! The table of options: key, scope, typed field, default and documentation.
//!
//! An option that corresponds to one of CPAchecker has the same key.

use std::time::Duration;

use bytesize::ByteSize;
use cpa_memory::Layers;
use steps::Steps;

use super::scope::Scope::{self, *};
use super::values::*;
use crate::Error;
use crate::domains::Domain;

macro_rules! options {
    ($($(#[doc = $doc:literal])+ $key:literal in $scope:expr, $field:ident : $ty:ty = $default:literal;)+) => {
        /// The options of a run. The default is plain predicate abstraction; the portfolio is the
        /// [preset](Config::preset) `default`.
        #[derive(Clone, PartialEq, Debug)]
        pub struct Config { $($(#[doc = $doc])+ pub $field: $ty),+ }

        impl Default for Config {
            fn default() -> Self {
                Self { $($field: OptionValue::parse($default).expect($key)),+ }
            }
        }

        impl Config {
            /// A paragraph for each option: key, default, meaning, valid values and scope.
            pub fn documentation() -> Vec<String> {
                vec![$(format!(
                    "{} = {}\n   {}\n    values: {}\n    applies to: {}\n",
                    $key, $default, concat!($($doc),+), <$ty>::expected(), $scope
                )),+]
            }

            /// Sets one option from text.
            ///
            /// # Errors
            /// If the key is unknown or the value invalid.
            pub fn set(&mut self, key: &str, value: &str) -> Result<(), Error> {
                match key {
                    $($key => self.$field = parse(key, value)?,)+
                    _ => return Err(Error::unknown("option", key, [$($key),+])),
                }
                Ok(())
            }

            /// The configurations in which an option has an effect; `None` if there is no such key.
            pub(super) fn scope(key: &str) -> Option<Scope> {
                match key {
                    $($key => Some($scope),)+
                    _ => None,
                }
            }

            /// All keys with their values, in the form that [`Config::set`] accepts.
            pub fn values(&self) -> Vec<(String, String)> {
                vec![$(($key.into(), self.$field.show())),+]
            }
        }
    };
}

options! {
    /// Limit on the CPU time of the run; 0 means no limit.
    "limits.time.cpu" in Run,
    time_cpu: Option<Duration> = "0";
    /// Limit on the wall time of the run; 0 means no limit.
    "limits.time.wall" in Run,
    time_wall: Option<Duration> = "0";
    /// Limit on the work of the analysis; 0 means no limit. Unlike a time limit, it gives the same results
    /// on every machine, for the same `analysis.cores`.
    "limits.steps" in Run,
    steps: Option<Steps> = "0";
    /// With `--since`, the steps of the search for inputs that fail now and passed before. The search gets four
    /// times as many if a proof is lost, or if an open check of the change is new or no run has reached it.
    "change.steps" in Run,
    change_steps: Steps = "1500M";
    /// Limit on the resident memory of the process; 0 means no limit. Unless it is set,
    /// `cpa-verify` takes 80 % of the memory that the machine and its control group have left.
    "limits.memory" in Run,
    memory: Option<ByteSize> = "0";
    /// The portfolio schedule: `default`, or a `.toml` file in the format of
    /// `crates/app/verifier/schedules/default.toml`. With `none`, the other options describe one analysis.
    "analysis.schedule" in Schedule,
    schedule: Option<String> = "none";
    /// How many stages run in parallel, and how many workers the fuzzer has; 0 means one per core.
    /// k-induction alone uses up to two.
    "analysis.cores" in Run,
    cores: u32 = "0";
    /// Presets to run in sequence until one has a verdict, each with an optional limit of steps, as
    /// in `octagon-widening-cex:100G, octagon-refiner`. Overrides the schedule.
    "restartAlgorithm.configFiles" in Run,
    restart: Option<String> = "none";
    /// The preset that checks counterexamples of non-predicate domains on their path program. A
    /// refuted counterexample leaves the analysis without a proof.
    "counterexample.checker.config" in PathCheck,
    cex_checker: Option<String> = "none";
    /// If states are merged, the steps in which bounded model checking searches the path program of
    /// an abstract error state for an execution. If it finds none, the analysis gets as many steps
    /// to complete its graph and search again.
    "counterexample.searchTime" in PathCheck,
    cex_search_steps: Option<Steps> = "1G";
    /// The entry function, used when the program is loaded.
    "analysis.entryFunction" in Run,
    entry_function: String = "main";
    /// The verification technique.
    "analysis.algorithm" in Analysis,
    algorithm: Technique = "CEGAR";
    /// The abstract domains of CPA, CEGAR and BAM, in addition to locations and call stacks. With
    /// `value, predicate`, predicates join when a path needs them; until then, CEGAR runs breadth first and restarts at the entry.
    "CompositeCPA.cpas" in Exploration,
    domains: Vec<Domain> = "predicate";
    /// The order in which states are explored.
    "analysis.traversal.order" in Exploration,
    traversal: Traversal = "DFS";
    /// Explore in reverse post-order, so that branches merge before their successors are explored.
    /// Deeper call stacks come first.
    "analysis.traversal.useReversePostorder" in Exploration,
    use_rpo: bool = "true";
    /// Large-block encoding by summarising the CFA before the analysis. Requires predicate analysis
    /// with CEGAR and overrides `cpa.predicate.blk.*`.
    "cfa.summarize" in Analysis,
    summarize: bool = "false";
    /// Analyse a backward slice of the program. If a counterexample cannot be reproduced on the
    /// original, the analysis restarts there.
    "cfa.slice" in Slicing,
    slice: bool = "false";
    /// The first precision of abstract interpretation; 0 is that of the modular pass.
    "absint.precision" in AbstractInterpretation,
    absint_precision: u32 = "0";
    /// Whether a points-to analysis precedes the passes.
    "absint.floor" in MemoryPasses,
    absint_floor: bool = "true";
    /// The steps after which that analysis pauses, so that the modular pass has results first; 0 for no pause.
    "absint.floorPause" in MemoryPasses,
    absint_floor_pause: Option<Steps> = "1G";
    /// The layers of the memory domain that are switched off. Proofs stay valid, but there are fewer.
    "absint.withoutLayers" in MemoryPasses,
    absint_without_layers: Vec<Layers> = "";
    /// The passes that are skipped. Proofs stay valid, but there are fewer.
    "absint.withoutPasses" in MemoryPasses,
    absint_without_passes: Vec<algo_absint::Precision> = "";
    /// The domain of the technique ABSINT.
    "absint.domain" in AbstractInterpretation,
    absint_domain: Domain = "memory";
    /// Replace loops by abstractions, and refine those that are too coarse.
    "loopabs.enabled" in Analysis,
    loop_abstraction: bool = "false";
    /// The allowed loop abstractions: h (havoc), n (naive), c (constant extrapolation), o (output
    /// abstraction), p (phase extrapolation); after those m (memory abstraction), and last i
    /// (invariants from k-induction).
    "loopabs.strategies" in LoopAbstraction,
    loop_strategies: Vec<loopabs::Strategy> = "h,n,c,o,p,m,i";
    /// The precision order of loop abstractions; the most abstract are tried first.
    "loopabs.order" in LoopAbstraction,
    loop_order: String = "b<p<i<o<c<n<h";
    /// The steps of which each phase of loop abstraction gets a part before it gives way to the next.
    "loopabs.steps" in LoopAbstraction,
    loop_steps: Steps = "10G";
    /// Analyse the program itself if no abstraction of its loops decides it.
    "loopabs.fallback" in LoopAbstraction,
    loop_fallback: bool = "true";
    /// The seed of the fuzzer, and of the search for schedules of threads.
    "execution.random.seed" in Randomness,
    execution_seed: u32 = "1";
    /// The directory into which `cpa-verify` writes SMT queries, one file per solver.
    "solver.queryFolder" in QueryLog,
    query_folder: Option<String> = "none";
    /// The SMT encoding of machine integers. `integer` falls back to bit-vectors for programs that
    /// it cannot represent exactly.
    "cpa.predicate.encoding" in Smt,
    encoding: cfa_smt::Encoding = "bitvector";
    /// Abstract at loop heads.
    "cpa.predicate.blk.alwaysAtLoops" in PredicateBlocks,
    blk_at_loops: bool = "true";
    /// Abstract after function calls and returns.
    "cpa.predicate.blk.alwaysAtFunctions" in PredicateBlocks,
    blk_at_functions: bool = "false";
    /// Abstract as soon as the longest path of a block has this many edges (1 is single-block
    /// encoding); 0 means never.
    "cpa.predicate.blk.threshold" in PredicateBlocks,
    blk_threshold: u32 = "0";
    /// Abstract at any location once the threshold is reached, not only at loops or functions.
    "cpa.predicate.blk.alwaysAfterThreshold" in PredicateBlocks,
    blk_after_threshold: bool = "true";
    /// Abstract at loop heads if the threshold is reached (with `alwaysAtLoops` off: loops are
    /// unrolled inside a block).
    "cpa.predicate.blk.loops" in PredicateBlocks,
    blk_loops: bool = "false";
    /// Abstract after function calls and returns if the threshold is reached.
    "cpa.predicate.blk.functions" in PredicateBlocks,
    blk_functions: bool = "false";
    /// Whether a block continues through a loop of the C library while constants decide its test.
    "cpa.predicate.blk.throughLibraryLoops" in PredicateBlocks,
    through_library_loops: bool = "false";
    /// How states inside a block are merged. Cartesian abstraction in depth-first order merges none.
    "cpa.predicate.merge" in PredicatesWithoutBam,
    predicate_merge: PredicateMerge = "ABE";
    /// Check the satisfiability of a path at branches, when this many edges were added since the
    /// last check; 0 means never.
    "cpa.predicate.satCheck" in PredicatesWithoutBam,
    sat_check: u32 = "0";
    /// How the abstraction of a block is computed.
    "cpa.predicate.abstraction.computation" in Domain("predicate"),
    computation: cpa_predicate::Computation = "COMBINED";
    /// The representation of abstraction formulas. Entailment between formulas needs the solver.
    "cpa.predicate.abstraction.type" in Domain("predicate"),
    formula_type: cpa_predicate::Representation = "BDD";
    /// Cache abstractions and their models across equal blocks.
    "cpa.predicate.abs.useCache" in Domain("predicate"),
    abstraction_cache: bool = "true";
    /// The library for binary decision diagrams.
    "cpa.predicate.bdd" in Domain("predicate"),
    bdd: BddChoice = "oxidd";
    /// Whether interpolants yield predicates, strengthen the states of the path (IMPACT), or both.
    "cpa.predicate.refinement.strategy" in Domain("predicate"),
    strategy: cpa_predicate::Strategy = "PREDICATE";
    /// Try abstract counterexamples with more iterations of their loops before refining them. The
    /// search gets a share of the steps.
    "cpa.predicate.refinement.unwindLoops" in Domain("predicate"),
    unwind_loops: bool = "false";
    /// The interpolation engines, in the order in which they are asked until one has interpolants that
    /// do not diverge. `stepwise` precedes `invariants` and `ic3` only if the blocks of a path end at calls, or if the path has no loop and its blocks do not all end at loop heads.
    "cpa.predicate.refinement.engines" in Domain("predicate"),
    interpolation: Vec<smt_itp::EngineKind> = "constants,stepwise,invariants,ic3,newton";
    /// The scope of a discovered predicate. The strategy BOTH shares at least by location.
    "cpa.predicate.precision.sharing" in Domain("predicate"),
    predicate_sharing: cpa_predicate::Sharing = "PATH";
    /// The forced-covering operator, applied before a state is expanded.
    "cpa.predicate.forcedCovering" in Domain("predicate"),
    forced_covering: ForcedCoverings = "NONE";
    /// Which parts of the program are BAM blocks. Recursive functions always are.
    "cpa.bam.blockHeuristic" in Bam,
    bam_blocks: BlockHeuristic = "FunctionAndLoopPartitioning";
    /// The minimum number of locations of a BAM block.
    "cpa.bam.minBlockSize" in Bam,
    bam_min_size: u32 = "10";
    /// Use copy-on-write refinement instead of in-place refinement.
    "cpa.bam.useCopyOnWriteRefinement" in Bam,
    bam_copy: bool = "true";
    /// The numerical domain of the octagon analysis. Over the integers, `polyhedra-strict` equals
    /// `polyhedra`.
    "cpa.numeric.domain" in Numerical,
    numeric_domain: cpa_octagon::domain::DomainKind = "octagon";
    /// How states of the octagon analysis are merged.
    "cpa.octagon.mergeop.type" in Domain("octagon"),
    octagon_merge: cpa_octagon::MergeKind = "SEP";
    /// Whether octagons are merged at loop heads only.
    "cpa.octagon.mergeop.onlyMergeAtLoopHeads" in Domain("octagon"),
    octagon_heads: bool = "false";
    /// Which variables the octagon analysis tracks initially.
    "cpa.octagon.initialPrecisionType" in Domain("octagon"),
    octagon_precision: InitialPrecision = "STATIC_FULL";
    /// Track floating-point variables in octagons, with outward rounding.
    "cpa.octagon.handleFloats" in Numerical,
    octagon_floats: bool = "false";
    /// Widen with thresholds taken from the program's comparisons, if there are few.
    "cpa.octagon.wideningThresholds" in Numerical,
    octagon_thresholds: bool = "true";
    /// The steps that the refinement of octagons spends on one path; 0 means no limit.
    "cpa.octagon.refiner.timeForOctagonFeasibilityCheck" in OctagonRefinement,
    octagon_steps: Option<Steps> = "0";
    /// Shape analysis: track disequalities with constants in addition to intervals.
    "cpa.shape.holes" in Domain("shape"),
    shape_holes: bool = "true";
    /// Shape analysis: the initial abstraction level, from 0 (finest) to 3. Increases as states
    /// accumulate at a loop head.
    "cpa.shape.coarseness" in Domain("shape"),
    shape_coarse: u32 = "0";
    /// Let each load give any value. The analysis then proves a property of variables faster, and reports no violation.
    "analysis.ignoreMemory" in Refinement,
    ignores_memory: bool = "false";
    /// If a program without run-time checks has unsupported accesses, or recursion through a pointer, try a proof with `analysis.ignoreMemory` before the analysis itself.
    "analysis.ignoreMemoryFirst" in Proof,
    ignores_memory_first: bool = "true";
    /// Begin the attempts of `analysis.ignoreMemoryFirst` with one that uses BAM. A large or recursive program that accesses memory gets
    /// this attempt even if all its accesses are supported, but then with at most 2G steps. Has an effect only for values,
    /// predicates or both, and only if the other options allow BAM.
    "analysis.ignoreMemoryWithBam" in Refinement,
    ignores_memory_with_bam: bool = "false";
    /// Give a large or recursive program that accesses memory an attempt with `analysis.ignoreMemory` and at most 2G steps, even if all
    /// its accesses are supported. Has no effect with run-time checks or loop abstraction.
    "analysis.ignoreMemoryIfLarge" in Smt,
    ignores_memory_if_large: bool = "false";
    /// Leave the states that have exactly one successor out of the graph. Has no effect under BAM, beside other domains, or if states are merged.
    "cpa.composite.aggregateBasicBlocks" in ValueRefinement,
    aggregates: bool = "false";
    /// If the value analysis does not end soon on a program with loops and without memory, try the technique BLOCKS
    /// before it goes on. Has an effect only for values alone, with CEGAR and without loop abstraction.
    "cpa.value.largeBlocks" in Domain("value"),
    value_large_blocks: bool = "false";
    /// Let the value analysis remember that a variable of unknown value is not zero.
    "cpa.value.trackNonZero" in Domain("value"),
    value_non_zero: bool = "false";
    /// Where the analysis continues after a refinement by values: at the first state of the path that
    /// lacks a value, or at the entry of the program. BAM requires PIVOT.
    "cpa.value.refinement.restartStrategy" in ValueRefinement,
    value_restart: cpa_value::Restart = "PIVOT";
    /// Track the lvalues of all infeasible prefixes of a path that need no loop counter, and not only those of the longest.
    "cpa.value.refinement.useAllPrefixes" in ValueRefinement,
    value_all_prefixes: bool = "false";
    /// Whether CEGAR searches on for a violation after a path that it can neither confirm nor exclude.
    "counterexample.continueAfterInfeasibleError" in ValueRefinement,
    continues_after_infeasible: bool = "false";
    /// The initial unrolling bound, for iterations per loop entry and for recursion depth.
    "cpa.loopbound.maxLoopIterations" in Unrolling,
    max_iterations: u32 = "1";
    /// How the bound grows after an inconclusive unrolling.
    "cpa.loopbound.maxLoopIterationAdjusterFactory" in Unrolling,
    adjuster: algo_bmc::Increase = "DOUBLE";
    /// The maximum bound; 0 means no limit.
    "cpa.loopbound.maxLoopIterationsUpperBound" in Unrolling,
    max_iterations_upper: u32 = "0";
    /// Check the forward condition. Without it, BMC proves only programs whose loops are bounded by
    /// constant propagation.
    "bmc.boundingAssertions" in Unrolling,
    bounding_assertions: bool = "true";
    /// The auxiliary invariants of k-induction: none, data-flow analysis, or also Houdini.
    "bmc.invariantGenerationStrategy" in KInduction,
    invariant_strategy: invgen::Strategy = "INDUCTION";
    /// Whether the base case of k-induction checks greater bounds while invariants are generated.
    "bmc.baseCaseRunsAhead" in KInduction,
    base_case_runs_ahead: bool = "false";
    /// If k-induction does not end soon on a program with loops and without memory, let the technique BLOCKS visit the states. If it
    /// ends, they decide the program; otherwise their bounds are candidate invariants. Has no effect with loop abstraction.
    "invariantGeneration.largeBlocks" in KInduction,
    invariant_large_blocks: bool = "false";
    /// A numerical preset that proposes candidate invariants to k-induction.
    "invariantGeneration.config" in KInduction,
    invariant_config: Option<String> = "none";
    /// Whether the atoms of interpolants become predicates, not the interpolants as a whole.
    "cpa.predicate.refinement.splitItpAtoms" in Domain("predicate"),
    split_atoms: bool = "true";
}
