// SPDX-License-Identifier: Apache-2.0
//! All that runs in the helper.
//!
//! The libraries get a namespace of the dynamic linker, and so a copy of glibc, of their own. They
//! can overwrite any memory of the helper. The safety comments here assume that they do not; the
//! confinement assumes nothing, since the kernel enforces it.
//!
//! | Module | Contents |
//! |---|---|
//! | `guard` | the confinement |
//! | `loader` | loads the libraries, and finds their symbols |
//! | `space`, `heap`, `snapshot` | the address space; the libraries' blocks; the reset between runs |
//! | `sharing` | the memory of which both sides have a copy |
//! | `calls`, `threads` | calls of the libraries, each on its own stack; thread-local storage |
//! | `traps` | turns faults and system calls into messages |
#![allow(unsafe_code)]

mod calls;
mod guard;
mod heap;
mod loader;
mod sharing;
mod snapshot;
mod space;
mod threads;
mod traps;

use std::ffi::{CStr, c_char, c_int};
use std::fs::File;
use std::io::{Read, Write};
use std::mem::ManuallyDrop;
use std::os::fd::{FromRawFd, RawFd};
use std::sync::{Mutex, MutexGuard};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::protocol::{Action, Event, HELPER_NAME, Loaded, Reply, Report, Request, Setup, encode};

/// The descriptors for messages. The libraries use the program's numbers, which are far lower.
const REQUESTS: RawFd = 1022;
const REPLIES: RawFd = 1023;

/// A constructor, so that each executable with this crate can be the helper, also a test.
#[used]
// SAFETY: glibc calls the functions in this section with the arguments of `main`.
#[unsafe(link_section = ".init_array")]
static CONSTRUCTOR: unsafe extern "C" fn(c_int, *const *const c_char) = run_if_helper;

/// # Safety
/// The arguments must be those of `main`.
unsafe extern "C" fn run_if_helper(count: c_int, arguments: *const *const c_char) {
    // SAFETY: there is an argument, which is a string.
    if count != 1 || unsafe { CStr::from_ptr(*arguments) }.to_bytes() != HELPER_NAME.as_bytes() {
        return;
    }
    space::ensure_usual_layout();
    if guard::detach().is_ok() {
        let loaded = start(receive());
        send(&loaded);
        if loaded.is_ok() {
            calls::serve_afresh();
        }
    }
    quit()
}

fn start(setup: Setup) -> Loaded {
    let failed = |error| format!("the process for libraries cannot be set up: {error}");
    let unconfined = |error| format!("this kernel cannot confine a library: {error}");
    guard::close_inherited().map_err(unconfined)?;
    let shim = loader::file_in_memory(&setup.shim).map_err(failed)?;
    let maps = File::open("/proc/self/maps").map_err(failed)?;
    loader::forget_vdso().map_err(failed)?;
    space::reserve().and_then(|()| traps::install(setup.hooks)).map_err(failed)?;

    guard::confine_for_loading(&setup.folders).map_err(unconfined)?;
    loader::load(shim)?;
    let exports = setup.symbols.iter().map(|symbol| loader::export(symbol)).collect();
    space::survey(&std::io::read_to_string(maps).map_err(failed)?);
    guard::confine_for_calls().map_err(unconfined)?;
    snapshot::take().map_err(failed)?;
    Ok(exports)
}

/// Ends the helper, which the parent takes for a crash.
fn quit() -> ! {
    // SAFETY: the call does not return. Unlike `exit_group`, the filter lets it pass.
    unsafe { libc::syscall(libc::SYS_exit, 1) };
    unreachable!("the only thread has ended")
}

/// Access to a part of the helper's state. There is one thread, so the state is in use only if the
/// helper's own code has raised a fault.
fn borrow<T>(state: &Mutex<T>) -> MutexGuard<'_, T> {
    state.try_lock().unwrap_or_else(|_| quit())
}

fn channel(descriptor: RawFd) -> ManuallyDrop<File> {
    // SAFETY: both descriptors stay open, and the file is not dropped.
    ManuallyDrop::new(unsafe { File::from_raw_fd(descriptor) })
}

fn send(message: &impl Serialize) {
    channel(REPLIES).write_all(&encode(message)).unwrap_or_else(|_| quit());
}

fn receive<T: DeserializeOwned>() -> T {
    let fill = |buffer: &mut [u8]| channel(REQUESTS).read_exact(buffer).unwrap_or_else(|_| quit());
    let mut length = [0; 4];
    fill(&mut length);
    let mut bytes = vec![0; u32::from_le_bytes(length) as usize];
    fill(&mut bytes);
    postcard::from_bytes(&bytes).unwrap_or_else(|_| quit())
}

/// How a library goes on after a trap.
enum Resumption {
    /// It repeats its access.
    Retry,
    /// It gets this result.
    Return(u64),
    /// It calls the function at this address.
    Jump(u64),
}

/// Answers requests until one lets the interrupted library go on.
fn serve() -> Resumption {
    loop {
        let (update, action) = match receive() {
            Request::Run(update, action) => (update, action),
            Request::Reset => snapshot::restore(),
            Request::Fetch { address, size } => {
                send(&Reply::Piece(sharing::fetch(address, size)));
                continue;
            }
            Request::Lend(part) => {
                sharing::lend(&part);
                return Resumption::Retry;
            }
        };
        sharing::apply(&update);
        threads::switch_to(update.context.thread);
        loader::adopt(update.context);
        match action {
            Action::Call { target, arguments, result } => {
                let call = |function| calls::call(function, arguments, &result);
                report(loader::find(&target).map_or(Event::Undefined, call), calls::depth() + 1);
            }
            Action::Return(value) => return Resumption::Return(value),
            Action::Redirect(target) => match loader::find(&target) {
                Some(function) => return Resumption::Jump(function),
                None => report(Event::Undefined, calls::depth()),
            },
            Action::Abandon => calls::abandon(),
        }
    }
}

fn report(event: Event, depth: usize) {
    let (written, dropped) = sharing::changes();
    let (allocations, errno) = (heap::take_count(), loader::errno());
    send(&Reply::Stopped(Report { written, dropped, allocations, errno, depth, event }));
}

/// Hands control to the parent from within a library.
fn hand_over(event: Event) -> Resumption {
    if !snapshot::is_taken() {
        quit();
    }
    report(event, calls::depth());
    serve()
}

/// Tells the parent why the run cannot go on, and waits for the reset.
fn give_up(event: Event) -> ! {
    hand_over(event);
    quit()
}
