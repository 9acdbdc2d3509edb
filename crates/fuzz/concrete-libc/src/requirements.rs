// SPDX-License-Identifier: Apache-2.0
//! Checks the arguments of a call against the function's entry in the specifications (`c-spec`).
//!
//! An entry may require more than a call happens to access: a pointer that is not null although the size
//! is 0, room for a whole buffer although the line is short, or ranges that do not overlap. A real process
//! survives such a call, and so does a run. If the call also makes an invalid access, only the access is
//! reported.
//!
//! The rest of an entry is checked by the accesses of the function itself: streams, handles, formats, the
//! end of a string, and the size of a structure. Entries have no types, so an element counts as one
//! character here, which is never too much.

use c_spec::{Clause, Entry, Expr, Extent, Operand, Operator, Place};
use cfa::Fault;
use cfa_passes::InstalledSymbols;
use cfa_vm::{Address, InvalidAccess, Stop};

use crate::call::{Call, Error, Outcome};
use crate::hidden_state::is_repeatable;
use crate::library::{Definition, Parameters, definition};
use crate::wide_strings::WIDE_SIZE;

/// A library function under one of its names. Different names may have different specification
/// entries.
pub(crate) struct Import {
    pub(crate) definition: &'static Definition,
    requirements: Vec<Requirement>,
    /// Whether the function runs as machine code, whose reads are not seen.
    is_installed: bool,
    /// See [`is_repeatable`].
    pub(crate) is_repeatable: bool,
}

impl Import {
    pub(crate) fn of(symbol: &str) -> Option<Self> {
        let definition = definition(symbol)?;
        let mut requirements =
            requirements_of(entry_of(symbol).map_or(&[], |entry| &entry.clauses));
        if definition.accesses_all {
            requirements
                .retain(|requirement| !matches!(requirement, Requirement::Accessible { .. }));
        }
        let is_repeatable = is_repeatable(definition);
        Some(Self { definition, requirements, is_installed: false, is_repeatable })
    }

    /// The import for a function of an installed library. Only those of the C library have entries.
    pub(crate) fn of_installed(symbol: &str, installed: &InstalledSymbols) -> Option<Self> {
        let is_glibc =
            symbol != InstalledSymbols::POINTER && installed.addresses.get(symbol)?.is_none();
        let clauses = entry_of(symbol).filter(|_| is_glibc).map_or(&[][..], |entry| &entry.clauses);
        let requirements = requirements_of(clauses);
        let definition = &crate::installed::CALL;
        Some(Self { definition, requirements, is_installed: true, is_repeatable: false })
    }

    /// Checks the arguments against the function's specification entry, and runs the function. A
    /// false `requires` clause ends the run unless the function is tolerant; other violations are
    /// recorded as survived if the function itself does not fail.
    #[inline]
    pub(crate) fn call(&self, call: &mut Call<'_>) -> Outcome {
        let Definition { run, parameters, is_tolerant, .. } = *self.definition;
        if self.requirements.is_empty() {
            return run(call);
        }
        let mut checker = Checker { call, parameters };
        if self.is_installed {
            checker.read_strings(&self.requirements)?;
        }
        let Some(violation) = checker.first_violation(&self.requirements) else {
            return run(call).map_err(|error| self.as_specified(error, call.arguments));
        };
        if let Violation::Condition(text) = violation
            && !is_tolerant
        {
            return call.violate(Fault::Precondition, &describe_condition(text, call.arguments));
        }
        let span = call.machine.span();
        let result = run(call);
        let has_failed = matches!(result, Err(Error::Stop(Stop::Failed | Stop::Access(_))));
        // A run that stops within a callback is no longer at this call.
        if !has_failed && call.machine.span() == span {
            violation.record_as_survived(call);
        }
        result.map_err(|error| self.as_specified(error, call.arguments))
    }

    /// Gives an `error` the fault that the entry has for it: an object that is too small to be
    /// updated is an invalid write, even if the function begins by reading it.
    #[cold]
    fn as_specified(&self, mut error: Error, arguments: &[u64]) -> Error {
        for requirement in &self.requirements {
            if let Error::Stop(Stop::Access(access)) = &mut error
                && let Requirement::Accessible { place, is_written: true } = requirement
                && let Operand::Argument(parameter) = place.pointer.operand
                && let Some(&pointer) = arguments.get(parameter.0)
                && place.extent == Extent::Object
            {
                access.count_as_update_of(pointer);
            }
        }
        error
    }
}

fn entry_of(symbol: &str) -> Option<&'static Entry> {
    let alias = c_spec::library::alias(symbol).filter(|alias| alias.arguments.is_none());
    c_spec::library::entry(alias.map_or(symbol, |alias| &alias.target))
}

