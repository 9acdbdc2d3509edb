// SPDX-License-Identifier: Apache-2.0
//! Z3's Horn clause engine Spacer on a chain of relations (Komuravelli, Gurfinkel, Chaki, "SMT-based model checking for
//! recursive programs", FMSD 2016).
//!
//! The chain is given as one predicate per cut and one rule per step. Inlining and slicing of rules is switched off, as
//! Spacer would otherwise see one big step and could not generalise at the cuts. A solution is read from the covers of
//! the predicates, in which the arguments are bound variables; replacing those (and not evaluating the predicate in
//! the model, which completes it) gives the interpolants.
//!
//! The answers are Z3's; callers check them.

use smt::solver::Limits;
use smt::{Error, Sort, SymId, TermId, Terms};
use z3::ast::{Ast, Bool, Dynamic, forall_const};
use z3::{Fixedpoint, FuncDecl, Params, SatResult};

use crate::config::Z3Config;
use crate::context::enter;
use crate::translate::{Translator, cast};

/// A step of a chain.
#[derive(Clone, Debug)]
pub struct ChainStep {
    /// The symbols that the cut before this step talks about, in the order of `post` of the step before. The relation
    /// has them as instances of index 0. In the first step they are not constrained.
    pub pre: Vec<SymId>,
    /// What holds between the two cuts. Instances that are not in `pre` are local.
    pub relation: TermId,
    /// The symbols of the cut after this step with their values. Empty in the last step, after which the chain ends.
    pub post: Vec<(SymId, TermId)>,
}

/// Whether a chain can be walked from its start to its end.
#[derive(Clone, Eq, PartialEq, Debug)]
pub enum ChainResult {
    /// It cannot: one formula for each cut between two steps, over the instances of index 0 of the symbols there.
    Unreachable(Vec<TermId>),
    /// It can.
    Reachable,
    /// No answer, with the reason.
    Unknown(String),
}

/// Asks Spacer whether a chain can be walked.
///
/// Instances of bounded symbols in a step, `pre` included, are within their bounds; the values in `post` need not be.
pub fn solve_chain(terms: &mut Terms, steps: &[ChainStep], limits: &Limits) -> ChainResult {
    let solved = Translator::new(&Z3Config::default()).and_then(|mut translator| {
        let context = translator.context.z3.clone();
        enter(&context, || solve(&mut translator, terms, steps, limits))
    });
    solved.unwrap_or_else(|error| ChainResult::Unknown(error.to_string()))
}

fn solve(
    translator: &mut Translator,
    terms: &mut Terms,
    steps: &[ChainStep],
    limits: &Limits,
) -> Result<ChainResult, Error> {
    let engine = Fixedpoint::new();
    let mut params = Params::new();
    params.set_symbol("engine", "spacer");
    for name in ["xform.inline_eager", "xform.inline_linear", "xform.slice"] {
        params.set_bool(name, false);
    }
    engine.set_params(&params);
    translator.context.error()?;
    let mut predicates = Vec::with_capacity(steps.len());
    for (i, step) in steps.iter().enumerate() {
        let sorts: Vec<_> =
            step.post.iter().map(|&(sym, _)| sort(terms.symbol_sort(sym))).collect();
        let predicate =
            FuncDecl::new(format!("cut{i}"), &Vec::from_iter(&sorts), &z3::Sort::bool());
        engine.register_relation(&predicate);
        translator.context.error()?;
        predicates.push(predicate);
    }
    for (i, step) in steps.iter().enumerate() {
        let rule = rule(translator, terms, step, predicates[..i].last(), &predicates[i])?;
        engine.add_rule(&rule, Some(&format!("step{i}")));
        translator.context.error()?;
    }
    let Some((end, cuts)) = predicates.split_last() else { return Ok(ChainResult::Reachable) };
    let query = || Some(engine.query_relations(&[end])).filter(|&r| r != SatResult::Unknown);
    let solution = |(step, predicate): (&ChainStep, _)| {
        // Level -1 holds the inductive solution.
        let cover = translator.context.checked(engine.get_cover_delta(-1, predicate))?;
        let bound: Vec<TermId> = step.post.iter().map(|&(sym, _)| terms.var(sym, 0)).collect();
        translator.import(terms, &cover.into(), &bound)
    };
    Ok(match translator.context.limited(limits, query)? {
        Some(SatResult::Unsat) => ChainResult::Unreachable(
            steps.iter().zip(cuts).map(solution).collect::<Result<_, _>>()?,
        ),
        Some(_) => ChainResult::Reachable,
        None => ChainResult::Unknown(engine.get_reason_unknown()),
    })
}

fn sort(of: Sort) -> z3::Sort {
    match of {
        Sort::Bool => z3::Sort::bool(),
        Sort::Int => z3::Sort::int(),
        Sort::Bv(width) => z3::Sort::bitvector(width),
        Sort::Array { index, element } => {
            z3::Sort::array(&sort(Sort::Bv(index)), &sort(Sort::Bv(element)))
        }
    }
}

/// The universal closure of `before(pre) & relation => after(post)`.
fn rule(
    translator: &mut Translator,
    terms: &mut Terms,
    step: &ChainStep,
    before: Option<&FuncDecl>,
    after: &FuncDecl,
) -> Result<Bool, Error> {
    let pre: Vec<TermId> = step.pre.iter().map(|&sym| terms.var(sym, 0)).collect();
    let post: Vec<TermId> = step.post.iter().map(|&(_, value)| value).collect();
    let instances = terms.symbols_of_all(&[&pre[..], &[step.relation], &post].concat());
    let variables: Vec<TermId> = instances.into_iter().map(|(sym, i)| terms.var(sym, i)).collect();
    let mut body = vec![translator.formula(terms, step.relation)?];
    for &x in &variables {
        body.extend(translator.bounds(terms, x)?);
    }
    let mut all = |xs: &[TermId]| -> Result<Vec<Dynamic>, Error> {
        xs.iter().map(|&x| translator.term(terms, x).cloned()).collect()
    };
    if let Some(before) = before {
        body.push(cast(&before.apply(&erased(&all(&pre)?))));
    }
    let head: Bool = cast(&after.apply(&erased(&all(&post)?)));
    Ok(forall_const(&erased(&all(&variables)?), &[], &Bool::and(&body).implies(head)))
}

fn erased(asts: &[Dynamic]) -> Vec<&dyn Ast> {
    asts.iter().map(|ast| ast as &dyn Ast).collect()
}
