// SPDX-License-Identifier: Apache-2.0
//! The models for a program that starts threads, which are in `models/threads.c`, and the calls that start
//! one. See [`cfa::threads`] for what they are made of.

use c_expand::{Assumption, Val};
use c_sema::symbols::Symbols;
use c_sema::types::Type;
use c_spec::{Fact, Implicit};
use c_syntax::ast::Ast;
use cfa::threads::Primitive;
use cfa::{Allocation, Choice, Construct, FuncId, Options};

use crate::intrinsics::choose;
use crate::selection::{defined_name, mentions};
use crate::{Call, Caller, Usage, names};

/// The functions that start a thread, each with its result if that fails: `EAGAIN` and `thrd_error`.
const CREATING: [(&str, i128); 2] = [("pthread_create", 11), ("thrd_create", 2)];
/// The function by which the model of a kernel starts a task.
const START_TASK: &str = "__thread_start";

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
