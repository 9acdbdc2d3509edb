// SPDX-License-Identifier: Apache-2.0
//! Decides whether a guess of the driver may explain a failed check, and if so, what to ask.
//!
//! | The failure | The question |
//! |---|---|
//! | needs an exception, such as null, a negative index or an allocator that fails | is that forbidden? |
//! | needs a very long array, or two objects at a time | the same |
//! | lies just beyond an array whose size is a guess | must it have more elements? |
//! | lies beyond the target of a pointer that seemed not to be followed | what must it point to? |
//! | concerns memory that the driver has freed | does the library keep it, or free it? |
//! | needs an extreme number, or one that the function does not test | must it lie in a range? |
//! | is an assertion about an argument | the same |
//! | needs particular results or stores of a callback | does the callback have rules? |
//! | needs a failed allocation in a constructor that returns a structure | must callers test the object? |
//! | has occurred in nearly all trials, or in those without some earlier call | must another call come first? |
//! | follows an operation with a name such as `flush` or `deinit` | must that be the last one? |
//!
//! Nothing else excuses a failure. In particular, an input buffer may have any contents.

mod exceptions;
mod experiments;
mod long_arrays;
mod omissions;
mod ordinary;

use std::collections::{BTreeMap, BTreeSet};

use cfa::types::Type;
use cfa::{Fault, Span};
use itertools::Itertools;

use self::experiments::Experiments;
pub(super) use self::omissions::{about_mixing, about_omissions, unanswered};
use super::USUAL_LENGTH;
use super::answers::{self, has_elements};
use super::calls::{Call, Outcome};
use super::effects::{Origin, Use};
use super::execution::{Appendix, Runner};
use super::handles::Creation;
use super::knowledge::{Facts, Order};
use super::protocol::{Phases, Protocol};
use super::replay::Event;
use super::writer::Overlap;
use crate::listing::{Input, Line, LineId, LineKind, Purpose, Scalar};
use crate::place::root;
use crate::roles::{Array, Extent, Role};
use crate::words;

/// The clause which says that a contract has no further precondition.
const COMPLETE: &str = "cpa_requires(1)";

/// An execution of the driver that fails a check.
pub struct Counterexample {
    /// The operation.
    pub span: Span,
    /// What the check forbids; `None` for an assertion.
    pub fault: Option<Fault>,
    /// What the execution depends on.
    pub events: Vec<Event>,
}

/// What only the authors of a library can tell.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Question {
    /// The function and the argument that it concerns. One answer settles all questions on a topic.
    pub topic: String,
    /// The question, such as "must `dest` of `pack` have 16 bytes?".
    pub text: String,
    /// The line for the file of answers that says yes.
    pub yes: String,
    /// The line that says no; empty if only a driver of the user's own can.
    pub no: String,
}

/// What is guessed about each function that the driver calls.
pub(super) struct Guesses {
    subjects: BTreeMap<String, Subject>,
    overlaps: Vec<Overlap>,
}

struct Subject {
    name: String,
    prototype: String,
    facts: Facts,
    order: Order,
    /// Whether the function changes its object without any test.
    is_blind: bool,
    /// Whether only a guess lets other calls follow, although the name suggests an end.
    may_conclude: bool,
    /// Whether the function is a constructor whose result is the object itself, and so has no status.
    returns_object_by_value: bool,
    /// Whether a contract says which objects the function may get.
    is_object_answered: bool,
    /// Whether the function, or one that it calls, has an assertion about one of its numbers.
    asserts_numbers: bool,
    /// The parameter that points to the object.
    object: Option<String>,
    /// The members that the caller sets after this constructor.
    later_members: BTreeSet<String>,
    /// The numbers with which the function compares its arguments, their neighbours, and large ones.
    constants: Vec<i128>,
    params: BTreeMap<String, Parameter>,
}

