// SPDX-License-Identifier: Apache-2.0
//! Tests of the semantic model, and of substitutions.

use c_syntax::ast::{Expr, ExprRef};
use cfa::{Options, Source};

use crate::SemanticModel;
use crate::substitution::Substitutions;

/// The value of the first `sizeof` of an expression in a text.
fn first_size(text: &str) -> Option<i128> {
    let (ast, options) = (c_syntax::parse(text).unwrap(), Options::default());
    let model = SemanticModel::of_unit(&ast, text, &options);
    let size = (0..).map(ExprRef).find(|&at| matches!(ast.expr(at), Expr::SizeofValue(_)));
    model.unit(0, &ast).constant_value(size.unwrap())
}

#[test]
fn names_refer_to_the_innermost_declaration() {
    assert_eq!(first_size("char x; int f(short x) { return sizeof x; }"), Some(2));
    assert_eq!(first_size("char x; int f(void) { { int x; } return sizeof x; }"), Some(1));
    assert_eq!(first_size("char x; int f(void) { int x = sizeof x; return x; }"), Some(4));
    assert_eq!(first_size("char x; int f(void) { for (int x;;); return sizeof x; }"), Some(1));
}

#[test]
fn expressions_have_types() {
    let size = |operand: &str| {
        let declarations = "struct { char c; short a[3]; } s, *p; double g(void);";
        first_size(&format!(
            "{declarations} int f(int n) {{ int v[n]; return sizeof({operand}); }}"
        ))
    };
    assert_eq!(size("p->a"), Some(6));
    assert_eq!(size("s.c + s.c"), Some(4));
    assert_eq!(size("n ? s.c : g()"), Some(8));
    assert_eq!(size("v"), None);
}

#[test]
fn a_replacement_leaves_shadowing_names_alone() {
    let text = "int f(void) { return 1; }\nint g(void) { return 2; }\n\
                int main(void) { { int f = 3; f++; } return f(); }\n";
    let (sources, options) =
        ([Source { name: "a.c".into(), text: text.into() }], Options::default());
    let asts = [c_syntax::parse(text).unwrap()];
    let request = Substitutions { replaced: vec![("f".into(), "g".into())], ..Default::default() };
    let decisions = request.decide(&sources, &asts, &options, |_name| false).unwrap();
    let printed = decisions.units[0].print(text).unwrap();
    assert!(printed.contains("{ int f = 3; f++; } return g(); }"), "{printed}");
}
