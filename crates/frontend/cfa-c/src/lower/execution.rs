// SPDX-License-Identifier: Apache-2.0
//! What differs in a module for [execution](cfa_passes::Executable): the calls of the library, the order
//! of evaluation, and the start of the program.

use std::collections::BTreeMap;
use std::sync::Arc;

use c_libc::names::GLOBALS;
use c_spec::Fact;
use cfa::ir::{Function, Linkage, Op, Span};
use cfa::{
    Compiler, Construct, ExprId, FuncId, HavocOrigin, Options, UndefinedFunctions, plain_name,
};
use cfa_passes::{
    Executable, Export, InstalledAddresses, InstalledSymbols, LinkedSymbols, Observed, Storage,
};
use rustc_hash::FxHashMap;

use crate::ast::{Expr, ExprRef, Range};
use crate::types::Type;

use super::call::{Call, nondet_suffix};
use super::checks::Use;
use super::lvalue::{Lvalue, Place};
use super::{Binding, Lower, Rank, Units, Val};

/// The variables that the macros of AFL++ take from its runtime, and one that no header of glibc declares.
const RUNTIME_VARIABLES: [&str; 3] = ["__progname", "__afl_fuzz_ptr", "__afl_fuzz_len"];
/// The variables of the library whose values the concrete world lacks.
const MISSING_VARIABLES: [&str; 1] = ["in6addr_loopback"];

/// The extra state of lowering a module for execution in the concrete world, and not for proofs.
pub(super) struct Execution {
    /// Whether the concrete library has a function of some name.
    is_provided: fn(&str) -> bool,
    /// The function without a body that stands for each function of the concrete library, by name.
    imports: FxHashMap<String, FuncId>,
    /// By position, the variables in which functions leave their `va_list` parameters.
    pub(super) returned_lists: Vec<cfa::VarId>,
    pub(super) installed: InstalledSymbols,
    /// See [`looks_up_symbols`].
    pub(super) looks_up_symbols: bool,
}

impl Execution {
    pub(super) fn new(
        is_provided: fn(&str) -> bool,
        addresses: InstalledAddresses,
        looks_up_symbols: bool,
    ) -> Self {
        let installed = InstalledSymbols { addresses, ..InstalledSymbols::default() };
        Self {
            is_provided,
            imports: FxHashMap::default(),
            returned_lists: Vec::new(),
            installed,
            looks_up_symbols,
        }
    }
}

/// Whether a run may get the address of any external symbol from `dlsym`.
pub(super) fn looks_up_symbols(units: Units<'_>, options: &Options) -> bool {
    let mut exprs = units.asts.iter().flat_map(|ast| &ast.exprs);
    options.undefined_functions != UndefinedFunctions::Competition
        && exprs.any(|(expr, _)| matches!(expr, Expr::Ident("dlsym")))
}

fn is_number(ty: &Type) -> bool {
    matches!(ty, Type::Bool | Type::Int(_) | Type::Float(..)) && !ty.is_multiword()
}

