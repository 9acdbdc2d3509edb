// SPDX-License-Identifier: Apache-2.0
//! The names by which any unit can refer to a static function.
//!
//! As with `goto-cc --export-file-local-symbols`, `__CPROVER_file_local_list_c_grow` denotes the
//! static function `grow` that is written in `list.c`.

/// The prefix of CBMC's mangled names, by which other files can refer to a `static` function.
pub const MANGLED: &str = "__CPROVER_file_local_";

/// The mangled name of a static function that is written in the file with this path.
pub fn mangled_name(path: &str, function: &str) -> String {
    let base = path.rsplit('/').next().unwrap_or_default();
    format!("{MANGLED}{}_{function}", base.replace(|c: char| !c.is_ascii_alphanumeric(), "_"))
}
