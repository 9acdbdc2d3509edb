// SPDX-License-Identifier: Apache-2.0
//! What functions do with their parameters: a flow-insensitive value-flow analysis of syntax trees,
//! with a summary for each function.
//!
//! For `void put(struct list *l, char *s) { l->names[l->n++] = s; }`, the summary says that `s` is
//! stored in the elements of `names`. If another function frees those, the list owns `s`.
//!
//! The results are evidence for a guess, and neither an over- nor an under-approximation. Members
//! are identified by their names, and a recursive call has no effects.

mod scan;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use c_syntax::ast::{Declarator, Expr, ExprRef, Item, Range, StmtRef, Storage};

use super::status::Failure;
use crate::unit::Unit;

/// The memory that a member or global variable denotes, in any object: `l->names[i]` is `names`
/// with one dereference.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cell<'a> {
    name: &'a str,
    dereferences: u8,
}

/// Where a value may come from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin<'a> {
    /// The value is computed from the parameter at this position.
    Parameter(usize),
    /// The value is loaded from memory that the parameter at this position leads to.
    Inside(usize),
    Cell(Cell<'a>),
    /// The value is loaded from memory that a static variable leads to.
    Global,
    /// This call has allocated the value.
    Allocation(ExprRef),
}

/// What is done with a value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Use<'a> {
    /// This member is read before it is written. Precedes the writes, so that a caller sees the
    /// uses of a summary in that order.
    NeedsMember(&'a str),
    SetsMember(&'a str),
    /// The whole target is assigned or filled.
    SetsAll,
    Read,
    Written,
    /// The pointer has a subscript, or is advanced.
    Array,
    /// The pointer is given to a string function.
    String,
    /// The pointer is used to access a member.
    Structure,
    Freed,
    /// The pointer is given to a function pointer that is named like `free`.
    FreedByCallback,
    /// The pointer is given to any function pointer.
    GivenToCallback,
    /// The pointer is given to a function pointer in a member, which the library sets to a function that
    /// releases some member, as in `file->close(file)`.
    GivenToReleaser,
    /// The stream or descriptor is closed.
    Closed,
    /// Something is stored in the cell.
    Assigned,
    /// A new object is stored in the target, or in the cell.
    ReceivesAllocation,
    /// The value is stored in memory that outlives the call.
    Kept,
    StoredIn(Cell<'a>),
    /// The value is stored in the variable to which a parameter points.
    Output,
    /// The analysis loses track of the value.
    Escapes,
    /// The pointer, as it was passed or stored, is compared with null outside assertions.
    NullTested,
    /// The number is compared by order or counted down, outside assertions.
    Tested,
    /// The number is compared by order with a constant greater than 1.
    Bounded,
    /// The number is compared in an assertion.
    Asserted,
    /// The number is reduced by `&` or `%`.
    Masked,
    /// The number is a subscript, is added to a pointer, or is the length of a copy.
    Offset,
    /// The number is an operand of signed arithmetic that may overflow.
    Arithmetic,
    AllocationSize,
    ShiftCount,
    Divisor,
    /// The number decides whether something is freed.
    ReleaseFlag,
}

impl<'a> Cell<'a> {
    /// The member or global variable `name` itself.
    pub(super) fn named(name: &'a str) -> Self {
        Self { name, dereferences: 0 }
    }
}

/// The uses that release a resource.
pub(super) const RELEASES: &[Use<'_>] = &[Use::Freed, Use::FreedByCallback, Use::Closed];

/// The summary of a function, including its callees.
#[derive(Default)]
pub(super) struct Effects<'a> {
    uses: BTreeMap<Origin<'a>, BTreeSet<Use<'a>>>,
    pub(super) result: BTreeSet<Origin<'a>>,
    pub(super) failure: Failure,
    pub(super) allocates: bool,
    pub(super) has_branches: bool,
    /// The functions that it calls directly.
    pub(super) callees: BTreeSet<&'a str>,
    /// The constants with which a parameter, or something that it leads to, is compared.
    pub(super) constants: BTreeSet<i128>,
}

impl<'a> Effects<'a> {
    pub(super) fn uses(&self, origin: Origin<'a>) -> impl Iterator<Item = Use<'a>> {
        self.uses.get(&origin).into_iter().flatten().copied()
    }

    pub(super) fn has(&self, origin: Origin<'a>, wanted: Use<'a>) -> bool {
        self.uses.get(&origin).is_some_and(|uses| uses.contains(&wanted))
    }

    pub(super) fn frees(&self, origin: Origin<'a>) -> bool {
        self.has(origin, Use::Freed) || self.has(origin, Use::FreedByCallback)
    }

    /// Whether the value is freed or closed, or given to a function pointer that releases something.
    pub(super) fn releases(&self, origin: Origin<'a>) -> bool {
        self.uses(origin).any(|usage| RELEASES.contains(&usage) || usage == Use::GivenToReleaser)
    }

    /// The members and global variables whose values are used.
    pub(super) fn cells(&self) -> impl Iterator<Item = Origin<'a>> {
        self.uses.keys().copied().filter(|it| matches!(it, Origin::Cell(_)))
    }

    /// The number of cells whose contents are freed.
    pub(super) fn freed_cells(&self) -> usize {
        self.cells().filter(|&it| self.frees(it)).count()
    }

    /// The members and global variables that are tested for null.
    pub(super) fn optional_cells(&self) -> impl Iterator<Item = &'a str> {
        self.uses.iter().filter_map(|(origin, uses)| match origin {
            Origin::Cell(Cell { name, dereferences: 0 }) if uses.contains(&Use::NullTested) => {
                Some(*name)
            }
            _ => None,
        })
    }

    /// Whether the value of some member or global variable has one of the `uses`.
    pub(super) fn uses_some_cell(&self, uses: &[Use<'a>]) -> bool {
        self.cells().any(|cell| uses.iter().any(|&usage| self.has(cell, usage)))
    }

    pub(super) fn returns_allocation(&self) -> bool {
        self.result.iter().any(|origin| matches!(origin, Origin::Allocation(_)))
    }

    /// Whether the result may be a new object to which the library keeps no pointer.
    pub(super) fn returns_ownership(&self) -> bool {
        let is_given_away =
            |&it: &Origin<'a>| matches!(it, Origin::Allocation(_)) && !self.has(it, Use::Kept);
        self.result.iter().any(is_given_away)
    }
}

/// The definition of a function.
#[derive(Clone, Copy)]
pub(super) struct Definition<'a> {
    pub(super) name: &'a str,
    pub(super) unit: usize,
    pub(super) declarator: &'a Declarator<'a>,
    pub(super) body: StmtRef,
    pub(super) is_static: bool,
}

impl<'a> Definition<'a> {
    /// The name of each parameter, which is empty if it has none.
    pub(super) fn parameters(&self) -> Vec<&'a str> {
        let params = self.declarator.params().unwrap_or_default().iter();
        params.map(|param| param.declarator.name().map_or("", |(name, _)| name)).collect()
    }
}

