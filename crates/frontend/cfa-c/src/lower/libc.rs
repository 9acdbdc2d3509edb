// SPDX-License-Identifier: Apache-2.0
//! Calls of the C library: dispatch to the models, `setjmp`, the tables of `<ctype.h>`, and the end
//! of `main`.

use std::cell::OnceCell;
use std::rc::Rc;

use c_libc::Usage;
use c_libc::names::{self, ERRNO_LOCATION};
use c_spec::Fact;
use c_spec::Specifications;
use cfa::ir::{HavocOrigin, Op, Scope as VarScope};
use cfa::{Choice, ExprId, ExprKind, FuncId, NodeId, PointerExpr, VarId};
use cfa_passes::JumpCall;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::{Ast, ExprRef, Range};
use crate::types::{FunctionType, Type};

use super::assumptions::Assumption;
use super::call::Call;
use super::lvalue::Place;
use super::{Binding, Init, Lower, Rank, SourceFacts, Val};

/// The state of the lowering that concerns the C library.
pub(super) struct Libc {
    /// For each file and expression, how much of the value the program observes; see
    /// [`c_libc::usages`].
    pub(super) usages: Vec<Vec<Usage>>,
    /// Where `errno` is, if the program uses it.
    pub(super) errno: Option<Place>,
    /// Whether the program uses a `scanf` format that constrains the next character of a stream.
    pub(super) characters_restricted: bool,
    /// Further facts about the whole program that matter for calls of the library.
    pub(super) program: c_libc::ProgramFacts,
    /// The macros by which the program allocates from obstacks.
    pub(super) obstacks: Rc<c_libc::Obstacks>,
    /// The specification entries of the user and of the C library.
    pub(super) specifications: Rc<Specifications>,
    /// The addresses of the static buffers in which specified functions return results, by name and
    /// (size, alignment).
    pub(super) static_objects: FxHashMap<(String, (u64, u64)), ExprId>,
    /// The structures that their entries call `volatile`, once they are needed.
    pub(super) volatile_structures: OnceCell<Vec<(Type, String)>>,
    /// The called functions of installed libraries that have no specification.
    pub(super) installed: FxHashSet<String>,
    /// Whether any other function without a body gets arguments, which it may pass on to such a library.
    pub(super) has_other_receivers: bool,
    /// The temporaries of models that point into the library's own state.
    state_pointers: FxHashSet<VarId>,
    /// The variables of [`Lower::implementation_choice`].
    choices: FxHashMap<String, ExprId>,
}

impl Libc {
    pub(super) fn new(asts: &[Ast<'_>], facts: &SourceFacts<'_>) -> Self {
        Libc {
            usages: asts.iter().map(c_libc::usages).collect(),
            errno: None,
            characters_restricted: c_libc::restricts_characters(asts),
            program: facts.use_of_library.clone(),
            obstacks: Rc::clone(&facts.obstacks),
            specifications: Rc::clone(&facts.specifications),
            static_objects: FxHashMap::default(),
            volatile_structures: OnceCell::new(),
            installed: FxHashSet::default(),
            has_other_receivers: false,
            state_pointers: FxHashSet::default(),
            choices: FxHashMap::default(),
        }
    }
}

impl<'a> Lower<'a> {
    /// If `op`, in a model, assigns a pointer into the library's own state to a temporary, records
    /// that temporary. Models get such pointers from helpers that take no pointer, such as
    /// `__open_descriptors()`, and use them at once.
    pub(super) fn note_state_pointer(&mut self, op: &Op) {
        let is_pointer = |ty: &Type| matches!(ty, Type::Pointer(_));
        let var = match *op {
            _ if self.file < self.library => return,
            Op::Call { callee, result: Some(var), .. } => {
                let signature = &self.signatures[callee.index()];
                let is_model = self.funcs[callee.index()].span.file as usize >= self.library;
                if !is_model
                    || !is_pointer(&signature.ret)
                    || signature.params.iter().any(is_pointer)
                {
                    return;
                }
                var
            }
            Op::Assign { var, value } if self.points_to_state(value) => var,
            _ => return,
        };
        if self.vars[var.index()].temporary {
            self.libc.state_pointers.insert(var);
        }
    }

    /// Whether `pointer` is one of the recorded pointers into the library's state, with any offset.
    pub(super) fn points_to_state(&self, pointer: ExprId) -> bool {
        match self.exprs.get(pointer).kind {
            ExprKind::Var(var) => self.libc.state_pointers.contains(&var),
            ExprKind::Pointer(PointerExpr::Offset { base, .. }) => self.points_to_state(base),
            _ => false,
        }
    }

