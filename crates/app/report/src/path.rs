// SPDX-License-Identifier: Apache-2.0
//! Error traces with concrete values, reduced by dynamic slicing (Korel and Laski, 1988).
//!
//! The slicing criterion is the last branch condition and the operands of a faulty operation. Data
//! dependences are tracked over variables and bytes. Control dependence is approximated by the
//! nearest preceding branch, so the slice is a reading aid and may be incomplete. Guards, ghost
//! state, temporaries and the bodies of library models are executed but not shown.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ir::{HavocOrigin, Scope};
use cfa::{
    EdgeId, ExprId, Guard, Location, NodeId, Op, Operands, Program, RegionId, Span, VarId,
    source_name,
};
use cpa_core::{Counterexample, Step};
use itertools::Itertools;

use crate::external;
use crate::final_state::input_at;
use crate::inputs::{decimal, inputs};
use crate::objects::{Objects, Origin};
use crate::source::{Excerpt, SourceMap};
use crate::type_invariant::{LastCall, evaluates_conjunct};

/// The kind of a trace step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StepKind {
    /// A branch is taken.
    Branch,
    /// A value is written.
    Write,
    /// The program gets an input.
    Input,
    /// A function is called.
    Call,
    /// A function returns.
    Return,
    /// The operation that fails the check, which ends the trace.
    Error,
    /// Anything else.
    Other,
}

impl StepKind {
    /// The name used in JSON output.
    pub(crate) fn name(self) -> &'static str {
        match self {
            StepKind::Branch => "branch",
            StepKind::Write => "write",
            StepKind::Input => "input",
            StepKind::Call => "call",
            StepKind::Return => "return",
            StepKind::Error => "error",
            StepKind::Other => "other",
        }
    }
}

/// A step of an error trace at source level.
#[derive(Clone, Debug)]
pub struct PathStep {
    /// The source location; `None` inside library models.
    pub place: Option<Location>,
    /// The name of the function in which the step occurs.
    pub function: String,
    /// The kind of step.
    pub kind: StepKind,
    /// A description in C syntax.
    pub text: String,
    /// Names and values of the variables that a branch or call reads, or that another step writes.
    pub values: Vec<(String, String)>,
    /// Whether the error depends on the step, according to a backward dynamic slice. Short traces
    /// show only such steps.
    pub matters: bool,
    /// The edge; none for the error itself.
    edge: Option<EdgeId>,
}

impl PathStep {
    /// The step at which an operation in some function fails.
    pub fn error(operation: &Excerpt, function: String) -> Self {
        let (place, text) = (Some(operation.location.clone()), operation.text());
        Self {
            place,
            function,
            kind: StepKind::Error,
            text,
            values: Vec::new(),
            matters: true,
            edge: None,
        }
    }

    /// The text, followed by `separator` and the values in parentheses if there are any.
    pub fn with_values(&self, separator: &str) -> String {
        if self.values.is_empty() {
            return self.text.clone();
        }
        let values = self.values.iter().map(|(name, value)| format!("{name} = {value}"));
        format!("{}{separator}({})", self.text, values.format(", "))
    }
}

/// A variable or a byte of memory.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Slot {
    Var(VarId),
    Byte(u64),
}

/// An executed step of a counterexample, with the variables and bytes that it defines and uses, for
/// dynamic slicing.
struct Event {
    step: PathStep,
    is_visible: bool,
    /// For a hidden branch in the conjunct of an invariant, the store that it checks.
    checked_store: Option<Span>,
    defined: Vec<Slot>,
    used: Vec<Slot>,
    /// The number of active calls.
    depth: usize,
}

