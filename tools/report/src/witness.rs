// SPDX-License-Identifier: Apache-2.0
//! SV-COMP witnesses in YAML, formats 2.0 and 2.1 (Ayaziová et al., 2024).
//!
//! Invariants of `for` and `while` loops are located at the keyword, those of `do` loops at the
//! first statement of the body. Loops formed by `goto` are omitted. A violation witness lists the
//! return values of input functions and the target, which determines the execution up to
//! uninitialised variables.

use std::collections::BTreeMap;
use std::time::SystemTime;

use cfa::cexpr::invariant;
use cfa::ir::Span;
use cfa::names::LoopKind;
use cfa::{FloatTy, NodeId, Program, Property, floats};
use cpa_core::{Counterexample, Invariants};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::inputs::{Input, Origin, inputs};
use crate::source::SourceMap;

/// The limit on inputs listed in a witness.
const MAX_WAYPOINTS: usize = 1_000_000;

/// A version of SV-COMP's YAML witness format.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Version {
    /// Witness format 2.0.
    V2_0,
    /// Witness format 2.1.
    V2_1,
}

impl Version {
    fn name(self) -> &'static str {
        match self {
            Version::V2_0 => "2.0",
            Version::V2_1 => "2.1",
        }
    }
}

/// The producer and task of a witness.
#[derive(Clone, Debug)]
pub struct Metadata {
    /// The version of the format.
    pub version: Version,
    /// The version of the producer.
    pub producer: String,
    /// The configuration that the producer used.
    pub configuration: String,
    /// The creation time; must not precede 1970.
    pub created: SystemTime,
    /// The input files with their [`file_hash`].
    pub files: Vec<(String, String)>,
    /// The property, as in a property file.
    pub specification: String,
}

/// The SHA-256 digest of a file's contents in lower-case hexadecimal.
pub fn file_hash(contents: &[u8]) -> String {
    format!("{:x}", Sha256::digest(contents))
}

/// Renders the loop invariants of a proof as a correctness witness in YAML.
pub fn correctness(program: &Program, invariants: &Invariants, metadata: &Metadata) -> String {
    let (invariants, map) =
        (loop_invariants(program, invariants), SourceMap::new(&program.checked));
    let content = invariants.iter().map(|known| {
        let at = map.location(known.place.file, known.place.start);
        json!({"invariant": {
            "type": if known.at_loop { "loop_invariant" } else { "location_invariant" },
            "location": location(program, at, known.node),
            "value": known.text,
            "format": "c_expression",
        }})
    });
    entry("invariant_set", program, metadata, content)
}

/// An invariant of a loop as C.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LoopInvariant {
    /// The head of the loop.
    pub node: NodeId,
    /// Where the invariant holds.
    pub place: Span,
    /// Whether `place` is the keyword of the loop, rather than a statement.
    pub at_loop: bool,
    /// The invariant as a C expression.
    pub text: String,
}

/// The loop invariants expressible in C, in source order.
pub fn loop_invariants(program: &Program, invariants: &Invariants) -> Vec<LoopInvariant> {
    let mut found = Vec::new();
    let heads: Vec<NodeId> = invariants.locations().collect();
    for statement in
        program.loop_statements.iter().filter(|statement| heads.contains(&statement.head))
    {
        let at_loop = statement.kind == LoopKind::PreTest;
        if !program.is_users(statement.span) || (!at_loop && !statement.block) {
            continue;
        }
        // The start of the body has the same scope as the loop head.
        let names = program.checked.names_at(statement.body.file, statement.body.start);
        if let Some(text) =
            invariant(program, &invariants.exprs, invariants.at(statement.head), &names)
        {
            let place = if at_loop { statement.span } else { statement.body };
            found.push(LoopInvariant { node: statement.head, place, at_loop, text });
        }
    }
    found.sort_by_key(|known| (known.place.file, known.place.start));
    found
}

