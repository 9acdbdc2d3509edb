// SPDX-License-Identifier: Apache-2.0
//! Invalid input yields one clear message and never a panic.

use cfa::MachineModel;
use expect_test::{Expect, expect};

use crate::try_load;

fn check(text: &str, expect: Expect) {
    match try_load(text, MachineModel::ILP32) {
        Ok(_) => panic!("it loads"),
        Err(error) => expect.assert_eq(&error.to_string()),
    }
}

#[test]
fn syntax_errors() {
    check(
        "int main(void) { int x; if (x) { x = 1;",
        expect!["t.c:1:32: '{' is never closed; is the file complete?"],
    );
    check(
        "int main(void) { int x = ; return 0; }",
        expect![
            "t.c:1:25: syntax error, 'identifier' is missing; the text must be complete, preprocessed C"
        ],
    );
    check(
        "int main(void) { return 0; } }",
        expect!["t.c:1:30: '}' without a matching opening bracket; this is not complete C"],
    );
    check(
        "\u{1}\u{2}junk\u{fffd}",
        expect!["t.c:1:1: a stray character; this is not C source text"],
    );
    check(
        "int main(void) { char *s = \"abc; }",
        expect!["t.c:1:28: a string that does not end; is the file complete?"],
    );
    check(
        "int main(void) { /* }",
        expect!["t.c:1:18: an unterminated comment; is the file complete?"],
    );
    check(
        "hello world",
        expect![
            "t.c:1:1: 'hello' is not the name of a type; declare it, or pass the preprocessed program"
        ],
    );
    check(
        "",
        expect!["there is no function 'main' with a body; pass all source files of the program"],
    );
    check(
        "int f(void);",
        expect!["there is no function 'main' with a body; pass all source files of the program"],
    );
}

#[test]
fn unsupported_syntax() {
    check(
        "#include <stdio.h>\nint main(void) { return 0; }",
        expect![
            "t.c:1:1: the preprocessor directive '#include'; preprocess the program first, for example with 'gcc -E -P'"
        ],
    );
    check(
        "#define N 3\nint main(void) { return N; }",
        expect![
            "t.c:1:1: the preprocessor directive '#define'; preprocess the program first, for example with 'gcc -E -P'"
        ],
    );
    check(
        "FILE *f; int main(void) { return 0; }",
        expect![
            "t.c:1:1: 'FILE' is not the name of a type; declare it, or pass the preprocessed program"
        ],
    );
    check(
        "int f(void) { return 1; } int f(void) { return 2; } int main(void) { }",
        expect![
            "t.c:1:31: a second definition of 'f', first defined at t.c:1:5; remove one definition"
        ],
    );
    check(
        "int main(void) { int x; switch (x) { case 1: if (x) l: case 2: x = 3; x = 4; } }",
        expect!["t.c:1:56: a case label as an unbraced branch or after a label; add braces"],
    );
    check(
        "int main(void) { break; }",
        expect!["t.c:1:18: break outside of a loop or switch; remove it"],
    );
    check(
        "int main(void) { L: ; L: ; }",
        expect!["t.c:1:23: a second label 'L'; rename one of them"],
    );
}

#[test]
fn violated_constraints() {
    let incomplete = "has a type that is incomplete here";
    for (text, message) in [
        ("struct s { struct s inner; } outer;", incomplete),
        ("union u { int a; union u inner[2]; };", incomplete),
        ("struct b; struct a { struct b b; }; struct b { struct a a; } x;", incomplete),
        ("struct s early; struct s { struct s inner; };", incomplete),
        ("struct s { void v; };", incomplete),
        ("struct s { struct s { int x; } in; } v;", "defined again within itself"),
        ("int a[2] = {[2] = 1};", "a designator beyond the end"),
        ("struct s { int a, b, a; };", "a second member 'a'"),
        ("void f(int x) { switch (x) { case 1: case 2 - 1: ; } }", "a second label with this"),
        ("void f(void) { struct s local; }", incomplete),
        ("typedef char check[sizeof(long) == 8 ? 1 : -1];", "an array of negative length"),
        ("struct s { int a : -1; };", "a bit-field whose width"),
        ("struct s { char a : 9; };", "a bit-field whose width"),
        ("void f(void) { goto out; }", "goto to the undefined label 'out'"),
        ("struct s { int a; _Static_assert(sizeof(int) == 2, \"\"); };", "a static assertion"),
        ("enum { N = 1 }; void f(void) { enum { N }; _Static_assert(N); }", "a static assertion"),
    ] {
        let error = try_load(&format!("{text} int main(void) {{}}"), MachineModel::ILP32).err();
        assert!(error.is_some_and(|error| error.to_string().contains(message)), "{text}");
    }
}

