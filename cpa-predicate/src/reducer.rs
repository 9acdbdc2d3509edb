// SPDX-License-Identifier: Apache-2.0
//! Reduce and expand operators for block-abstraction memoization (Wonisch and Wehrheim, 2012,
//! sections 3.2 and 3.3).
//!
//! BAM blocks begin and end at abstraction states. Reduction projects onto the predicates that
//! mention something the block accesses. Expansion applies the exit formula as a summary on the
//! caller's path: it havocs everything the block writes and assumes the formula, which preserves
//! the frame. Recursive calls save the caller's locals as in an unrolling.
//!
//! A predicate that is needed inside a block but irrelevant to it cannot change there, so it is
//! tracked at the block's entry instead.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use cfa::{BlockId, EdgeId, FuncId, NodeId, Op, Scope as VarScope};
use cfa_analysis::{Block, Blocks};
use cpa_core::{Cx, Reducer, Site, Step, Stop, Unfolding};
use rustc_hash::FxHashMap;
use smt::SymId;
use smt::path::{PathFormula, Stmt};

use crate::activations::Activations;
use crate::cpa::{PredicateCpa, PredicateState};
use crate::formula::Formula;
use crate::manager::Manager;
use crate::precision::{Precision, PredId, Scope};
use crate::region::{RegionId, RegionNode};

/// The memory arrays and heap pointer accessed by a piece of code.
#[derive(Clone, Default)]
struct Footprint {
    touched: BTreeSet<SymId>,
    written: BTreeSet<SymId>,
}

/// The relevance of a predicate to a block.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Relevance {
    /// Mentions something the block accesses.
    Relevant,
    /// Mentions nothing the block accesses.
    Irrelevant,
    /// Mentions variables that do not exist inside the block.
    OutOfScope,
}

/// Determines the relevant predicates of each BAM block.
pub struct BlockPredicates {
    blocks: Rc<Blocks>,
    /// The footprint of each block.
    memory: Vec<Footprint>,
    /// Memoises [`Self::relevance`].
    known: RefCell<FxHashMap<(BlockId, FuncId, PredId), Relevance>>,
}

impl BlockPredicates {
    /// Computes the footprints of `blocks`, which must belong to the manager's program.
    ///
    /// # Errors
    /// [`Stop::Internal`] if an edge cannot be encoded.
    pub fn new(manager: &mut Manager, blocks: Rc<Blocks>) -> Result<Self, Stop> {
        let program = std::sync::Arc::clone(manager.encoder.program());
        let mut functions = vec![Footprint::default(); program.funcs.len()];
        let mut edges = vec![Footprint::default(); program.edges.len()];
        for id in program.edge_ids() {
            let steps = match program.edge(id).op {
                Op::Call { .. } => vec![Step::Enter(id), Step::Leave(id)],
                _ => vec![Step::Edge(id)],
            };
            for step in steps {
                add_footprint(manager, step, &mut edges[id.index()])?;
            }
            let func = program.node(program.edge(id).src).func;
            functions[func.index()].touched.extend(&edges[id.index()].touched);
            functions[func.index()].written.extend(&edges[id.index()].written);
        }
        let mut memory = Vec::new();
        for id in blocks.ids() {
            let block = blocks.get(id);
            let mut all = Footprint::default();
            let own = block
                .own
                .iter()
                .flat_map(|&node| &program.node(node).leaving)
                .map(|edge| &edges[edge.index()]);
            let called = block.functions.iter().map(|func: &FuncId| &functions[func.index()]);
            for part in own.chain(called) {
                all.touched.extend(&part.touched);
                all.written.extend(&part.written);
            }
            memory.push(all);
        }
        Ok(Self { blocks, memory, known: RefCell::default() })
    }

