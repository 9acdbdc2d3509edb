// SPDX-License-Identifier: Apache-2.0
//! What depends on the compiler and its version.

use cfa::{
    Compiler, Dialect, Fault, MachineModel, Op, Options, Program, Property, Source, ZeroedPadding,
};

fn dialect(compiler: Compiler, version: u32, standard: u32) -> Dialect {
    Dialect { compiler, version, standard, is_assumed: false, ..Dialect::default() }
}

fn load(text: &str, dialect: Dialect) -> Program {
    let sources = [Source { name: "t.c".into(), text: text.into() }];
    let options = Options { machine: MachineModel::LP64, dialect, ..Options::default() };
    cfa_c::load(&sources, &options).unwrap_or_else(|error| panic!("{dialect}: {error}"))
}

/// Asserts the value of a constant expression for gcc 12, gcc 15 and clang 23, in their default modes.
#[track_caller]
fn check(declarations: &str, expression: &str, values: [i32; 3]) {
    let dialects = [
        dialect(Compiler::Gcc, 12, 201_710),
        dialect(Compiler::Gcc, 15, 202_311),
        dialect(Compiler::Clang, 23, 201_710),
    ];
    for (dialect, value) in dialects.into_iter().zip(values) {
        let text = format!(
            "{declarations} _Static_assert(({expression}) == {value}); int main(void) {{}}"
        );
        assert_eq!(load(&text, dialect).assumptions, Vec::<String>::new(), "{dialect}");
    }
}

#[test]
fn types_depend_on_the_dialect() {
    check("enum { SMALL = 1, LARGE = 1L << 40 };", "sizeof SMALL", [4, 8, 8]);
    check("", "(__typeof__(*u8\"\"))-1 < 0", [1, 0, 1]);
    check("struct { long n : 40; } s;", "(__typeof__(+s.n))(1L << 40) != 0", [0, 0, 1]);
}

#[test]
fn clang_pads_atomic_structures() {
    let types =
        "typedef _Atomic struct { char c[3]; } odd; typedef _Atomic struct { char c[17]; } big;";
    check(types, "sizeof(odd[2])", [6, 6, 8]);
    check(types, "sizeof(struct { char c; odd o; })", [4, 4, 8]);
    check(types, "sizeof(big)", [17, 17, 17]);
}

/// Whether lowering the local `declaration` in `dialect` emits a havoc, that is, leaves some bytes
/// uninitialised.
fn leaves_bytes(declaration: &str, dialect: Dialect) -> bool {
    let text = format!("union u {{ char c; long l; }}; int main(void) {{ {declaration}; }}");
    load(&text, dialect).edges.iter().any(|edge| matches!(edge.op, Op::Havoc { .. }))
}

#[test]
fn gcc_15_initialises_only_one_member_of_a_union() {
    let gcc = dialect(Compiler::Gcc, 15, 202_311);
    assert!(leaves_bytes("union u x = {0}", gcc));
    assert!(leaves_bytes("struct { int a; union u b; } x = {1, {2}}", gcc));
    for cleared in [
        "union u x = {}",
        "union u x = {.l = 1}",
        "static union u x = {0}",
        "struct { union u a; int b; } x = {0}",
    ] {
        assert!(!leaves_bytes(cleared, gcc), "{cleared}");
    }
    let on_request = Dialect { requested_padding: ZeroedPadding::Unions, ..gcc };
    for dialect in [Dialect::default(), dialect(Compiler::Clang, 23, 201_710), on_request] {
        assert!(!leaves_bytes("union u x = {0}", dialect), "{dialect}");
    }
}

#[test]
fn without_a_compiler_the_choices_of_gcc_12_are_reported() {
    for body in [
        "enum { SMALL = 1, LARGE = 1L << 40 }; return SMALL - 2 > 0;",
        "union { char c; long l; } u = {0}; return u.l;",
        "struct { unsigned long n : 40; } s = {0}; return s.n - 1 >> 40;",
    ] {
        let text = format!("int main(void) {{ {body} }}");
        let assumptions = load(&text, Dialect::default()).assumptions;
        assert!(matches!(&assumptions[..], [only] if only.contains("gcc 12")), "{assumptions:?}");
        assert!(load(&text, dialect(Compiler::Gcc, 12, 201_710)).assumptions.is_empty());
    }
}

#[test]
fn builtins_of_c2y_take_null_pointers_with_size_zero() {
    let may_fail = |call: &str, standard| {
        let text =
            format!("void *memset(void *, int, unsigned long); int main(void) {{ {call}; }}");
        let options = Options {
            machine: MachineModel::LP64,
            dialect: dialect(Compiler::Gcc, 16, standard),
            faults: [Fault::NullDereference, Fault::OutOfBoundsRead, Fault::Precondition]
                .into_iter()
                .collect(),
            ..Options::default()
        };
        let program = cfa_c::load(&[Source { name: "t.c".into(), text }], &options).unwrap();
        let targets = program.targets(&Property { faults: options.faults, ..Property::default() });
        let start = program.func(program.main).body.unwrap().entry;
        program.leading_to(&targets).contains(&start)
    };
    assert!(!may_fail("__builtin_memset(0, 0, 0)", 202_500));
    assert!(may_fail("__builtin_memset(0, 0, 1)", 202_500));
    assert!(may_fail("__builtin_memset(0, 0, 0)", 202_311));
    assert!(may_fail("memset(0, 0, 0)", 202_500));
}
