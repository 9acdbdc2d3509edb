// SPDX-License-Identifier: Apache-2.0
//! Call-stack tracking, which distinguishes the locals of different activations of a recursive
//! function.

use std::rc::Rc;

use cfa::ir::Op;
use cfa::{FuncId, Program};
use cpa_core::Step;

/// The call stack as a persistent list.
#[derive(Clone, Debug, Default)]
pub(crate) struct Activations(Option<Rc<Frame>>);

#[derive(Debug)]
struct Frame {
    func: FuncId,
    /// The recursion depth: the number of outer activations of `func`.
    activation: u32,
    below: Activations,
}

impl Activations {
    /// A stack with one activation of each function, innermost last.
    pub(crate) fn of(funcs: impl Iterator<Item = FuncId>) -> Self {
        let on = |below: Activations, func| {
            Activations(Some(Rc::new(Frame { func, activation: 0, below })))
        };
        funcs.fold(Activations::default(), on)
    }

    fn frames(&self) -> impl Iterator<Item = &Frame> {
        std::iter::successors(self.0.as_deref(), |frame| frame.below.0.as_deref())
    }

    /// The recursion depth of the activation that `step` enters or leaves; 0 for other steps.
    pub(crate) fn activation(&self, program: &Program, step: Step) -> u32 {
        match (step, &program.edge(step.edge()).op) {
            (Step::Enter(_), Op::Call { callee, .. }) => self
                .frames()
                .find(|frame| frame.func == *callee)
                .map_or(0, |frame| frame.activation + 1),
            (Step::Leave(_), _) => self.0.as_ref().map_or(0, |frame| frame.activation),
            _ => 0,
        }
    }

    /// The activations after a step.
    pub(crate) fn after(&self, program: &Program, step: Step) -> Activations {
        match (step, &program.edge(step.edge()).op) {
            (Step::Enter(_), Op::Call { callee, .. }) => {
                let activation = self.activation(program, step);
                Activations(Some(Rc::new(Frame { func: *callee, activation, below: self.clone() })))
            }
            (Step::Leave(_), _) => {
                self.0.as_ref().map_or_else(Activations::default, |frame| frame.below.clone())
            }
            _ => self.clone(),
        }
    }
}
