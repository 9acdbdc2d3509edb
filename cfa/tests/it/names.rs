// SPDX-License-Identifier: Apache-2.0
//! Name lookup.

use cfa::{Options, Source};

#[test]
fn inner_declarations_hide_outer_ones() {
    let text = "struct P { int x, y; }; int g, x;\n\
                int f(int *p) { struct P s; s.x = 1; /*a*/ for (int i = 0; i < 3; i++) { char x = 1; g += x /*b*/; }\n\
                { enum { g = 3 }; int u = 0; s.y = u; /*c*/ } return x + s.x; }\n\
                int main(void) { int v[3]; v[0] = 1; return f(v); /*d*/ }";
    let source = Source { name: "t.c".into(), text: text.into() };
    let program = cfa_c::load(&[source], &Options::default()).unwrap();
    let names = |mark: &str| {
        let at = u32::try_from(text.find(mark).unwrap()).unwrap();
        let found = program.checked.names_at(0, at);
        let shown = found.iter().map(|(var, name)| {
            format!(
                "{}={}{}",
                program.var(*var).name,
                name.text,
                if name.pointer { "*" } else { "" }
            )
        });
        shown.collect::<Vec<_>>().join(" ")
    };
    assert_eq!(names("/*a*/"), "g=g x=x f::p=p* f::s.x=s.x f::s.y=s.y");
    assert_eq!(names("/*b*/"), "g=g f::p=p* f::s.x=s.x f::s.y=s.y f::i=i f::x=x");
    assert_eq!(names("/*c*/"), "x=x f::p=p* f::s.x=s.x f::s.y=s.y f::u=u");
    assert_eq!(names("/*d*/"), "g=g x=x");
}
