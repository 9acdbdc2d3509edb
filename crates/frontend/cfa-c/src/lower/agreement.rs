// SPDX-License-Identifier: Apache-2.0
//! Checks that calls and uses of objects agree with the types of the definitions (C17 6.2.7p2,
//! 6.5.2.2). No compiler does so across translation units or through pointers.

use c_sema::compatibility::{Agreement, CallSite, disagree};
use cfa::{Check, Fault, FuncId, Operands};

use crate::ast::{ExprRef, Range};
use crate::types::{FunctionType, Type};

use super::call::Call;
use super::{Binding, Lower, Val};

impl<'a> Lower<'a> {
    /// Classifies how well a call with the function type `ty` and the arguments `values` matches
    /// the definition of `func`: compatible, harmless under the ABI, or incompatible.
    fn agreement(
        &self,
        func: FuncId,
        ty: &FunctionType,
        values: &[Val],
        uses_result: bool,
    ) -> Agreement {
        let arguments = &Vec::from_iter(values.iter().map(Val::ty));
        let callee = self.signatures[func.index()].function_type();
        let old_style = self.declared.old_style.contains(&func);
        CallSite { ty, arguments, uses_result }.agreement(
            &callee,
            old_style,
            self.records,
            self.machine,
        )
    }

    /// Compares a call through a pointer of the type `ty` with the callee `func`. The result is
    /// [`Agreement::Incompatible`] if the call is not to be followed into `func`.
    ///
    /// The ABI would deliver the values of a call to many functions of other types. So such a
    /// function is followed only if the program converts its address to `ty` or, in the program's
    /// own code, if it lacks a prototype.
    pub(super) fn agreement_through_pointer(
        &self,
        func: FuncId,
        ty: &FunctionType,
        values: &[Val],
        uses_result: bool,
    ) -> Agreement {
        if self.function_casts.has(&self.funcs[func.index()].name, ty, self.records) {
            // The caller then takes whatever is in the register for the result.
            let lacks_result = self.signatures[func.index()].ret == Type::Void
                && ty.ret.storage(self.machine).is_some()
                && !ty.ret.is_float();
            return self.agreement(func, ty, values, uses_result && !lacks_result);
        }
        let agreement = self.agreement(func, ty, values, uses_result);
        let lacks_prototype = ty.unspecified || self.declared.old_style.contains(&func);
        let worst = if lacks_prototype && self.file < self.library
            || !self.checks.has(Fault::IncompatibleCall)
        {
            Agreement::Passable
        } else {
            Agreement::Compatible
        };
        if agreement <= worst { agreement } else { Agreement::Incompatible }
    }

    /// Emits a failing `IncompatibleCall` guard unless `agreement` is `Compatible`. Executions
    /// continue if the ABI makes the mismatch harmless. For an indirect call, `operands` holds the
    /// function pointer.
    pub(super) fn check_agreement(
        &mut self,
        agreement: Agreement,
        operands: Operands,
        range: Range,
    ) {
        let fault = Fault::IncompatibleCall;
        if agreement != Agreement::Compatible && self.checks.has(fault) {
            let (span, cond) = (self.span(range), self.exprs.truth_const(true));
            let is_fatal = agreement == Agreement::Incompatible;
            self.check(Check::Guard { fault, span, cond, operands, is_fatal }, range);
        }
    }

    /// Lowers a call by name of a function that the program defines.
    pub(super) fn call_by_name(&mut self, func: FuncId, call: &Call<'_, 'a>) -> Val {
        let Call { name, range, .. } = *call;
        let uses_result = call.usage != c_libc::Usage::Discarded;
        let mut ty = self.declared.at_call(self.file, name, range.0).unwrap_or_else(|| {
            // A builtin has the prototype of the function that it stands for.
            if cfa::plain_name(name) != name {
                return self.signatures[func.index()].function_type();
            }
            // An implicit declaration, whose result type matters only if the result is used.
            let own = self.signatures[func.index()].ret.clone();
            FunctionType::unprototyped(if uses_result { Type::int(self.machine) } else { own })
        });
        for (&argument, parameter) in call.args.iter().zip(&ty.params) {
            self.note_copy(argument, parameter);
        }
        let params = self.with_pointers_for_ignored_lists(func, call.args, &ty.params);
        let mut values = self.values(call, &params);
        let is_tolerated = self.options.links_as_goto_cc;
        let callee = self.signatures[func.index()].function_type();
        if is_tolerated && !callee.variadic && !callee.unspecified {
            // `goto-cc` drops the arguments for which the definition has no parameter.
            values.truncate(callee.params.len());
            ty.params.truncate(callee.params.len());
        }
        let mut compared = ty.clone();
        if is_tolerated && ty.ret.integer().is_some() && callee.ret.integer().is_some() {
            // It also converts the result, as to the `int` of an implicit declaration.
            compared.ret = callee.ret;
        }
        let agreement = self.agreement(func, &compared, &values, uses_result);
        if !is_tolerated {
            self.check_agreement(agreement, Operands::None, range);
        }
        if agreement == Agreement::Incompatible {
            let construct =
                format!("call of '{name}' that disagrees with the type of its definition");
            return self.unsupported_value(construct, range);
        }
        self.check_call_of_body(func, call, &values);
        let result = self.call_arguments(func, call.args, values, range);
        // The caller reads the result with the type that it has declared.
        let is_scalar = ty.ret.storage(self.machine).is_some() || ty.ret.is_multiword();
        if uses_result && is_scalar && result.ty() != ty.ret {
            return self.convert(result, &ty.ret, range);
        }
        result
    }

    /// Emits a failing `IncompatibleObject` guard if the identifier `at` is declared with a type
    /// that disagrees with its definition in another unit. Weak objects are exempt, because longer
    /// arrays commonly override them.
    pub(super) fn check_declared_type(&mut self, at: ExprRef, range: Range) {
        if self.is_checked(Fault::IncompatibleObject)
            && let Some(declaration) = self.unit().referent(at)
            && declaration.has_linkage()
            && let Some(Binding::Place(_, ty)) = self.binding(at)
            && let key = self.symbols.key(self.file, declaration.name)
            && self.symbols.get(key).is_some_and(|symbol| !symbol.weak)
            && self.declared.objects.get(&key).is_some_and(|own| disagree(ty, own, self.records))
        {
            let always = self.exprs.truth_const(true);
            self.guard(Fault::IncompatibleObject, always, Operands::None, range);
        }
    }
}
