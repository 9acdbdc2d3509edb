// SPDX-License-Identifier: Apache-2.0
//! The lowering as the [`Host`] of inline assembly.

use c_assembly::{Host, STATE_TYPE};
use cfa::firmware::ProcessorState;
use cfa::{ExprId, HavocOrigin, NodeId, Op, Roots, Scope, VarId};

use crate::ast::{Expr, ExprRef};
use crate::types::Type;

use super::Val;
use super::checks::Use;
use super::emitter::{Construct, forward};
use super::lvalue::{Lvalue, Place};

impl c_assembly::Lvalue for Lvalue {
    fn ty(&self) -> &Type {
        &self.ty
    }

    fn address(&self) -> Option<ExprId> {
        if let Place::Memory(address) = self.place { Some(address) } else { None }
    }

    fn is_bit_field(&self) -> bool {
        self.bits.is_some()
    }
}

impl Host for Construct<'_, '_> {
    type Lvalue = Lvalue;

    forward! {
        fn clobber_reachable(values: &[Val]) = assembly_effects;
        fn mark() -> NodeId = node_of_its_own;
    }

    fn output(&mut self, at: ExprRef) -> Lvalue {
        self.lower.mark_use(at, Use::Write);
        let mut output = self.lower.lvalue(at);
        if let Place::Memory(address) = &mut output.place
            && !self.lower.exprs.is_constant(*address)
        {
            *address = self.lower.saved(*address, self.range);
            self.lower.memory.pointers.insert(*address);
        }
        output
    }

    fn lvalue(&mut self, at: ExprRef) -> Option<Lvalue> {
        self.lower.unit().is_lvalue(at).then(|| self.lower.lvalue(at))
    }

    fn value(&mut self, at: ExprRef) -> Val {
        let value = self.lower.value(at);
        if let Val::Int(operand, _) = value {
            self.lower.annotations.volatile.insert(operand);
        }
        value
    }

    fn rvalue(&mut self, lvalue: &Lvalue) -> Val {
        self.lower.rvalue(lvalue.clone(), self.range)
    }

    fn write(&mut self, lvalue: &Lvalue, value: Val) {
        let value = self.lower.convert_int(value, &lvalue.ty, self.range);
        self.lower.write(lvalue, value, self.range);
    }

    fn overwrite(&mut self, lvalue: &Lvalue, origin: HavocOrigin) {
        match self.lower.any_value(origin, &lvalue.ty, self.range) {
            Val::Aggregate(from, ty) => self.lower.copy(&lvalue.place, &from, &ty, self.range),
            value @ Val::Int(..) => self.write(lvalue, value),
            _ => self.lower.unsupported("inline assembly with an output of this type", self.range),
        }
    }

    fn end_process(&mut self) {
        self.lower.check_exit(Roots::StaticAndStack, self.range);
        self.lower.cur = self.lower.fresh();
    }

    fn naked_arguments(&mut self) -> Option<Vec<Val>> {
        let (lower, start) = (&mut *self.lower, self.range.0);
        let mut earlier =
            lower.ast().exprs.iter().filter(|(_, at)| (lower.cx.start..start).contains(&at.0));
        if !lower.ast().naked.contains(&&*lower.cx.name)
            || earlier.any(|(it, _)| matches!(it, Expr::Assembly(_)))
        {
            return None;
        }
        let func = lower.cx.func.index();
        let params =
            lower.funcs[func].params.clone().into_iter().zip(lower.signatures[func].params.clone());
        let scalars = params.take_while(|(_, ty)| matches!(ty, Type::Int(_) | Type::Pointer(_)));
        Some(scalars.map(|(var, ty)| lower.read(var, &ty)).collect())
    }

    fn return_from_naked(&mut self, result: Option<Val>) {
        let (lower, range) = (&mut *self.lower, self.range);
        match (lower.cx.ret_var, lower.cx.ret.clone(), result) {
            (_, Type::Void, _) => {}
            (Some(var), ty, Some(result))
                if lower.vars[var.index()].ty.bits <= lower.machine.pointer_bits
                    && !ty.is_float() =>
            {
                let value = lower.convert_int(result, &ty, range);
                lower.emit(Op::Assign { var, value }, range);
            }
            _ => lower.unsupported("the result of a naked function", range),
        }
        lower.jump(lower.cx.exit, range);
    }

    fn is_symbol(&self, name: &str) -> bool {
        self.lower.symbols.definition(self.lower.file, name).is_some()
            || self.lower.links.is_noreturn(name)
    }

    fn is_function(&self, name: &str) -> bool {
        self.lower.symbols.is_function(self.lower.file, name)
    }

    fn is_preemptible(&self) -> bool {
        self.lower.preemptible
    }

    fn has_threads(&self) -> bool {
        self.lower.has_threads()
    }

    fn state(&mut self, state: ProcessorState) -> Option<VarId> {
        let lower = &mut *self.lower;
        if !lower.preemptible && state != ProcessorState::Monitor {
            return None;
        }
        let known = lower.annotations.interrupts.state.get(&state).copied();
        let name = format!("({state:?})").to_lowercase();
        let var = known.unwrap_or_else(|| lower.ghost(&name, STATE_TYPE, Scope::Global));
        lower.vars[var.index()].role = cfa::Role::InterruptMask;
        lower.annotations.interrupts.state.insert(state, var);
        Some(var)
    }

    fn end_uninterrupted(&mut self, begin: NodeId) {
        self.lower.end_uninterrupted(Some(begin), self.range);
    }

    fn note_flash_load(&mut self, var: VarId) {
        self.lower.annotations.program_memory.loads.insert(var);
    }
}
