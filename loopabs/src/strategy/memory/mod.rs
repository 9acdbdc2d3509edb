// SPDX-License-Identifier: Apache-2.0
//! Memory abstraction in the CFA, for loops that move pointers or write to memory:
//! `k = 0; if (*) { k = *; havoc(F(k)); assume(J(k)); } if (C) { B; assert(J(k + 1)); stop; }`.
//!
//! The invariant J and the frame F are conjunctions of guesses, each of which the summary asserts.
//! The caller drops those that fail, as in Houdini (Flanagan and Leino, 2001). Without any guesses,
//! J is true and F consists of all variables and regions that the loop writes. Pointers and the
//! state of checks are integers in the CFA, and need no treatment of their own.
//!
//! `emit::memory` prints the reliable ones among the same guesses as C.

pub(crate) mod invariant;
pub(crate) mod iteration;

use std::collections::BTreeSet;

use cfa::{CmpOp, EdgeId, HavocOrigin, IntTy, Op, RegionId, Roots, SiteKind, VarId};

use self::invariant::{Carried, Count, Invariant};
use self::iteration::{Access, Cell, Iteration};
use crate::builder::{Builder, COUNT, Term};
use crate::context::Site;
use crate::modified::{Modified, Storage};
use crate::summary::{Fidelity, Guard, MemoryStmt, Stmt, Summary};

/// The name of a guess about a loop.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Claim {
    /// The number of iterations does not wrap around.
    Counts,
    /// Each iteration accesses a cell.
    Accessed(VarId),
    /// Each iteration adds the same constant.
    Step(VarId),
    /// Each iteration adds a bounded amount.
    Drift(VarId),
    /// The variable has its first value, or one of the invariant values that are assigned to it.
    Values(VarId),
    /// It is at least its first value.
    Rises(VarId),
    /// It is at most its first value.
    Falls(VarId),
    /// The first variable moves in proportion to the second.
    Proportion(VarId, VarId),
    /// A branch limits the number of iterations.
    Bound(EdgeId),
    /// The condition of a branch holds at the head.
    Condition(EdgeId),
    /// The address of a store grows by a constant with each iteration.
    Frame(EdgeId),
}

pub(crate) fn apply(site: &Site<'_>, refuted: &BTreeSet<Claim>) -> Result<Summary, String> {
    check_preconditions(site)?;
    let builder = Builder::new(site);
    let stmts = statements(&builder, refuted)?;
    Ok(builder.finish(Fidelity::Over, stmts))
}

fn check_preconditions(site: &Site<'_>) -> Result<(), String> {
    let program = site.program;
    if site.effects.allocates {
        return Err("the loop allocates or frees memory".to_owned());
    }
    if site.effects.callees.contains(&site.statement.func) {
        return Err("the loop is entered recursively".to_owned());
    }
    let calls_main = |op: &Op| matches!(op, Op::Call { callee, .. } if *callee == program.main);
    if program.edges.iter().any(|edge| calls_main(&edge.op)) {
        return Err("the entry function is recursive".to_owned());
    }
    Ok(())
}

/// Fails if a leak check could follow the pointers that memory held before a lazy havoc.
fn check_lazy_havoc(site: &Site<'_>) -> Result<(), String> {
    let program = site.program;
    let traces = |op: &Op| match op {
        Op::Havoc { origin: HavocOrigin::LeakedObject(roots), .. } => *roots != Roots::None,
        _ => false,
    };
    if program.edges.iter().any(|edge| traces(&edge.op)) {
        return Err("the loop writes a range of memory, and leaks are checked".to_owned());
    }
    Ok(())
}

