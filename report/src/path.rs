// SPDX-License-Identifier: Apache-2.0
//! Error traces with concrete values, reduced by dynamic slicing (Korel and Laski, 1988).
//!
//! The slicing criterion is the last branch condition. Data dependences are tracked over variables
//! and bytes. Control dependence is approximated by the nearest preceding branch, so the slice is a
//! reading aid and may be incomplete.

use std::collections::{BTreeMap, BTreeSet};

use cfa::ir::{HavocOrigin, Scope};
use cfa::location::Location;
use cfa::{EdgeId, ExprId, IntTy, Op, Program, Property, VarId};
use cpa_core::{Counterexample, Step};
use itertools::Itertools;

use crate::inputs::{decimal, inputs};
use crate::witness::target;

/// Zeroing of larger objects is not tracked.
const MAX_BYTES: i128 = 1 << 16;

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
    /// The error.
    Error,
    /// Anything else.
    Other,
}

impl StepKind {
    /// The name used in JSON output.
    pub fn name(self) -> &'static str {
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
    /// The function.
    pub function: String,
    /// The kind of step.
    pub kind: StepKind,
    /// A description in C syntax.
    pub text: String,
    /// Names and values of the variables that a branch or call reads, or that another step writes.
    pub values: Vec<(String, String)>,
    /// Whether the step is in the dynamic slice.
    pub matters: bool,
    /// The edge; none for the error itself.
    edge: Option<EdgeId>,
}

impl PathStep {
    /// The text, followed by `separator` and the values in parentheses if there are any.
    pub(crate) fn with_values(&self, separator: &str) -> String {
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

/// The recorded steps of a replayed counterexample, followed by the error.
pub fn steps(program: &Program, property: &Property, run: &Counterexample) -> Vec<PathStep> {
    let mut tracer = Tracer::new(program, run);
    let mut found = Vec::new();
    let mut flow = Vec::new();
    for (index, &step) in run.steps.iter().enumerate() {
        let (step, defined, used) = tracer.step(index, step);
        found.push(step);
        flow.push((defined, used, tracer.saved.len()));
    }
    dynamic_slice(&mut found, &flow);
    if let Some((node, span)) = target(program, property, run) {
        found.push(PathStep {
            place: place(program, span),
            function: program.func(program.node(node).func).name.to_string(),
            kind: StepKind::Error,
            text: "the error is reached".to_string(),
            values: Vec::new(),
            matters: true,
            edge: None,
        });
    }
    found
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
            lines.push(format!("... ({omitted} repeated steps)"));
            omitted = 0;
        }
        let place = step.place.as_ref().map(|place| format!("{place}: ")).unwrap_or_default();
        lines.push(place + &step.with_values("   "));
    }
    lines
}

fn place(program: &Program, span: cfa::Span) -> Option<Location> {
    let place = program.location(span);
    (!place.file.starts_with('<')).then_some(place)
}

/// Marks the backward slice of the last branch.
fn dynamic_slice(steps: &mut [PathStep], flow: &[(Vec<Slot>, Vec<Slot>, usize)]) {
    let Some(last) = steps.iter().rposition(|step| step.kind == StepKind::Branch) else {
        steps
            .iter_mut()
            .for_each(|step| step.matters |= matches!(step.kind, StepKind::Input | StepKind::Call));
        return;
    };
    let mut needed: BTreeSet<Slot> = flow[last].1.iter().copied().collect();
    steps[last].matters = true;
    // The call depths at which a controlling branch is still needed.
    let mut guards: BTreeSet<usize> = BTreeSet::new();
    for at in (0..last).rev() {
        let (defined, used, depth) = &flow[at];
        let guard = steps[at].kind == StepKind::Branch && guards.remove(depth);
        if guard || defined.iter().any(|slot| needed.contains(slot)) {
            steps[at].matters = true;
            defined.iter().for_each(|slot| {
                needed.remove(slot);
            });
            needed.extend(used);
            if !guard {
                guards.insert(*depth);
            }
        }
    }
}

/// Recomputes the concrete state along a counterexample.
struct Tracer<'a> {
    program: &'a Program,
    run: &'a Counterexample,
    /// The values of inputs as the program sees them, by step.
    inputs: BTreeMap<usize, i128>,
    vars: BTreeMap<VarId, i128>,
    bytes: BTreeMap<u64, u8>,
    /// The address of the next allocation.
    next: u64,
    /// Variables of outer activations of recursive functions.
    saved: Vec<Vec<(VarId, i128)>>,

    /// The source text of each temporary, ordered so that a name precedes its prefixes.
    source_texts: BTreeMap<std::cmp::Reverse<String>, String>,
}

