// SPDX-License-Identifier: Apache-2.0
//! Counterexample replay, the final check of every FALSE verdict.
//!
//! The interpreter shares only the CFA with solvers and encodings. On the counterexample's inputs
//! it must take exactly the counterexample's steps, without undefined behaviour, out-of-range
//! inputs or uses of poison. Signed arithmetic wraps around. The run is then repeated on the
//! object-level IR ([`module_interp`]).
//!
//! Unmodelled values are poison at first, which is fast but cannot be stored or passed on. If that
//! ends the run, it is repeated with the values that the counterexample gives them, and `dependence`
//! decides whether they matter.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ir::{AllocKind, HavocOrigin, Op};
use cfa::{EdgeId, IntTy, NodeId, Program, VarId};
use cpa_core::{Counterexample, Rest, Step};
use module_interp::{Rejection, RunInputs};
use steps::Cost;
use thiserror::Error;

use crate::{
    Dependence, End, Fault, InputRequest, Inputs, Interpreter, NanSign, Need, PossibleViolation,
    Setup, Storage, is_unmodelled,
};

/// A step in the replay of a counterexample.
const REPLAYED_STEP_COST: Cost = Cost::new(120);

/// The approximate memory limit, in bytes.
const MEMORY: usize = 1 << 30;
/// The fuel between two checks of the step count.
const SLICE: u64 = 1 << 16;

/// Why a counterexample is rejected.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum ReplayError {
    /// A step does not begin where the one before ended.
    #[error("step {index} ({step}) does not begin at {at}")]
    Disconnected {
        /// Position of the step.
        index: usize,
        /// The step that does not continue the path.
        step: Step,
        /// Where the step before ended.
        at: NodeId,
    },
    /// The operation of the edge does not belong to a step of this kind.
    #[error("step {index} ({step}) is of the wrong kind for its edge")]
    WrongKind {
        /// Position of the step.
        index: usize,
        /// The step whose kind does not fit its edge.
        step: Step,
    },
    /// A return step does not match the innermost active call.
    #[error("step {index} ({step}) does not fit to the calls before it")]
    Calls {
        /// Position of the step.
        index: usize,
        /// The return step that does not match.
        step: Step,
    },
    /// The path takes a branch whose condition is false for the given inputs.
    #[error("{place}: the branch is not taken (step {index}, {step})")]
    Assumption {
        /// Position of the step.
        index: usize,
        /// The step whose condition is false.
        step: Step,
        /// The source location.
        place: String,
    },
    /// An operation is undefined.
    #[error("{place}: {what}")]
    Undefined {
        /// What is undefined.
        what: Fault,
        /// The source location.
        place: String,
    },
    /// An uninitialised variable is read.
    #[error("{place}: '{name}' is read before it is written")]
    Unwritten {
        /// The name of the uninitialised variable.
        name: String,
        /// The source location.
        place: String,
    },
    /// The run depends on an unmodelled value.
    #[error("{place}: it depends on what is not modelled ({what})")]
    Unmodelled {
        /// A description of the unmodelled value, such as "result of 'sin'".
        what: String,
        /// The source location.
        place: String,
        /// The values with which the run reaches its target; none if it is not known to.
        needs: Vec<Need>,
    },
    /// There is no value for an input.
    #[error("{place}: there is no value for the input '{name}'")]
    NoInput {
        /// The variable that takes the input.
        name: String,
        /// The source location.
        place: String,
    },
    /// An input value does not fit the type of the variable that receives it.
    #[error("{place}: {value} is no value of '{name}'")]
    Range {
        /// The name of the variable that receives the input.
        name: String,
        /// The input value that is out of range.
        value: i128,
        /// The source location.
        place: String,
    },
    /// The path goes through a construct that is not supported.
    #[error("{place}: not supported: {construct}")]
    Unsupported {
        /// A description of the unsupported construct.
        construct: String,
        /// The source location.
        place: String,
    },
    /// An input does not belong to a havoc step, or the inputs are not ascending.
    #[error("the input for step {index} belongs to no step that takes one")]
    StrayInput {
        /// The step of the input.
        index: usize,
    },
    /// A resource limit of the interpreter is exceeded.
    #[error("the run cannot be repeated: {what}")]
    Exhausted {
        /// The resource that is exhausted.
        what: String,
    },
    /// The run misses the target although no input is lacking.
    #[error("the run {how} before it reaches the target")]
    Ends {
        /// What the run does instead of reaching the target.
        how: &'static str,
    },
    /// The run is not an execution of the module as it was before the passes, where pointers keep
    /// their objects.
    #[error("{place}: the run is undefined or different if pointers keep their objects")]
    Objects {
        /// The source location of the last step of the run on the module.
        place: String,
    },
    /// The path ends at a location other than the target.
    #[error("the path ends at {end} instead of {target}")]
    WrongEnd {
        /// The location at which the path ends.
        end: NodeId,
        /// The location at which the path should end.
        target: NodeId,
    },
}

