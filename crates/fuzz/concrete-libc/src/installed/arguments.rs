// SPDX-License-Identifier: Apache-2.0
//! The values that cross over, in calls and callbacks (System V ABI for x86-64, 3.2.3 and 3.5.7).

use std::mem::discriminant;
use std::sync::Arc;

use cfa::{Construct, FuncId};
use cfa_passes::{Executable, InstalledSymbols, Passing, Prototype};
use cfa_vm::{Address, Kind};
use confined_libs::protocol::{Action, Frame, Shape, Target, Value};

use super::lists::{LIST_SIZE, NativeList};
use super::symbols::{hooked, may_run_installed};
use super::{NOT_BY_POINTER, trouble};
use crate::call::{Call, Outcome, unsupported};
use crate::library::{Definition, function, provides};

/// What runs for each call of an installed library, and of a pointer that may come from `dlsym`.
pub(crate) const CALL: Definition = function(InstalledSymbols::POINTER, call_installed);

const LONG_DOUBLE_SIZE: u64 = 16;
/// In the program's own lists, the greatest tag of a value that fits into a word.
const LAST_SCALAR_TAG: u64 = 4;

/// The shape of a value, and its size if the module passes its address.
fn shape_of(passing: &Passing) -> (Shape, Option<u64>) {
    match passing {
        Passing::Integer | Passing::List => (Shape::Integer, None),
        Passing::Real => (Shape::Real, None),
        Passing::LongDouble => (Shape::LongDouble, Some(LONG_DOUBLE_SIZE)),
        Passing::Record { size, are_real } => (Shape::Record(are_real.clone()), Some(*size)),
    }
}

fn call_installed(call: &mut Call<'_>) -> Outcome {
    let executable = Arc::clone(call.machine.code().executable());
    let installed = &executable.symbols.installed;
    let (&number, given) = call.arguments.split_last().expect("the call names its prototype");
    let Prototype { symbol, parameters, result } = &installed.prototypes[number as usize];
    let memory = &call.machine.memory;
    let is_stream =
        |&word: &u64| memory.extent(word).is_some_and(|(.., kind)| kind == Kind::STREAM);
    let is_opened = |word: &u64| is_stream(word) && !call.libc.streams.standard.contains(word);
    let pointer = given.last().copied().filter(|_| **symbol == *InstalledSymbols::POINTER);
    let looked_up = pointer.and_then(|it| call.libc.linker.symbol_at(it));
    if let Some(pointer) = pointer.filter(|&it| !memory.is_foreign(it)) {
        let (arguments, mut types) =
            (&given[..parameters.len()], parameters.iter().chain([result]));
        if let Some(function) = call.machine.function_at(pointer) {
            let is_same = |(own, given)| discriminant(own) == discriminant(given);
            let agrees = installed.callbacks.get(&function).is_some_and(|own| {
                own.len() == parameters.len() && own.iter().zip(parameters).all(is_same)
            });
            if agrees
                && matches!(result, Passing::Integer | Passing::Real)
                && !is_variadic(&executable, function, parameters.len())
            {
                return call.call_back(pointer, arguments);
            }
        } else if let Some(name) = looked_up.as_ref().filter(|it| provides(it))
            && types.all(|it| matches!(it, Passing::Integer))
        {
            return call.call_symbol(name, arguments);
        }
    }
    let (name, target) = match (installed.addresses.get(&**symbol), given.last()) {
        (Some(&Some(address)), _) => (&**symbol, Target::Address(address)),
        // Within glibc, no hook stands between a function and the members of a `FILE`.
        (Some(None), _) if given.iter().any(is_opened) && !symbol.ends_with("printf_chk") => {
            return trouble(symbol, "is run only on the standard streams");
        }
        (Some(None), _) => (&**symbol, Target::Linked(symbol.to_string())),
        (None, Some(&pointer)) if memory.is_foreign(pointer) => ("", Target::Address(pointer)),
        (None, _) if let Some(name) = &looked_up => {
            // Only a computation has the same effect on either side.
            if !may_run_installed(name) || hooked(name).is_some() || given.iter().any(is_opened) {
                return trouble(name, NOT_BY_POINTER);
            }
            (&**name, Target::Glibc(name.to_string()))
        }
        (None, _) => return unsupported(&Construct::InvalidCallee.to_string()),
    };
    // glibc's own variables stand in for those of the program, such as `argp_program_version`.
    if name == "argp_parse" && asks_for_version(call)? {
        return trouble(name, "does not see the version of the program");
    }
    let (mut arguments, mut lists) = (Vec::new(), Vec::new());
    for (passing, mut word) in parameters.iter().zip(given.iter().copied()) {
        if let Passing::List = passing {
            word = native_list(call, word)?;
            lists.push(word);
        }
        let (shape, size) = shape_of(passing);
        let words = match size {
            Some(size) => call.machine.memory.peek(word, size)?.chunks(8).map(word_of).collect(),
            None => vec![word],
        };
        arguments.push(Value { shape, words });
    }
    let (result, size) = shape_of(result);
    let words = call.call_confined(name, Action::Call { target, arguments, result })?;
    lists.into_iter().for_each(|list| call.machine.memory.release(list));
    if let Some(size) = size {
        let bytes = words.iter().flat_map(|word| word.to_le_bytes()).take(size as usize);
        call.machine.memory.write(given[parameters.len()], &Vec::from_iter(bytes))?;
    }
    Ok(words.first().copied().unwrap_or(0))
}

