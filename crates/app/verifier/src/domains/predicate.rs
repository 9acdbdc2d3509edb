// SPDX-License-Identifier: Apache-2.0
//! Registers the predicate analysis: predicate abstraction, IMPACT and symbolic execution.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa_smt::Decoder;
use cpa_core::{Arg, Handle, Statistics};
use cpa_predicate::{
    BlockOperator, BlockOptions, BlockPredicates, Computation, ImpactCovering, Manager,
    PredicateCpa, PredicateOptions, PredicateReducer, PredicateRefiner, RefinerOptions,
    Representation, Scope, Sharing, Strategy,
};
use smt_itp::{Portfolio, PortfolioConfig};

use super::Assembly;
use crate::config::{ForcedCoverings, PredicateMerge, Technique, Traversal};
use crate::error::require;
use crate::{Config, Error, Task};

/// Fails if the predicate analysis does not support the configuration.
pub(crate) fn check_options(config: &Config) -> Result<(), Error> {
    let alone = config.uses_only("predicate");
    require(!alone || config.algorithm != Technique::Cpa, "predicates need refinement")?;
    let style = (config.strategy, config.predicate_sharing, config.formula_type);
    let suits_bam = (alone || config.has_values_first())
        && style == (Strategy::Predicate, Sharing::Path, Representation::Bdd);
    require(
        suits_bam || config.algorithm != Technique::Bam,
        "BAM supports predicates only alone or after values, with BDDs and PATH sharing",
    )?;
    require(!config.interpolation.is_empty(), "cpa.predicate.refinement.engines names no engine")
}

pub(super) fn install(task: &Task, assembly: &mut Assembly) -> Result<(), Error> {
    let (program, config, manager) = (&task.program, &task.config, task.manager()?);
    check_options(config)?;
    let handle;
    if let Some((blocks, reducers)) = &mut assembly.bam {
        let relevant = Rc::new(BlockPredicates::new(&mut manager.borrow_mut(), blocks.clone())?);
        let operator = block_operator(task).with_borders(blocks.borders(program));
        let cpa = PredicateCpa::new(manager.clone(), operator).over_blocks(relevant.clone());
        handle = assembly.composite.add(cpa);
        reducers.add(handle, PredicateReducer::new(manager.clone(), relevant));
    } else {
        // Depth first, a merge replaces the finished analysis of one path by that of a disjunction,
        // which saves nothing and which Cartesian abstraction cannot express.
        let is_depth_first = !config.use_rpo && config.traversal == Traversal::Dfs;
        let keeps_paths = is_depth_first && config.computation == Computation::Cartesian;
        let merge = config.predicate_merge == PredicateMerge::Abe && !keeps_paths;
        let options = PredicateOptions { merge, sat_check: config.sat_check };
        let cpa = PredicateCpa::with_options(manager.clone(), block_operator(task), options);
        handle = assembly.composite.add(cpa);
    }

    let settings = PortfolioConfig {
        engines: config.interpolation.clone(),
        logic: manager.borrow().encoder.interpolation_logic(),
        ..PortfolioConfig::default()
    };
    let itp = Rc::new(RefCell::new(match task.observer.query_log() {
        Some(log) => Portfolio::recorded(settings, log("interpolation")),
        None => Portfolio::new(settings),
    }));
    let options = RefinerOptions {
        strategy: config.strategy,
        sharing: config.predicate_sharing,
        split_atoms: config.split_atoms,
        unwind: config.unwind_loops,
        ..RefinerOptions::default()
    };
    let refiner =
        PredicateRefiner::new(program.clone(), manager.clone(), handle, itp.clone(), options);
    assembly.refiners.push(Box::new(refiner));
    // Forced covering ignores the states of other domains.
    if config.uses_only("predicate") && config.forced_covering == ForcedCoverings::Impact {
        let covering = ImpactCovering::new(manager.clone(), handle, itp.clone());
        assembly.forced_covering = Some(Box::new(covering));
    }

    assembly.predicate = Some((handle, manager.clone()));
    let shared = manager.clone();
    let report = move |arg: &Arg| statistics(arg, handle, &shared.borrow(), &itp.borrow());
    assembly.reporters.push(Box::new(report));
    assembly.exporters.push(Box::new(move |state, exprs, facts| {
        if state.get(handle).is_abstraction() {
            let formula = manager.borrow_mut().formula_term(state.get(handle).formula());
            let Manager { terms, encoder, .. } = &*manager.borrow();
            facts.conjuncts.extend(Decoder::new(terms, encoder, exprs).conjuncts(formula));
        }
    }));
    Ok(())
}

