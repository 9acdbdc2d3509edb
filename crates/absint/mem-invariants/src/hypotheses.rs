// SPDX-License-Identifier: Apache-2.0
//! Guesses from the alarms of a pass which facts about global variables and members are missing.

use std::cmp::Reverse;

use cfa::{EdgeId, ExprKind, Fault, Op, PointerExpr};
use cpa_core::domain::{Claim, Hypothesis, Known, Loss};
use indexmap::IndexMap;
use itertools::Itertools;
use mem_tables::{Storage, Traced, checked_subscript};
use numeric::Interval;
use rustc_hash::FxBuildHasher;

use crate::Heap;
use crate::description::{is_in_name, loaded_lvalue};

/// The fewest operations with an alarm that make a fact worth a trial.
const MIN_ALARMS: usize = 4;
/// The most facts about values that are proposed.
const MAX_HYPOTHESES: usize = 12;

impl Heap {
    pub(crate) fn guess_hypotheses(
        &self,
        alarms: &[(EdgeId, Fault, Known)],
    ) -> Vec<(Hypothesis, Vec<EdgeId>)> {
        let mut groups = IndexMap::<_, (Traced, Vec<EdgeId>), FxBuildHasher>::default();
        for &(edge, fault, known) in alarms {
            if let Some((traced, claim)) = self.missing_claim(edge, fault, known) {
                groups.entry((traced.storage, claim)).or_insert((traced, Vec::new())).1.push(edge);
            }
        }
        groups.retain(|_, (_, edges)| edges.len() >= MIN_ALARMS);
        let best = groups
            .into_iter()
            .sorted_by_key(|(_, (_, edges))| Reverse(edges.len()))
            .unique_by(|((storage, claim), _)| (*storage, std::mem::discriminant(claim)));
        let stated = best.filter_map(|((_, claim), (traced, edges))| {
            Some((self.hypothesis(traced, claim)?, edges))
        });
        let mut found = Vec::from_iter(stated.take(MAX_HYPOTHESES));
        let may_be_null = Vec::from_iter(
            alarms
                .iter()
                .filter(|it| {
                    it.1 == Fault::NullDereference
                        && matches!(it.2, Known::Nothing | Known::Lost(Loss::Null, _))
                })
                .map(|it| it.0),
        );
        if may_be_null.len() >= MIN_ALARMS {
            found.push((Hypothesis::AllocationsSucceed, may_be_null));
        }
        found
    }

    /// The operand that keeps an alarm open, and what would have to hold of its storage.
    fn missing_claim(&self, edge: EdgeId, fault: Fault, known: Known) -> Option<(Traced, Claim)> {
        let (module, guesses) = (self.module(), &self.tables.guesses);
        let within = |index, length: i128| {
            let traced = guesses.trace(module, index)?;
            let valid = Interval::new(-traced.addend, length - 1 - traced.addend).non_empty()?;
            Some((
                traced,
                Claim::Within(
                    guesses.stored_constants(traced.storage).map_or(valid, |it| it.join(valid)),
                ),
            ))
        };
        if let Some((index, length)) = checked_subscript(module, edge) {
            return within(index, length);
        }
        let (mut pointer, mut subscript) = (self.ir.edge(edge).op.accessed_address()?, None);
        while let ExprKind::Pointer(PointerExpr::Offset { base, index, scale }) =
            module.exprs.get(pointer).kind
        {
            pointer = base;
            if module.exprs.as_const(index).is_none() && scale > 0 {
                subscript = Some((index, i128::from(scale)));
            }
        }
        let claim = match (fault, known) {
            (Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite, Known::Access { size, .. }) => {
                let (index, scale) = subscript?;
                return within(index, size.as_constant()? / scale);
            }
            (Fault::NullDereference, Known::Lost(Loss::Null, _)) => Claim::NotNull,
            (Fault::NullDereference, Known::Lost(Loss::Uninitialised, _)) => Claim::Initialised,
            (Fault::UseAfterFree | Fault::UseAfterScope, Known::Lost(Loss::Released, _)) => {
                Claim::Live
            }
            _ => return None,
        };
        Some((guesses.trace(module, pointer)?, claim))
    }

    /// `claim` for all reads of the storage of `traced`; `None` if the source has no name for that storage.
    fn hypothesis(&self, traced: Traced, claim: Claim) -> Option<Hypothesis> {
        if let Storage::Variable(var) = traced.storage {
            let name = cfa::source_name(&self.ir.var(var).name).to_owned();
            let hypothesis =
                Hypothesis::OfValue { name, variable: Some(var), loads: [].into(), claim };
            return self.tables.is_users[var.index()].then_some(hypothesis);
        }
        let lvalue = |load: EdgeId| loaded_lvalue(self.ir.text(self.ir.edge(load).span));
        let member = |load| lvalue(load)?.rsplit(|c| !is_in_name(c)).next();
        let (example, edges) =
            (traced.load?, (0..self.module().graph.edges.len()).map(EdgeId::new));
        let name = lvalue(example)?.split_whitespace().join(" ");
        // Another structure may have the same layout.
        let is_same = |&edge: &EdgeId| {
            matches!(self.ir.edge(edge).op, Op::Load { .. })
                && Storage::at(self.module(), edge) == Some(traced.storage)
                && member(edge) == member(example)
        };
        Some(Hypothesis::OfValue {
            name,
            variable: None,
            loads: edges.filter(is_same).collect(),
            claim,
        })
    }
}