/// The expressions and statements of a function body.
pub(super) struct Body {
    /// In source order, with operands before their operators.
    pub(super) exprs: Vec<ExprRef>,
    /// In source order.
    pub(super) stmts: Vec<StmtRef>,
}

impl Body {
    fn new(unit: &Unit<'_>, body: StmtRef) -> Self {
        let (ast, whole) = (unit.ast, unit.ast.stmt_range(body));
        let exprs = (0..ast.exprs.len() as u32).map(ExprRef);
        let mut exprs = Vec::from_iter(exprs.filter(|&at| contains(whole, ast.expr_range(at))));
        exprs.sort_by_key(|&at| (ast.expr_range(at).1, std::cmp::Reverse(ast.expr_range(at).0)));
        let stmts = (0..ast.stmts.len() as u32).map(StmtRef);
        let mut stmts = Vec::from_iter(stmts.filter(|&at| contains(whole, ast.stmt_range(at))));
        stmts.sort_by_key(|&at| ast.stmt_range(at));
        Self { exprs, stmts }
    }
}

fn contains(outer: Range, inner: Range) -> bool {
    outer.0 <= inner.0 && inner.1 <= outer.1
}

/// Computes summaries on demand.
pub(super) struct Analysis<'a> {
    units: &'a [Unit<'a>],
    definitions: BTreeMap<&'a str, Vec<Definition<'a>>>,
    /// The summaries by unit and name.
    summaries: BTreeMap<(usize, &'a str), Rc<Effects<'a>>>,
    /// The results of [`Self::holds_releaser`].
    releasers: BTreeMap<&'a str, bool>,
}

impl<'a> Analysis<'a> {
    pub(super) fn new(units: &'a [Unit<'a>]) -> Self {
        let mut definitions = BTreeMap::<_, Vec<_>>::new();
        for (unit, Unit { ast, .. }) in units.iter().enumerate() {
            for item in &ast.items {
                if let Item::Function { storage, declarator, body, .. } = item
                    && let Some((name, _)) = declarator.name()
                {
                    let is_static = *storage == Storage::Static;
                    let found = Definition { name, unit, declarator, body: *body, is_static };
                    definitions.entry(name).or_default().push(found);
                }
            }
        }
        Self { units, definitions, summaries: BTreeMap::new(), releasers: BTreeMap::new() }
    }

    /// The function that `name` denotes in the unit with the index `unit`.
    pub(super) fn definition(&self, unit: usize, name: &str) -> Option<Definition<'a>> {
        let all = self.definitions.get(name)?;
        let own = all.iter().find(|it| it.unit == unit);
        own.or_else(|| all.iter().find(|it| !it.is_static)).copied()
    }

    /// The functions that the code assigns to a `member` of any structure, as in `file->close = close_file`.
    fn assigned_to(&self, member: &str) -> Vec<Definition<'a>> {
        let mut found = Vec::new();
        for (unit, Unit { ast, .. }) in self.units.iter().enumerate() {
            for (expr, _) in &ast.exprs {
                if let Expr::Assign(None, target, value) = *expr
                    && matches!(*ast.expr(target), Expr::Member { field, .. } if field == member)
                    && let Expr::Ident(name) = *ast.expr(value)
                {
                    found.extend(self.definition(unit, name));
                }
            }
        }
        found
    }

    /// Whether the library sets a `member` to a function that releases the value of some member.
    fn holds_releaser(&mut self, member: &'a str) -> bool {
        if let Some(&known) = self.releasers.get(member) {
            return known;
        }
        let functions = self.assigned_to(member);
        let result = functions.into_iter().any(|it| self.effects(it).uses_some_cell(RELEASES));
        self.releasers.insert(member, result);
        result
    }

    pub(super) fn effects(&mut self, function: Definition<'a>) -> Rc<Effects<'a>> {
        let key = (function.unit, function.name);
        if let Some(known) = self.summaries.get(&key) {
            return Rc::clone(known);
        }
        // A recursive call finds this empty summary.
        self.summaries.insert(key, Rc::default());
        let effects = Rc::new(scan::summarise(self, function));
        self.summaries.insert(key, Rc::clone(&effects));
        effects
    }
}
