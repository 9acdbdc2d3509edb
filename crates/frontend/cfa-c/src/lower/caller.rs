// SPDX-License-Identifier: Apache-2.0
//! The lowering as a [`Caller`], for the expansion of library calls.

use c_libc::{Caller, Literal, PossibleFormats};
use c_sema::types::{FunctionType, Type};
use c_syntax::ast::ExprRef;
use cfa::{AllocKind, Check, ExprId, Fault, FuncId, HavocOrigin, IntTy, Query, VarId};

use super::call::Call;
use super::emitter::{Construct, forward};
use super::lvalue::{Lvalue, Place};
use super::{Binding, Lower, Val};

impl<'a> Lower<'a> {
    /// Builds the emitter and the call description that the functions of [`c_libc`] need to expand
    /// or check `call`.
    pub(super) fn library_call<'c>(
        &mut self,
        call: &Call<'c, 'a>,
    ) -> (Construct<'_, 'a, Call<'c, 'a>>, c_libc::Call<'c>)
    where
        'a: 'c,
    {
        let description = c_libc::Call {
            name: call.name,
            declared: self.declared_type(call),
            dialect: self.options.dialect,
            ast: self.ast(),
            args: call.args,
            is_indirect: call.evaluated.is_some(),
            usage: call.usage,
            characters_restricted: self.libc.characters_restricted,
            program: self.libc.program.clone(),
            model: (self.file >= self.library).then(|| self.cx.name.clone()),
            specifications: self.libc.specifications.clone(),
        };
        (Construct { lower: self, range: call.range, syntax: *call }, description)
    }
}

