// SPDX-License-Identifier: Apache-2.0
//! Hands the lowered module to the passes.

use std::mem::take;
use std::sync::Arc;

use c_sema::KeptTypes;
use cfa::{Behaviour, Exprs, FuncId, Module, NodeId, Options, UndefinedFunctions};
use cfa_passes::{Annotations, Lowered, Sites};
use rustc_hash::FxHashSet;

use super::Lower;
use super::lvalue::Place;
use super::undefined_variables::write_undefined_variables;

impl Lower<'_> {
    /// The module that starts at `start`, and the record of its loop statements.
    pub(super) fn finish(
        mut self,
        start: NodeId,
        main: FuncId,
        options: &Options,
    ) -> (Lowered, c_expand::Sites) {
        let relied_on = self.reachable_assumptions(start);
        self.assume_environment();
        self.expose_symbols();
        self.sites.seal(self.graph.len());
        let mut annotations = self.complete_annotations(main);
        self.sites.result.arrays.clone_from(&annotations.loop_contracts.hints.arrays);
        let mut module = self.take_module(start, main);
        write_undefined_variables(&mut module, &mut annotations, self.undefined_variables);
        let sites = Sites { calls: self.calls, labels: self.labels, marks: self.marks };
        let lowered = Lowered {
            module,
            annotations,
            sites,
            options: options.clone(),
            sources: self.sources.to_vec(),
            assumptions: self.assumptions,
            relied_on: relied_on.iter().map(|(what, &at)| (what.to_string(), at)).collect(),
            one_order: self.evaluation_order,
            loop_statements: self.loop_statements,
            undefined: self.undefined.into_iter().map(Arc::from).collect(),
            drafts: self.drafts,
            declarations: self.declarations,
        };
        (lowered, self.sites)
    }

    /// Moves the graph, variables, functions and objects into a `Module` that starts at `start`.
    pub(super) fn take_module(&mut self, start: NodeId, main: FuncId) -> Module {
        let memory = take(&mut self.memory);
        let called = self.calls.iter().map(|(name, ..)| name);
        let names = FxHashSet::from_iter(self.funcs.iter().map(|func| &func.name).chain(called));
        let has_other_receivers = self.libc.has_other_receivers
            || names.iter().any(|name| self.libc.specifications.describes(name));
        let behaviours = names.into_iter().map(|name| {
            let mut known = c_libc::behaviours_of(name);
            if !has_other_receivers && self.libc.installed.contains(&**name) {
                known = known.with(Behaviour::IsInstalled);
            }
            if c_libc::keeps_addresses(&self.libc.specifications, name) {
                known = known.with(Behaviour::KeepsAddresses);
            }
            (name.clone(), known)
        });
        let behaviours = behaviours.filter(|(_, known)| !known.is_empty()).collect();
        Module {
            machine: self.machine,
            exprs: std::mem::replace(&mut self.exprs, Exprs::new()),
            vars: take(&mut self.vars),
            funcs: take(&mut self.funcs),
            objects: memory.objects,
            graph: take(&mut self.graph),
            start,
            main,
            names: take(&mut self.names),
            library: self.library,
            has_argument_strings: false,
            has_kernel: self.options.firmware.kernel.is_some(),
            pointers: memory.pointers,
            records: KeptTypes { records: self.records, machine: self.machine }
                .all_records()
                .collect(),
            members: memory.members,
            member_pointers: memory.member_pointers,
            jump_targets: FxHashSet::default(),
            alignments: memory.alignments,
            behaviours,
            library_variables: memory.library_variables,
            maps_code: memory.maps_code,
            standard_streams: memory.standard_streams,
            stream_allocator: memory.stream_allocator,
            thread_locals: memory.thread_locals,
            unplaced: Default::default(),
            device_memory: self.options.firmware.device_memory.clone(),
        }
    }

    /// Adds what is known only when all functions are lowered to the annotations, and takes them.
    fn complete_annotations(&mut self, main: FuncId) -> Annotations {
        let mut all = take(&mut self.annotations);
        all.scopes.has_exit_handlers = self.has_exit_handlers();
        all.scopes.has_threads = self.has_threads();
        all.pointees = self.pointees.take().map(|types| types.pointees).unwrap_or_default().into();
        all.arguments = self.argument_vector(main);
        all.externals_in_memory = self.externals_in_memory;
        all.isolated = self.options.undefined_functions == UndefinedFunctions::Competition
            && !self.undefined.is_empty()
            && !self.checks.has_memory();
        for (index, function) in self.funcs.iter().enumerate().filter(|(_, it)| it.body.is_some()) {
            if function.span.file as usize >= self.library && self.covers_accesses(&function.name) {
                all.prechecked.insert(FuncId::new(index));
            }
            if self.links.is_noreturn(&function.name) {
                all.sequencing.noreturn.insert(function.name.clone());
            }
        }
        if let Some(Place::Vars(errno, _)) = &self.libc.errno {
            all.sequencing.errno =
                self.library_function("__errno_any").map(|it| (errno[0].var, it));
        }
        for (index, var) in self.vars.iter().enumerate() {
            if self.options.ghost_variables.iter().any(|ghost| **ghost == *var.name) {
                all.sequencing.ghost_state.push(cfa::VarId::new(index));
            }
        }
        all
    }
}
