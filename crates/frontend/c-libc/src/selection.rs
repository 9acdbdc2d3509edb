// SPDX-License-Identifier: Apache-2.0
//! Models of the C library that are written in C, and their selection for a program.
//!
//! There is one file per header. Definitions are separated by blank lines and contain none; `BYTES`
//! and `BITS` instantiate a definition for each size of integers, and `CHAR` for `char` and
//! `wchar_t`. The types `off_t`, `time_t` and `struct stat` and the like are the program's (`declared`). Models follow glibc on x86 and
//! may call the intrinsics of `intrinsics`; `conditions` explains `IF_USED`. Each one needs a differential test in
//! `crates/frontend/cfa-c/tests/libc`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use crate::format_flow::{TRANSLATING, message_arguments};
use c_sema::SemanticModel;
use c_sema::symbols::Symbols;
use c_sema::types::{FunctionType, Type};
use c_spec::{Clause, Entry, Fact, Specifications, State, Value};
use c_syntax::ast::{Ast, Expr, Item, Stmt, Storage};
use c_syntax::{Annotation, tokenize};
use cfa::{IntTy, MachineModel, Source, plain_name};
use rustc_hash::FxHashSet;

use crate::aliases::target_of;
use crate::conditions::Uses;
use crate::declared::{self, STRUCTURES, integer_name};
use crate::format::literal_format;
use crate::locale::changes_locale;
use crate::obstacks::{OBSTACK_OBJECT, OBSTACK_RELEASE, Obstacks};
use crate::translations::TRANSLATE;
use crate::{environment, getopt, heap, math, names, scanf, signals, sscanf, streams, threads};
use c_syntax::{Usage, usages};

/// The name of the generated source file that holds the C models of library functions.
pub(crate) const FILE: &str = "<library>";

/// The prefix of a model that other models need although the program defines its name.
const HIDDEN: &str = "__hidden_";

/// The prefix of the helpers in `models/extents.c`.
pub(crate) const EXTENT: &str = "__extent_";

static ZLIB: &str = include_str!("models/zlib.c");

static TEXTS: [&str; 28] = [
    include_str!("models/builtins.c"),
    include_str!("models/complex.c"),
    include_str!("models/ctype.c"),
    include_str!("models/descriptors.c"),
    include_str!("models/environment.c"),
    include_str!("models/errno.c"),
    include_str!("models/error.c"),
    include_str!("models/extents.c"),
    include_str!("models/fenv.c"),
    include_str!("models/getopt.c"),
    include_str!("models/inet.c"),
    include_str!("models/libintl.c"),
    include_str!("models/math.c"),
    include_str!("models/numbers.c"),
    include_str!("models/pgmspace.c"),
    include_str!("models/signal.c"),
    include_str!("models/socket.c"),
    include_str!("models/stdio.c"),
    include_str!("models/stdlib.c"),
    include_str!("models/storage.c"),
    include_str!("models/streams.c"),
    include_str!("models/string.c"),
    include_str!("models/strings.c"),
    include_str!("models/time.c"),
    include_str!("models/unistd.c"),
    include_str!("models/wchar.c"),
    include_str!("models/wctype.c"),
    ZLIB,
];

/// The files whose models hold only for glibc on Linux.
static GLIBC_TEXTS: [&str; 11] = [
    include_str!("models/buffers.c"),
    include_str!("models/calendar.c"),
    include_str!("models/devices.c"),
    include_str!("models/directories.c"),
    include_str!("models/glob.c"),
    include_str!("models/locks.c"),
    include_str!("models/mappings.c"),
    include_str!("models/netdb.c"),
    include_str!("models/obstack.c"),
    include_str!("models/processes.c"),
    include_str!("models/users.c"),
];

/// Whether one of the [`GLIBC_TEXTS`] defines the function `name`.
pub(crate) fn is_model_for_glibc(name: &str) -> bool {
    static NAMES: LazyLock<FxHashSet<&str>> = LazyLock::new(|| {
        GLIBC_TEXTS.iter().flat_map(|text| text.split("\n\n")).filter_map(defined_name).collect()
    });
    NAMES.contains(name)
}

/// The files of the models that compute on their arguments, except for those that use streams.
static COMPUTATIONS: [&str; 8] = [
    include_str!("models/builtins.c"),
    include_str!("models/ctype.c"),
    include_str!("models/getopt.c"),
    include_str!("models/math.c"),
    include_str!("models/numbers.c"),
    include_str!("models/string.c"),
    include_str!("models/strings.c"),
    include_str!("models/wchar.c"),
];

