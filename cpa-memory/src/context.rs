// SPDX-License-Identifier: Apache-2.0
//! What all states of one pass share. Operations on states get it as their first argument.

use std::cell::{Cell, OnceCell, RefCell};
use std::ops::Range;
use std::sync::Arc;

use cfa::{CheckedModule, EdgeId, IntTy, Module, ObjectId, Scope, VarId};
use cpa_core::domain::{Detail, Origin, Setting};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::{FxBuildHasher, FxHashMap};
use steps::Cost;

use crate::contents::{Contents, END, Grid, Places};
use crate::form::{Form, Symbol};
use crate::tables::Tables;
use crate::value::{Flags, Hull, Object, Pointee, Targets};

/// The most grids of one object that get a segment.
const MAX_GRIDS: usize = 12;

/// The maximum length of a chain of allocation sites in which each is the `owner` of the next, that
/// is, the depth of object sensitivity.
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
    /// Storage that the C library hands out and takes back, such as a mapping.
    Library,
    /// Read-only storage that the C library hands out and takes back.
    ReadOnly,
}

/// An allocation edge, with the innermost calls through which its object may be returned.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Site {
    pub(crate) edge: EdgeId,
    pub(crate) calls: Vec<EdgeId>,
    /// The target of the first pointer argument of the function that makes the calls of this
    /// allocation site (compare Milanova, Rountev and Ryder, *Parameterized Object Sensitivity*,
    /// 2005).
    pub(crate) owner: Option<Owner>,
}

/// The object and the offset to which a function's first pointer argument points. Allocations for
/// different owners get different abstract objects.
pub(crate) type Owner = (Object, i128);

/// A memory cell by whose value states are kept apart, such as a flag or the state of a state
/// machine.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Selector {
    pub(crate) object: Object,
    pub(crate) places: Places,
    /// Whether states are partitioned only by whether the cell is zero. Otherwise the cell holds
    /// the state of a state machine.
    pub(crate) is_condition: bool,
}

/// What one pass finds out for the next. It affects precision, but not soundness.
#[derive(Clone, Default, Debug)]
pub(crate) struct Hints {
    pub(crate) sites: IndexMap<Site, Kind, FxBuildHasher>,
    /// The grids of each object that are written at a variable index.
    pub(crate) grids: FxHashMap<Object, Vec<Grid>>,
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
    /// The byte ranges that are read or written.
    pub(crate) accessed: Ranges,
    pub(crate) written: Ranges,
}

/// The memory and the global variables that a function uses.
#[derive(Clone, PartialEq, Default, Debug)]
pub(crate) struct Footprint {
    pub(crate) objects: IndexMap<Object, Use, FxBuildHasher>,
    /// The global variables that are used, each with whether it is written.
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

/// The data that all operations on states share: the module, the settings of the pass, the supply
/// of symbols, and the records of accesses and comparisons.
pub(crate) struct Context {
    ir: Arc<CheckedModule>,
    pub(crate) tables: Arc<Tables>,
    /// The type of pointers and sizes.
    pub(crate) word: IntTy,
    pub(crate) next_symbol: Cell<Symbol>,
    /// The first symbol that is not pinned. Older symbols occur at an enclosing loop head or
    /// function entry and are never garbage-collected.
    pub(crate) pinned: Cell<Symbol>,
    /// The forms over pinned symbols that the current loop iteration or function has compared.
    /// Widening uses them as hints.
    pub(crate) comparisons: RefCell<Comparisons>,
    /// What the function that is being summarised has used so far.
    pub(crate) footprint: RefCell<Footprint>,
    pub(crate) hints: RefCell<Hints>,
    /// The contents of read-only objects, which states omit.
    pub(crate) constants: OnceCell<Arc<FxHashMap<Object, Arc<Contents>>>>,
    /// Caches the results of reads from read-only objects at variable offsets.
    pub(crate) constant_hulls: RefCell<FxHashMap<(Object, Places), Option<Hull>>>,
    /// A dummy that stands in a state for an object's contents while those are taken out to be
    /// changed.
    pub(crate) no_contents: Arc<Contents>,
    /// Whether an invalid access ends an execution.
    pub(crate) checks_accesses: bool,
    pub(crate) setting: Setting,
    /// Whether an initialiser has written one of the `constants`.
    pub(crate) writes_constant: Cell<bool>,
    /// A measure of the work so far.
    pub(crate) steps: Cell<u64>,
}

impl Context {
    pub(crate) fn new(ir: Arc<CheckedModule>, tables: Arc<Tables>, checks_accesses: bool) -> Self {
        Self {
            word: ir.module.machine.size_type(),
            ir,
            tables,
            next_symbol: Cell::new(Symbol::FIRST),
            pinned: Cell::new(Symbol::ORIGIN),
            comparisons: RefCell::default(),
            footprint: RefCell::default(),
            hints: RefCell::default(),
            constants: OnceCell::new(),
            constant_hulls: RefCell::default(),
            no_contents: Arc::default(),
            checks_accesses,
            setting: Setting { detail: Detail::Full, partitions: 4, is_modular: false },
            writes_constant: Cell::new(false),
            steps: Cell::new(0),
        }
    }

