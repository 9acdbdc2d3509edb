// SPDX-License-Identifier: Apache-2.0
//! The identity of a function survives edits elsewhere.

use cfa::{Options, Source};

/// The keys of the functions that contain the text `/ n`.
fn keys(units: &[(&str, &str)]) -> Vec<String> {
    let sources = Vec::from_iter(
        units.iter().map(|&(name, text)| Source { name: name.into(), text: text.into() }),
    );
    let program = cfa_c::load(&sources, &Options::default()).unwrap();
    let edges = program.edges.iter().filter(|edge| program.text(edge.span).contains("/ n"));
    let mut keys: Vec<String> = edges
        .map(|edge| program.checked.function_key(program.node(edge.src).func).to_string())
        .collect();
    keys.sort();
    keys.dedup();
    keys
}

#[test]
fn keys_survive_edits_of_other_functions_and_units() {
    let a = "static int part(int n) { return 1 / n; } int g(int); int main(void) { return part(g(1)); }";
    let b = "static int part(int n) { return 2 / n; } int g(int n) { return part(n) / n; }";
    let before = keys(&[("a.c", a), ("b.c", b)]);
    assert_eq!(before, ["a.c:part", "b.c:part", "g"]);
    let edited = format!("int first(void) {{ return 0; }}\n{b}");
    assert_eq!(keys(&[("c.c", "static void part(void) {}"), ("b.c", &edited), ("a.c", a)]), before);
}