/// Whether a model accesses the memory of its arguments as the function does, so that the checks of
/// its entry would only repeat that.
pub(crate) fn computes_on_arguments(name: &str) -> bool {
    static NAMES: LazyLock<FxHashSet<&str>> = LazyLock::new(|| {
        let chunks = COMPUTATIONS.iter().flat_map(|text| text.split("\n\n"));
        chunks.filter_map(defined_name).filter(|name| !names::uses_streams(name)).collect()
    });
    NAMES.contains(name)
}

/// For each library function, the helper models that must be linked with it because lowering
/// generates calls to them.
const NEEDS: &[(&str, &[&str])] = &[
    ("printf", &PRINTING),
    ("printf", &["__output"]),
    ("fprintf", &PRINTING),
    ("fprintf", &["__output"]),
    ("dprintf", &PRINTING),
    ("dprintf", &["__output"]),
    ("ftell", &["fseek", "rewind"]),
    ("at_quick_exit", &["__run_quick_exit_handlers"]),
    ("scanf", &["__scan_word", "__scan_text"]),
    ("fscanf", &["__scan_word", "__scan_text"]),
    ("sprintf", &PRINTING),
    ("snprintf", &PRINTING),
    ("vsprintf", &PRINTING),
    ("vsnprintf", &PRINTING),
    ("swprintf", &WIDE_PRINTING),
    ("__errno_location", &["__errno_any", "__errno_set"]),
    ("pthread_key_create", &[names::RUN_KEY_DESTRUCTORS]),
    ("tss_create", &[names::RUN_KEY_DESTRUCTORS]),
    ("fesetenv", &["fesetround"]),
    ("fesetmode", &["fesetround"]),
    ("feupdateenv", &["fesetround"]),
    ("__builtin_ia32_ldmxcsr", &["fesetround"]),
    ("putenv", &[names::READ_ENVIRONMENT]),
    ("flockfile", &[names::WAIT_FOR_STREAM]),
    ("ftrylockfile", &[names::WAIT_FOR_STREAM]),
    ("atexit", &["__run_exit_handlers"]),
    ("on_exit", &["__run_exit_handlers"]),
    ("signal", &[names::DELIVER_SIGNAL, names::HANDLE_ABORT]),
    ("sigaction", &[names::DELIVER_SIGNAL, names::HANDLE_ABORT]),
    ("qsort", &["__qsort_1", "__qsort_2", "__qsort_4", "__qsort_8"]),
    ("__ctype_b_loc", &["__ctype_b_of"]),
    ("__ctype_tolower_loc", &["__ctype_tolower_of"]),
    ("__ctype_toupper_loc", &["__ctype_toupper_of"]),
];

/// The helpers that implement `printf` conversions.
const PRINTING: [&str; 11] = [
    "__print_binary_char",
    "__print_character_char",
    "__print_characters_char",
    "__print_blanks_char",
    "__print_text_char",
    "__print_any_char",
    "__print_end_char",
    "__print_decimal_4_char",
    "__print_decimal_8_char",
    "__print_hexadecimal_4_char",
    "__print_hexadecimal_8_char",
];

/// The helpers that implement `swprintf` conversions.
const WIDE_PRINTING: [&str; 12] = [
    "__print_binary_wchar_t",
    "__print_byte_wchar_t",
    "__print_character_wchar_t",
    "__print_blanks_wchar_t",
    "__print_text_wchar_t",
    "__print_any_wchar_t",
    "__print_end_wchar_t",
    "__print_decimal_4_wchar_t",
    "__print_decimal_8_wchar_t",
    "__print_hexadecimal_4_wchar_t",
    "__print_hexadecimal_8_wchar_t",
    "__print_wide_text_wchar_t",
];

/// glibc's `<ctype.h>` table accessors, each with the model that computes an entry.
pub(crate) fn tables() -> impl Iterator<Item = (&'static str, &'static str)> {
    NEEDS
        .iter()
        .copied()
        .filter(|(name, _)| name.starts_with("__ctype"))
        .map(|(name, needed)| (name, needed[0]))
}

