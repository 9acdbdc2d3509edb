// SPDX-License-Identifier: Apache-2.0
//! Written witnesses are well-formed and carry the counterexample.

use std::time::UNIX_EPOCH;

use cfa::{Op, Property, Source};
use cpa_core::{Counterexample, Invariants, Step};

use crate::witness::{self, Metadata, Version, file_hash};
use crate::{graphml, lint};

#[test]
fn witnesses_round_trip() {
    let name = "a: <b> & 'c'.c";
    let text =
        "int input(void); void reach_error(void); int main() { int x = input(); reach_error(); }";
    let source = Source { name: name.into(), text: text.into() };
    let program = cfa_c::load(&[source], &Default::default()).unwrap();
    let property = Property::default_errors();
    let (mut run, mut node) = (Counterexample::default(), program.entry);
    while !program.targets(&property).contains(&node) {
        let edge = program.node(node).leaving[0];
        if let Op::Havoc { .. } = program.edge(edge).op {
            run.inputs.push((run.steps.len(), -5));
        }
        run.steps.push(Step::Edge(edge));
        node = program.edge(edge).dst;
    }
    let metadata = Metadata {
        version: Version::V2_0,
        producer: "1.0".into(),
        configuration: "default".into(),
        created: UNIX_EPOCH,
        files: vec![(name.into(), file_hash(b"abc"))],
        specification: "G ! call(reach_error())".into(),
        ignores_line_markers: false,
    };

    let yaml = witness::violation(&program, &property, &run, &metadata).unwrap();
    let parsed = lint::read(&yaml).unwrap();
    assert!(parsed.hashes[0].1.as_ref().unwrap().starts_with("ba7816bf8f01cfea"));
    assert_eq!(parsed.waypoints[0].at.file, name);
    assert_eq!(parsed.waypoints[0].value.as_deref(), Some("\\result == -5"));
    assert!(lint::read(&yaml.replace("uuid: ", "uuid: x")).is_err());
    assert!(
        lint::read(&witness::correctness(&program, &Invariants::default(), &[], &metadata)).is_ok()
    );

    let xml = graphml::violation(&program, &property, &run, &metadata).unwrap();
    for text in [">\\result == -5;<", "&lt;b&gt; &amp;", ">1970-01-01T00:00:00Z<", "target=\"N2\""]
    {
        assert!(xml.contains(text), "{xml}");
    }
}