struct Parameter {
    elements: Option<String>,
    /// The length that the driver takes for a number of bytes, although the elements are wider.
    byte_count: Option<String>,
    has_bytes: bool,
    is_optional: bool,
    may_need_terminator: bool,
    is_size_guessed: bool,
    /// Whether the function relies on the range of the number without testing it.
    is_trusted: bool,
    /// Whether an assertion looks at what the pointer points to.
    has_asserted_contents: bool,
}

pub(super) fn is_overrun(fault: Option<Fault>) -> bool {
    matches!(
        fault,
        Some(Fault::OutOfBoundsRead | Fault::OutOfBoundsWrite | Fault::OutOfBoundsPointer)
    )
}

/// Whether a `call` is an operation only by a guess, and its name suggests that no other may follow it.
fn may_conclude(call: &Call<'_>, phases: &Phases<'_>) -> bool {
    let function = call.function;
    // A function without a body may release what it is given.
    let may_change_state = match call.object() {
        Some(at) => function.changes(at) || function.effects.has(Origin::Inside(at), Use::Escapes),
        None => function.writes_globals() || function.effects.has(Origin::Global, Use::Escapes),
    };
    !phases.is_stated
        && phases.operations.iter().any(|it| it.function.name == function.name)
        && (function.is_named(words::CONCLUDING) || call.is_named_like_end && may_change_state)
}