/// The C text of the models, one definition per element, with generic definitions instantiated for
/// each integer size and character type.
static CHUNKS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let chunks =
        TEXTS.iter().chain(&GLIBC_TEXTS).flat_map(|text| text.split("\n\n")).map(str::trim);
    let of_size = |chunk: &str, bytes: u32| {
        chunk.replace("BYTES", &bytes.to_string()).replace("BITS", &(8 * bytes).to_string())
    };
    chunks
        .flat_map(|chunk| match chunk.contains("BYTES") {
            true => [1, 2, 4, 8].iter().map(|bytes| of_size(chunk, *bytes)).collect(),
            false => vec![chunk.to_owned()],
        })
        .flat_map(|chunk| match chunk.contains("CHAR") {
            true => ["char", "wchar_t"].iter().map(|name| chunk.replace("CHAR", name)).collect(),
            false => vec![chunk],
        })
        .collect()
});

/// The definitions by name. A system-dependent function has several; the first whose type matches
/// the declaration is used.
pub(crate) fn definitions() -> BTreeMap<&'static str, Vec<&'static str>> {
    let mut found: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for chunk in CHUNKS.iter() {
        if let Some(name) = defined_name(chunk) {
            found.entry(name).or_default().push(chunk);
        }
    }
    found
}

/// The name of the function that `chunk` defines.
pub(crate) fn defined_name(chunk: &str) -> Option<&str> {
    let head = chunk.lines().find(|line| !line.starts_with("//"))?.split_once('(')?.0;
    head.rsplit(is_separator).next().filter(|name| !name.is_empty())
}

/// The names that a definition calls or defines.
pub(crate) fn callees(text: &str) -> impl Iterator<Item = &str> {
    let code = text.lines().filter_map(|line| line.split("//").next());
    code.flat_map(|line| {
        line.match_indices('(').filter_map(|(at, _)| line[..at].rsplit(is_separator).next())
    })
}

/// The symbols that models use and that a program may define, such as `malloc`.
pub fn imports() -> impl Iterator<Item = &'static str> {
    static IMPORTS: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
        let known = definitions();
        let called = CHUNKS.iter().flat_map(|text| callees(text));
        called
            .filter(move |name| !known.contains_key(name))
            .chain(names::GLOBALS.map(|(name, _)| name))
            .chain(Fact::NewlibSystemCall.functions().iter().copied())
            .collect()
    });
    IMPORTS.iter().copied()
}

/// The functions, objects and types whose declarations the models need, even if a unit never names them.
pub fn needed_declarations<'a>() -> Vec<&'a str> {
    imports()
        .chain(crate::declared::imported_types())
        .chain(["size_t"])
        .collect::<Vec<&'static str>>()
}

fn is_separator(c: char) -> bool {
    !c.is_ascii_alphanumeric() && c != '_'
}

/// The names of the functions that are modelled in C or expanded in place. Helpers are left out.
pub fn modelled_functions() -> BTreeSet<String> {
    let in_c = definitions().into_keys().filter(|name| !plain_name(name).starts_with("__"));
    let functions = |fact: Fact| fact.functions().iter().copied();
    let formatted =
        functions(Fact::ModelInterpretsFormat).chain(scanf::SCANNING.map(|(name, _)| name));
    let others = formatted.chain(tables().map(|(table, _)| table));
    let ending = functions(Fact::NeverReturns)
        .filter(|name| !name.starts_with("__") && names::is_function(name));
    let in_place = functions(Fact::Divides).chain(heap::FUNCTIONS.map(|(name, _)| name));
    let in_place = in_place.chain(ending).chain(["sscanf", names::ERRNO_LOCATION]);
    let in_place = in_place.chain(TRANSLATING.map(|(name, _)| name));
    in_c.chain(others).chain(in_place).map(str::to_owned).chain(math::functions()).collect()
}

/// Whether the model of a function reads an input, directly or not.
pub fn reads_inputs(function: &str) -> bool {
    static KNOWN: LazyLock<BTreeMap<&str, Vec<&str>>> = LazyLock::new(definitions);
    let chosen = closure(&KNOWN, vec![function]);
    chosen.values().copied().flatten().any(|text| text.contains("__VERIFIER_nondet"))
}