    /// Lowers a call of a function that is modelled in C.
    pub(super) fn call_model(&mut self, func: FuncId, call: &Call<'_, 'a>) -> Val {
        let name = self.funcs[func.index()].name.clone();
        let call = &Call { name: &name, ..*call };
        let params = self.signatures[func.index()].params.clone();
        if self.execution.is_some() && !self.libc.specifications.describes(&name) {
            let values = self.values(call, &params);
            return self.call_values(func, values, call.range);
        }
        if call.args.len() < params.len()
            || self.libc.specifications.describes(&name)
            || !self.libc.program.model_holds(&name, self.machine)
            || !c_libc::model_covers(self.ast(), &name, call.args)
            // A test harness replaces a function that reads inputs in all its calls.
            || (call.usage == Usage::Discarded && names::is_side_effect_free(&name) && !c_libc::reads_inputs(&name))
        {
            return self.call_external(call);
        }
        if let Some(text) = Fact::Assumes.text_for(&name)
            && !c_libc::is_anonymous_mapping(self.ast(), &name, call.args)
        {
            self.rely_on(Assumption::Library(text), call.range);
        }
        if let Some(value) = self.sorting(func, call) {
            return value;
        }
        let (mut out, description) = self.library_call(call);
        c_libc::refuse_hooks(&mut out, &description);
        let result = c_libc::call_model(&mut out, &description, func);
        c_libc::run_hooks(&mut out, &description);
        if &*name == "vfork" {
            self.resume_parent(&result, call);
        }
        result
    }

    /// Lowers a call of a function that is modelled by the lowering; `None` for other functions.
    pub(super) fn lowered_model(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        if let (ERRNO_LOCATION, Some(Place::Memory(addr))) = (call.name, self.libc.errno.clone()) {
            self.call_site(call.name, call.range);
            return Some(Val::Int(addr, Type::Pointer(Type::int(self.machine).into())));
        }
        let models = [Self::intrinsic, Self::long_jump];
        if let Some(value) = models.into_iter().find_map(|model| model(self, call)) {
            return Some(value);
        }
        let (mut out, description) = self.library_call(call);
        if let Some(value) = c_libc::allocation(&mut out, &description) {
            return Some(value);
        }
        let Some(value) = c_libc::atomic(&mut out, &description) else {
            return c_libc::expand(&mut out, &description);
        };
        self.inlined.atomic_writes.push(self.graph.edges.len());
        // The operation begins at its call site.
        let begin = self.calls.last().map(|&(_, node, _)| node).filter(|_| self.preemptible);
        self.end_uninterrupted(begin, call.range);
        Some(value)
    }

    /// Whether the function being lowered is a library model that reads stream characters which a
    /// `scanf` format of the program may have constrained.
    pub(super) fn reads_restricted(&self) -> bool {
        self.file >= self.library
            && self.libc.characters_restricted
            && c_libc::reads_characters(&self.cx.name)
    }

    /// Whether a model of type `ty` may define `name`: the program either does not declare the
    /// name, or declares it as a function of a compatible type without a body.
    pub(super) fn can_define(&self, name: &str, ty: &FunctionType) -> bool {
        let Some(Binding::Func(func)) = self.externals.get(name) else {
            return !self.externals.contains_key(name);
        };
        if self.funcs[func.index()].body.is_some() {
            return false;
        }
        c_libc::fits_declaration(ty, &self.signatures[func.index()].function_type())
    }

    /// An implementation-defined value of a scalar type: an input that is chosen at start-up, and
    /// shared by all uses of `subject`.
    pub(super) fn implementation_choice(
        &mut self,
        subject: &str,
        ty: &Type,
        range: Range,
    ) -> ExprId {
        if let Some(known) = self.libc.choices.get(subject) {
            return *known;
        }
        let var = self
            .typed_var(
                &format!("(the C library's choice for {subject})"),
                ty,
                VarScope::Global,
                false,
            )
            .expect("a scalar");
        self.vars[var.index()].truth = *ty == Type::Bool;
        let origin = HavocOrigin::Nondet { function: Choice::Implementation.function().into() };
        self.inits.push(Init {
            ops: vec![Op::Havoc { var, origin }],
            rank: Rank::Explicit,
            span: self.span(range),
        });
        let value = self.exprs.var(var, self.vars[var.index()].ty);
        self.libc.choices.insert(subject.to_owned(), value);
        value
    }

    /// Calls a helper model and returns its result. Returns `None` and emits nothing at file scope,
    /// or if the helper is not linked because the program cannot observe its effect.
    pub(super) fn call_if_linked(
        &mut self,
        helper: &str,
        values: Vec<Val>,
        range: Range,
    ) -> Option<Val> {
        let func = self.library_function(helper).filter(|_| !self.at_file_scope())?;
        Some(self.call_values(func, values, range))
    }

