// SPDX-License-Identifier: Apache-2.0
//! CBMC's syntax. `a ==> b` is parsed as `a ?: b`, which associates alike, and
//! `__CPROVER_forall { T x; e }` as a call with a statement expression.

use super::literal_end;
use crate::text::Edits;

/// Rewrites CBMC's `==>` and quantifiers to syntax that the grammar has. The comments in `base`
/// must have been blanked.
pub(super) fn rewrite(source: &str, base: &mut [u8], edits: &mut Edits) {
    const QUANTIFIERS: [&str; 2] = ["__CPROVER_forall", "__CPROVER_exists"];
    if !QUANTIFIERS.iter().chain(&["==>"]).any(|word| source.contains(word)) {
        return;
    }
    let (mut at, mut braces) = (0, Vec::new());
    while at < base.len() {
        match base[at..] {
            [b'"' | b'\'', ..] => at = literal_end(base, at).map_or(at, |end| end - 1),
            [b'=', b'=', b'>', ..] => base[at..at + 3].copy_from_slice(b"?: "),
            [b'{', ..] => {
                let binds = QUANTIFIERS
                    .iter()
                    .any(|word| base[..at].trim_ascii_end().ends_with(word.as_bytes()));
                braces.push(binds && edits.replace(at as u32, at as u32 + 1, "(({"));
            }
            [b'}', ..] if braces.pop() == Some(true) => {
                _ = edits.replace(at as u32, at as u32 + 1, ";}))")
            }
            _ => {}
        }
        at += 1;
    }
}