impl ReplayError {
    /// Turns the rejected `run` into a possible violation, if this error says that the run reaches
    /// its target for certain unmodelled values. Otherwise returns `None`.
    pub fn possible_violation(&self, run: Counterexample) -> Option<PossibleViolation> {
        match self {
            Self::Unmodelled { needs, .. } if !needs.is_empty() => {
                Some(PossibleViolation { run, needs: needs.clone() })
            }
            _ => None,
        }
    }

    /// The error for a run that uses the unmodelled value `what` at the source location `place`,
    /// and is not known to reach its target.
    pub(crate) fn unmodelled(what: impl Into<String>, place: String) -> Self {
        Self::Unmodelled { what: what.into(), place, needs: Vec::new() }
    }
}

/// Checks that a counterexample is an execution from the program entry to `target`. If it observes
/// the bits of a NaN, it must be one for both signs.
///
/// # Errors
///
/// The first discrepancy between the counterexample and the execution.
pub fn replay(program: &Program, cex: &Counterexample, target: NodeId) -> Result<(), ReplayError> {
    steps::charge(REPLAYED_STEP_COST, cex.steps.len());
    let targets = BTreeSet::from([target]);
    let setup = Setup { steps: true, ..Setup::new(&targets, Storage::Inputs) };
    let on_objects = |run: &Replayed| {
        let Replayed { interpreter, inputs } = run;
        let steps = interpreter.step_count();
        let place = |span| program.location(span).to_string();
        module_interp::confirm(program, &inputs.values, &inputs.memory, target, steps).map_err(
            |rejection| match rejection {
                Rejection::Differs(span) => ReplayError::Objects { place: place(span) },
                Rejection::Unmodelled(what, span) => ReplayError::unmodelled(&what, place(span)),
            },
        )
    };
    let attempt = |setup: Setup<'_>| on_objects(&replay_with(program, cex, target, &setup)?);
    let uses_poison = |result: &Result<(), _>| {
        matches!(result, Err(ReplayError::Unmodelled { .. } | ReplayError::Unwritten { .. }))
    };
    let mut result = attempt(setup);
    if uses_poison(&result) && program.sees_nans() {
        result = [NanSign::Positive, NanSign::Negative]
            .into_iter()
            .try_for_each(|sign| attempt(Setup { nans: Some(sign), ..setup }));
    }
    if !uses_poison(&result) || !program.edge_ids().any(|edge| is_unmodelled(program, edge)) {
        return result;
    }
    let choosing = Setup { chooses_unmodelled: true, ..setup };
    let Ok(run) = replay_with(program, cex, target, &choosing) else { return result };
    let mut tracking = Interpreter::new(program, &Setup { steps: false, ..choosing }, MEMORY);
    match tracking.dependence(program, &run.inputs, Some(target)) {
        Dependence::Independent => on_objects(&run).or(result),
        // The module lacks the values that passes choose, and a possible violation is no verdict.
        Dependence::Needs(needs) => result.map_err(|error| with_needs(program, error, needs)),
        Dependence::Unknown => result,
    }
}

/// A run that has taken the steps of a counterexample.
struct Replayed {
    /// The interpreter, stopped at the target.
    interpreter: Interpreter,
    inputs: RunInputs,
}

/// The error for a run that depends on the unmodelled values `needs`. The error names `first`, the
/// first use of poison, if that use concerns one of these values.
fn with_needs(program: &Program, first: ReplayError, needs: Vec<Need>) -> ReplayError {
    let describe = |need: &Need| match &program.edge(need.edge).op {
        Op::Havoc { origin: HavocOrigin::Unmodelled { what }, .. } => what.to_string(),
        _ => unreachable!("only unmodelled values are needed"),
    };
    let (what, place) = match first {
        ReplayError::Unmodelled { what, place, .. }
            if needs.iter().any(|need| describe(need) == what) =>
        {
            (what, place)
        }
        _ => (describe(&needs[0]), place(program, needs[0].site)),
    };
    ReplayError::Unmodelled { what, place, needs }
}