fn statements(builder: &Builder<'_>, refuted: &BTreeSet<Claim>) -> Result<Vec<Stmt>, String> {
    let site = builder.site;
    let iteration = Iteration::of(builder);
    let (invariant, mut stmts) = (Invariant::new(builder, &iteration, refuted), Vec::new());
    let valid = save(builder, &iteration, &invariant, &mut stmts);

    let counter = builder.auxiliary("count");
    stmts.push(Stmt::Let(counter, COUNT, Some(builder.constant(COUNT, 0).id)));
    let count = Count { before: builder.read(counter, COUNT), is_next: false };
    let parts = Parts { builder, iteration: &iteration, invariant, valid, refuted, count };

    let mut later = vec![havoc(counter)];
    for &var in &site.effects.vars {
        later.push(match parts.invariant.steps.contains_key(&var) {
            true => Stmt::Assign(var, parts.invariant.induction(var, count).id),
            false => havoc(var),
        });
    }
    for &region in &iteration.written {
        parts.frame(region, &mut stmts, &mut later)?;
    }
    later.extend(parts.reload_cells());
    later.extend(parts.conjuncts(count).into_iter().map(|(_, it)| Stmt::Assume(it.guard(), true)));
    let is_later = builder.declare(&mut stmts, "later", IntTy::INT, None);
    stmts.push(when(is_later, later));

    let mut step = parts.reload_cells();
    for (claim, holds) in parts.conjuncts(Count { is_next: true, ..count }) {
        step.push(MemoryStmt::Check(claim, holds.id).into());
    }
    step.push(Stmt::Stop);
    let if_condition = |then| Stmt::If(Guard::LoopCondition, then, Vec::new());
    stmts.push(match site.statement.kind {
        SiteKind::While | SiteKind::For => if_condition(vec![Stmt::Iteration(step)]),
        SiteKind::DoWhile => Stmt::Iteration(vec![if_condition(step)]),
    });
    Ok(stmts)
}

/// Appends the statements that save the state in which the loop is entered. Returns, for each cell,
/// whether the summary may access it.
///
/// The address of a cell may be invalid if the loop never uses it. So a prophecy variable says
/// whether it is valid, and an access by the loop blocks the executions that have denied that.
fn save<'b>(
    builder: &'b Builder<'b>,
    iteration: &Iteration<'b>,
    invariant: &Invariant<'b>,
    stmts: &mut Vec<Stmt>,
) -> Vec<Term<'b>> {
    let saving = |carried: &Carried<'_>| {
        Stmt::Let(carried.saved, carried.current.ty(), Some(carried.current.id))
    };
    let variables = builder.site.effects.vars.iter();
    stmts.extend(variables.filter_map(|var| invariant.carried.get(var)).map(saving));
    let mut all = Vec::new();
    for (index, cell) in iteration.cells.iter().enumerate() {
        let prophecy = builder.declare(stmts, "valid", IntTy::INT, None);
        let valid = prophecy.and(is_defined(builder, iteration, &all, cell.addr));
        all.push(valid);
        stmts.extend([Stmt::Let(cell.var, cell.ty, None), when(valid, vec![load(cell)])]);
        stmts.push(saving(&invariant.carried[&cell.var]));
        for access in iteration.accesses.iter().filter(|access| access.cell == Some(index)) {
            let is_other = address(builder, access.edge).compare(CmpOp::Ne, cell.addr);
            let assume = Stmt::Assume(prophecy.or(is_other).guard(), true);
            stmts.push(MemoryStmt::Before(access.edge, assume.into()).into());
        }
    }
    all
}

/// The construction of frames and of the invariant.
struct Parts<'b> {
    builder: &'b Builder<'b>,
    iteration: &'b Iteration<'b>,
    invariant: Invariant<'b>,
    valid: Vec<Term<'b>>,
    refuted: &'b BTreeSet<Claim>,
    /// The iterations before the one that the summary executes.
    count: Count<'b>,
}

impl<'b> Parts<'b> {
    fn conjuncts(&self, count: Count<'b>) -> Vec<(Claim, Term<'b>)> {
        let iteration = self.iteration;
        let certain = iteration.accesses.iter().filter(|access| iteration.is_certain(access.edge));
        let cells = BTreeSet::from_iter(certain.filter_map(|access| access.cell));
        (cells.into_iter())
            .map(|cell| (Claim::Accessed(iteration.cells[cell].var), self.valid[cell]))
            .filter(|(claim, _)| !self.refuted.contains(claim))
            .chain(self.invariant.conjuncts(count))
            .collect()
    }

    /// Updates the variables of the cells that may have changed.
    fn reload_cells(&self) -> Vec<Stmt> {
        (self.iteration.cells.iter().zip(&self.valid))
            .filter(|(cell, _)| self.iteration.written.contains(&cell.region))
            .map(|(cell, valid)| when(*valid, vec![load(cell)]))
            .collect()
    }

    /// All stores to a region with their strides, if each has one.
    fn regular_stores(&self, region: RegionId) -> Option<Vec<(Access<'b>, i128)>> {
        let site = self.builder.site;
        let regular = |&edge: &EdgeId| {
            let access = *self.iteration.accesses.iter().find(|access| access.edge == edge)?;
            let stride =
                if access.cell.is_some() { 0 } else { self.invariant.slope(access.addr)? };
            let is_refuted = self.refuted.contains(&Claim::Frame(edge))
                || (access.cell.is_none() && self.refuted.contains(&Claim::Counts));
            (!is_refuted).then_some((access, stride))
        };
        let stores = site.effects.stores.iter();
        stores
            .filter(|it| site.program.edge(**it).op.accessed() == Some(region))
            .map(regular)
            .collect()
    }

