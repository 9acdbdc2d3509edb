// SPDX-License-Identifier: Apache-2.0
//! Abstract states.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::{BinOp, IntTy, Program, RegionId, Scope, VarId};
use cfa_analysis::Effects;
use indexmap::IndexMap;
use numeric::Interval;

use crate::constraints::Constraints;
use crate::linear::{Linear, Symbol};
use crate::memory::Contents;

/// The most relations, disequalities and memoised operations that survive garbage collection.
const MAX_FACTS: usize = 48;

/// What all states of one analysis share.
pub(crate) struct Context<'p> {
    pub(crate) program: &'p Program,
    pub(crate) next_symbol: Cell<Symbol>,
    /// Older symbols occur at an enclosing loop head and are never collected.
    pub(crate) pinned: Cell<Symbol>,
    /// The forms over pinned symbols that were compared with zero; they suggest invariants.
    pub(crate) comparisons: RefCell<BTreeSet<Linear>>,
}

impl<'p> Context<'p> {
    pub(crate) fn new(program: &'p Program) -> Self {
        Self {
            program,
            next_symbol: Cell::new(0),
            pinned: Cell::new(0),
            comparisons: RefCell::default(),
        }
    }

    /// Whether the fixpoint iteration of a loop or a recursion is under way.
    pub(crate) fn is_in_fixpoint(&self) -> bool {
        self.pinned.get() > 0
    }

    pub(crate) fn fresh(&self) -> Symbol {
        self.next_symbol.replace(self.next_symbol.get() + 1)
    }

    pub(crate) fn note_comparison(&self, form: &Linear) {
        if form.as_constant().is_none() && form.is_older(self.pinned.get()) {
            self.comparisons.borrow_mut().insert(form.clone());
        }
    }
}

/// A nonlinear operation whose result has been given a symbol.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Operation {
    /// `None` for the reduction of the first operand into the type.
    pub(crate) op: Option<BinOp>,
    pub(crate) ty: IntTy,
    pub(crate) operands: [Linear; 2],
}

/// The concrete states in which, for some solution of the constraints, each variable and cell of `w`
/// bits is congruent to its form modulo `2^w`.
#[derive(Clone)]
pub(crate) struct State<'c> {
    pub(crate) context: &'c Context<'c>,
    /// Absent variables are unconstrained.
    pub(crate) vars: BTreeMap<VarId, Linear>,
    pub(crate) memory: BTreeMap<RegionId, Rc<Contents>>,
    pub(crate) constraints: Constraints,
    /// The symbols that are the addresses of distinct dynamic objects, with their sizes.
    pub(crate) objects: BTreeMap<Symbol, Linear>,
    pub(crate) operations: IndexMap<Operation, Linear>,
    /// The size after the last garbage collection.
    collected: usize,
}

impl<'c> State<'c> {
    pub(crate) fn top(context: &'c Context<'c>) -> Self {
        Self {
            context,
            vars: BTreeMap::new(),
            memory: BTreeMap::new(),
            constraints: Constraints::default(),
            objects: BTreeMap::new(),
            operations: IndexMap::new(),
            collected: 0,
        }
    }

    /// Any value of an interval.
    pub(crate) fn unknown(&mut self, range: Interval) -> Linear {
        if let Some(value) = range.as_constant()
            && value.abs() < 1 << 100
        {
            return Linear::constant(value);
        }
        let symbol = self.context.fresh();
        self.constraints.symbols.insert(symbol, range);
        Linear::symbol(symbol)
    }

    pub(crate) fn havoc(&mut self, var: VarId) {
        let value = self.unknown(Interval::of_type(self.context.program.var(var).ty));
        self.vars.insert(var, value);
    }

    /// States are joined only with those that have made the same allocations and agree on constant
    /// temporaries, such as results, truth values and the metadata of pointers.
    pub(crate) fn partition(&self) -> (BTreeSet<Symbol>, Vec<(VarId, i128)>) {
        let program = self.context.program;
        let is_key = |var: VarId| {
            program.var(var).temporary && program.var(var).scope != Scope::Global
                || program.heap_counter == Some(var)
        };
        let keys = self.vars.iter().filter(|(var, _)| is_key(**var));
        (
            self.objects.keys().copied().collect(),
            keys.filter_map(|(&var, value)| Some((var, value.as_constant()?))).collect(),
        )
    }

    fn size(&self) -> usize {
        let Constraints { symbols, relations, non_zero } = &self.constraints;
        symbols.len() + relations.len() + non_zero.len()
    }

    pub(crate) fn collect_if_grown(&mut self) {
        if self.size() > self.collected + self.collected / 4 + 16 {
            self.collect();
        }
    }

    /// Removes the symbols and cells that can no longer be read, and the oldest surplus facts.
    pub(crate) fn collect(&mut self) {
        let pinned =
            self.constraints.symbols.range(..self.context.pinned.get()).map(|entry| *entry.0);
        let mut live: BTreeSet<Symbol> =
            self.vars.values().flat_map(Linear::symbols).chain(pinned).collect();
        self.operations.drain(..self.operations.len().saturating_sub(MAX_FACTS / 2));
        let mut known = usize::MAX;
        while std::mem::replace(&mut known, live.len()) != live.len() {
            for cell in self.memory.values().flat_map(|contents| &contents.cells) {
                // A zero may terminate a string, whether or not its index is still known.
                let is_terminator = |symbol| {
                    cell.value.as_constant() == Some(0) && !self.objects.contains_key(&symbol)
                };
                if cell
                    .address
                    .symbols()
                    .all(|symbol| live.contains(&symbol) || is_terminator(symbol))
                {
                    live.extend(cell.address.symbols().chain(cell.value.symbols()));
                }
            }
            for (operation, result) in &self.operations {
                if operation
                    .operands
                    .iter()
                    .flat_map(Linear::symbols)
                    .all(|symbol| live.contains(&symbol))
                {
                    live.extend(result.symbols());
                }
            }
        }
        self.objects.retain(|object, _| live.contains(object));
        live.extend(self.objects.values().flat_map(Linear::symbols));
        // A dead symbol that is related to a live one may link it to another.
        let relations = &self.constraints.relations;
        if relations.len() <= MAX_FACTS {
            let linked = relations.keys().filter(|form| form.symbols().any(|s| live.contains(&s)));
            live.extend(Vec::from_iter(linked.flat_map(Linear::symbols)));
        }
        self.retain(|symbol| live.contains(&symbol));
        while self.constraints.relations.len() > 2 * MAX_FACTS {
            self.constraints.relations.pop_first();
        }
        while self.constraints.non_zero.len() > MAX_FACTS / 4 {
            self.constraints.non_zero.pop_first();
        }
        self.collected = self.size();
    }

    /// Forgets the facts and cells that mention other than the selected symbols.
    pub(crate) fn retain(&mut self, keep: impl Fn(Symbol) -> bool) {
        self.constraints.retain(&keep);
        self.operations.retain(|operation, result| {
            operation.operands.iter().chain([&*result]).flat_map(Linear::symbols).all(&keep)
        });
        self.retain_cells(|_, cell| cell.address.symbols().chain(cell.value.symbols()).all(&keep));
    }

    /// Forgets the global variables and the memory that a call with these effects may write.
    pub(crate) fn forget_written(&mut self, effects: &Effects) {
        let is_global = |var| self.context.program.var(var).scope == Scope::Global;
        let is_written = |var| effects.unsupported || effects.writes.contains(&var);
        self.vars.retain(|&var, _| !(is_global(var) && is_written(var)));
        self.memory.retain(|region, _| !(effects.unsupported || effects.stores.contains(region)));
    }
}
