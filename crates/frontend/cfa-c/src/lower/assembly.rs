// SPDX-License-Identifier: Apache-2.0
//! The lowering as the [`Host`] of inline assembly.

use c_assembly::{Host, STATE_TYPE};
use cfa::firmware::ProcessorState;
use cfa::{ExprId, HavocOrigin, NodeId, Op, Roots, Scope, VarId};

use crate::ast::ExprRef;
use crate::types::Type;

use super::call::Call;
use super::checks::Use;
use super::emitter::{Construct, forward};
use super::lvalue::{Lvalue, Place};
use super::{Binding, Val};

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
            self.lower.annotations.firmware.volatile.insert(operand);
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

    fn function(&self) -> c_assembly::Function {
        let Self { lower, range, .. } = self;
        c_assembly::Function::new(lower.ast(), &lower.cx.name, range.0, lower.machine.architecture)
    }

    fn scalar_arguments(&mut self) -> Vec<Val> {
        let lower = &mut *self.lower;
        let func = lower.cx.func.index();
        let params =
            lower.funcs[func].params.clone().into_iter().zip(lower.signatures[func].params.clone());
        let scalars = params.take_while(|(_, ty)| matches!(ty, Type::Int(_) | Type::Pointer(_)));
        scalars.map(|(var, ty)| lower.read(var, &ty)).collect()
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

    fn call_with_any_arguments(&mut self, name: &str) {
        let (lower, range) = (&mut *self.lower, self.range);
        let own = lower.symbols.definition(lower.file, name).map(|it| it.identifier);
        let binding = own.and_then(|it| lower.symbol_binding(lower.symbols.key(lower.file, it)));
        let (Some(name), Some(&Binding::Func(func))) = (own, binding) else {
            return lower.unsupported(cfa::Construct::asynchronous("a call in assembly"), range);
        };
        let origin = HavocOrigin::Unmodelled { what: "an argument from inline assembly".into() };
        let params = lower.signatures[func.index()].params.clone();
        let values =
            Vec::from_iter(params.iter().map(|ty| lower.any_value(origin.clone(), ty, range)));
        let (func, usage) = (Some(func), c_libc::Usage::Discarded);
        lower.call_candidate(&Call {
            name,
            func,
            args: &[],
            evaluated: Some(&values),
            usage,
            range,
        });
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
        let known = lower.annotations.firmware.interrupts.state.get(&state).copied();
        let name = format!("({state:?})").to_lowercase();
        let var = known.unwrap_or_else(|| lower.ghost(&name, STATE_TYPE, Scope::Global));
        lower.vars[var.index()].role = cfa::Role::InterruptMask;
        lower.annotations.firmware.interrupts.state.insert(state, var);
        Some(var)
    }

    fn end_uninterrupted(&mut self, begin: NodeId) {
        self.lower.end_uninterrupted(Some(begin), self.range);
    }

    fn note_flash_load(&mut self, var: VarId) {
        self.lower.annotations.firmware.program_memory.loads.insert(var);
    }
}
