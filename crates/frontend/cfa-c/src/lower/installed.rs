// SPDX-License-Identifier: Apache-2.0
//! The functions and variables of installed libraries, in a module for execution.

use cfa::ir::Op;
use cfa::{ExprId, FuncId, plain_name};
use cfa_passes::{InstalledSymbols, Passing, Prototype};

use super::call::Call;
use super::lvalue::{Lvalue, Place};
use super::{Lower, Val};
use crate::ast::Range;
use crate::layout::{leaves, size_align};
use crate::types::{FunctionType, Type};

/// The size in bytes of a register, and of the largest structure that is passed in registers.
const WORD: u64 = 8;
const MAX_IN_REGISTERS: u64 = 16;

impl<'a> Lower<'a> {
    fn installed(&self) -> Option<&InstalledSymbols> {
        Some(&self.execution.as_ref()?.installed)
    }

    /// The symbol behind an identifier, if an installed library defines it.
    pub(super) fn installed_symbol(&self, name: &str) -> Option<String> {
        let addresses = &self.installed()?.addresses;
        let symbol = plain_name(self.symbols.label(self.file, name).unwrap_or(name));
        addresses.contains_key(symbol).then(|| symbol.to_owned())
    }

    /// The address that an installed library gives to an undefined function or variable.
    pub(super) fn installed_address(&mut self, name: &str) -> Option<ExprId> {
        let address = self.installed()?.addresses[&self.installed_symbol(name)?]?;
        Some(self.exprs.constant(self.machine.size_type(), address.into()))
    }

    /// Lowers a call of a function of an installed library; `None` for other functions.
    pub(super) fn call_installed(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let symbol = self.installed_symbol(call.name)?;
        if !self.is_evaluated() || self.is_users_function(call) {
            return None;
        }
        let (params, result) = self.type_of_import(call);
        let values = self.values(call, &params);
        Some(self.emit_installed(&symbol, None, &values, &params, &result, call.range))
    }

    /// Whether a pointer that matches no function of the program may come from a library, or from `dlsym`.
    pub(super) fn may_call_installed_pointer(&self) -> bool {
        let execution = self.execution.as_ref().filter(|_| self.is_evaluated());
        execution.is_some_and(|it| it.installed.has_addresses() || it.looks_up_symbols)
    }

    /// Lowers the call of such a pointer, and stores its value in `result`.
    pub(super) fn call_installed_pointer(
        &mut self,
        pointer: ExprId,
        ty: &FunctionType,
        values: &[Val],
        result: Option<&Place>,
        range: Range,
    ) {
        let symbol = InstalledSymbols::POINTER;
        match (
            self.emit_installed(symbol, Some(pointer), values, &ty.params, &ty.ret, range),
            result,
        ) {
            (Val::Aggregate(from, _), Some(to)) => self.copy(to, &from, &ty.ret, range),
            (value @ Val::Int(..), Some(to)) => {
                let value = self.convert_int(value, &ty.ret, range);
                self.store_at(to, value, range);
            }
            _ => {}
        }
    }

    /// Emits a call as [`Prototype`] describes it. There may be more `values` than `params`.
    fn emit_installed(
        &mut self,
        symbol: &str,
        pointer: Option<ExprId>,
        values: &[Val],
        params: &[Type],
        result_type: &Type,
        range: Range,
    ) -> Val {
        let refusal =
            |ty: &Type| format!("this {} in a call of an installed library", ty.describe());
        let (mut args, mut parameters) = (Vec::new(), Vec::new());
        for (position, value) in values.iter().enumerate() {
            let value = match params.get(position) {
                Some(ty) if ty.is_multiword() => self.convert(value.clone(), ty, range),
                _ => value.clone(),
            };
            let argument = match &value {
                Val::Aggregate(from, ty) => self.address_of_copy(from, ty, range),
                Val::Int(bits, _) if position < params.len() => Some(*bits),
                _ => self.scalar_argument(value.clone(), range),
            };
            let Some((argument, passing)) = argument.zip(self.passing(&value.ty())) else {
                return self.unsupported_value(refusal(&value.ty()), range);
            };
            args.push(argument);
            parameters.push(passing);
        }
        let Some(passing) = self.passing(result_type) else {
            return self.unsupported_value(refusal(result_type), range);
        };
        let is_in_memory = matches!(passing, Passing::LongDouble | Passing::Record { .. });
        let place = if is_in_memory { self.temporary_address(result_type, range) } else { None };
        let execution = self.execution.as_mut().expect("the module is for execution");
        let prototypes = &mut execution.installed.prototypes;
        let number = self.exprs.constant(self.machine.size_type(), prototypes.len() as i128);
        prototypes.push(Prototype { symbol: symbol.into(), parameters, result: passing });
        args.extend(place.into_iter().chain(pointer).chain([number]));

        let result = result_type.storage(self.machine).map(|_| self.typed_temporary(result_type));
        let callee = self.import(symbol, self.span(range));
        self.emit(Op::Call { callee, args, result }, range);
        self.forget_lists(values, range);
        match place {
            Some(address) => {
                self.rvalue(Lvalue::new(Place::Memory(address), result_type.clone()), range)
            }
            None => result.map_or(Val::Void, |var| self.read(var, result_type)),
        }
    }

