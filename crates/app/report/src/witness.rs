// SPDX-License-Identifier: Apache-2.0
//! SV-COMP witnesses in YAML, formats 2.0 to 2.2 (Ayaziová et al., 2024).
//!
//! Invariants of `for` and `while` loops are located at the keyword, those of `do` and `goto` loops
//! at the first statement of an iteration. A violation witness lists the return values of input
//! functions and the target, which determines the execution up to uninitialised variables.
//! Termination (`lassos`, `transitions`) and threads (`schedules`) have witnesses of their own.

mod lassos;
pub(crate) mod positions;
mod schedules;
mod transitions;
mod waypoints;

use std::collections::BTreeMap;
use std::time::SystemTime;

use cfa::cexpr::invariant;
use cfa::ir::Span;
use cfa::termination::Ranking;
use cfa::{Fault, Name, NodeId, Program, Property, VarId};
use cpa_core::{Counterexample, Invariants};
use itertools::Itertools;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use self::positions::{LoopHead, Positions};
use self::waypoints::{Passage, Segment, Waypoint};
use crate::escaping::readable_json;
use crate::source::SourceMap;
use crate::violation::failed_guard;

/// Why a violation without a source location has no witness.
const NO_END: &str = "it is not known where the run ends";

/// A version of SV-COMP's YAML witness format.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Version {
    /// Witness format 2.0.
    V2_0,
    /// Witness format 2.1, which adds termination and proofs with threads.
    V2_1,
    /// Witness format 2.2, which adds violations with threads.
    V2_2,
}

impl Version {
    fn name(self) -> &'static str {
        match self {
            Version::V2_0 => "2.0",
            Version::V2_1 => "2.1",
            Version::V2_2 => "2.2",
        }
    }
}

/// The producer and task of a witness.
#[derive(Clone, Debug)]
pub struct Metadata {
    /// The oldest version of the format to use. A witness that needs a later one gets that.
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
    /// Whether locations count the lines of the input files, although the program follows their line
    /// markers.
    pub ignores_line_markers: bool,
}

impl Metadata {
    /// The map that gives the locations of a witness.
    pub(crate) fn source_map<'p>(&self, program: &'p Program) -> SourceMap<'p> {
        let map = SourceMap::new(&program.checked);
        if self.ignores_line_markers { map.without_line_markers() } else { map }
    }
}

/// The SHA-256 digest of a file's contents in lower-case hexadecimal.
pub fn file_hash(contents: &[u8]) -> String {
    format!("{:02x}", Sha256::digest(contents).iter().format(""))
}