/// The definitions of some names, and of all that they call.
pub(crate) fn closure<'k>(
    known: &'k BTreeMap<&'k str, Vec<&'k str>>,
    mut todo: Vec<&'k str>,
) -> BTreeMap<&'k str, &'k [&'k str]> {
    let mut chosen: BTreeMap<&str, &[&str]> = BTreeMap::new();
    while let Some(name) = todo.pop() {
        if let Some((name, texts)) = known.get_key_value(name)
            && chosen.insert(name, texts).is_none()
        {
            todo.extend(texts.iter().flat_map(|text| callees(text)));
            todo.extend(known.get_key_value(&*any_order_variant(name)).map(|(name, _)| *name));
            // The open descriptors must follow each `close`, even one whose result is discarded. In a
            // test harness, the system's would hit a descriptor of the same number.
            if *name == "__open_descriptors" {
                todo.extend(["close", "__descriptors_any"]);
            }
        }
    }
    chosen
}

/// The external functions whose models a file may need: those that it calls or takes the address
/// of, except where a call has no effect and its result is discarded.
fn referenced<'a>(ast: &Ast<'a>) -> Vec<&'a str> {
    let global = ast
        .items
        .iter()
        .filter_map(|item| if let Item::Decl(decl) = item { Some(decl) } else { None });
    let local = ast
        .stmts
        .iter()
        .filter_map(|(stmt, _)| if let Stmt::Decl(decl) = stmt { Some(&**decl) } else { None });
    let declarators =
        global.chain(local).flat_map(|decl| &decl.items).map(|(declarator, ..)| declarator);
    let declared = declarators
        .filter(|declarator| declarator.is_function())
        .filter_map(|function| function.name());
    let functions: FxHashSet<&str> =
        declared.map(|(name, _)| name).chain(ast.calls_by_name().map(|(name, _)| name)).collect();
    let needed = ast.exprs.iter().zip(usages(ast)).filter_map(|((expr, _), usage)| match *expr {
        Expr::Ident(name)
            if usage == Usage::Discarded && names::is_side_effect_free(target_of(name)) =>
        {
            None
        }
        Expr::Ident(name) if functions.contains(name) => Some(name),
        // It is a variable in avr-libc and picolibc.
        Expr::Ident("errno") => Some(names::ERRNO_LOCATION),
        _ => None,
    });
    needed.collect()
}

/// Reduces the inline-only header definitions of modelled functions to declarations.
pub fn forget_inline_copies(ast: &mut Ast<'_>, source: &str) {
    if !source.contains("gnu_inline") {
        return;
    }
    let known = definitions();
    for item in &mut ast.items {
        let Item::Function { storage, declarator, body, .. } = item else { continue };
        let Some((name, name_range)) = declarator.name() else { continue };
        let body = ast.stmts[body.0 as usize].1;
        let annotations = ast.annotations.get(&name_range.0);
        let copy = *storage == Storage::Extern
            && annotations.is_some_and(|all| all.contains(&Annotation::GnuInline));
        let forwards = tokenize(&source[body.0 as usize..body.1 as usize]).iter().any(|token| {
            matches!(token.text, "__builtin_va_arg_pack" | "__builtin_va_arg_pack_len")
        });
        if copy
            && (forwards && names::is_function(name)
                || known.contains_key(name)
                || c_spec::library::contains(name))
        {
            item.remove_body();
        }
    }
}

/// Whether an assembler label, as in `int f(void) __asm__("g")`, renames `name` from or to a
/// library function. Redirections that involve reserved names or large-file variants do not count.
pub(crate) fn is_redirected(symbols: &Symbols<'_>, file: usize, name: &str) -> bool {
    symbols.label(file, name).is_some_and(|label| {
        // System headers redirect to reserved names and to large-file variants.
        let is_variant = [name, label].iter().any(|name| name.starts_with("__"))
            || label.replace("64", "") == name.replace("64", "");
        !is_variant && [name, label].into_iter().any(names::is_function)
    })
}

/// Whether the type of a model is compatible with the program's declaration.
pub fn fits_declaration(model: &FunctionType, declared: &FunctionType) -> bool {
    let alike = |(a, b): (&Type, &Type)| match (a.decayed(), b.decayed()) {
        // The models are for glibc's `wchar_t`; that of Windows has 16 bits.
        (Type::Pointer(declared), Type::Pointer(model)) => !matches!(
            (&*declared, &*model),
            (Type::Int(IntTy { bits: 16, .. }), Type::Int(IntTy { bits: 32, .. }))
        ),
        // glibc declares the addresses of sockets as transparent unions.
        (Type::Record(_), Type::Pointer(model)) => *model == Type::Void,
        (Type::Record(_), Type::Record(_))
        | (Type::Int(_) | Type::Bool, Type::Int(_) | Type::Bool) => true,
        (a, b) => a == b,
    };
    let params = declared.unspecified
        || (declared.params.len() == model.params.len()
            && declared.params.iter().zip(&model.params).all(alike));
    params && (declared.ret == Type::Void || alike((&declared.ret, &model.ret)))
}

