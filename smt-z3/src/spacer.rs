// SPDX-License-Identifier: Apache-2.0
//! Linear chains of constrained Horn clauses, solved by Spacer (Komuravelli, Gurfinkel and Chaki,
//! 2016).
//!
//! There is one predicate per cut and one rule per step. Inlining and slicing are disabled, since
//! they would collapse the chain and prevent generalisation at the cuts. Solutions are read from
//! the predicates' covers by substituting their bound variables. Callers must check them.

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
    /// The state variables before the step, as instances of index 0, ordered like `post` of the
    /// previous step. Unconstrained in the first step.
    pub pre: Vec<SymId>,
    /// The guard. Instances that are not in `pre` are local to the step.
    pub relation: TermId,
    /// The state variables after the step, with their values. Empty in the last step.
    pub post: Vec<(SymId, TermId)>,
}

/// Whether the end of a chain is reachable.
#[derive(Clone, Eq, PartialEq, Debug)]
pub enum ChainResult {
    /// Unreachable, with one interpolant over instances of index 0 per inner cut.
    Unreachable(Vec<TermId>),
    /// Reachable.
    Reachable,
    /// No answer, with the reason.
    Unknown(String),
}

/// Decides whether the end of a chain is reachable.
///
/// Instances of bounded symbols, including `pre`, are assumed to be within their bounds; the values
/// in `post` are not.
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