impl Subject {
    fn new(call: &Call<'_>, phases: &Phases<'_>) -> Self {
        let order = phases.order();
        let function = call.function;
        let parameter = |at: usize| {
            let uses = |wanted: &[Use<'static>]| wanted.iter().any(|&it| function.uses(at, it));
            let is_stored = uses(&[Use::Kept]) && !uses(&[Use::AllocationSize]);
            Parameter {
                elements: call.elements(at),
                byte_count: match call.built(at).map(|it| &it.role) {
                    Some(&Role::Array(Array { extent: Extent::Bytes(length), .. })) => {
                        Some(function.value_of(length))
                    }
                    _ => None,
                },
                is_optional: call.optional.contains(&at),
                may_need_terminator: call.built(at).is_some_and(|it| it.may_need_terminator),
                has_bytes: function.params[at].ty.target().is_some_and(Type::is_byte),
                is_size_guessed: call.is_size_guessed(at),
                is_trusted: call.element_sizes.contains(&at)
                    || !uses(&[Use::Tested])
                        && (is_stored
                            || uses(&[
                                Use::Offset,
                                Use::ShiftCount,
                                Use::Divisor,
                                Use::Arithmetic,
                            ])),
                has_asserted_contents: function.effects.has(Origin::Inside(at), Use::Asserted),
            }
        };
        let constants = function.effects.constants.iter().flat_map(|&it| [it - 1, it, it + 1]);
        let constants = constants.filter(|it| (0..=USUAL_LENGTH.into()).contains(it));
        Self {
            object: call.object().map(|at| function.params[at].name.into()),
            later_members: BTreeSet::new(),
            constants: constants.chain([USUAL_LENGTH.into(), i32::MAX.into()]).collect(),
            name: function.name.into(),
            prototype: function.prototype(),
            facts: call.facts.clone(),
            order,
            asserts_numbers: (0..function.params.len()).any(|at| {
                call.built(at).is_some_and(|it| it.role == Role::Value)
                    && function.uses(at, Use::Asserted)
            }),
            may_conclude: may_conclude(call, phases),
            returns_object_by_value: call.outcome == Outcome::Creates(Creation::ReturnsValue),
            is_object_answered: call
                .object()
                .is_some_and(|at| call.facts.answered.covers(function.params[at].name)),
            is_blind: !function.effects.has_branches
                && call.object().is_some_and(|at| function.changes(at)),
            params: function
                .params
                .iter()
                .enumerate()
                .map(|(at, it)| (it.name.into(), parameter(at)))
                .collect(),
        }
    }

    /// The question about a `path` to which a `clause` says yes; `None` if the contract is complete.
    fn ask(&self, path: &str, text: String, clause: &str) -> Option<Question> {
        let contract = |clause| format!("{} {clause};", self.prototype);
        let topic = format!("{} {path}", self.name);
        (!self.facts.answered.is_complete).then(|| Question {
            topic,
            text,
            yes: contract(clause),
            no: contract(COMPLETE),
        })
    }

    /// Asks for a larger array, unless its size is evident. `bytes` are its size and what was needed.
    fn ask_size(&self, path: &str, bytes: Option<(u64, u64)>) -> Option<Question> {
        let (param, doubted) = (self.params.get(path), self.facts.doubted_sizes.get(path));
        if let Some(length) =
            param.filter(|it| it.may_need_terminator).and_then(|it| it.elements.as_ref())
        {
            let text =
                format!("must `{path}` of `{}` have a terminator beyond its length?", self.name);
            let room = has_elements(path, &format!("{length} + 1"), true);
            return self.ask(path, text, &format!("cpa_requires({room} && {path}[{length}] == 0)"));
        }
        let doubted =
            doubted.or(param.and_then(|it| it.byte_count.as_ref().filter(|_| it.is_size_guessed)));
        let is_guessed =
            param.map_or(!self.facts.sizes.contains_key(path), |it| it.is_size_guessed);
        if !is_guessed && doubted.is_none() {
            return None;
        }
        let has_bytes = param.is_some_and(|it| it.has_bytes);
        let given = param.and_then(|it| it.elements.as_ref());
        let (elements, has_bytes) =
            match (doubted, given, bytes.filter(|(size, needed)| needed > size)) {
                (Some(elements), ..) => (elements.clone(), has_bytes),
                (_, Some(given), Some((size, needed))) if given.parse::<u64>().is_err() => {
                    (format!("{given} + {}", needed - size), has_bytes)
                }
                (.., Some((_, needed))) => (needed.to_string(), true),
                (_, Some(given), None) => (format!("2 * ({given})"), has_bytes),
                (None, None, None) => (USUAL_LENGTH.to_string(), true),
            };
        let unit = if has_bytes { "bytes" } else { "elements" };
        let text = format!("must `{path}` of `{}` have {elements} {unit}, or more?", self.name);
        let or_null = if param.is_some_and(|it| it.is_optional) {
            format!("!{path} || ")
        } else {
            String::new()
        };
        let size = has_elements(path, &elements, has_bytes);
        self.ask(path, text, &format!("cpa_requires({or_null}{size})"))
    }

    fn ask_ownership(&self, path: &str, fault: Option<Fault>) -> Option<Question> {
        let (name, param) = (&self.name, root(path));
        if self.facts.lifetimes.contains_key(param) {
            None
        } else if fault == Some(Fault::UseAfterFree) {
            let text = format!("must `{param}` stay valid after `{name}` has returned?");
            self.ask(param, text, &format!("cpa_requires(cpa_is_kept({param}))"))
        } else {
            self.ask(
                param,
                format!("does the library free `{param}` of `{name}`?"),
                &format!("cpa_frees({param})"),
            )
        }
    }

    /// Asks whether a `condition` on `path` must hold, for an element in each place of the array.
    fn ask_condition(&self, path: &str, condition: &str) -> Option<Question> {
        let text = format!("does `{}` require `{condition}`?", self.name);
        let mut clause = condition.to_owned();
        if let Some((array, index)) = path.split_once('[') {
            let length = match self.params.get(array) {
                Some(param) => param.elements.clone().unwrap_or(format!("strlen({array})")),
                None => format!("sizeof {array} / sizeof *{array}"),
            };
            clause = format!("cpa_forall({}, 0, {length}, {condition})", root(index));
        }
        self.ask(path, text, &format!("cpa_requires({clause})"))
    }

    fn ask_callback(&self, path: &str) -> Option<Question> {
        let text = format!(
            "does `{}` restrict what `{path}` may read, write or return? If so, write such a function",
            self.name
        );
        self.ask(path, text, &format!("cpa_requires({path} == YOUR_FUNCTION)"))
    }

    /// Asks about the state in which the function is called.
    fn ask_order(&self, remedy: Option<&String>, observation: &str) -> Option<Question> {
        let (name, mut order) = (&self.name, self.order.clone());
        let Some(earlier) = order.operations.iter().position(|it| Some(&it.function) == remedy)
        else {
            let text = format!(
                "does `{name}` have a precondition? {observation}. State it in place of 0, which forbids all calls"
            );
            return self.ask("", text, "cpa_requires(0)");
        };
        order.preparations.push(order.operations.remove(earlier));
        let text = format!("must `{}` be called before `{name}`?", remedy?);
        Some(Question { yes: answers::protocol(&order), ..self.ask("", text, "")? })
    }
}

impl Guesses {
    pub(super) fn new(protocol: &Protocol<'_>, overlaps: Vec<Overlap>) -> Self {
        let subjects = protocol
            .phases()
            .flat_map(|phases| phases.calls().map(|call| Subject::new(call, phases)));
        let mut subjects = BTreeMap::from_iter(subjects.map(|it| (it.name.clone(), it)));
        for lifecycle in &protocol.lifecycles {
            let Some(set) = &lifecycle.members else { continue };
            let members = set.unit.members(&set.record);
            let names = set.callbacks.iter().filter_map(|&at| members[at].name).map(String::from);
            for call in &lifecycle.phases.constructors {
                let subject =
                    subjects.get_mut(call.function.name).expect("each call has a subject");
                subject.later_members.extend(names.clone());
            }
        }
        Self { subjects, overlaps }
    }

