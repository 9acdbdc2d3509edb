// SPDX-License-Identifier: Apache-2.0
//! The operations of the IR that the machine [delegates](Code::DELEGATED) to its world.
//!
//! Choices of values occur in both worlds. The other operations are those on which the models of the
//! library are built, so they occur only in the [modelled world](World::Modelled).

use cfa::{AllocKind, Check, EdgeId, Fault, ObjectOp, Op, Query};
use cfa_passes::World;
use cfa_vm::{Code, Contents, Event, Kind};

use crate::call::{Call, Outcome};
use crate::library::{Definition, function};

pub(crate) const FUNCTIONS: &[Definition] = &[function(Code::DELEGATED, perform)];

/// The alignment of a new object in bytes, unless the module asks for another.
const ALIGNMENT: u64 = 16;
/// The most bytes at the start of `argv` that get contents.
const ARGUMENT_BYTES: usize = 512;

fn perform(call: &mut Call<'_>) -> Outcome {
    let [edge, first, second, third, fourth] = call.arguments();
    let (edge, module) = (EdgeId::new(edge as usize), &call.machine.code().executable().module);
    let op = &module.graph.edges[edge.index()].op;
    match (op, op.as_object()) {
        (Op::Havoc { var, .. }, _) => return Ok(call.choose(edge, module.vars[var.index()].ty)),
        (Op::Alloc { kind: AllocKind::Stack | AllocKind::VariableLength, .. }, _)
        | (_, Some(ObjectOp::StorageLive(_))) => call.choose_contents(edge, first)?,
        (&Op::Alloc { kind, .. }, _) => return allocate(call, edge, kind, first),
        (Op::Free { .. }, _) => call.free(first)?,
        (_, Some(&ObjectOp::Query { query, .. })) => return Ok(answer(call, query, first, second)),
        (_, Some(ObjectOp::Close(_))) => {
            if let Some((start, ..)) = call.machine.memory.extent(first) {
                call.machine.memory.release(start);
            }
        }
        (_, Some(ObjectOp::Check(Check::Disjoint { .. }))) => {
            if first < second.saturating_add(fourth) && second < first.saturating_add(third) {
                call.machine.survive(Fault::OverlappingCopy, |_| String::new());
            }
        }
        _ => unreachable!("the machine performs all other operations itself"),
    }
    Ok(0)
}

/// Creates an object of `size` bytes that is not on the stack.
fn allocate(call: &mut Call<'_>, edge: EdgeId, kind: AllocKind, size: u64) -> Outcome {
    let executable = call.machine.code().executable();
    let align = executable.module.alignments.get(&edge.index()).copied().unwrap_or(ALIGNMENT);
    let is_stream =
        executable.module.stream_allocator == Some(executable.module.func_of(edge.index()));
    let word = u64::from(executable.module.machine.pointer_bits / 8);
    let is_uninitialised = kind == AllocKind::Heap && !is_stream;
    let has_choices = kind.is_supplied()
        || is_uninitialised && executable.world == World::Modelled { chooses_uninitialised: true };
    let contents = if is_uninitialised { Contents::Uninitialised } else { Contents::Zeroed };
    let own_kind = if kind == AllocKind::Heap { Kind::Heap } else { Kind::Library("an object") };
    let address = call.machine.memory.allocate(size, align, own_kind, contents)?;
    call.machine.notify(Event::Allocated { address, size, factors: &[1] });
    if has_choices {
        call.choose_contents(edge, address)?;
    } else if kind == AllocKind::Arguments {
        // Only the last element is null, even if the module creates no strings.
        let ones = [1; ARGUMENT_BYTES];
        let length = (size.saturating_sub(word) as usize).min(ones.len());
        call.machine.memory.write(address, &ones[..length])?;
    }
    Ok(address)
}

/// Answers a `query` about a `pointer`. `operand` is the value of the query's own expression.
fn answer(call: &Call<'_>, query: Query, pointer: u64, operand: u64) -> u64 {
    let memory = &call.machine.memory;
    let (start, size, kind) = memory.origin(pointer).unwrap_or_default();
    match query {
        Query::Object => start,
        Query::Offset => pointer.wrapping_sub(start),
        Query::Size => size,
        Query::DynamicSize => match kind {
            Kind::Stack(None) | Kind::Heap | Kind::Library(_) => size,
            _ => 0,
        },
        Query::IsUnknown => 0,
        Query::SameObject { .. } => {
            memory.origin(operand).is_some_and(|(other, ..)| other == start).into()
        }
        Query::IsDevice { .. } => {
            let (module, first) = (&call.machine.code().executable().module, i128::from(pointer));
            let last = first + i128::from(operand.max(1)) - 1;
            (pointer.wrapping_sub(start) >= size && module.is_device_memory(first, last)).into()
        }
        Query::Accessible { write, .. } => {
            memory.check(pointer, pointer, operand, write).is_ok().into()
        }
    }
}
