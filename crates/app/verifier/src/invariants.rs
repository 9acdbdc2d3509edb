// SPDX-License-Identifier: Apache-2.0
//! Collects the loop invariants that a proof exports.
//!
//! The last search knows only its own slice, and a proof by execution or by shapes has no invariant
//! that C can express. The remaining loops get theirs from the earlier searches, or else from
//! abstract interpretation. For a witness, two analyses whose proofs are inductive invariants try
//! briefly to prove the program again.

use algo_absint::{INVARIANT_PASS, PassResult};
use cfa::{NodeId, Program};
use cpa_core::{Cx, Invariants, Outcome, Verdict};
use steps::Steps;

use crate::run::Run;
use crate::scheduler::Scheduler;
use crate::stages::passes;
use crate::{Config, Error, Task};

/// The most work for finding invariants after a proof.
const INVARIANT_STEPS: Steps = Steps::giga(2);
/// The depth up to which conjuncts are copied, which takes exponential time if they share operands.
const MAX_DEPTH: u32 = 12;

/// Gives the invariants of the whole run to the last search of a proof, if they are wanted.
pub(crate) fn complete(scheduler: &mut Scheduler<'_>, cx: &Cx) {
    let run = &mut scheduler.run;
    let is_proof = |outcome: &Outcome| *outcome.verdict() == Verdict::True;
    let is_wanted = run.verifier.invariants
        && !run.has_threads()
        && is_proof(&run.outcome())
        && run.decisions.checked.flow.loop_heads().next().is_some();
    let last = run.searches.iter().rposition(|search| is_proof(&search.outcome));
    let Some(last) = last.filter(|_| is_wanted) else { return };
    let (program, own) = (run.program(), &run.searches[last].invariants);
    let mut all = own.relocated(|head| says_something(program, own, head).then_some(head));
    for search in run.searches[..last].iter().rev() {
        fill_gaps(program, &mut all, &search.invariants);
    }
    if run.verifier.inductive_invariants && has_gaps(program, &all) {
        match inductive_invariants(run, cx) {
            Ok(inductive) => {
                let partial = std::mem::replace(&mut all, Invariants::new());
                fill_gaps(program, &mut all, &inductive);
                fill_gaps(program, &mut all, &partial);
            }
            Err(error) => run.log(format!("The program is not proved again: {error}")),
        }
    }
    if has_gaps(program, &all) {
        let share = cx.share(INVARIANT_STEPS);
        // The verdict does not depend on this pass.
        if let Err(error) =
            passes::run_alone(scheduler, &share, INVARIANT_PASS..=INVARIANT_PASS, None)
        {
            scheduler.run.log(format!("Abstract interpretation exports no invariants: {error}"));
        }
        let mut results = scheduler.run.facts.results::<PassResult>();
        if let Some(result) = results.find(|result| result.passes == INVARIANT_PASS) {
            fill_gaps(program, &mut all, &result.invariants(program));
        }
    }
    scheduler.run.searches[last].invariants = all;
}

/// The invariants of a proof by 1-induction or by predicate analysis; none if neither has one soon.
fn inductive_invariants(run: &Run<'_>, cx: &Cx) -> Result<Invariants, Error> {
    let program = run.program();
    let targets = crate::run::targets(program, &Vec::from_iter(run.decisions.checks));
    let induction = Config {
        max_iterations_upper: 1,
        bounding_assertions: false,
        ignores_memory_if_large: false,
        invariant_large_blocks: false,
        ..Config::single_analysis("kinduction")?
    };
    let predicates =
        Config { ignores_memory_with_bam: false, ..Config::single_analysis("predicate")? };
    for config in [induction, predicates] {
        let mut engine =
            crate::engines::build(&Task::new(program.clone(), targets.clone(), config))?;
        if *engine.run(&mut cx.share(INVARIANT_STEPS / 2)).verdict() == Verdict::True {
            return Ok(engine.invariants());
        }
    }
    Ok(Invariants::new())
}

/// Whether a loop of the user's code has no invariant.
fn has_gaps(program: &Program, invariants: &Invariants) -> bool {
    let mut gaps = program.loops.heads.iter().filter(|&&head| invariants.at(head).is_empty());
    gaps.any(|&head| program.is_users(program.func(program.node(head).func).span))
}

/// Copies the invariants of `source` to the loop heads where `all` has none.
fn fill_gaps(program: &Program, all: &mut Invariants, source: &Invariants) {
    for head in source.locations() {
        if !all.at(head).is_empty() || !says_something(program, source, head) {
            continue;
        }
        for case in source.at(head) {
            let shallow = case.iter().filter(|&&it| source.exprs.depth(it) <= MAX_DEPTH);
            let copies = shallow.map(|&it| all.exprs.import(&source.exprs, it, &|var| var));
            let conjuncts = Vec::from_iter(copies);
            all.add_case(head, conjuncts);
        }
    }
}

/// Whether the invariant at `head` is more than "true" when it is written in C. The scope of a loop
/// of `goto` is taken to be that of its first operation.
fn says_something(program: &Program, invariants: &Invariants, head: NodeId) -> bool {
    let statement = program.loop_statements.iter().find(|statement| statement.head == head);
    let operation = program.node(head).leaving.first().map(|&edge| program.edge(edge).span);
    statement.map(|statement| statement.body).or(operation).is_some_and(|place| {
        let names = program.checked.names_at(place.file, place.start);
        cfa::cexpr::invariant(program, &invariants.exprs, invariants.at(head), &names).is_some()
    })
}