/// Whether the command line that a call of `argp_parse` passes has `-V` or `--version`.
fn asks_for_version(call: &mut Call<'_>) -> Outcome<bool> {
    for position in 1..call.int(1).max(0) as u64 {
        let pointer = call.load(call.argument(2) + 8 * position, 8)?;
        let word = call.string(pointer)?;
        if word.starts_with(b"-V") || word.len() > 2 && b"--version".starts_with(word) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn word_of(bytes: &[u8]) -> u64 {
    bytes.iter().rfold(0, |word, &byte| word << 8 | u64::from(byte))
}

/// Creates a real `va_list` with the remaining values of the program's `list`, in which a tag
/// precedes each value, and the tag 0 ends them.
fn native_list(call: &mut Call<'_>, list: Address) -> Outcome {
    if let Some(original) = call.list_behind(list) {
        let native = call.create("a variable argument list", LIST_SIZE)?;
        call.store_words(native, &original.words())?;
        return Ok(native);
    } else if call.machine.memory.extent(list).is_none() {
        return unsupported("a variable argument list that is not valid");
    }
    let mut values = Vec::new();
    for cell in (list..).step_by(16) {
        match call.load(cell, 8)? {
            0 => break,
            1..=LAST_SCALAR_TAG => values.push(word_of(call.machine.memory.peek(cell + 8, 8)?)),
            _ => {
                return unsupported(
                    "a variable argument of several words for an installed library",
                );
            }
        }
    }
    let native = call.create("a variable argument list", LIST_SIZE + 8 * values.len() as u64)?;
    call.store_words(native, &NativeList::on_stack(native + LIST_SIZE).words())?;
    call.store_words(native + LIST_SIZE, &values)?;
    Ok(native)
}

/// Whether a `function` with so many declared `parameters` takes further arguments.
fn is_variadic(executable: &Executable, function: FuncId, parameters: usize) -> bool {
    let module = &executable.module;
    let all = module.funcs[function.index()].params.iter();
    all.filter(|it| !module.vars[it.index()].ghost).count() > parameters
}

/// The arguments with which a library has called `function`; `None` unless `frame` tells them.
pub(super) fn of_callback(
    call: &mut Call<'_>,
    function: FuncId,
    frame: &Frame,
) -> Outcome<Option<Vec<u64>>> {
    let executable = Arc::clone(call.machine.code().executable());
    let Some(parameters) = executable.symbols.installed.callbacks.get(&function) else {
        return Ok(None);
    };
    let (mut integers, mut reals) = (frame.integers.iter(), frame.reals.iter());
    let (mut stack, mut arguments) = (frame.stack.iter(), Vec::new());
    for passing in parameters {
        let registers = if let Passing::Real = passing { &mut reals } else { &mut integers };
        let Some(mut word) = registers.next().or_else(|| stack.next()).copied() else {
            return Ok(None);
        };
        if let Passing::List = passing {
            let list = NativeList::load(call, word)?;
            word = call.handle_of(list)?;
        }
        arguments.push(word);
    }
    if is_variadic(&executable, function, parameters.len()) {
        let list = NativeList::of_rest(call, [integers, reals, stack].map(|rest| rest.as_slice()))?;
        arguments.push(call.handle_of(list)?);
    }
    Ok(Some(arguments))
}
