// SPDX-License-Identifier: Apache-2.0
//! Witness automata in the GraphML format 1.0 (Beyer et al., 2015 and 2016).
//!
//! A violation witness is a chain of return values; a correctness witness has one state per loop
//! invariant.

use std::io;

use cfa::{Program, Property, Span};
use cpa_core::{Counterexample, Invariants};
use quick_xml::events::{BytesDecl, BytesText, Event};

use crate::inputs::{decimal, inputs};
use crate::witness::{Metadata, is_lasso, loop_invariants, target};

/// The `<key>` declarations of a GraphML witness: the name of each attribute, its type, and the
/// kind of element to which it applies.
const KEYS: [(&str, &str, &str); 18] = [
    ("witness-type", "string", "graph"),
    ("sourcecodelang", "string", "graph"),
    ("producer", "string", "graph"),
    ("specification", "string", "graph"),
    ("programfile", "string", "graph"),
    ("programhash", "string", "graph"),
    ("architecture", "string", "graph"),
    ("creationtime", "string", "graph"),
    ("entry", "boolean", "node"),
    ("violation", "boolean", "node"),
    ("invariant", "string", "node"),
    ("invariant.scope", "string", "node"),
    ("startline", "int", "edge"),
    ("endline", "int", "edge"),
    ("startoffset", "int", "edge"),
    ("enterLoopHead", "boolean", "edge"),
    ("assumption", "string", "edge"),
    ("assumption.resultfunction", "string", "edge"),
];

type Writer = quick_xml::Writer<Vec<u8>>;

/// Keys and values of `<data>` elements.
type Data = Vec<(&'static str, String)>;

/// A transition of the witness automaton, which is a chain, together with its target state.
struct Transition {
    span: Span,
    edge: Data,
    node: Data,
}

/// Renders the loop invariants of a proof as a correctness witness in GraphML.
pub fn correctness(program: &Program, invariants: &Invariants, metadata: &Metadata) -> String {
    let chain = loop_invariants(program, invariants).into_iter().map(|known| {
        let scope = program.func(program.node(known.node).func).name.to_string();
        let node = vec![("invariant", known.text), ("invariant.scope", scope)];
        Transition { span: known.place, edge: vec![("enterLoopHead", "true".into())], node }
    });
    document("correctness_witness", program, metadata, chain)
}

/// Renders `counterexample` as a violation witness in GraphML.
///
/// # Errors
/// Says why there is no witness for the violation.
pub fn violation(
    program: &Program,
    property: &Property,
    counterexample: &Counterexample,
    metadata: &Metadata,
) -> Result<String, &'static str> {
    if counterexample.interleaving.is_some() || is_lasso(program, counterexample) {
        return Err("schedules and non-termination are written only in YAML");
    }
    let end = target(program, property, counterexample)?;
    let returns = inputs(program, counterexample).into_iter().filter_map(|input| {
        let value = decimal(program.var(input.var), input.value);
        let edge = vec![
            ("assumption", format!("\\result == {value};")),
            ("assumption.resultfunction", input.called(program)?.to_owned()),
        ];
        Some(Transition { span: program.edge(input.edge).span, edge, node: Vec::new() })
    });
    let last = Transition { span: end, edge: Vec::new(), node: vec![("violation", "true".into())] };
    Ok(document("violation_witness", program, metadata, returns.chain([last])))
}

fn write_data(xml: &mut Writer, data: &[(&str, impl AsRef<str>)]) -> io::Result<()> {
    for (key, value) in data {
        let value = plain_text::xml_characters(value.as_ref());
        let text = BytesText::new(&value);
        xml.create_element("data").with_attribute(("key", *key)).write_text_content(text)?;
    }
    Ok(())
}

fn element(
    xml: &mut Writer,
    name: &str,
    attributes: &[(&str, &str)],
    content: impl FnOnce(&mut Writer) -> io::Result<()>,
) -> io::Result<()> {
    let element = xml.create_element(name).with_attributes(attributes.iter().copied());
    element.write_inner_content(content).map(drop)
}

fn document(
    kind: &str,
    program: &Program,
    metadata: &Metadata,
    chain: impl Iterator<Item = Transition>,
) -> String {
    let (file, hash) = metadata.files.first().map_or(("", ""), |(file, hash)| (file, hash));
    let header = [
        ("witness-type", kind),
        ("sourcecodelang", "C"),
        ("producer", &format!("cpa-verify {}", metadata.producer)),
        ("specification", metadata.specification.trim()),
        ("programfile", file),
        ("programhash", hash),
        ("architecture", if program.machine.pointer_bits == 64 { "64bit" } else { "32bit" }),
        ("creationtime", &humantime::format_rfc3339_seconds(metadata.created).to_string()),
    ];
    let map = metadata.source_map(program);
    let is_ascii = program.checked.sources.iter().all(|source| source.text.is_ascii());
    let graph = |xml: &mut Writer| {
        write_data(xml, &header)?;
        element(xml, "node", &[("id", "N0")], |xml| write_data(xml, &[("entry", "true")]))?;
        for (at, Transition { span, edge, node }) in chain.enumerate() {
            let (source, target) = (format!("N{at}"), format!("N{}", at + 1));
            let line = map.start(span).line;
            let text = &program.checked.sources[span.file as usize].text;
            let offset = match is_ascii {
                true => span.start,
                false => {
                    text[..text.floor_char_boundary(span.start as usize)].chars().count() as u32
                }
            };
            let position = [("startline", line), ("endline", line), ("startoffset", offset)];
            element(xml, "node", &[("id", &target)], |xml| write_data(xml, &node))?;
            element(xml, "edge", &[("source", &source), ("target", &target)], |xml| {
                write_data(xml, &position.map(|(key, value)| (key, value.to_string())))?;
                write_data(xml, &edge)
            })?;
        }
        Ok(())
    };
    let root = |xml: &mut Writer| {
        for (name, ty, domain) in KEYS {
            let attributes =
                [("id", name), ("attr.name", name), ("attr.type", ty), ("for", domain)];
            xml.create_element("key").with_attributes(attributes).write_empty()?;
        }
        element(xml, "graph", &[("edgedefault", "directed")], graph)
    };
    let mut xml = Writer::new_with_indent(Vec::new(), ' ', 1);
    let namespace = [
        ("xmlns", "http://graphml.graphdrawing.org/xmlns"),
        // The linter of SV-COMP requires this although nothing uses it.
        ("xmlns:xsi", "http://www.w3.org/2001/XMLSchema-instance"),
    ];
    xml.write_event(Event::Decl(BytesDecl::new("1.0", Some("UTF-8"), None)))
        .and_then(|()| element(&mut xml, "graphml", &namespace, root))
        .expect("writing to memory succeeds");
    String::from_utf8(xml.into_inner()).expect("only strings were written") + "\n"
}
