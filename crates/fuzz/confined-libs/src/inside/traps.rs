// SPDX-License-Identifier: Apache-2.0
//! Turns the faults and the system calls of the libraries into messages.
//!
//! Nothing is mapped at the program's addresses until it is lent, and no code ever is. So an access
//! there asks for memory, and a jump there is a callback. The signals are synchronous and come from
//! the libraries, so their handlers may do all that a called function may.

use std::ffi::c_int;
use std::io;
use std::sync::OnceLock;

use libc::{
    REG_R8, REG_R9, REG_R10, REG_RAX, REG_RCX, REG_RDI, REG_RDX, REG_RIP, REG_RSI, REG_RSP,
    mcontext_t, siginfo_t, ucontext_t,
};

use super::space::{self, READ_WRITE};
use super::{Resumption, give_up, hand_over, loader, quit, send, serve, snapshot, threads};
use crate::protocol::{Event, FIRST_HOOK, Frame, HELPER_START, Reply, Target};

/// The registers for the arguments of a function, and of a system call.
const ARGUMENTS: [c_int; 6] = [REG_RDI, REG_RSI, REG_RDX, REG_RCX, REG_R8, REG_R9];
const SYSTEM_ARGUMENTS: [c_int; 6] = [REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9];

static HOOKS: OnceLock<Vec<String>> = OnceLock::new();

pub(super) fn install(hooks: Vec<String>) -> io::Result<()> {
    HOOKS.get_or_init(|| hooks);
    for signal in [libc::SIGSYS, libc::SIGSEGV, libc::SIGBUS, libc::SIGFPE, libc::SIGILL] {
        // SAFETY: a zeroed action is valid and has an empty mask. The handler has the type for its flags.
        let has_failed = unsafe {
            let mut action: libc::sigaction = std::mem::zeroed();
            action.sa_sigaction = handle as *const () as usize;
            action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
            libc::sigprocmask(libc::SIG_SETMASK, &action.sa_mask, std::ptr::null_mut());
            libc::sigaction(signal, &action, std::ptr::null_mut()) != 0
        };
        if has_failed {
            return Err(io::Error::last_os_error());
        }
    }
    Ok(())
}

/// The registers of the interrupted library.
struct Registers<'a>(&'a mut mcontext_t);

impl Registers<'_> {
    fn get(&self, register: c_int) -> u64 {
        self.0.gregs[register as usize] as u64
    }

    fn set(&mut self, register: c_int, value: u64) {
        self.0.gregs[register as usize] = value as i64;
    }

    /// The arguments of the function that has just been called.
    fn frame(&self) -> Box<Frame> {
        // SAFETY: the kernel has saved these registers, and a page is mapped above each stack.
        let (vectors, stack) =
            unsafe { (&(*self.0.fpregs)._xmm, *((self.get(REG_RSP) + 8) as *const _)) };
        let low_half = |[low, high, ..]: [u32; 4]| u64::from(low) | u64::from(high) << 32;
        Box::new(Frame {
            integers: ARGUMENTS.map(|register| loader::for_program(self.get(register))),
            reals: std::array::from_fn(|position| low_half(vectors[position].element)),
            stack,
        })
    }

    /// Returns from the function that has just been called, with an integer or a real result.
    fn return_with(&mut self, value: u64) {
        // SAFETY: the kernel has saved these registers, and the call has pushed its return address.
        let caller = unsafe {
            (*self.0.fpregs)._xmm[0].element = [value as u32, (value >> 32) as u32, 0, 0];
            *(self.get(REG_RSP) as *const u64)
        };
        self.set(REG_RAX, value);
        self.set(REG_RIP, caller);
        self.set(REG_RSP, self.get(REG_RSP) + 8);
    }
}

/// # Safety
/// Only the kernel may call it.
unsafe extern "C" fn handle(signal: c_int, details: *const siginfo_t, context: *mut ucontext_t) {
    // SAFETY: the kernel passes valid pointers, and each of the signals has an address.
    let (address, mut registers) =
        unsafe { ((*details).si_addr() as u64, Registers(&mut (*context).uc_mcontext)) };
    if signal == libc::SIGSYS {
        let arguments = SYSTEM_ARGUMENTS.map(|register| registers.get(register));
        let result = system_call(registers.get(REG_RAX) as i64, arguments);
        return registers.set(REG_RAX, result as u64);
    }
    if signal != libc::SIGSEGV || address >= HELPER_START {
        give_up(Event::Crashed);
    }
    let is_call = address == registers.get(REG_RIP);
    let hook = HOOKS.get().and_then(|hooks| hooks.get(address.checked_sub(FIRST_HOOK)? as usize));
    let resumption = match hook.filter(|_| is_call).cloned() {
        Some(name) if snapshot::is_taken() => hand_over(Event::Hook(name, registers.frame())),
        // A constructor runs before there is a program.
        Some(name) => {
            Resumption::Jump(loader::find(&Target::Glibc(name)).unwrap_or_else(|| quit()))
        }
        None if !snapshot::is_taken() => quit(),
        None if is_call => hand_over(Event::Callback(address, registers.frame())),
        None => {
            send(&Reply::Needs(address));
            serve()
        }
    };
    match resumption {
        Resumption::Retry => {}
        Resumption::Return(value) => registers.return_with(loader::for_libraries(value)),
        Resumption::Jump(function) => registers.set(REG_RIP, function),
    }
}

