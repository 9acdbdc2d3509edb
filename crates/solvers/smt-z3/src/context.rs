// SPDX-License-Identifier: Apache-2.0
//! A Z3 context and the safe wrappers around the C calls that the `z3` crate does not cover.

use std::ffi::{CStr, CString};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, PoisonError};

use smt::Error;
use steps::Cost;
use z3::ast::Ast;
use z3_sys::*;

use crate::release::{self, REQUIRED};
use crate::watchdog::Watchdog;

/// Creating a context of Z3.
const Z3_CONTEXT_COST: Cost = Cost::new(15_000_000);

/// The release of the loaded library.
fn loaded_release() -> String {
    // SAFETY: it is that function.
    unsafe { release::of(Z3_get_version) }
}

/// The solver's name and version, such as `Z3 5.4.1`.
pub fn version() -> String {
    format!("Z3 {}", loaded_release())
}

/// Checks that the loader has chosen the release of Z3 that this crate was built for. No solver
/// answers a query on another.
///
/// # Errors
/// If it is another release. The message says what to do.
pub fn check_version() -> Result<(), String> {
    let found = loaded_release();
    if found == REQUIRED {
        return Ok(());
    }
    Err(format!(
        "Z3 {found} is loaded, but Z3 {REQUIRED} is required; remove the other libz3 from \
         LD_LIBRARY_PATH and LD_PRELOAD, or install cpa-tools again"
    ))
}

pub(crate) fn c_string(s: &str) -> CString {
    CString::new(s.replace('\0', "")).unwrap_or_default()
}

/// The text of a string that Z3 owns.
pub(crate) fn text(s: Z3_string) -> String {
    if s.is_null() {
        return String::new();
    }
    // SAFETY: Z3 returns null-terminated strings that live until the next call.
    unsafe { CStr::from_ptr(s) }.to_string_lossy().into_owned()
}

/// Classifies an error that Z3 reports only by its message.
pub(crate) fn classify(message: String) -> Error {
    let lower = message.to_lowercase();
    if lower.contains("out of memory") || lower.contains("memout") || lower.contains("max. memory")
    {
        Error::OutOfMemory
    } else if ["cancel", "interrupt", "timeout", "rlimit"].iter().any(|w| lower.contains(w)) {
        Error::GaveUp(message)
    } else {
        Error::Solver(message)
    }
}

/// Serialises context creation: Z3 initialises its global tables without synchronisation.
static CREATION: Mutex<()> = Mutex::new(());

/// Turns a panic into an error: the `z3` crate unwraps the results of term constructors, which fail
/// when memory runs out.
pub(crate) fn catching<T>(call: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(call))
        .unwrap_or_else(|_| Err(Error::Solver("a term could not be built".to_owned())))
}

/// The type of a reference-counted Z3 object.
pub(crate) trait RefCounted: Copy {
    const INC: unsafe extern "C" fn(Z3_context, Self);
    const DEC: unsafe extern "C" fn(Z3_context, Self);
}

macro_rules! ref_counted {
    ($($ty:ty: $inc:ident, $dec:ident;)*) => {$(
        impl RefCounted for $ty {
            const INC: unsafe extern "C" fn(Z3_context, Self) = $inc;
            const DEC: unsafe extern "C" fn(Z3_context, Self) = $dec;
        }
    )*};
}

ref_counted! {
    Z3_apply_result: Z3_apply_result_inc_ref, Z3_apply_result_dec_ref;
    Z3_ast_vector: Z3_ast_vector_inc_ref, Z3_ast_vector_dec_ref;
    Z3_func_entry: Z3_func_entry_inc_ref, Z3_func_entry_dec_ref;
    Z3_func_interp: Z3_func_interp_inc_ref, Z3_func_interp_dec_ref;
    Z3_goal: Z3_goal_inc_ref, Z3_goal_dec_ref;
    Z3_model: Z3_model_inc_ref, Z3_model_dec_ref;
    Z3_params: Z3_params_inc_ref, Z3_params_dec_ref;
    Z3_solver: Z3_solver_inc_ref, Z3_solver_dec_ref;
    Z3_stats: Z3_stats_inc_ref, Z3_stats_dec_ref;
    Z3_tactic: Z3_tactic_inc_ref, Z3_tactic_dec_ref;
}

/// An owning reference to a Z3 object. Keeps the context alive.
pub(crate) struct Owned<T: RefCounted> {
    pub(crate) raw: T,
    context: z3::Context,
}

impl<T: RefCounted> Drop for Owned<T> {
    fn drop(&mut self) {
        // SAFETY: releases the reference taken by `Context::own`.
        unsafe { T::DEC(self.context.get_z3_context(), self.raw) };
    }
}