    /// Creates a fresh context for the same module, for a pass with `setting` and `hints`.
    pub(crate) fn renewed(&self, setting: Setting, hints: Hints) -> Self {
        let new = Self::new(Arc::clone(&self.ir), Arc::clone(&self.tables), self.checks_accesses);
        Self { setting, hints: hints.into(), ..new }
    }

    /// Translates `object` of `fork`, a fork of this context, into the corresponding object of this
    /// context.
    pub(crate) fn adopted(&self, fork: &Self, object: Object) -> Object {
        let Some(index) = fork.site_index(object) else { return object };
        let hints = fork.hints.borrow();
        let (site, &kind) = hints.sites.get_index(index).expect("the site exists");
        let owner = site.owner.map(|(owner, offset)| (self.adopted(fork, owner), offset));
        let age = (object.index() - self.module().objects.len()) % 2;
        Object::new(self.recent(Site { owner, ..site.clone() }, kind).index() + age)
    }

    pub(crate) fn module(&self) -> &Module {
        &self.ir.module
    }

    /// Whether this pass has the lowest level of detail. Such a pass tracks nothing about arrays or
    /// the older objects of an allocation site, guesses no relations, and has few widening
    /// thresholds.
    pub(crate) fn is_coarse(&self) -> bool {
        self.setting.detail == Detail::Coarse
    }

    pub(crate) fn fresh(&self) -> Symbol {
        self.next_symbol.replace(self.next_symbol.get().next())
    }

    pub(crate) fn charge(&self, steps: usize) {
        steps::charge(Cost::MEMORY_WORK, steps);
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
        self.module().vars[var.index()].scope == Scope::Global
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

    pub(crate) fn declared(&self, object: Object) -> Option<&cfa::Object> {
        self.module().objects.get(object.index())
    }

    pub(crate) fn constant(&self, object: Object) -> Option<&Arc<Contents>> {
        if self.declared(object).filter(|it| it.constant)?.table.is_some() {
            return self.tables.constant_tables.get(&object);
        }
        self.constants.get()?.get(&object)
    }

    pub(crate) fn pointee_of_declared(&self, object: Object) -> Pointee {
        let is_constant = self.module().objects[object.index()].constant;
        let flags = if is_constant { Flags::CONSTANT } else { Flags::empty() };
        Pointee { targets: Targets::from_iter([object]), flags }
    }

    /// The abstract object for the most recent allocation at `site`. The object with the next index
    /// stands for all older allocations.
    pub(crate) fn recent(&self, site: Site, kind: Kind) -> Object {
        let (index, _) = self.hints.borrow_mut().sites.insert_full(site, kind);
        Object::new(self.module().objects.len() + 2 * index)
    }

    /// Whether `object` may be the owner that distinguishes the allocations at `edge` under
    /// `calls`: its chain of owners must be short and must not contain that allocation.
    pub(crate) fn may_own(&self, object: Object, edge: EdgeId, calls: &[EdgeId]) -> bool {
        let hints = self.hints.borrow();
        let site = |object| hints.sites.get_index(self.site_index(object)?).map(|entry| entry.0);
        let chain = Vec::from_iter(std::iter::successors(site(object), |it| site(it.owner?.0)));
        chain.len() < MAX_OWNERS
            && chain.iter().all(|it| it.edge != edge || it.calls.first() != calls.first())
    }

    /// The edge that allocates an object, unless it is declared.
    pub(crate) fn allocation_edge(&self, object: Object) -> Option<EdgeId> {
        Some(self.hints.borrow().sites.get_index(self.site_index(object)?)?.0.edge)
    }

    /// The declaration or the allocating call by which reports name `object`.
    pub(crate) fn origin(&self, object: Object) -> Origin {
        let Some(index) = self.site_index(object) else {
            return Origin::Declared(ObjectId::new(object.index()));
        };
        let hints = self.hints.borrow();
        let (site, _) = hints.sites.get_index(index).expect("the site exists");
        Origin::Allocated(site.calls.last().copied().unwrap_or(site.edge))
    }

    fn site_index(&self, object: Object) -> Option<usize> {
        object.index().checked_sub(self.module().objects.len()).map(|index| index / 2)
    }

    /// Extends `targets` by both abstract objects (most recent and older) of each allocation site
    /// that occurs in the set.
    pub(crate) fn whole_sites(&self, targets: &Targets) -> Targets {
        let both = |&object: &Object| match self.site_index(object) {
            Some(site) => {
                [0, 1].map(|age| Object::new(self.module().objects.len() + 2 * site + age))
            }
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
            None if self
                .module()
                .standard_streams
                .iter()
                .any(|it| it.index() == object.index()) =>
            {
                Kind::Stream
            }
            None => Kind::Declared,
        }
    }
}
