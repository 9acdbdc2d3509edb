// SPDX-License-Identifier: Apache-2.0
//! Gives a meaning to the functions that a program calls but does not define.
//!
//! Most belong to the C library, or are built into GCC or CBMC.
//!
//! Most models are written in C, and [`source`] selects those that a program needs. Calls that depend
//! on a format or on the types of their arguments, or that must fold to constants, are expanded in
//! place through the trait [`Caller`], which the lowering implements. So is the entry of a function
//! without a model.
//!
//! ```
//! assert!(c_libc::names::is_function("strtok"));
//! assert!(c_libc::modelled_functions().contains("strtok"));
//! assert!(c_libc::names::is_side_effect_free("puts"));
//! ```
//!
//! # Modules
//!
//! | Modules | Role |
//! |---|---|
//! | `selection`, `models/*.c` | the models in C, and their selection for a program |
//! | `conditions` | models that hold only for some calls, and lines of models that only some programs need |
//! | `declared`, `environment`, `getopt` | models that depend on the types and on the literals of a program |
//! | `streams` | the modes and descriptors of streams, which counterexamples must respect |
//! | `mappings` | what the arguments of `mmap` say about the kind of mapping |
//! | `stubs` | the models that a test harness puts in place of the system's functions |
//! | [`names`], `results` | facts about functions and variables; how a program uses results |
//! | `behaviours` | the facts about functions that a module records for the analyses |
//! | `threads` | the models for a program that starts threads |
//! | `locale` | the programs that may leave the locale "C" |
//! | `macros` | the expansions of `errno` and of the macros of `<ctype.h>` |
//! | `obstacks` | the expansions of the macros of `<obstack.h>` |
//! | `startup` | the arguments of the entry function |
//! | `entries`, `aliases` | calls of functions that the table of `c-spec` or the user specifies |
//! | `undefined`, `drafts` | functions and objects that have no definition, model or entry; guesses at their specifications |
//! | `hooks` | the functions of the program that the C library of a small system calls |
//! | `links` | aliases, weak symbols and functions that do not return |
//! | `caller`, `model_calls` | the interface to the lowering; calls of the models |
//! | `callbacks`, `exits` | calls of the program by the library, also when the process ends |
//! | `heap`, `intrinsics` | `malloc` and its relatives; what models in C cannot express |
//! | `printf`, `scanf`, `sscanf`, `format` | formatted output and input |
//! | `format_flow`, `format_cases`, `translations` | formats that are not literals; `gettext` |
//! | `math`, `builtins`, `bits`, `overflow`, `atomic` | `<math.h>`, `<stdbit.h>` and type-generic builtins |
//! | `sse`, `processor` | the builtins of x86 for vectors, and for the features of the processor |
//! | [`cprover`] | the built-in functions of CBMC |
//! | `preconditions`, `format_checks`, `members` | checks of arguments |

mod aliases;
mod atomic;
mod behaviours;
mod bits;
mod builtins;
mod callbacks;
mod caller;
mod conditions;
pub mod cprover;
mod declared;
mod drafts;
mod entries;
mod environment;
mod exits;
mod format;
mod format_cases;
mod format_checks;
mod format_flow;
mod getopt;
mod heap;
mod hooks;
pub mod installed;
mod intrinsics;
mod links;
mod locale;
mod macros;
mod mappings;
mod math;
mod members;
mod model_calls;
pub mod names;
mod obstacks;
mod overflow;
mod preconditions;
mod printf;
mod processor;
mod results;
mod scanf;
mod selection;
mod signals;
mod sscanf;
mod sse;
mod startup;
mod streams;
mod stubs;
mod threads;
mod translations;
mod undefined;

use c_expand::Val;

pub use crate::format_flow::{FormatFlow, Literal, PossibleFormats};
pub use aliases::{aliased_type, has_same_representation};
pub use atomic::atomic;
pub use behaviours::{behaviours_of, keeps_addresses, unmodelled_call};
pub use c_spec::Fact;
pub use c_spec::{VERSION as SPECIFICATIONS_VERSION, stated_version};
pub use c_syntax::{Usage, usages};
pub use callbacks::call_back;
pub use caller::{Call, Caller, clobber_errno, over_approximate};
pub use conditions::model_covers;
pub use drafts::draft_specification;
pub use entries::{
    PromisedCall, alias_for, entry_for, expand_entry, has_pointers, read_character_table,
    specifications,
};
pub use exits::{may_end_process, run_exit_handlers};
pub use format::literal_format;
pub(crate) use format::may_be_written;
pub use getopt::OPTION_INVARIANT;
pub use heap::allocation;
pub use hooks::{refuse_hooks, run_hooks};
pub use intrinsics::intrinsic;
pub use links::Links;
pub use macros::{character_table, errno_escapes, is_errno};
pub use mappings::{is_anonymous_mapping, note_mapped_code};
pub use math::needs_prototype;
pub use model_calls::{ProgramFacts, call_model};
pub use obstacks::{
    OBSTACK_OBJECT, OBSTACK_RELEASE, ObstackAllocation, Obstacks, is_obstack, is_obstack_chunk,
};
pub use preconditions::{check_preconditions, covers_accesses, reads_argument};
pub(crate) use printf::printing;
pub use scanf::{places_read, reads_characters, restricts_characters};
pub(crate) use selection::is_redirected;
pub use selection::{any_order_variant, fits_declaration, modelled_functions, reads_inputs};
pub use selection::{
    called_name, forget_inline_copies, hidden_helper, imports, needed_declarations, source,
    unhidden,
};
pub use startup::{EntryFunction, Step};
pub(crate) use streams::expect_open_stream;
pub use streams::{CHANGE_MAPPINGS, USE_BUFFERS, change_mappings, use_buffers};
pub use stubs::{Stubs, reading_functions};
pub use threads::{concrete_source, hides_races, starts_threads};
pub use undefined::{Treatment, describe_undefined_functions, may_name_program, may_write};
pub use undefined::{check_unspecified_call, may_keep};

/// Expands a call of a function that computes on its operands and whose expansion depends on their
/// types: the overflow, bit and vector builtins, `<math.h>` and `div`. Returns `None` for other
/// functions.
fn computation(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let models = [
        overflow::overflow,
        overflow::with_carry,
        math::math,
        sse::access,
        builtins::builtin,
        builtins::division,
        bits::bits,
    ];
    models.into_iter().find_map(|model| model(out, call))
}

/// Expands a call in place if the callee is a computational builtin, or a relative of `scanf`,
/// `printf` or `gettext`. Returns `None` and emits nothing otherwise.
pub fn expand(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let models =
        [computation, scanf::scanning, sscanf::parsing, printing, translations::translation];
    models.into_iter().find_map(|model| model(out, call))
}

/// Like [`expand`], for the functions that need no state of the library: builtins, `alloca` and the
/// atomic operations. The code is for the processor of the concrete world.
pub fn expand_computation(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    if cfa::plain_name(call.name) == "alloca" {
        return allocation(out, call);
    }
    let models = [atomic, processor::builtin, sse::access, sse::compute, computation];
    models.into_iter().find_map(|model| model(out, call))
}
