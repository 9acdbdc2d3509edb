// SPDX-License-Identifier: Apache-2.0
//! Completion of a path and a model to a counterexample.
//!
//! The path is evaluated in the encoding's memory model to find the addresses of allocations and
//! the uninitialised bytes it reads, whose values come from the model. Validation is left to the
//! independent replay.

use std::collections::BTreeMap;

use cfa::eval::eval;
use cfa::ir::{Op, Scope};
use cfa::{ExprId, FuncId, Program, RegionId, VarId};
use cpa_core::{Counterexample, Step};
use rustc_hash::FxHashMap;
use smt::{ArrayValue, SymId, Terms, Value};
use steps::Cost;

use super::Encoder;

/// A byte of memory in the counterexample for the model of a path.
const MODEL_BYTE_COST: Cost = Cost::new(200);

/// The limit on bytes zeroed per object; further bytes take their values from the model.
const MAX_ZERO: i128 = 1 << 20;

impl Encoder {
    /// Builds an unvalidated counterexample. `inputs` holds the values of havoc edges by ascending
    /// step index; `initial` gives the model's initial value of a symbol.
    pub fn counterexample(
        &mut self,
        terms: &mut Terms,
        steps: Vec<Step>,
        inputs: &[(usize, i128)],
        initial: &dyn Fn(&Terms, SymId) -> Option<Value>,
    ) -> Counterexample {
        let mut result = Counterexample { steps, ..Counterexample::default() };
        if !self.uses_memory {
            result.inputs = inputs.to_vec();
            return result;
        }
        let program = std::sync::Arc::clone(&self.program);
        let mut arrays: BTreeMap<RegionId, ArrayValue> = BTreeMap::new();
        for region in (0..program.regions.len()).map(RegionId::new) {
            let symbol = self.cells(terms, region).symbol;
            if !program.region(region).zeroed
                && let Some(Value::Array(array)) = initial(terms, symbol)
            {
                arrays.insert(region, array);
            }
        }
        let mut run = PathState {
            program: &program,
            values: FxHashMap::default(),
            active: Vec::new(),
            written: FxHashMap::default(),
            arrays,
            heap: program.heap_start(),
            read: BTreeMap::new(),
        };
        let mut next = 0;
        for (index, &step) in result.steps.iter().enumerate() {
            let input = inputs.get(next).filter(|input| input.0 == index).map(|input| input.1);
            next += usize::from(input.is_some());
            // Undefined behaviour ends the path here; replay reports it.
            let Some(consumed) = run.step(step, input) else { break };
            result.inputs.extend(consumed.map(|value| (index, value)));
        }
        result.inputs.extend_from_slice(&inputs[next..]);
        steps::charge(MODEL_BYTE_COST, run.written.len());
        result.memory = run.read;
        result
    }
}

struct PathState<'a> {
    program: &'a Program,
    values: FxHashMap<VarId, i128>,
    /// The call stack, with the saved locals of outer activations.
    active: Vec<(FuncId, Vec<(VarId, i128)>)>,
    /// Bytes in memory that were written or read.
    written: FxHashMap<(Option<RegionId>, u64), u8>,
    /// The initial contents of each region.
    arrays: BTreeMap<RegionId, ArrayValue>,
    heap: u64,
    /// Bytes that were read before they were written.
    read: BTreeMap<u64, u8>,
}

