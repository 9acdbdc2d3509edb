// SPDX-License-Identifier: Apache-2.0
//! The guards of recursive calls.
//!
//! Some calls of a recursion are *counted*, at least one on each cycle. A ghost parameter holds their number, the
//! *level*. Half of the levels that fit are free. Beyond them, a counted call must move a [`Measure`] within a window
//! that is as wide as the other half. So an analysis may prove a guard by the level, if it explores all executions,
//! or by the range of a variable of the program.

use std::collections::{BTreeMap, BTreeSet};

use cfa::termination::Direction;
use cfa::{
    Adjacency, BinOp, Builder, ExprId, FuncId, IntTy, Module, Op, Operands, Scope, Span, VarId,
};
use cfa_analysis::Bodies;
use cfa_analysis::memory::NeedsExternalsInMemory;
use itertools::Itertools;

use crate::budget::{Budget, least_of_caller};
use crate::calls::{Call, Calls};
use crate::counters::Counter;
use crate::parameters::Parameter;
use crate::values::Values;
use crate::{Frames, Prologues, Surveyor, exceeds};

const LEVEL: IntTy = IntTy { bits: 32, signed: false };
/// The most levels that a proof allows.
const MAX_LEVELS: u64 = 1 << 24;
/// The most levels to which a search is asked to go for a violation. Only the run of a test case goes deeper.
const MAX_SEARCHED_LEVELS: u64 = 1 << 14;

/// A value that bounds the depth of a recursion.
enum Measure {
    Parameter(Parameter),
    Counter(Counter),
}

/// What a [`Measure`] adds to a module.
#[derive(Default)]
pub(crate) struct Progress {
    /// The condition under which the measure does not justify a level, by the edge before which it is tested.
    pub(crate) doubts: BTreeMap<usize, ExprId>,
    /// Assignments to ghost variables, each with the edge that it precedes.
    pub(crate) updates: Vec<(usize, Op)>,
}

/// A strongly connected component of the call graph with a function of the user.
pub(crate) struct Recursion<'c> {
    /// In ascending order.
    pub(crate) functions: Vec<FuncId>,
    /// The calls within it, and those that enter it.
    pub(crate) calls: Vec<&'c Call>,
    pub(crate) entries: Vec<&'c Call>,
    /// For each of the `calls`, whether it is counted.
    is_counted: Vec<bool>,
    measure: Option<Measure>,
}

impl<'c> Recursion<'c> {
    pub(crate) fn all(module: &Module, calls: &'c Calls) -> Vec<Self> {
        let mut of_components = BTreeMap::<usize, [Vec<&Call>; 2]>::new();
        for call in calls.nested.iter().filter(|call| calls.is_recursive(call)) {
            of_components.entry(calls.component(call.callee)).or_default()[0].push(call);
        }
        for call in calls.nested.iter().filter(|call| !calls.is_recursive(call)) {
            if let Some([_, entries]) = of_components.get_mut(&calls.component(call.callee)) {
                entries.push(call);
            }
        }
        let new = |[calls, entries]: [Vec<&'c Call>; 2]| {
            let functions = calls.iter().map(|call| call.caller).sorted().dedup().collect();
            let mut new = Self { functions, calls, entries, is_counted: Vec::new(), measure: None };
            new.is_counted = new.back_edges(module);
            new
        };
        let is_users = |it: &Self| it.functions.iter().any(|&func| !module.is_model(func));
        of_components.into_values().map(new).filter(is_users).collect()
    }

    /// The position of a function among those of the recursion.
    pub(crate) fn position(&self, func: FuncId) -> usize {
        self.functions.binary_search(&func).expect("the function belongs to the recursion")
    }

    /// The function by which the recursion is entered first.
    pub(crate) fn head(&self) -> FuncId {
        self.entries.first().map_or(self.functions[0], |call| call.callee)
    }

    /// For each function, the positions of its calls.
    pub(crate) fn calls_by_caller(&self) -> Adjacency {
        let pairs = self.calls.iter().enumerate().map(|(at, it)| (self.position(it.caller), at));
        Adjacency::with_items(self.functions.len(), pairs)
    }

