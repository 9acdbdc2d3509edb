// SPDX-License-Identifier: Apache-2.0
//! Functions and objects that have no definition, model or entry.

use std::collections::BTreeSet;
use std::sync::Arc;

use c_expand::{Assumption, Place, Val};
use c_sema::layout::size_align;
use c_sema::types::Type;
use c_spec::Fact;
use c_syntax::ast::Expr;
use cfa::{
    Check, CmpOp, Construct, ExprId, Fault, HavocOrigin, Options, Query, UndefinedFunctions,
};

use crate::callbacks::{query_addresses, refuse_call};
use crate::caller::{clobber_errno, fail, over_approximate, unusual_choice};
use crate::entries::{has_pointers, is_namesake};
use crate::{Call, Caller, may_be_written, names};

/// The most functions that an assumption lists.
const MAX_NAMES: usize = 8;

/// The most pointers that are checked in one structure that is passed by value.
const MAX_MEMBER_POINTERS: usize = 256;

/// What a call of a function without a definition, model or entry does, apart from its result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Treatment {
    /// The call is not supported.
    Refused,
    /// The function belongs to the compiler or the verifier, and does nothing that the program can
    /// observe.
    Harmless,
    /// The function belongs to the C library, and is assumed to change only `errno`.
    SkippedInLibrary,
    /// The call behaves as the user's option for undefined functions says, and its values are inputs.
    Assumed(UndefinedFunctions),
    /// The function belongs to an installed library. It has the effects that the option says, but
    /// the real function chooses the values, so no counterexample may depend on them.
    Installed(UndefinedFunctions),
}

impl Treatment {
    /// Chooses the treatment of a call of an undefined function, and emits the call's checks and
    /// its effect on `errno`, or else its unsupported edge.
    pub fn begin(
        out: &mut impl Caller,
        call: &Call<'_>,
        values: &[Val],
        has_memory_checks: bool,
    ) -> Self {
        let treatment = Self::of(out, call, values);
        if !matches!(treatment, Self::Refused | Self::Harmless) {
            check_unspecified_call(out, call, values, has_memory_checks);
        }
        if treatment != Self::Harmless {
            out.call_model("__descriptors_any", Vec::new());
        }
        match treatment {
            Self::Refused => {
                let name = call.name.into();
                let construct = if is_in_library(out, call) {
                    crate::unmodelled_call(name)
                } else if may_name_program(call.name, out.options()) {
                    // It may even start a thread with one of those functions.
                    Construct::UndefinedCall(name).interfering()
                } else {
                    Construct::UndefinedCall(name)
                };
                refuse_call(out, construct, values);
            }
            Self::Installed(_) => {
                query_addresses(out, values);
                clobber_errno(out);
            }
            Self::SkippedInLibrary | Self::Assumed(_) => clobber_errno(out),
            Self::Harmless => {}
        }
        treatment
    }

    fn of(out: &impl Caller, call: &Call<'_>, values: &[Val]) -> Self {
        let options = out.options();
        let (name, meaning) = (call.name, options.undefined_functions);
        if call.declared.is_none() && names::may_be_operator(name) || names::belongs_to_cbmc(name) {
            return Self::Refused;
        }
        if names::is_side_effect_free(name) && !is_namesake(call) {
            return Self::Harmless;
        }
        let (in_library, firmware) = (is_in_library(out, call), &options.firmware);
        let mut masks = firmware.critical_sections.iter().chain(&firmware.mask_functions);
        let is_helper = call.model.is_some() && name.starts_with("__");
        let is_special = (in_library || is_helper || is_reserved(name, values, options))
            && !masks.any(|pair| pair.mask == name || pair.unmask == name);
        match meaning {
            UndefinedFunctions::Error => Self::Refused,
            UndefinedFunctions::Havoc | UndefinedFunctions::Competition if is_special => {
                Self::Refused
            }
            _ if in_library => Self::SkippedInLibrary,
            _ if is_installed(out) => Self::Installed(meaning),
            _ => Self::Assumed(meaning),
        }
    }

    /// The option that says which effects the call has, if it applies.
    pub fn assumed_effects(self) -> Option<UndefinedFunctions> {
        match self {
            Self::Assumed(meaning) | Self::Installed(meaning) => Some(meaning),
            Self::Refused | Self::Harmless | Self::SkippedInLibrary => None,
        }
    }

    /// The result of the call. It is an input only if the function's behaviour is assumed.
    pub fn result(self, out: &mut impl Caller, call: &Call<'_>) -> Val {
        if call.declared.is_none() && names::may_be_operator(call.name) {
            return Val::opaque(Type::Unknown("result of an unknown builtin"));
        }
        let (function, machine) = (Arc::from(call.name), out.machine());
        let ty = call.declared.as_ref().map_or(Type::int(machine), |declared| declared.ret.clone());
        let (what, is_scalar) = (format!("result of '{function}'"), ty.storage(machine).is_some());
        let origin = match self {
            _ if ty == Type::Void => return Val::Void,
            _ if ty.is_multiword() => return out.unmodelled(&what, &ty),
            Self::Assumed(_) if is_scalar => HavocOrigin::Nondet { function },
            Self::Assumed(_) => HavocOrigin::Output { function },
            Self::Refused | Self::Harmless | Self::SkippedInLibrary | Self::Installed(_) => {
                HavocOrigin::Unmodelled { what: what.into() }
            }
        };
        out.any_value(origin, &ty)
    }
}

