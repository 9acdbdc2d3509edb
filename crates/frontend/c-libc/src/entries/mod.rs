// SPDX-License-Identifier: Apache-2.0
//! The expansion of a [`c_spec::Entry`] at a call: checks of what it requires, then its effects.
//!
//! What an entry leaves open is an unmodelled value, which proofs cover and on which no
//! counterexample may depend. The effects select among such values by conditional expressions and
//! not by branches, so that an execution passes the call without knowing them.
//!
//! | Module | Role |
//! |---|---|
//! | `operands` | arguments, expressions and places, as they are before the call |
//! | `requirements` | the checks |
//! | `inspection` | the checks that what a call reads is initialised |
//! | `effects` | the order of the effects, callbacks, and the state of the library |
//! | `implicit` | hidden state, standard streams, locks and waits |
//! | `values` | results and stored values |
//! | `statics`, `handles` | results in static storage; handles |
//! | `promises` | the clauses that come from declarations |
//! | `writes` | the contents of written memory |

mod effects;
mod handles;
mod implicit;
mod inspection;
mod operands;
mod promises;
mod requirements;
mod statics;
mod values;
mod writes;

pub use writes::has_pointers;

use c_expand::{Assumption, Val};
use c_sema::types::{FunctionType, Type};
use c_spec::{Alias, Clause, Entry, Expr, Fact, Keeping, Specifications, State, Structure, Timing};
use c_syntax::error::LoadError;
use cfa::{
    BinOp, CmpOp, Construct, ExprId, Fault, HavocOrigin, Op, Options, UndefinedFunctions,
    plain_name,
};

use self::operands::Scalar;
use crate::aliases::target_of;
use crate::behaviours::call_that_writes_later;
use crate::caller::{fail, over_approximate};
use crate::streams::prepare_streams;
use crate::{Call, Caller, called_name, names};

pub(crate) use self::implicit::Observations;
pub use self::promises::PromisedCall;
pub(crate) use self::statics::keeps_static_results;

/// Parses the user's specification files. The user's entries take precedence over the built-in
/// entries of the C library.
///
/// # Errors
///
/// A mistake in one of the user's files.
pub fn specifications(options: &Options) -> Result<Specifications, LoadError> {
    let mut all = Specifications::default();
    for file in &options.specifications {
        all.add(&file.name, &file.text)
            .map_err(|error| LoadError::Specification(error.to_string()))?;
    }
    Ok(all)
}

/// The specification entry for a call of `name`, a function without a body or a model: the user's
/// entry, or else the library's. If `meaning` is `Skip`, a library entry that would make the call
/// unsupported is ignored, unless it starts a thread.
pub fn entry_for<'s>(
    specifications: &'s Specifications,
    name: &str,
    meaning: UndefinedFunctions,
) -> Option<&'s Entry> {
    if specifications.describes(name) {
        return specifications.entry(name);
    }
    let entry = c_spec::library::entry(target_of(name))?;
    let starts_thread =
        |clause| matches!(clause, &Clause::Calls { timing: Timing::Concurrently, .. });
    let is_refused = |clause: &Clause| match clause {
        Clause::Changes(state) => matches!(state, State::Environment | State::Rounding),
        _ => {
            matches!(clause, Clause::Unsupported(_) | Clause::Scans(_))
                || LaterEffect::of(clause) != LaterEffect::None
        }
    };
    // What the user asks to skip is not refused, unless it may start a thread.
    let is_skipped = meaning == UndefinedFunctions::Skip
        && entry.clauses.iter().any(is_refused)
        && !entry.clauses.iter().any(starts_thread);
    (!is_skipped).then_some(entry)
}

/// The alias definition for `name`, if any. A builtin prefix is ignored unless the specifications
/// describe the full name.
pub fn alias_for<'s>(specifications: &'s Specifications, name: &str) -> Option<&'s Alias> {
    specifications.alias(if specifications.describes(name) { name } else { plain_name(name) })
}

/// Whether the callee merely shares its name with a library function, because it is declared with
/// another number of parameters, as in `int read(void)`.
pub(crate) fn is_namesake(call: &Call<'_>) -> bool {
    let entry = c_spec::library::entry(plain_name(call.name));
    let (Some(entry), Some(declared)) = (entry, &call.declared) else { return false };
    let count = declared.params.len();
    !declared.unspecified
        && !declared.variadic
        && (count < entry.required || count > entry.required && !entry.is_variadic)
        && !call.specifications.describes(call.name)
        && !names::has_global_effects(call.name)
}

