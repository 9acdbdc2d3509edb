// SPDX-License-Identifier: Apache-2.0
//! The term store: interned symbols and nodes with cached attributes.

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};
use std::sync::Arc;
use steps::Cost;
use test_assertions::test_assert;

use super::identity::StoreId;
use super::ids::{Sort, SymId, TermId, Value};
use super::ite_lifting::{Comparison, LeafOp, Leaves};
use super::node::Term;
use super::polynomial::Polynomial;
use super::semantics::mask;

/// Building an SMT term.
const TERM_COST: Cost = Cost::new(550);

/// A symbol's definition.
#[derive(Clone, Eq, PartialEq, Hash, Debug)]
struct Symbol {
    name: String,
    sort: Sort,
    bounds: Option<(i128, i128)>,
}

/// Synthesised attributes of a node.
#[derive(Copy, Clone, Debug)]
struct NodeInfo {
    sort: Sort,
    leaves: Leaves,
    has_bounded: bool,
    has_float: bool,
    has_array: bool,
}

/// The hash-consing store of SMT terms and symbols. Its constructors simplify the terms that they
/// build.
#[derive(Clone, Debug)]
pub struct Terms {
    id: StoreId,
    symbols: IndexSet<Symbol, FxBuildHasher>,
    name_uses: FxHashMap<String, u32>,
    /// Per symbol, whether an earlier symbol has the same name.
    ambiguous: Vec<bool>,
    nodes: IndexSet<Term, FxBuildHasher>,
    infos: Vec<NodeInfo>,
    /// The negations of cubes and clauses.
    pub(super) complements: FxHashMap<TermId, TermId>,
    pub(super) leaf_memo: FxHashMap<(LeafOp, TermId), TermId>,
    /// A cache of the branch-by-branch comparisons of two if-then-else terms with the same
    /// condition.
    pub(super) compared: FxHashMap<(Comparison, TermId, TermId), TermId>,
    pub(super) selections: FxHashMap<(TermId, TermId), TermId>,
    pub(super) polynomials: FxHashMap<TermId, Arc<Polynomial>>,
    /// The sides of equations before normalisation.
    pub(super) written: FxHashMap<TermId, (TermId, TermId)>,
    /// The current recursion depth of constructors; see `ite_lifting`.
    pub(super) depth: u32,
}

impl Default for Terms {
    fn default() -> Self {
        Self::new()
    }
}

impl Terms {
    /// A store that holds the two Boolean constants.
    pub fn new() -> Self {
        let mut terms = Terms {
            id: StoreId::default(),
            symbols: IndexSet::default(),
            name_uses: FxHashMap::default(),
            ambiguous: Vec::new(),
            nodes: IndexSet::default(),
            infos: Vec::new(),
            complements: FxHashMap::default(),
            leaf_memo: FxHashMap::default(),
            compared: FxHashMap::default(),
            selections: FxHashMap::default(),
            polynomials: FxHashMap::default(),
            written: FxHashMap::default(),
            depth: 0,
        };
        let (t, f) = (terms.intern(Term::True), terms.intern(Term::False));
        assert_eq!((t, f), (TermId::TRUE, TermId::FALSE), "the constants come first");
        terms
    }

    /// The identity of this store.
    pub fn id(&self) -> &StoreId {
        &self.id
    }

    /// The symbol of this name and sort. Symbols of one name but different sorts or bounds are
    /// different.
    pub fn symbol(&mut self, name: &str, sort: Sort) -> SymId {
        self.intern_symbol(Symbol { name: name.to_owned(), sort, bounds: None })
    }

    /// An integer symbol whose instances lie in `lo..=hi`. Solvers enforce the bounds; the
    /// constructors and [`Terms::eval`] ignore them.
    pub fn bounded_symbol(&mut self, name: &str, lo: i128, hi: i128) -> SymId {
        self.intern_symbol(Symbol {
            name: name.to_owned(),
            sort: Sort::Int,
            bounds: Some((lo, hi)),
        })
    }

    fn intern_symbol(&mut self, symbol: Symbol) -> SymId {
        if let Some(i) = self.symbols.get_index_of(&symbol) {
            return SymId(i as u32);
        }
        let uses = self.name_uses.entry(symbol.name.clone()).or_insert(0);
        self.ambiguous.push(*uses > 0);
        *uses += 1;
        SymId(self.symbols.insert_full(symbol).0 as u32)
    }