/// A Z3 context whose calls can be interrupted.
pub(crate) struct Context {
    /// Interrupts calls on this context from another thread. Declared first, so that the thread is
    /// joined before the context is deleted.
    pub(crate) watchdog: Watchdog,
    pub(crate) z3: z3::Context,
}

impl Context {
    /// Creates a Z3 context that reports errors instead of exiting the process. Fails if no memory
    /// is left, or the library is another release.
    pub(crate) fn new() -> Result<Self, Error> {
        check_version().map_err(Error::Solver)?;
        steps::charge(Z3_CONTEXT_COST, 1);
        let _guard = CREATION.lock().unwrap_or_else(PoisonError::into_inner);
        // SAFETY: the configuration is deleted after its use; `z3::Context` takes ownership.
        unsafe {
            let config = Z3_mk_config().ok_or(Error::OutOfMemory)?;
            let raw = Z3_mk_context_rc(config);
            Z3_del_config(config);
            let raw = raw.ok_or(Error::OutOfMemory)?;
            // The default handler exits the process.
            Z3_set_error_handler(raw, None);
            Ok(Context { watchdog: Watchdog::new(raw), z3: z3::Context::from_raw(raw) })
        }
    }

    pub(crate) fn raw(&self) -> Z3_context {
        self.z3.get_z3_context()
    }

    /// The error of the last call.
    pub(crate) fn error(&self) -> Result<(), Error> {
        // SAFETY: the context is alive.
        unsafe {
            match Z3_get_error_code(self.raw()) {
                ErrorCode::Ok => Ok(()),
                ErrorCode::MemoutFail => Err(Error::OutOfMemory),
                code => Err(classify(text(Z3_get_error_msg(self.raw(), code)))),
            }
        }
    }

    /// The result of the last call, or its error.
    pub(crate) fn checked<T>(&self, result: Option<T>) -> Result<T, Error> {
        self.error()?;
        result.ok_or_else(|| Error::Solver("no result".to_owned()))
    }

    /// Wraps the raw term that the last Z3 call returned, incrementing its reference count. Fails
    /// if that call failed.
    ///
    /// # Safety
    /// `ast` is the result of the last call in this context, and has the sort of `A`.
    pub(crate) unsafe fn wrap<A: Ast>(&self, ast: Option<Z3_ast>) -> Result<A, Error> {
        // SAFETY: guaranteed by the caller.
        Ok(unsafe { A::wrap(&self.z3, self.checked(ast)?) })
    }

    /// Wraps the raw object that the last Z3 call returned, incrementing its reference count. Fails
    /// if that call failed.
    ///
    /// # Safety
    /// `object` is the result of the last call in this context.
    pub(crate) unsafe fn own<T: RefCounted>(&self, object: Option<T>) -> Result<Owned<T>, Error> {
        let raw = self.checked(object)?;
        // SAFETY: guaranteed by the caller.
        unsafe { T::INC(self.raw(), raw) };
        Ok(Owned { raw, context: self.z3.clone() })
    }

    /// Applies an n-ary constructor such as `Z3_mk_and` to terms of this context.
    pub(crate) fn nary<'a, A: Ast + 'a>(
        &self,
        make: unsafe extern "C" fn(Z3_context, u32, *const Z3_ast) -> Option<Z3_ast>,
        operands: impl IntoIterator<Item = &'a A>,
    ) -> Result<A, Error> {
        let operands: Vec<Z3_ast> = operands.into_iter().map(A::get_z3_ast).collect();
        // SAFETY: the operands are borrowed for the duration of the call.
        unsafe { self.wrap(make(self.raw(), operands.len() as u32, operands.as_ptr())) }
    }

    pub(crate) fn truth<A: Ast>(&self, value: bool) -> Result<A, Error> {
        let make = if value { Z3_mk_true } else { Z3_mk_false };
        // SAFETY: the context is alive.
        unsafe { self.wrap(make(self.raw())) }
    }

    /// The function symbol of an application.
    ///
    /// # Safety
    /// `ast` is a live application of this context.
    pub(crate) unsafe fn declaration(&self, ast: Z3_ast) -> Result<Z3_func_decl, Error> {
        // SAFETY: guaranteed by the caller.
        self.checked(unsafe {
            Z3_get_app_decl(self.raw(), self.checked(Z3_to_app(self.raw(), ast))?)
        })
    }

    pub(crate) fn symbol(&self, name: &str) -> Result<Z3_symbol, Error> {
        // SAFETY: the string outlives the call; symbols are not reference-counted.
        self.checked(unsafe { Z3_mk_string_symbol(self.raw(), c_string(name).as_ptr()) })
    }
}
