// SPDX-License-Identifier: Apache-2.0
//! The CFA and the ARG as text, DOT or JSON. In JSON, entities refer to each other by index.

use cfa::{NodeId, Op, Program, Scope, Span};
use cpa_core::Arg;
use serde_json::{Value, json};

use crate::request::DumpFormat;

/// The maximum number of states of an ARG that is dumped.
const MAX_STATES: usize = 100_000;

/// Renders the CFAs of `program` in `format`, for `--dump`.
pub(crate) fn write(program: &Program, format: DumpFormat) -> String {
    let text = match format {
        DumpFormat::Text => program.dump().trim_end().to_string(),
        DumpFormat::Dot => program.dot().trim_end().to_string(),
        DumpFormat::Json => format!("{:#}", json(program)),
    };
    plain_text::readable(&text).into_owned()
}

fn json(program: &Program) -> Value {
    let location = |span: Span| {
        let place = program.location(span);
        json!({ "file": place.file, "line": place.line, "column": place.column })
    };
    let scope = |scope: &Scope| match scope {
        Scope::Global => Value::Null,
        Scope::Local(function) => json!(function.index()),
    };
    let variables = program.vars.iter().map(|var| {
        let (name, ty, function) = (&*var.name, var.ty.to_string(), scope(&var.scope));
        json!({
            "name": name, "type": ty, "float": var.float.is_some(),
            "function": function, "temporary": var.temporary,
        })
    });
    let objects = program.objects.iter().map(|object| {
        let (name, function, region) = (&*object.name, scope(&object.scope), object.region.index());
        json!({
            "name": name, "address": object.addr, "size": object.size,
            "function": function, "region": region,
        })
    });
    let functions = program.funcs.iter().map(|function| {
        json!({
            "name": &*function.name,
            "parameters": function.params.iter().map(|var| var.index()).collect::<Vec<_>>(),
            "result": function.ret.map(|var| var.index()),
            "entry": function.body.map(|body| body.entry.index()),
            "exit": function.body.map(|body| body.exit.index()),
            "location": location(function.span),
        })
    });
    let nodes = program.nodes.iter().map(|node| json!({ "function": node.func.index() }));
    let edges = program.edges.iter().map(|edge| {
        json!({
            "from": edge.src.index(),
            "to": edge.dst.index(),
            "kind": kind(&edge.op),
            "operation": program.display_op(&edge.op),
            "location": location(edge.span),
        })
    });
    let loops = program.loops.loops.iter().map(|found| {
        json!({
            "head": found.head.index(),
            "nodes": found.body.iter().map(|node| node.index()).collect::<Vec<_>>(),
            "parent": found.parent.map(|parent| parent.index()),
        })
    });
    let calls = program
        .calls
        .iter()
        .map(|(name, node, _)| json!({ "function": &**name, "node": node.index() }));
    let labels =
        program.labels.iter().map(|(name, node)| json!({ "label": &**name, "node": node.index() }));
    json!({
        "machine": if program.machine.pointer_bits == 64 { "LP64" } else { "ILP32" },
        "start": program.entry.index(),
        "main": program.main.index(),
        "functions": functions.collect::<Vec<_>>(),
        "variables": variables.collect::<Vec<_>>(),
        "objects": objects.collect::<Vec<_>>(),
        "nodes": nodes.collect::<Vec<_>>(),
        "edges": edges.collect::<Vec<_>>(),
        "loops": loops.collect::<Vec<_>>(),
        "calls": calls.collect::<Vec<_>>(),
        "labels": labels.collect::<Vec<_>>(),
        "assumptions": program.assumptions,
    })
}

fn kind(op: &Op) -> &'static str {
    match op {
        Op::Skip => "skip",
        Op::Assume { .. } => "assume",
        Op::Assign { .. } => "assign",
        Op::Havoc { .. } => "havoc",
        Op::Call { .. } => "call",
        Op::Load { .. } => "load",
        Op::Store { .. } => "store",
        Op::Alloc { .. } => "alloc",
        Op::Free { .. } => "free",
        Op::Zero { .. } => "zero",
        Op::Unsupported { .. } => "unsupported",
        Op::Object(_) => cfa::removed_by_passes(),
    }
}

/// The explored graph in one of the formats.
pub(crate) fn graph(graph: &Arg, format: DumpFormat) -> String {
    if graph.len() > MAX_STATES {
        return format!("The graph has {} states, too many to be written.", graph.len());
    }
    match format {
        DumpFormat::Text => graph.dump(),
        DumpFormat::Dot => graph.dot(),
        DumpFormat::Json => format!("{:#}", graph_as_json(graph)),
    }
}

fn graph_as_json(graph: &Arg) -> Value {
    let states = graph.ids().map(|id| {
        let children = graph
            .children(id)
            .iter()
            .map(|(child, step)| json!({ "state": child.to_string(), "step": step.to_string() }));
        json!({
            "id": id.to_string(),
            "location": NodeId::index(graph.location(id)),
            "state": graph.state(id).to_string(),
            "children": children.collect::<Vec<_>>(),
            "covered_by": graph.covered_by(id).map(|by| by.to_string()),
            "target": graph.target(id).is_some(),
        })
    });
    json!({ "states": states.collect::<Vec<_>>() })
}