/// Emits the checks and effects of the callee's specification entry, and returns the call's result.
/// Returns `None` and emits nothing if there is no entry. Among the arguments `values`, a
/// [`Val::Void`] stands for a string literal.
pub fn expand_entry(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) -> Option<Val> {
    let returns_number = call.declared.as_ref().is_some_and(|ty| ty.ret.integer().is_some());
    let name = match call.name {
        // Headers select the variant of POSIX by an assembler label.
        "strerror_r" if returns_number && !call.specifications.describes(call.name) => {
            "__xpg_strerror_r"
        }
        name => name,
    };
    let entry = entry_for(&call.specifications, name, out.options().undefined_functions)
        .or_else(|| c_spec::installed::entry(out.system_header()?, name))?;
    // An alias gets here only with too few arguments.
    if is_namesake(call) || alias_for(&call.specifications, call.name).is_some() {
        return None;
    }
    prepare_streams(out, call, values);
    if Fact::ProtectsPages.holds_for(name) {
        crate::mappings::protect_pages(out, values);
    }
    let mut expansion = Expansion::new(out, call, entry, values, Extent::Effects);
    if expansion.is_users() {
        expansion.out.rely_on(Assumption::Specified(call.name.into(), entry.position.to_string()));
    }
    let mut clauses = Vec::from_iter(&entry.clauses);
    if entry.needs_glibc && !expansion.out.machine().has_glibc() {
        if !clauses.iter().all(|clause| is_portable(clause)) {
            expansion.refuse("a function that is specified only for glibc", LaterEffect::None);
            return Some(expansion.any_result());
        }
        clauses.retain(|clause| !matches!(clause, Clause::Returns(_)));
    }
    let result = expansion.check_head().and_then(|()| expansion.block(&clauses));
    Some(result.unwrap_or_else(|| expansion.any_result()))
}

/// Emits only the precondition checks of `entry`, for a call whose effects come from a C model.
pub(crate) fn check_entry(out: &mut impl Caller, call: &Call<'_>, entry: &Entry, values: &[Val]) {
    let mut expansion = Expansion::new(out, call, entry, values, Extent::Checks);
    let prints = entry.clauses.iter().any(|clause| matches!(clause, Clause::Prints(_)));
    if (expansion.checks_memory || prints) && expansion.check_head().is_some() {
        expansion.block(&Vec::from_iter(&entry.clauses));
    }
}

/// For a call of a model, emits the effects that no parameter shows, as the function's
/// specification entry lists them.
pub(crate) fn implicit_effects(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    if let Some(entry) = c_spec::library::entry(target_of(call.name)) {
        let clauses = Vec::from_iter(&entry.clauses);
        Expansion::new(out, call, entry, values, Extent::Checks).implicit_effects(&clauses);
    }
}

/// Emits the implicit effects of a macro of `<ctype.h>`, given its call of `__ctype_b_loc` or the like.
pub fn read_character_table(out: &mut impl Caller, call: &Call<'_>) {
    if let Some(entry) = c_spec::library::entry(call.name) {
        Expansion::new(out, call, entry, &[], Extent::Checks).read_character_table();
    }
}

/// For a call of a model, invalidates the static results of the functions that have no model.
pub(crate) fn invalidate_results(out: &mut impl Caller, call: &Call<'_>, values: &[Val]) {
    if let Some(entry) = c_spec::library::entry(target_of(call.name)) {
        Expansion::new(out, call, entry, values, Extent::Checks).invalidate(&entry.all_clauses());
    }
}

/// Whether a clause of a glibc-specific entry is harmless with another C library: the clause either
/// applies there too, or only narrows the result.
fn is_portable(clause: &Clause) -> bool {
    matches!(
        clause,
        Clause::Reads(_)
            | Clause::Uses(..)
            | Clause::Returns(_)
            | Clause::Changes(State::Streams)
            | Clause::KeepsErrno
            | Clause::Implicit(_)
            | Clause::Lends(_)
            | Clause::Invalidates(_)
    )
}

/// What an unsupported call may do after it has returned. Each variant includes those before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LaterEffect {
    None,
    /// The library may write memory that the call was given.
    Writes,
    /// The library may call a function of the program.
    Calls,
}

impl LaterEffect {
    /// What `clause` lets the library do after the call has returned.
    fn of(clause: &Clause) -> Self {
        match clause {
            Clause::Keeps(Keeping::Writable(_)) => Self::Writes,
            Clause::Calls { timing: Timing::Later | Timing::Concurrently, .. } => Self::Calls,
            _ => Self::None,
        }
    }
}

/// How much of an entry is expanded.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Checks,
    /// The checks and the effects.
    Effects,
    /// Single clauses that come from the declaration of a function.
    Declaration,
}

