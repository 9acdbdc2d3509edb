// SPDX-License-Identifier: Apache-2.0
//! Any [`Domain`] as a configurable program analysis, and any [`Simple`] one under BAM.

use std::cell::RefCell;
use std::fmt;
use std::rc::Rc;

use cfa::{BlockId, Step};
use cfa_analysis::Blocks;

use super::{Cfg, Domain, Env, Level, Simple};
use crate::{Cpa, Cx, Merge, Reducer, Site, Stop};

/// Wraps an abstract domain as a CPA, so that the CPA algorithm can run it on a program. By default
/// states are never merged, which terminates in a finite lattice. The domain must have no
/// flow-insensitive unknowns.
pub struct DomainCpa<D> {
    domain: Rc<RefCell<D>>,
    widens: bool,
}

/// A state of a [`DomainCpa`].
#[derive(Clone, Debug)]
pub struct Reached<S> {
    /// The state of the domain.
    pub state: S,
    /// How often the state has been widened; `None` where states are not merged.
    widenings: Option<u32>,
}

impl<S: fmt::Debug> fmt::Display for Reached<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.state.fmt(f)
    }
}

impl<D: Domain> DomainCpa<D> {
    /// Wraps `domain` as a CPA; `None` unless the domain analyses a [`Cfg::Program`].
    pub fn new(domain: D) -> Option<Self> {
        let is_program = matches!(domain.cfg(), Cfg::Program(_));
        is_program.then(|| Self { domain: Rc::new(domain.into()), widens: false })
    }

    /// Widens the states at a loop head that have the same key at [`Level::Modes`]. The exploration
    /// must use [`Remerge::Keep`](crate::Remerge::Keep).
    #[must_use]
    pub fn widening(self) -> Self {
        Self { widens: true, ..self }
    }

    /// The BAM reducer of this CPA, which restricts states to the variables that a block accesses.
    pub fn reducer(&self, blocks: Rc<Blocks>) -> DomainReducer<D> {
        DomainReducer { domain: Rc::clone(&self.domain), blocks }
    }
}

impl<D: Domain> Cpa for DomainCpa<D> {
    type State = Reached<D::State>;
    type Precision = ();

    fn name(&self) -> &'static str {
        D::NAME
    }

    fn initial(&mut self, _: &mut Cx) -> Result<(Self::State, ()), Stop> {
        Ok((Reached { state: self.domain.borrow_mut().initial(), widenings: None }, ()))
    }

    fn transfer(
        &mut self,
        _: &mut Cx,
        reached: &Self::State,
        step: Step,
        (): &(),
    ) -> Result<Vec<Self::State>, Stop> {
        let (mut domain, mut next) = (self.domain.borrow_mut(), Vec::new());
        let env = &mut Env { calls: &[], alarms: &mut () };
        domain.post(env, reached.state.clone(), step, &mut next);
        let is_head = matches!(domain.cfg(), Cfg::Program(program)
            if self.widens && program.loops.is_head(step.destination(program)));
        Ok(next
            .into_iter()
            .map(|state| Reached { state, widenings: is_head.then_some(0) })
            .collect())
    }

    fn leq(
        &mut self,
        _: &mut Cx,
        lesser: &Self::State,
        greater: &Self::State,
    ) -> Result<bool, Stop> {
        Ok(self.domain.borrow_mut().leq(&lesser.state, &greater.state))
    }

    fn merge(
        &mut self,
        _: &mut Cx,
        new: &Self::State,
        reached: &Self::State,
        (): &(),
    ) -> Result<Merge<Self::State>, Stop> {
        let mut domain = self.domain.borrow_mut();
        let Some(earlier) = reached.widenings else { return Ok(Merge::Separate) };
        if domain.key(&new.state, Level::Modes) != domain.key(&reached.state, Level::Modes) {
            return Ok(Merge::Separate);
        }
        if domain.leq(&new.state, &reached.state) {
            return Ok(Merge::Contained);
        }
        let state = domain.widen(reached.state.clone(), new.state.clone(), earlier);
        Ok(Merge::Changed(Reached { state, widenings: Some(earlier + 1) }))
    }

    fn merges(&self) -> bool {
        self.widens
    }
}

/// The reducer of a [`DomainCpa`].
pub struct DomainReducer<D> {
    domain: Rc<RefCell<D>>,
    blocks: Rc<Blocks>,
}

impl<D: Simple + 'static> Reducer for DomainReducer<D> {
    type Cpa = DomainCpa<D>;

    fn reduce(
        &mut self,
        _: &mut Cx,
        block: BlockId,
        entry: &Reached<D::State>,
    ) -> Result<Reached<D::State>, Stop> {
        let vars = &self.blocks.get(block).vars;
        let state = self.domain.borrow().reduce(&entry.state, |var| vars.contains(&var));
        Ok(Reached { state, ..*entry })
    }

    fn expand(
        &mut self,
        _: &mut Cx,
        site: &Site<'_, Reached<D::State>>,
        exit: &Reached<D::State>,
    ) -> Result<Reached<D::State>, Stop> {
        let (domain, vars) = (self.domain.borrow(), &self.blocks.get(site.block).vars);
        let state = domain.expand(&site.entry.state, &exit.state, |var| vars.contains(&var));
        Ok(Reached { state, ..*exit })
    }
}