/// The name of the variant of `model` that is used if its comparator has side effects.
pub fn any_order_variant(model: &str) -> String {
    format!("__any_order_{}", model.trim_start_matches('_'))
}

/// The library function to which a model or helper is attributed, such as `strtod` for
/// `__parse_real`.
pub fn called_name(name: &str) -> &str {
    match name {
        "__print_any_char" => "sprintf",
        "__print_any_wchar_t" | "__print_byte_wchar_t" | "__print_end_wchar_t" => "swprintf",
        "__parse_real" | "__any_real" | "__decimal" => "strtod",
        "__decode_any" => "mbstowcs",
        "__encode_any" => "wcstombs",
        "__number_char" => "strtol",
        "__number_wchar_t" => "wcstol",
        "__next_character" => "getchar",
        "__scan_text" | "__scan_word" => "scanf",
        "__translate" => "gettext",
        "__any_order_bsearch" => "bsearch",
        _ if name.starts_with(environment::PREFIX) => "getenv",
        _ if name.starts_with("__match_integer_") => "sscanf",
        _ if name.starts_with("__qsort_") || name.starts_with("__any_order_qsort") => "qsort",
        _ => name.strip_prefix(HIDDEN).or(name.strip_prefix(EXTENT)).unwrap_or(name),
    }
}

/// Whether a function of the models is a helper, which the real library does not have.
fn is_helper(name: &str) -> bool {
    name.starts_with("__") && !name.starts_with("__builtin_") && !names::is_function(name)
}

/// The name that a `helper` has in the models' text if the program defines a namesake.
pub fn hidden_helper(helper: &str) -> Option<String> {
    is_helper(helper).then(|| format!("{HIDDEN}{helper}"))
}

/// Undoes [`hidden_helper`]. In a module, a helper always has the name by which analyses know it.
pub fn unhidden(name: &str) -> &str {
    name.strip_prefix(HIDDEN).filter(|helper| is_helper(helper)).unwrap_or(name)
}

/// Whether some call may be given a member array, directly or through a variable.
fn passes_member(ast: &Ast<'_>) -> bool {
    ast.exprs.iter().any(|(expr, _)| matches!(expr, Expr::Member { .. }))
}

