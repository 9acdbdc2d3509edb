// SPDX-License-Identifier: Apache-2.0
//! Calls of functions that have an entry or are aliases, and what their expansion by [`c_libc`]
//! needs from the lowering.

use std::rc::Rc;

use c_libc::alias_for;
use c_sema::Tag;
use cfa::{ExprId, HavocOrigin, Op, RegionId, Roots, Scope};

use crate::ast::{Expr, ExprRef, Range};
use crate::types::{FunctionType, Type};

use super::call::Call;
use super::{Init, Lower, Rank, Val};

impl<'a> Lower<'a> {
    /// Lowers a call of a name that a specification declares as an alias, as a call of the alias's
    /// target; `None` for other functions.
    pub(super) fn call_alias(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let specifications = Rc::clone(&self.libc.specifications);
        let alias = alias_for(&specifications, call.name)?;
        let (mut args, mut evaluated) = (call.args, call.evaluated.map(<[Val]>::to_vec));
        if let Some(arguments) = &alias.arguments {
            let passed = arguments.positions(args.len())?;
            if let Some(values) = &mut evaluated {
                *values = passed.iter().map(|&at| values[at].clone()).collect();
            } else {
                for at in (0..args.len()).filter(|at| !passed.contains(at)) {
                    self.value(args[at]);
                }
            }
            // The lowering keeps arguments for as long as the syntax tree, which has no such list.
            args = Vec::from_iter(passed.iter().map(|&at| args[at])).leak();
        }
        let call = Call { name: &alias.target, args, evaluated: evaluated.as_deref(), ..*call };
        if let Some(func) = self.library_function(&alias.target) {
            let model = self.signatures[func.index()].function_type();
            if self.declared_type(&call).is_none_or(|declared| {
                c_libc::has_same_representation(&model, &declared, self.records, self.machine)
            }) {
                return Some(self.call_model(func, &Call { func: Some(func), ..call }));
            }
        }
        Some(self.call_external(&call))
    }

    /// The type of the called function, unless it is declared implicitly.
    pub(super) fn declared_type(&self, call: &Call<'_, 'a>) -> Option<FunctionType> {
        let func = call.func?.index();
        let (name, declared) = (&self.funcs[func].name, self.signatures[func].function_type());
        Some(match alias_for(&self.libc.specifications, name) {
            Some(alias) if alias.target == call.name => c_libc::aliased_type(alias, declared),
            _ => declared,
        })
    }

    /// Lowers a call of a function that the user specifies; `None` for other functions.
    pub(super) fn call_users_entry(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        if !self.libc.specifications.describes(call.name) {
            return None;
        }
        let values = self.values(call, &[]);
        self.call_site(call.name, call.range);
        let result = self.call_entry(call, &values);
        if self.links.is_noreturn(call.name) {
            self.end_process(call.name, call.range);
        }
        result
    }

    /// Emits the checks and effects of the callee's specification entry, and returns the call's
    /// result. Returns `None` and emits nothing if there is no entry.
    pub(super) fn call_entry(&mut self, call: &Call<'_, 'a>, values: &[Val]) -> Option<Val> {
        let (mut out, description) = self.library_call(call);
        let result = c_libc::expand_entry(&mut out, &description, values)?;
        self.forget_lists(values, call.range);
        Some(result)
    }

    /// An unmodelled value in place of the one that was `loaded`, if the expression `at` is a member
    /// of a structure that its entry calls `volatile`.
    pub(super) fn volatile_member(&mut self, at: ExprRef, loaded: &Val) -> Option<Val> {
        let (&Expr::Member { object, field, .. }, Val::Int(_, ty)) = (self.ast().expr(at), loaded)
        else {
            return None;
        };
        let structures = self.libc.volatile_structures.get_or_init(|| self.volatile_structures());
        if structures.is_empty() || self.execution.is_some() || !self.is_evaluated() {
            return None;
        }
        let accessed = match self.unit().type_of(object).decayed() {
            Type::Pointer(structure) => (*structure).clone(),
            structure => structure,
        };
        let (_, name) = structures.iter().find(|(structure, _)| *structure == accessed)?;
        if matches!(self.unit().type_of(at), Type::Array(..)) {
            return None;
        }
        let bounds = self.libc.specifications.structure(name)?.bounds_of(field);
        let what = format!("value that a library gives the member '{field}'").into();
        let any = self.havoc(HavocOrigin::Unmodelled { what }, ty, self.expr_range(at));
        let (&Val::Int(number, Type::Int(storage)), Some((low, high))) = (&any, bounds) else {
            return Some(any);
        };
        let is_outside = self.exprs.outside(number, low, high);
        let least = self.exprs.constant(storage, low);
        let number = self.exprs.ite(is_outside, least, number);
        let var = self.temporary(storage);
        self.emit(Op::Assign { var, value: number }, self.expr_range(at));
        Some(Val::Int(self.exprs.var(var, storage), ty.clone()))
    }

    /// The types and names of the structures that their entries call `volatile`.
    fn volatile_structures(&self) -> Vec<(Type, String)> {
        let specifications = &self.libc.specifications;
        let mut types = Vec::new();
        for name in specifications.structure_names() {
            if specifications.structure(name).is_some_and(|structure| structure.is_volatile) {
                types.extend(self.model.typedefs(name).map(|ty| (ty.clone(), name.to_owned())));
                for tag in self.model.tags(name) {
                    if let Tag::Record(index) = *tag {
                        types.push((Type::Record(index), name.to_owned()));
                    }
                }
            }
        }
        types
    }

    /// The address of a zero-initialised static object, shared by all requests with the same `name`
    /// and `layout` (size, alignment). See [`c_libc::Caller::static_object`].
    pub(super) fn static_object(&mut self, name: &str, layout: (u64, u64), range: Range) -> ExprId {
        let (key, word) = ((name.to_owned(), layout), self.machine.size_type());
        if let Some(&known) = self.libc.static_objects.get(&key) {
            return known;
        }
        let name = self.names.fresh(name);
        let Some(addr) = self.object(name, layout, Scope::Global, false) else {
            self.unsupported("object exceeding the address space", range);
            return self.exprs.constant(word, 0);
        };
        let size = self.exprs.constant(word, layout.0.into());
        let ops = vec![Op::Zero { addr, size, region: RegionId::SHARED }];
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
        self.libc.static_objects.insert(key, addr);
        addr
    }

    /// Emits the end of the process by the function `name`, such as `exit`: its exit handlers and
    /// the leak check. The code that follows is unreachable.
    pub(super) fn end_process(&mut self, name: &str, range: Range) {
        self.run_exit_handlers(name, range);
        self.check_exit(Roots::StaticAndStack, range);
        self.annotations
            .sequencing
            .exiting
            .extend(self.checks.has_memory().then_some(self.cx.func));
        self.cur = self.fresh();
    }
}