impl<'a> Tracer<'a> {
    fn new(program: &'a Program, run: &'a Counterexample) -> Self {
        let inputs = inputs(program, run)
            .iter()
            .filter_map(|input| Some((input.step?, input.value)))
            .collect();
        let bytes = run.memory.clone();
        let next = program.heap_start();
        Self {
            program,
            run,
            inputs,
            vars: BTreeMap::new(),
            bytes,
            next,
            saved: Vec::new(),

            source_texts: BTreeMap::new(),
        }
    }

    fn eval(&self, expr: ExprId) -> i128 {
        let mut value = |var| self.vars.get(&var).copied().unwrap_or(0);
        // Replay has ruled out undefined behaviour.
        cfa::eval(&self.program.exprs, expr, &mut value).unwrap_or(0)
    }

    fn given(&self, index: usize) -> Option<i128> {
        let at = self.run.inputs.binary_search_by_key(&index, |&(step, _)| step).ok()?;
        Some(self.run.inputs[at].1)
    }

    fn shown(&self, var: VarId, value: i128) -> Option<(String, String)> {
        let data = self.program.var(var);
        let value = decimal(data, value);
        (!data.temporary).then(|| (short(&data.name).to_string(), value))
    }

    fn read(&self, exprs: &[ExprId]) -> Vec<(String, String)> {
        let vars: BTreeSet<VarId> =
            exprs.iter().flat_map(|&expr| self.program.exprs.vars(expr)).collect();
        vars.into_iter().filter_map(|var| self.shown(var, *self.vars.get(&var)?)).collect()
    }

    fn uses(&self, exprs: &[ExprId]) -> Vec<Slot> {
        exprs.iter().flat_map(|&expr| self.program.exprs.vars(expr)).map(Slot::Var).collect()
    }