/// A precondition on the arguments of a library function, derived from its specification entry and
/// checked at each call.
enum Requirement {
    /// The argument at a position is not null.
    NonNull(usize),
    /// The place can be accessed, unless the place is empty or an allowed null pointer.
    Accessible {
        place: &'static Place,
        is_written: bool,
    },
    Disjoint(&'static Place, &'static Place),
    /// A `requires` condition that must hold, with its source text for the error message.
    Condition(&'static Expr, &'static str),
    /// The arguments must stay valid, since the library keeps one of them.
    Kept,
    /// The first case whose condition holds applies.
    Cases {
        cases: Vec<(&'static Expr, Vec<Requirement>)>,
        otherwise: Vec<Requirement>,
    },
}

fn requirements_of(clauses: &'static [Clause]) -> Vec<Requirement> {
    let mut requirements = Vec::new();
    for clause in clauses {
        match clause {
            Clause::Reads(place) | Clause::Writes(place, _) | Clause::Updates(place, _) => {
                let is_written = !matches!(clause, Clause::Reads(_));
                requirements.extend(non_null(place));
                requirements.push(Requirement::Accessible { place, is_written });
            }
            Clause::MayRead(place) | Clause::MayWrite(place) => {
                requirements.extend(non_null(place))
            }
            Clause::Prints(format) if !format.may_be_null => {
                requirements.push(Requirement::NonNull(format.operand.parameter().0));
            }
            Clause::Keeps(_) => requirements.push(Requirement::Kept),
            Clause::Disjoint(one, other) => requirements.push(Requirement::Disjoint(one, other)),
            Clause::Requires(condition, text) => {
                requirements.push(Requirement::Condition(condition, text))
            }
            Clause::When { cases, otherwise } => {
                let cases =
                    cases.iter().map(|case| (&case.condition, requirements_of(&case.clauses)));
                let otherwise = requirements_of(otherwise);
                requirements.push(Requirement::Cases { cases: cases.collect(), otherwise });
            }
            _ => {}
        }
    }
    requirements
}

fn non_null(place: &Place) -> Option<Requirement> {
    let Operand::Argument(parameter) = place.pointer.operand else { return None };
    let is_vector = matches!(place.extent, Extent::Each { .. });
    let may_be_null = place.pointer.may_be_null || place.may_be_absent || is_vector;
    (!may_be_null).then_some(Requirement::NonNull(parameter.0))
}

/// How a call fails a [`Requirement`].
enum Violation {
    Null,
    Access(InvalidAccess),
    /// Two ranges have so many bytes in common.
    Overlap(u64),
    /// The condition with this text is false.
    Condition(&'static str),
}

impl Violation {
    fn record_as_survived(self, Call { machine, arguments, .. }: &mut Call<'_>) {
        match self {
            Self::Null => machine.survive(Fault::NullDereference, |_| {
                "the pointer is null, which C forbids even if no byte is accessed".into()
            }),
            Self::Access(access) => machine.survive_access(access),
            Self::Overlap(size) => machine.survive(Fault::OverlappingCopy, |_| {
                format!("the two ranges have {size} of their bytes in common")
            }),
            Self::Condition(text) => {
                machine.survive(Fault::Precondition, |_| describe_condition(text, arguments));
            }
        }
    }
}

fn describe_condition(text: &str, arguments: &[u64]) -> String {
    match *arguments {
        [operand] => format!("the operand is {}", operand as i64),
        _ => format!("the function requires `{text}`"),
    }
}

/// Evaluates requirements before a call. A requirement passes if it depends on an unknown value, such as a
/// member of a structure or the length of an invalid string.
struct Checker<'c, 'a> {
    call: &'c mut Call<'a>,
    parameters: Parameters,
}

impl Checker<'_, '_> {
    fn first_violation(&mut self, requirements: &[Requirement]) -> Option<Violation> {
        requirements.iter().find_map(|requirement| self.violation(requirement))
    }

    #[inline(always)]
    fn violation(&mut self, requirement: &Requirement) -> Option<Violation> {
        match requirement {
            Requirement::NonNull(position) => {
                (*self.call.arguments.get(*position)? == 0).then_some(Violation::Null)
            }
            Requirement::Accessible { place, is_written } => {
                let start = self.argument(&place.pointer.operand)?;
                if start == 0 && place.pointer.may_be_null {
                    return None;
                }
                let size = self.least_size(place, *is_written)?;
                self.call.machine.memory.probe(start, size, *is_written).map(Violation::Access)
            }
            Requirement::Kept => {
                self.call.libc.kept.extend(self.call.arguments);
                None
            }
            Requirement::Disjoint(one, other) => self.overlap(one, other),
            Requirement::Condition(condition, text) => {
                (self.value(condition)? == 0).then_some(Violation::Condition(text))
            }
            Requirement::Cases { cases, otherwise } => {
                let requirements = self.applicable(cases, otherwise)?;
                self.first_violation(requirements)
            }
        }
    }