/// Whether a function without a body may refer to the program's functions and objects by their names,
/// because nothing is known or assumed about it.
pub fn may_name_program(name: &str, options: &Options) -> bool {
    let is_refused = match options.undefined_functions {
        UndefinedFunctions::Error => true,
        UndefinedFunctions::Havoc => is_reserved(name, &[], options),
        UndefinedFunctions::Skip | UndefinedFunctions::Competition => false,
    };
    let is_known = names::is_function(name)
        || names::belongs_to_implementation(name)
        || Fact::NeverReturns.holds_for(name)
        || name == names::ERRNO_LOCATION
        || cfa::assertions::AssertionFunction::named(name).is_some();
    Fact::LinksCode.holds_for(name) || is_refused && !is_known
}

/// Whether a function is one of glibc, of any version.
fn is_in_library(out: &impl Caller, call: &Call<'_>) -> bool {
    names::is_function(call.name) && !is_namesake(call)
        || out.machine().has_glibc() && is_in_standard_header(out)
}

/// Whether the called function belongs to an installed library, and so is no stub of a harness.
fn is_installed(out: &impl Caller) -> bool {
    crate::installed::is_installed(out.system_header(), out.options())
}

/// Whether a header of the C library declares the called function.
fn is_in_standard_header(out: &impl Caller) -> bool {
    out.system_header().is_some_and(c_spec::library::has_header)
}

/// Whether a function may have a meaning that the implementation defines. Libraries for glibc use reserved
/// names for themselves, and so does the kernel code among the competition's tasks.
fn is_reserved(name: &str, values: &[Val], options: &Options) -> bool {
    let is_float =
        |value: &Val| matches!(value, Val::Int(_, ty) | Val::Opaque(ty, _) if ty.is_float());
    let may_be_ordinary = options.undefined_functions == UndefinedFunctions::Competition
        || options.machine.has_glibc() && !names::may_belong_to_toolchain(name);
    name.starts_with("__")
        && (!may_be_ordinary
            || names::belongs_to_implementation(name)
            || values.iter().any(is_float))
}

/// Whether a function may get writable memory through an argument, even one that is a pointer cast to
/// another type.
pub fn may_write(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) -> bool {
    call.args.iter().zip(values).any(|(&arg, value)| {
        let mut inner = arg;
        while let Expr::Cast(_, below) = call.ast.expr(inner) {
            inner = *below;
        }
        let is_literal = matches!(call.ast.expr(inner), Expr::Str(_) | Expr::Number(_));
        may_be_written(call.ast, out.exprs(), arg, value)
            || inner != arg
                && !is_literal
                && matches!(out.type_of(inner).decayed(), Type::Pointer(_) | Type::Unknown(_))
    })
}

/// Checks the arguments of a function that has no body, model or entry. Each pointer must be live
/// and within its object. What a library does with a pointer is an `UncheckedCall`, whereas a stub
/// is assumed to use it validly.
pub fn check_unspecified_call(
    out: &mut impl Caller,
    call: &Call<'_>,
    values: &[Val],
    has_memory_checks: bool,
) {
    let in_c_library = is_in_library(out, call);
    // The extensions of other C libraries, such as `itoa`, have no entries.
    if !in_c_library && is_in_standard_header(out) {
        return fail(out, Fault::UncheckedCall);
    }
    if !has_memory_checks {
        return;
    }
    if out.options().undefined_functions != UndefinedFunctions::Competition {
        for value in values {
            if let Val::Int(pointer, Type::Pointer(pointee)) = value
                && !matches!(**pointee, Type::Function(_))
                && out.exprs().as_const(*pointer).is_none()
                && !matches!(out.exprs().as_address(*pointer), Some((_, 0)))
            {
                out.check(Check::Passable(*pointer));
            } else if let Val::Aggregate(place, ty @ Type::Record(_)) = value {
                check_member_pointers(out, call, place, ty);
            }
        }
    }
    let gets_pointer = values.iter().any(|value| match value {
        Val::Aggregate(_, ty @ Type::Record(_)) => has_pointers(ty, out.records()),
        _ => matches!(value, Val::Int(_, Type::Pointer(_) | Type::VaList)),
    });
    if in_c_library || is_installed(out) {
        let mut params = call.declared.iter().flat_map(|declared| &declared.params);
        if gets_pointer || params.any(|ty| matches!(ty, Type::Pointer(_))) {
            fail(out, Fault::UncheckedCall);
        }
        if gets_pointer && !in_c_library {
            out.rely_on(Assumption::NoRelease);
        }
    } else if gets_pointer {
        out.rely_on(Assumption::ValidArguments);
    }
}