    /// Lowers `then` on the branch where `cond` holds.
    pub(super) fn when(&mut self, cond: ExprId, range: Range, then: impl FnOnce(&mut Self)) {
        let (yes, after) = (self.fresh(), self.fresh());
        self.assume(cond, yes, after, range);
        self.cur = yes;
        then(self);
        self.flow_to(after, range);
    }

    /// The library model of this name, if it is linked.
    pub(super) fn library_function(&self, name: &str) -> Option<FuncId> {
        let model = |name: &str| {
            let &Binding::Func(func) = self.externals.get(name)? else { return None };
            let function = &self.funcs[func.index()];
            (function.body.is_some() && function.span.file as usize >= self.library).then_some(func)
        };
        let has_namesake = || self.symbols.defines(name);
        model(name).or_else(|| model(&has_namesake().then(|| c_libc::hidden_helper(name))??))
    }

    /// The name that the module has for a function which the current unit calls `name`.
    pub(super) fn name_in_module<'n>(&self, name: &'n str) -> &'n str {
        if self.file >= self.library { c_libc::unhidden(name) } else { name }
    }

    /// Lowers a call of `setjmp` or `longjmp` for a later pass to complete. `None` for other
    /// functions, and if loop sites are recorded, since the loops that such jumps form are in no
    /// loop statement.
    fn long_jump(&mut self, call: &Call<'_, 'a>) -> Option<Val> {
        let (name, int) = (cfa::plain_name(call.name), Type::int(self.machine));
        let is_jump = Fact::LongJump.holds_for(name) && call.args.len() == 2;
        let is_target = Fact::SetsJump.holds_for(name) && !call.args.is_empty();
        if !(is_jump || is_target) || self.options.loop_sites {
            return None;
        }
        let params = [Type::Pointer(Type::Void.into()), int.clone()];
        let values = self.values(call, &params).into_iter();
        let values = Vec::from_iter(values.map(|value| self.integer(value, call.range).0));
        self.call_site(call.name, call.range);
        let buffer = values[0];
        let mut arguments = vec![Val::Int(buffer, params[0].clone())];
        if is_target {
            // In glibc the function `setjmp` saves the mask. The macro calls `_setjmp`.
            let by_default = self.exprs.constant(self.machine.int(), (name == "setjmp").into());
            arguments.push(Val::Int(*values.get(1).unwrap_or(&by_default), int.clone()));
        }
        let helper = if is_jump { names::RESTORE_SIGNAL_MASK } else { names::SAVE_SIGNAL_MASK };
        // The compiler's own jumps know nothing of signals.
        let is_builtin = call.name.starts_with("__builtin_");
        if !is_builtin {
            self.call_if_linked(helper, arguments, call.range);
        }
        let edge = self.graph.next_edge();
        self.emit(Op::Skip, call.range);
        if is_jump {
            self.annotations.long_jumps.jumps.push(JumpCall { edge, buffer, value: values[1] });
            self.annotations
                .sequencing
                .exiting
                .extend(self.checks.has_memory().then_some(self.cx.func));
            self.cur = self.fresh();
            return Some(Val::Void);
        }
        let value = self.typed_temporary(&int);
        if is_builtin && self.options.dialect.compiler != cfa::Compiler::Clang {
            self.annotations.long_jumps.keeping_locals.insert(edge);
        }
        self.annotations.long_jumps.targets.push(JumpCall { edge, buffer, value });
        self.checks.last_label = call.range.0;
        Some(self.read(value, &int))
    }

    /// The model that computes the elements of the table in `(*__ctype_b_loc())[c]`, to which
    /// macros of `<ctype.h>` expand.
    fn character_table(&self, table: ExprRef) -> Option<FuncId> {
        let (accessor, model) = c_libc::character_table(self.ast(), table)?;
        match self.binding_of(self.unit().at_file_scope(accessor)?)? {
            Binding::Func(func) if self.funcs[func.index()].body.is_none() => {
                self.library_function(model)
            }
            _ => None,
        }
    }

    /// Lowers a `<ctype.h>` table lookup; `None` for other subscripts.
    pub(super) fn character(
        &mut self,
        table: ExprRef,
        index: &'a ExprRef,
        range: Range,
    ) -> Option<Val> {
        let func = self.character_table(table)?;
        let params = self.signatures[func.index()].params.clone();
        let values = self.arguments(std::slice::from_ref(index), &params, range);
        if let [Val::Int(index, _)] = values[..] {
            self.check_character(index, range);
        }
        let (name, _) = c_libc::character_table(self.ast(), table)?;
        let usage = Usage::Discarded;
        let call = Call { name, func: None, args: &[], evaluated: None, usage, range };
        let (mut out, description) = self.library_call(&call);
        c_libc::read_character_table(&mut out, &description);
        Some(self.call_values(func, values, range))
    }

    /// Whether code may run at `exit`: `atexit` handlers, destructors, or the flushing of stream
    /// buffers that the program has supplied.
    pub(super) fn has_exit_handlers(&self) -> bool {
        let is_linked = |model| self.library_function(model).is_some();
        is_linked("__run_exit_handlers") || is_linked(c_libc::USE_BUFFERS) || self.has_destructors()
    }

    /// Emits the calls of the handlers that the non-returning function `name` runs. See
    /// [`c_libc::run_exit_handlers`].
    pub(super) fn run_exit_handlers(&mut self, name: &str, range: Range) {
        let usage = Usage::Discarded;
        let call = Call { name, func: None, args: &[], evaluated: None, usage, range };
        c_libc::run_exit_handlers(&mut self.library_call(&call).0, name);
    }

    /// Emits what follows a call of a function that the program does not define: an unsupported
    /// edge if a `<math.h>` function lacks its declaration or a model would hide races, and the
    /// effects of [`c_libc::use_buffers`] and [`c_libc::change_mappings`].
    pub(super) fn after_library_call(&mut self, call: &Call<'_, 'a>) {
        if self.symbols.definition(self.file, call.name).is_some() {
            return;
        }
        if call.func.is_none()
            && call.usage != c_libc::Usage::Discarded
            && c_libc::needs_prototype(call.name)
        {
            self.unsupported(
                format!("'{}' without its declaration in <math.h>", call.name),
                call.range,
            );
        }
        if c_libc::hides_races(call.name) && self.has_threads() && self.execution.is_none() {
            self.unsupported(format!("'{}' in a program with threads", call.name), call.range);
        }
        if self.library_function(c_libc::USE_BUFFERS).is_some() {
            let (mut out, description) = self.library_call(call);
            c_libc::use_buffers(&mut out, &description);
        }
        if self.library_function(c_libc::CHANGE_MAPPINGS).is_some() {
            let (mut out, description) = self.library_call(call);
            c_libc::change_mappings(&mut out, &description);
        }
    }

    /// In user code, adds a path on which the call of `function` ends the process and runs the exit
    /// handlers. See [`c_libc::may_end_process`].
    pub(super) fn may_end_process(&mut self, function: &str, range: Range) {
        let usage = Usage::Discarded;
        let call = Call { name: "exit", func: None, args: &[], evaluated: None, usage, range };
        // The models that run the handlers have unsupported calls of their own.
        if self.file < self.library {
            c_libc::may_end_process(&mut self.library_call(&call).0, function);
        }
    }

    /// Emits the end of the entry function, up to its `exit` node: exit handlers and the leak
    /// check. A return from `main` acts as a call of `exit` (C17 5.1.2.2.3); another entry function
    /// runs the handlers only if unfreed memory is checked.
    pub(super) fn end_of_main(&mut self, exit: NodeId, range: Range) {
        if self.cur == exit {
            return;
        }
        if &*self.cx.name == "main" {
            if self.preanalysis.is_recursive("main", self.file) {
                self.unsupported(
                    "an exit handler or leak check in a program that calls 'main'",
                    range,
                );
            }
            self.run_exit_handlers("exit", range);
        } else if self.checks.has_leaks() {
            self.hand_over_result(range);
            // "Still allocated at exit" is meaningful only once the handlers have run.
            if self.checks.has(cfa::Fault::UnfreedMemory) {
                self.run_exit_handlers("exit", range);
            }
        }
        self.check_exit(cfa::Roots::Static, range);
        self.edge(self.cur, exit, Op::Skip, range);
    }

    /// Copies the result of the entry function to globals, so that the objects it points to, which
    /// belong to the caller, do not count as leaked.
    fn hand_over_result(&mut self, range: Range) {
        let parts = self.signatures[self.cx.func.index()].ret_parts.clone().unwrap_or_default();
        for part in self.cx.ret_var.into_iter().chain(parts.iter().map(|slot| slot.var)) {
            let value = self.exprs.var(part, self.vars[part.index()].ty);
            self.add_leak_root("(result)", value, range);
        }
    }

    /// Stores `value` in a new global variable, whose only purpose is to keep an object reachable.
    pub(super) fn add_leak_root(&mut self, name: &str, value: ExprId, range: Range) {
        let ty = self.exprs.ty(value);
        let var = self.new_var(name, ty, VarScope::Global, false);
        self.vars[var.index()].role = cfa::Role::LeakRoot;
        let ops = vec![Op::Assign { var, value: self.exprs.constant(ty, 0) }];
        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
        self.emit(Op::Assign { var, value }, range);
    }
}