/// Formats a trace. Unless `all` is set, shows only the slice and elides repeated steps.
pub fn lines(steps: &[PathStep], all: bool) -> Vec<String> {
    let shown: Vec<&PathStep> = steps.iter().filter(|step| all || step.matters).collect();
    let counts = shown.iter().counts_by(|step| step.edge);
    let mut seen: BTreeMap<Option<EdgeId>, usize> = BTreeMap::new();
    let mut lines: Vec<String> = Vec::new();
    let mut omitted = 0;
    for step in &shown {
        let count = counts[&step.edge];
        let number = seen.entry(step.edge).or_default();
        *number += 1;
        if !all && count > 4 && *number > 2 && *number < count {
            omitted += 1;
            continue;
        }
        if omitted > 0 {
            lines.push(format!("... ({omitted} repeated operations)"));
            omitted = 0;
        }
        let place = step.place.as_ref().map(|place| format!("{place}: ")).unwrap_or_default();
        lines.push(place + &step.with_values("   "));
    }
    lines
}

/// Marks the backward slice of the last branch and of the slots that are `needed` at the `error`.
fn dynamic_slice(events: &mut [Event], error: Span, mut needed: BTreeSet<Slot>) {
    let is_branch = |event: &Event| event.step.kind == StepKind::Branch;
    let is_criterion = |event: &Event| event.is_visible || event.checked_store == Some(error);
    let last = events.iter().rposition(|event| is_branch(event) && is_criterion(event));
    let has_criterion = last.is_some() || !needed.is_empty();
    // The call depths at which a controlling branch is still needed.
    let mut controlled: BTreeSet<usize> = BTreeSet::new();
    for (at, event) in events.iter_mut().enumerate().rev() {
        let controls = is_branch(event) && (controlled.remove(&event.depth) || last == Some(at));
        if controls || event.defined.iter().any(|slot| needed.contains(slot)) {
            event.step.matters = true;
            event.defined.iter().for_each(|slot| _ = needed.remove(slot));
            needed.extend(&event.used);
            controlled.extend((!controls).then_some(event.depth));
        }
        event.step.matters |=
            !has_criterion && matches!(event.step.kind, StepKind::Input | StepKind::Call);
    }
}

/// An active call.
struct Frame {
    call: Span,
    /// Whether a dispatcher of handlers makes the call.
    is_handler: bool,
    /// The values of the callee's variables in an enclosing recursive call, to be restored on
    /// return.
    saved: Vec<(VarId, i128)>,
}

/// Recomputes the concrete state along a counterexample.
pub(crate) struct Tracer<'a> {
    program: &'a Program,
    sources: &'a SourceMap<'a>,
    run: &'a Counterexample,
    /// The values of inputs as the program sees them, by step.
    inputs: BTreeMap<usize, i128>,
    /// The locations at which guards branch.
    guards: BTreeSet<NodeId>,
    pointers: BTreeSet<VarId>,
    vars: BTreeMap<VarId, i128>,
    /// The contents of memory, by shadow region, if any, and address.
    bytes: BTreeMap<(Option<RegionId>, u64), u8>,
    pub(crate) objects: Objects<'a>,
    pub(crate) last_call: LastCall,
    stack: Vec<Frame>,
    /// The source text of each temporary.
    source_texts: BTreeMap<VarId, String>,
}

impl<'a> Tracer<'a> {
    pub(crate) fn new(
        program: &'a Program,
        sources: &'a SourceMap<'a>,
        run: &'a Counterexample,
    ) -> Self {
        let inputs = inputs(program, run);
        let targets = program.guards.iter().filter_map(|guard| guard.target);
        let failing =
            targets.flat_map(|target| &program.node(target).entering).map(|&id| program.edge(id));
        let pointers = program
            .checked
            .declarations
            .iter()
            .filter(|declaration| declaration.is_pointer_variable());
        Self {
            program,
            sources,
            run,
            inputs: inputs.iter().filter_map(|input| Some((input.step?, input.value))).collect(),
            guards: failing.map(|edge| edge.src).collect(),
            pointers: pointers.flat_map(|pointer| &pointer.parts).map(|part| part.0).collect(),
            vars: BTreeMap::new(),
            bytes: run.memory.iter().map(|(&addr, &byte)| ((None, addr), byte)).collect(),
            objects: Objects::new(program),
            last_call: LastCall::default(),
            stack: Vec::new(),
            source_texts: BTreeMap::new(),
        }
    }