/// Renders the loop invariants and ranking functions of a proof as a correctness witness in YAML.
pub fn correctness(
    program: &Program,
    invariants: &Invariants,
    rankings: &[Ranking],
    metadata: &Metadata,
) -> String {
    let (positions, map) = (Positions::new(program), metadata.source_map(program));
    let item = |known: &LoopInvariant, kind: &str, format: &str| {
        let at = map.location(known.place.file, known.place.start);
        json!({"invariant": {
            "type": format!("{}_{kind}", if known.at_loop { "loop" } else { "location" }),
            "location": location(&map, at, known.place),
            "value": known.text,
            "format": format,
        }})
    };
    let states = state_invariants(&positions, invariants);
    let states = states.iter().map(|it| item(it, "invariant", "c_expression"));
    let transitions = transitions::invariants(&positions, rankings);
    let transitions =
        transitions.iter().map(|it| item(it, "transition_invariant", "ext_c_expression"));
    let mut version = metadata.version;
    if program.options.faults.contains(&Fault::NonTermination)
        || program.checked.module.has_threads()
    {
        version = version.max(Version::V2_1);
    }
    entry("invariant_set", version, program, metadata, states.chain(transitions))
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

impl LoopInvariant {
    /// The invariant at `head` that `print` writes with the names in scope there.
    fn at(
        program: &Program,
        head: LoopHead,
        print: impl FnOnce(&BTreeMap<VarId, Name>) -> Option<String>,
    ) -> Option<Self> {
        let LoopHead { node, pre_test_loop, first_statement } = head;
        let text = print(&program.checked.names_at(first_statement.file, first_statement.start))?;
        let place = pre_test_loop.unwrap_or(first_statement);
        Some(Self { node, place, at_loop: pre_test_loop.is_some(), text })
    }
}

/// The loop invariants expressible in C, in source order.
pub fn loop_invariants(program: &Program, invariants: &Invariants) -> Vec<LoopInvariant> {
    state_invariants(&Positions::new(program), invariants)
}

fn state_invariants(positions: &Positions<'_>, invariants: &Invariants) -> Vec<LoopInvariant> {
    let (program, mut found) = (positions.program, Vec::new());
    for head in positions.loop_heads() {
        let cases = invariants.at(head.node);
        if !cases.is_empty() {
            found.extend(LoopInvariant::at(program, head, |names| {
                invariant(program, &invariants.exprs, cases, names)
            }));
        }
    }
    found.sort_by_key(|known| (known.place.file, known.place.start));
    found
}

/// Renders `counterexample` as a violation witness in YAML.
///
/// # Errors
/// Says why the format cannot describe the violation.
pub fn violation(
    program: &Program,
    property: &Property,
    counterexample: &Counterexample,
    metadata: &Metadata,
) -> Result<String, &'static str> {
    let (positions, map) = (Positions::new(program), metadata.source_map(program));
    let (segments, needed) = match (&counterexample.interleaving, is_lasso(program, counterexample))
    {
        (Some(_), true) => return Err("the format cannot describe threads that do not end"),
        (Some(interleaving), false) => {
            (schedules::segments(&positions, &map, interleaving)?, Version::V2_2)
        }
        (None, true) => {
            let segments = lassos::segments(&positions, counterexample);
            (segments.ok_or("the cycle starts at no loop, label or call")?, Version::V2_1)
        }
        (None, false) => {
            let end = positions.target(target(program, property, counterexample)?);
            let returns = waypoints::returns(program, counterexample).into_iter();
            let mut segments = Vec::from_iter(returns.map(|(_, waypoint)| vec![waypoint]));
            segments.push(vec![Waypoint::new(Passage::Target, end)]);
            let has_threads = program.checked.module.has_threads();
            (segments, if has_threads { Version::V2_2 } else { Version::V2_0 })
        }
    };
    let version = metadata.version.max(needed);
    let item = |segment: &Segment| {
        let waypoints = segment.iter().map(|waypoint| waypoint.render(&map, version));
        json!({"segment": Value::from_iter(waypoints)})
    };
    Ok(entry("violation_sequence", version, program, metadata, segments.iter().map(item)))
}

/// Whether a run fails a check of termination.
pub(crate) fn is_lasso(program: &Program, run: &Counterexample) -> bool {
    failed_guard(program, run).is_some_and(|guard| guard.fault == Fault::NonTermination)
}

/// The operation at which a run violates the property.
pub(crate) fn target(
    program: &Program,
    property: &Property,
    counterexample: &Counterexample,
) -> Result<Span, &'static str> {
    let node = counterexample.end(program);
    if let Some(guard) = failed_guard(program, counterexample) {
        return Ok(guard.span);
    }
    let violates = |name: &str| property.calls.iter().any(|call| call == name);
    let call = program.calls.iter().find(|(name, at, _)| *at == node && violates(name));
    let after = || program.node(node).leaving.first().map(|&edge| program.edge(edge).span);
    let before = || counterexample.steps.last().map(|step| program.edge(step.edge()).span);
    call.map(|(_, _, span)| *span).or_else(after).or_else(before).ok_or(NO_END)
}

/// The location `at`, which lies within `span`.
fn location(map: &SourceMap<'_>, at: cfa::Location, span: Span) -> Value {
    let mut location = json!({"file_name": at.file, "line": at.line, "column": at.column});
    if let Some(func) = map.function_at(span) {
        location["function"] = cfa::plain_name(&map.checked.func(func).name).into();
    }
    location
}

#[derive(Serialize)]
struct Entry<'a, C> {
    entry_type: &'a str,
    metadata: Value,
    content: C,
}

/// A sequence that is serialised lazily, since a witness may have [`waypoints::MAX_INPUTS`] items.
struct Streamed<I>(I);

impl<I: Iterator<Item = Value> + Clone> Serialize for Streamed<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.clone())
    }
}

fn entry(
    entry_type: &str,
    version: Version,
    program: &Program,
    metadata: &Metadata,
    content: impl Iterator<Item = Value> + Clone,
) -> String {
    let Metadata { producer, configuration, created, files, specification, .. } = metadata;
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
    let (metadata, content) = (readable_json(metadata), content.map(readable_json));
    yaml_serde::to_string(&[Entry { entry_type, metadata, content: Streamed(content) }])
        .expect("JSON values are representable in YAML")
}
