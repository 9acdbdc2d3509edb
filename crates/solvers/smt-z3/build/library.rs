// SPDX-License-Identifier: Apache-2.0
//! Finds the shared library of Z3, and refuses any release but the required one.

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use crate::release::{self, GetVersion, REQUIRED};

/// The name that the linker looks for.
pub(crate) const FILE: &str = "libz3.so";
/// The folder, below the user's home, into which pip is told to unpack Z3.
pub(crate) const USER_FOLDER: &str = ".local/lib/cpa-tools";

const RTLD_LAZY: c_int = 1;

unsafe extern "C" {
    fn dlopen(path: *const c_char, flags: c_int) -> *mut c_void;
    fn dlsym(library: *mut c_void, name: *const c_char) -> Option<GetVersion>;
    fn dlerror() -> *const c_char;
}

/// The first of `folders` that has the library.
///
/// # Errors
/// If none has it, or that library is another release. The message says what to do.
pub(crate) fn find(folders: &[PathBuf]) -> Result<&Path, String> {
    let advice = format!(
        "In a checkout, run scripts/setup. Otherwise, run `pip install --upgrade --target ~/{USER_FOLDER} \
         z3-solver=={REQUIRED}.0`, or set Z3_LIBRARY_PATH_OVERRIDE to the absolute path of a folder with that release."
    );
    let Some(folder) = folders.iter().find(|folder| folder.join(FILE).exists()) else {
        let places = Vec::from_iter(folders.iter().map(|folder| folder.display().to_string()));
        return Err(format!(
            "Z3 {REQUIRED} is missing: no {FILE} in {}. {advice}",
            places.join(" or ")
        ));
    };
    let path = folder.join(FILE);
    match release_of(&path) {
        Ok(found) if found == REQUIRED => Ok(folder),
        Ok(found) => Err(format!(
            "{} is Z3 {found}, but Z3 {REQUIRED} is required. {advice}",
            path.display()
        )),
        Err(cause) => Err(format!("Z3 cannot be loaded: {cause}. {advice}")),
    }
}

/// Loads a library and asks it for its release.
fn release_of(path: &Path) -> Result<String, String> {
    let path = CString::new(path.as_os_str().as_bytes()).map_err(|error| error.to_string())?;
    // SAFETY: the strings end with a null byte, the library is never unloaded, and `dlerror` is
    // called only after a failure.
    unsafe {
        let library = dlopen(path.as_ptr(), RTLD_LAZY);
        let function =
            if library.is_null() { None } else { dlsym(library, c"Z3_get_version".as_ptr()) };
        match function {
            Some(get_version) => Ok(release::of(get_version)),
            None => Err(CStr::from_ptr(dlerror()).to_string_lossy().into_owned()),
        }
    }
}
