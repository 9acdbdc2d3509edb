// SPDX-License-Identifier: Apache-2.0
//! More precision for only the code that has open checks.
//!
//! A pass that resumes divides the units with open checks into groups. Each group gets a copy of the
//! last fixpoint, and goes on until that is a fixpoint again. So the groups need nothing of each
//! other: they run on all cores, and each that ends adds its proofs.

use std::collections::BTreeSet;

use cfa::{FuncId, PointId, Property};
use cpa_core::domain::{Cfg, Interpretable, Unit};
use cpa_core::{Check, CheckKind, Cx, Stop};
use rustc_hash::FxHashSet;

use crate::analyser::Request;
use crate::blocks::Functions;
use crate::erased::AnyDomain;
use crate::findings::Obligation;
use crate::iterator::Pass;
use crate::solver::Solver;
use crate::{Analyser, Extent, Precision};

/// The maximum number of groups in which the units with open checks are analysed again. The number
/// is fixed, so that the results do not depend on the number of cores.
const GROUPS: u64 = 8;

/// The step limit of a group of units, as a multiple of the steps that the last analyses of its
/// units have taken. `MIN_GROUP_STEPS` is added to the limit.
const GROUP_EFFORT: u64 = 10;
const MIN_GROUP_STEPS: u64 = 5_000;

/// The code that a pass analyses with a higher precision than the rest.
#[derive(Clone)]
pub(crate) enum Focus {
    Units(FxHashSet<Unit>, Precision),
    /// All units of some functions, and of the library models that those call. `None` stands for
    /// the start of the program.
    Functions(FxHashSet<Option<FuncId>>, Precision),
}

/// Some units that are analysed again in one copy of a fixpoint.
#[derive(Default)]
struct Group {
    units: FxHashSet<Unit>,
    /// The total steps of the last analyses of the group's units.
    steps: u64,
}

impl Solver {
    /// Gives all units of `funcs` a higher `precision`. The start of the program goes with `main`.
    pub(crate) fn focus_on_functions(
        &mut self,
        funcs: FxHashSet<FuncId>,
        main: FuncId,
        precision: Precision,
    ) {
        let start = funcs.contains(&main).then_some(None);
        let funcs = funcs.into_iter().map(Some).chain(start).collect();
        self.focus = Some(Focus::Functions(funcs, precision));
    }

    pub(crate) fn precision_of(&self, unit: Unit) -> Precision {
        let owner = self.units[unit].site().map_or(unit, |site| site.owner);
        let func = self.units[owner].func();
        match &self.focus {
            Some(Focus::Units(units, precision)) if units.contains(&unit) => *precision,
            Some(Focus::Functions(funcs, precision)) if funcs.contains(&func) => *precision,
            _ => self.precision,
        }
    }

    /// Divides the units with an alarm for an `open` obligation into groups of about equal steps.
    /// Neighbours, which often call each other, stay together.
    fn open_groups(&self, open: &FxHashSet<Obligation>) -> Vec<Group> {
        let is_open = |&unit: &Unit| {
            let last = self.units[unit].last.as_ref();
            last.is_some_and(|last| last.log.alarms.keys().any(|alarm| open.contains(alarm)))
        };
        let units = Vec::from_iter(self.units.ids().filter(is_open));
        let total: u64 = units.iter().map(|&unit| self.units[unit].steps()).sum();
        let mut groups: Vec<Group> = Vec::new();
        for unit in units {
            if groups.last().is_none_or(|last| last.steps * GROUPS >= total) {
                groups.push(Group::default());
            }
            let last = groups.last_mut().expect("there is one");
            last.units.insert(unit);
            last.steps += self.units[unit].steps();
        }
        groups
    }

    /// A copy of this fixpoint in which `units` are stale, and have a higher `precision`.
    pub(crate) fn reopened(
        &self,
        domain: &mut dyn AnyDomain,
        units: FxHashSet<Unit>,
        precision: Precision,
    ) -> Self {
        let mut copy = self.clone();
        if let Some(Focus::Functions(_, higher @ Precision { extent: Extent::Whole, .. })) =
            self.focus
        {
            // The units that become stale must not enlarge the invariants that it has found.
            copy.precision = higher;
        }
        copy.seeds.retain(|site, _| !units.contains(&site.unit));
        units.iter().for_each(|&unit| copy.units.make_stale(domain, unit));
        Self { focus: Some(Focus::Units(units, precision)), ..copy }
    }
}