    /// The relevance of a predicate at the locations of function `at`. Locals of other activations
    /// of recursive functions are out of scope.
    fn relevance(
        &self,
        manager: &Manager,
        id: BlockId,
        at: FuncId,
        predicate: PredId,
    ) -> Relevance {
        if let Some(&known) = self.known.borrow().get(&(id, at, predicate)) {
            return known;
        }
        let block = self.blocks.get(id);
        let program = manager.encoder.program();
        let symbols = manager.terms.symbols(manager.predicates.atom(predicate));
        let mut seen = symbols.is_empty();
        let mut out_of_scope = false;
        for (symbol, _) in symbols {
            match manager.encoder.variable(symbol) {
                Some(var) => {
                    seen |= block.vars.contains(&var);
                    let own = match program.var(var).scope {
                        VarScope::Global => true,
                        VarScope::Local(func) => func == block.func || func == at,
                    };
                    out_of_scope |= block.recursive && !own;
                }
                None if self.memory.iter().any(|memory| memory.touched.contains(&symbol)) => {
                    seen |= self.memory[id.index()].touched.contains(&symbol);
                }
                // A saved local of another activation.
                None => out_of_scope = true,
            }
        }
        let relevance = match (seen, out_of_scope) {
            (_, true) => Relevance::OutOfScope,
            (true, false) => Relevance::Relevant,
            (false, false) => Relevance::Irrelevant,
        };
        self.known.borrow_mut().insert((id, at, predicate), relevance);
        relevance
    }

    /// Whether a predicate is relevant at the entry and exits of a block.
    fn is_relevant(&self, manager: &Manager, id: BlockId, predicate: PredId) -> bool {
        self.relevance(manager, id, self.blocks.get(id).func, predicate) == Relevance::Relevant
    }

    /// Whether a block may change the value of a predicate.
    fn may_change(&self, manager: &Manager, id: BlockId, predicate: PredId) -> bool {
        let block = self.blocks.get(id);
        let symbols = manager.terms.symbols(manager.predicates.atom(predicate));
        symbols.into_iter().any(|(symbol, _)| match manager.encoder.variable(symbol) {
            Some(var) => {
                block.writes.contains(&var) || block.decides(manager.encoder.program(), var)
            }
            None => self.memory[id.index()].written.contains(&symbol),
        })
    }

    /// The symbols to havoc before assuming a block's summary.
    fn written(&self, manager: &mut Manager, id: BlockId) -> BTreeSet<SymId> {
        let vars = self.blocks.get(id).writes.iter();
        let mut symbols: BTreeSet<SymId> =
            vars.map(|&var| manager.encoder.symbol(&mut manager.terms, var)).collect();
        symbols.extend(&self.memory[id.index()].written);
        symbols
    }

    /// Additional predicates after a return: those of the callee's exit, with the return variable
    /// renamed to the result. This saves one refinement per call site.
    pub(crate) fn returned(
        &self,
        manager: &mut Manager,
        precision: &Precision,
        step: Step,
    ) -> Vec<PredId> {
        let program = std::sync::Arc::clone(manager.encoder.program());
        let (Step::Leave(call), Op::Call { callee, result, .. }) =
            (step, &program.edge(step.edge()).op)
        else {
            return Vec::new();
        };
        let (Some(block), Some(body)) =
            (self.blocks.of_call(&program, call), program.func(*callee).body)
        else {
            return Vec::new();
        };
        let at_exit = precision.tracked(&Precision::default(), *callee, body.exit);
        let ret =
            program.func(*callee).ret.map(|ret| manager.encoder.symbol(&mut manager.terms, ret));
        let result = result.map(|result| manager.encoder.symbol(&mut manager.terms, result));
        let mut found = Vec::new();
        for &predicate in at_exit.iter() {
            if !self.is_relevant(manager, block, predicate) {
                continue;
            }
            let atom = manager.predicates.atom(predicate);
            let is_local = |symbol| {
                let var = manager.encoder.variable(symbol).map(|var| program.var(var).scope);
                var == Some(VarScope::Local(*callee)) && !(Some(symbol) == ret && result.is_some())
            };
            if manager.terms.symbols(atom).into_iter().any(|(symbol, _)| is_local(symbol)) {
                continue;
            }
            let renamed = manager.terms.substitute(atom, &mut |terms, symbol, _| {
                if Some(symbol) == ret { Some(terms.var(result?, 0)) } else { None }
            });
            found.push(manager.predicates.intern(renamed));
        }
        found
    }

