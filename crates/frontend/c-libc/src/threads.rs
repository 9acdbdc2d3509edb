// SPDX-License-Identifier: Apache-2.0
//! The models for a program that starts threads, which are in `models/threads.c`, and the calls that start
//! one. See [`cfa::threads`] for what they are made of.

use std::collections::BTreeMap;

use c_expand::{Assumption, Val};
use c_sema::symbols::Symbols;
use c_sema::types::Type;
use c_spec::{Fact, Implicit};
use c_syntax::ast::Ast;
use cfa::threads::Primitive;
use cfa::{Allocation, Choice, Construct, FuncId, Options, Source};

use crate::conditions::Uses;
use crate::intrinsics::choose;
use crate::selection::{FILE, closure, declared_first, defined_name, definitions, mentions};
use crate::{Call, Caller, Usage, names};

/// The functions that start a thread, each with its result if that fails: `EAGAIN` and `thrd_error`.
const CREATING: [(&str, i128); 2] = [("pthread_create", 11), ("thrd_create", 2)];
/// The function by which the model of a kernel starts a task.
const START_TASK: &str = "__thread_start";
/// The model that says where a thread has its number.
const THREAD_NUMBER: &str = "__thread_number";
/// The function that each test suite in the framework Check calls.
const ADD_TEST: &str = "_tcase_add_test";

/// Whether threads may synchronise through the library `function`, such as `pipe`, although no
/// thread or lock model represents that synchronisation.
pub(crate) fn hides_synchronisation(function: &str) -> bool {
    let Some(entry) = c_spec::library::entry(function) else { return false };
    let mut exact = models().chain(include_str!("models/locks.c").split("\n\n"));
    (entry.has_effect(Implicit::Synchronises) || entry.has_effect(Implicit::OpensChannel))
        && !exact.any(|model| defined_name(model) == Some(function))
}

/// Whether a program names a function of glibc that starts a thread, or has tasks.
pub fn starts_threads(asts: &[Ast<'_>], symbols: &Symbols<'_>, options: &Options) -> bool {
    let is_used = |name: &str| !symbols.defines(name) && mentions(asts, &[name]);
    options.firmware.kernel.is_some()
        || options.machine.has_glibc() && CREATING.iter().any(|(name, _)| is_used(name))
}

/// Whether modelling `function` would hide data races. That holds for stream functions that take no
/// lock, because the stream models are atomic, and for `gamma` and `lgamma`, because `signgam`
/// exists only if the program names it.
pub fn hides_races(function: &str) -> bool {
    function.trim_end_matches("_chk").ends_with("_unlocked")
        || Fact::ModelHidesRaces.holds_for(function)
}

/// The C definitions in `models/threads.c`, one per element.
pub(crate) fn models() -> impl Iterator<Item = &'static str> {
    include_str!("models/threads.c").split("\n\n").map(str::trim)
}

/// The names of the models that the lowering and the passes call.
pub(crate) fn primitives() -> impl Iterator<Item = &'static str> {
    Primitive::ALL
        .into_iter()
        .map(|(_, name)| name)
        .chain([names::SLEEP_FOREVER, names::INSPECT_LOCK])
}

/// A translation unit with the models of threads, locks, complex numbers and Check that a program needs in
/// the concrete world, if any. The functions that `is_provided` accepts need none.
pub fn concrete_source(
    asts: &[Ast<'_>],
    symbols: &Symbols<'_>,
    options: &Options,
    is_provided: fn(&str) -> bool,
) -> Option<Source> {
    if !options.machine.has_glibc() || options.firmware.kernel.is_some() {
        return None;
    }
    let uses = Uses::new(asts, symbols, &[]);
    let chunks = |file: &'static str| file.split("\n\n").map(str::trim);
    let uses_check = uses.contains(ADD_TEST) && !symbols.defines(ADD_TEST);
    // Of the definitions of one name, the last prevails.
    let texts = chunks(include_str!("models/locks.c"))
        .chain(definitions().remove(THREAD_NUMBER)?)
        .chain(chunks(include_str!("models/complex.c")))
        .chain(models())
        .chain(chunks(include_str!("models/concrete_threads.c")))
        .chain(chunks(include_str!("models/check.c")).filter(|_| uses_check));
    let texts = Vec::from_iter(texts.map(|text| uses.specialise(text).unwrap_or(text.into())));
    let mut known = BTreeMap::new();
    known.extend(texts.iter().filter_map(|text| Some((defined_name(text)?, vec![&**text]))));
    known.retain(|name, _| !is_provided(name));

    let mut called = Vec::from_iter(known.keys().copied().filter(|name| uses.contains(name)));
    if starts_threads(asts, symbols, options) {
        called.extend(Primitive::ALL.map(|(_, name)| name));
    }
    let chosen = closure(&known, called);
    // A call within glibc does not reach the program's function of the same name.
    if chosen.is_empty() || chosen.keys().any(|name| symbols.defines(name)) {
        return None;
    }
    let texts = Vec::from_iter(chosen.values().map(|texts| texts[0].to_owned()));
    Some(Source { name: FILE.into(), text: declared_first(&texts) })
}

/// Lowers a call of `pthread_create` or `thrd_create` to their model `func`; `None` for other
/// functions. Creation may fail if allocations may, unless the program discards the result. These
/// calls and the start of an RTOS task also get an unsupported `Spawn` edge.
pub(crate) fn create(
    out: &mut impl Caller,
    call: &Call<'_>,
    func: FuncId,
    values: &[Val],
) -> Option<Val> {
    if call.name == START_TASK {
        out.refuse(Construct::Spawn);
    }
    let &(_, error) = CREATING.iter().find(|(name, _)| *name == call.name)?;
    out.refuse(Construct::Spawn);
    if call.usage == Usage::Discarded || out.options().allocation != Allocation::MayFail {
        out.rely_on(Assumption::Library("a thread can be created"));
        return Some(out.call_function(func, values.to_vec()));
    }
    let fails = choose(out, Choice::ThreadFailure);
    let fails = out.condition(fails);
    let succeeds = out.exprs().not(fails);
    out.when(succeeds, |out| out.call_function(func, values.to_vec()));
    let int = out.machine().int();
    let [error, zero] = [error, 0].map(|result| out.exprs().constant(int, result));
    Some(Val::Int(out.exprs().ite(fails, error, zero), Type::Int(int)))
}