impl PathState<'_> {
    fn eval(&self, expr: ExprId) -> Option<i128> {
        eval(&self.program.exprs, expr, &mut |var| self.values.get(&var).copied().unwrap_or(0)).ok()
    }

    fn address(&self, expr: ExprId) -> Option<u64> {
        u64::try_from(self.eval(expr)?).ok()
    }

    /// The address space of a region; only shadow regions have their own.
    fn space(&self, region: RegionId) -> Option<RegionId> {
        self.program.region(region).shadow.then_some(region)
    }

    fn byte(&mut self, addr: u64, region: RegionId) -> u8 {
        let space = self.space(region);
        if let Some(&byte) = self.written.get(&(space, addr)).or(space.map(|_| &0)) {
            return byte;
        }
        if let Some(byte) =
            self.program.read_table(region, addr, cfa::IntTy { bits: 8, signed: false })
        {
            return byte as u8;
        }
        let byte = self.arrays.get(&region).map_or(0, |array| {
            let bytes = u64::from(array.element_width() / 8);
            let cell = array.get(u128::from(addr / bytes));
            (cell >> (8 * (addr % bytes))) as u8
        });
        self.written.insert((space, addr), byte);
        self.read.insert(addr, byte);
        byte
    }

    /// Executes `step` concretely; `input` is its value if it is a havoc. The outer `None` means
    /// that the step is undefined. The inner value is the input that the counterexample must list
    /// for the step, if any.
    fn step(&mut self, step: Step, input: Option<i128>) -> Option<Option<i128>> {
        let edge = self.program.edge(step.edge());
        match (step, &edge.op) {
            (_, Op::Object(_)) => cfa::removed_by_passes(),
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                let values: Option<Vec<i128>> = args.iter().map(|&arg| self.eval(arg)).collect();
                let params = self.program.func(*callee).params.clone();
                let local = |var: &VarId| self.program.var(*var).scope == Scope::Local(*callee);
                let saved = match self.active.iter().any(|(func, _)| func == callee) {
                    true => self
                        .values
                        .iter()
                        .filter(|(var, _)| local(var))
                        .map(|(&var, &value)| (var, value))
                        .collect(),
                    false => Vec::new(),
                };
                self.active.push((*callee, saved));
                self.values.extend(params.into_iter().zip(values?));
            }
            (Step::Leave(_), Op::Call { callee, result, .. }) => {
                let ret = self.program.func(*callee).ret;
                let value = ret.and_then(|ret| self.values.get(&ret).copied()).unwrap_or(0);
                self.values.extend(self.active.pop().map(|(_, saved)| saved).unwrap_or_default());
                if let (Some(result), Some(_)) = (result, ret) {
                    self.values.insert(*result, value);
                }
            }
            (_, Op::Assign { var, value }) => {
                let value = self.eval(*value)?;
                self.values.insert(*var, value);
            }
            (_, Op::Havoc { var, .. }) => {
                let value = input?;
                self.values.insert(*var, value);
                return Some(Some(value));
            }
            (_, &Op::Load { var, addr, region }) => {
                let addr = self.address(addr)?;
                let ty = self.program.var(var).ty;
                let mut bits = 0i128;
                for i in 0..u64::from(ty.bits / 8) {
                    bits |= i128::from(self.byte(addr.wrapping_add(i), region)) << (8 * i);
                }
                self.values.insert(var, ty.wrap(bits));
            }
            (_, &Op::Store { addr, value, region }) => {
                let addr = self.address(addr)?;
                let bytes = u64::from(self.program.exprs.get(value).ty.bits / 8);
                let value = self.eval(value)?;
                for i in 0..bytes {
                    self.written.insert(
                        (self.space(region), addr.wrapping_add(i)),
                        (value >> (8 * i)) as u8,
                    );
                }
            }
            (_, &Op::Alloc { var, size, .. }) => {
                let size = self.address(size)?;
                let here = self.heap;
                self.heap = here.checked_add(size.max(1))?.checked_next_multiple_of(16)?;
                self.values.insert(var, i128::from(here));
                return Some(Some(i128::from(here)));
            }
            (_, &Op::Zero { addr, size, region }) => {
                let (addr, size) = (self.address(addr)?, self.eval(size)?);
                for i in 0..u64::try_from(size.min(MAX_ZERO)).ok()? {
                    self.written.insert((self.space(region), addr.wrapping_add(i)), 0);
                }
            }
            (
                _,
                Op::Skip
                | Op::Assume { .. }
                | Op::Free { .. }
                | Op::Unsupported { .. }
                | Op::Call { .. },
            ) => {}
        }
        Some(None)
    }
}