    /// For each call, whether it closes a cycle in a depth-first search, or is one of the library. The library
    /// passes no level on.
    fn back_edges(&self, module: &Module) -> Vec<bool> {
        let calls_of = self.calls_by_caller();
        let mut is_back = Vec::from_iter(self.calls.iter().map(|it| module.is_model(it.caller)));
        // For each function, `None` until it is visited, and then whether it is on the path.
        let mut is_active = vec![None; self.functions.len()];
        for root in [self.position(self.head())].into_iter().chain(0..self.functions.len()) {
            let mut path = Vec::from_iter(is_active[root].is_none().then_some((root, 0)));
            while let Some((func, next)) = path.pop() {
                let call = calls_of.of(func).get(next).map(|&at| at as usize);
                is_active[func] = Some(call.is_some());
                let Some(call) = call else { continue };
                path.push((func, next + 1));
                let callee = self.position(self.calls[call].callee);
                match is_active[callee] {
                    None if !is_back[call] => path.push((callee, 0)),
                    state => is_back[call] |= state == Some(true),
                }
            }
        }
        is_back
    }

    /// The strongly connected components of the functions without the counted calls, and the callees of each function.
    fn uncounted(&self, is_counted: &[bool]) -> (Vec<u32>, Adjacency) {
        let calls = self.calls.iter().zip(is_counted).filter(|(_, is_counted)| !**is_counted);
        let pairs = calls.map(|(it, _)| (self.position(it.caller), self.position(it.callee)));
        let callees = Adjacency::with_items(self.functions.len(), pairs);
        let successor = |func, at: usize| Some(*callees.of(func).get(at)? as usize);
        (cfa::components(self.functions.len(), successor), callees)
    }

    /// Whether each cycle has a counted call.
    pub(crate) fn is_cut_by(&self, is_counted: &[bool]) -> bool {
        let (components, callees) = self.uncounted(is_counted);
        components.iter().all_unique()
            && (0..components.len()).all(|func| !callees.of(func).contains(&(func as u32)))
    }

    /// The greatest sum of the sizes of the frames between two counted calls.
    pub(crate) fn size_of_level(&self, size: impl Fn(FuncId) -> u64) -> u64 {
        let (components, callees) = self.uncounted(&self.is_counted);
        let mut sums = vec![0u64; self.functions.len()];
        for func in (0..sums.len()).sorted_by_key(|&func| components[func]) {
            let below = callees.of(func).iter().map(|&callee| sums[callee as usize]).max();
            sums[func] = size(self.functions[func]).saturating_add(below.unwrap_or(0));
        }
        sums.into_iter().max().unwrap_or(0)
    }

    /// Looks for a measure, which then decides which calls are counted.
    pub(crate) fn find_measure(
        &mut self,
        module: &Module,
        bodies: &Bodies,
        surveyor: &mut Surveyor<'_>,
    ) -> Result<(), NeedsExternalsInMemory> {
        if self.functions.iter().any(|&func| module.is_model(func)) {
            return Ok(());
        }
        let jumps = Vec::from_iter(self.calls.iter().flat_map(|it| &it.jump).flatten().copied());
        let values = self.functions.iter().map(|&func| Values::new(module, bodies, func, &jumps));
        let values = Vec::from_iter(values);
        let parameter = Parameter::best(module, bodies, self, &values);
        if parameter.as_ref().is_none_or(|it| !it.is_depth())
            && let Some(counter) = Counter::find(module, bodies, self, &values, surveyor)?
        {
            (self.is_counted, self.measure) =
                (counter.is_counted.clone(), Some(Measure::Counter(counter)));
        } else if let Some(parameter) = parameter {
            (self.is_counted, self.measure) =
                (parameter.counted_calls(), Some(Measure::Parameter(parameter)));
        }
        Ok(())
    }

    fn counted(&self) -> impl Iterator<Item = &'c Call> {
        self.calls.iter().zip(&self.is_counted).filter(|(_, it)| **it).map(|(call, _)| *call)
    }

    /// The place of the check of each function that counted calls enter: the first of these calls.
    fn spans(&self, module: &Module) -> BTreeMap<FuncId, Span> {
        let mut spans = BTreeMap::new();
        for call in self.counted() {
            let span = module.graph.edges[call.edge].span;
            spans
                .entry(call.callee)
                .and_modify(|it: &mut Span| *it = span.min(*it))
                .or_insert(span);
        }
        spans
    }
}

/// The condition that `value` lies outside a window of `width` values around 0. Most of them are positive.
pub(crate) fn is_outside_window(module: &mut Module, value: ExprId, width: u64) -> ExprId {
    if width == 0 {
        return module.exprs.truth_const(true);
    }
    let low = if module.exprs.ty(value).signed { -i128::from(width / 16) } else { 0 };
    module.exprs.outside(value, low, low + i128::from(width) - 1)
}

/// The condition that `new` is no step from `old` in a `direction`.
pub(crate) fn is_no_step(
    module: &mut Module,
    [old, new]: [ExprId; 2],
    direction: Direction,
) -> ExprId {
    match direction {
        Direction::Increases => module.exprs.cmp(cfa::CmpOp::Le, new, old),
        Direction::Decreases => module.exprs.cmp(cfa::CmpOp::Le, old, new),
    }
}