/// The operator `blk` of adjustable-block encoding.
fn block_operator(Task { program, targets, config, .. }: &Task) -> BlockOperator {
    if config.summarize {
        let borders = cfa::SummarizedCfa::new(program, targets).nodes();
        return BlockOperator::new(BlockOptions::BORDERS, program.clone()).with_borders(borders);
    }
    let block = BlockOptions {
        through_library_loops: config.through_library_loops,
        at_loops: config.blk_at_loops,
        at_functions: config.blk_at_functions,
        threshold: config.blk_threshold,
        from_threshold: config.blk_after_threshold,
        loops_from_threshold: config.blk_loops,
        functions_from_threshold: config.blk_functions,
        ..BlockOptions::LOOPS
    };
    BlockOperator::new(block, program.clone())
}

fn statistics(
    arg: &Arg,
    handle: Handle<PredicateCpa>,
    manager: &Manager,
    itp: &Portfolio,
) -> Statistics {
    let mut sizes: BTreeMap<Scope, usize> = BTreeMap::new();
    for (scope, predicates) in arg.ids().flat_map(|id| arg.precision(id).get(handle).iter()) {
        let size = sizes.entry(scope).or_default();
        *size = predicates.len().max(*size);
    }
    let average = sizes.values().sum::<usize>() as f64 / sizes.len().max(1) as f64;
    let all = Statistics::default()
        .with("Total time for SMT solver (w/o itp)", manager.solver_time())
        .with("Total time for SMT solver (itp)", itp.solver_time())
        .and(manager.stats.report())
        .with("Number of predicates discovered", manager.predicates.len())
        .with("Number of abstraction locations", sizes.len())
        .with("Max number of predicates per location", sizes.into_values().max().unwrap_or(0))
        .with("Avg number of predicates per location", average)
        .with("BDD library", manager.bdd_library().to_string());
    itp.stats().iter().fold(all, |all, e| {
        let counts = format!(
            "asked {}, answered {}, taken {}, rejected {}, gave up {}, diverging {}, steps {:.1}",
            e.asked, e.answered, e.taken, e.rejected, e.given_up, e.diverging, e.steps
        );
        all.with(format!("Interpolation engine {}", e.name), counts)
    })
}

/// The predicates in the precisions of `arg`, grouped by scope.
pub(crate) fn predicate_map(arg: &Arg, handle: Handle<PredicateCpa>, manager: &Manager) -> String {
    let program = manager.encoder.program();
    let mut tracked: BTreeMap<Scope, BTreeSet<String>> = BTreeMap::new();
    for (scope, predicates) in arg.ids().flat_map(|id| arg.precision(id).get(handle).iter()) {
        let atoms = predicates.iter().map(|&p| manager.terms.display(manager.predicates.atom(p)));
        tracked.entry(scope).or_default().extend(atoms.map(|atom| format!("    {atom}\n")));
    }
    let heading = |scope| match scope {
        Scope::Global => "everywhere\n".to_owned(),
        Scope::Function(func) => format!("in {}\n", program.func(func).name),
        Scope::Location(node) => format!("at {node}, {}\n", program.place(node)),
    };
    tracked.into_iter().map(|(scope, atoms)| heading(scope) + &String::from_iter(atoms)).collect()
}
