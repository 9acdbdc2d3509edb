// SPDX-License-Identifier: Apache-2.0
//! Loads the libraries, finds their symbols, and keeps their copy of glibc in step with the program's.

use std::ffi::{CStr, CString, c_int, c_void};
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsRawFd, FromRawFd, IntoRawFd};
use std::sync::{Mutex, OnceLock};

use super::{borrow, quit, space};
use crate::protocol::{Context, Export, Target};

/// The number that the dynamic linker gives to its first new namespace.
const NAMESPACE: libc::Lmid_t = 1;

/// What is needed of the loaded libraries again and again.
struct Namespace {
    /// The handle of the shim.
    shim: usize,
    errno_location: extern "C" fn() -> *mut c_int,
    /// The address of `environ`.
    environment: u64,
    /// The standard streams of the libraries. They have no buffers, and stand for the program's.
    streams: [u64; 3],
}

static LOADED: OnceLock<Namespace> = OnceLock::new();
static STREAMS_OF_PROGRAM: Mutex<[u64; 3]> = Mutex::new([0; 3]);

fn loaded() -> &'static Namespace {
    LOADED.get().unwrap_or_else(|| quit())
}

/// A file without a name that holds `bytes`.
pub(super) fn file_in_memory(bytes: &[u8]) -> io::Result<File> {
    // SAFETY: the name is terminated.
    let descriptor = unsafe { libc::memfd_create(c"shim".as_ptr(), 0) };
    if descriptor < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the descriptor is new.
    let mut file = unsafe { File::from_raw_fd(descriptor) };
    file.write_all(bytes)?;
    Ok(file)
}

/// Makes glibc read the clock by system calls, as on a kernel without a vDSO. Otherwise the real
/// time would get into a run, for example as the name from `mkstemps`.
pub(super) fn forget_vdso() -> io::Result<()> {
    /// The request of `dladdr1` for the entry of a symbol, and a bound on the size of the vDSO.
    const SYMBOL_ENTRY: c_int = 1;
    const VDSO_SIZE: u64 = 2 * space::PAGE;
    // SAFETY: the variable has the size that its symbol says. Its only pointers behind the start of the
    // vDSO are those to the functions there, which glibc tests for null.
    unsafe {
        let settings = libc::dlsym(libc::RTLD_DEFAULT, c"_rtld_global_ro".as_ptr());
        let (mut place, mut entry) = (std::mem::zeroed(), std::ptr::null_mut());
        let vdso = libc::getauxval(libc::AT_SYSINFO_EHDR);
        if vdso == 0
            || libc::dladdr1(settings, &mut place, &mut entry, SYMBOL_ENTRY) == 0
            || entry.is_null()
        {
            return Ok(());
        }
        let size = (*entry.cast::<libc::Elf64_Sym>()).st_size;
        space::protect(space::pages_of(settings as u64, size), space::READ_WRITE)?;
        for word in std::slice::from_raw_parts_mut(settings.cast::<u64>(), size as usize / 8) {
            if (vdso + 1..vdso + VDSO_SIZE).contains(word) {
                *word = 0;
            }
        }
    }
    Ok(())
}

/// Loads the shim with all that it is linked to, and runs their constructors.
pub(super) fn load(file: File) -> Result<(), String> {
    let path = CString::new(format!("/proc/self/fd/{}", file.as_raw_fd())).expect("it is a text");
    // SAFETY: the path is terminated, and the process is confined.
    let open = |mode| unsafe { libc::dlmopen(libc::LM_ID_NEWLM, path.as_ptr(), mode) };
    // A library may lack a function that it never calls.
    let Some(shim) =
        [libc::RTLD_NOW, libc::RTLD_LAZY].into_iter().map(open).find(|it| !it.is_null())
    else {
        // SAFETY: after a failure, the result is a string.
        let message = unsafe { CStr::from_ptr(libc::dlerror()) };
        return Err(format!("loading fails: {}", message.to_string_lossy()));
    };
    // The dynamic linker knows the shim by the number of this descriptor.
    _ = file.into_raw_fd();
    // SAFETY: these are the types that glibc gives to the symbols.
    let namespace = unsafe {
        let streams = ["stdin", "stdout", "stderr"].map(|name| *of_glibc::<*const u64>(name));
        for stream in streams {
            of_glibc::<extern "C" fn(u64, u64)>("setbuf")(stream, 0);
        }
        let (errno_location, environment) = (of_glibc("__errno_location"), of_glibc("environ"));
        Namespace { shim: shim as usize, errno_location, environment, streams }
    };
    LOADED.get_or_init(|| namespace);
    Ok(())
}

/// The address of a symbol that the libraries' copy of glibc is known to have.
///
/// # Safety
/// `T` must be `u64`, or the type of a pointer to the symbol.
pub(super) unsafe fn of_glibc<T>(name: &str) -> T {
    let address = find(&Target::Glibc(name.into())).unwrap_or_else(|| quit());
    // SAFETY: the caller guarantees the type.
    unsafe { std::mem::transmute_copy(&address) }
}

/// The address of a function or variable. Those of glibc are found even during loading.
pub(super) fn find(target: &Target) -> Option<u64> {
    let (handle, name) = match target {
        Target::Address(address) => return Some(*address),
        Target::Linked(name) => (loaded().shim as *mut c_void, name),
        Target::Glibc(name) => {
            let mode = libc::RTLD_LAZY | libc::RTLD_NOLOAD;
            // SAFETY: the name is terminated. The search in this library goes on in `libc.so.6`.
            (unsafe { libc::dlmopen(NAMESPACE, c"libm.so.6".as_ptr(), mode) }, name)
        }
    };
    let name = CString::new(name.as_str()).ok().filter(|_| !handle.is_null())?;
    // SAFETY: the handle is open, and the name is terminated.
    Some(unsafe { libc::dlsym(handle, name.as_ptr()) } as u64).filter(|&address| address != 0)
}

/// The definition of a symbol, unless its address varies, as that of a thread-local variable does.
pub(super) fn export(symbol: &str) -> Option<Export> {
    let address = find(&Target::Linked(symbol.into())).filter(|it| space::MAPPINGS.contains(it))?;
    Some(Export { address, is_glibc: find(&Target::Glibc(symbol.into())) == Some(address) })
}

pub(super) fn errno() -> i32 {
    // SAFETY: the result points to the variable of the current thread.
    unsafe { *(loaded().errno_location)() }
}

pub(super) fn adopt(context: Context) {
    *borrow(&STREAMS_OF_PROGRAM) = context.streams;
    // SAFETY: both addresses are those of variables with these types.
    unsafe {
        *(loaded().errno_location)() = context.errno;
        *(loaded().environment as *mut u64) = context.environment;
    }
}

/// A word that the program passes, with the libraries' standard streams in place of its own.
pub(super) fn for_libraries(word: u64) -> u64 {
    let position = borrow(&STREAMS_OF_PROGRAM).iter().position(|&it| it == word && word != 0);
    position.map_or(word, |position| loaded().streams[position])
}

/// The inverse of [`for_libraries`].
pub(super) fn for_program(word: u64) -> u64 {
    let position = loaded().streams.iter().position(|&stream| stream == word);
    position.map_or(word, |position| borrow(&STREAMS_OF_PROGRAM)[position])
}
