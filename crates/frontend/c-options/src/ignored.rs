// SPDX-License-Identifier: Apache-2.0
//! Reports the pragmas and attributes that are neither interpreted nor known to be harmless.

use std::collections::BTreeSet;

use c_syntax::attribute_lists::{self, Attribute};
use c_syntax::error::ParseError;
use c_syntax::{Token, is_promise, tokenize};
use itertools::Itertools;

/// The attributes that are either implemented or rejected by the code that reads them.
const INTERPRETED: &str = "address address_space alias aligned altivec always_inline
    arm_sve_vector_bits cleanup common constructor copy destructor ext_vector_type
    gnu_inline hardbool ifunc interrupt interrupt_handler io io_low isr loader_uninitialized
    matrix_type mode ms_struct naked neon_polyvector_type neon_vector_type noinit noreturn Noreturn
    optimize overloadable packed progmem riscv_rvv_vector_bits scalar_storage_order section signal
    symver transparent_union vector_size warn_if_not_aligned weak weak_import weakref";

/// The attributes that affect only warnings, debugging and instrumentation.
const DIAGNOSTIC: &str = "analyzer_noreturn annotate artificial availability btf_decl_tag
    btf_type_tag deprecated designated_init diagnose_if enum_extensibility error
    fallthrough fd_arg fd_arg_read fd_arg_write flag_enum format_arg maybe_unused
    no_address_safety_analysis no_instrument_function no_profile_instrument_function no_sanitize
    no_sanitize_address no_sanitize_coverage no_sanitize_memory no_sanitize_thread
    no_sanitize_undefined nodebug nodiscard nonstring
    tainted_args unavailable unused warn_unused_result warning";

/// The attributes that promise something to the optimiser, and on which no check depends.
const HINTS: &str = "leaf nothrow";

/// The attributes that affect only the instructions, the calling convention and the linker's work.
const CODE_GENERATION: &str = "cdecl cf_check cold externally_visible fastcall flatten
    force_align_arg_pointer function_return gcc_struct hot indirect_branch likely long_call
    longcall may_alias min_vector_width minsize ms_abi no_caller_saved_registers
    no_icf no_reorder no_split_stack no_stack_limit no_stack_protector nocf_check noclone nocommon
    noinline noipa noplt optnone OS_main OS_task patchable_function_entry pcs regparm retain
    short_call shortcall simd stack_protect stdcall sysv_abi thiscall tls_model uninitialized
    unlikely used visibility zero_call_used_regs";

/// The attributes that `target_options` reads, even in `#pragma clang attribute`.
const TARGETS: &str = "target target_clones";

/// The first words of the pragmas that are implemented, rejected or harmless.
const PRAGMAS: &str = "CPROVER STDC align endregion float_control ident mark message ms_struct
    nounroll once pack pop_macro push_macro redefine_extname region scalar_storage_order unroll
    weak";

/// The words after `#pragma GCC` that are implemented, rejected or harmless. A pragma named after a
/// processor declares the intrinsics of that processor.
const GCC_PRAGMAS: &str = "aarch64 arm dependency diagnostic ivdep novector optimize poison
    pop_options push_options reset_options system_header target unroll visibility warning";

/// The words after `#pragma clang` that are implemented, rejected or harmless.
const CLANG_PRAGMAS: &str = "deprecated diagnostic final fp loop max_tokens_here
    max_tokens_total optimize restrict_expansion system_header unsafe_buffer_usage";

/// Notes for the user on the attributes and pragmas in `tokens` that the verifier ignores, although
/// they may affect the program's behaviour.
///
/// # Errors
///
/// The first `#pragma clang attribute` with an attribute that would have to be followed.
pub(super) fn notes(tokens: &[Token<'_>]) -> Result<BTreeSet<String>, ParseError> {
    let mut notes = BTreeSet::new();
    for token in tokens {
        if token.text == "_Nonnull" {
            notes.insert(
                "'_Nonnull' is checked only where it is written at a parameter or a result".into(),
            );
        }
        let Some(words) = token.directive() else { continue };
        let ["pragma", words @ ..] = &words[..] else { continue };
        match *words {
            [] | ["options", "align", ..] => {}
            [first, ..] if PRAGMAS.split_whitespace().contains(first) => {}
            ["GCC", second, ..] if GCC_PRAGMAS.split_whitespace().contains(second) => {}
            ["clang", second, ..] if CLANG_PRAGMAS.split_whitespace().contains(second) => {}
            ["clang", "attribute", ..] => {
                let inner = tokenize(&token.text[1..]);
                for attribute in attribute_lists::find(&inner) {
                    if INTERPRETED.split_whitespace().contains(attribute.name)
                        || is_promise(attribute.name)
                    {
                        let construct =
                            format!("'{}' in '#pragma clang attribute'", attribute.name);
                        let advice = "write the attribute at each declaration";
                        return Err(ParseError::new(token.start as u32, construct, advice));
                    }
                    notes.extend(note_on(&attribute));
                }
            }
            [first @ ("omp" | "acc"), ..] => {
                notes.insert(format!("'#pragma {first}' is ignored; the code runs in one thread"));
            }
            [first @ ("GCC" | "clang"), second, ..] => {
                notes.insert(format!("'#pragma {first} {second}' is unknown and is ignored"));
            }
            [first, ..] => {
                notes.insert(format!("'#pragma {first}' is unknown and is ignored"));
            }
        }
    }
    // Headers repeat a few attributes thousands of times.
    let mut seen = BTreeSet::new();
    for attribute in attribute_lists::find(tokens) {
        if seen.insert((attribute.vendor, attribute.name)) {
            notes.extend(note_on(&attribute));
        }
    }
    Ok(notes)
}

fn note_on(&Attribute { vendor, name, .. }: &Attribute<'_, '_>) -> Option<String> {
    let harmless = [DIAGNOSTIC, HINTS, CODE_GENERATION, TARGETS];
    if harmless.into_iter().flat_map(str::split_whitespace).contains(name) {
        return None;
    }
    match vendor {
        None | Some("gnu" | "clang") if is_promise(name) => None,
        None | Some("gnu") if INTERPRETED.split_whitespace().contains(name) => None,
        None | Some("gnu") => Some(format!("the attribute '{name}' is unknown and is ignored")),
        Some(vendor) => Some(format!("the attribute '{vendor}::{name}' is unknown and is ignored")),
    }
}
