// SPDX-License-Identifier: Apache-2.0
//! Hands the lowered module to the passes, and assembles the program from their result.

use std::sync::Arc;

use cfa::builder::Finished;
use cfa::location::LineTable;
use cfa::names::LoopStatement;
use cfa::{
    Derivation, FuncId, Guard, Loops, Module, NodeId, Options, Program, Span, UndefinedFunctions,
};
use cfa_passes::{Annotations, Flattened, NeedsExternalsInMemory, Sites};

use super::Lower;
use super::lvalue::Place;

impl Lower<'_> {
    /// The program that starts at `start`.
    pub(super) fn finish(
        mut self,
        start: NodeId,
        main: FuncId,
        options: &Options,
    ) -> Result<Program, NeedsExternalsInMemory> {
        let relied_on = self.reachable_assumptions(start);
        self.assume_environment();
        self.sites.seal(self.graph.len());
        let annotations = self.complete_annotations(main);
        self.sites.result.arrays.clone_from(&annotations.loop_contracts.hints.arrays);
        let module = Module {
            machine: self.machine,
            exprs: self.exprs,
            vars: self.vars,
            funcs: self.funcs,
            objects: self.memory.objects,
            graph: self.graph,
            start,
            main,
            names: self.names,
            library: self.library,
            pointers: self.memory.pointers,
            alignments: self.memory.alignments,
            standard_streams: self.memory.standard_streams,
            stream_allocator: self.memory.stream_allocator,
            device_memory: options.firmware.device_memory.clone(),
        };
        let sites = Sites { calls: self.calls, labels: self.labels, marks: self.marks };
        let flat = cfa_passes::run(module, annotations, sites, options)?;
        let Flattened { module, sites: Sites { calls, labels, marks }, .. } = flat;

        let (sources, library) = (self.sources, self.library);
        let lines =
            Vec::from_iter(sources.iter().map(|it| LineTable::new(&it.text, options.line_markers)));
        let place = |span: Span| {
            let file = span.file as usize;
            if file >= library {
                return "in a library function".to_owned();
            }
            format!("first at {}", lines[file].location(&sources[file].name, span.start))
        };
        let mut assumptions = self.assumptions;
        assumptions
            .extend(flat.placement.iter().map(|(what, &at)| format!("{what} ({})", place(at))));
        assumptions.extend(flat.assumptions);
        if !options.machine.has_glibc() && sources.len() > library {
            assumptions.push(
                "the C library behaves like one of musl, newlib, picolibc and avr-libc".into(),
            );
        }
        assumptions.extend(relied_on.iter().map(|(what, &at)| format!("{what} ({})", place(at))));
        if let Some(first) = self.evaluation_order.or(flat.one_order) {
            assumptions.push(format!(
                "operands that change what others use are evaluated from left to right; C allows \
                 other orders ({})",
                place(first)
            ));
        }

        let Module { graph, mut funcs, start, .. } = module;
        let named = calls.iter().map(|(name, node, _)| (name.clone(), *node)).chain(labels.clone());
        let mentions = named.map(|(name, node)| (name, graph.func(node))).collect();
        let finished = graph.finish(start, &mut funcs, !self.sites.wanted());
        let map = |node: NodeId| finished.map[node.index()];
        // A guard behind one that always fails has no location.
        let located = |guard: Guard| Guard {
            node: guard.node.and_then(map),
            target: guard.target.and_then(map),
            ..guard
        };
        let statement = |it: LoopStatement| Some(LoopStatement { head: map(it.head)?, ..it });
        let guards = flat.guards.iter().map(|(guard, at)| (located(guard.clone()), *at));
        let derivation = Derivation {
            nodes: finished.map[..flat.uninstrumented.graph.len()].to_vec(),
            guards: guards.collect(),
            input_edges: input_edges(&flat.uninstrumented, &finished),
            module: flat.uninstrumented,
            replay_graph: flat.replay_graph,
        };
        let mut program = Program {
            guards: derivation.guards.iter().map(|(guard, _)| guard.clone()).collect(),
            derivation: derivation.into(),
            is_exact: true,
            pointers: flat.pointers.into(),
            heap_counter: flat.heap_counter,
            machine: self.machine,
            options: options.clone(),
            sources: sources.to_vec(),
            user_sources: library,
            lines,
            vars: module.vars,
            objects: module.objects,
            regions: flat.regions,
            exprs: module.exprs,
            funcs,
            entry: map(start).expect("the entry is reachable"),
            main,
            loop_sites: self.sites.finish(&finished, flat.dead_stores),
            loops: Loops::default(),
            calls: calls
                .into_iter()
                .filter_map(|(name, at, span)| Some((name, map(at)?, span)))
                .collect(),
            labels: labels.into_iter().filter_map(|(name, at)| Some((name, map(at)?))).collect(),
            marks: marks
                .into_iter()
                .filter_map(|(mark, at, span)| Some((mark, map(at)?, span)))
                .collect(),
            loop_statements: self.loop_statements.into_iter().filter_map(statement).collect(),
            mentions,
            assumptions,
            undefined: self.undefined.into_iter().map(Arc::from).collect(),
            declarations: self.declarations,
            nodes: finished.nodes,
            edges: finished.edges,
        };
        program.loops = Loops::find(&program);
        Ok(program)
    }

    /// Adds what is known only when all functions are lowered to the annotations, and takes them.
    fn complete_annotations(&mut self, main: FuncId) -> Annotations {
        let mut all = std::mem::take(&mut self.annotations);
        all.scopes.has_exit_handlers = self.has_exit_handlers();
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

/// The havocs and allocations of a module, by the edges that the passes have made of them.
fn input_edges(module: &Module, finished: &Finished) -> rustc_hash::FxHashMap<cfa::EdgeId, usize> {
    let mut edges = rustc_hash::FxHashMap::default();
    for (at, edge) in module.graph.edges.iter().enumerate() {
        if matches!(edge.op, cfa::Op::Havoc { .. } | cfa::Op::Alloc { .. })
            && let Some(id) = finished.edge_map[at]
        {
            edges.insert(id, at);
        }
    }
    edges
}