    /// Executes the recorded steps and returns the visible ones, followed by the error.
    pub(crate) fn trace(&mut self, error: Span, guard: Option<&Guard>) -> Vec<PathStep> {
        let (program, run) = (self.program, self.run);
        let mut events =
            Vec::from_iter(run.steps.iter().enumerate().map(|(at, &step)| self.step(at, step)));
        let operands = match guard.map_or(Operands::None, |guard| guard.operands) {
            Operands::None
            | Operands::Cycle(_)
            | Operands::Probe(_)
            | Operands::Shared(_)
            | Operands::Variant { .. } => {
                vec![]
            }
            Operands::Value(value) | Operands::Conversion { value, .. } => vec![value],
            Operands::Binary(_, a, b)
            | Operands::Index { index: a, length: b }
            | Operands::Room { bytes: a, room: b }
            | Operands::Access { address: a, bytes: b, .. } => vec![a, b],
        };
        dynamic_slice(&mut events, error, self.read(&operands).map(Slot::Var).collect());
        let node = guard.and_then(|guard| guard.node).unwrap_or(run.end(program));
        let error = PathStep {
            place: program.is_users(error).then(|| self.sources.excerpt(error).location),
            function: program.func(program.node(node).func).name.to_string(),
            kind: StepKind::Error,
            text: guard.map_or("the error is reached", |guard| guard.fault.description()).into(),
            values: Vec::new(),
            matters: true,
            edge: None,
        };
        events
            .into_iter()
            .filter(|event| event.is_visible)
            .map(|event| event.step)
            .chain([error])
            .collect()
    }

    /// The active calls in the user's code, the innermost first.
    fn callers(&self) -> impl Iterator<Item = Span> {
        self.stack.iter().rev().map(|frame| frame.call).filter(|&call| self.program.is_users(call))
    }

    /// The active calls in the user's code. If a handler is running, only the calls since the
    /// latest interruption.
    pub(crate) fn own_callers(&self) -> impl Iterator<Item = Span> {
        let frames = self.stack.iter().rev().take_while(|frame| !frame.is_handler);
        frames.map(|frame| frame.call).filter(|&call| self.program.is_users(call))
    }

    pub(crate) fn eval(&self, expr: ExprId) -> i128 {
        let mut value = |var| self.vars.get(&var).copied().unwrap_or(0);
        // Replay has ruled out undefined behaviour.
        cfa::eval(&self.program.exprs, expr, &mut value).unwrap_or(0)
    }

    /// The variables in expressions, except for ghosts.
    fn read(&self, exprs: &[ExprId]) -> impl Iterator<Item = VarId> {
        let vars = exprs.iter().flat_map(|&expr| self.program.exprs.vars(expr));
        vars.filter(|&var| !self.program.var(var).ghost).sorted().dedup()
    }

    /// The current value of a variable as text.
    fn value(&self, var: VarId) -> String {
        let (data, value) = (self.program.var(var), self.vars.get(&var).copied().unwrap_or(0));
        // Temporaries have no C type.
        let is_address = data.temporary
            && data.ty == self.program.machine.size_type()
            && self.objects.all.contains_key(&(value as u64));
        if is_address || self.pointers.contains(&var) {
            self.objects.pointer(self.program, value as u64)
        } else {
            decimal(data, value)
        }
    }

    /// The names and values of those variables that have a name in the source.
    fn values(&self, vars: impl IntoIterator<Item = VarId>) -> Vec<(String, String)> {
        let named = vars.into_iter().filter(|&var| !self.program.var(var).temporary);
        named
            .map(|var| (source_name(&self.program.var(var).name).into(), self.value(var)))
            .collect()
    }

