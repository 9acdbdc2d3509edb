// SPDX-License-Identifier: Apache-2.0
//! Post-dominators and control dependence.

use cfa::{Op, Options, Postdominators, Source};
use cfa_c::load;

#[test]
fn control_dependences() {
    let text = "extern int nondet(void); extern void abort(void); int main(void) { int x = 0;
        if (nondet() == 1) x = 10; else x = 11;
        while (nondet() == 2) x = 12;
        if (nondet() == 3) abort();
        x = 13; if (nondet() == 4) for (;;) x = 14;
        return x; }";
    let source = Source { name: "t.c".into(), text: text.into() };
    let program = load(&[source], &Options { entry: "main".into(), ..Options::default() }).unwrap();
    let found = Postdominators::new(&program);
    let at = |text: &str| {
        let is = |id: &cfa::EdgeId| program.text(program.edge(*id).span) == text;
        let edge = program
            .edge_ids()
            .find(|id| matches!(program.edge(*id).op, Op::Assign { .. }) && is(id));
        program.edge(edge.unwrap_or_else(|| panic!("{text}"))).src
    };
    let branches = |text: &str| {
        let nodes = found.control_dependences[at(text).index()].iter();
        let texts =
            nodes.map(|&node| program.text(program.edge(program.node(node).leaving[0]).span));
        texts.collect::<Vec<_>>()
    };
    assert_eq!(branches("x = 10"), ["nondet() == 1"]);
    assert_eq!(branches("x = 11"), ["nondet() == 1"]);
    assert_eq!(branches("x = 12"), ["nondet() == 2"]);
    assert_eq!(branches("x = 13"), ["nondet() == 3"]);
    // The two branches join.
    assert_eq!(found.immediate[at("x = 10").index()], found.immediate[at("x = 11").index()]);
    let abort = program.calls.iter().find(|(name, ..)| &**name == "abort").unwrap().1;
    assert!(
        found.sinks.contains(&abort)
            && found.sinks.contains(&at("x = 14"))
            && found.sinks.len() == 2,
        "{:?}",
        found.sinks
    );
}