fn replay_with(
    program: &Program,
    cex: &Counterexample,
    target: NodeId,
    setup: &Setup<'_>,
) -> Result<Replayed, ReplayError> {
    let last = connected(program, cex)?;
    let mut interpreter = Interpreter::new(program, setup, MEMORY);
    interpreter.limit_steps(cex.steps.len());
    let mut given = ReplayInputs::new(program, cex, setup.chooses_unmodelled);
    let rest = cex.rest.as_ref().map_or(0, |rest| rest.steps);
    let all = cex.steps.len() as u64 + rest;
    let end = loop {
        let end = interpreter.run(program, &mut given, SLICE);
        if end.is_some() || interpreter.step_count() > all {
            break end;
        }
    };
    // Report the first diverging step.
    for (index, (&step, &taken)) in cex.steps.iter().zip(interpreter.steps()).enumerate() {
        if step != taken {
            let at = taken.source(program);
            return Err(match (step, taken) {
                (Step::Leave(_), Step::Leave(_)) => ReplayError::Calls { index, step },
                _ if step.source(program) != at => ReplayError::Disconnected { index, step, at },
                _ => {
                    let place = place(program, step.edge());
                    match deviation(program, cex, index) {
                        Some(what) => ReplayError::unmodelled(what, place),
                        None => ReplayError::Assumption { index, step, place },
                    }
                }
            });
        }
    }
    if let Some(error) = given.error {
        return Err(error);
    }
    if last != target && cex.rest.is_none() {
        return Err(ReplayError::WrongEnd { end: last, target });
    }
    let ends = |how| Err(ReplayError::Ends { how });
    match end {
        Some(End::Target(_)) if interpreter.step_count() == all => match given.unused() {
            Some(index) => Err(ReplayError::StrayInput { index }),
            None => {
                let inputs = RunInputs { values: given.taken, memory: cex.memory.clone() };
                Ok(Replayed { interpreter, inputs })
            }
        },
        Some(End::Target(_)) => ends("is at its end"),
        None => ends("takes more steps"),
        Some(End::Returned | End::Halted(_)) => ends("ends"),
        Some(End::Diverges) => ends("stays in a loop forever"),
        Some(End::NeedsInput(edge)) => {
            Err(ReplayError::NoInput { name: written(program, edge), place: place(program, edge) })
        }
        Some(End::NeedsValue(edge, var)) => {
            let passed = cex.steps.get(..interpreter.step_count() as usize).unwrap_or(&[]);
            Err(
                match var
                    .and_then(|var| unmodelled(program, var))
                    .or_else(|| last_unmodelled(program, passed))
                {
                    Some(what) => ReplayError::unmodelled(
                        what,
                        place(program, call_of_library(program, passed, edge)),
                    ),
                    None => ReplayError::Unwritten {
                        name: var.map_or("memory".to_owned(), |var| {
                            program.vars[var.index()].name.to_string()
                        }),
                        place: place(program, edge),
                    },
                },
            )
        }
        Some(End::Undefined(edge, what)) => {
            Err(ReplayError::Undefined { what, place: place(program, edge) })
        }
        Some(End::Unsupported(edge)) => {
            let construct = match &program.edges[edge.index()].op {
                Op::Unsupported { construct } => construct.to_string(),
                _ => "a second activation of a function with objects at fixed addresses".to_owned(),
            };
            Err(ReplayError::Unsupported { construct, place: place(program, edge) })
        }
        Some(End::Exhausted(edge, what)) => Err(ReplayError::Exhausted {
            what: format!("{}: not enough {what}", place(program, edge)),
        }),
    }
}

/// Describes the first value that the replay takes to be 0, but to which `cex`
/// gives a non-zero value before the step `end`.
fn deviation<'p>(program: &'p Program, cex: &Counterexample, end: usize) -> Option<&'p str> {
    let mut chosen = cex.inputs.iter().filter(|&&(index, value)| index < end && value != 0);
    chosen.find_map(|&(index, _)| match &program.edge(cex.steps[index].edge()).op {
        Op::Havoc { origin, .. } if origin.is_replayed_as_zero() => origin.unmodelled(),
        _ => None,
    })
}