    /// Appends to `later` the havoc of what earlier iterations have written to a region, and to
    /// `checks` the obligations that justify it.
    fn frame(
        &self,
        region: RegionId,
        checks: &mut Vec<Stmt>,
        later: &mut Vec<Stmt>,
    ) -> Result<(), String> {
        let builder = self.builder;
        let word = builder.site.program.machine.size_type();
        let Some(stores) = self.regular_stores(region) else {
            check_lazy_havoc(builder.site)?;
            let [low, high] = [0, word.max()].map(|end| builder.constant(word, end).id);
            later.push(MemoryStmt::HavocRange { region, low, high }.into());
            return Ok(());
        };
        for (access, stride) in stores {
            let first = self.invariant.first(access.addr);
            let (is_framed, havoc) = match access.cell {
                Some(cell) => (self.valid[cell], self.havoc_cell(&self.iteration.cells[cell])),
                None => {
                    check_lazy_havoc(builder.site)?;
                    let is_defined = is_defined(builder, self.iteration, &self.valid, access.addr);
                    (is_defined, vec![self.havoc_sweep(&access, first, stride)])
                }
            };
            later.push(when(is_framed, havoc));
            let expected = first + self.count.times(stride, word);
            let holds = is_framed.and(address(builder, access.edge).compare(CmpOp::Eq, expected));
            let check = Stmt::from(MemoryStmt::Check(Claim::Frame(access.edge), holds.id));
            checks.push(MemoryStmt::Before(access.edge, check.into()).into());
        }
        Ok(())
    }

    /// The store is optional, because the cell may be constant if the loop never writes it.
    fn havoc_cell(&self, cell: &Cell<'b>) -> Vec<Stmt> {
        let mut stmts = Vec::new();
        let is_written = self.builder.declare(&mut stmts, "written", IntTy::INT, None);
        let value = self.builder.declare(&mut stmts, "value", cell.ty, None).id;
        let store = MemoryStmt::Store { addr: cell.addr.id, value, region: cell.region };
        stmts.push(when(is_written, vec![store.into()]));
        stmts
    }

    /// Havocs the hull of the earlier stores, or the whole region if their addresses wrap around.
    fn havoc_sweep(&self, access: &Access<'b>, first: Term<'b>, stride: i128) -> Stmt {
        let (builder, word) = (self.builder, first.ty());
        let last = self.count.before - 1;
        let distance = last.cast(word) * stride.abs();
        let low = if stride < 0 { first - distance } else { first };
        let high = low + distance + i128::from(access.bits.div_ceil(8) - 1);
        let most = builder.constant(COUNT, word.max() / 2 / stride.abs().max(1));
        let is_exact = last.compare(CmpOp::Le, most).and(low.compare(CmpOp::Le, high));
        let low = is_exact.select(low, builder.constant(word, 0)).id;
        let high = is_exact.select(high, builder.constant(word, word.max())).id;
        MemoryStmt::HavocRange { region: access.region, low, high }.into()
    }
}

/// Whether all cells that a term mentions are valid.
fn is_defined<'b>(
    builder: &'b Builder<'b>,
    iteration: &Iteration<'b>,
    valid: &[Term<'b>],
    term: Term<'b>,
) -> Term<'b> {
    let vars = term.vars();
    let mentioned = iteration.cells.iter().zip(valid).filter(|(cell, _)| vars.contains(&cell.var));
    mentioned.fold(builder.constant(IntTy::INT, 1), |all, (_, valid)| all.and(*valid))
}

/// The address of a load or a store, as the program computes it.
fn address<'b>(builder: &'b Builder<'b>, edge: EdgeId) -> Term<'b> {
    builder.copy(builder.site.program.edge(edge).op.operands()[0])
}

fn load(cell: &Cell<'_>) -> Stmt {
    MemoryStmt::Load { var: cell.var, ty: cell.ty, addr: cell.addr.id, region: cell.region }.into()
}

fn havoc(var: VarId) -> Stmt {
    Stmt::Havoc(Modified { storage: Storage::Var(var), parts: Vec::new() })
}

fn when(cond: Term<'_>, then: Vec<Stmt>) -> Stmt {
    Stmt::If(cond.guard(), then, Vec::new())
}
