// SPDX-License-Identifier: Apache-2.0
//! Memoised evaluation of recursive functions on their verification conditions. It yields samples
//! for arguments on which execution takes exponential time. The results are untrusted.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ids::FuncId;
use cfa::ir::IntTy;
use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use invgen::{Activation, Formal, Signature};
use rustc_hash::FxHashMap;
use smt::{SymId, Term, TermId, Terms};

use crate::vcgen::{Body, Values};

/// The maximum number of body evaluations.
const EVALUATIONS: usize = 6_000;
/// The maximum recursion depth.
const DEPTH: usize = 2_000;
/// The number of evaluations between budget checks.
const CHECK: usize = 64;

/// A function with its inputs.
type CallKey = (FuncId, Vec<i128>);

/// The values of SSA variables.
type Bindings = FxHashMap<(SymId, u32), TermId>;

/// Evaluates calls with an explicit stack.
pub(crate) struct Evaluator<'a> {
    bodies: &'a BTreeMap<Option<FuncId>, Body>,
    signatures: &'a BTreeMap<FuncId, Signature>,
    /// The outputs of completed calls.
    known: BTreeMap<CallKey, Vec<i128>>,
    left: usize,
}

/// The outputs of a body, or a call that must be evaluated first.
enum Evaluated {
    Returns(Vec<i128>),
    Needs(CallKey),
}

impl<'a> Evaluator<'a> {
    pub(crate) fn new(
        bodies: &'a BTreeMap<Option<FuncId>, Body>,
        signatures: &'a BTreeMap<FuncId, Signature>,
    ) -> Self {
        Self { bodies, signatures, known: BTreeMap::new(), left: EVALUATIONS }
    }

    /// Evaluates a call. Returns `None` if that is too expensive or the inputs do not determine the
    /// outputs.
    pub(crate) fn call(
        &mut self,
        cx: &Cx,
        manager: &mut Manager,
        func: FuncId,
        before: Vec<i128>,
    ) -> Result<Option<Activation>, Stop> {
        let asked = (func, before);
        let mut open = vec![asked.clone()];
        let mut waiting = BTreeSet::from([asked.clone()]);
        while let Some(call) = open.last() {
            if !self.known.contains_key(call) {
                if self.left == 0 || open.len() > DEPTH {
                    return Ok(None);
                }
                self.left -= 1;
                if self.left.is_multiple_of(CHECK) {
                    cx.check()?;
                }
                match self.evaluate(&mut manager.terms, call) {
                    Some(Evaluated::Returns(after)) => _ = self.known.insert(call.clone(), after),
                    Some(Evaluated::Needs(other)) if waiting.insert(other.clone()) => {
                        open.push(other);
                        continue;
                    }
                    Some(Evaluated::Needs(_)) | None => return Ok(None),
                }
            }
            waiting.remove(call);
            open.pop();
        }
        let after = self.known.get(&asked).cloned();
        Ok(after.map(|after| Activation { before: asked.1, after: Some(after) }))
    }

    fn evaluate(&self, terms: &mut Terms, (func, before): &CallKey) -> Option<Evaluated> {
        let body = self.bodies.get(&Some(*func))?;
        let mut bound: Bindings = FxHashMap::default();
        for (formal, &value) in self.signatures[func].before.iter().zip(before) {
            bound.insert((formal.symbol, 0), number(terms, value, formal.ty));
        }
        for call in &body.calls {
            match value(terms, &bound, call.condition) {
                condition if condition == Terms::fls() => continue,
                condition if condition == Terms::tru() => {}
                _ => return None,
            }
            let signature = &self.signatures[&call.callee];
            let arguments = read(terms, &bound, &call.values, &signature.before)?;
            let called = (call.callee, arguments);
            let Some(after) = self.known.get(&called) else {
                return Some(Evaluated::Needs(called));
            };
            for (formal, &value) in signature.after.iter().zip(after) {
                let Term::Var { sym, index } = *terms.get(call.values[&formal.symbol]) else {
                    return None;
                };
                let value = number(terms, value, formal.ty);
                bound.insert((sym, index), value);
            }
            // Only the literal `returned` remains of the path condition.
            let returned = value(terms, &bound, call.returned);
            let Term::Var { sym, index } = *terms.get(returned) else { return None };
            bound.insert((sym, index), Terms::tru());
        }
        for (condition, values) in &body.exits {
            if value(terms, &bound, *condition) == Terms::tru() {
                return read(terms, &bound, values, &self.signatures[func].after)
                    .map(Evaluated::Returns);
            }
        }
        None
    }
}

fn value(terms: &mut Terms, bound: &Bindings, term: TermId) -> TermId {
    terms.substitute(term, &mut |_, symbol, instance| bound.get(&(symbol, instance)).copied())
}

fn number(terms: &mut Terms, value: i128, ty: IntTy) -> TermId {
    terms.bv(ty.bits, value.rem_euclid(1 << ty.bits).cast_unsigned())
}

fn read(
    terms: &mut Terms,
    bound: &Bindings,
    values: &Values,
    formals: &[Formal],
) -> Option<Vec<i128>> {
    let read = |formal: &Formal| {
        let term = value(terms, bound, values[&formal.symbol]);
        Some(formal.ty.wrap(terms.as_bv(term)?.cast_signed()))
    };
    formals.iter().map(read).collect()
}