    fn step(&mut self, index: usize, step: Step) -> Event {
        let program = self.program;
        let edge = program.edge(step.edge());
        let is_users = program.is_users(edge.span);
        let span = if is_users { edge.span } else { self.callers().next().unwrap_or(edge.span) };
        let source = self.sources.excerpt(span);
        let mut event = Event {
            step: PathStep {
                text: source.text(),
                place: program.is_users(span).then_some(source.location),
                function: program.func(program.node(edge.src).func).name.to_string(),
                kind: StepKind::Other,
                values: Vec::new(),
                matters: false,
                edge: Some(step.edge()),
            },
            is_visible: false,
            checked_store: None,
            defined: Vec::new(),
            used: self.read(&edge.op.operands()).map(Slot::Var).collect(),
            depth: 0,
        };
        self.execute(index, step, span, &mut event);
        let loaded = match edge.op {
            Op::Load { var, .. }
                if self.last_call.check.is_some() && !program.is_shadow(&edge.op) =>
            {
                Some(self.value(var))
            }
            _ => None,
        };
        self.last_call.note(program, step, loaded);
        event.depth = self.stack.len();
        let is_ghost = |var| program.var(var).ghost;
        let is_guard = matches!(edge.op, Op::Assume { .. })
            && (self.guards.contains(&edge.src)
                || program.read_by(&edge.op).into_iter().any(is_ghost));
        let is_dispatch = program.is_dispatcher(program.node(edge.src).func)
            || matches!(edge.op, Op::Call { callee, .. } if program.is_dispatcher(callee));
        if is_dispatch {
            self.describe_dispatch(index, step, &mut event);
        } else if is_guard || program.is_shadow(&edge.op) || edge.op.written().is_some_and(is_ghost)
        {
            event.defined.clear();
        } else if evaluates_conjunct(program, edge) {
            if let Op::Assume { .. } = edge.op {
                event.step.kind = StepKind::Branch;
                event.checked_store = self.callers().next();
            }
        } else {
            let is_telling = self.describe(index, step, &mut event.step);
            event.is_visible = is_telling && (is_users || event.step.kind == StepKind::Input);
        }
        event
    }

    /// Of the steps that run a handler, shows only where it begins and ends.
    fn describe_dispatch(&self, index: usize, step: Step, event: &mut Event) {
        let (program, shown) = (self.program, &mut event.step);
        let text = match (step, &program.edge(step.edge()).op) {
            (_, Op::Havoc { var, origin: HavocOrigin::External(origin) }) => {
                let call = self.callers().next();
                let at = call.map(|call| external::quoted(self.sources, call)).unwrap_or_default();
                shown.kind = StepKind::Input;
                shown.place = call.map(|call| self.sources.excerpt(call).location);
                let value = self.inputs.get(&index).copied().unwrap_or(0);
                external::describe(origin, program.var(*var), value, &at)
            }
            (Step::Leave(_), Op::Call { callee, .. }) if !program.is_dispatcher(*callee) => {
                shown.kind = StepKind::Return;
                Some("the handler ends".into())
            }
            _ => None,
        };
        if let Some(text) = text {
            (shown.text, shown.matters, event.is_visible) = (text, true, true);
        }
    }

