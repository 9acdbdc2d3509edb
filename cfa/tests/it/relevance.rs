// SPDX-License-Identifier: Apache-2.0
//! Syntactic reachability of targets.

use cfa::{Options, Property, Source};
use cfa_c::load;

fn leads(text: &str) -> (bool, usize, usize) {
    let source = Source { name: "t.c".into(), text: text.into() };
    let program = load(&[source], &Options { entry: "main".into(), ..Options::default() }).unwrap();
    let targets = program.targets(&Property::default_errors());
    let found = program.leading_to(&targets);
    (found.contains(&program.entry), found.len(), program.nodes.len())
}

#[test]
fn a_function_that_is_never_called_does_not_matter() {
    let (entry, ..) = leads(
        "void reach_error(void); void f(void) { reach_error(); } int main(void) { return 0; }",
    );
    assert!(!entry);
}

#[test]
fn calls_and_returns_are_followed() {
    let text = "void reach_error(void); int f(int x) { return x; }
        int main(void) { int y = f(1); if (y) { reach_error(); } y = 2; y = 3; return y; }";
    let (entry, found, all) = leads(text);
    assert!(entry);
    assert!(found < all, "what comes after the last target is left out");
}

#[test]
fn calls_in_unsupported_constructs_reach_all_targets() {
    let head = "void reach_error(void); int f(void) { reach_error(); return 1; } struct s { int a[1000]; };
        int g(struct s s) { reach_error(); return 1; } struct w { unsigned long long b: 40; };";
    for statement in [
        "struct s s; g(s);",
        "__asm__ volatile (\"\" : : \"r\" (f()));",
        "__asm__ goto (\"\" : : \"r\" (f()) : : there); there:",
        "struct w w; w.b += f();",
        "struct w w; int x = (w.b + f()) & 1;",
        "int x = _Generic(1, int: f());",
        "int x = _Generic(1, int: (f) /* there */ (), default: 1);",
    ] {
        assert!(
            leads(&format!("{head} int main(void) {{ {statement}; return 0; }}")).0,
            "{statement}"
        );
    }
    for statement in [
        "__asm__ volatile (\"int3\" : : \"r\" (1) : \"memory\");",
        "_Float128 d = 1; int x = d * 2 > 1",
    ] {
        assert!(
            leads(&format!("{head} int main(void) {{ {statement}; return 0; }}")).0,
            "{statement}"
        );
    }
}

#[test]
fn a_call_through_a_pointer_can_lead_anywhere() {
    let text = "void reach_error(void); void f(void) { reach_error(); }
        int main(void) { void (*p)(void) = f; p(); return 0; }";
    assert!(leads(text).0);
}
