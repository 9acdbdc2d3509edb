// SPDX-License-Identifier: Apache-2.0
//! The pure functions that are taken from the C library of this machine.
//!
//! They see only copies of the program's data. The verifier never calls `setlocale`, so they work in the
//! locale "C".
#![allow(unsafe_code)]

use std::ffi::{CStr, CString, c_char, c_int, c_uint, c_ulong};

unsafe extern "C" {
    fn strverscmp(left: *const c_char, right: *const c_char) -> c_int;
    fn mbrtowc(
        result: *mut libc::wchar_t,
        bytes: *const c_char,
        size: usize,
        state: *mut [u64; 16],
    ) -> usize;
    fn wcrtomb(bytes: *mut c_char, character: libc::wchar_t, state: *mut [u64; 16]) -> usize;
    fn wctype(name: *const c_char) -> c_ulong;
    fn iswctype(character: c_uint, class: c_ulong) -> c_int;
    safe fn wcwidth(character: libc::wchar_t) -> c_int;
    pub(crate) safe fn asinh(x: f64) -> f64;
    pub(crate) safe fn acosh(x: f64) -> f64;
    pub(crate) safe fn atanh(x: f64) -> f64;
    pub(crate) safe fn erf(x: f64) -> f64;
    pub(crate) safe fn erfc(x: f64) -> f64;
    pub(crate) safe fn tgamma(x: f64) -> f64;
    pub(crate) safe fn remainder(x: f64, y: f64) -> f64;
    pub(crate) safe fn ldexp(x: f64, exponent: c_int) -> f64;
    pub(crate) safe fn logb(x: f64) -> f64;
    pub(crate) safe fn nextafter(x: f64, y: f64) -> f64;
    pub(crate) safe fn nextafterf(x: f32, y: f32) -> f32;
    pub(crate) safe fn exp10(x: f64) -> f64;
    pub(crate) safe fn lgamma_r(x: f64, sign: &mut c_int) -> f64;
    safe fn frexp(x: f64, exponent: &mut c_int) -> f64;
}

/// A copy of the bytes before the first null byte.
fn c_string(bytes: &[u8]) -> CString {
    CString::new(bytes.split(|&byte| byte == 0).next().unwrap_or_default())
        .expect("it has no null byte")
}

pub(crate) fn compare_versions(left: &[u8], right: &[u8]) -> i32 {
    // SAFETY: both strings are terminated, and live during the call.
    unsafe { strverscmp(c_string(left).as_ptr(), c_string(right).as_ptr()) }
}

/// The message for a value of `errno`.
pub(crate) fn error_message(errno: i32) -> Vec<u8> {
    let mut buffer = [0u8; 128];
    // SAFETY: the function writes at most so many bytes, and the last one stays 0.
    unsafe { libc::strerror_r(errno, buffer.as_mut_ptr().cast(), buffer.len() - 1) };
    c_string(&buffer).into_bytes()
}

/// The description of a signal.
pub(crate) fn signal_message(signal: i32) -> Vec<u8> {
    // SAFETY: the result is a terminated string, which stays valid until this thread's next call.
    unsafe { CStr::from_ptr(libc::strsignal(signal)) }.to_bytes().to_vec()
}

/// The host's result of `nl_langinfo(item)`; `None` unless `item` is one of the supported textual
/// items.
pub(crate) fn language_item(item: i32) -> Option<Vec<u8>> {
    let is_text = [libc::CODESET, libc::RADIXCHAR, libc::THOUSEP, libc::YESEXPR, libc::NOEXPR]
        .contains(&item)
        || (libc::ABDAY_1..=libc::T_FMT_AMPM).contains(&item);
    // SAFETY: for these items, the result is a terminated string that never changes.
    is_text.then(|| unsafe { CStr::from_ptr(libc::nl_langinfo(item)) }.to_bytes().to_vec())
}

/// A number as `printf` prints it, with a precision unless that is negative.
///
/// # Panics
/// If the flags or the conversion are none for a `double`.
pub(crate) fn print_double(flags: &[u8], precision: i32, conversion: u8, value: f64) -> Vec<u8> {
    assert!(flags.iter().all(|flag| b"+ #".contains(flag)) && b"aAeEfFgG".contains(&conversion));
    let format = c_string(&[b"%", flags, b".*", &[conversion]].concat());
    let mut buffer = vec![0u8; 400 + precision.max(0) as usize];
    // SAFETY: the format takes an `int` and a `double`, and the function writes at most so many bytes.
    let length = unsafe {
        libc::snprintf(buffer.as_mut_ptr().cast(), buffer.len(), format.as_ptr(), precision, value)
    };
    buffer.truncate(length.max(0) as usize);
    buffer
}

/// The result of parsing a floating-point number at the start of a text, both as a `double` and as
/// a `float`.
pub(crate) struct Real {
    pub(crate) double: f64,
    pub(crate) float: f32,
    /// Whether the number is too large or too small for a `double`.
    pub(crate) exceeds_double: bool,
    pub(crate) exceeds_float: bool,
    /// The length of the number's text in bytes.
    pub(crate) length: usize,
}