    /// Copies an aggregate into a temporary object.
    pub(super) fn address_of_copy(
        &mut self,
        from: &Place,
        ty: &Type,
        range: Range,
    ) -> Option<ExprId> {
        self.temporary_address(ty, range)
            .inspect(|&copy| self.copy(&Place::Memory(copy), from, ty, range))
    }

    fn temporary_address(&mut self, ty: &Type, range: Range) -> Option<ExprId> {
        let Place::Memory(address) = self.temporary_object("(value)", ty, range) else {
            return None;
        };
        Some(address)
    }

    /// How a type is passed (System V ABI for x86-64, 3.2.3); `None` for the rare ones.
    fn passing(&self, ty: &Type) -> Option<Passing> {
        match ty {
            Type::VaList => Some(Passing::List),
            Type::Float(..) if ty.is_multiword() => Some(Passing::LongDouble),
            Type::Float(..) => Some(Passing::Real),
            Type::Record(_) | Type::Complex(_) => self.passing_of_record(ty),
            Type::Void => Some(Passing::Integer),
            _ => ty.storage(self.machine).map(|_| Passing::Integer),
        }
    }

    fn passing_of_record(&self, ty: &Type) -> Option<Passing> {
        let (size, alignment) = size_align(ty, self.records, self.machine)?;
        if size == 0 || alignment > WORD {
            return None;
        }
        let mut are_real = vec![size <= MAX_IN_REGISTERS; size.div_ceil(WORD) as usize];
        if size <= MAX_IN_REGISTERS {
            // The leaves of a union or a vector do not tell its class.
            let hides_reals = |part: &Type| match part {
                Type::Record(index) => {
                    self.records[*index].union && self.has_part(part, &Type::is_float)
                }
                _ => matches!(part, Type::Vector(..)),
            };
            if self.has_part(ty, &hides_reals) {
                return None;
            }
            for leaf in leaves(ty, self.records, self.machine, MAX_IN_REGISTERS as usize)? {
                if !leaf.offset.is_multiple_of((leaf.ty.bits / 8).into()) {
                    return None;
                }
                are_real[(leaf.offset / WORD) as usize] &= leaf.float.is_some();
            }
        }
        Some(Passing::Record { size, are_real })
    }

    /// Whether a type, or one of its elements or members at any depth, passes a test.
    fn has_part(&self, ty: &Type, test: &dyn Fn(&Type) -> bool) -> bool {
        test(ty)
            || match ty {
                Type::Array(element, _) | Type::Complex(element) => self.has_part(element, test),
                Type::Record(index) => self.records[*index]
                    .members
                    .iter()
                    .flatten()
                    .any(|it| self.has_part(&it.ty, test)),
                _ => false,
            }
    }

    /// What a run must know about the installed libraries, once all functions are lowered.
    pub(super) fn installed_symbols(&self) -> InstalledSymbols {
        let is_word = |it: &Passing| matches!(it, Passing::Integer | Passing::Real | Passing::List);
        let as_word = |ty: &Type| self.passing(ty).filter(is_word);
        let callback = |func: FuncId| {
            let signature = &self.signatures[func.index()];
            as_word(&signature.ret)?;
            Some((func, signature.params.iter().map(as_word).collect::<Option<_>>()?))
        };
        let taken = self.annotations.callbacks.functions.values().copied();
        InstalledSymbols {
            callbacks: taken.filter_map(callback).collect(),
            ..self.installed().cloned().unwrap_or_default()
        }
    }
}