    /// Executes a step; returns its description, definitions and uses.
    fn step(&mut self, index: usize, step: Step) -> (PathStep, Vec<Slot>, Vec<Slot>) {
        let program = self.program;
        let edge = program.edge(step.edge());
        let function = &program.func(program.node(edge.src).func).name;
        let mut shown = PathStep {
            place: place(program, edge.span),
            function: function.to_string(),
            kind: StepKind::Other,
            text: program.display_op(&edge.op),
            values: Vec::new(),
            matters: false,
            edge: Some(step.edge()),
        };
        let (mut defined, mut used) = (Vec::new(), Vec::new());
        match (step, &edge.op) {
            (Step::Edge(_), Op::Assume { cond, truth }) => {
                shown.kind = StepKind::Branch;
                shown.text = format!(
                    "[{}]",
                    self.in_source_names(&program.display_cond(*cond, *truth), function)
                );
                shown.values = self.read(&[*cond]);
                used = self.uses(&[*cond]);
            }
            (Step::Edge(_), Op::Assign { var, value }) => {
                used = self.uses(&[*value]);
                let (read, result) = (self.read(&[*value]), self.eval(*value));
                self.write(*var, result, &mut shown, &mut defined);
                shown.text = self.in_source_names(&shown.text, function);
                if program.func(program.node(edge.src).func).ret == Some(*var) {
                    shown.text = format!(
                        "return {}",
                        self.in_source_names(&program.display_expr(*value), function)
                    );
                    shown.values = read;
                }
                if shown
                    .values
                    .iter()
                    .all(|(name, value)| shown.text == format!("{name} = {value}"))
                {
                    shown.values.clear();
                }
            }
            (Step::Edge(_), Op::Havoc { var, origin }) => {
                let value = self.given(index).unwrap_or(0);
                self.write(*var, value, &mut shown, &mut defined);
                let seen = self.inputs.get(&index).copied().unwrap_or(value);
                if let HavocOrigin::Nondet { function } = origin {
                    shown.kind = StepKind::Input;
                    let value = decimal(program.var(*var), seen);
                    self.record_source(*var, format!("{function}()"));
                    shown.text = match cfa::Choice::of(function) {
                        Some(choice) => choice.describe(seen),
                        None => format!("{function}() returns {value}"),
                    };
                    shown.values.clear();
                } else {
                    let name = short(&program.var(*var).name);
                    shown.text = match origin.unmodelled() {
                        Some(what) => format!("{name} is any {what}"),
                        None => format!("{name} is not initialised"),
                    };
                }
            }
            (Step::Edge(_), Op::Load { var, addr, .. }) => {
                used = self.uses(&[*addr]);
                let (at, ty) = (self.eval(*addr) as u64, program.var(*var).ty);
                used.extend((0..u64::from(ty.bits / 8)).map(|byte| Slot::Byte(at + byte)));
                let value = self.load(at, ty);
                self.write(*var, value, &mut shown, &mut defined);
                let text = one_line(program.text(edge.span));
                shown.text = format!("reads {text} = {value}");
                self.record_source(*var, text);
            }
            (Step::Edge(_), Op::Store { addr, value, .. }) => {
                used = self.uses(&[*addr, *value]);
                let ty = program.exprs.ty(*value);
                let (at, value) = (self.eval(*addr) as u64, self.eval(*value));
                for byte in 0..u64::from(ty.bits / 8) {
                    self.bytes.insert(at + byte, (value >> (8 * byte)) as u8);
                    defined.push(Slot::Byte(at + byte));
                }
                shown.kind = StepKind::Write;
                shown.text = one_line(program.text(edge.span));
                shown.values = vec![("value".to_string(), value.to_string())];
            }
            (Step::Edge(_), Op::Zero { addr, size, .. }) => {
                let (at, size) = (self.eval(*addr) as u64, self.eval(*size));
                if size <= MAX_BYTES {
                    self.bytes.extend((at..at + size as u64).map(|byte| (byte, 0)));
                }
            }
            (Step::Edge(_), Op::Alloc { var, size, .. }) => {
                let size = self.eval(*size).max(1) as u64;
                let addr = self.given(index).unwrap_or(i128::from(self.next));
                self.next = (addr as u64 + size + 16).next_multiple_of(16);
                self.write(*var, addr, &mut shown, &mut defined);
                shown.text = one_line(program.text(edge.span));
            }
            (Step::Enter(_), Op::Call { callee, args, .. }) => {
                used = self.uses(args);
                let values: Vec<i128> = args.iter().map(|&arg| self.eval(arg)).collect();
                let own = |var: &VarId| program.var(*var).scope == Scope::Local(*callee);
                let locals = self.vars.iter().filter(|(var, _)| own(var));
                self.saved.push(locals.map(|(&var, &value)| (var, value)).collect());

                let callee = program.func(*callee);
                shown.kind = StepKind::Call;
                shown.text = format!("{}() is called", callee.name);
                for (&param, value) in callee.params.iter().zip(values) {
                    self.vars.insert(param, value);
                    defined.push(Slot::Var(param));
                    shown.values.extend(self.shown(param, value));
                }
            }
            (Step::Leave(_), Op::Call { callee, result, .. }) => {
                let ret = program.func(*callee).ret;
                let value = ret.and_then(|ret| self.vars.get(&ret).copied()).unwrap_or(0);

                self.vars.extend(self.saved.pop().unwrap_or_default());
                shown.kind = StepKind::Return;
                shown.text = format!("{}() returns", program.func(*callee).name);
                if let (Some(result), Some(ret)) = (result, ret) {
                    self.vars.insert(*result, value);
                    defined.push(Slot::Var(*result));
                    used.push(Slot::Var(ret));
                    shown.text = format!("{} {value}", shown.text);
                }
            }
            _ => shown.text = one_line(program.text(edge.span)),
        }
        (shown, defined, used)
    }

    /// Records the source text of a temporary.
    fn record_source(&mut self, var: VarId, text: String) {
        let data = self.program.var(var);
        if data.temporary {
            self.source_texts.insert(std::cmp::Reverse(short(&data.name).to_string()), text);
        }
    }

    /// Replaces qualified names and temporaries by their source text.
    fn in_source_names(&self, text: &str, function: &str) -> String {
        let mut text = text.replace(&format!("{function}::"), "");
        if text.contains("__tmp") {
            for (name, source) in &self.source_texts {
                text = text.replace(&name.0, source);
            }
        }
        text
    }

    fn write(&mut self, var: VarId, value: i128, shown: &mut PathStep, defined: &mut Vec<Slot>) {
        self.vars.insert(var, value);
        defined.push(Slot::Var(var));
        shown.kind = StepKind::Write;
        shown.values = self.shown(var, value).into_iter().collect();
    }

    fn load(&self, at: u64, ty: IntTy) -> i128 {
        let byte = |offset: u64| i128::from(self.bytes.get(&(at + offset)).copied().unwrap_or(0));
        let bits = (0..u64::from(ty.bits / 8)).map(|offset| byte(offset) << (8 * offset)).sum();
        ty.wrap(bits)
    }
}

/// A name without its function and number.
fn short(name: &str) -> &str {
    let own = name.rsplit("::").next().unwrap_or(name);
    own.split('#').next().unwrap_or(own)
}

fn one_line(text: &str) -> String {
    let line = text.split_whitespace().join(" ");
    if line.chars().count() > 80 { line.chars().take(77).collect::<String>() + "..." } else { line }
}
