// SPDX-License-Identifier: Apache-2.0
//! Calls of the libraries.
//!
//! Each of the nested calls has a stack of its own. So the stack pointer tells which of them is
//! running, even after a long jump within a library.

use std::arch::naked_asm;
use std::sync::atomic::AtomicU64;

use libffi::middle::{Arg, Cif, CodePtr, Ret, Type};

use super::space::{PAGE, STACK_COUNT, STACK_SIZE, STACKS};
use super::{loader, quit, serve};
use crate::protocol::{Event, Shape, Value};

/// The control word of SSE at the start of a process.
static DEFAULT_MXCSR: u32 = 0x1f80;
/// So many bytes at the top of the stack for calls are cleared of what the last run has left.
const CLEARED_BYTES: u64 = 64 << 10;

/// For each depth, the stack pointer of the code that waits for the call.
static CALLERS: [AtomicU64; STACK_COUNT] = [const { AtomicU64::new(0) }; STACK_COUNT];

/// The number of active calls.
pub(super) fn depth() -> usize {
    let local = 0_u8;
    let address = std::hint::black_box(&raw const local) as u64;
    if !STACKS.contains(&address) {
        quit();
    }
    ((STACKS.end - address) / STACK_SIZE) as usize
}

/// The first stack pointer at a depth. A mapped page and a gap lie above it.
fn top_of_stack(depth: usize) -> u64 {
    STACKS.end - depth as u64 * STACK_SIZE - 2 * PAGE
}

/// Saves the caller's stack pointer in `caller`, and runs `task` on the stack that ends at `top`.
///
/// # Safety
/// Nothing else may use that stack.
#[unsafe(naked)]
unsafe extern "C" fn run_on_stack(task: &mut &mut dyn FnMut(), top: u64, caller: &AtomicU64) {
    extern "C" fn run(task: &mut &mut dyn FnMut()) {
        task();
    }
    naked_asm!(
        "push rbp; push rbx; push r12; push r13; push r14; push r15",
        "mov [rdx], rsp",
        "mov rbx, rdx",
        "mov rsp, rsi",
        "call {run}",
        "mov rdi, rbx",
        "jmp {back}",
        run = sym run,
        back = sym return_to,
    )
}

/// Returns from the call of [`run_on_stack`] that has filled `caller`.
///
/// # Safety
/// That call must be active, and nothing may rely on the destructors of the frames that are left.
#[unsafe(naked)]
unsafe extern "C" fn return_to(caller: &AtomicU64) -> ! {
    naked_asm!("mov rsp, [rdi]", "pop r15; pop r14; pop r13; pop r12; pop rbx; pop rbp", "ret")
}

/// Leaves all active calls for good, and answers the requests of a new run.
pub(super) fn serve_afresh() -> ! {
    extern "C" fn start() -> ! {
        let stale = (top_of_stack(1) - CLEARED_BYTES) as *mut u8;
        // SAFETY: no call is active, so its stack is unused.
        unsafe { stale.write_bytes(0, CLEARED_BYTES as usize) };
        serve();
        quit()
    }
    // SAFETY: no frame is used again, and the floating-point unit gets its default state.
    unsafe {
        std::arch::asm!(
            "fninit",
            "ldmxcsr [{control}]",
            "mov rsp, {top}",
            "call {start}",
            control = in(reg) &DEFAULT_MXCSR,
            top = in(reg) top_of_stack(0),
            start = sym start,
            options(noreturn),
        )
    }
}

/// Leaves the innermost call.
pub(super) fn abandon() -> ! {
    if depth() == 0 {
        quit();
    }
    // SAFETY: the call is active. The frames above it own only memory, which the reset takes back.
    unsafe { return_to(&CALLERS[depth()]) }
}

/// The type that is passed like a shape, and the number of its words.
fn type_of(shape: &Shape) -> (Type, usize) {
    let word = |&is_real: &bool| if is_real { Type::f64() } else { Type::u64() };
    match shape {
        Shape::Integer => (Type::u64(), 1),
        Shape::Real => (Type::f64(), 1),
        Shape::LongDouble => (Type::longdouble(), 2),
        Shape::Record(words) => (Type::structure(words.iter().map(word)), words.len()),
    }
}

/// Calls a function. On x86-64, variable arguments are passed like others.
pub(super) fn call(function: u64, mut arguments: Vec<Value>, result: &Shape) -> Event {
    let depth = depth() + 1;
    let Some(caller) = CALLERS.get(depth) else { return Event::Exhausted };
    for word in arguments.iter_mut().flat_map(|argument| &mut argument.words) {
        *word = loader::for_libraries(*word);
    }
    let (result_type, length) = type_of(result);
    let interface = Cif::new(arguments.iter().map(|it| type_of(&it.shape).0), result_type);
    let pointers = Vec::from_iter(arguments.iter().map(|it| Arg::new(&it.words[..])));
    let (code, mut words) = (CodePtr(function as *mut _), vec![0_u64; length]);
    // SAFETY: the buffers have the sizes of their types, and the next stack is unused. If the function
    // has other types than the program has declared, only this confined process suffers.
    unsafe {
        let mut task = || interface.call_return_into(code, &pointers, Ret::new(&mut words[..]));
        run_on_stack(&mut (&mut task as &mut dyn FnMut()), top_of_stack(depth), caller);
    }
    Event::Returned(words.into_iter().map(loader::for_program).collect())
}
