// SPDX-License-Identifier: Apache-2.0
//! Lowering of function definitions: parameters, results and bodies.

use std::rc::Rc;

use crate::ast::{Param, Range, Unparsed};
use crate::error::ParseError;
use crate::layout::{leaves, split};
use crate::types::{FunctionType, Type};
use c_sema::{DeclarationId, TypeSite};
use cfa::FuncId;
use cfa::ir::{Body, HavocOrigin, Op, Scope as VarScope, Span};
use cfa::threads::Primitive;
use itertools::Itertools;

use super::context::Cx;
use super::lvalue::{PARTS, Place, Slot};
use super::{Binding, Block, Lower, Pending};

impl<'a> Lower<'a> {
    /// Creates the variables and the entry and exit nodes of a function definition.
    pub(super) fn define_function(
        &mut self,
        func: FuncId,
        ty: &FunctionType,
        params: &[Param<'a>],
        range: Range,
    ) {
        let entry = self.graph.node(func, true);
        let exit = self.graph.node(func, true);
        let name = self.funcs[func.index()].name.clone();
        let mut vars: Vec<Rc<[Slot]>> = Vec::new();
        for (at, ty) in ty.params.iter().enumerate() {
            let param = params
                .get(at)
                .and_then(|p| p.declarator.name())
                .map_or("__param", |(name, _)| name);
            let full = format!("{name}::{param}");
            let slots = match self.typed_var(&full, ty, VarScope::Local(func), false) {
                Some(var) => [Slot { offset: 0, var }].into(),
                None if self.is_large(ty) => {
                    let (full, word) = (format!("{name}::&{param}"), self.machine.size_type());
                    [Slot {
                        offset: 0,
                        var: self.new_var(&full, word, VarScope::Local(func), true),
                    }]
                    .into()
                }
                None => {
                    let parts = leaves(ty, self.records, self.machine, PARTS).unwrap_or_default();
                    self.slots(&full, &parts, VarScope::Local(func))
                }
            };
            vars.push(slots);
        }
        // Even an argument that is never read keeps its object reachable during the call.
        let has_roots = self.checks.has(cfa::Fault::MemoryLeak) && self.file < self.library;
        let reads = ty.variadic
            && (has_roots || self.preanalysis.reads_variadic_arguments((self.file, range.0)));
        let size_type = self.machine.size_type();
        let arguments = reads.then(|| {
            self.new_var(&format!("{name}::(arguments)"), size_type, VarScope::Local(func), true)
        });
        let ret_name = format!("{name}::__ret");
        let ret = self.typed_var(&ret_name, &ty.ret, VarScope::Local(func), true);
        let ret_address = self.is_large(&ty.ret).then(|| {
            self.new_var(&format!("{name}::(result)"), size_type, VarScope::Local(func), true)
        });
        let ret_parts = match &ty.ret {
            ret if matches!(ret, Type::Record(_)) || ret.is_multiword() => {
                leaves(&ty.ret, self.records, self.machine, PARTS)
                    .map(|parts| self.slots(&ret_name, &parts, VarScope::Global))
            }
            _ => None,
        };
        for slot in ret_parts.iter().flat_map(|parts| parts.iter()) {
            self.vars[slot.var.index()].temporary = true;
        }
        let function = &mut self.funcs[func.index()];
        function.params = vars
            .iter()
            .flat_map(|slots| slots.iter().map(|slot| slot.var))
            .chain(arguments)
            .chain(ret_address)
            .collect();
        function.ret = ret;
        if let Some((_, role)) = self.options.stand_ins.iter().find(|(own, _)| **own == *name) {
            function.role = role.clone();
        }
        if let Some(primitive) = Primitive::of(&name).filter(|_| self.file >= self.library) {
            function.role = cfa::FunctionRole::Primitive(primitive);
        }
        function.body = Some(Body { entry, exit });
        function.span = Span {
            file: u32::try_from(self.file).expect("few files"),
            start: range.0,
            end: range.1,
        };
        let ignored_lists = self.ignored_lists(params, &ty.params);
        let signature = &mut self.signatures[func.index()];
        signature.ignored_lists = ignored_lists;
        signature.ret = ty.ret.clone();
        signature.params = ty.params.clone();
        signature.unspecified = false;
        signature.vars = vars;
        signature.variadic = ty.variadic;
        signature.arguments = arguments;
        signature.ret_parts = ret_parts;
        signature.ret_address = ret_address;
        self.add_position_parameters(func, params);
    }

    pub(super) fn function(
        &mut self,
        pending: &Pending<'a>,
        is_main: bool,
    ) -> Result<(), ParseError> {
        let func = pending.func;
        let body = self.funcs[func.index()].body.expect("only functions with a body are pending");
        let signature = self.signatures[func.index()].clone();
        let function = &self.funcs[func.index()];
        self.cx =
            Cx::new(func, function.name.clone(), signature.ret.clone(), function.ret, body.exit);
        // In an execution, the library calls the constructors and the exit handlers.
        let is_whole_process = is_main && self.execution.is_none();
        let returns_lists =
            !is_main && self.execution.is_some() && signature.params.contains(&Type::VaList);
        if returns_lists
            || is_whole_process && (self.has_exit_handlers() || self.checks.has_leaks())
        {
            self.cx.exit = self.graph.node(func, false);
        }
        self.annotations.scopes.returns.insert(self.cx.exit);
        self.note_frame(func);
        self.cur = body.entry;
        self.cx.blocks.push(Block::of(pending.range));
        self.cx.start = pending.range.0;
        self.cx.arguments = signature.arguments.filter(|_| !is_main);
        self.cx.ret_address = signature.ret_address.filter(|_| !is_main);
        let params = pending.params.iter().zip(signature.params.iter().zip(&signature.vars));
        for (param, (ty, slots)) in params.sorted_by_key(|(param, _)| param.order()) {
            if let (Some(id), Some((_, range))) =
                (self.unit().declared_by(&param.declarator), param.declarator.name())
            {
                // No caller provides the object.
                let slots = if is_main && self.is_large(ty) { &Rc::default() } else { slots };
                if is_main && !slots.is_empty() {
                    self.normalise_booleans(&Place::Vars(slots.clone(), 0), ty, range);
                }
                self.parameter(id, slots, range);
            }
        }
        self.start_bounded_variables(pending.range);
        self.save_arguments((pending.range.0, pending.range.0));
        if is_whole_process {
            self.run_hooks(false, (pending.range.0, pending.range.0));
        }
        self.stmt(pending.body)?;
        self.cx.blocks.pop();
        let end = (pending.range.1.saturating_sub(1), pending.range.1);
        self.check_may_return(end);
        self.shorten_lifetimes();
        let op = match self.cx.ret_var {
            // C11 5.1.2.2.3: reaching the end of main returns 0.
            Some(var) if is_main => {
                let zero = self.exprs.constant(self.vars[var.index()].ty, 0);
                Op::Assign { var, value: zero }
            }
            Some(var) => Op::Havoc { var, origin: HavocOrigin::Uninitialised },
            None => Op::Skip,
        };
        self.edge(self.cur, self.cx.exit, op, end);
        self.finish_jumps(self.cx.exit);
        self.confine_vforks();
        if returns_lists {
            self.cur = self.cx.exit;
            self.return_lists(pending.params, end);
            self.flow_to(body.exit, end);
        }
        if is_main {
            self.cur = self.cx.exit;
            self.end_of_main(body.exit, end);
        }
        Ok(())
    }

    /// Lowers a body that cannot be parsed, and so may do anything. Like the client of a library,
    /// the body may call each function that has external linkage or whose address is taken. It also
    /// takes the addresses of the functions that it names.
    pub(super) fn unparsed_body(&mut self, body: &Unparsed, range: Range) {
        for &word in &body.words {
            if let Some(&Binding::Func(func)) = self.binding(word) {
                self.function_address(func);
            }
        }
        let what = format!(
            "the body of '{}', which cannot be parsed ({})",
            self.cx.name, body.error.construct
        );
        self.expose_destructors();
        self.unsupported(cfa::Construct::from(what).interfering(), range);
        let edge = self.marker(range);
        self.annotations.callbacks.clients.push(edge);
        self.may_end_process("the call", range);
    }

    /// Binds a parameter, copying it to memory if it needs an address.
    fn parameter(&mut self, id: DeclarationId, slots: &Rc<[Slot]>, range: Range) {
        let (declaration, site) = (self.unit().declaration(id), TypeSite::Declarator(id));
        let (name, ty) = (declaration.name, declaration.ty.clone());
        if ty.is_variably_modified() {
            self.evaluate_type(site);
        } else if !self.unit().runtime_operands(site).is_empty() {
            // The length of an array that has become a pointer matters only by its effects and reads.
            let mark = self.graph.edges.len();
            let has_effects = self.has_effects(|lower| lower.evaluate_type(site));
            let reads = self.graph.edges[mark..].iter().any(|edge| edge.op.accessed().is_some());
            if has_effects || reads {
                self.evaluate_type(site);
            }
        }
        let taken = self.preanalysis.is_taken(name, (self.file, self.cx.start));
        let scalar = ty.storage(self.machine).is_some();
        let in_variables = !taken && (scalar || split(&ty, self.records, self.machine).is_some());
        let binding = match slots.as_ref() {
            [] if leaves(&ty, self.records, self.machine, 0).is_none() => Binding::Opaque(ty),
            [slot, ..] if in_variables && scalar => Binding::Var(slot.var, ty),
            _ if in_variables => Binding::Place(Place::Vars(slots.clone(), 0), ty),
            _ => {
                let (binding, lifetime) = self.local_binding(
                    name,
                    ty,
                    true,
                    true,
                    self.cx.start,
                    self.unit().requested_alignment(id),
                );
                // A small parameter counts as its variables.
                if matches!(&binding, Binding::Place(_, ty) if self.is_large(ty)) {
                    self.note_declared_object(&binding, range);
                }
                self.start_lifetime(&lifetime, true, range);
                if let Binding::Place(place, ty) = &binding {
                    let from = match self.is_large(ty) {
                        true => {
                            Place::Memory(self.exprs.var(slots[0].var, self.machine.size_type()))
                        }
                        false => Place::Vars(slots.clone(), 0),
                    };
                    self.copy(place, &from, ty, range);
                }
                binding
            }
        };
        self.bind(id, binding, range.1);
    }
}