impl<'a> Caller for Construct<'_, 'a, Call<'_, 'a>> {
    forward! {
        fn implementation_choice(subject: &str, ty: &Type) -> ExprId = implementation_choice;
        fn call_model(model: &str, values: Vec<Val>) -> Option<Val> = call_if_linked;
        fn state(name: &str, types: Vec<IntTy>) -> Vec<VarId> = state_of;
        fn forget_lists(values: &[Val]) = forget_lists;
        fn survivable_guard(fault: Fault, cond: ExprId) = survivable_guard;
        fn check(check: Check) = check_for_library;
        fn query(query: Query, pointer: ExprId) -> ExprId = query;
        fn havoc(origin: HavocOrigin, ty: &Type) -> Val = havoc;
        fn havoc_bytes(to: ExprId, size: ExprId, unit: u32) = havoc_bytes;
        fn room_of_loaded_pointer(arg: ExprRef, pointer: ExprId) -> Option<ExprId> = room_of_loaded_pointer;
        fn any_value(origin: HavocOrigin, ty: &Type) -> Val = any_value;
        fn static_object(name: &str, layout: (u64, u64)) -> ExprId = static_object;
        fn call_function(func: FuncId, values: Vec<Val>) -> Val = call_values;
        fn read_global(name: &str) -> Option<Val> = read_global;
        fn write_global(name: &str, value: Option<Val>) = write_global;
        fn end_process(name: &str) = end_process;
        fn refuse_call(call: cfa::Construct, values: &[Val]) = refuse_call;
        fn note_checked_destination(arg: ExprRef, pointer: ExprId) = note_checked_destination;
        fn note_protection(pointer: cfa::ExprId, keeps_reads: bool) = note_protection;
    }

    fn note_executable_pages(&mut self) {
        self.lower.memory.maps_code = true;
    }

    fn room_in_member(&mut self, arg: ExprRef, pointer: ExprId) -> Option<ExprId> {
        self.lower.room_in_member(&self.syntax, arg, pointer)
    }

    fn fault_of_loaded_pointers(&self, arg: ExprRef) -> Option<Fault> {
        self.lower.fault_of_loaded_pointers(arg)
    }

    fn prototype(&self) -> Option<FunctionType> {
        let unit = self.lower.unit();
        self.lower.funcs[self.syntax.func?.index()].body?;
        match &unit.declaration(unit.at_file_scope(self.syntax.name)?).ty {
            Type::Function(declared) if !declared.unspecified => Some((**declared).clone()),
            _ => None,
        }
    }

    fn named_type(&self, at: ExprRef) -> Option<Type> {
        Some(self.lower.unit().written_type(at)?.ty.clone())
    }

    fn system_header(&self) -> Option<&str> {
        let span = self.lower.funcs[self.syntax.func?.index()].span;
        c_sema::symbols::system_header_at(&self.lower.sources[span.file as usize].text, span.start)
    }

    fn report_at_call(&mut self, pointer: ExprId) {
        let call = self.lower.span(self.range);
        let within_call = (call.file, call.start)..(call.file, call.end);
        if let Some(lvalues) = self.lower.annotations.lvalues.get_mut(&pointer) {
            lvalues.retain(|start, _| !within_call.contains(start));
        }
    }

    fn add_leak_root(&mut self, pointer: ExprId) {
        self.lower.add_leak_root("(kept)", pointer, self.range);
    }

    fn is_named(&self, ty: &Type, name: &str) -> bool {
        self.lower.model.names_record(name, ty)
    }

    fn scope_of(&self, address: ExprId) -> Option<cfa::Scope> {
        Some(self.lower.declared_object(address)?.scope)
    }

    fn has_label(&self, function: &str, label: &str) -> bool {
        (0..self.lower.library).any(|file| self.lower.symbols.label(file, function) == Some(label))
    }

    fn uses_only_variants(&self, families: &[&str], variant: &str) -> bool {
        let lower = &*self.lower;
        lower.asts[..lower.library].iter().enumerate().all(|(file, ast)| {
            ast.exprs.iter().all(|(expr, _)| {
                let crate::ast::Expr::Ident(name) = *expr else { return true };
                let plain = cfa::plain_name(name).trim_start_matches('_');
                !families.iter().any(|family| plain.starts_with(family))
                    || lower.symbols.label(file, name).unwrap_or(name).starts_with(variant)
            })
        })
    }

    fn taken_functions(&self) -> Vec<FuncId> {
        self.lower.taken_functions()
    }

    fn taken_library_functions(&mut self) -> Vec<FuncId> {
        let mut found = self.lower.callable_functions();
        found.retain(|func| {
            let name = &*self.lower.funcs[func.index()].name;
            c_libc::names::is_function(name) && !self.lower.symbols.defines(name)
        });
        found
    }

    fn defined_function(&self, name: &str) -> Option<FuncId> {
        let &Binding::Func(func) = self.lower.externals.get(name)? else { return None };
        self.lower.symbols.defines(name).then_some(func)
    }

    fn name_of(&self, func: FuncId) -> &str {
        &self.lower.funcs[func.index()].name
    }

    fn parameters(&self, func: FuncId) -> &[Type] {
        &self.lower.signatures[func.index()].params
    }

    fn function_address(&mut self, func: FuncId) -> ExprId {
        self.lower.function_address(func)
    }

    fn has_destructors(&self) -> bool {
        self.lower.has_destructors()
    }

    fn run_destructors(&mut self) {
        self.lower.run_hooks(true, self.range);
    }

    fn reject(&mut self, problem: String, advice: &str) {
        self.lower.reject(self.range.0, problem, advice);
    }

    fn values(&mut self, params: &[Type]) -> Vec<Val> {
        self.lower.values(&self.syntax, params)
    }

    fn values_except(&mut self, skipped: &[usize]) -> Vec<Val> {
        self.lower.values_except(&self.syntax, |at| skipped.contains(&at))
    }

    fn type_of(&mut self, at: ExprRef) -> Type {
        self.lower.unit().type_of(at)
    }

    fn allocate(&mut self, size: ExprId, kind: AllocKind, align: Option<u64>) -> ExprId {
        let (word, lower) = (self.lower.machine.size_type(), &mut *self.lower);
        let var = lower.temporary(word);
        lower.memory.alignments.extend(align.map(|bytes| (lower.graph.edges.len(), bytes)));
        lower.alloc(var, size, kind, self.range);
        lower.exprs.var(var, word)
    }

    fn bit_width(&mut self, member: ExprRef) -> Option<u32> {
        self.lower.unit().bit_width(member)
    }

    fn call_site(&mut self, name: &str) {
        self.lower.call_site(name, self.range);
    }

    fn is_linked(&self, model: &str) -> bool {
        self.lower.library_function(model).is_some()
    }

    fn input(&mut self, suffix: &str) -> Val {
        self.lower.nondet(&format!("__VERIFIER_nondet_{suffix}"), suffix, None, self.range)
    }

    fn read(&mut self, address: ExprId, ty: &Type) -> Val {
        match self.lower.rvalue(Lvalue::new(Place::Memory(address), ty.clone()), self.range) {
            Val::Aggregate(from, ty @ Type::Record(_)) => {
                let copy = self.lower.value_place(&ty, self.range);
                self.lower.copy(&copy, &from, &ty, self.range);
                Val::Aggregate(copy, ty)
            }
            value => value,
        }
    }

    fn write(&mut self, address: ExprId, ty: &Type, value: Val) {
        let target = Lvalue::new(Place::Memory(address), ty.clone());
        if let (Val::Aggregate(from, ty @ Type::Record(_)), Type::Record(_)) = (&value, ty) {
            return self.lower.copy(&target.place, from, ty, self.range);
        }
        match self.lower.convert(value, ty, self.range) {
            value if ty.is_multiword() => self.lower.write_multiword(&target, value, self.range),
            value => {
                let (value, _) = self.lower.integer(value, self.range);
                self.lower.write(&target, value, self.range)
            }
        };
    }

    fn assign(&mut self, lvalue: ExprRef, value: Val) {
        let target = self.lower.lvalue(lvalue);
        let value = self.lower.convert_int(value, &target.ty, self.range);
        self.lower.write(&target, value, self.range);
    }

    fn unsequenced_writes(&mut self, emit: impl FnOnce(&mut Self)) {
        let begin = self.lower.graph.edges.len();
        emit(self);
        self.lower.inlined.scans.push(begin..self.lower.graph.edges.len());
    }

    fn literal_length(&self, address: ExprId, bits: u32) -> Option<usize> {
        let mut texts = self.lower.memory.texts.iter();
        let (_, units, _) = texts.find(|(start, _, ty)| *start == address && ty.bits == bits)?;
        units.iter().position(|&unit| unit == 0)
    }

    fn literal_address(&mut self, literal: &Literal) -> Option<ExprId> {
        let current = std::mem::replace(&mut self.lower.file, literal.file);
        let object = self.lower.string_object(literal.units.clone(), literal.character);
        self.lower.file = current;
        if let Place::Memory(address) = object.place { Some(address) } else { None }
    }

    fn all_formats(&self, format: ExprRef) -> Option<PossibleFormats> {
        self.lower.formats.all_formats(self.lower.file, format)
    }

    fn possible_formats(&self, format: ExprRef) -> PossibleFormats {
        // A call through a pointer has a case for many functions. Few of them are meant to get a text here.
        let is_text = |ty: Type| matches!(ty, Type::Pointer(to) if matches!(*to, Type::Int(_)));
        if self.syntax.evaluated.is_some() && !is_text(self.lower.unit().type_of(format).decayed())
        {
            return self.all_formats(format).unwrap_or_default();
        }
        self.lower.formats.possible_formats(self.lower.file, format)
    }

    fn is_indirect_format(&self, message: ExprRef) -> bool {
        self.lower.formats.is_indirect_format(self.lower.file, message)
    }

    fn is_selected(&self, fault: Fault) -> bool {
        self.lower.checks.has(fault) && self.lower.checks_call(self.syntax.name)
    }
}
