// SPDX-License-Identifier: Apache-2.0
//! The choice of the property, and subproperties.

use std::fs;

use crate::{Bench, SAFE, UNSAFE, stderr};

/// Adds a task that violates all `properties`; for memory safety, `valid-free`.
fn task(bench: &Bench, name: &str, properties: &[&str], script: &str) {
    bench.task(name, false, script);
    let mut text = format!("format_version: '2.0'\ninput_files: ../{name}.c\nproperties:\n");
    for &property in properties {
        fs::write(bench.folder.join(format!("props/{property}.prp")), "").unwrap();
        text += &format!("- property_file: ../props/{property}.prp\n  expected_verdict: false\n");
        if property == "valid-memsafety" {
            text += "  subproperty: valid-free\n";
        }
    }
    fs::write(bench.folder.join(format!("{name}.yml")), text).unwrap();
}

#[test]
fn the_default_is_the_most_common_property() {
    let bench = Bench::new("default_property");
    let chosen = |arguments: &[&str]| {
        bench.run(&[arguments, &["--output", "results.jsonl"]].concat());
        let property = bench.results()[0]["property"].clone();
        fs::remove_file(bench.folder.join("results.jsonl")).unwrap();
        property
    };
    task(&bench, "a/1", &["termination", "no-overflow", "unreach-call"], SAFE);
    assert_eq!(chosen(&[]), "unreach-call");
    task(&bench, "a/2", &["termination", "no-overflow", "valid-memcleanup"], SAFE);
    assert_eq!(chosen(&[]), "no-overflow");
    assert_eq!(chosen(&["--property", "valid-memcleanup"]), "valid-memcleanup");
}

#[test]
fn the_subproperty_must_match() {
    let bench = Bench::new("subproperties");
    for (name, named) in [("a/1", "(valid-free)"), ("a/2", "(valid-deref)"), ("a/3", "")] {
        task(&bench, name, &["valid-memsafety"], &UNSAFE.replace("(unreach-call)", named));
    }
    let output = bench.run(&["--output", "results.jsonl"]);
    assert!(stderr(&output).contains("checking valid-memsafety"));
    assert_eq!(
        bench.statuses(),
        [
            "a/1: correct",
            "a/2: wrong (expected false(valid-free), got false(valid-deref))",
            "a/3: unknown (the violated subproperty is not named)",
        ]
    );
    bench.command(&["export", "results.jsonl", "-o", "xml"]).output().unwrap();
    assert!(
        bench.read("xml/results.results.results.xml").contains(r#"value="false(valid-deref)""#)
    );
}
