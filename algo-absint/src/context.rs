// SPDX-License-Identifier: Apache-2.0
//! What all states of one pass share.

use std::cell::{Cell, OnceCell, RefCell};
use std::ops::Range;
use std::rc::Rc;

use cfa::{ExprKind, IntTy, Module, Scope, VarId};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use crate::contents::{Contents, END, Grid, Places};
use crate::form::{Form, Symbol};
use crate::value::{Flags, Hull, Object, Pointee, Targets};

/// The most grids of one object that get a segment.
const MAX_GRIDS: usize = 12;

/// The longest chain of allocation sites that own each other.
const MAX_OWNERS: usize = 4;

/// The forms `f` for which the program's comparisons suggest the invariant `f <= 0`.
pub(crate) type Comparisons = IndexSet<Form, FxBuildHasher>;

/// How an object is created.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    Declared,
    Stack,
    Heap,
    Stream,
}

/// An allocation edge, with the innermost calls through which its object may be returned.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Site {
    pub(crate) edge: usize,
    pub(crate) calls: Vec<usize>,
    /// Where the first pointer argument of the function points that makes those calls (compare
    /// Milanova, Rountev and Ryder, *Parameterized Object Sensitivity*, 2005).
    pub(crate) owner: Option<Owner>,
}

/// An object and an offset in it.
pub(crate) type Owner = (Object, i128);

/// A cell that partitions states.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Selector {
    pub(crate) object: Object,
    pub(crate) places: Places,
    /// Whether it only matters if it is zero. Otherwise it holds the state of a state machine.
    pub(crate) is_condition: bool,
}

/// What one pass finds out for the next. It affects precision, but not soundness.
#[derive(Clone, Default, Debug)]
pub(crate) struct Hints {
    pub(crate) sites: IndexMap<Site, Kind, FxBuildHasher>,
    /// The grids of each object that are written at a variable index.
    pub(crate) grids: FxHashMap<Object, Vec<Grid>>,
    /// Whether one of the standard streams may be closed. Unlike the others, this must be complete.
    pub(crate) closes_standard_stream: bool,
    pub(crate) selectors: IndexSet<Selector, FxBuildHasher>,
}

/// Byte ranges, disjoint and in ascending order.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Ranges(pub(crate) Vec<Range<i64>>);

impl Ranges {
    pub(crate) fn insert(&mut self, mut new: Range<i64>) {
        let first = self.0.partition_point(|range| range.end < new.start);
        let end = first + self.0[first..].partition_point(|range| range.start <= new.end);
        if first < end {
            new = new.start.min(self.0[first].start)..new.end.max(self.0[end - 1].end);
        }
        if first + 1 == end {
            self.0[first] = new;
        } else {
            self.0.splice(first..end, [new]);
        }
    }

    pub(crate) fn overlaps(&self, other: Range<i64>) -> bool {
        self.0.iter().any(|range| range.start < other.end && other.start < range.end)
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.0.first() == Some(&(0..END))
    }
}

/// The bytes of an object that a function uses.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Use {
    /// They include those that are written.
    pub(crate) accessed: Ranges,
    pub(crate) written: Ranges,
}

/// The memory and the global variables that a function uses.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Footprint {
    pub(crate) objects: IndexMap<Object, Use, FxBuildHasher>,
    /// Whether each variable is written.
    pub(crate) globals: IndexMap<VarId, bool, FxBuildHasher>,
}

impl Footprint {
    pub(crate) fn is_written(&self, object: Object) -> bool {
        self.objects.get(&object).is_some_and(|used| !used.written.0.is_empty())
    }

    pub(crate) fn add(&mut self, other: &Self) {
        for (&object, theirs) in &other.objects {
            let ours = self.objects.entry(object).or_default();
            theirs.accessed.0.iter().for_each(|range| ours.accessed.insert(range.clone()));
            theirs.written.0.iter().for_each(|range| ours.written.insert(range.clone()));
        }
        for (&var, &is_written) in &other.globals {
            *self.globals.entry(var).or_default() |= is_written;
        }
    }
}

