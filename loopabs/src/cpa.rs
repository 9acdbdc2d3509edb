// SPDX-License-Identifier: Apache-2.0
//! The strategy CPA: follows the strategies that the precision allows (section 3.2).
//!
//! Its transfer relation only blocks edges of the strategy-augmented CFA. The precision lists the
//! strategies excluded at each choice and is inherited along paths. A strategy that was excluded
//! repeatedly at a choice is excluded there globally.
//!
//! The decision is made on the edge before a branch and stored in the state, because after a
//! refinement one successor of the branch may be re-explored without the other.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use cpa_core::{Cpa, Cx, PartitionKey, Step, Stop};

use crate::augment::{Augmented, ChoiceId};
use crate::graft::Role;
use crate::order::Order;
use crate::strategy::Strategy;

/// Once refinements have excluded a strategy at one choice this many times, each for a part of the
/// ARG, the strategy is excluded there on all paths.
const GLOBAL_THRESHOLD: u32 = 4;

/// The state of the strategy analysis. At a branch between the strategies for a loop, the state
/// records whether the branch's strategy is selected, and whether a later strategy is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct StrategyState {
    decision: Option<(bool, bool)>,
}

impl fmt::Display for StrategyState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.decision {
            Some((enters, others)) => write!(f, "enters {enters}, others {others}"),
            None => Ok(()),
        }
    }
}

/// The precision of the strategy CPA: the pairs of a choice and a strategy that refinement has
/// excluded.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StrategyPrecision {
    excluded: Rc<BTreeSet<(ChoiceId, Strategy)>>,
}

impl StrategyPrecision {
    /// A copy of this precision in which `strategy` is also excluded at `choice`.
    pub(crate) fn without(&self, choice: ChoiceId, strategy: Strategy) -> Self {
        let mut excluded = (*self.excluded).clone();
        excluded.insert((choice, strategy));
        Self { excluded: Rc::new(excluded) }
    }

    /// Whether a strategy may be taken.
    pub(crate) fn allows(&self, choice: ChoiceId, strategy: Strategy) -> bool {
        !self.excluded.contains(&(choice, strategy))
    }
}

/// How often strategies were excluded at choices; shared by the analysis and its refiner.
#[derive(Debug, Default)]
pub(crate) struct Exclusions {
    count: BTreeMap<(ChoiceId, Strategy), u32>,
}

impl Exclusions {
    pub(crate) fn add(&mut self, choice: ChoiceId, strategy: Strategy) {
        *self.count.entry((choice, strategy)).or_insert(0) += 1;
    }

    fn everywhere(&self, choice: ChoiceId, strategy: Strategy) -> bool {
        self.count.get(&(choice, strategy)).is_some_and(|count| *count >= GLOBAL_THRESHOLD)
    }
}

/// The CPA that decides which summary of a loop is explored at each choice: the most abstract one
/// that refinement has not excluded.
pub struct StrategyCpa {
    augmented: Arc<Augmented>,
    order: Order,
    allowed: BTreeSet<Strategy>,
    exclusions: Rc<RefCell<Exclusions>>,
}

impl StrategyCpa {
    /// Selects the most abstract allowed strategies, or the base strategy if none is left.
    pub fn new(augmented: Arc<Augmented>, order: Order, allowed: BTreeSet<Strategy>) -> Self {
        Self { augmented, order, allowed, exclusions: Rc::default() }
    }

    pub(crate) fn exclusions(&self) -> Rc<RefCell<Exclusions>> {
        Rc::clone(&self.exclusions)
    }

    /// The most abstract strategies at `choice`, from the position `from` on, that are allowed and
    /// not excluded; the base strategy if there is none. This is the function `select` of Beyer,
    /// Lingsch Rosenfeld and Spiessl (2022).
    fn select(
        &self,
        choice: ChoiceId,
        from: usize,
        precision: &StrategyPrecision,
    ) -> BTreeSet<Strategy> {
        let exclusions = self.exclusions.borrow();
        let offered = self.augmented.choices[choice].strategies[from..].iter().copied();
        let available: BTreeSet<Strategy> = offered
            .filter(|strategy| self.allowed.contains(strategy))
            .filter(|strategy| {
                precision.allows(choice, *strategy) && !exclusions.everywhere(choice, *strategy)
            })
            .collect();
        if available.is_empty() {
            return BTreeSet::from([Strategy::Base]);
        }
        self.order.select(&available)
    }
}

impl Cpa for StrategyCpa {
    type State = StrategyState;
    type Precision = StrategyPrecision;

    fn name(&self) -> &'static str {
        "strategy"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(StrategyState, StrategyPrecision), Stop> {
        Ok((StrategyState::default(), StrategyPrecision::default()))
    }

    fn transfer(
        &mut self,
        _cx: &mut Cx,
        state: &StrategyState,
        step: Step,
        precision: &StrategyPrecision,
    ) -> Result<Vec<StrategyState>, Stop> {
        let role = self.augmented.tags[&step.edge()].role;
        if let Role::Select(choice, at) = role {
            let mut selected = self.select(choice, at, precision);
            let enters = selected.remove(&self.augmented.choices[choice].strategies[at]);
            return Ok(vec![StrategyState { decision: Some((enters, !selected.is_empty())) }]);
        }
        let open = match (role, state.decision) {
            (Role::Enter(..), Some((enters, _))) => enters,
            (Role::Decline, Some((_, others))) => others,
            _ => true,
        };
        Ok(if open { vec![StrategyState::default()] } else { Vec::new() })
    }

    fn leq(
        &mut self,
        _cx: &mut Cx,
        lesser: &StrategyState,
        greater: &StrategyState,
    ) -> Result<bool, Stop> {
        Ok(lesser == greater)
    }

    fn partition(&self, state: &StrategyState) -> Option<PartitionKey> {
        state
            .decision
            .map(|(enters, others)| PartitionKey(u64::from(enters) << 1 | u64::from(others)))
    }

    fn merges(&self) -> bool {
        false
    }

    fn join_precision(
        &self,
        new: &StrategyPrecision,
        old: &StrategyPrecision,
    ) -> StrategyPrecision {
        if new.excluded.is_subset(&old.excluded) {
            return old.clone();
        }
        StrategyPrecision {
            excluded: Rc::new(new.excluded.union(&old.excluded).copied().collect()),
        }
    }
}