pub(crate) fn parse_real(text: &[u8]) -> Real {
    let (text, mut end) = (c_string(text), std::ptr::null_mut());
    // SAFETY: the string is terminated, `end` is set to a position in it, and `errno` is this thread's own.
    unsafe {
        let errno = libc::__errno_location();
        errno.write(0);
        let double = libc::strtod(text.as_ptr(), &mut end);
        let exceeds_double = errno.replace(0) == libc::ERANGE;
        let float = libc::strtof(text.as_ptr(), std::ptr::null_mut());
        let exceeds_float = errno.read() == libc::ERANGE;
        let length = end.cast_const().offset_from(text.as_ptr()) as usize;
        Real { double, float, exceeds_double, exceeds_float, length }
    }
}

pub(crate) fn split_exponent(value: f64) -> (f64, i32) {
    let mut exponent = 0;
    (frexp(value, &mut exponent), exponent)
}

/// The wide character of a byte, if it is one.
pub(crate) fn widen(byte: u8) -> Option<u32> {
    let mut character = 0;
    // SAFETY: it reads one byte, and the zeroed state is larger than an `mbstate_t`.
    let length = unsafe { mbrtowc(&mut character, [byte].as_ptr().cast(), 1, &mut [0; 16]) };
    (length <= 1).then_some(character as u32)
}

/// The byte of a wide character, if it has one.
pub(crate) fn narrow(character: u32) -> Option<u8> {
    let mut bytes = [0u8; 16];
    // SAFETY: the buffer has `MB_LEN_MAX` bytes, and the zeroed state is larger than an `mbstate_t`.
    let length =
        unsafe { wcrtomb(bytes.as_mut_ptr().cast(), character as libc::wchar_t, &mut [0; 16]) };
    (length == 1).then_some(bytes[0])
}

pub(crate) fn is_in_class(character: u32, class: &CStr) -> bool {
    // SAFETY: the name is terminated, and `iswctype` accepts each result of `wctype`.
    unsafe { iswctype(character, wctype(class.as_ptr())) != 0 }
}

pub(crate) fn columns(character: u32) -> i32 {
    wcwidth(character as libc::wchar_t)
}

/// The members of a `struct tm`, from `tm_sec` to `tm_isdst`.
pub(crate) type CalendarTime = [i32; 9];

fn to_tm(time: CalendarTime, tm_gmtoff: i64, zone: &CStr) -> libc::tm {
    let [tm_sec, tm_min, tm_hour, tm_mday, tm_mon, tm_year, tm_wday, tm_yday, tm_isdst] = time;
    let tm_zone = zone.as_ptr();
    libc::tm {
        tm_sec,
        tm_min,
        tm_hour,
        tm_mday,
        tm_mon,
        tm_year,
        tm_wday,
        tm_yday,
        tm_isdst,
        tm_gmtoff,
        tm_zone,
    }
}

fn of_tm(tm: &libc::tm) -> CalendarTime {
    [
        tm.tm_sec,
        tm.tm_min,
        tm.tm_hour,
        tm.tm_mday,
        tm.tm_mon,
        tm.tm_year,
        tm.tm_wday,
        tm.tm_yday,
        tm.tm_isdst,
    ]
}

/// A time in UTC; `None` if its year is too large.
pub(crate) fn calendar_time(seconds: i64) -> Option<CalendarTime> {
    let mut tm = to_tm([0; 9], 0, c"UTC");
    // SAFETY: both pointers are valid during the call.
    let result = unsafe { libc::gmtime_r(&seconds, &mut tm) };
    (!result.is_null()).then(|| of_tm(&tm))
}

/// The seconds since 1970 of a `time` in UTC; `None` if its year is too large.
pub(crate) fn seconds_of(time: CalendarTime) -> Option<i64> {
    let mut tm = libc::tm { tm_wday: -1, ..to_tm(time, 0, c"UTC") };
    // SAFETY: the pointer is valid during the call.
    let seconds = unsafe { libc::timegm(&mut tm) };
    (tm.tm_wday >= 0).then_some(seconds)
}

/// The text of `strftime` for a `time` with an `offset` from UTC and the name of a `zone`. It is empty
/// if it would have `capacity` bytes or more.
pub(crate) fn print_time(
    format: &[u8],
    time: CalendarTime,
    offset: i64,
    zone: &[u8],
    capacity: usize,
) -> Vec<u8> {
    let mut buffer = vec![0u8; capacity];
    // SAFETY: the format is terminated, the function writes at most so many bytes, and it prints `?` for
    // a month or a day that is out of range.
    let length = unsafe {
        libc::strftime(
            buffer.as_mut_ptr().cast(),
            capacity,
            c_string(format).as_ptr(),
            &to_tm(time, offset, &c_string(zone)),
        )
    };
    buffer.truncate(length);
    buffer
}

pub(crate) fn match_name(pattern: &[u8], name: &[u8], flags: i32) -> i32 {
    // SAFETY: both strings are terminated, and live during the call.
    unsafe { libc::fnmatch(c_string(pattern).as_ptr(), c_string(name).as_ptr(), flags) }
}

/// Whether the C library or the mathematical library defines a symbol.
pub(crate) fn is_in_glibc(symbol: &str) -> bool {
    // SAFETY: the strings are terminated, and nothing is loaded that the verifier is not linked with.
    unsafe {
        // The search includes the libraries that this one needs.
        let library = libc::dlopen(c"libm.so.6".as_ptr(), libc::RTLD_LAZY);
        !library.is_null() && !libc::dlsym(library, c_string(symbol.as_bytes()).as_ptr()).is_null()
    }
}