impl<'a> Lower<'a> {
    /// Lowers a call of a function that the concrete library has; `None` for other functions, and in a
    /// module for proofs.
    pub(super) fn call_concrete_library(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let is_provided = self.execution.as_ref()?.is_provided;
        let Call { name, range, .. } = *call;
        let symbol = plain_name(self.symbols.label(self.file, name).unwrap_or(name));
        let is_provided = is_provided(symbol) && self.installed_symbol(name).is_none();
        if !is_provided || !self.is_evaluated() || self.is_users_function(call) {
            return None;
        }
        let (params, result_type) = self.type_of_import(call);
        let values = self.values(call, &params);
        let values = self.pass_long_doubles(values, &params, range);
        let mut args = Vec::new();
        for (position, value) in values.iter().enumerate() {
            let argument = match value {
                // The library takes a `union sigval` by the address of a copy.
                Val::Aggregate(from, ty @ Type::Record(index))
                    if self.records[*index].union && params.get(position) == Some(ty) =>
                {
                    self.address_of_copy(from, ty, range)
                }
                _ => self.scalar_argument(value.clone(), range),
            };
            let Some(argument) = argument else {
                let what = format!("an argument of '{name}' that is a {}", value.ty().describe());
                return Some(self.unsupported_value(what, range));
            };
            args.push(argument);
        }
        let result = result_type.storage(self.machine).map(|_| self.typed_temporary(&result_type));
        let result_address = self.long_double_object(&result_type, range);
        args.extend(result_address);
        if result.is_none() && result_address.is_none() && result_type != Type::Void {
            return Some(self.unsupported_value(format!("the result of '{name}'"), range));
        }
        let mut members = Vec::new();
        // The library's own scan of such a string may go further than the function needs.
        let strings = if Fact::MayStopWithinString.holds_for(plain_name(name)) { 2 } else { 0 };
        for (&arg, &pointer) in call.args.iter().zip(&args).skip(strings) {
            members.extend(self.room_in_member(call, arg, pointer).map(|room| vec![pointer, room]));
        }
        for args in members {
            let callee = self.import(Executable::MEMBER_BOUNDS, self.span(range));
            self.emit(Op::Call { callee, args, result: None }, range);
        }
        let callee = self.import(symbol, self.span(range));
        self.emit(Op::Call { callee, args, result }, range);
        self.forget_lists(&values, range);
        if let Some(address) = result_address {
            return Some(self.rvalue(Lvalue::new(Place::Memory(address), result_type), range));
        }
        Some(result.map_or(Val::Void, |var| self.read(var, &result_type)))
    }

    /// Whether a function without a body is the user's own although the library has one of that name, as for
    /// `void error(const char *, int)` in another file. The same holds if the user has specified it.
    pub(super) fn is_users_function(&self, call: &Call<'_, 'a>) -> bool {
        if self.libc.specifications.describes(call.name) {
            return true;
        }
        let (Some(expected), Some(func)) = (Fact::OrdinaryName.text_for(call.name), call.func)
        else {
            return false;
        };
        let letter = |ty: &Type| if matches!(ty, Type::Pointer(_)) { 'p' } else { 'n' };
        let declared = String::from_iter(self.signatures[func.index()].params.iter().map(letter));
        !declared.is_empty() && declared != expected
    }

    /// The types of the parameters and of the result, as far as the program or the compiler declares them.
    pub(super) fn type_of_import(&self, call: &Call<'_, 'a>) -> (Vec<Type>, Type) {
        let counterpart = match self.externals.get(plain_name(call.name)) {
            Some(Binding::Func(func)) => Some(*func),
            _ => None,
        };
        if let Some(func) = call.func.or(counterpart) {
            let signature = &self.signatures[func.index()];
            return (signature.params.clone(), signature.ret.clone());
        }
        let builtin = self.unit().builtin_type(call.name, call.args);
        (Vec::new(), builtin.unwrap_or(Type::int(self.machine)))
    }

    /// An argument after the default promotions, unless it has several words.
    pub(super) fn scalar_argument(&mut self, value: Val, range: Range) -> Option<ExprId> {
        match value {
            Val::Int(_, Type::Float(..)) => {
                Some(self.convert_int(value, &Type::double(self.machine), range))
            }
            Val::Int(expr, _) => Some(expr),
            _ => None,
        }
    }

    /// The bodyless function that stands for `symbol` of the concrete library, created on first
    /// use.
    pub(super) fn import(&mut self, symbol: &str, span: Span) -> FuncId {
        let imports = &mut self.execution.as_mut().expect("the module is for execution").imports;
        if let Some(&func) = imports.get(symbol) {
            return func;
        }
        let func = FuncId::new(self.funcs.len());
        imports.insert(symbol.to_owned(), func);
        self.funcs.push(Function {
            name: symbol.into(),
            linkage: Linkage::External,
            meets_devices: false,
            params: Vec::new(),
            ret: None,
            body: None,
            span,
            role: cfa::FunctionRole::Ordinary,
        });
        self.signatures.push(super::Signature::unprototyped(Type::Void));
        func
    }

    /// Whether a function stands for a symbol of the library. No pointer of the program points to it.
    pub(super) fn is_import(&self, func: FuncId) -> bool {
        let name = &*self.funcs[func.index()].name;
        self.execution.as_ref().is_some_and(|execution| execution.imports.get(name) == Some(&func))
    }

