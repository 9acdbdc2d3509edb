// SPDX-License-Identifier: Apache-2.0
//! The table of analysis units: the entry state and the summary of each function in each context.

use std::ops::{Index, IndexMut};
use std::sync::Arc;

use cfa::{EdgeId, FuncId};
use cpa_core::domain::{Call, Readers, Schedule, Unit, Unknowns};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::erased::{AnyDomain, Context, State, Summary};
use crate::findings::Log;

/// How often one call may enlarge the entry state of a unit before the state is widened.
const WIDENING_DELAY: u32 = 2;

/// A call of a library model in the user's code. The alarms in the model belong to that call.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ModelCall {
    pub(crate) edge: EdgeId,
    /// The unit of the user's function that makes the call.
    pub(crate) owner: Unit,
}

/// Identifies a unit other than [`Unit::START`].
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Key<C = Context> {
    pub(crate) func: FuncId,
    pub(crate) context: C,
    /// If the function is a library model, the only call that the unit serves.
    pub(crate) site: Option<ModelCall>,
}

/// The log and the cost of the latest analysis of a unit.
pub(crate) struct Analysed {
    pub(crate) log: Log,
    /// The steps of the analysis, excluding the nested analyses of other units.
    pub(crate) steps: u64,
    pub(crate) manner: Manner,
}

/// How the log of a unit has come about.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Manner {
    /// By one analysis of the whole body.
    Whole,
    /// By segments, so that no proof may rely on the log.
    Provisional,
    /// By an analysis of the same code in an earlier run.
    Restored,
}

/// What the solver has found about one unit. Copies share the states.
#[derive(Clone, Default)]
pub(crate) struct UnitData {
    /// `None` for [`Unit::START`].
    pub(crate) key: Option<Key>,
    /// The units that the latest analysis has called, in the order of the calls.
    pub(crate) callees: Vec<Unit>,
    /// Whether a chain of calls leads to the unit. Otherwise the unit is retired or comes from a saved
    /// fixpoint, and its next call makes it stale.
    pub(crate) is_called: bool,
    pub(crate) entry: Option<Arc<State>>,
    /// How often each call has enlarged the entry state.
    pub(crate) growths: FxHashMap<EdgeId, u32>,
    pub(crate) summary: Option<Summary>,
    /// The analyses that have read the summary.
    pub(crate) callers: Readers,
    pub(crate) last: Option<Arc<Analysed>>,
    /// The [refinements](Unknowns::refinements) when the latest analysis began.
    pub(crate) refinements: usize,
}

impl UnitData {
    pub(crate) fn func(&self) -> Option<FuncId> {
        self.key.as_ref().map(|key| key.func)
    }

    pub(crate) fn site(&self) -> Option<ModelCall> {
        self.key.as_ref()?.site
    }

    /// The steps of the latest analysis, or 0 before the first.
    pub(crate) fn steps(&self) -> u64 {
        self.last.as_ref().map_or(0, |last| last.steps)
    }

    /// Whether the latest analysis has come about in `manner`.
    pub(crate) fn was_analysed(&self, manner: Manner) -> bool {
        self.last.as_ref().is_some_and(|last| last.manner == manner)
    }

    fn is_reached(&self) -> bool {
        self.key.is_none() || self.is_called
    }
}

/// All units of a pass. Each method takes the domain to which their states belong.
#[derive(Clone, Default)]
pub(crate) struct Units {
    all: Vec<UnitData>,
    by_key: FxHashMap<Key, Unit>,
    /// The number of units of each function.
    counts: FxHashMap<FuncId, usize>,
    /// The schedule, if the domain has no unknowns that hold one.
    schedule: Schedule,
}

impl Index<Unit> for Units {
    type Output = UnitData;

    fn index(&self, unit: Unit) -> &UnitData {
        &self.all[unit.index()]
    }
}

impl IndexMut<Unit> for Units {
    fn index_mut(&mut self, unit: Unit) -> &mut UnitData {
        &mut self.all[unit.index()]
    }
}

