// SPDX-License-Identifier: Apache-2.0
//! Tests of the parser.

mod differential;

#[test]
fn macros_of_the_compiler() {
    for text in
        ["int x = __LINE__;", "f(&x, __ATOMIC_SEQ_CST);", "#define N 1", "long m = __LONG_MAX__;"]
    {
        assert!(c_syntax::needs_preprocessor(text), "{text}");
    }
    for text in
        ["# 1 \"a.c\"", "const char *f = __func__;", "#pragma pack(1)", "int __line__, LINE__;"]
    {
        assert!(!c_syntax::needs_preprocessor(text), "{text}");
    }
}
