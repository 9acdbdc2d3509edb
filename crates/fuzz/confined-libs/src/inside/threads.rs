// SPDX-License-Identifier: Apache-2.0
//! Gives each thread of the program its identity and its thread-local storage in the libraries.
//!
//! The helper has one thread. glibc prepares a further one as usual, but the system call that would
//! start it is only noted. The helper then takes on its role by changing the thread pointer.

use std::sync::Mutex;

use super::{borrow, loader, quit};

/// The request of `arch_prctl` that sets the thread pointer.
pub(super) const ARCH_SET_FS: u64 = 0x1002;
/// The IDs of further threads start here, above those of Linux.
const FIRST_ID: i32 = 1 << 23;
/// `LC_GLOBAL_LOCALE`.
const GLOBAL_LOCALE: i64 = -1;

struct Threads {
    /// The thread pointer of each thread; empty until the second one calls a library.
    pointers: Vec<u64>,
    current: usize,
    is_creating: bool,
}

static STATE: Mutex<Threads> =
    Mutex::new(Threads { pointers: Vec::new(), current: 0, is_creating: false });

pub(super) fn switch_to(thread: usize) {
    if borrow(&STATE).current == thread {
        return;
    }
    if borrow(&STATE).pointers.is_empty() {
        // SAFETY: the call has no precondition. In glibc, its result is the thread pointer.
        borrow(&STATE).pointers.push(unsafe { libc::pthread_self() });
    }
    while borrow(&STATE).pointers.len() <= thread {
        create();
    }
    let mut threads = borrow(&STATE);
    threads.current = thread;
    // SAFETY: glibc has prepared the thread, and the helper keeps nothing in thread-local storage.
    unsafe { libc::syscall(libc::SYS_arch_prctl, ARCH_SET_FS, threads.pointers[thread]) };
}

fn create() {
    type Create = extern "C" fn(&mut u64, u64, u64, u64) -> i32;
    let mut pointer = 0;
    borrow(&STATE).is_creating = true;
    // SAFETY: these are the types of the functions. The thread needs no code, as it never starts.
    unsafe {
        if loader::of_glibc::<Create>("pthread_create")(&mut pointer, 0, 0, 0) != 0 {
            quit();
        }
        let use_locale = loader::of_glibc::<extern "C" fn(i64) -> u64>("uselocale");
        libc::syscall(libc::SYS_arch_prctl, ARCH_SET_FS, pointer);
        // This sets up the tables of <ctype.h>, as the start of the thread would.
        use_locale(GLOBAL_LOCALE);
    }
    let mut threads = borrow(&STATE);
    threads.is_creating = false;
    threads.pointers.push(pointer);
}

/// The result of a system call that glibc makes while it prepares a thread; `None` at other times.
pub(super) fn answer(number: i64, arguments: [u64; 6]) -> Option<i64> {
    let threads = borrow(&STATE);
    threads.is_creating.then(|| match number {
        libc::SYS_clone => {
            let id = FIRST_ID + threads.pointers.len() as i32;
            // SAFETY: glibc passes the place for the ID of the thread.
            unsafe { *(arguments[2] as *mut i32) = id };
            id.into()
        }
        libc::SYS_rt_sigaction | libc::SYS_rt_sigprocmask => 0,
        _ => (-libc::ENOSYS).into(),
    })
}