    fn symbol_ref(&self, sym: SymId) -> &Symbol {
        self.symbols.get_index(sym.index()).expect("symbol ids come from this store")
    }

    /// The name of a symbol.
    pub fn symbol_name(&self, sym: SymId) -> &str {
        &self.symbol_ref(sym).name
    }

    /// The sort of a symbol.
    pub fn symbol_sort(&self, sym: SymId) -> Sort {
        self.symbol_ref(sym).sort
    }

    /// The interval of a bounded symbol.
    pub fn symbol_bounds(&self, sym: SymId) -> Option<(i128, i128)> {
        self.symbol_ref(sym).bounds
    }

    /// A unique name for an instance: `x` for index 0, otherwise `x@3`. Symbols that share a name
    /// get their id appended, as in `x!7`.
    pub fn instance_name(&self, sym: SymId, index: u32) -> String {
        let mut name = self.symbol_name(sym).to_owned();
        if self.ambiguous[sym.index()] {
            name = format!("{name}!{}", sym.0);
        }
        if index > 0 {
            name = format!("{name}@{index}");
        }
        name
    }

    /// The number of interned terms.
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Always false, since the Boolean constants are interned.
    pub fn is_empty(&self) -> bool {
        false
    }

    /// The node of a term.
    pub fn get(&self, t: TermId) -> &Term {
        &self.nodes[t.index()]
    }

    /// The sort of a term.
    pub fn sort(&self, t: TermId) -> Sort {
        self.infos[t.index()].sort
    }

    /// The width of a bit-vector term.
    ///
    /// # Panics
    ///
    /// If the term has another sort.
    pub fn width(&self, t: TermId) -> u32 {
        match self.sort(t) {
            Sort::Bv(width) => width,
            sort @ (Sort::Bool | Sort::Int | Sort::Array { .. }) => {
                panic!("a bit-vector was expected, not a term of sort {sort}")
            }
        }
    }

    /// Whether an instance of a bounded symbol occurs in the term.
    pub fn has_bounded(&self, t: TermId) -> bool {
        self.infos[t.index()].has_bounded
    }

    /// Whether the term is free of if-then-elses, according to its leaf summary.
    pub(super) fn is_flat(&self, t: TermId) -> bool {
        self.infos[t.index()].leaves != Leaves::Many && !matches!(self.get(t), Term::Ite(..))
    }

    /// Whether a floating-point operation occurs in the term.
    pub fn has_float(&self, t: TermId) -> bool {
        self.infos[t.index()].has_float
    }

    /// Whether an array occurs in the term.
    pub fn has_array(&self, t: TermId) -> bool {
        self.infos[t.index()].has_array
    }

    pub(super) fn leaves_of(&self, t: TermId) -> Leaves {
        self.infos[t.index()].leaves
    }

    /// Disables if-then-else lifting for a term.
    pub(super) fn forget_leaves(&mut self, t: TermId) {
        self.infos[t.index()].leaves = Leaves::Many;
    }

    /// The value of a constant.
    pub fn as_value(&self, t: TermId) -> Option<Value> {
        match *self.get(t) {
            Term::True => Some(Value::Bool(true)),
            Term::False => Some(Value::Bool(false)),
            Term::Bv { width, bits } => Some(Value::Bv { width, bits }),
            Term::Int(v) => Some(Value::Int(v)),
            _ => None,
        }
    }

    /// The bits of a bit-vector constant.
    pub fn as_bv(&self, t: TermId) -> Option<u128> {
        match *self.get(t) {
            Term::Bv { bits, .. } => Some(bits),
            _ => None,
        }
    }

    /// The value of an integer constant.
    pub fn as_int(&self, t: TermId) -> Option<i128> {
        match *self.get(t) {
            Term::Int(v) => Some(v),
            _ => None,
        }
    }

    /// True.
    pub const fn tru() -> TermId {
        TermId::TRUE
    }

    /// False.
    pub const fn fls() -> TermId {
        TermId::FALSE
    }

    /// A Boolean constant.
    pub fn bool(&self, b: bool) -> TermId {
        if b { TermId::TRUE } else { TermId::FALSE }
    }

    /// A bit-vector constant, truncated to the width.
    pub fn bv(&mut self, width: u32, bits: u128) -> TermId {
        test_assert!((1..=128).contains(&width), "bit-vectors have 1 to 128 bits");
        self.intern(Term::Bv { width, bits: bits & mask(width) })
    }

