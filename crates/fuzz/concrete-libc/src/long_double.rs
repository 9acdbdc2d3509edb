// SPDX-License-Identifier: Apache-2.0
//! The functions on `long double`, which are taken from the C library of this machine.
//!
//! The program passes such a number by the address of a copy, and appends the address for such a result
//! to its arguments. Rust has no type for the x87 format, so the host is called from assembly code.
#![allow(unsafe_code)]

use std::ffi::CString;

use cfa_vm::Address;

use crate::call::{Call, Errno, Outcome, unsupported};
use crate::library::{Definition, function};

/// The size of a `long double`, and the number of its bytes that are not padding.
const SIZE: u64 = 16;
const VALUE_BYTES: usize = 10;
/// The most characters of a printed number, apart from the digits that its precision asks for.
const MAX_PRINTED: usize = 5000;
/// The work of one call, in instructions.
const WORK: u64 = 60;

/// Why a run ends on a host without the x87 format.
const OTHER_HOST: &str = "a function on 'long double', unless the verifier runs on x86-64";

/// The bits of a number in the x87 format.
#[derive(Clone, Copy, Default)]
#[repr(transparent)]
pub(crate) struct LongDouble(u128);

/// A function of the host, without its real type.
type HostFunction = unsafe extern "C" fn();

macro_rules! host {
    ($name:ident) => {{
        unsafe extern "C" {
            fn $name();
        }
        $name as HostFunction
    }};
}

/// The type of a mathematical function, where `L` is `long double`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Signature {
    /// `L f(L)`.
    Unary,
    /// `L f(L, L)`.
    Binary,
    /// `L f(L, L, L)`.
    Ternary,
    /// `L f(L, int)` or `L f(L, long)`.
    Scaling,
    /// `int f(L)` or `long f(L)`.
    ToInteger,
    /// `L f(L, T *)`, which stores so many bytes.
    Splitting(usize),
}

macro_rules! table {
    ($($signature:expr => $($name:ident)*;)*) => {
        &[$($(function(stringify!($name), |call| {
            // SAFETY: the table lists each function with its signature.
            unsafe { compute(call, host!($name), $signature) }
        }),)*)*]
    };
}

pub(crate) const FUNCTIONS: &[Definition] = table! {
    Signature::Unary => fabsl floorl ceill truncl roundl rintl nearbyintl sqrtl cbrtl
        sinl cosl tanl asinl acosl atanl sinhl coshl tanhl asinhl acoshl atanhl
        expl exp2l exp10l expm1l logl log2l log10l log1pl logbl erfl erfcl tgammal;
    Signature::Binary => powl atan2l hypotl fmodl remainderl copysignl fminl fmaxl fdiml nextafterl;
    Signature::Ternary => fmal;
    Signature::Scaling => ldexpl scalbnl scalblnl;
    Signature::ToInteger => lroundl llroundl lrintl llrintl ilogbl;
    Signature::Splitting(4) => frexpl;
    Signature::Splitting(VALUE_BYTES) => modfl;
};

/// Lets a function of the host serve a call.
///
/// # Safety
/// `function` must have the `signature`.
unsafe fn compute(call: &mut Call<'_>, function: HostFunction, signature: Signature) -> Outcome {
    call.machine.charge(WORK);
    let mut part = LongDouble::default();
    let (count, integer) = match signature {
        Signature::Unary | Signature::ToInteger => (1, 0),
        Signature::Binary => (2, 0),
        Signature::Ternary => (3, 0),
        Signature::Scaling => (1, call.argument(1)),
        Signature::Splitting(_) => (1, &raw mut part as u64),
    };
    let mut numbers = [LongDouble::default(); 3];
    for (position, number) in numbers.iter_mut().enumerate().take(count) {
        *number = call.long_double(call.argument(position))?;
    }
    let returns_number = signature != Signature::ToInteger;
    // SAFETY: the arguments fit the signature, and `part` has room for what is stored.
    let result = unsafe { invoke(function, [integer, 0, 0, 0], numbers, returns_number) }?;
    if let Signature::Splitting(size) = signature {
        call.machine.memory.write(call.argument(1), &part.bytes()[..size])?;
    }
    if let Some(errno) = result.errno {
        call.set_errno(errno)?;
    }
    if returns_number {
        let has_integer = matches!(signature, Signature::Scaling | Signature::Splitting(_));
        call.return_long_double(count + usize::from(has_integer), result.number)?;
    }
    Ok(if returns_number { 0 } else { result.integer })
}

