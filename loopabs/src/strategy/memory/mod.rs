// SPDX-License-Identifier: Apache-2.0
//! Memory abstraction, for loops that move pointers or write to memory: guesses at their invariants.
//!
//! The pass for loop contracts ([`cfa_passes::iteration`]) infers the frames and asserts the guesses.
//! The caller drops those that fail, as in Houdini (Flanagan and Leino, 2001). `emit::memory` restates
//! them for people.

pub(crate) mod invariant;
pub(crate) mod iteration;
pub(crate) mod vocabulary;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use candidates::{Origin, Template};
use cfa::{Module, Op, Program, VarId};
use cfa_passes::Lowered;
use cfa_passes::iteration::{Base, GuessedLoop, Quantity, abstract_loops};

use self::invariant::{Invariant, Passed};
use self::iteration::{Iteration, object_of};
use crate::builder::Builder;
use crate::context::Site;
use crate::effects::Facts;
use crate::graft::{Role, Tag};
use crate::{Augmented, Guess, Purpose, Strategy};

/// Identifies one conjunct of the guessed invariant of a loop, so that it can be left out once it
/// is refuted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Claim {
    /// Each iteration adds the same constant to the variable. Other guesses are built on this one.
    Step(VarId),
    /// Another instance of a template. `rank` tells apart those with the same origin.
    Instance { template: Template, origin: Origin, rank: usize },
}

impl Augmented {
    /// Applies [`Strategy::Memory`] to the `wanted` loops, with all guesses but the `refuted` ones.
    /// `program` must be made from `lowered`. `None` if it applies to none of them.
    pub fn with_guesses(
        program: &Program,
        lowered: &Lowered,
        wanted: impl Fn(usize) -> bool,
        refuted: &BTreeSet<Guess>,
    ) -> Option<Self> {
        let mut lowered = lowered.clone();
        let (targets, invariants) = Default::default();
        let facts = Facts::new(program, &targets, Purpose::Analysis);
        let (mut loops, mut claims) = (Vec::new(), Vec::new());
        for (index, statement) in program.loop_sites.sites.iter().enumerate() {
            if wanted(index)
                && let Ok(site) = Site::of_statement(&facts, statement, &invariants)
                && !site.effects.allocates
            {
                let own = refuted.iter().filter(|guess| guess.site == index);
                let (guessed, made) =
                    guess(&site, &mut lowered.module, &own.map(|guess| guess.claim).collect())?;
                loops.push(guessed);
                claims.push((index, made));
            }
        }
        if loops.is_empty() || !program.is_exact {
            return None;
        }
        let (program, places) = abstract_loops(lowered, &loops)?;
        let (mut guesses, mut counters) = (BTreeMap::new(), BTreeMap::new());
        for ((site, claims), places) in claims.into_iter().zip(places) {
            counters.insert(places.counter, (site, Strategy::Memory));
            for (claim, failure) in claims.into_iter().zip(places.failures) {
                let location = program.derivation.nodes[failure.index()];
                guesses.extend(location.map(|node| (node, Guess { site, claim })));
            }
        }
        let tag = |edge| match program.edge(edge).op {
            Op::Havoc { var, .. } => {
                Tag { role: Role::Copy, approximation: counters.get(&var).copied() }
            }
            _ => Tag { role: Role::Copy, approximation: None },
        };
        let tags = program.edge_ids().map(|edge| (edge, tag(edge))).collect();
        Some(Self { program: Arc::new(program), choices: Vec::new(), tags, guesses })
    }
}

/// Guesses an invariant for a loop, from the conjuncts that are not `refuted` and can be expressed
/// in `module`. Returns the loop with that invariant, and the claim that identifies each conjunct.
fn guess(
    site: &Site<'_>,
    module: &mut Module,
    refuted: &BTreeSet<Claim>,
) -> Option<(GuessedLoop, Vec<Claim>)> {
    let builder = Builder::new(site);
    let iteration = Iteration::of(&builder);
    let invariant = Invariant::new(&builder, &iteration, refuted);
    let (mut quantities, mut claims, mut conjuncts) = (BTreeMap::new(), Vec::new(), Vec::new());
    for (claim, holds) in invariant.conjuncts() {
        let known =
            holds.vars().into_iter().map(|var| Some((var, quantity(&invariant, module, var)?)));
        if let Some(known) = known.collect::<Option<Vec<_>>>() {
            quantities.extend(known);
            claims.push(claim);
            conjuncts.push(holds.id);
        }
    }
    let head =
        site.program.derivation.nodes.iter().position(|&node| node == Some(site.graph.head))?;
    let (head, own, exprs) =
        (cfa::NodeId::new(head), site.statement.inner_vars.clone(), builder.exprs().clone());
    Some((GuessedLoop { head, own, invariant: conjuncts, exprs, quantities }, claims))
}

/// What the variable `var` of a guessed invariant denotes in `module`: the iteration count, a value
/// at the loop's entry, a pointer, a cell or a program variable. Returns `None` if the module has
/// no counterpart, as for shadow state.
fn quantity(invariant: &Invariant<'_>, module: &mut Module, var: VarId) -> Option<Quantity> {
    let Invariant { iteration, carried, .. } = invariant;
    if var == invariant.counter {
        Some(Quantity::Count)
    } else if let Some((&current, _)) = carried.iter().find(|(_, carried)| carried.saved == var) {
        Some(Quantity::First(quantity(invariant, module, current)?.into()))
    } else if let Some(&Passed { addr, step, ty }) = invariant.passed.get(&var) {
        let (pointer, offset) = iteration.split(addr)?;
        let start = match quantity(invariant, module, pointer)? {
            Quantity::Pointer(Base::Value(start)) => start,
            Quantity::Pointer(Base::Object(id)) => module.exprs.address(id, 0, addr.ty()),
            _ => return None,
        };
        if offset.vars().iter().any(|index| index.index() >= module.vars.len()) {
            return None;
        }
        let offset = offset.cast(addr.ty());
        let offset = module.exprs.import(&invariant.builder.exprs(), offset.id, &|var| var);
        let current = Base::Value(module.exprs.offset(start, offset, 1));
        Some(Quantity::Cell(current, (-step).try_into().ok()?, ty))
    } else if let Some(object) = object_of(var) {
        Some(Quantity::Pointer(Base::Object(object)))
    } else if let Some(cell) = iteration.cell_of(var) {
        let (pointer, offset) = iteration.split(cell.addr)?;
        let Quantity::Pointer(base) = quantity(invariant, module, pointer)? else { return None };
        let bytes = offset.as_const()?.try_into().ok()?;
        Some(match iteration.is_pointer(var) {
            true => Quantity::Pointer(Base::Loaded(base.into(), bytes)),
            false => Quantity::Cell(base, bytes, cell.ty),
        })
    } else if var.index() >= module.vars.len() {
        None
    } else if iteration.is_pointer(var) {
        Some(Quantity::Pointer(Base::Value(module.read(var))))
    } else {
        Some(Quantity::Variable(var))
    }
}