/// Static properties of the variables and expressions of a module.
pub(crate) struct Tables {
    /// Whether each variable occurs with pointer type.
    pub(crate) is_pointer: Vec<bool>,
    /// Whether interrupt or signal handlers run. An index then lives across their calls, in loops
    /// that have no condition on it, so widening needs other thresholds.
    pub(crate) has_handlers: bool,
    /// Whether each variable is read anywhere.
    pub(crate) is_read: Vec<bool>,
    /// The number of operators in each expression, counted with repetitions.
    pub(crate) tree_sizes: Vec<u32>,
    /// Whether each expression is free of operations on pointers.
    pub(crate) is_arithmetic: Vec<bool>,
}

impl Tables {
    pub(crate) fn new(module: &Module) -> Self {
        let (exprs, is_pointer) = (&module.exprs, module.pointer_variables());
        let mut is_arithmetic: Vec<bool> = Vec::with_capacity(exprs.len());
        for id in exprs.ids() {
            let is_own = !matches!(exprs.get(id).kind, ExprKind::Pointer(_));
            is_arithmetic.push(is_own && exprs.operands(id).all(|it| is_arithmetic[it.index()]));
        }
        let mut is_read = vec![false; module.vars.len()];
        let operands: FxHashSet<_> =
            module.graph.edges.iter().flat_map(|edge| crate::blocks::operands(&edge.op)).collect();
        let results = module.funcs.iter().filter_map(|func| func.ret);
        operands
            .into_iter()
            .flat_map(|id| exprs.vars(id))
            .chain(results)
            .for_each(|var| is_read[var.index()] = true);
        let has_handlers =
            module.funcs.iter().any(|func| func.role == cfa::FunctionRole::Dispatcher);
        Self { is_pointer, has_handlers, is_read, tree_sizes: exprs.tree_sizes(), is_arithmetic }
    }
}

pub(crate) struct Context<'m> {
    pub(crate) module: &'m Module,
    pub(crate) tables: &'m Tables,
    /// The type of pointers and sizes.
    pub(crate) word: IntTy,
    /// It is never 0, which as the first own symbol marks the entry of a function.
    pub(crate) next_symbol: Cell<Symbol>,
    /// Older symbols occur at an enclosing loop head or function entry and are never collected.
    pub(crate) pinned: Cell<Symbol>,
    /// The comparisons of pinned symbols.
    pub(crate) comparisons: RefCell<Comparisons>,
    /// What the function that is being summarised has used so far.
    pub(crate) footprint: RefCell<Footprint>,
    pub(crate) hints: RefCell<Hints>,
    /// The contents of read-only objects, which states omit.
    pub(crate) constants: OnceCell<FxHashMap<Object, Rc<Contents>>>,
    /// The results of reads of those at variable offsets.
    pub(crate) constant_hulls: RefCell<FxHashMap<(Object, Places), Option<Hull>>>,
    /// A placeholder for contents that are being changed.
    pub(crate) no_contents: Rc<Contents>,
    /// Whether an invalid access ends an execution.
    pub(crate) checks_accesses: bool,
    /// See [`Precision::is_coarse`](crate::Precision::is_coarse).
    pub(crate) is_coarse: bool,
    /// A measure of the work so far.
    pub(crate) steps: Cell<u64>,
}

impl<'m> Context<'m> {
    pub(crate) fn new(
        module: &'m Module,
        tables: &'m Tables,
        hints: Hints,
        checks_accesses: bool,
    ) -> Self {
        Self {
            module,
            tables,
            word: module.machine.size_type(),
            next_symbol: Cell::new(1),
            pinned: Cell::new(0),
            comparisons: RefCell::default(),
            footprint: RefCell::default(),
            hints: hints.into(),
            constants: OnceCell::new(),
            constant_hulls: RefCell::default(),
            no_contents: Rc::default(),
            checks_accesses,
            is_coarse: false,
            steps: Cell::new(0),
        }
    }

    pub(crate) fn fresh(&self) -> Symbol {
        self.next_symbol.replace(self.next_symbol.get() + 1)
    }

    pub(crate) fn charge(&self, steps: usize) {
        self.steps.set(self.steps.get() + steps as u64);
    }

    /// The type of offsets.
    pub(crate) fn signed_word(&self) -> IntTy {
        IntTy { signed: true, ..self.word }
    }