/// The reachable callers of each function that `is_wanted` accepts, by the index of that function.
fn callers(functions: &Functions, mut is_wanted: impl FnMut(FuncId) -> bool) -> Vec<Vec<FuncId>> {
    let mut callers = vec![Vec::new(); functions.cfg.funcs().len()];
    for caller in functions.calls.reachable([functions.cfg.main()]) {
        for &callee in functions.calls.callees(caller).iter().filter(|&&it| is_wanted(it)) {
            callers[callee.index()].push(caller);
        }
    }
    callers
}

impl Pass<'_> {
    /// Raises the precision of the functions `open`, and of the callers into which that `precision`
    /// inlines them.
    pub(crate) fn focus_on(&mut self, open: BTreeSet<FuncId>, precision: Precision) {
        let outside = std::mem::replace(&mut self.precision, precision);
        let functions = self.functions;
        let hosts = callers(functions, |callee| self.cfg.is_model(callee) || self.is_small(callee));
        self.precision = outside;
        let funcs = cfa::reachable(open, |func| hosts[func.index()].clone());
        self.solver.focus_on_functions(funcs, self.cfg.main(), precision);
    }
}

impl Analyser<dyn AnyDomain> {
    /// The functions with a guard that is not proved, or with a call of an error function or an
    /// unsupported construct that may be reached. The `ignored` targets do not count. Empty if the code is
    /// no module.
    pub(crate) fn open_functions(&self, ignored: &BTreeSet<PointId>) -> BTreeSet<FuncId> {
        let Cfg::Module(checked) = &self.functions.cfg else { return BTreeSet::new() };
        let reachable = self.reachable();
        let is_open = |&it: &PointId| reachable.reaches(it) && !ignored.contains(&it);
        let guards = checked.guards.iter().filter(|it| it.target.as_ref().is_some_and(is_open));
        let mut open = BTreeSet::from_iter(guards.map(|guard| guard.user));
        for check in Check::all(checked, &Property::default_errors()) {
            if !matches!(check.kind, CheckKind::Fault(_)) {
                let targets = check.targets.iter().copied().filter(is_open);
                open.extend(targets.map(|target| checked.flow.func(target)));
            }
        }
        open
    }

    /// The functions on which the open checks depend most: those that have such a check or its
    /// [origin](crate::Alarm::origin), the functions that those call, and all their callers.
    pub(crate) fn needed_functions(&self) -> FxHashSet<FuncId> {
        let (cfg, calls) = (&self.functions.cfg, &self.functions.calls);
        let definitions = cfa::Definitions::of(cfg.checked());
        let origins = self.findings.obligations.values().flatten().filter_map(|it| it.origin);
        let mut open = self.open_functions(&BTreeSet::new());
        open.extend(origins.filter_map(|span| definitions.function_at(span)));
        let callers = callers(&self.functions, |_| true);
        let mut needed = cfa::reachable(open.iter().copied(), |func| callers[func.index()].clone());
        needed.extend(open.iter().flat_map(|&func| calls.callees(func)));
        needed
    }

    /// Analyses the units with open checks again with `precision`, in copies of the `fixpoint` and
    /// of the domain, whose type is `D`. A group whose analysis does not end adds no results.
    ///
    /// # Errors
    /// If a self-check fails.
    pub(crate) fn resume_in_groups<D: Interpretable + Clone + Send + Sync>(
        &mut self,
        cx: &Cx,
        fixpoint: &Solver,
        precision: Precision,
    ) -> Result<(), Stop> {
        let (units, template) = (&fixpoint.units, self.copy_with(()));
        let domain = self.domain.get::<D>();
        // What a unit changes in the others does not cost less if its group is small.
        let least_steps = units.ids().map(|unit| units[unit].steps()).sum::<u64>() / GROUPS;
        let resume = |cx: &Cx, group: Group| {
            let mut domain = domain.clone();
            let solver = fixpoint.reopened(&mut domain, group.units, precision);
            let mut copy = template.copy_with(domain);
            let max_steps = MIN_GROUP_STEPS + GROUP_EFFORT * group.steps.max(least_steps);
            let limited = Precision { max_steps, ..fixpoint.precision };
            copy.erased().solve(cx, solver, limited, &Request::default())?;
            Ok(copy.findings)
        };
        let open = self.findings.open_except(&self.functions.cfg, &self.ignored);
        let results = self.threads.map(cx, fixpoint.open_groups(&open), resume);
        for result in results {
            match result {
                Ok(findings) => self.findings.meet(&findings),
                Err(stop @ Stop::Internal(_)) => return Err(stop),
                Err(_) => {}
            }
        }
        Ok(())
    }
}
