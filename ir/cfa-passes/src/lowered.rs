// SPDX-License-Identifier: Apache-2.0
//! The input of the passes, and the assembly of the program from their result.

use std::sync::Arc;

use cfa::builder::Finished;
use cfa::location::LineTable;
use cfa::names::{Declaration, LoopStatement};
use cfa::{
    Derivation, Guard, LoopSites, Loops, Module, NodeId, Op, Options, Program, Source, Span,
};

use crate::pipeline::State;
use crate::{Annotations, Flattened, NeedsExternalsInMemory, Sites, flatten, iteration};

/// What the front end makes of a program. See [`Program`] for the fields that it has too.
#[derive(Clone)]
#[expect(missing_docs, reason = "those fields")]
pub struct Lowered {
    pub module: Module,
    pub annotations: Annotations,
    pub sites: Sites,
    pub options: Options,
    pub sources: Vec<Source>,
    pub assumptions: Vec<String>,
    /// Further assumptions, each with the first place that relies on it.
    pub relied_on: Vec<(String, Span)>,
    /// The first expression of which only one evaluation order is lowered.
    pub one_order: Option<Span>,
    pub loop_statements: Vec<LoopStatement>,
    pub undefined: Vec<Arc<str>>,
    pub drafts: std::collections::BTreeMap<Arc<str>, String>,
    pub declarations: Vec<Declaration>,
}

impl Lowered {
    /// Runs all passes. `loop_sites` is given the final graph, and the stores that were removed.
    ///
    /// # Errors
    ///
    /// If a variable that is no object may be accessed through a pointer from the environment.
    pub fn into_program(
        self,
        loop_sites: impl FnOnce(&Finished, Vec<(usize, Op)>) -> LoopSites,
    ) -> Result<Program, NeedsExternalsInMemory> {
        let options = &self.options;
        // Once the frames are code, loop abstraction has taken place.
        let is_abstracted = self.annotations.frames.as_ref().is_some_and(|it| it.is_instrumented);
        let keeps_skips = options.loop_sites && !is_abstracted;
        let is_kept = keeps_skips && iteration::permits_guesses(&self);
        let lowered = if is_kept { Some(Arc::new(self.clone()) as _) } else { None };
        let mut state = State::new(self.module, self.annotations, self.sites, options);
        state.run(|_, _| {})?;
        let flat = flatten(state);
        let Flattened { module, sites: Sites { calls, labels, marks }, .. } = flat;

        let (sources, library) = (self.sources, module.library);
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
        assumptions
            .extend(self.relied_on.iter().map(|(what, at)| format!("{what} ({})", place(*at))));
        if let Some(first) = self.one_order.or(flat.one_order) {
            assumptions.push(format!(
                "operands that change what others use are evaluated from left to right; C allows \
                 other orders ({})",
                place(first)
            ));
        }

        let Module { graph, mut funcs, start, main, .. } = module;
        let named = calls.iter().map(|(name, node, _)| (name.clone(), *node)).chain(labels.clone());
        let mentions = named.map(|(name, node)| (name, graph.func(node))).collect();
        let finished = graph.finish(start, &mut funcs, !keeps_skips);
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
            unsequenced: flat.unsequenced,
            cycles: flat.cycles,
            input_edges: input_edges(&flat.uninstrumented, &finished),
            module: flat.uninstrumented,
            replay_graph: flat.replay_graph,
            lowered,
        };
        let mut program = Program {
            guards: derivation.guards.iter().map(|(guard, _)| guard.clone()).collect(),
            derivation: derivation.into(),
            is_exact: true,
            pointers: flat.pointers.into(),
            heap_counter: flat.heap_counter,
            machine: module.machine,
            options: self.options,
            sources,
            user_sources: library,
            lines,
            vars: module.vars,
            objects: module.objects,
            regions: flat.regions,
            exprs: module.exprs,
            funcs,
            entry: map(start).expect("the entry is reachable"),
            main,
            loop_sites: loop_sites(&finished, flat.dead_stores),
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
            undefined: self.undefined,
            drafts: self.drafts,
            declarations: self.declarations,
            nodes: finished.nodes,
            edges: finished.edges,
        };
        program.loops = Loops::find(&program);
        Ok(program)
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