/// Passes the levels through the `recursions`, and guards their counted calls.
pub(crate) fn guard(
    module: &mut Module,
    recursions: &[Recursion<'_>],
    frames: &Frames,
    budget: &Budget<'_>,
    prologues: &mut Prologues,
) {
    let functions = recursions.iter().flat_map(|recursion| &recursion.functions).copied();
    let levels = add_levels(module, functions.filter(|&it| !module.is_model(it)).collect());
    for recursion in recursions {
        let (head, spans) = (recursion.head(), recursion.spans(module));
        let fitting = budget.levels(head).min(MAX_LEVELS);
        let (free, window) = (fitting.div_ceil(2), fitting / 2);
        let Progress { mut doubts, updates } = match &recursion.measure {
            Some(Measure::Parameter(it)) => it.progress(module, recursion, window, prologues),
            Some(Measure::Counter(it)) => it.progress(module, recursion, window),
            None => Progress::default(),
        };
        let free = if recursion.measure.is_some() { free } else { fitting };
        let least = recursion.counted().map(|call| least_of_caller(frames, call)).min();
        let most_levels = budget.most_left(head).zip(least);
        let most_levels = most_levels.and_then(|(left, least)| left.checked_div(least));
        let most_levels = most_levels.filter(|&levels| levels <= MAX_SEARCHED_LEVELS);
        let guards = |module: &mut Module, func, span, doubt, most_levels: Option<u64>| {
            let mut conditions = [false, true].map(|it| module.exprs.truth_const(it));
            if let Some(&level) = levels.get(&func) {
                let level = module.read(level);
                if let Some(last_free) = free.checked_sub(1) {
                    conditions[1] = exceeds(module, level, last_free);
                }
                conditions[1] = module.exprs.and(conditions[1], doubt);
                let is_too_deep = exceeds(module, level, most_levels.unwrap_or(u64::MAX));
                conditions[0] = module.exprs.and(is_too_deep, doubt);
            }
            crate::guards(module, span, conditions, Operands::None)
        };
        for (call, &is_counted) in recursion.calls.iter().zip(&recursion.is_counted) {
            if is_counted && [call.caller, call.callee].iter().any(|it| levels.contains_key(it)) {
                let doubt = doubts.remove(&call.edge).unwrap_or(module.exprs.truth_const(true));
                let ops = guards(module, call.caller, spans[&call.callee], doubt, most_levels);
                crate::insert_before(module, call.edge, ops);
            }
            if let Some(&level) =
                levels.get(&call.caller).filter(|_| levels.contains_key(&call.callee))
            {
                pass_level(module, call, level, is_counted);
            }
        }
        let first = *spans.values().min().expect("each cycle has a counted call");
        for (edge, doubt) in doubts {
            let ops = guards(module, module.func_of(edge), first, doubt, None);
            crate::insert_before(module, edge, ops);
        }
        for (edge, op) in updates {
            crate::insert_before(module, edge, vec![op]);
        }
    }
}

/// Gives each of the `functions` a last parameter for its level, for which all calls pass 0.
fn add_levels(module: &mut Module, functions: BTreeSet<FuncId>) -> BTreeMap<FuncId, VarId> {
    let mut levels = BTreeMap::new();
    if functions.is_empty() {
        return levels;
    }
    for func in functions {
        let level = module.ghost("level", LEVEL, Scope::Local(func));
        module.funcs[func.index()].params.push(level);
        levels.insert(func, level);
    }
    let value = module.exprs.constant(LEVEL, 0);
    for edge in &mut module.graph.edges {
        if let Op::Call { callee, args, .. } = &mut edge.op
            && levels.contains_key(callee)
        {
            args.push(value);
        }
    }
    if let Some(&var) = levels.get(&module.main) {
        Builder::at_startup(module, vec![Op::Assign { var, value }]);
    }
    levels
}

/// Lets a `call` pass on the `level` of its caller, or the next one if it `is_counted`.
fn pass_level(module: &mut Module, call: &Call, level: VarId, is_counted: bool) {
    let (own, step) = (module.read(level), module.exprs.constant(LEVEL, is_counted.into()));
    let value = if is_counted { module.exprs.binary(BinOp::Add, own, step) } else { own };
    match &mut module.graph.edges[call.edge].op {
        Op::Call { args, .. } => *args.last_mut().expect("the level is a parameter") = value,
        marker => *marker = Op::Assign { var: level, value },
    }
}
