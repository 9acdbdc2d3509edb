// SPDX-License-Identifier: Apache-2.0
//! The strongest postcondition of one operation.

use std::rc::Rc;

use cfa::{AllocKind, EdgeId, ExprId, FuncId, HavocOrigin, Op, Scope, VarId};
use cpa_core::Stop;
use sat_circuit::Word;

use crate::executor::{End, Executor};
use crate::memory::Data;
use crate::pointers::Object;
use crate::state::State;

impl Executor<'_> {
    /// Symbolically executes a call of `callee`. Returns the states after the return, with the
    /// caller's locals restored and `result` assigned.
    pub(crate) fn call(
        &mut self,
        callee: FuncId,
        args: &[ExprId],
        result: Option<VarId>,
        mut state: State,
    ) -> Result<Vec<State>, Stop> {
        let function = self.program.func(callee);
        let args = Vec::from_iter(args.iter().map(|&arg| self.evaluate(&state, arg)));
        let params = function.params.iter().copied().zip(args).collect();
        let locals = std::mem::replace(&mut state.locals, params);
        let mut exits = self.function(function.body.expect("it is called").entry, state)?;
        for exit in &mut exits {
            let returned = result.zip(function.ret).map(|(var, ret)| (var, self.get(exit, ret)));
            exit.locals.clone_from(&locals);
            returned.into_iter().for_each(|(var, value)| self.set(exit, var, value));
        }
        Ok(exits)
    }

    /// The state after an operation other than a call; `None` if it is unsupported.
    pub(crate) fn execute(
        &mut self,
        edge: EdgeId,
        mut state: State,
    ) -> Result<Option<State>, Stop> {
        let (program, op) = (self.program, &self.program.edge(edge).op);
        let operands =
            Vec::from_iter(op.operands().into_iter().map(|id| self.evaluate(&state, id)));
        let width = op.written().map_or(0, |var| program.var(var).ty.bits);
        let mut result = operands.first().copied();
        match *op {
            Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Free { .. } => {}
            Op::Havoc { var, ref origin } => {
                let input = self.fresh(if program.var(var).truth { 1 } else { width });
                let is_local = matches!(program.var(var).scope, Scope::Local(func) if !program.func(func).params.contains(&var));
                if *origin == HavocOrigin::Uninitialised && is_local {
                    self.indeterminate.insert(input);
                }
                match origin.unmodelled() {
                    None => self.unrolling.choices.push((state.path.word(), edge, input)),
                    Some(_) if origin.is_replayed_as_zero() => self
                        .unrolling
                        .preferences
                        .push(self.circuit.apply_constant(sat_circuit::Op::Eq, input, 0)),
                    Some(_) if matches!(origin, HavocOrigin::Unmodelled { .. }) => {
                        self.unrolling.choices.push((state.path.word(), edge, input))
                    }
                    Some(_) => {}
                }
                result = Some(self.circuit.resize(input, width, false));
            }
            Op::Load { .. } if self.ignores_memory => result = Some(self.fresh(width)),
            Op::Load { region, .. } => {
                let value = self.load((edge, &state), region, operands[0], width);
                self.record_read(edge, &state, value);
                result = Some(value);
            }
            Op::Store { region, .. } => {
                self.store((edge, &mut state), region, operands[0], operands[1])
            }
            Op::Zero { region, .. } => {
                let zero = Data::Value(self.circuit.constant(0, self.cell_width(region)));
                self.fill(&mut state, region, operands[0], operands[1], &zero);
            }
            Op::Alloc { kind, .. } => {
                result = Some(self.allocate(edge, kind, &mut state, operands[0])?)
            }
            Op::Call { .. } => unreachable!("`run` executes calls"),
            Op::Unsupported { .. } => {
                self.unrolling.ends.push((End::Unsupported(edge), state.path.word()));
                return Ok(None);
            }
            Op::Object(_) => cfa::removed_by_passes(),
        }
        op.written()
            .zip(result)
            .into_iter()
            .for_each(|(var, value)| self.set(&mut state, var, value));
        Ok(Some(state))
    }

    /// Adds an object of `size` bytes and returns its base. The base is a multiple of the object's
    /// extent, a power of two, so that adding an offset causes no carry into the base.
    pub(crate) fn reserve(
        &mut self,
        state: &mut State,
        size: Word,
        is_external: bool,
    ) -> Result<u64, Stop> {
        let machine = self.program.machine;
        let (sizes, all) = (self.circuit.facts(size), machine.size_type().max() as u64);
        let most = state.path.upper_bound(self.circuit, size).unwrap_or(sizes.high);
        let extent =
            (most.min((all >> 8).min(machine.largest_object())) + 1).next_power_of_two().max(16);
        let end = self.objects.last_key_value().map_or(0, |(base, object)| base + object.extent);
        let base = end.max(self.program.heap_start()).next_multiple_of(extent);
        if base + extent > all - (all >> 2) {
            return Err(Stop::GaveUp("the objects do not fit into the address space".into()));
        }
        self.objects.insert(
            base,
            Object { size, extent, scope: Scope::Global, created: self.scans.tick(), is_external },
        );
        Rc::make_mut(&mut state.allocated).insert(base);
        Ok(base)
    }

    /// Allocates an object of `size` bytes and returns its address.
    fn allocate(
        &mut self,
        edge: EdgeId,
        kind: AllocKind,
        state: &mut State,
        size: Word,
    ) -> Result<Word, Stop> {
        let base = self.reserve(state, size, kind == AllocKind::Arguments)?;
        let extent = self.objects[&base].extent;
        let fits = self.circuit.apply_constant(sat_circuit::Op::Ult, size, extent);
        if state.path.decide(self.circuit, fits) != Some(true) {
            self.unrolling.ends.push((
                End::TooLarge(edge),
                self.circuit.ite(fits, Word::FALSE, state.path.word()),
            ));
            state.path.assume(self.circuit, fits);
        }
        self.prefer_small(state, size);
        let address = self.as_address(base).expect("the object exists");
        self.unrolling.choices.push((state.path.word(), edge, address));
        Ok(address)
    }
}
