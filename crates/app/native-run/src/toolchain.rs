// SPDX-License-Identifier: Apache-2.0
//! Builds a project for gcc with clang, for the sanitizers that only clang has.
//!
//! The text that is compiled is the one that was verified, so gcc has preprocessed it. The headers
//! of glibc have then chosen extensions that clang lacks, which macros replace here.

use c_build::{Unit, is_clang, is_installed};

/// The interchange types of gcc, each with the type of clang that has the same format on x86.
const FLOATING_TYPES: [(&str, &str); 5] = [
    ("_Float32", "float"),
    ("_Float32x", "double"),
    ("_Float64", "double"),
    ("_Float64x", "long double"),
    ("_Float128", "__float128"),
];

/// Drops the deallocator from the attribute `malloc`.
const MALLOC_ATTRIBUTE: &str = "#define __malloc__(...) __malloc__\n";

/// Only gcc lets an inline function pass on its variable arguments. If such a wrapper is not
/// inlined, its callers use the function of the library.
const ARGUMENT_PACKS: &str = "#define __always_inline__ __unused__
#define __builtin_va_arg_pack() 0
#define __builtin_va_arg_pack_len() 0
";

/// The compiler that builds a program for its confirmation.
pub(crate) struct Toolchain {
    pub(crate) compiler: String,
    /// Whether another compiler has preprocessed the program.
    is_substitute: bool,
}

impl Toolchain {
    /// The compiler of `unit`, or clang if the build needs a `sanitizer` that only clang has.
    pub(crate) fn new(unit: &Unit, sanitizer: Option<&str>) -> Result<Self, String> {
        let own = unit.compiler.executable()?;
        let Some(flag) = sanitizer.filter(|_| !is_clang(own)) else {
            return Ok(Self { compiler: own.to_owned(), is_substitute: false });
        };
        if !is_installed("clang") {
            return Err(format!("no sanitizer of {own} covers this kind; it needs clang {flag}"));
        }
        Ok(Self { compiler: "clang".to_owned(), is_substitute: true })
    }

    /// The C file that this compiler gets for the preprocessed `text` of the unit `name`.
    pub(crate) fn source(&self, name: &str, text: &str) -> String {
        let macros = if self.is_substitute { replacements(text) } else { String::new() };
        format!("{macros}#line 1 {}\n{text}", plain_text::c_string(name))
    }
}

/// The macros that replace the extensions of gcc in `text`.
fn replacements(text: &str) -> String {
    let mut macros = MALLOC_ATTRIBUTE.to_owned();
    for (name, equivalent) in FLOATING_TYPES {
        if !text.contains(&format!("typedef {equivalent} {name};")) {
            macros += &format!("#define {name} {equivalent}\n");
        }
    }
    if text.contains("__builtin_va_arg_pack") {
        macros += ARGUMENT_PACKS;
    }
    macros
}
