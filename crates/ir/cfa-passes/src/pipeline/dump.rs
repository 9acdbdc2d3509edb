// SPDX-License-Identifier: Apache-2.0
//! The state of the pipeline as text, so that each pass can be tested singly.

use cfa::{Check, Edge, Module, ObjectOp, RegionId};
use itertools::Itertools;

use super::{Results, State};
use crate::{Lowered, NeedsExternalsInMemory};

/// A textual dump of a module after one pass of the pipeline.
pub struct Dump {
    /// The pass that has run last, or `lowering`.
    pub after: &'static str,
    /// The objects, the reachable code, and the results of the analyses so far.
    pub text: String,
}

impl Lowered {
    /// Runs the passes, and dumps the module at the start and after each.
    ///
    /// # Errors
    ///
    /// If a variable that is no object may be accessed through a pointer from the environment.
    pub fn dump_passes(self) -> Result<Vec<Dump>, NeedsExternalsInMemory> {
        let mut dumps = Vec::new();
        let mut state = State::new(self.module, self.annotations, self.sites, &self.options);
        state.run(|after, State { module, results, .. }| {
            let lines = [module_lines(module), result_lines(module, results)].concat();
            dumps.push(Dump { after, text: lines.join("\n") + "\n" });
        })?;
        Ok(dumps)
    }
}

/// The objects, and then each function with its reachable edges in depth-first order.
fn module_lines(module: &Module) -> Vec<String> {
    let object =
        |it: &cfa::Object| format!("object {}: {} bytes at {:#x}", it.name, it.size, it.addr);
    let mut lines = Vec::from_iter(module.objects.iter().map(object));
    let (leaving, mut is_visited) = (module.graph.leaving(), vec![false; module.graph.len()]);
    for func in module.reachable_edges().into_iter().map(|at| module.func_of(at)).sorted().dedup() {
        let function = &module.funcs[func.index()];
        let Some(body) = function.body else { continue };
        lines.push(format!("{}: {} .. {}", function.name, body.entry, body.exit));
        let mut stack = vec![if func == module.main { module.start } else { body.entry }];
        while let Some(node) = stack.pop() {
            if !std::mem::replace(&mut is_visited[node.index()], true) {
                let edges = leaving.of(node.index());
                lines.extend(edges.iter().map(|&at| edge_line(module, at as usize)));
                stack.extend(edges.iter().rev().map(|&at| module.graph.edges[at as usize].dst));
            }
        }
    }
    lines
}

fn edge_line(module: &Module, at: usize) -> String {
    let Edge { src, dst, op, .. } = &module.graph.edges[at];
    let mut line = format!("  {src} -> {dst}: {}", module.operation_text(at));
    if let Some(region) = op.accessed().filter(|&region| region != RegionId::SHARED) {
        line += &format!(" in {region}");
    }
    if let Some(ObjectOp::Check(Check::Guard { is_fatal: false, .. })) = op.as_object() {
        line += ", and go on";
    }
    line
}

fn result_lines(module: &Module, results: &Results) -> Vec<String> {
    let name = |object: &cfa::ObjectId| &module.objects[object.index()].name;
    let mut lines = Vec::from_iter(
        results.escaping_locals.iter().map(|local| format!("escapes: {}", name(local))),
    );
    for (index, region) in results.partition.regions.iter().enumerate() {
        let objects = region.objects.iter().map(name).join(", ");
        lines.push(format!("region {}: {{{objects}}}", RegionId::new(index)));
    }
    for &(at, _) in &results.straying {
        lines.push(format!("strays: {}", module.operation_text(at)));
    }
    if !results.replay_graph.edges.is_empty() {
        let replayed = Module { graph: results.replay_graph.clone(), ..module.clone() };
        for at in replayed.reachable_edges() {
            lines.push(format!("replay:{}", edge_line(&replayed, at)));
        }
    }
    lines.extend(results.assumptions.iter().map(|text| format!("assumes: {text}")));
    lines
}