    pub(super) fn question(
        &self,
        driver: &Appendix,
        counterexample: &Counterexample,
        mut runner: Option<&mut (dyn Runner + 'static)>,
    ) -> Option<Question> {
        let Counterexample { span, fault, .. } = *counterexample;
        let line = driver.line_at(span).map(|line| &driver.listing[line]);
        if let Some(question) = line.and_then(|line| self.about_driver(line, fault)) {
            return Some(question);
        }
        let mut experiments = Experiments::new(driver, counterexample, runner.as_deref_mut());
        if !self.is_wide(driver, &experiments) {
            return self.about_ordinary(driver, experiments, counterexample);
        }
        match self.ordinary_failure(driver, &mut experiments) {
            Some(other) => {
                self.about_ordinary(driver, Experiments::new(driver, &other, runner), &other)
            }
            None => self
                .about_width(driver, &mut experiments)
                .or_else(|| self.about_ordinary(driver, experiments, counterexample)),
        }
    }

    /// The question about a failure that does not need the wide case.
    fn about_ordinary(
        &self,
        driver: &Appendix,
        mut experiments: Experiments<'_>,
        &Counterexample { span, fault, .. }: &Counterexample,
    ) -> Option<Question> {
        let line = driver.line_at(span).map(|line| &driver.listing[line]);
        // If it is unknown which block is overrun, the arguments of the last call are more likely to
        // be the cause than the buffers of other calls.
        let (likely_blocks, other_blocks): (Vec<_>, Vec<_>) =
            experiments.concerned_blocks().into_iter().partition(|&(line, bytes)| {
                bytes.is_some() || !is_overrun(fault) || experiments.is_in_last_call(line)
            });
        self.about_memory(driver, &likely_blocks, fault)
            .or_else(|| self.about_item(driver, &experiments))
            .or_else(|| self.about_failed_constructor(&mut experiments))
            .or_else(|| self.about_habit(&experiments, span))
            .or_else(|| self.about_values(driver, &mut experiments, fault))
            .or_else(|| self.about_memory(driver, &other_blocks, fault))
            .or_else(|| self.about_conclusion(&experiments))
            .or_else(|| self.about_repetition(&experiments))
            .or_else(|| self.about_assertion(&experiments).filter(|_| line.is_none()))
    }

    /// The question about a failure in a `line` of the driver itself.
    fn about_driver(&self, line: &Line, fault: Option<Fault>) -> Option<Question> {
        let subject = self.subjects.get(&line.function)?;
        let is_dangling = matches!(fault, Some(Fault::UseAfterFree | Fault::UseAfterScope));
        match &line.kind {
            LineKind::Read { .. } | LineKind::ReadString if is_dangling => None,
            LineKind::ReadString => {
                let text = format!(
                    "may `{}` return something else than a terminated string?",
                    subject.name
                );
                subject.ask("result", text, "cpa_ensures(1)")
            }
            LineKind::Read { path: Some(path) } => subject.ask_callback(path),
            // The callback was not meant to write there.
            LineKind::Input(input) if fault == Some(Fault::WriteToConstant) => {
                subject.ask_callback(&input.path)
            }
            LineKind::Read { path: None } => {
                let text = format!(
                    "may `{}` return a pointer that must not be read, such as an end?",
                    subject.name
                );
                subject.ask("result", text, "cpa_ensures(1)")
            }
            _ if fault == Some(Fault::InvalidFree) => {
                subject.ask_order(None, "The driver cannot free what it gets back")
            }
            _ => None,
        }
    }

    /// The question about the size or the lifetime of an argument among the
    /// [`blocks`](Experiments::concerned_blocks).
    fn about_memory(
        &self,
        driver: &Appendix,
        blocks: &[(LineId, Option<(u64, u64)>)],
        fault: Option<Fault>,
    ) -> Option<Question> {
        blocks.iter().find_map(|&(id, bytes)| {
            let Line { function, kind: LineKind::Allocation { path }, .. } = &driver.listing[id]
            else {
                return None;
            };
            match fault {
                _ if is_overrun(fault) => self.subjects[function].ask_size(path, bytes),
                Some(Fault::UseAfterFree | Fault::DoubleFree) => {
                    self.subjects[function].ask_ownership(path, fault)
                }
                _ => None,
            }
        })
    }

    /// The question about the latest pointer for which the driver has passed an item, if the library accesses more.
    fn about_item(&self, driver: &Appendix, experiments: &Experiments<'_>) -> Option<Question> {
        if !experiments.overruns_item() {
            return None;
        }
        experiments.latest_lines().into_iter().find_map(|id| {
            let Line { function, kind: LineKind::Input(input), .. } = &driver.listing[id] else {
                return None;
            };
            let (subject, path) = (&self.subjects[function], &input.path);
            let text = format!("what must `{path}` of `{}` point to? State its size", subject.name);
            let clause = format!("cpa_requires({})", has_elements(path, "YOUR_SIZE", true));
            subject.ask(path, text, &clause).filter(|_| input.purpose == Purpose::Item)
        })
    }

    /// The question about an object that a constructor returns by value although it has got no memory.
    /// Callers may have to test such an object, but the driver does not know how.
    fn about_failed_constructor(&self, experiments: &mut Experiments<'_>) -> Option<Question> {
        let functions = experiments.functions();
        let (last, earlier) = functions.split_last()?;
        let subject = self.subjects.get(*last).filter(|it| !it.is_object_answered)?;
        let constructor = earlier.iter().unique().find(|&&name| {
            self.subjects.get(name).is_some_and(|it| it.returns_object_by_value)
                && experiments.needs_failed_allocation_in(name)
        })?;
        subject.ask_order(None, &format!("It fails if `{constructor}` has got no memory"))
    }

    fn about_habit(&self, experiments: &Experiments<'_>, span: Span) -> Option<Question> {
        experiments.functions().into_iter().rev().find_map(|function| {
            let subject = self.subjects.get(function)?;
            let habit = subject.facts.habitual_failures.iter().find(|it| it.check.is_at(span))?;
            subject.ask_order(habit.remedy.as_ref(), "It fails on nearly every input")
        })
    }

    /// The question about an assertion that no single number satisfies.
    fn about_assertion(&self, experiments: &Experiments<'_>) -> Option<Question> {
        let subject = self.subjects.get(*experiments.functions().last()?)?;
        let may_concern_caller = subject.asserts_numbers && experiments.fault().is_none();
        subject
            .ask_order(None, "It asserts something about its arguments")
            .filter(|_| may_concern_caller)
    }

    /// The question about an earlier call, such as a flush, that may have to be the last.
    fn about_conclusion(&self, experiments: &Experiments<'_>) -> Option<Question> {
        let functions = experiments.functions();
        let mut earlier = functions.split_last()?.1.iter().filter_map(|it| self.subjects.get(*it));
        let subject = earlier.find(|it| it.may_conclude && !it.facts.answered.is_complete)?;
        let mut order = subject.order.clone();
        let last = order
            .operations
            .remove(order.operations.iter().position(|it| it.function == subject.name)?);
        if order.destructors.is_empty() {
            order.destructors.push(last);
        }
        let text = format!("must `{}` be the last operation?", subject.name);
        Some(Question { yes: answers::protocol(&order), ..subject.ask("", text, "")? })
    }

    /// The question about a function that tests nothing, and fails when it is called too often.
    fn about_repetition(&self, experiments: &Experiments<'_>) -> Option<Question> {
        let functions = experiments.functions();
        let (last, earlier) = functions.split_last()?;
        let subject =
            self.subjects.get(*last).filter(|it| it.is_blind && earlier.contains(last))?;
        let is_unguarded = subject.facts.conditions.is_empty() && is_overrun(experiments.fault());
        subject
            .ask_order(None, "It tests nothing, and fails when it is repeated")
            .filter(|_| is_unguarded)
    }

    /// The question about the latest value on which the failure depends, and which a caller may have to avoid.
    fn about_values(
        &self,
        driver: &Appendix,
        experiments: &mut Experiments<'_>,
        fault: Option<Fault>,
    ) -> Option<Question> {
        let mut inputs = Vec::<(LineId, &Input, &Subject)>::new();
        for id in experiments.latest_lines() {
            if let Line { function, kind: LineKind::Input(input), .. } = &driver.listing[id]
                && !self.subjects[function].facts.answered.covers(&input.path)
            {
                inputs.push((id, input, &self.subjects[function]));
            }
        }
        for &(id, input, subject) in &inputs {
            if let Some(value) = experiments.needed_value(id, input, |it| is_extreme(input, it)) {
                return match input.purpose {
                    Purpose::CallbackResult => subject.ask_callback(&input.path),
                    _ => subject.ask_condition(&input.path, &experiments.range(id, input, value)?),
                };
            }
        }
        inputs.into_iter().find_map(|(id, input, subject)| {
            let is_assertion = fault.is_none();
            // A member is set by the caller, whatever the library tests.
            let is_trusted = subject
                .params
                .get(input.path.trim_start_matches('*'))
                .is_none_or(|it| it.is_trusted);
            let owner = subject.params.get(root(&input.path));
            let condition = match input.purpose {
                Purpose::CallbackResult if experiments.needs_variation(id) => {
                    return subject.ask_callback(&input.path);
                }
                Purpose::Number if is_trusted || is_assertion => {
                    experiments.passing_range(id, input)
                }
                Purpose::Enumerator(_) | Purpose::Item if is_assertion => {
                    experiments.passing_range(id, input)
                }
                Purpose::Contents | Purpose::Character
                    if is_assertion
                        && owner
                            .is_some_and(|it| it.has_asserted_contents || it.is_size_guessed) =>
                {
                    experiments.passing_range(id, input)
                }
                Purpose::Length if is_assertion => experiments.passing_range(id, input),
                _ => None,
            };
            subject.ask_condition(&input.path, &condition?)
        })
    }
}

/// Whether a library may well forbid a `value` without saying so.
fn is_extreme(input: &Input, value: i128) -> bool {
    match (input.purpose, input.ty) {
        (Purpose::Number, Scalar::Integer(ty)) => {
            value < 0 && ty.bits > 8 || value > USUAL_LENGTH.into() || value == 0
        }
        (Purpose::Length, _) => value == 0 && !input.path.starts_with("strlen"),
        (Purpose::CallbackResult, Scalar::Integer(_)) => !(-1..=1).contains(&value),
        _ => false,
    }
}