    pub(crate) fn is_pointer(&self, var: VarId) -> bool {
        self.tables.is_pointer[var.index()]
    }

    pub(crate) fn has_handlers(&self) -> bool {
        self.tables.has_handlers
    }

    pub(crate) fn is_global(&self, var: VarId) -> bool {
        self.module.vars[var.index()].scope == Scope::Global
    }

    pub(crate) fn note_comparison(&self, form: &Form) {
        if form.as_constant().is_none() && form.is_older(self.pinned.get()) {
            self.comparisons.borrow_mut().insert(*form);
        }
    }

    /// Asks the next pass to keep a segment for a grid.
    pub(crate) fn note_grid(&self, object: Object, grid: Grid) {
        let mut hints = self.hints.borrow_mut();
        let grids = hints.grids.entry(object).or_default();
        if grids.len() < MAX_GRIDS && !grids.contains(&grid) {
            grids.push(grid);
        }
    }

    pub(crate) fn has_grid(&self, object: Option<Object>, grid: Grid) -> bool {
        let hints = self.hints.borrow();
        object
            .and_then(|object| hints.grids.get(&object))
            .is_some_and(|grids| grids.contains(&grid))
    }

    pub(crate) fn note_use(&self, object: Object, range: Range<i64>, writes: bool) {
        let mut footprint = self.footprint.borrow_mut();
        let used = footprint.objects.entry(object).or_default();
        if writes {
            used.written.insert(range.clone());
        }
        used.accessed.insert(range);
    }

    pub(crate) fn declared(&self, object: Object) -> Option<&'m cfa::Object> {
        self.module.objects.get(object as usize)
    }

    pub(crate) fn constant(&self, object: Object) -> Option<&Rc<Contents>> {
        self.declared(object).filter(|it| it.constant)?;
        self.constants.get()?.get(&object)
    }

    pub(crate) fn pointee_of_declared(&self, object: Object) -> Pointee {
        let is_constant = self.module.objects[object as usize].constant;
        let flags = if is_constant { Flags::CONSTANT } else { Flags::empty() };
        Pointee { targets: Targets::from_iter([object]), flags }
    }

    /// The abstract object for the most recent allocation at a site. The next one is for the others.
    pub(crate) fn recent(&self, site: Site, kind: Kind) -> Object {
        let (index, _) = self.hints.borrow_mut().sites.insert_full(site, kind);
        (self.module.objects.len() + 2 * index) as Object
    }

    /// Whether an object may own those of an allocation edge: its chain of owners is short and does
    /// not lead back to the edge.
    pub(crate) fn may_own(&self, object: Object, edge: usize, calls: &[usize]) -> bool {
        let hints = self.hints.borrow();
        let site = |object| hints.sites.get_index(self.site_index(object)?).map(|entry| entry.0);
        let chain = Vec::from_iter(std::iter::successors(site(object), |it| site(it.owner?.0)));
        chain.len() < MAX_OWNERS
            && chain.iter().all(|it| it.edge != edge || it.calls.first() != calls.first())
    }

    /// The edge that allocates an object, unless it is declared.
    pub(crate) fn allocation_edge(&self, object: Object) -> Option<usize> {
        Some(self.hints.borrow().sites.get_index(self.site_index(object)?)?.0.edge)
    }

    fn site_index(&self, object: Object) -> Option<usize> {
        (object as usize).checked_sub(self.module.objects.len()).map(|index| index / 2)
    }

    /// The set with both abstract objects of each site that it has one of.
    pub(crate) fn whole_sites(&self, targets: &Targets) -> Targets {
        let both = |&object: &Object| match self.site_index(object) {
            Some(site) => [0, 1].map(|age| (self.module.objects.len() + 2 * site + age) as Object),
            None => [object; 2],
        };
        if targets.is_all {
            Targets::ALL
        } else {
            targets.objects().iter().flat_map(both).collect()
        }
    }

    pub(crate) fn kind(&self, object: Object) -> Kind {
        match self.site_index(object) {
            Some(site) => self.hints.borrow().sites[site],
            None if self.module.standard_streams.iter().any(|it| it.index() == object as usize) => {
                Kind::Stream
            }
            None => Kind::Declared,
        }
    }
}
