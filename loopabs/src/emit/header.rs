// SPDX-License-Identifier: Apache-2.0
//! The beginning of an emitted file: what the file preserves, and what it needs from its reader.
//!
//! A verifier skips the call of a function that it does not know, and would then prove a program
//! whose loops write nothing. So each such function is defined here, or the file does not compile.
//! For the preprocessor of `cpa-verify`, the whole header is empty.

/// The number of columns of a comment.
const WIDTH: usize = 100;

/// What a havoc of bytes relies on, since a pointer may be among them.
pub(super) const POINTERS_ASSUMPTION: &str = "the other verifier follows or reports each write through a \
    havocked pointer; CBMC 6.6 can miss a write that is guarded by a comparison of that pointer";

/// Makes a file invalid for all tools but CBMC and `cpa-verify`. An `#error` would also stop
/// `goto-cc`, which does not define `__CPROVER__`.
pub(super) const ONLY_FOR_CBMC: &str = "\
#if !defined __CPROVER__ && !defined __CPA_VERIFY__
typedef __CPROVER_bitvector[8] la_needs_cbmc; /* For other verifiers, use cpa-loopabs --sv-comp. */
#endif
";

pub(super) const ONLY_FOR_CBMC_ADVICE: &str = "the file calls built-in functions of CBMC, so only CBMC and \
    cpa-verify compile it; --sv-comp writes C for any verifier";

/// Makes the <ctype.h> of glibc declare functions, as it does for `cpa-verify`. Its macros read tables that
/// CBMC does not have.
pub(super) const NO_CTYPE_MACROS: &str = "\
#ifndef __NO_CTYPE
#define __NO_CTYPE 1
#endif
";

/// Defines `__VERIFIER_nondet_memory` in plain C, once for all patches of a file.
pub(super) const NONDET_MEMORY: &str = "\
/* Define LA_HAS_NONDET_MEMORY only for a verifier that models __VERIFIER_nondet_memory. */
#if !defined LA_HAS_NONDET_MEMORY && !defined __CPA_VERIFY__
#define LA_HAS_NONDET_MEMORY
#define __VERIFIER_nondet_memory la_nondet_memory
extern unsigned char __VERIFIER_nondet_uchar(void);
static void la_nondet_memory(void *la_start, __typeof__(sizeof 0) la_size) {
  while (la_size > 0) ((unsigned char *)la_start)[--la_size] = __VERIFIER_nondet_uchar();
}
#endif
";

/// A C comment in which each of the `paragraphs` begins a line.
pub(super) fn comment(paragraphs: &[String]) -> String {
    let mut lines = vec!["/*".to_owned()];
    for paragraph in paragraphs {
        let mut line = " *".to_owned();
        for word in paragraph.split_ascii_whitespace().map(plain_text::c_comment) {
            if line.len() + word.len() >= WIDTH {
                lines.push(std::mem::replace(&mut line, " *  ".to_owned()));
            }
            line.extend([" ", &word]);
        }
        lines.push(line);
    }
    lines.join("\n") + "\n */\n"
}