/// The state of translating a specification entry to CFA code for one call. A method returns `None`
/// after it has refused the call, or reported that the entry does not fit the call.
struct Expansion<'e, 'c, C> {
    out: &'e mut C,
    call: &'e Call<'c>,
    /// The name for messages.
    name: &'e str,
    entry: &'e Entry,
    arguments: &'e [Val],
    /// The type of the function, unless it is declared implicitly.
    declared: Option<FunctionType>,
    extent: Extent,
    checks_memory: bool,
    /// The operands and lengths of strings that have been computed on every path to here.
    known: Vec<(Expr, Scalar)>,
    /// Whether the current expression of the entry is evaluated only conditionally, as on the right
    /// of `&&`, so that its pointers may be null.
    is_guarded: bool,
    /// The result, once it is chosen and if it is a scalar.
    result: Option<Scalar>,
    /// The names of the storages (from the clause `lends NAME`) to which the static results that
    /// are being chosen belong.
    lends: Vec<&'e str>,
}

impl<'e, 'c, C: Caller> Expansion<'e, 'c, C> {
    fn new(
        out: &'e mut C,
        call: &'e Call<'c>,
        entry: &'e Entry,
        arguments: &'e [Val],
        extent: Extent,
    ) -> Self {
        Expansion {
            name: plain_name(called_name(call.name)),
            declared: out.prototype().or_else(|| call.declared.clone()),
            checks_memory: out.checks_reads(),
            out,
            call,
            entry,
            arguments,
            extent,
            known: Vec::new(),
            is_guarded: false,
            result: None,
            lends: Vec::new(),
        }
    }

    fn is_users(&self) -> bool {
        self.extent == Extent::Effects && self.call.specifications.describes(self.call.name)
    }

    fn result_type(&self) -> Type {
        let implicit = Type::int(self.out.machine());
        self.declared.as_ref().map_or(implicit, |declared| declared.ret.clone())
    }

    fn any_result(&mut self) -> Val {
        let (what, ty) = (format!("result of '{}'", self.name), self.result_type());
        match ty {
            Type::Void => Val::Void,
            _ if ty.is_multiword() => self.out.unmodelled(&what, &ty),
            _ => self.out.any_value(HavocOrigin::Unmodelled { what: what.into() }, &ty),
        }
    }

    fn check_head(&mut self) -> Option<()> {
        let (required, given) = (self.entry.required, self.arguments.len());
        if self.is_users()
            && let Some(declared) = &self.declared
            && !declared.unspecified
        {
            let count = declared.params.len();
            if count != required {
                return self.mismatch(format!("it has {required} parameters instead of {count}"));
            }
            if declared.variadic != self.entry.is_variadic {
                return self.mismatch("only one of the two has '...'");
            }
        }
        if given < required {
            return self.mismatch(format!("it has {required} parameters, and the call {given}"));
        }
        Some(())
    }

    /// Handles an entry that does not fit the call for the reason `why`, and returns `None`. A
    /// user's entry yields an input error; any other yields an unsupported edge or a failing
    /// `UncheckedCall` guard.
    fn mismatch<T>(&mut self, why: impl AsRef<str>) -> Option<T> {
        let (name, why) = (self.name, why.as_ref());
        if self.is_users() {
            let position = &self.entry.position;
            let problem = format!("the entry at {position} does not fit '{name}': {why}");
            self.out.reject(problem, "correct the entry or the declaration");
        } else if self.extent == Extent::Effects {
            self.refuse(&format!("its specification does not fit: {why}"), LaterEffect::None);
        } else {
            fail(self.out, Fault::UncheckedCall);
        }
        None
    }

    /// Makes the call unsupported.
    fn refuse(&mut self, reason: &str, later: LaterEffect) {
        let explained = |call: Construct| Construct::Explained(call.into(), reason.into());
        let mut construct = if self.is_users() {
            explained(Construct::UndefinedCall(self.name.into()))
        } else if later == LaterEffect::Writes {
            call_that_writes_later(self.name, reason)
        } else {
            explained(crate::unmodelled_call(self.name.into()))
        };
        if later != LaterEffect::None {
            construct = construct.interfering();
        }
        crate::callbacks::refuse_call(self.out, construct, self.arguments);
    }