/// Checks that the steps form an interprocedurally valid path, and returns its end.
fn connected(program: &Program, cex: &Counterexample) -> Result<NodeId, ReplayError> {
    let mut at = program.entry;
    let mut calls: Vec<EdgeId> = Vec::new();
    for (index, &step) in cex.steps.iter().enumerate() {
        let is_call = match program.edges.get(step.edge().index()) {
            Some(edge) => matches!(edge.op, Op::Call { .. }),
            None => return Err(ReplayError::WrongKind { index, step }),
        };
        if matches!(step, Step::Edge(_)) == is_call {
            return Err(ReplayError::WrongKind { index, step });
        }
        if step.source(program) != at {
            return Err(ReplayError::Disconnected { index, step, at });
        }
        match step {
            Step::Edge(_) => {}
            Step::Enter(call) => calls.push(call),
            Step::Leave(call) => {
                if calls.pop() != Some(call) {
                    return Err(ReplayError::Calls { index, step });
                }
            }
        }
        at = step.destination(program);
    }
    Ok(at)
}

fn place(program: &Program, edge: EdgeId) -> String {
    program.location(program.edges[edge.index()].span).to_string()
}

/// Maps an edge of a library model to the innermost active call in user code.
fn call_of_library(program: &Program, passed: &[Step], edge: EdgeId) -> EdgeId {
    let is_own = |edge: &EdgeId| program.is_users(program.edge(*edge).span);
    let mut calls: Vec<EdgeId> = Vec::new();
    for step in passed {
        match step {
            Step::Edge(_) => {}
            Step::Enter(call) => calls.push(*call),
            Step::Leave(_) => {
                calls.pop();
            }
        }
    }
    if is_own(&edge) { edge } else { calls.into_iter().rev().find(is_own).unwrap_or(edge) }
}

/// Describes the unmodelled value that a variable receives, if any.
fn unmodelled(program: &Program, var: VarId) -> Option<String> {
    program.edges.iter().find_map(|edge| match &edge.op {
        Op::Havoc { var: written, origin } if *written == var => {
            origin.unmodelled().map(str::to_owned)
        }
        _ => None,
    })
}

/// The last unmodelled value on a path. These are the only source of poison during replay.
fn last_unmodelled(program: &Program, passed: &[Step]) -> Option<String> {
    passed.iter().rev().find_map(|step| match &program.edge(step.edge()).op {
        Op::Havoc { origin, .. }
            if !origin.is_replayed_as_zero() && !matches!(origin, HavocOrigin::LeakedObject(_)) =>
        {
            origin.unmodelled().map(str::to_owned)
        }
        _ => None,
    })
}

/// The name of the variable that an edge writes.
fn written(program: &Program, edge: EdgeId) -> String {
    match &program.edges[edge.index()].op {
        Op::Havoc { var, .. } | Op::Load { var, .. } | Op::Alloc { var, .. } => {
            program.vars[var.index()].name.to_string()
        }
        _ => edge.to_string(),
    }
}

/// The inputs of a counterexample, each of which must be used exactly where it belongs.
struct ReplayInputs<'a> {
    program: &'a Program,
    cex: &'a Counterexample,
    /// Whether unmodelled values are taken from the counterexample like inputs; see
    /// [`Setup::chooses_unmodelled`].
    chooses_unmodelled: bool,
    /// How many inputs of the listed steps are used.
    used: usize,
    /// The number of inputs consumed so far from `Counterexample::rest`, the part of a long run
    /// whose steps are not listed.
    used_of_rest: usize,
    /// The array of the program's arguments: where it begins, and how many bytes it has.
    arguments: Option<(u64, u64)>,
    /// The bytes of the array `argv` that were read, by address.
    argument_bytes: BTreeMap<u64, u8>,
    /// The inputs that were used, and the addresses of all allocations.
    taken: Vec<(EdgeId, i128)>,
    /// The first input that does not fit.
    error: Option<ReplayError>,
}

impl<'a> ReplayInputs<'a> {
    fn new(program: &'a Program, cex: &'a Counterexample, chooses_unmodelled: bool) -> Self {
        ReplayInputs {
            program,
            cex,
            chooses_unmodelled,
            used: 0,
            used_of_rest: 0,
            arguments: None,
            argument_bytes: BTreeMap::new(),
            taken: Vec::new(),
            error: None,
        }
    }