impl Units {
    /// The table at the start of a pass, with [`Unit::START`] as its only and stale unit.
    pub(crate) fn new(domain: &mut dyn AnyDomain) -> Self {
        let mut units = Self { all: vec![UnitData::default()], ..Self::default() };
        units.unknowns(domain).add_unit();
        units.make_stale(domain, Unit::START);
        units
    }

    /// All units, in the order in which they were found.
    pub(crate) fn ids(&self) -> impl Iterator<Item = Unit> + use<> {
        (0..self.all.len()).map(Unit::new)
    }

    /// The unknowns of `domain`, or an empty set of them.
    pub(crate) fn unknowns<'a>(
        &'a mut self,
        domain: &'a mut dyn AnyDomain,
    ) -> &'a mut dyn Unknowns {
        domain.unknowns().unwrap_or(&mut self.schedule)
    }

    pub(crate) fn schedule<'a>(&'a mut self, domain: &'a mut dyn AnyDomain) -> &'a mut Schedule {
        self.unknowns(domain).schedule()
    }

    pub(crate) fn make_stale(&mut self, domain: &mut dyn AnyDomain, unit: Unit) {
        self.schedule(domain).stale.insert(unit.index());
    }

    /// Makes the units stale whose latest analysis has come about in `manner`.
    pub(crate) fn repeat_analyses(&mut self, domain: &mut dyn AnyDomain, manner: Manner) {
        for unit in self.ids() {
            if self[unit].was_analysed(manner) {
                self.make_stale(domain, unit);
            }
        }
    }

    /// Whether `unit` has been called, and must be analysed again.
    pub(crate) fn is_stale(&mut self, domain: &mut dyn AnyDomain, unit: Unit) -> bool {
        self[unit].is_reached() && self.schedule(domain).stale.contains(unit.index())
    }

    /// The units that must be analysed again, in ascending order.
    pub(crate) fn stale(&mut self, domain: &mut dyn AnyDomain) -> Vec<Unit> {
        let mut stale = Vec::from_iter(self.schedule(domain).stale.ones().map(Unit::new));
        stale.retain(|&unit| self[unit].is_reached());
        stale
    }

    /// Retires the units to which no chain of calls leads, since their callers have moved on to
    /// other contexts. Such a unit is no longer analysed, and its alarms do not count.
    pub(crate) fn retire_uncalled(&mut self, domain: &mut dyn AnyDomain) {
        let (mut called, mut open) =
            (FixedBitSet::with_capacity(self.all.len()), vec![Unit::START]);
        while let Some(unit) = open.pop() {
            if !called.put(unit.index()) {
                open.extend(&self[unit].callees);
            }
        }
        for unit in called.zeroes().map(Unit::new) {
            if self[unit].is_reached() {
                self[unit].is_called = false;
                self[unit].last = None;
                // An empty analysis replaces the reads of the latest one.
                let schedule = self.schedule(domain);
                schedule.current = schedule.begin(unit);
            }
        }
    }

    /// Ends a round, in which each stale unit was analysed. That may make further units stale.
    pub(crate) fn end_round(&mut self, domain: &mut dyn AnyDomain) {
        for unit in Vec::from_iter(self.schedule(domain).stale.ones().map(Unit::new)) {
            // Its first call makes such a unit stale again.
            if !self[unit].is_reached() {
                self.schedule(domain).stale.remove(unit.index());
            }
        }
        self.unknowns(domain).end_round();
    }

    /// The unit with a key, which is added if it is new.
    pub(crate) fn with_key(&mut self, domain: &mut dyn AnyDomain, key: Key) -> Unit {
        if let Some(&known) = self.by_key.get(&key) {
            return known;
        }
        let unit = Unit::new(self.all.len());
        *self.counts.entry(key.func).or_default() += 1;
        self.by_key.insert(key.clone(), unit);
        self.all.push(UnitData { key: Some(key), ..UnitData::default() });
        self.unknowns(domain).add_unit();
        unit
    }

    /// Chooses the unit for a call of `func` on `edge`. `site` is the user's call, if the function
    /// is a library model.
    pub(crate) fn select(
        &mut self,
        domain: &mut dyn AnyDomain,
        (edge, func): (EdgeId, FuncId),
        site: Option<EdgeId>,
        caller: &State,
    ) -> Call {
        if site.is_none()
            && let Some((context, most)) = domain.finer_context(func, caller)
        {
            let key = Key { func, context, site: None };
            if self.by_key.contains_key(&key) || self.counts.get(&func).unwrap_or(&0) < &most {
                return Call { edge, func, unit: self.with_key(domain, key) };
            }
        }
        let current = self.schedule(domain).current;
        let owner = self[current].site().map_or(current, |site| site.owner);
        let context = domain.context(func, caller);
        let key = Key { func, context, site: site.map(|edge| ModelCall { edge, owner }) };
        Call { edge: site.unwrap_or(edge), func, unit: self.with_key(domain, key) }
    }

    /// Makes the entry state of the called unit cover the state of a `caller`, with widening if the
    /// same edge has enlarged it often.
    pub(crate) fn enter(&mut self, domain: &mut dyn AnyDomain, call: Call, caller: &mut State) {
        let current = self.schedule(domain).current;
        self[current].callees.push(call.unit);
        let data = &mut self[call.unit];
        let new = domain.reduce(call, caller, data.summary.as_ref());
        let growths = data.growths.get(&call.edge).copied().unwrap_or(0);
        let widenings = growths.checked_sub(WIDENING_DELAY);
        let grown = domain.join_entry(data.entry.as_deref(), new, widenings);
        if grown.is_some() && data.entry.is_some() {
            data.growths.insert(call.edge, growths + 1);
        }
        let restored = data.entry.as_deref().filter(|_| !data.is_reached());
        if let Some(entry) = grown.or_else(|| restored.cloned()) {
            self.set_entry(domain, call.unit, entry);
        }
    }

    /// Replaces the entry state of a unit by a larger one, which makes the unit stale.
    pub(crate) fn set_entry(&mut self, domain: &mut dyn AnyDomain, unit: Unit, entry: State) {
        self[unit].is_called = true;
        self[unit].entry = Some(Arc::new(entry));
        self.make_stale(domain, unit);
    }

    /// Makes the current unit depend on the summary of `callee`.
    fn read_summary(&mut self, domain: &mut dyn AnyDomain, callee: Unit) {
        let mut callers = std::mem::take(&mut self[callee].callers);
        self.schedule(domain).read(&mut callers);
        self[callee].callers = callers;
    }

    /// Makes `unit` depend on the summaries of its callees, without an analysis.
    pub(crate) fn read_summaries(&mut self, domain: &mut dyn AnyDomain, unit: Unit) {
        let outer = std::mem::replace(&mut self.schedule(domain).current, unit);
        for callee in self[unit].callees.clone() {
            self.read_summary(domain, callee);
        }
        self.schedule(domain).current = outer;
    }

    /// The states in which a call that has been [entered](Self::enter) returns, as far as they are
    /// known. The current unit becomes stale if the summary of the callee changes.
    pub(crate) fn leave(
        &mut self,
        domain: &mut dyn AnyDomain,
        call: Call,
        caller: State,
    ) -> Vec<State> {
        self.read_summary(domain, call.unit);
        let UnitData { entry: Some(entry), summary: Some(summary), .. } = &self[call.unit] else {
            return Vec::new();
        };
        domain.expand(call, caller, entry, summary)
    }

    /// Makes `unit` the current one and no longer stale. Returns the state at the start of its body.
    pub(crate) fn begin(&mut self, domain: &mut dyn AnyDomain, unit: Unit) -> State {
        self.schedule(domain).begin(unit);
        self[unit].callees.clear();
        domain.begin_unit(unit, self[unit].entry.as_deref())
    }

    /// Updates the summary of the current `unit`, whose analysis has ended in the states `exits`.
    pub(crate) fn end(&mut self, domain: &mut dyn AnyDomain, unit: Unit, exits: Vec<State>) {
        if let Some(func) = self[unit].func()
            && let Some(summary) = domain.summarise(unit, func, exits, self[unit].summary.as_ref())
        {
            self[unit].summary = Some(summary);
            let mut callers = std::mem::take(&mut self[unit].callers);
            self.schedule(domain).wake(&mut callers);
        }
    }
}
