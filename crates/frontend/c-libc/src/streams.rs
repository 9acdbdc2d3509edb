// SPDX-License-Identifier: Apache-2.0
//! The calls of the helpers in `models/streams.c`, which reject counterexamples that use a stream
//! against its mode or its descriptor, and of those in `models/buffers.c` for the program's own buffers.
//!
//! The lowering calls them beside the models, so that a program gets only those that it needs.

use c_expand::Val;
use c_sema::layout::Record;
use c_sema::types::{Type, int};
use c_spec::{Clause, Entry, Fact, Resource};
use c_syntax::ast::Ast;
use cfa::{Fault, ObjectOp};

use crate::aliases::target_of;
use crate::selection::{computes_on_arguments, mentions};
use crate::{Call, Caller, Usage, heap, names};

const NOTE_STREAM: &str = "__note_stream";
const HOLD_DESCRIPTOR: &str = "__hold_descriptor";
pub(crate) const EXPECT_MODE: &str = "__expect_mode";
pub(crate) const EXPECT_ACCESS: &str = "__expect_access";
pub(crate) const EXPECT_ACCESS_THROUGH: &str = "__expect_access_through";
pub(crate) const RETURN_BUFFER: &str = "__return_buffer";
/// The model that overwrites the buffers which the program has given to streams.
pub const USE_BUFFERS: &str = "__use_buffers";
/// The model that overwrites the mappings whose files the program may write to.
pub const CHANGE_MAPPINGS: &str = "__change_mappings";

/// Whether a function reads or writes a stream. The discriminants match the numbers that the C
/// models use.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read = 1,
    Write = 2,
}

/// The stream that a function uses.
#[derive(Clone, Copy)]
enum Stream {
    /// The standard input or the standard output.
    Standard,
    /// The argument at this position.
    Argument(usize),
}

/// How a modelled function reads or writes a stream, if it does.
fn transfer(function: &str) -> Option<(Access, Stream)> {
    let name = cfa::plain_name(function).trim_end_matches("_unlocked");
    let access = if Fact::ModelReadsStream.holds_for(name) {
        Access::Read
    } else if Fact::ModelWritesStream.holds_for(name) {
        Access::Write
    } else {
        return None;
    };
    let position = c_spec::library::entry(name)?.clauses.iter().find_map(|clause| match clause {
        Clause::Uses(Resource::Stream, stream) => Some(stream.operand.parameter().0),
        _ => None,
    });
    Some((access, position.map_or(Stream::Standard, Stream::Argument)))
}