/// Whether a program names one of some functions or variables, even in a call whose result is
/// discarded.
pub(crate) fn mentions(asts: &[Ast<'_>], names: &[&str]) -> bool {
    let mut exprs = asts.iter().flat_map(|ast| &ast.exprs);
    exprs.any(|(expr, _)| matches!(expr, Expr::Ident(name) if names.contains(&target_of(name))))
}

/// The helpers for the formats of the calls of `sscanf`.
fn parsing_helpers(asts: &[Ast<'_>], machine: MachineModel) -> Vec<String> {
    let is_sscanf = |name: &str| plain_name(name) == "sscanf";
    let mut formats = Vec::new();
    for ast in asts {
        let mentions = ast
            .exprs
            .iter()
            .filter(|(expr, _)| matches!(expr, Expr::Ident(name) if is_sscanf(name)));
        let direct = ast.calls_by_name().filter(|(name, _)| is_sscanf(name));
        let mut calls = Vec::from_iter(direct.map(|(_, args)| args));
        // If its address is taken, any call may be one.
        if mentions.count() > calls.len() {
            calls.extend(ast.exprs.iter().filter_map(|(expr, _)| match expr {
                Expr::Call(_, args) => Some(&args[..]),
                _ => None,
            }));
        }
        formats.extend(calls.into_iter().filter_map(|args| literal_format(ast, *args.get(1)?)));
    }
    formats.iter().flat_map(|format| sscanf::helpers(format, machine)).collect()
}

/// The helpers that the expansion of the entry of a function calls.
fn helpers_of_entry(name: &str, specifications: &Specifications) -> Vec<&'static str> {
    let name = specifications.alias(name).map_or(name, |alias| &alias.target);
    let clauses = specifications.entry(name).into_iter().flat_map(Entry::all_clauses);
    let helpers = clauses.filter_map(|clause| match clause {
        Clause::Returns(values) | Clause::Stores { values, .. } => {
            values.contains(&Value::NewStream).then_some(names::NEW_STREAM)
        }
        Clause::Changes(State::Process) => Some(names::MAY_BECOME_CHILD),
        _ => None,
    });
    helpers.collect()
}

/// A translation unit with the models that the program needs, if any. `has_threads` is the result of
/// [`starts_threads`](crate::starts_threads).
pub fn source(
    asts: &[Ast<'_>],
    symbols: &Symbols<'_>,
    model: &SemanticModel<'_>,
    specifications: &Specifications,
    has_threads: bool,
) -> Option<Source> {
    let (mut called, mut needed_helpers) = (BTreeSet::<&str>::new(), BTreeSet::<&str>::new());
    for (file, ast) in asts.iter().enumerate() {
        for name in referenced(ast).into_iter().filter(|name| {
            symbols.definition(file, name).is_none() && !is_redirected(symbols, file, name)
        }) {
            called.insert(name);
            called.extend([plain_name(name), target_of(name)]);
            let helpers = helpers_of_entry(name, specifications);
            called.extend(&helpers);
            needed_helpers.extend(helpers);
        }
    }
    for &(name, needed) in NEEDS {
        if called.contains(name) && !symbols.defines(name) {
            called.extend(needed);
            needed_helpers.extend(needed);
        }
    }
    // Even if their results are discarded, these tell by `errno` why they have failed.
    if called.contains(names::ERRNO_LOCATION) {
        called.extend(["write", "close"].into_iter().filter(|name| mentions(asts, &[name])));
    }
    // The program's function replaces one of the library, but no helper of the models.
    let is_wanted =
        |name: &&str| !symbols.defines(name) || needed_helpers.contains(name) && is_helper(name);
    let mut todo: Vec<&str> = called.into_iter().filter(is_wanted).collect();
    let uses = Uses::new(asts, symbols, &todo);
    let helpers =
        if todo.contains(&"sscanf") { parsing_helpers(asts, model.machine()) } else { Vec::new() };
    todo.extend(helpers.iter().map(String::as_str));
    if todo.iter().any(|name| message_arguments(name).is_some()) && asts.iter().any(changes_locale)
    {
        todo.push(TRANSLATE);
    }
    if !Obstacks::new(asts, model).allocations.is_empty() {
        todo.extend([OBSTACK_OBJECT, OBSTACK_RELEASE]);
    }
    let mut generated =
        if todo.contains(&"getenv") { environment::readers(asts) } else { Vec::new() };
    if todo.contains(&"getopt") {
        generated.extend(getopt::invariant(asts));
    }
    let specialised = Vec::from_iter(CHUNKS.iter().filter_map(|text| uses.specialise(text)));
    let mut concurrent: Vec<String> = Vec::new();
    let mut known: BTreeMap<&str, Vec<&str>> = definitions();
    if Fact::CalledInZlib.functions().iter().any(|name| symbols.defines(name)) {
        ZLIB.split("\n\n").filter_map(defined_name).for_each(|name| _ = known.remove(name));
    }
    known.extend(specialised.iter().filter_map(|text| Some((defined_name(text)?, vec![&**text]))));
    if has_threads {
        let specialised = |text| uses.specialise(text).unwrap_or_else(|| text.to_owned());
        concurrent.extend(threads::models().map(specialised));
        known.extend(concurrent.iter().filter_map(|it| Some((defined_name(it)?, vec![&**it]))));
        todo.extend(threads::primitives().map(|name| -> &str { name }));
    }
    for (name, text) in generated.iter().filter_map(|text| Some((defined_name(text)?, text))) {
        known.insert(name, vec![text]);
        todo.push(name);
    }
    if asts.iter().any(passes_member) {
        let extents = known.keys().filter(|helper| {
            helper.strip_prefix(EXTENT).is_some_and(|function| todo.contains(&function))
        });
        todo.extend(Vec::from_iter(extents));
    }
    signals::adapt(asts, model.machine(), &mut known, &mut todo);
    let mut chosen = closure(&known, todo.clone());
    // A discarded `close` needs no model of its own, but may take the descriptor of a stream.
    let has_descriptors = chosen.contains_key("__open_descriptors")
        || (mentions(asts, &["close"]) && !symbols.defines("close"));
    chosen.extend(closure(&known, streams::helpers(asts, &todo, has_descriptors)));
    if chosen.contains_key(streams::RETURN_BUFFER) {
        chosen.extend(closure(&known, vec![streams::USE_BUFFERS]));
    }
    if chosen.contains_key("__changing_mappings") {
        chosen.extend(closure(&known, vec![streams::CHANGE_MAPPINGS]));
    }
    if chosen.contains_key("__earliest_time") {
        chosen.extend(closure(&known, vec![names::NOTE_SLEEP]));
    }
    if chosen.is_empty() {
        return None;
    }
    if chosen.contains_key("__open_descriptors") && mentions(asts, &["fclose"]) {
        chosen.extend(closure(&known, vec![names::CLOSE_DESCRIPTOR]));
    }
    let texts = chosen.values().copied().flatten().map(|text| (*text).to_owned());
    let text = with_types(texts.collect(), model);
    // Calls within glibc are bound to its own functions; only the allocator can be interposed.
    let is_hidden = |name: &str| {
        (chosen.contains_key(name) || ["exit", "abort"].contains(&name)) && symbols.defines(name)
    };
    let renamed = text.split_inclusive(is_separator).flat_map(|token| {
        [if token.strip_suffix('(').is_some_and(is_hidden) { HIDDEN } else { "" }, token]
    });
    Some(Source { name: FILE.to_owned(), text: renamed.collect() })
}

/// Whether a text contains some words, not as a part of a longer identifier.
fn has_words(text: &str, words: &str) -> bool {
    text.match_indices(words).any(|(at, _)| {
        !text[..at].ends_with(|c| !is_separator(c))
            && text[at + words.len()..].starts_with(is_separator)
    })
}

/// Assembles the C text of the models `texts` with their prototypes, and with the structures and
/// integer types that are taken from the program. A model that needs a type which the program lacks
/// is left out.
fn with_types(mut texts: Vec<String>, model: &SemanticModel<'_>) -> String {
    let mut structures = String::new();
    for imported in &STRUCTURES {
        let tag = imported.tag;
        let name = format!("struct {tag}");
        if !texts.iter().any(|text| has_words(text, &name)) {
            continue;
        }
        let Some(structure) = declared::structure(model, imported) else {
            texts.retain(|text| !has_words(text, &name));
            continue;
        };
        structures += &structure.definition;
        if texts.iter().any(|text| has_words(text, &format!("__fill_{tag}"))) {
            texts.push(structure.filler);
        }
    }
    let mut integers = vec![("wchar_t", IntTy { bits: 32, ..model.machine().wchar })];
    for typedef in declared::TYPEDEFS {
        if !texts.iter().any(|text| has_words(text, typedef)) {
            continue;
        }
        match declared::integer(model, typedef) {
            Some(ty) => integers.push((typedef, ty)),
            None => texts.retain(|text| !has_words(text, typedef)),
        }
    }
    let spell = |token: &str| {
        let word = token.trim_end_matches(is_separator);
        match integers.iter().find(|(name, _)| *name == word) {
            Some(&(_, ty)) => integer_name(ty) + &token[word.len()..],
            None => token.to_owned(),
        }
    };
    structures + &String::from_iter(declared_first(&texts).split_inclusive(is_separator).map(spell))
}

/// The prototype of a definition.
pub(crate) fn declaration(text: &str) -> String {
    let text = &text
        [text.lines().take_while(|line| line.starts_with("//")).map(|line| line.len() + 1).sum()..];
    format!("{};\n", text.split_once('{').map_or(text, |(head, _)| head).trim_end())
}

/// Prepends prototypes to the definitions, so that their order does not matter.
pub(crate) fn declared_first(texts: &[String]) -> String {
    texts
        .iter()
        .map(|text| declaration(text))
        .chain(texts.iter().map(|text| format!("\n{text}\n")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_definition_is_found_by_its_name() {
        let known = definitions();
        let heads = CHUNKS.iter().flat_map(|text| text.lines());
        let count = heads
            .filter(|line| !line.starts_with(' ') && (line.ends_with('{') || line.ends_with("; }")))
            .count();
        assert_eq!(known.values().map(Vec::len).sum::<usize>(), count);
        assert!(known.contains_key("__qsort_1") && known.contains_key("__qsort_8"));
        assert!(
            known.contains_key("memcpy")
                && known.contains_key("__number_char")
                && known.contains_key("fmod")
        );
    }
}