#[test]
fn the_first_error_is_that_of_the_first_unit() {
    // The first unit fails last, and the third needs a large stack on its thread.
    let long = format!("int x[] = {{ {} }};\nint y = ;", "1, ".repeat(2000));
    let nested = format!("void f(int x) {{ {}x = 1; }}", "if (x) ".repeat(900));
    let units = [("a.c", &*long), ("b.c", "int z = ;"), ("c.c", &*nested)];
    let sources = units.map(|(name, text)| cfa::Source { name: name.into(), text: text.into() });
    let load = move || cfa_c::load(&sources, &cfa::Options::default()).unwrap_err().to_string();
    let thread = std::thread::Builder::new().stack_size(64 << 20);
    let message = thread.spawn(load).unwrap().join().unwrap();
    assert!(message.starts_with("a.c:2:"), "{message}");
}

#[test]
fn deep_nesting() {
    // Unoptimised builds need more than the default stack of a test thread.
    let thread = std::thread::Builder::new().stack_size(64 << 20);
    thread.spawn(check_deep_nesting).unwrap().join().unwrap();
}

fn check_deep_nesting() {
    let nested = |open: &str, close: &str, levels: usize| {
        format!("int main(void) {{ int x; {}x = 1;{} }}", open.repeat(levels), close.repeat(levels))
    };
    assert!(try_load(&nested("{", "}", 900), MachineModel::ILP32).is_ok());
    assert!(try_load(&nested("if (x) ", "", 900), MachineModel::ILP32).is_ok());
    assert!(try_load(&nested("while (x) { ", "}", 400), MachineModel::ILP32).is_ok());
    check(
        &nested("{", "}", 1100),
        expect![
            "t.c:1:1022: code nested more than 1000 levels deep; split the expression or statement"
        ],
    );
    let parentheses = |levels| {
        format!("int x; int main(void) {{ x = {}1{}; }}", "(".repeat(levels), ")".repeat(levels))
    };
    assert!(try_load(&parentheses(900), MachineModel::ILP32).is_ok());
    check(
        &parentheses(10_000),
        expect![
            "t.c:1:1024: code nested more than 1000 levels deep; split the expression or statement"
        ],
    );
    let calls = |levels| {
        format!(
            "int f(int a); int main(void) {{ {}1{}; }}",
            "f(".repeat(levels),
            ")".repeat(levels)
        )
    };
    assert!(try_load(&calls(490), MachineModel::ILP32).is_ok());
    let unary = format!("int x; int main(void) {{ x = {}x; }}", "- ".repeat(900));
    assert!(try_load(&unary, MachineModel::ILP32).is_ok());
}

#[test]
fn long_chains_are_not_deep() {
    let chain = |part: &str, count: usize| {
        format!("int x; int main(void) {{ x = {}1; }}", part.repeat(count))
    };
    for part in ["x + ", "x && ", "x++ || ", "x - 2 * "] {
        assert!(try_load(&chain(part, 3000), MachineModel::ILP32).is_ok(), "{part}");
    }
    let arms: String = (0..3000).map(|k| format!("if (x == {k}) x = {k} + 1; else ")).collect();
    assert!(
        try_load(&format!("int x; int main(void) {{ {arms} x = 0; }}"), MachineModel::ILP32)
            .is_ok()
    );
}

#[test]
fn each_loader_refuses_what_is_not_modelled() {
    for (start, construct) in [
        ("#pragma GCC optimize(\"fast-math\")", "fast-math"),
        ("#pragma STDC CX_LIMITED_RANGE ON", "CX_LIMITED_RANGE"),
        ("__attribute__((target(\"recip\")))", "recip"),
    ] {
        let text = format!("{start}\nint main(void) {{ return 0; }}");
        let sources = [cfa::Source { name: "t.c".into(), text: text.clone() }];
        let options = cfa::Options::default();
        for error in [
            cfa_c::load_module(&sources, &options).err(),
            cfa_c::load_library(&sources, &options).err(),
            cfa_c::load_reachable(&sources, &options).err(),
            cfa_c::before_passes(&sources, &options).err(),
            cfa_c::load_executable(&text, |_| false).err(),
        ] {
            assert!(error.is_some_and(|it| it.to_string().contains(construct)), "{start}");
        }
    }
}

#[test]
fn what_is_modelled_only_in_part_is_an_assumption() {
    let text = "const char c __attribute__((progmem)) = 1; int main(void) { return 0; }";
    let sources = [cfa::Source { name: "t.c".into(), text: text.into() }];
    let dialect = cfa::Dialect { standard: 199_409, ..Default::default() };
    for load in [cfa_c::load, cfa_c::load_reachable] {
        let program = load(&sources, &cfa::Options { dialect, ..Default::default() }).unwrap();
        for topic in ["program memory", "C90"] {
            assert!(program.assumptions.iter().any(|it| it.contains(topic)), "{topic}");
        }
    }
}
