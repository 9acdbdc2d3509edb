// SPDX-License-Identifier: Apache-2.0
//! What the lowering records about interrupt and signal handlers; a pass lets them run.

use c_expand::MASK_TYPE;
use c_libc::names::DELIVER_SIGNAL;
use c_sema::interrupt_masks::{MaskAccess, PriorityAccess};
use c_sema::preanalysis::{accesses_hardware, names_in_sections};
use cfa::firmware::Handler;
use cfa::{Architecture, Construct, FuncId, NodeId, Op, Scope};

use crate::ast::{ExprRef, Item, Range};
use crate::error::LoadError;
use crate::types::Type;

use cfa::threads::Primitive;

use super::{Binding, Init, Lower, Rank, Val};

impl Lower<'_> {
    /// Whether a handler or a thread may interrupt the program. Its static variables are then objects, so that
    /// each access is a load or a store.
    pub(super) fn is_preemptible(&self) -> bool {
        let is_taken = |item: &Item<'_>| {
            matches!(item, Item::Function { declarator, .. }
                if declarator.name().is_some_and(|(name, _)| self.preanalysis.is_function_taken(name)))
        };
        let (own, library) = (&self.asts[..self.library], &self.sources[self.library..]);
        own.iter().any(|ast| !ast.handlers.is_empty())
            || library.iter().any(|source| source.text.contains(Primitive::ThreadBody.function()))
            || library.iter().any(|source| source.text.contains(DELIVER_SIGNAL))
                && own.iter().flat_map(|ast| &ast.items).any(is_taken)
    }

    /// Resolves the handlers, and the functions that the options name.
    pub(super) fn find_handlers(&mut self) -> Result<(), LoadError> {
        let (firmware, mut found) = (&self.options.firmware, Vec::new());
        for (file, ast) in self.asts.iter().enumerate() {
            for &(name, may_nest) in &ast.handlers {
                let binding = self.symbol_binding(self.symbols.key(file, name));
                let Some(&Binding::Func(func)) = binding else { continue };
                let cfa::Function { body: Some(_), span, ref params, .. } =
                    self.funcs[func.index()]
                else {
                    continue;
                };
                let named = firmware.handlers.iter().find(|handler| handler.name == name).cloned();
                let nests = may_nest && self.machine.architecture == Architecture::Avr;
                if nests || !params.is_empty() {
                    let why = if nests { "unmasks interrupts" } else { "has parameters" };
                    let what = format!("the interrupt handler '{name}', which {why}").into();
                    let construct = Construct::Interfering(Box::new(what));
                    let ops = vec![Op::Unsupported { construct }];
                    self.inits.push(Init { ops, rank: Rank::Explicit, span });
                }
                found.push((
                    func,
                    named.unwrap_or(Handler { name: name.into(), ..Handler::default() }),
                ));
            }
        }
        let is_missing = |handler: &&Handler| found.iter().all(|(_, it)| it.name != handler.name);
        if let Some(handler) = firmware.handlers.iter().find(is_missing) {
            return Err(LoadError::NoHandler(handler.name.clone()));
        }
        let pairs = firmware.critical_sections.iter().chain(&firmware.mask_functions);
        let mut names = pairs.flat_map(|pair| [&pair.mask, &pair.unmask]);
        if let Some(name) = names.find(|name| self.funcs.iter().all(|it| *it.name != ***name)) {
            return Err(LoadError::NoFunction(name.clone()));
        }
        found.sort_by_key(|(func, _)| *func);
        found.dedup_by_key(|(func, _)| *func);
        found.retain(|(func, _)| self.funcs[func.index()].params.is_empty());
        self.annotations.interrupts.handlers = found;
        self.annotations.interrupts.vectors = self.functions_in_tables();
        self.annotations.interrupts.installable = self.installable_functions();
        self.annotations.interrupts.signals =
            self.library_function(DELIVER_SIGNAL).filter(|_| self.preemptible);
        Ok(())
    }

    /// The functions that are put into objects with a section, as into a vector table.
    fn functions_in_tables(&self) -> Vec<FuncId> {
        let mut found = Vec::new();
        for (file, ast) in self.asts.iter().enumerate() {
            for name in names_in_sections(ast) {
                if let Some(&Binding::Func(func)) =
                    self.symbol_binding(self.symbols.key(file, name))
                {
                    found.push(func);
                }
            }
        }
        found
    }

    /// In a program that has access to the hardware, the functions whose address is taken and that
    /// have the type of a handler.
    fn installable_functions(&self) -> Vec<FuncId> {
        if !accesses_hardware(&self.asts[..self.library], self.options) {
            return Vec::new();
        }
        let mut found = self.taken_functions();
        found.retain(|func| {
            let signature = &self.signatures[func.index()];
            signature.params.is_empty() && signature.ret == Type::Void
        });
        found
    }

    /// The functions that the program defines and whose address may be taken.
    pub(super) fn taken_functions(&self) -> Vec<FuncId> {
        let is_taken = |func: &FuncId| {
            let cfa::Function { name, body, span, .. } = &self.funcs[func.index()];
            body.is_some()
                && (span.file as usize) < self.library
                && self.preanalysis.is_function_taken(name)
        };
        (0..self.funcs.len()).map(FuncId::new).filter(is_taken).collect()
    }

    /// Performs accesses to the processor's interrupt mask; returns the values of their outputs.
    pub(super) fn access_mask(
        &mut self,
        accesses: Result<Vec<MaskAccess>, &str>,
        inputs: &[Val],
        range: Range,
    ) -> Vec<(usize, Val)> {
        let accesses = accesses.unwrap_or_else(|word| {
            let what = format!("inline assembly that may unmask interrupts by '{word}'").into();
            self.unsupported(Construct::Interfering(Box::new(what)), range);
            Vec::new()
        });
        if accesses.is_empty() {
            return Vec::new();
        }
        let known = self.annotations.interrupts.mask;
        let mask = known.unwrap_or_else(|| self.ghost("(masked)", MASK_TYPE, Scope::Global));
        self.vars[mask.index()].role = cfa::Role::InterruptMask;
        self.annotations.interrupts.mask = Some(mask);
        c_expand::access_mask(&mut self.emitter(range), mask, &accesses, inputs)
    }

    /// The same for BASEPRI.
    pub(super) fn access_priority(
        &mut self,
        accesses: &[PriorityAccess],
        inputs: &[Val],
        range: Range,
    ) -> Vec<(usize, Val)> {
        if accesses.is_empty() {
            return Vec::new();
        }
        let known = self.annotations.interrupts.base_priority;
        let var = known.unwrap_or_else(|| self.ghost("(BASEPRI)", MASK_TYPE, Scope::Global));
        self.annotations.interrupts.base_priority = Some(var);
        c_expand::access_priority(&mut self.emitter(range), var, accesses, inputs)
    }

    /// Whether an lvalue is volatile and its reads are inputs.
    pub(super) fn is_volatile_input(&self, lvalue: ExprRef) -> bool {
        self.options.firmware.volatile_inputs
            && !self.before_start
            && self.unit().qualification(lvalue).top().volatile
    }

    /// Ends the operation that starts at `begin` and that no handler interrupts, if there is one.
    pub(super) fn end_uninterrupted(&mut self, begin: Option<NodeId>, range: Range) {
        if let Some(begin) = begin {
            let end = self.node_of_its_own(range);
            self.annotations.interrupts.atomic.push([begin, end]);
        }
    }

    /// Passes through a new node that has no other edges, and returns it.
    pub(super) fn node_of_its_own(&mut self, range: Range) -> NodeId {
        self.emit(Op::Skip, range);
        let node = self.cur;
        self.emit(Op::Skip, range);
        node
    }
}
