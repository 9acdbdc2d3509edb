// SPDX-License-Identifier: Apache-2.0
//! The release of Z3 that this crate works with. The build script includes this file too.

/// The function `Z3_get_version`.
pub(crate) type GetVersion = unsafe extern "C" fn(*mut u32, *mut u32, *mut u32, *mut u32);

/// The release that the bindings describe. Other releases number their operators differently, so
/// their terms would be misread.
pub(crate) const REQUIRED: &str = "5.4.1";

/// The release of the library that defines `get_version`, such as `5.4.1`.
///
/// # Safety
/// `get_version` is the function `Z3_get_version` of a loaded library.
pub(crate) unsafe fn of(get_version: GetVersion) -> String {
    let (mut major, mut minor, mut patch, mut revision) = (0, 0, 0, 0);
    // SAFETY: the function writes one number through each pointer.
    unsafe { get_version(&mut major, &mut minor, &mut patch, &mut revision) };
    format!("{major}.{minor}.{patch}")
}