/// Whether a program may have a stream whose mode denies an access.
fn may_be_denied(asts: &[Ast<'_>], access: Access) -> bool {
    let sources: &[&str] = match access {
        Access::Read => &["fopen", "fdopen", "stdout", "stderr"],
        Access::Write => &["fopen", "fdopen", "stdin"],
    };
    mentions(asts, sources)
}

/// The helper models that track the modes and descriptors of streams, as far as the `called`
/// functions need them.
pub(crate) fn helpers(
    asts: &[Ast<'_>],
    called: &[&str],
    has_descriptors: bool,
) -> Vec<&'static str> {
    let mut helpers = Vec::new();
    for (access, stream) in called.iter().filter_map(|function| transfer(function)) {
        if matches!(stream, Stream::Argument(_)) && may_be_denied(asts, access) {
            helpers.extend([NOTE_STREAM, EXPECT_MODE]);
        }
        if has_descriptors {
            helpers.push(EXPECT_ACCESS_THROUGH);
        }
    }
    if has_descriptors && called.contains(&"fopen") {
        helpers.extend([NOTE_STREAM, HOLD_DESCRIPTOR]);
    }
    helpers
}

/// Rejects a counterexample unless the stream of a call is open for what the call does with it.
pub(crate) fn expect_open_stream(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    let Some((access, stream)) = transfer(call.name) else { return };
    if access == Access::Write && call.usage == Usage::Discarded {
        return;
    }
    let machine = out.machine();
    let number = out.constant(access as i128, int(machine.int_bits, false));
    match stream {
        Stream::Standard => {
            let descriptor = match access {
                Access::Read => 0,
                Access::Write => 1,
            };
            let descriptor = out.constant(descriptor, Type::int(machine));
            out.call_model(EXPECT_ACCESS, vec![descriptor, number]);
        }
        Stream::Argument(at) => {
            let Some(stream @ Val::Int(_, Type::Pointer(_))) = values.get(at) else { return };
            for helper in [EXPECT_MODE, EXPECT_ACCESS_THROUGH] {
                out.call_model(helper, vec![stream.clone(), number.clone()]);
            }
        }
    }
}

/// Overwrites the buffers that the program has given to streams, unless the function cannot use a stream.
/// That is needed both before a call, whose arguments may point into a buffer, and after it.
pub fn use_buffers(out: &mut impl Caller, call: &Call<'_>) {
    if out.is_linked(USE_BUFFERS) && may_use_files(call) {
        let is_closing = out.constant(0, Type::Bool);
        out.call_model(USE_BUFFERS, vec![is_closing]);
    }
}

/// After a call that may write to a file, overwrites the mappings that may show that file.
pub fn change_mappings(out: &mut impl Caller, call: &Call<'_>) {
    if may_use_files(call) {
        out.call_model(CHANGE_MAPPINGS, Vec::new());
    }
}

/// Whether a call is in the user's code, and may use a stream or a descriptor.
fn may_use_files(call: &Call<'_>) -> bool {
    let name = target_of(call.name);
    let is_harmless = computes_on_arguments(name) && !name.starts_with("getopt")
        || heap::FUNCTIONS.iter().any(|function| function.0 == name)
        || name.starts_with("__VERIFIER_")
        || call.name.starts_with("__builtin_") && !names::is_function(name);
    call.model.is_none() && (!is_harmless || call.specifications.describes(call.name))
}

/// Emits the stream bookkeeping before a library call. If the call closes a stream, which must
/// still be alive here, the stream's descriptor is closed and its buffer returns to the program.
/// Then calls [`use_buffers`].
pub(crate) fn prepare_streams(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    let name = target_of(call.name);
    if let Some(stream @ Val::Int(..)) = closed_stream(name).and_then(|at| values.get(at)) {
        if name == "fclose" {
            out.call_model(names::CLOSE_DESCRIPTOR, vec![stream.clone()]);
        }
        out.call_model(RETURN_BUFFER, vec![stream.clone()]);
    }
    use_buffers(out, call);
}

/// Ends the lifetime of the stream that `entry` frees, if a check can tell. The model of `fclose`
/// leaves that to its caller.
pub(crate) fn end_closed_stream(out: &mut impl Caller, entry: &Entry, values: &[Val]) {
    for clause in &entry.clauses {
        if let Clause::Frees(Resource::Stream, stream, _) = clause
            && let Some(&Val::Int(stream, Type::Pointer(_))) =
                values.get(stream.operand.parameter().0)
        {
            // On a small system, a stream may be an object of the program.
            let is_librarys =
                out.machine().has_glibc() || crate::hooks::stream_functions(out).is_empty();
            let checks_leaks = out.options().faults.iter().copied().any(Fault::is_leak);
            if is_librarys && out.checks_reads() || checks_leaks {
                out.emit(ObjectOp::Close(stream).into());
            }
        }
    }
}

/// The position of the stream that a function closes.
fn closed_stream(name: &str) -> Option<usize> {
    let mut clauses = c_spec::library::entry(name)?.clauses.iter();
    clauses.find_map(|clause| match clause {
        Clause::Frees(Resource::Stream, stream, _) => Some(stream.operand.parameter().0),
        // It opens the same object again.
        Clause::Uses(_, stream) if name == "freopen" => Some(stream.operand.parameter().0),
        _ => None,
    })
}

/// Records the stream that a call of `fopen` or `fdopen` has returned.
pub(crate) fn note_stream(out: &mut impl Caller, call: &Call<'_>, values: &[Val], stream: &Val) {
    if let ("fopen" | "fdopen", [_, mode], Val::Int(..)) = (call.name, values, stream) {
        out.call_model(NOTE_STREAM, vec![stream.clone(), mode.clone()]);
        if call.name == "fopen" {
            out.call_model(HOLD_DESCRIPTOR, vec![stream.clone()]);
        }
    }
}

/// Whether a function with these parameters may read or write the characters of a stream, as with
/// avr-libc's `FDEV_SETUP_STREAM`: the last one is a `FILE` that has a member for such a function.
pub(crate) fn may_serve_stream(params: &[Type], records: &[Record]) -> bool {
    if let Some(Type::Pointer(pointee)) = params.last()
        && let Type::Record(record) = **pointee
        && let Some(members) = &records[record].members
    {
        return members.iter().any(|member| member.name.as_deref() == Some("put"));
    }
    false
}