    /// The block that begins at a location.
    fn begins(&self, program: &cfa::Program, node: NodeId) -> Option<BlockId> {
        let of_function = || {
            let func = program.node(node).func;
            self.blocks.of_function(func).filter(|&id| self.blocks.get(id).entry == node)
        };
        self.blocks.of_head(node).or_else(of_function)
    }

    /// Additional predicates at a block entry: those needed inside the block but irrelevant to it.
    pub(crate) fn lifted(
        &self,
        manager: &Manager,
        precision: &Precision,
        node: NodeId,
    ) -> Vec<PredId> {
        let program = manager.encoder.program();
        let Some(id) = self.begins(program, node) else { return Vec::new() };
        let block = self.blocks.get(id);
        let mut lifted = Vec::new();
        for (scope, predicates) in precision.iter() {
            let Scope::Location(there) = scope else { continue };
            if inside(program, block, there) {
                let func = program.node(there).func;
                let outside =
                    |p: &PredId| self.relevance(manager, id, func, *p) == Relevance::Irrelevant;
                lifted.extend(predicates.iter().copied().filter(outside));
            }
        }
        lifted
    }
}

/// Whether a location belongs to a block or to something called in it.
fn inside(program: &cfa::Program, block: &Block, node: NodeId) -> bool {
    let func = program.node(node).func;
    let called = block.functions.contains(&func) && (func != block.func || block.recursive);
    block.own.contains(&node) || block.exits.contains(&node) || called
}

fn add_footprint(manager: &mut Manager, step: Step, memory: &mut Footprint) -> Result<(), Stop> {
    let statements = manager.encoder.statements(&mut manager.terms, step)?;
    for statement in statements {
        let (term, written) = match statement {
            Stmt::Skip => continue,
            Stmt::Assume(cond) => (Some(cond), None),
            Stmt::Assign(symbol, value) => (Some(value), Some(symbol)),
            Stmt::Havoc(symbol) => (None, Some(symbol)),
        };
        let read = term.into_iter().flat_map(|term| manager.terms.symbols(term)).map(|(s, _)| s);
        let special = |symbol: &SymId| manager.encoder.variable(*symbol).is_none();
        memory.touched.extend(read.chain(written).filter(special));
        memory.written.extend(written.filter(special));
    }
    Ok(())
}

/// The reduce and expand operators that BAM needs for the Predicate CPA.
pub struct PredicateReducer {
    manager: Rc<RefCell<Manager>>,
    predicates: Rc<BlockPredicates>,
    /// Block numbers for reduced states. They count down, while those of the CPA count up.
    next: u64,
}

impl PredicateReducer {
    /// Creates the reducer. The CPA must get the same `predicates` via
    /// [`PredicateCpa::over_blocks`].
    pub fn new(manager: Rc<RefCell<Manager>>, predicates: Rc<BlockPredicates>) -> Self {
        Self { manager, predicates, next: u64::MAX }
    }

    fn region(state: &PredicateState) -> Result<RegionId, Stop> {
        match state.formula() {
            Formula::Region(region) if state.is_abstraction() => Ok(region),
            Formula::Region(_) | Formula::Term(_) => {
                Err(Stop::Internal("a block begins or ends at an intermediate state".to_owned()))
            }
        }
    }
}

impl Reducer for PredicateReducer {
    type Cpa = PredicateCpa;

    fn reduce(
        &mut self,
        _cx: &mut Cx,
        block: BlockId,
        entry: &PredicateState,
    ) -> Result<PredicateState, Stop> {
        let region = Self::region(entry)?;
        let manager = &mut *self.manager.borrow_mut();
        let predicates = Rc::clone(&self.predicates);
        let tracked: Rc<[PredId]> = entry
            .tracked()
            .iter()
            .copied()
            .filter(|&p| predicates.is_relevant(manager, block, p))
            .collect();
        let keep = |manager: &Manager, p| predicates.is_relevant(manager, block, p);
        let region = manager.project(region, &keep, &mut FxHashMap::default())?;
        self.next -= 1;
        let block = self.predicates.blocks.get(block);
        // Any function of the call-graph cycle may already be active.
        let calls = Activations::of(
            block.cycle.iter().copied().filter(|&func| func != block.func).chain([block.func]),
        );
        Ok(PredicateState::new(Formula::Region(region), self.next, tracked, calls))
    }