/// Renders `counterexample` as a violation witness in YAML; `None` if the violation has no source
/// location.
pub fn violation(
    program: &Program,
    property: &Property,
    counterexample: &Counterexample,
    metadata: &Metadata,
) -> Option<String> {
    let (node, end) = target(program, property, counterexample)?;

    let (inputs, map) = (inputs(program, counterexample), SourceMap::new(&program.checked));
    let allocates = |input: &Input| {
        input.origin == Origin::Library(cfa::Choice::AllocationFailure)
            && program.is_users(program.edge(input.edge).span)
    };
    // If one allocation fails, all are listed, to distinguish the calls at one location.
    let lists_allocations = inputs.iter().any(|input| allocates(input) && input.value != 0);
    let returns = inputs.iter().take(MAX_WAYPOINTS).filter_map(|input| {
        if input.called(program).is_none() && !(lists_allocations && allocates(input)) {
            return None;
        }
        let edge = program.edge(input.edge);
        let var = program.var(input.var);
        let value = match var.float {
            // ACSL integers are unbounded and need no suffix.
            None => input.value.to_string(),
            Some(format) => match floats::hexadecimal(format, input.value) {
                text if text.contains("nan") || text.contains("inf") => return None,
                text if format == FloatTy::F32 => format!("{text}f"),
                text => text,
            },
        };
        // The code for contracts is in no file.
        let call = program.text(edge.span);
        if !call.ends_with(')') || call.starts_with("__cpa_havoc") {
            return None;
        }
        let test = match (allocates(input), input.value) {
            (true, 0) => "!= 0",
            (true, _) => "== 0",
            (false, _) => &format!("== {value}"),
        };
        Some(json!({
            "type": "function_return",
            "action": "follow",
            "location": location(program, map.end_of_call(edge.span), edge.src),
            "constraint": {"value": format!("\\result {test}"), "format": "acsl_expression"},
        }))
    });
    let end = location(program, map.location(end.file, end.start), node);
    let end = json!({"type": "target", "action": "follow", "location": end});
    let segments = returns.chain([end]).map(|point| json!({"segment": [{"waypoint": point}]}));
    Some(entry("violation_sequence", program, metadata, segments))
}

/// Where a run violates the property.
pub(crate) fn target(
    program: &Program,
    property: &Property,
    counterexample: &Counterexample,
) -> Option<(NodeId, Span)> {
    let node = counterexample.end(program);
    if let Some(guard) = crate::violation::failed_guard(program, counterexample) {
        return Some((guard.node.unwrap_or(node), guard.span));
    }
    let violates = |name: &str| property.calls.iter().any(|call| call == name);
    let call = program.calls.iter().find(|(name, at, _)| *at == node && violates(name));
    let after = || program.node(node).leaving.first().map(|&edge| program.edge(edge).span);
    let before = || counterexample.steps.last().map(|step| program.edge(step.edge()).span);
    let span = call.map(|(_, _, span)| *span).or_else(after).or_else(before)?;
    Some((node, span))
}

fn location(program: &Program, at: cfa::Location, node: NodeId) -> Value {
    let function = &*program.func(program.node(node).func).name;
    json!({"file_name": at.file, "line": at.line, "column": at.column, "function": function})
}

#[derive(Serialize)]
struct Entry<'a, C> {
    entry_type: &'a str,
    metadata: Value,
    content: C,
}

/// A sequence that is serialised lazily, since a witness may have [`MAX_WAYPOINTS`] items.
struct Streamed<I>(I);

impl<I: Iterator<Item = Value> + Clone> Serialize for Streamed<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.clone())
    }
}

fn entry(
    entry_type: &str,
    program: &Program,
    metadata: &Metadata,
    content: impl Iterator<Item = Value> + Clone,
) -> String {
    let Metadata { version, producer, configuration, created, files, specification } = metadata;
    let metadata = json!({
        "format_version": version.name(),
        "uuid": Uuid::new_v4().to_string(),
        "creation_time": humantime::format_rfc3339_seconds(*created).to_string(),
        "producer": {"name": "cpa-verify", "version": producer, "configuration": configuration},
        "task": {
            "input_files": Vec::from_iter(files.iter().map(|(name, _)| name)),
            "input_file_hashes": BTreeMap::from_iter(files.iter().cloned()),
            "specification": specification.trim(),
            "data_model": if program.machine.pointer_bits == 64 { "LP64" } else { "ILP32" },
            "language": "C",
        },
    });
    yaml_serde::to_string(&[Entry { entry_type, metadata, content: Streamed(content) }])
        .expect("JSON values are representable in YAML")
}