/// Checks the pointers in the structure at `place`, which is passed by value. Copying a dangling member
/// is no error (C17 6.2.6.1p6) and the callee may ignore it, so such a check stays open.
fn check_member_pointers(out: &mut impl Caller, call: &Call<'_>, place: &Place, ty: &Type) {
    let Some(offsets) = pointer_offsets(out, ty) else {
        return fail(out, Fault::UncheckedCall);
    };
    if offsets.is_empty() {
        return;
    }
    let uses_members = unusual_choice(out);
    out.when(uses_members, |out| {
        over_approximate(out, &format!("whether '{}' uses the pointers in a structure", call.name));
        for pointer in load_pointers(out, place, offsets) {
            out.check(Check::Passable(pointer));
        }
    });
}

/// The pointers at some `offsets` in `place`.
pub(crate) fn load_pointers(
    out: &mut impl Caller,
    place: &Place,
    offsets: BTreeSet<u64>,
) -> Vec<ExprId> {
    let word = out.machine().size_type();
    let load = |offset| {
        let member = place.offset(out.exprs(), offset);
        c_expand::places::load(out, &member, word, None)
    };
    offsets.into_iter().map(load).collect()
}

/// The offsets of the pointers to objects in a value of type `ty`; `None` if there are too many.
pub(crate) fn pointer_offsets(out: &impl Caller, ty: &Type) -> Option<BTreeSet<u64>> {
    let mut offsets = BTreeSet::new();
    match ty {
        Type::Pointer(pointee) if !matches!(**pointee, Type::Function(_)) => {
            offsets.insert(0);
        }
        Type::Array(element, Some(length)) => {
            let (size, _) = size_align(element, out.records(), out.machine())?;
            for offset in pointer_offsets(out, element)? {
                let indices = (0..*length).take(MAX_MEMBER_POINTERS + 1);
                offsets.extend(indices.map(|index| index * size + offset));
            }
        }
        &Type::Record(index) => {
            for member in out.records()[index].members.iter().flatten() {
                let inner = pointer_offsets(out, &member.ty)?;
                offsets.extend(inner.into_iter().map(|offset| member.bit / 8 + offset));
            }
        }
        _ => {}
    }
    (offsets.len() <= MAX_MEMBER_POINTERS).then_some(offsets)
}

/// Lets the callee keep what `value`, its argument at `position`, leads to on the heap.
///
/// An unmodelled pointer becomes a root. It may be the address of any object or of none, so neither
/// a proof nor a counterexample for leaks can rely on what the callee does.
pub fn may_keep<C: Caller>(out: &mut C, call: &Call<'_>, position: usize, value: &Val) {
    if !out.is_checked(Fault::MemoryLeak) && !out.is_checked(Fault::UnfreedMemory) {
        return;
    }
    let keep = |out: &mut C| {
        let what = format!("whether '{}' keeps a pointer that it is given", call.name);
        let kept = out.unmodelled(&what, &Type::Int(out.machine().size_type()));
        let (kept, _) = out.integer(kept);
        out.add_leak_root(kept);
    };
    let word = out.machine().size_type();
    let pointer = match *value {
        Val::Int(_, Type::VaList) => return keep(out),
        Val::Aggregate(_, ref ty) if has_pointers(ty, out.records()) => return keep(out),
        Val::Int(value, Type::Pointer(_) | Type::Int(_))
            if out.exprs().ty(value).bits >= word.bits && out.exprs().as_const(value).is_none() =>
        {
            out.exprs().cast(value, word)
        }
        _ => return,
    };
    match call.pointee_before_casts(out, position) {
        Some(Type::Function(_)) => {}
        Some(pointee) if has_pointers(&pointee, out.records()) => out.when(pointer, keep),
        _ if out.exprs().as_address(pointer).is_some() => {}
        pointee => {
            let mut is_allocated = out.query(Query::DynamicSize, pointer);
            // An object without bytes has no dynamic size either.
            if pointee.is_some() {
                let is_unknown = out.query(Query::IsUnknown, pointer);
                let is_known = out.exprs().not(is_unknown);
                let size = out.query(Query::Size, pointer);
                let exprs = out.exprs();
                let is_dynamic = exprs.cmp(CmpOp::Eq, size, is_allocated);
                let has_object = exprs.and(pointer, is_known);
                is_allocated = exprs.and(has_object, is_dynamic);
            }
            out.when(is_allocated, keep);
        }
    }
}

/// The sentence for the report that states what is assumed about the `called` functions without a
/// body; `None` if there are none.
pub fn describe_undefined_functions(
    called: &BTreeSet<String>,
    meaning: UndefinedFunctions,
) -> Option<String> {
    let names =
        Vec::from_iter(called.iter().take(MAX_NAMES).map(|name| format!("'{name}'"))).join(", ");
    let subject = match called.len() {
        0 => return None,
        1 => format!("{names}, which has no body,"),
        2..=MAX_NAMES => format!("{names} have no body; each"),
        count => format!("{names} and {} more have no body; each", count - MAX_NAMES),
    };
    let effect = match meaning {
        UndefinedFunctions::Havoc => {
            "modifies only what its arguments reach, and calls only functions that it finds there"
        }
        _ => "modifies no program state, and does not call back",
    };
    Some(format!("{subject} returns any value, {effect}"))
}
