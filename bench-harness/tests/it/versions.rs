// SPDX-License-Identifier: Apache-2.0
//! Files of earlier releases stay readable, and those of later ones are refused and kept.

use crate::{Bench, RUN, SAFE};

/// A result file that the commit 9eba40a8 wrote, without versions.
const STORED: &str = include_str!("../stored/results.jsonl");
const LATER: &str = "has version 2 of its format";

#[test]
fn stored_results_are_read_and_extended() {
    let bench = Bench::new("stored_results");
    bench.write("results.jsonl", STORED.trim_end());
    assert!(bench.succeeds(&["show", "results.jsonl"]).contains("solved 2 of 2"));
    bench.succeeds(&["export", "results.jsonl"]);
    let xml = bench.read("results.results.results.xml");
    assert!(xml.contains(r#"tool="cpa-verify" version="0.1.0 (Z3 5.3.2)""#), "{xml}");
    bench.task("a/one", true, SAFE);
    let summary = bench.succeeds(&[&RUN[..], &["--resume", "--timelimit", "5s"]].concat());
    assert!(summary.contains("solved 3 of 3") && bench.read("results.jsonl").starts_with(STORED));
    assert_eq!(bench.results()[2]["version"], 1);
}

#[test]
fn later_results_are_neither_read_nor_replaced() {
    let bench = Bench::new("later_results");
    bench.task("a/one", true, SAFE);
    bench.write("old.jsonl", STORED);
    bench.write("results.jsonl", &format!("{STORED}{{\"version\":2,\"task\":[]}}"));
    let message = format!("results.jsonl:3: this result file {LATER}");
    for command in [
        &["show", "results.jsonl"][..],
        &["merge", "old.jsonl", "--overwrite", "-o", "results.jsonl"],
        &[&RUN[..], &["--resume"]].concat(),
        &[&RUN[..], &["--overwrite"]].concat(),
    ] {
        bench.refuses(command, "results.jsonl", &message);
    }
    bench.write("old.setup.json", r#"{"version": 2, "cpa_bench": "9"}"#);
    bench.refuses(&["export", "old.jsonl"], "old.setup.json", LATER);
    let overwrite = [&RUN[..], &["--overwrite", "--output", "old.jsonl"]].concat();
    bench.refuses(&overwrite, "old.jsonl", LATER);
}

#[test]
fn later_definitions_are_refused() {
    let bench = Bench::new("later_definitions");
    bench.write("x.toml", "title = 7\nversion = 2\n");
    bench.refuses(&["run", "x.toml"], "x.toml", &format!("x.toml: this experiment {LATER}"));
    bench.refuses(&["run", "b.xml", "--describe", "x.toml"], "x.toml", LATER);
}