impl Call<'_> {
    fn require_long_double(&mut self, address: Address) -> Outcome<()> {
        match self.machine.memory.extent(address) {
            Some((start, SIZE, _)) if start == address => Ok(()),
            _ => unsupported("a value of another type in place of a 'long double'"),
        }
    }

    /// The number that an `argument` stands for.
    pub(crate) fn long_double(&mut self, argument: u64) -> Outcome<LongDouble> {
        self.require_long_double(argument)?;
        let (significand, head) = (self.load(argument, 8)?, self.load(argument + 8, 2)?);
        Ok(LongDouble(u128::from(head) << 64 | u128::from(significand)))
    }

    /// Stores the result of a function with so many `parameters`.
    pub(crate) fn return_long_double(
        &mut self,
        parameters: usize,
        value: LongDouble,
    ) -> Outcome<()> {
        let address = self.argument(parameters);
        self.require_long_double(address)?;
        Ok(self.machine.memory.write(address, &value.bytes())?)
    }
}

impl LongDouble {
    /// The representation in memory, without the padding.
    pub(crate) fn bytes(self) -> Vec<u8> {
        self.0.to_le_bytes()[..VALUE_BYTES].to_vec()
    }

    /// The result of `strtold` for a text without null bytes, and the `errno` that it sets.
    pub(crate) fn parse(text: &[u8]) -> Outcome<(Self, Option<Errno>)> {
        let text = CString::new(text).expect("a number has no null byte");
        let integers = [text.as_ptr() as u64, 0, 0, 0];
        // SAFETY: the string is terminated, and the pointer for its end is null.
        let result = unsafe { invoke(host!(strtold), integers, Default::default(), true) }?;
        Ok((result.number, result.errno))
    }

    /// The number as `printf` prints it, with a precision unless that is negative.
    ///
    /// # Panics
    /// If the flags or the conversion are none for a floating-point number.
    pub(crate) fn print(self, flags: &[u8], precision: i32, conversion: u8) -> Outcome<Vec<u8>> {
        assert!(
            flags.iter().all(|flag| b"+ #".contains(flag)) && b"aAeEfFgG".contains(&conversion)
        );
        let format = [b"%", flags, b".*L", &[conversion, 0]].concat();
        let mut buffer = vec![0u8; MAX_PRINTED + precision.max(0) as usize];
        let (start, size) = (buffer.as_mut_ptr() as u64, buffer.len() as u64);
        let integers = [start, size, format.as_ptr() as u64, precision as u64];
        // SAFETY: the format takes an `int` and a `long double`, and at most `size` bytes are written.
        let result = unsafe { invoke(host!(snprintf), integers, [self; 3], false) }?;
        buffer.truncate((result.integer as i32).max(0) as usize);
        Ok(buffer)
    }
}

/// What a function of the host has returned, as a number or as an integer.
#[derive(Default)]
struct Returned {
    number: LongDouble,
    integer: u64,
    errno: Option<Errno>,
}

/// Calls a function with `integers` in registers and `numbers` on the stack (System V ABI for AMD64,
/// section 3.2.3). It ignores those that it has no parameters for.
///
/// # Safety
/// The arguments must be valid for `function`, and `returns_number` must say whether it returns a
/// `long double`.
#[cfg_attr(not(target_arch = "x86_64"), allow(unused))]
unsafe fn invoke(
    function: HostFunction,
    integers: [u64; 4],
    numbers: [LongDouble; 3],
    returns_number: bool,
) -> Outcome<Returned> {
    if !cfg!(target_arch = "x86_64") {
        return unsupported(OTHER_HOST);
    }
    let mut result = Returned::default();
    let number = if returns_number { &raw mut result.number } else { std::ptr::null_mut() };
    // SAFETY: the stack stays aligned and is restored, the x87 stack is left empty, the callee
    // preserves `r12`, and `errno` is this thread's own.
    #[cfg(target_arch = "x86_64")]
    unsafe {
        let errno = libc::__errno_location();
        errno.write(0);
        std::arch::asm!(
            "push qword ptr [r10 + 40]",
            "push qword ptr [r10 + 32]",
            "push qword ptr [r10 + 24]",
            "push qword ptr [r10 + 16]",
            "push qword ptr [r10 + 8]",
            "push qword ptr [r10]",
            "call r11",
            "add rsp, 48",
            "test r12, r12",
            "jz 2f",
            "fstp tbyte ptr [r12]",
            "2:",
            in("rdi") integers[0],
            in("rsi") integers[1],
            in("rdx") integers[2],
            in("rcx") integers[3],
            in("r10") numbers.as_ptr(),
            in("r11") function,
            in("r12") number,
            // A variadic function is told that no vector register has an argument.
            inout("rax") 0u64 => result.integer,
            clobber_abi("C"),
        );
        result.errno = Some(errno.read()).filter(|&value| value != 0).map(Errno);
    }
    Ok(result)
}
