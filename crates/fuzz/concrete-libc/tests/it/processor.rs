// SPDX-License-Identifier: Apache-2.0
//! What depends on the processor and on its calling convention.

use concrete_libc::Ending;

use crate::{case, compare, compare_preprocessed, load};

fn ending(text: &str) -> Ending {
    load(text).run(&case().into(), 100_000)
}

#[test]
fn long_doubles() {
    compare("long-double");
}

#[test]
fn argument_lists_that_are_passed_on() {
    compare("argument-lists");
}

#[test]
fn inline_assembly() {
    compare("assembly");
    compare_preprocessed(&["clang"], "assembly", None);
}

#[test]
fn the_intrinsics_of_gcc() {
    compare("sse2");
}

#[test]
fn the_intrinsics_of_gcc_as_inline_functions() {
    compare_preprocessed(&["gcc", "-O"], "sse2", None);
}

#[test]
fn the_intrinsics_of_clang() {
    compare_preprocessed(&["clang"], "sse2", None);
}

#[test]
fn the_processor_has_no_extensions() {
    let text = r#"int main(void) {
        unsigned a = 7, b, c = 0, d;
        __asm__("cpuid" : "+a"(a), "=b"(b), "+c"(c), "=d"(d));
        return b || __builtin_cpu_supports("avx2") || __builtin_ia32_xgetbv(0) != 3;
    }"#;
    assert_eq!(ending(text), Ending::Exit(0));
}

#[test]
fn a_run_ends_where_the_result_is_not_certain() {
    for code in [
        // The output may share its register with the second input.
        r#"__asm__("mov %1, %0; add %2, %0" : "=r"(n) : "r"(n), "r"(2))"#,
        r#"__asm__("movq %q1, %0" : "=r"(wide) : "r"(n))"#,
        r#"__asm__("cmp $1, %0; add $1, %0; cmove %1, %0" : "+r"(n) : "r"(2))"#,
        r#"__asm__("bsf %1, %0" : "=r"(n) : "r"(0))"#,
        r#"printf("%Lf", 1.0)"#,
    ] {
        let text = format!("int printf(char *, ...); long wide; int main(int n) {{ {code}; }}");
        assert!(matches!(ending(&text), Ending::Unsupported(..)), "{code}");
    }
}

#[test]
fn a_run_ends_at_a_list_that_a_callee_has_read() {
    let text = "int take(__builtin_va_list list) { return __builtin_va_arg(list, int); }
        int pass(__builtin_va_list list) { return take(list); }
        int second(int n, ...) {
            __builtin_va_list list;
            __builtin_va_start(list, n);
            pass(list);
            return take(list);
        }
        int main(void) { return second(0, 1, 2); }";
    assert!(matches!(ending(text), Ending::Unsupported(..)));
}