    fn reduce_precision(&mut self, block: BlockId, precision: &Precision) -> Precision {
        let manager = self.manager.borrow();
        let program = manager.encoder.program();
        let data = self.predicates.blocks.get(block);
        precision.restrict(
            |scope| match scope {
                Scope::Location(node) => inside(program, data, node),
                Scope::Function(func) => data.func == func || data.functions.contains(&func),
                Scope::Global => true,
            },
            |scope, predicate| {
                let func = match scope {
                    Scope::Location(node) => program.node(node).func,
                    Scope::Function(func) => func,
                    Scope::Global => data.func,
                };
                self.predicates.relevance(&manager, block, func, predicate) == Relevance::Relevant
            },
        )
    }

    fn expand(
        &mut self,
        _cx: &mut Cx,
        site: &Site<'_, PredicateState>,
        exit: &PredicateState,
    ) -> Result<PredicateState, Stop> {
        Self::region(exit)?;
        let manager = &mut *self.manager.borrow_mut();
        let program = std::sync::Arc::clone(manager.encoder.program());
        let (mut path, calls): (PathFormula, Activations) = match site.call {
            Some(call) => {
                let step = Step::Enter(call);
                (site.caller.follow(manager, step)?, site.caller.calls().after(&program, step))
            }
            None => {
                Self::region(site.entry)?;
                (site.entry.path().clone(), site.entry.calls().clone())
            }
        };
        for symbol in self.predicates.written(manager, site.block) {
            path.apply(&mut manager.terms, &Stmt::Havoc(symbol));
        }
        let summary = manager.formula_term(exit.formula());
        path.apply(&mut manager.terms, &Stmt::Assume(summary));
        Ok(site.caller.inside(Rc::new(path), calls))
    }

    fn expand_precision(&mut self, outer: &Precision, inner: &Precision) -> Precision {
        outer.union(inner)
    }

    fn unfold(
        &mut self,
        at: &Unfolding<'_, PredicateState>,
        inner: &PredicateState,
    ) -> PredicateState {
        let manager = self.manager.borrow();
        let same = at
            .entry
            .tracked()
            .iter()
            .filter(|&&p| !self.predicates.may_change(&manager, at.block, p));
        let mut tracked: Vec<PredId> = inner.tracked().iter().chain(same).copied().collect();
        tracked.sort_unstable();
        tracked.dedup();
        let calls = at.before.calls().after(manager.encoder.program(), at.step);
        inner.unfolded(tracked.into(), calls)
    }

    fn rebuild(
        &mut self,
        _call: EdgeId,
        _caller: &PredicateState,
        returned: &PredicateState,
    ) -> PredicateState {
        // The return step has already restored the caller's locals.
        returned.clone()
    }

    fn hash(&self, state: &PredicateState) -> u64 {
        match state.formula() {
            Formula::Region(region) => u64::from(region.0),
            Formula::Term(_) => 0,
        }
    }
}

impl Manager {
    /// Existentially quantifies, in the BDD `region`, the predicates that `keep` rejects. `cache`
    /// memoises the results for subdiagrams.
    fn project(
        &mut self,
        region: RegionId,
        keep: &dyn Fn(&Manager, PredId) -> bool,
        cache: &mut FxHashMap<RegionId, RegionId>,
    ) -> Result<RegionId, Stop> {
        if let Some(&known) = cache.get(&region) {
            return Ok(known);
        }
        let RegionNode::Decision { var, high, low } = self.regions.node(region) else {
            return Ok(region);
        };
        let (low, high) = (self.project(low, keep, cache)?, self.project(high, keep, cache)?);
        let projected = if keep(self, PredId(var)) {
            let predicate = self.regions.var(var)?;
            self.regions.ite(predicate, high, low)?
        } else {
            self.regions.or(high, low)?
        };
        cache.insert(region, projected);
        Ok(projected)
    }
}
