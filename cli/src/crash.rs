// SPDX-License-Identifier: Apache-2.0
//! Reports fatal signals, such as a crash inside the solver or a failed allocation, as an internal
//! error with exit code 3.

const MESSAGE: &[u8] = b"Error: internal error: the solver crashed, or memory or stack ran out. \
    Try another --preset or higher limits, and please report this.\n";

/// Installs the handler that reports fatal signals, for the whole process.
#[allow(unsafe_code)]
pub(crate) fn report_fatal_signals() {
    extern "C" fn handler(_signal: libc::c_int) {
        // SAFETY: `write` and `_exit` are async-signal-safe, and the message is static.
        unsafe {
            libc::write(libc::STDERR_FILENO, MESSAGE.as_ptr().cast(), MESSAGE.len());
            libc::_exit(3);
        }
    }
    // SAFETY: a zeroed `sigaction` is valid, and the handler has the signature that its flags imply.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = handler as *const () as libc::sighandler_t;
        action.sa_flags = libc::SA_ONSTACK;
        for signal in [libc::SIGSEGV, libc::SIGBUS, libc::SIGABRT] {
            libc::sigaction(signal, &action, std::ptr::null_mut());
        }
    }
}
