// SPDX-License-Identifier: Apache-2.0
//! Symbol aliases and implicitly executed code.

use std::collections::BTreeSet;

use cfa::{NodeId, Op, Program, Property};

use crate::load;

/// Returns the unsupported constructs that are reachable in the CFA of `text`, and whether the
/// entry node leads to an error target.
fn found(text: &str) -> (Vec<String>, bool) {
    let program = load(&format!("void reach_error(void); {text}"));
    let reachable = reachable(&program);
    let mut constructs = Vec::new();
    for edge in program.edges.iter().filter(|edge| reachable.contains(&edge.src)) {
        if let Op::Unsupported { construct } = &edge.op {
            constructs.push(construct.to_string());
        }
    }
    let leading = program.leading_to(&program.targets(&Property::default_errors()));
    let left_out = text.contains("reach_error") && !leading.contains(&program.entry);
    assert!(constructs.is_empty() || !left_out, "what is not supported cannot be left out: {text}");
    (constructs, leading.contains(&program.entry))
}

fn reachable(program: &Program) -> BTreeSet<NodeId> {
    let leaving = |node| program.node(node).leaving.iter();
    let next = |node| leaving(node).flat_map(|&edge| program.followers(program.edge(edge)));
    cfa::reachable([program.entry], next).into_iter().collect()
}

#[test]
fn implicitly_executed_code() {
    for text in [
        "void g(void) { reach_error(); } void *h(void) { return g; }
            void f(void) __attribute__((ifunc(\"h\"))); int main(void) { f(); return 0; }",
        "void f(void) { reach_error(); } void (*p)(void) __attribute__((section(\".init_array\"), used)) = f;
            int main(void) { return 0; }",
        "void f(void);
            #pragma weak f = reach_error
            int main(void) { f(); return 0; }",
    ] {
        let (constructs, leads) = found(text);
        assert!(leads && constructs.len() == 1, "{text}: {constructs:?}");
    }
}

#[test]
fn assembler_labels() {
    for text in [
        "void f(void) __asm__(\"g\"); void g(void) { reach_error(); } int main(void) { f(); return 0; }",
        "void f(void) __asm__(\"g\"); void f(void) { reach_error(); } void g(void); int main(void) { g(); return 0; }",
        "void f(void) __asm__(\"reach_error\"); int main(void) { f(); return 0; }",
        "void f(void) __asm__(\"abort\"); int main(void) { f(); return 0; }",
    ] {
        let (constructs, leads) = found(text);
        assert!(!constructs.is_empty(), "{text}");
        assert!(leads || !text.contains("reach_error"), "{text}");
    }
}

#[test]
fn links_without_consequences() {
    for text in [
        "extern int scanf(const char *, ...) __asm__(\"\" \"__isoc99_scanf\"); int main(void) { return scanf(\"x\"); }",
        "void f(void) __attribute__((weak)); void f(void) {} int main(void) { f(); return 0; }",
        "__attribute__((weak)) int x = 3; int main(void) { return x; }",
        "extern int y[] __attribute__((alias(\"x\"))); int x[2]; int main(void) { return 0; }",
        "int main(void) __asm__(\"main\"); int main(void) { register int x __asm__(\"eax\") = 1; return x; }",
        "extern void f(void) __attribute__((weak)); int main(void) { f(); return 0; }",
    ] {
        assert_eq!(found(text), (vec![], false), "{text}");
    }
}

#[test]
fn functions_that_do_not_return() {
    for text in [
        "extern void f(int, char *) __attribute__((__noreturn__)); int main(void) { char c; f(1, &c); reach_error(); }",
        "__attribute__((noreturn)) void f(void); int main(void) { f(); reach_error(); }",
        "_Noreturn void f(void); int main(void) { f(); reach_error(); }",
        "int main(void) { __builtin_trap(); reach_error(); }",
    ] {
        assert_eq!(found(text), (vec![], false), "{text}");
    }
    for text in [
        "void f(void) __attribute__((noreturn)); void f(void) {} int main(void) { f(); reach_error(); }",
        "void f(void), g(void) __attribute__((noreturn)); int main(void) { f(); reach_error(); }",
        "void f(void (*g)(void) __attribute__((noreturn))); int main(void) { f(0); reach_error(); }",
    ] {
        assert_eq!(found(text), (vec![], true), "{text}");
    }
}

#[test]
fn names_of_the_compiler() {
    let text = "int main(int x) { __builtin_printf(\"%d\", x); __builtin_puts(\"x\"); __CPROVER_assume(x > 3); reach_error(); }";
    assert_eq!(found(text), (vec![], true));
    let text = "int main(int x) { __builtin_printf(\"%n\", &x); if (x) reach_error(); }";
    assert_eq!(found(text), (vec![], true));
}

#[test]
fn floating_point_traps() {
    let text = "extern int feenableexcept(int); int main(int x) { feenableexcept(8); if (0.1 + x < 0.3) reach_error(); }";
    assert_eq!(
        found(text).0,
        [
            "call of 'feenableexcept' of the C library, which is not modelled (a change of the rounding mode)"
        ]
    );
}