    /// Emits the checks of `clauses` and then, unless only checks are wanted, their effects. A
    /// `when` clause splits the expansion into cases. Returns the call's result.
    fn block(&mut self, clauses: &[&'e Clause]) -> Option<Val> {
        for (at, &clause) in clauses.iter().enumerate() {
            if let Clause::When { cases, otherwise } = clause {
                let others = [&clauses[..at], &clauses[at + 1..]].concat();
                return self.cases(&others, cases, otherwise);
            }
        }
        for clause in clauses {
            self.require(clause)?;
        }
        self.require_initialised(clauses)?;
        if self.extent == Extent::Checks {
            return Some(Val::Void);
        }
        for clause in clauses {
            if let Clause::Unsupported(reason) = clause {
                let later = clauses.iter().map(|clause| LaterEffect::of(clause)).max();
                self.refuse(reason, later.unwrap_or(LaterEffect::None));
                self.set_variables(clauses)?;
                return Some(self.any_result());
            }
        }
        self.implicit_effects(clauses)?;
        self.effects(clauses)
    }

    /// Emits an if-else chain for a `when` clause. Each branch expands `common` with the clauses of
    /// its case, or with `otherwise` if no case holds. Returns the call's result.
    fn cases(
        &mut self,
        common: &[&'e Clause],
        cases: &'e [c_spec::Case],
        otherwise: &'e [Clause],
    ) -> Option<Val> {
        let with = |own: &'e [Clause]| Vec::from_iter(common.iter().copied().chain(own));
        let Some((first, rest)) = cases.split_first() else { return self.block(&with(otherwise)) };
        let cond = self.condition(&first.condition)?;
        match self.out.exprs().as_truth(cond) {
            Some(true) => return self.block(&with(&first.clauses)),
            Some(false) => return self.cases(common, rest, otherwise),
            None => {}
        }
        let (known, no) = (self.known.len(), self.out.enter_if(cond));
        let (one, end) = (self.block(&with(&first.clauses)), self.out.current());
        self.known.truncate(known);
        self.out.resume(no);
        let other = self.cases(common, rest, otherwise);
        self.known.truncate(known);
        if let (Some(Val::Int(one, ty)), Some(Val::Int(other, _))) = (&one, &other) {
            let here = self.out.current();
            return Some(Val::Int(self.out.join((end, *one), (here, *other), ty), ty.clone()));
        }
        let after = self.out.fresh();
        self.out.flow_to(after);
        self.out.resume(end);
        self.out.flow_to(after);
        Some(if self.extent == Extent::Checks { Val::Void } else { self.any_result() })
    }

    /// Emits `then` on the branch where `cond` holds.
    fn when(&mut self, cond: ExprId, then: impl FnOnce(&mut Self) -> Option<()>) -> Option<()> {
        match self.out.exprs().as_truth(cond) {
            Some(true) => then(self),
            Some(false) => Some(()),
            None => {
                let (known, after) = (self.known.len(), self.out.enter_if(cond));
                let outcome = then(self);
                self.known.truncate(known);
                self.out.flow_to(after);
                outcome
            }
        }
    }

    /// Emits a loop whose index counts from 0 to below `limit`, or without a bound for `None`.
    /// `body` emits an iteration, and returns the condition for continuing.
    fn repeat(
        &mut self,
        limit: Option<ExprId>,
        body: impl FnOnce(&mut Self, ExprId) -> Option<ExprId>,
    ) -> Option<()> {
        let word = self.out.machine().size_type();
        let (var, [zero, one]) =
            (self.out.integer_temporary(word), [0, 1].map(|n| self.out.size(n)));
        let index = self.out.exprs().var(var, word);
        self.out.emit(Op::Assign { var, value: zero });
        let [head, inside, next, after] = [(); 4].map(|()| self.out.fresh());
        self.out.flow_to(head);
        let more = limit.map_or(one, |limit| self.out.exprs().cmp(CmpOp::Lt, index, limit));
        self.out.branch(more, inside, after);
        self.out.resume(inside);
        let (known, goes_on) = (self.known.len(), body(self, index));
        self.known.truncate(known);
        self.out.branch(goes_on.unwrap_or(zero), next, after);
        self.out.resume(next);
        let value = self.out.exprs().binary(BinOp::Add, index, one);
        self.out.emit(Op::Assign { var, value });
        self.out.flow_to(head);
        self.out.resume(after);
        goes_on.map(drop)
    }

    /// Any value of a scalar type, on which no counterexample may depend.
    fn unmodelled(&mut self, what: &str, ty: &Type) -> ExprId {
        let value = self.out.any_value(HavocOrigin::Unmodelled { what: what.into() }, ty);
        self.out.integer(value).0
    }

    /// Makes the current path depend on an unmodelled value, described by `what`. Proofs still
    /// cover the code that follows, but no counterexample can go through this point.
    fn over_approximate(&mut self, what: &str) {
        over_approximate(self.out, what);
    }

    /// The specification of the members of the structure type `ty`, if there is one for the
    /// target's C library.
    fn structure_of(&self, ty: &Type) -> Option<&'e Structure> {
        let specifications = &self.call.specifications;
        let mut names = specifications.structure_names().into_iter();
        let structure =
            specifications.structure(names.find(|name| self.out.is_named(ty, name))?)?;
        (!structure.needs_glibc || self.out.machine().has_glibc()).then_some(structure)
    }

    fn checks_leaks(&self) -> bool {
        self.out.is_checked(Fault::MemoryLeak) || self.out.is_checked(Fault::UnfreedMemory)
    }
}