    /// Lowers a call of a function that has no body, and that the concrete library lacks. Only builtins
    /// that compute on their operands, and the functions of installed libraries, can be executed.
    pub(super) fn call_without_library(&mut self, call: &Call<'_, 'a>) -> Val {
        if call.name == "__builtin_unreachable" {
            return self.call_without_values(call, None);
        } else if call.name == "__builtin_prefetch" {
            self.values(call, &[]);
            return Val::Void;
        }
        // An arbitrary pointer stands for a valid one, which no test case provides.
        if let Some(suffix) = nondet_suffix(call.name)
            && is_number(&self.type_of_import(call).1)
            && call.func.is_some()
        {
            return self.call_without_values(call, Some(suffix));
        }
        let (mut out, description) = self.library_call(call);
        if let Some(value) = c_libc::expand_computation(&mut out, &description) {
            return value;
        }
        if let Some(value) = self.call_installed(call) {
            return value;
        }
        let construct = match c_libc::names::is_function(call.name) {
            true => c_libc::unmodelled_call(call.name.into()),
            false => Construct::UndefinedCall(call.name.into()),
        };
        self.values(call, &[]);
        self.unsupported_value(construct, call.range)
    }

    /// Whether the last argument of a call is evaluated first, as by gcc on x86.
    pub(super) fn reverses_arguments(&self) -> bool {
        self.execution.is_some() && self.options.dialect.compiler != Compiler::Clang
    }

    /// Whether the compiler evaluates the right side of an assignment to memory first. Clang always
    /// does. gcc 12 does unless the right side is a call whose result is stored as it is.
    pub(super) fn evaluates_right_side_first(
        &self,
        is_compound: bool,
        left: ExprRef,
        mut right: ExprRef,
    ) -> bool {
        let storage = |at| self.unit().type_of(at).storage(self.machine);
        if self.execution.is_none() || storage(left).is_none() {
            return false;
        }
        while let Expr::Cast(_, operand) = *self.ast().expr(right)
            && storage(operand) == storage(right)
        {
            right = operand;
        }
        let is_stored_call =
            matches!(self.ast().expr(right), Expr::Call(..)) && storage(right) == storage(left);
        self.options.dialect.compiler == Compiler::Clang || is_compound || !is_stored_call
    }

    /// Evaluates the right side of an assignment, and then its left side.
    pub(super) fn right_then_left(
        &mut self,
        left: ExprRef,
        right: ExprRef,
        range: Range,
    ) -> (Lvalue, Val) {
        let mut pending = [self.value(right)];
        let (end_of_right, start_of_left) = (self.cur, self.fresh());
        let first_edge = self.graph.edges.len();
        self.cur = start_of_left;
        self.mark_use(left, Use::Write);
        let target = self.lvalue(left);
        let end_of_left = std::mem::replace(&mut self.cur, end_of_right);
        self.save_changed(&mut pending, first_edge..self.graph.edges.len(), range);
        self.flow_to(start_of_left, range);
        self.cur = end_of_left;
        let [value] = pending;
        (target, value)
    }

    /// The executable, once all functions are lowered.
    pub(super) fn into_executable(mut self, main: FuncId) -> Executable {
        let mut symbols = self.linked_symbols();
        let entry = (self.options.entry != "main").then(|| self.choose_arguments(main));
        let results = self.signatures.iter().filter_map(|signature| signature.ret_parts.as_ref());
        let observed = Observed {
            faults: self.options.faults.clone(),
            result_parts: results.flat_map(|parts| parts.iter().map(|slot| slot.var)).collect(),
            ..Observed::default()
        };
        self.inits.retain(|init| init.rank != Rank::Declared);
        let initialisers = self.static_initialisers(main);
        let (start, span) = (self.graph.node(main, true), self.funcs[main.index()].span);
        let (has_threads, calls) = (self.has_threads(), std::mem::take(&mut self.calls));
        let bit_fields = std::mem::take(&mut self.annotations.bit_fields);
        let annotations = std::mem::take(&mut self.annotations);
        let mut module = self.take_module(start, main);

        if let Some(choices) = entry {
            let (func, body) = module.add_function("(entry)", span);
            let params = module.funcs[main.index()].params.clone();
            let args = params.into_iter().map(|param| module.read(param)).collect();
            let chosen = module.graph.chain(body.entry, choices, span);
            module.graph.edge(
                chosen,
                body.exit,
                Op::Call { callee: main, args, result: None },
                span,
            );
            symbols.entry = Some(func);
        }
        let (func, body) = module.add_function("(start)", span);
        let mut at = body.entry;
        for (op, span) in initialisers {
            at = module.graph.chain(at, vec![op], span);
        }
        module.graph.edge(at, body.exit, Op::Skip, span);
        (module.start, module.main) = (body.entry, func);
        let mut executable = Executable::new(module, annotations, symbols, observed, self.options);
        if has_threads {
            executable.mark_for_threads(&bit_fields, &calls);
        }
        executable
    }