    /// An integer constant.
    pub fn int(&mut self, v: i128) -> TermId {
        self.intern(Term::Int(v))
    }

    /// The constant of a value.
    pub fn value(&mut self, v: Value) -> TermId {
        match v {
            Value::Bool(b) => self.bool(b),
            Value::Bv { width, bits } => self.bv(width, bits),
            Value::Int(v) => self.int(v),
            Value::Array(a) => self.array_constant(&a),
        }
    }

    /// An instance of a symbol.
    pub fn var(&mut self, sym: SymId, index: u32) -> TermId {
        self.intern(Term::Var { sym, index })
    }

    /// An instance of a symbol, if it has been interned.
    pub fn find_var(&self, sym: SymId, index: u32) -> Option<TermId> {
        self.nodes.get_index_of(&Term::Var { sym, index }).map(|i| TermId(i as u32))
    }

    /// The id of a node, which the caller has simplified.
    pub(super) fn intern(&mut self, node: Term) -> TermId {
        steps::charge(TERM_COST, 1);
        let (index, new) = self.nodes.insert_full(node);
        let id = TermId(u32::try_from(index).expect("fewer than 2^32 terms"));
        if new {
            let info = self.compute_info(id);
            self.infos.push(info);
        }
        id
    }

    fn compute_info(&self, t: TermId) -> NodeInfo {
        let node = self.get(t);
        let mut has_bounded =
            matches!(*node, Term::Var { sym, .. } if self.symbol_bounds(sym).is_some());
        let mut has_float = matches!(*node, Term::FpUn(..) | Term::FpBin(..) | Term::FpCmp(..));
        let mut has_array = false;
        let mut operands_flat = true;
        let mut consider = |c: TermId| {
            has_bounded |= self.has_bounded(c);
            has_float |= self.has_float(c);
            has_array |= self.has_array(c);
            operands_flat &= self.is_flat(c);
        };
        match *node {
            Term::Store { array, base, ref writes } => {
                consider(array);
                consider(base);
                has_bounded |= writes.attributes().has_bounded;
                has_float |= writes.attributes().has_float;
                operands_flat &= !writes.attributes().has_ite;
            }
            _ => node.for_each_child(consider),
        }
        let sort = match *node {
            Term::True
            | Term::False
            | Term::Not(_)
            | Term::And(_)
            | Term::Or(_)
            | Term::Eq(..)
            | Term::BvCmp(..)
            | Term::FpCmp(..)
            | Term::IntLe(..) => Sort::Bool,
            Term::Bv { width, .. } | Term::Zext { width, .. } | Term::Sext { width, .. } => {
                Sort::Bv(width)
            }
            Term::Extract { hi, lo, .. } => Sort::Bv(hi - lo + 1),
            Term::Concat(a, b) => Sort::Bv(self.width(a) + self.width(b)),
            Term::ConstArray { index, element } => {
                Sort::Array { index, element: self.width(element) }
            }
            Term::Select(a, _) => match self.sort(a) {
                Sort::Array { element, .. } => Sort::Bv(element),
                sort @ (Sort::Bool | Sort::Int | Sort::Bv(_)) => {
                    panic!("an array was expected, not a term of sort {sort}")
                }
            },
            Term::FpUn(op, a) => Sort::Bv(op.result_width(self.width(a))),
            Term::Var { sym, .. } => self.symbol_sort(sym),
            Term::BvUn(_, a)
            | Term::BvBin(_, a, _)
            | Term::Ite(_, a, _)
            | Term::FpBin(_, a, _)
            | Term::Store { array: a, .. } => self.sort(a),
            Term::Int(_)
            | Term::IntAdd(_)
            | Term::IntMulConst(..)
            | Term::IntMul(..)
            | Term::IntDiv(..)
            | Term::IntMod(..) => Sort::Int,
        };
        let leaves = match *node {
            _ if sort == Sort::Bool => Leaves::Many,
            Term::Bv { .. } | Term::Int(_) => Leaves::Consts,
            Term::Ite(_, a, b) => self.leaves_of(a).union(self.leaves_of(b)),
            _ if operands_flat => Leaves::One(t),
            _ => Leaves::Many,
        };
        has_array |= matches!(sort, Sort::Array { .. });
        NodeInfo { sort, leaves, has_bounded, has_float, has_array }
    }
}
