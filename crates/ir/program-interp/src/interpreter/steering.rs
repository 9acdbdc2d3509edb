// SPDX-License-Identifier: Apache-2.0
//! Single steps from a state that the caller sets, as a model checker needs them. Memory is not part
//! of that state.

use cfa::{EdgeId, NodeId, Op, Program, Step, VarId};

use super::{Interpreter, WORK_COST};
use crate::evaluation::Value;
use crate::{End, NoInputs};

impl Interpreter {
    /// The value of a variable; `None` if any of its bits is poison.
    #[inline]
    pub fn known(&self, var: VarId) -> Option<i128> {
        self.state.variables[var.index()].as_known()
    }

    /// Gives a variable a value of its type, or poison for `None`.
    #[inline]
    pub fn assign(&mut self, var: VarId, number: Option<i128>) {
        self.state.variables[var.index()] = number.map_or(Value::POISON, Value::known);
    }

    /// Abandons all active calls, none of which may be recursive.
    pub fn unwind(&mut self, program: &Program) {
        while let Some(call) = self.state.calls.pop() {
            let callee = callee_of(program, call).index();
            self.state.activations[callee] -= 1;
            for object in &self.locals[callee].objects {
                self.state.memory.remove(object.addr);
            }
        }
    }

    /// Makes a call active, with poison for its parameters. The callee must not be active.
    pub fn push_call(&mut self, program: &Program, call: EdgeId) {
        self.state.activate(callee_of(program, call), &self.locals);
        self.state.calls.push(call);
    }

    /// Takes one step from `location`, which must be in the function of the innermost call.
    ///
    /// # Errors
    /// If the run ends there, which it does at an input.
    pub fn step_from(&mut self, program: &Program, location: NodeId) -> Result<Step, End> {
        (self.state.location, self.state.skips) = (location, 0);
        let step = self.advance(program, &mut NoInputs);
        steps::charge(WORK_COST, std::mem::take(&mut self.work));
        step
    }
}

fn callee_of(program: &Program, call: EdgeId) -> cfa::FuncId {
    let Op::Call { callee, .. } = program.edge(call).op else { unreachable!("{call} is a call") };
    callee
}