    /// The operations that give any values to the parameters of the entry function `main`.
    fn choose_arguments(&mut self, main: FuncId) -> Vec<Op> {
        let (signature, params) =
            (&self.signatures[main.index()], &self.funcs[main.index()].params);
        let pointer_bits = self.machine.size_type().bits;
        let is_too_narrow_for_pointer = is_number(&signature.ret)
            && signature.ret.storage(self.machine).is_some_and(|ty| ty.bits < pointer_bits);
        let may_return_owner = !is_too_narrow_for_pointer
            && signature.ret != Type::Void
            && self.options.faults.iter().any(|it| it.is_leak());
        if may_return_owner
            || !signature.params.iter().all(is_number)
            || signature.params.len() != params.len()
        {
            let construct =
                Construct::from("an entry function that takes or returns more than numbers");
            return vec![Op::Unsupported { construct }];
        }
        let mut choices = Vec::new();
        for (&var, ty) in params.iter().zip(&signature.params) {
            let variable = &mut self.vars[var.index()];
            variable.truth |= *ty == Type::Bool;
            let origin = HavocOrigin::Nondet { function: variable.name.clone() };
            choices.push(Op::Havoc { var, origin });
        }
        choices
    }

    /// What `dlsym` may find. This takes the address of each external function.
    fn exports(&mut self) -> BTreeMap<Arc<str>, Export> {
        let mut exports = BTreeMap::new();
        if !self.execution.as_ref().is_some_and(|it| it.looks_up_symbols) {
            return exports;
        }
        let externals =
            BTreeMap::from_iter(self.externals.iter().map(|(&name, it)| (name, it.clone())));
        for (name, binding) in externals {
            let definition = self.symbols.external(name).and_then(|it| it.definition.as_ref());
            let Some(file) = definition.map(|it| it.span.file) else { continue };
            let address = match binding {
                Binding::Func(func) => Some(self.function_address(func)),
                Binding::Place(Place::Memory(address), _) => Some(address),
                _ => None,
            };
            let object = address.and_then(|it| self.exprs.as_address(it)).map(|(object, _)| object);
            let object = object.filter(|it| !self.memory.thread_locals.contains(it));
            exports.insert(name.into(), Export { file, object });
        }
        exports
    }

    fn linked_symbols(&mut self) -> LinkedSymbols {
        let mut symbols = LinkedSymbols {
            exports: self.exports(),
            sources: self.sources[..self.library].iter().map(|it| it.name.clone()).collect(),
            installed: self.installed_symbols(),
            ..LinkedSymbols::default()
        };
        for (&name, binding) in &self.externals {
            let storage = match binding {
                Binding::Func(func) => {
                    if self.funcs[func.index()].body.is_some() {
                        symbols.definitions.insert(name.into(), *func);
                    }
                    continue;
                }
                Binding::Place(Place::Memory(address), _) => {
                    let object = self.exprs.as_address(*address);
                    Vec::from_iter(object.map(|(object, _)| Storage::Object(object)))
                }
                _ => binding.vars().into_iter().map(Storage::Variable).collect(),
            };
            if (GLOBALS.iter().any(|(global, _)| *global == name)
                || RUNTIME_VARIABLES.contains(&name))
                && !MISSING_VARIABLES.contains(&name)
                && let [storage] = storage[..]
            {
                symbols.library_variables.insert(name.into(), storage);
            }
            if !self.symbols.defines(name) {
                symbols.undefined.extend(storage);
            }
        }
        symbols.constructors = self.hooks(false).into_iter().map(|(func, ..)| func).collect();
        symbols.destructors = self.hooks(true).into_iter().rev().map(|(func, ..)| func).collect();
        symbols
    }
}