/// A mapping of so many bytes of a file is not copied, but lent in parts.
const LARGE_FILE: u64 = 1 << 20;

/// The result of a system call that the filter has stopped.
fn system_call(number: i64, arguments: [u64; 6]) -> i64 {
    let [address, length, protection, ..] = arguments;
    let (pages, mapped) = (space::pages_of(address, length), space::mappings_of_run());
    let is_mapped = mapped.start <= pages.start && pages.end <= mapped.end;
    let is_large_data = length >= LARGE_FILE
        && matches!(arguments[3] as i32, libc::MAP_PRIVATE | libc::MAP_SHARED)
        && protection as i32 & libc::PROT_EXEC == 0;
    match number {
        // No thread is waiting.
        libc::SYS_futex if arguments[1] as i32 & libc::FUTEX_CMD_MASK == libc::FUTEX_WAKE => 0,
        // Only the helper's own allocator asks so, when it is exhausted.
        libc::SYS_brk => quit(),
        _ if !snapshot::is_taken() => while_loading(number, arguments),
        libc::SYS_mmap if is_large_data => ask_parent(number, arguments),
        libc::SYS_mmap if arguments[3] as i32 & libc::MAP_FIXED == 0 => {
            let pages = space::place_mapping(length).unwrap_or_else(|| give_up(Event::Exhausted));
            map(pages.start, arguments)
        }
        libc::SYS_mmap if is_mapped => map(address, arguments),
        libc::SYS_munmap if is_mapped => 0,
        libc::SYS_mprotect if is_mapped => {
            // SAFETY: the pages belong to a library.
            let result = unsafe { space::protect(pages, protection as i32 | READ_WRITE) };
            result.map_or_else(|error| code_of(&error), |()| 0)
        }
        _ => threads::answer(number, arguments).unwrap_or_else(|| ask_parent(number, arguments)),
    }
}

/// The result by which a system call reports an error.
fn code_of(error: &io::Error) -> i64 {
    (-error.raw_os_error().unwrap_or(libc::EINVAL)).into()
}

fn ask_parent(number: i64, arguments: [u64; 6]) -> i64 {
    match hand_over(Event::SystemCall(number, arguments)) {
        Resumption::Return(result) => result as i64,
        Resumption::Retry | Resumption::Jump(_) => quit(),
    }
}

/// Performs `mmap` at `address`. The parent has the files, so their contents are copied.
fn map(address: u64, arguments: [u64; 6]) -> i64 {
    let [_, length, protection, flags, descriptor, offset] = arguments;
    let (protection, flags) = (protection as i32, flags as i32);
    if flags & libc::MAP_SHARED != 0 && protection & libc::PROT_WRITE != 0 {
        give_up(Event::SystemCall(libc::SYS_mmap, arguments));
    }
    // SAFETY: the pages are new, or belong to a library.
    if let Err(error) =
        unsafe { space::map(space::pages_of(address, length), protection | READ_WRITE) }
    {
        return code_of(&error);
    }
    if flags & libc::MAP_ANONYMOUS == 0
        && let error @ ..0 =
            ask_parent(libc::SYS_pread64, [descriptor, address, length, offset, 0, 0])
    {
        return error;
    }
    address as i64
}

/// The result of a system call of the dynamic linker or of a constructor.
fn while_loading(number: i64, arguments: [u64; 6]) -> i64 {
    let [address, length, protection, flags, descriptor, offset] = arguments;
    match number {
        libc::SYS_mmap => {
            let start = space::place_mapping(length).unwrap_or_else(|| quit()).start;
            let flags = flags | libc::MAP_FIXED as u64;
            // SAFETY: the pages are new.
            let result = unsafe {
                libc::syscall(number, start, length, protection, flags, descriptor, offset)
            };
            if result == -1 { code_of(&io::Error::last_os_error()) } else { result }
        }
        libc::SYS_clock_gettime => {
            // SAFETY: the caller has passed the place for the time.
            unsafe { *(arguments[1] as *mut _) = libc::timespec { tv_sec: 1, tv_nsec: 0 } };
            0
        }
        // Seeds are the same in each helper.
        libc::SYS_getrandom => {
            for position in 0..length {
                let byte = ((position + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as u8;
                // SAFETY: the caller has passed a buffer of this length.
                unsafe { *((address + position) as *mut u8) = byte };
            }
            length as i64
        }
        libc::SYS_exit_group => quit(),
        _ => (-libc::ENOSYS).into(),
    }
}