    fn rest(&self) -> &'a [(EdgeId, i128)] {
        self.cex.rest.as_ref().map_or(&[], |rest: &Rest| &rest.inputs)
    }

    /// Skips the inputs given for the unmodelled values that the interpreter does not ask for.
    fn skip_unmodelled(&mut self) {
        let unmodelled = |edge: EdgeId| {
            let op = &self.program.edges[edge.index()].op;
            matches!(op, Op::Havoc { origin, .. } if origin.unmodelled().is_some())
                && !(self.chooses_unmodelled && is_unmodelled(self.program, edge))
        };
        while let Some((index, _)) = self.cex.inputs.get(self.used)
            && self.cex.steps.get(*index).is_some_and(|step| unmodelled(step.edge()))
        {
            self.used += 1;
        }
        while self.rest().get(self.used_of_rest).is_some_and(|(edge, _)| unmodelled(*edge)) {
            self.used_of_rest += 1;
        }
    }

    /// Records that `byte` was read at `addr`, and returns whether that is consistent with an
    /// `argv` in which exactly the last pointer is null. Always true for addresses outside `argv`.
    fn may_be_argument(&mut self, addr: u64, byte: u8) -> bool {
        let Some((start, size)) = self.arguments else { return true };
        let Some(offset) = addr.checked_sub(start).filter(|offset| *offset < size) else {
            return true;
        };
        let width = u64::from(self.program.machine.size_type().bits / 8);
        self.argument_bytes.insert(offset, byte);
        let first = offset / width * width;
        if first + width == size {
            return byte == 0;
        }
        let is_zero = |at: u64| self.argument_bytes.get(&at) == Some(&0);
        !(first..first + width).all(is_zero)
    }

    /// The step of an input that was not used.
    fn unused(&mut self) -> Option<usize> {
        self.skip_unmodelled();
        let of_steps = self.cex.inputs.get(self.used).map(|(index, _)| *index);
        of_steps.or((self.used_of_rest < self.rest().len()).then_some(self.cex.steps.len()))
    }

    /// The next input if it belongs to the step that asks.
    fn next(&mut self, request: InputRequest) -> Option<i128> {
        self.skip_unmodelled();
        if request.step < self.cex.steps.len() as u64 {
            let (index, value) = *self.cex.inputs.get(self.used)?;
            (index as u64 == request.step).then(|| self.used += 1)?;
            return Some(value);
        }
        let (edge, value) = *self.rest().get(self.used_of_rest)?;
        (edge == request.edge).then(|| self.used_of_rest += 1)?;
        Some(value)
    }
}

impl Inputs for ReplayInputs<'_> {
    fn value(&mut self, request: InputRequest, ty: IntTy) -> Option<i128> {
        let value = match self.next(request) {
            None if is_unmodelled(self.program, request.edge) => 0,
            value => value?,
        };
        if value < ty.min() || value > ty.max() {
            let name = written(self.program, request.edge);
            self.error =
                Some(ReplayError::Range { name, value, place: place(self.program, request.edge) });
            return None;
        }
        self.taken.push((request.edge, value));
        Some(value)
    }

    fn allocated(&mut self, request: InputRequest, address: u64) {
        self.taken.push((request.edge, address.into()));
    }

    fn byte(&mut self, request: InputRequest, addr: u64) -> Option<u8> {
        let byte = self.cex.memory.get(&addr).copied().unwrap_or(0);
        if !self.may_be_argument(addr, byte) {
            let place = place(self.program, request.edge);
            self.error.get_or_insert(ReplayError::unmodelled("arguments of the program", place));
        }
        Some(byte)
    }

    fn address(&mut self, request: InputRequest, size: u64) -> Option<u64> {
        let addr = self.next(request).and_then(|addr| u64::try_from(addr).ok());
        if matches!(
            self.program.edge(request.edge).op,
            Op::Alloc { kind: AllocKind::Arguments, .. }
        ) {
            // It is the first new object.
            self.arguments = Some((addr.unwrap_or_else(|| self.program.heap_start()), size));
        }
        addr
    }

    fn takes(&mut self, request: InputRequest) -> bool {
        self.cex.steps.get(request.step as usize) == Some(&Step::Edge(request.edge))
    }
}