    /// The requirements of the first of the `cases` whose condition holds, or else `otherwise`.
    fn applicable<'r>(
        &mut self,
        cases: &'r [(&'static Expr, Vec<Requirement>)],
        otherwise: &'r [Requirement],
    ) -> Option<&'r [Requirement]> {
        for (condition, requirements) in cases {
            if self.value(condition)? != 0 {
                return Some(requirements);
            }
        }
        Some(otherwise)
    }

    /// Reads each string that the `requirements` say is read, up to its terminator.
    fn read_strings(&mut self, requirements: &[Requirement]) -> Result<(), Stop> {
        for requirement in requirements {
            match requirement {
                Requirement::Accessible { place, is_written: false }
                    if place.extent == Extent::String(None) =>
                {
                    if let Some(text @ 1..) = self.argument(&place.pointer.operand) {
                        self.call.string(text)?;
                    }
                }
                Requirement::Cases { cases, otherwise } => {
                    let requirements = self.applicable(cases, otherwise).unwrap_or_default();
                    self.read_strings(requirements)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn overlap(&mut self, one: &Place, other: &Place) -> Option<Violation> {
        let start = self.argument(&one.pointer.operand)?;
        let other_start = self.argument(&other.pointer.operand)?;
        // The sizes may need the lengths of strings, so the usual case of two objects comes first.
        let (object, size, _) = self.call.machine.memory.extent(start)?;
        if !(object..object + size).contains(&other_start) {
            return None;
        }
        let end = start.saturating_add(self.least_size(one, false)?);
        let other_end = other_start.saturating_add(self.least_size(other, false)?);
        let common = end.min(other_end).saturating_sub(start.max(other_start));
        (common > 0).then_some(Violation::Overlap(common))
    }

    /// The minimum number of bytes that must be accessible at `place` in the current call; `None`
    /// if that number cannot be evaluated.
    #[inline(always)]
    fn least_size(&mut self, place: &Place, is_written: bool) -> Option<u64> {
        let elements = match &place.extent {
            Extent::Bytes(size) => return self.value(size)?.try_into().ok(),
            Extent::String(Some(limit)) if !is_written => self.value(limit)?.min(1),
            Extent::Elements(count) | Extent::String(Some(count)) => self.value(count)?,
            Extent::Object | Extent::String(None) | Extent::Strings => 1,
            Extent::Each { .. } => return None,
        };
        let element_size = if self.parameters == Parameters::Wide { WIDE_SIZE } else { 1 };
        Some(u64::try_from(elements).ok()?.saturating_mul(element_size))
    }

    #[inline(always)]
    fn argument(&self, operand: &Operand) -> Option<u64> {
        let Operand::Argument(parameter) = operand else { return None };
        let bits = *self.call.arguments.get(parameter.0)?;
        Some(if self.parameters == Parameters::Int { bits as i32 as u64 } else { bits })
    }

    /// Evaluates `expr`, treating all numbers as signed. A `size_t` that thus appears negative is
    /// left to the checks of the function's own accesses.
    #[inline(always)]
    fn value(&mut self, expr: &Expr) -> Option<i64> {
        match expr {
            Expr::Integer(value) => (*value).try_into().ok(),
            Expr::Operand(operand) => Some(self.argument(operand)? as i64),
            Expr::Length(text, limit) => self.length(self.argument(text)?, limit.as_deref()),
            Expr::SizeOfBlock(block) => {
                let (_, size, _) = self.call.machine.memory.extent(self.argument(block)?)?;
                Some(size as i64)
            }
            Expr::Binary(operator, left, right) => self.operation(*operator, left, right),
            Expr::Result | Expr::SizeOfPointee(_) => None,
        }
    }

    fn operation(&mut self, operator: Operator, left: &Expr, right: &Expr) -> Option<i64> {
        apply(operator, self.value(left)?, self.value(right)?)
    }

    fn length(&mut self, text: Address, limit: Option<&Expr>) -> Option<i64> {
        let limit = match limit {
            Some(limit) => self.value(limit)? as u64,
            None => u64::MAX,
        };
        let length = match self.parameters {
            Parameters::Wide => self.call.wide_length(text, limit),
            Parameters::Ordinary | Parameters::Int => self.call.length(text, limit),
        };
        Some(length.ok()? as i64)
    }
}

fn apply(operator: Operator, left: i64, right: i64) -> Option<i64> {
    Some(match operator {
        Operator::Add => left.checked_add(right)?,
        Operator::Subtract => left.checked_sub(right)?,
        Operator::Multiply => left.checked_mul(right)?,
        Operator::Divide => left.checked_div(right)?,
        Operator::Remainder => left.checked_rem(right)?,
        Operator::BitOr => left | right,
        Operator::BitAnd => left & right,
        Operator::Equal => (left == right).into(),
        Operator::NotEqual => (left != right).into(),
        Operator::Less => (left < right).into(),
        Operator::LessOrEqual => (left <= right).into(),
        Operator::Greater => (left > right).into(),
        Operator::GreaterOrEqual => (left >= right).into(),
        Operator::And => (left != 0 && right != 0).into(),
        Operator::Or => (left != 0 || right != 0).into(),
    })
}
