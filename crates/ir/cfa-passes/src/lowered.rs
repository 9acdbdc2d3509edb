// SPDX-License-Identifier: Apache-2.0
//! The input of the passes, and the assembly of the checked module from their result.

use std::sync::Arc;

use cfa::{CheckedModule, Declaration, LineTable, LoopStatement, Module, Options, Source, Span};
use cfa_flatten::{Details, Flattening, Input, LoopSitesBuilder, shadow};

use crate::pipeline::{Results, State};
use crate::{Annotations, Loaded, NeedsExternalsInMemory, Sites, iteration, regions};

/// The output of the front end and input of the passes: a module with its annotations and options.
/// See [`CheckedModule`] for the fields that both types have.
#[derive(Clone)]
#[expect(missing_docs, reason = "those fields")]
pub struct Lowered {
    pub module: Module,
    pub annotations: Annotations,
    pub sites: Sites,
    pub options: Options,
    pub sources: Vec<Source>,
    pub assumptions: Vec<String>,
    /// The texts of further assumptions for the report, each with the first place that relies on
    /// it.
    pub relied_on: Vec<(String, Span)>,
    /// The first expression of which only one evaluation order is lowered.
    pub one_order: Option<Span>,
    pub loop_statements: Vec<LoopStatement>,
    pub undefined: Vec<Arc<str>>,
    pub drafts: std::collections::BTreeMap<Arc<str>, String>,
    pub declarations: Vec<Declaration>,
}

impl Lowered {
    /// Runs all passes, and lists the checks.
    ///
    /// # Errors
    ///
    /// If a variable that is no object may be accessed through a pointer from the environment.
    pub fn load(self, loop_sites: LoopSitesBuilder) -> Result<Loaded, NeedsExternalsInMemory> {
        let options = &self.options;
        // Once the frames are code, loop abstraction has taken place.
        let is_abstracted = self.annotations.frames.as_ref().is_some_and(|it| it.is_instrumented);
        let keeps_skips = options.loop_sites && !is_abstracted;
        let is_kept = keeps_skips && iteration::permits_guesses(&self);
        let lowered = is_kept.then(|| self.clone());
        let mut state = State::new(self.module, self.annotations, self.sites, options);
        state.run(|_, _| {})?;
        let State { module: expanded, annotations, sites, mut results, .. } = state;

        let module = compact(&expanded, &results);
        let placement = std::mem::take(&mut results.partition.placement.assumptions);
        let called = sites.calls.iter().map(|(name, node, _)| (name.clone(), *node));
        let named = called.chain(sites.labels.clone());
        let mentions = named.map(|(name, node)| (name, module.graph.func(node))).collect();
        let input = Input {
            module: expanded,
            partition: results.partition,
            provenance: results.provenance,
            annotations: shadow::Annotations {
                scopes: annotations.scopes,
                lvalues: annotations.lvalues,
                prechecked: annotations.prechecked,
                valid: results.valid_accesses,
                tracks_lifetimes: results.tracks_lifetimes,
                leak_checks_in_cycles: results.leak_checks_in_cycles,
            },
            details: Details {
                sites,
                device_tests: results.hardware.device_tests().clone(),
                dead_stores: results.dead_stores,
                has_memory: results.has_memory,
                keeps_skips,
                loop_statements: self.loop_statements,
                loop_sites,
            },
        };
        let (flattening, listing) = Flattening::new(input, options);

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
        assumptions.extend(placement.iter().map(|(what, &at)| format!("{what} ({})", place(at))));
        if results.orders.exits_come_first {
            assumptions.push(
                "an operand that ends the process is evaluated before those to its right; gcc \
                 evaluates arguments in reverse"
                    .into(),
            );
        }
        if let Some(first) = results.orders.whole_operands {
            assumptions
                .push(format!("the compiler does not interleave two operands ({})", place(first)));
        }
        assumptions.extend(results.assumptions);
        if !options.machine.has_glibc() && sources.len() > library {
            assumptions.push(
                "the C library behaves like one of musl, newlib, picolibc and avr-libc".into(),
            );
        }
        assumptions
            .extend(self.relied_on.iter().map(|(what, at)| format!("{what} ({})", place(*at))));
        if let Some(first) = self.one_order.or(results.orders.one_order) {
            assumptions.push(format!(
                "operands that change what others use are evaluated from left to right; C allows \
                 other orders ({})",
                place(first)
            ));
        }

        let Sites { calls, labels, marks } = listing.sites;
        let checked = CheckedModule {
            module,
            replay_graph: results.replay_graph,
            flow: listing.flow,
            guards: listing.guards,
            unsupported: listing.unsupported,
            calls: calls.into_iter().map(|(name, node, span)| (name, node.into(), span)).collect(),
            labels: labels.into_iter().map(|(name, node)| (name, node.into())).collect(),
            marks: marks.into_iter().map(|(mark, node, span)| (mark, node.into(), span)).collect(),
            mentions,
            unsequenced: results.orders.unsequenced,
            cycles: results.cycles,
            options: self.options,
            sources,
            lines,
            assumptions,
            undefined: self.undefined,
            drafts: self.drafts,
            declarations: self.declarations,
        };
        Ok(Loaded::new(checked, flattening, lowered))
    }
}

/// The form of a module that abstract interpretation analyses: its copies and fills are single operations
/// again, and it bypasses the guards that only concern counterexamples.
fn compact(expanded: &Module, results: &Results) -> Module {
    let mut module = expanded.clone();
    for (at, original) in &results.block_ops {
        let edge = &mut module.graph.edges[*at];
        *edge = cfa::Edge { src: edge.src, ..original.clone() };
    }
    regions::bypass_guards(&mut module, &results.scratch);
    module
}