    /// Updates the state, and records definitions and uses. `span` is in the user's code.
    fn execute(&mut self, index: usize, step: Step, span: Span, event: &mut Event) {
        let program = self.program;
        let edge = program.edge(step.edge());
        let space = edge.op.accessed().filter(|_| program.is_shadow(&edge.op));
        let addresses =
            |first: i128, bits: u32| (0..bits / 8).map(move |at| (first + i128::from(at)) as u64);
        let result = match (step, &edge.op) {
            (_, Op::Object(_)) => cfa::removed_by_passes(),
            (_, Op::Assign { value, .. }) => self.eval(*value),
            (_, Op::Havoc { .. }) => input_at(self.run, index).unwrap_or(0),
            (_, Op::Load { var, addr, region }) => {
                let (ty, first) = (program.var(*var).ty, self.eval(*addr));
                let all = addresses(first, ty.bits);
                event.used.extend(all.clone().map(Slot::Byte));
                let bytes = all.rev().map(|at| self.bytes.get(&(space, at)).copied().unwrap_or(0));
                let stored = ty.wrap(bytes.fold(0, |high, byte| high << 8 | i128::from(byte)));
                program.read_table(*region, first as u64, ty).unwrap_or(stored)
            }
            (_, Op::Store { addr, value, .. }) => {
                let all = addresses(self.eval(*addr), program.exprs.ty(*value).bits);
                event.defined.extend(all.clone().map(Slot::Byte));
                let bytes = self.eval(*value).to_le_bytes();
                return self.bytes.extend(all.map(|at| (space, at)).zip(bytes));
            }
            (_, Op::Zero { addr, size, .. }) => {
                let start = self.eval(*addr) as u64;
                let end = start.saturating_add(self.eval(*size) as u64);
                return self
                    .bytes
                    .range_mut((space, start)..(space, end))
                    .for_each(|(_, byte)| *byte = 0);
            }
            (_, Op::Alloc { size, kind, .. }) => {
                let (given, size) =
                    (input_at(self.run, index).map(|addr| addr as u64), self.eval(*size) as u64);
                self.objects.allocate(given, size, Origin::Allocated(*kind, span)).into()
            }
            (_, Op::Free { addr }) => {
                let addr = self.eval(*addr) as u64;
                self.objects.all.entry(addr).and_modify(|object| object.freed = Some(span));
                return;
            }
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                let values = Vec::from_iter(args.iter().map(|&arg| self.eval(arg)));
                let own = self
                    .vars
                    .iter()
                    .filter(|(var, _)| program.var(**var).scope == Scope::Local(*callee));
                let saved = own.map(|(&var, &value)| (var, value)).collect();
                let is_handler = program.is_dispatcher(program.node(edge.src).func);
                self.stack.push(Frame { call: edge.span, is_handler, saved });
                let params = program.func(*callee).params.iter().copied();
                event.defined.extend(params.clone().map(Slot::Var));
                return self.vars.extend(params.zip(values));
            }
            (_, Op::Call { callee, .. }) => {
                let ret = program.func(*callee).ret;
                let value = ret.and_then(|ret| self.vars.get(&ret).copied()).unwrap_or(0);
                self.vars.extend(self.stack.pop().into_iter().flat_map(|frame| frame.saved));
                event.used = Vec::from_iter(ret.map(Slot::Var));
                value
            }
            (_, Op::Skip | Op::Assume { .. } | Op::Unsupported { .. }) => return,
        };
        self.vars.extend(edge.op.written().map(|var| (var, result)));
        event.defined.extend(edge.op.written().map(Slot::Var));
    }

    /// Fills in the kind, text and values of `shown` for an executed `step`; on entry, its text is
    /// the source excerpt. Returns whether the step should appear in a source-level trace.
    fn describe(&mut self, index: usize, step: Step, shown: &mut PathStep) -> bool {
        let program = self.program;
        let edge = program.edge(step.edge());
        let temporary = edge.op.written().filter(|&var| program.var(var).temporary);
        // A pass may update a temporary in place, which still stands for the same operand.
        let is_update = |var: &VarId| self.read(&edge.op.operands()).any(|read| read == *var);
        if let Some(var) = temporary.filter(|var| !is_update(var)) {
            self.source_texts.insert(var, shown.text.clone());
        }
        shown.kind = StepKind::Write;
        match (step, &edge.op) {
            (_, Op::Object(_)) => cfa::removed_by_passes(),
            (_, Op::Assume { cond, truth }) => {
                shown.kind = StepKind::Branch;
                shown.values = self.values(self.read(&[*cond]));
                let Some(text) = self.condition(*cond, *truth) else { return false };
                shown.text = format!("[{text}]");
            }
            (_, Op::Assign { var, value })
                if program.func(program.node(edge.src).func).ret == Some(*var) =>
            {
                shown.values = self.values(self.read(&[*value]));
                return shown.text.starts_with("return");
            }
            (_, Op::Assign { var, .. } | Op::Alloc { var, .. }) => {
                let Some((name, value)) = self.values([*var]).pop() else { return false };
                // The star of a declarator is no dereference.
                if shown.text.trim_start_matches('*').starts_with(&name) {
                    shown.text = shown.text.trim_start_matches('*').into();
                }
                let plain = format!("{name} = {value}");
                if shown.text.ends_with(&plain) || !shown.text.contains(['=', '+', '-', '(']) {
                    shown.text = plain;
                } else {
                    shown.values = vec![(name, value)];
                }
            }
            (_, Op::Havoc { var, origin: HavocOrigin::Nondet { function } }) => {
                shown.kind = StepKind::Input;
                let seen = self.inputs.get(&index).copied().unwrap_or(0);
                if let Some(choice) = cfa::Choice::of(function) {
                    self.source_texts.remove(var);
                    shown.text = choice.describe(seen);
                    return seen != 0;
                }
                let value = decimal(program.var(*var), seen);
                shown.values = self.values([*var]);
                if program.is_users(edge.span) && program.text(edge.span).contains(&**function) {
                    shown.text = format!("{function}() returns {value}");
                } else {
                    self.source_texts.remove(var);
                    shown.text = format!("{} obtains {value}", shown.text);
                    return !function.ends_with("_bool");
                }
            }
            (_, Op::Havoc { var, origin: HavocOrigin::Output { .. } }) => {
                let seen = self.inputs.get(&index).copied().unwrap_or(0);
                shown.kind = StepKind::Input;
                shown.values = self.values([*var]);
                self.source_texts.remove(var);
                shown.text = format!("{} obtains {}", shown.text, decimal(program.var(*var), seen));
            }
            (_, Op::Havoc { var, origin: HavocOrigin::External(origin) }) => {
                let (seen, at) = (self.inputs.get(&index).copied(), format!("`{}`", shown.text));
                let text = external::describe(origin, program.var(*var), seen.unwrap_or(0), &at);
                let Some(text) = text else { return false };
                (shown.kind, shown.text) = (StepKind::Input, text);
            }
            (_, Op::Havoc { var, origin }) => {
                let name = source_name(&program.var(*var).name);
                shown.values = self.values([*var]);
                shown.text = match origin.unmodelled() {
                    Some(what) => format!("{name} is any {what}"),
                    None if program.func(program.main).params.contains(var) => {
                        format!("{name} is an input")
                    }
                    None => format!("{name} is not initialised"),
                };
                return temporary.is_none();
            }
            (_, Op::Load { var, .. }) => {
                shown.text = format!("reads {} = {}", shown.text, self.value(*var));
                shown.values = self.values([*var]);
            }
            (_, Op::Store { value, .. }) => {
                let number = self.eval(*value);
                let is_address = program.exprs.ty(*value) == program.machine.size_type()
                    && self.objects.all.contains_key(&(number as u64));
                let text = if is_address {
                    self.objects.pointer(program, number as u64)
                } else {
                    number.to_string()
                };
                shown.values = vec![("value".into(), text)];
                // String literals are initialised at the entry function.
                return edge.span != program.func(program.main).span;
            }
            (Step::Enter(_), Op::Call { callee, .. }) => {
                let callee = program.func(*callee);
                shown.kind = StepKind::Call;
                if program.is_users(callee.span) {
                    shown.text = format!("{}() is called", callee.name);
                    shown.values = self.values(callee.params.iter().copied());
                }
            }
            (_, Op::Call { callee, result, .. }) => {
                let value = result.map(|var| format!(" {}", self.value(var))).unwrap_or_default();
                shown.kind = StepKind::Return;
                shown.text = format!("{}() returns{value}", program.func(*callee).name);
            }
            (_, Op::Free { .. }) => shown.kind = StepKind::Other,
            (_, Op::Skip | Op::Zero { .. } | Op::Unsupported { .. }) => return false,
        }
        true
    }

    /// Formats `cond`, negated unless `truth`, with source names and with each temporary replaced
    /// by its source text. `None` if a temporary has no such text.
    fn condition(&self, cond: ExprId, truth: bool) -> Option<String> {
        let mut text = self.program.display_cond(cond, truth);
        let name = |var: &VarId| &*self.program.var(*var).name;
        // A name precedes its prefixes.
        for var in self.read(&[cond]).sorted_by_key(name).rev() {
            let is_temporary = self.program.var(var).temporary;
            let source =
                if is_temporary { self.source_texts.get(&var)? } else { source_name(name(&var)) };
            text = text.replace(name(&var), source);
        }
        Some(text)
    }
}
