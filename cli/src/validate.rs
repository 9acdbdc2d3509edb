// SPDX-License-Identifier: Apache-2.0
//! Witness validation. A violation witness is executed on the interpreter.
//!
//! The invariants of a correctness witness are inserted as assertions, and the program is verified
//! again, starting with plain k-induction. If that takes too long, the invariants and the property
//! are verified separately.

use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use cfa::{IntTy, NodeId, Op, Options, Program, Property, Span};
use cfa_interp::{Code, End, InputRequest, Inputs, Interpreter, NanSign, Setup, Storage};
use cpa_core::{Check, Verdict};
use report::instrument::{VIOLATED, same_file, with_checks};
use report::lint::{self, Waypoint, Witness};
use report::witness::file_hash;

use crate::Failure;
use crate::input::load;
use crate::session::Session;

/// The approximate memory limit of an execution, in bytes.
const MEMORY: usize = 1 << 30;
/// The maximum number of backward jumps and calls of an execution.
const FUEL: u64 = 200_000_000;

/// The result of a validation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Validity {
    /// The invariants hold, and with them the property.
    Proof,
    /// The execution violates the property at this target.
    Violation(NodeId),
    /// The witness is refuted.
    Rejected(String),
    /// Neither.
    Unknown(String),
}

/// Validates witnesses for the program of a session.
pub(crate) struct Validator<'a> {
    pub session: &'a Session,
    pub program: &'a Arc<Program>,
}

/// Parses a witness and checks its file hashes. The error has one line per problem.
pub(crate) fn read(text: &str, programs: &[PathBuf]) -> Result<Witness, String> {
    let witness = lint::read(text).map_err(|problems| problems.join("\n  "))?;
    for path in programs {
        let name = path.display().to_string();
        let Some((_, hash)) = witness.hashes.iter().find(|(file, _)| same_file(file, &name)) else {
            return Err(format!("it is not about {name}"));
        };
        let bytes = std::fs::read(path).map_err(|error| format!("cannot read {name}: {error}"))?;
        if file_hash(&bytes) != *hash {
            return Err(format!("it is about another version of {name}"));
        }
    }
    Ok(witness)
}

impl Validator<'_> {
    /// Checks a witness.
    pub(crate) fn check(&self, witness: &Witness) -> Result<Validity, Failure> {
        if witness.violation { Ok(self.follow(&witness.waypoints)) } else { self.prove(witness) }
    }

    fn prove(&self, witness: &Witness) -> Result<Validity, Failure> {
        let sources = match with_checks(self.program, &witness.invariants) {
            Ok(sources) => sources,
            Err(message) => return Ok(Validity::Unknown(message)),
        };
        let mut program = match load(&sources, &self.program.options) {
            Ok(program) => program,
            Err(error) => return Ok(Validity::Rejected(format!("an invariant is not C: {error}"))),
        };
        let invariants = Property { calls: vec![VIOLATED.to_string()], ..Property::default() };
        let mut both = self.session.input.property.clone();
        both.calls.extend(invariants.calls.iter().cloned());
        match self.decide(&program, &both, 4)? {
            // The arithmetic of invariants wraps around, so a fault in one refutes nothing.
            Validity::Unknown(_) | Validity::Rejected(_) if program.checks_run_time_errors() => {
                let options = Options { faults: Default::default(), ..program.options.clone() };
                program = load(&sources, &options)?;
            }
            Validity::Unknown(_) => {}
            decided => return Ok(decided),
        }
        // If the invariants are weak, the uninstrumented program may be easier to prove.
        match self.decide(&program, &invariants, 3)? {
            Validity::Proof => self.decide(self.program, &self.session.input.property, 1),
            other => Ok(other),
        }
    }

    /// Verifies a property in `1 / divisor` of the remaining time.
    fn decide(
        &self,
        program: &Arc<Program>,
        property: &Property,
        divisor: u32,
    ) -> Result<Validity, Failure> {
        let mut verifier = self.session.verifier();
        let config = &mut verifier.config;
        config.schedule = Some("validate".into());
        if divisor > 1 {
            let left = config.time_cpu.into_iter().chain(config.time_wall).min();
            config.time_cpu = Some(left.map_or(Duration::from_secs(30), |left| left / divisor));
        }
        let answer = self.session.search(&verifier, program, property)?;
        Ok(match answer.outcome.verdict() {
            Verdict::True => Validity::Proof,
            Verdict::False(run) => {
                let end = run.steps.last().map(|step| step.destination(program));
                let claim = program
                    .calls
                    .iter()
                    .find(|(name, node, _)| &**name == VIOLATED && Some(*node) == end);
                Validity::Rejected(match claim {
                    Some((_, _, span)) => {
                        let line = program.location(Span { end: span.start, ..*span });
                        format!("{}:{}: the invariant does not hold", line.file, line.line)
                    }
                    None => "the program violates the property".to_string(),
                })
            }
            Verdict::Unknown(reason) => Validity::Unknown(reason.to_string()),
        })
    }

    /// Executes the program on the values of the waypoints.
    fn follow(&self, waypoints: &[Waypoint]) -> Validity {
        let Some((target, values)) = waypoints.split_last() else {
            return Validity::Unknown("there are no waypoints".to_string());
        };
        if let Some(other) =
            values.iter().find(|point| point.kind != "function_return" || point.action != "follow")
        {
            return Validity::Unknown(format!(
                "{}:{}: a waypoint of type '{}' to {} is not supported",
                other.at.file, other.at.line, other.kind, other.action
            ));
        }
        // Waypoints cannot express infinities and NaNs, so missing values may be these.
        let first = self.with_all_nans(target, values, 0.0);
        if !matches!(first, Validity::Unknown(_))
            || self.program.vars.iter().all(|var| var.float.is_none())
        {
            return first;
        }
        let others = [f64::INFINITY, f64::NEG_INFINITY, f64::NAN].into_iter();
        let mut others = others.map(|missing| self.with_all_nans(target, values, missing));
        others.find(|validity| matches!(validity, Validity::Violation(_))).unwrap_or(first)
    }

    /// Requires the violation for both signs of computed NaNs if their bits are observable.
    fn with_all_nans(&self, target: &Waypoint, values: &[Waypoint], missing: f64) -> Validity {
        if !self.program.sees_nans() {
            return self.execute(target, values, missing, None);
        }
        match self.execute(target, values, missing, Some(NanSign::Positive)) {
            Validity::Violation(_) => {
                self.execute(target, values, missing, Some(NanSign::Negative))
            }
            other => other,
        }
    }

    fn execute(
        &self,
        target: &Waypoint,
        values: &[Waypoint],
        missing: f64,
        nans: Option<NanSign>,
    ) -> Validity {
        let mut checks = Check::all(self.program, &self.session.input.property);
        checks.retain(|check| check.kind.limitation().is_none());
        let is_named = |check: &Check| {
            let place = self.program.location(check.span);
            place.line == target.at.line && same_file(&place.file, &target.at.file)
        };
        // The execution may violate other checks on its way.
        if checks.iter().any(is_named) {
            checks.retain(is_named);
        }
        let targets = checks.iter().flat_map(|check| &check.targets).copied().collect();
        let setup = Setup { nans, ..Setup::new(&targets, Storage::Inputs) };
        let Ok(code) = Code::new(self.program, &setup) else {
            return Validity::Unknown("the program is too large to be executed".to_string());
        };
        let mut machine = Interpreter::new(Rc::new(code), MEMORY);
        let mut inputs = TestVector { program: self.program, values, next: 0, missing };
        let mut fuel = FUEL;
        let end = loop {
            const SLICE: u64 = 1 << 16;
            match machine.run(&mut inputs, SLICE) {
                None if fuel > SLICE && !self.session.cancel.is_cancelled() => fuel -= SLICE,
                end => break end,
            }
        };
        match end {
            Some(End::Target(node)) if inputs.next == values.len() => {
                match checks.iter().find(|check| check.targets.contains(&node)) {
                    Some(check) if !is_named(check) => Validity::Rejected(format!(
                        "the error is reached at {}, not where the witness says",
                        self.program.location(check.span)
                    )),
                    _ => Validity::Violation(node),
                }
            }
            Some(End::Target(_)) => Validity::Rejected(
                "the error is reached before all waypoints are passed".to_string(),
            ),
            Some(_) => Validity::Unknown(
                "the execution with the values of the witness does not reach the error".to_string(),
            ),
            None => Validity::Unknown("the execution takes too long".to_string()),
        }
    }
}

/// The return values in a witness, in order.
struct TestVector<'a> {
    program: &'a Program,
    values: &'a [Waypoint],
    next: usize,
    /// The value of missing floating-point inputs; other missing inputs are 0.
    missing: f64,
}

impl Inputs for TestVector<'_> {
    fn value(&mut self, asked: InputRequest, _ty: IntTy) -> Option<i128> {
        let edge = self.program.edge(asked.edge);
        let Op::Havoc { var, .. } = edge.op else { return None };
        let place =
            self.program.location(Span { start: edge.span.end.saturating_sub(1), ..edge.span });
        let here = |point: &&Waypoint| {
            point.at.line == place.line
                && point.at.column.is_none_or(|column| column == place.column)
        };
        let Some(point) = self.values.get(self.next).filter(here) else {
            return Some(
                self.program.var(var).float.map_or(0, |format| in_format(self.missing, format)),
            );
        };
        self.next += 1;
        let text = point.value.as_deref()?.trim().strip_prefix("\\result")?.trim();
        if let Op::Havoc { origin: cfa::HavocOrigin::Nondet { function }, .. } = &edge.op
            && cfa::Choice::of(function) == Some(cfa::Choice::AllocationFailure)
        {
            return match text.replace(' ', "").as_str() {
                "==0" => Some(1),
                "!=0" => Some(0),
                _ => None,
            };
        }
        constant(text.strip_prefix("==")?.trim(), self.program.var(var).float)
    }

    fn byte(&mut self, _asked: InputRequest, _addr: u64) -> Option<u8> {
        Some(0)
    }
}

/// The value of a constant; the bits of a floating-point number.
fn constant(text: &str, float: Option<cfa::FloatTy>) -> Option<i128> {
    let (negative, digits) =
        text.strip_prefix('-').map_or((false, text), |rest| (true, rest.trim_start()));
    let Some(format) = float else {
        let digits = digits.trim_end_matches(['u', 'U', 'l', 'L']);
        let value = match digits.strip_prefix("0x").or_else(|| digits.strip_prefix("0X")) {
            Some(hex) => i128::from_str_radix(hex, 16).ok()?,
            None => digits.parse().ok()?,
        };
        return Some(if negative { -value } else { value });
    };
    let digits = digits.trim_end_matches(['f', 'F', 'l', 'L']);
    let value = match digits.strip_prefix("0x") {
        Some(hex) => {
            let (mantissa, exponent) = hex.split_once('p')?;
            let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
            let bits = u64::from_str_radix(&format!("{whole}{fraction}"), 16).ok()?;
            let exponent: i32 = exponent.parse().ok()?;
            // Both steps are exact for numbers that have at most 53 bits; subnormal ones are scaled
            // in two parts.
            let scale = exponent - 4 * i32::try_from(fraction.len()).ok()?;
            let half = scale / 2;
            bits as f64 * 2f64.powi(half) * 2f64.powi(scale - half)
        }
        None => digits.parse::<f64>().ok()?,
    };
    Some(in_format(if negative { -value } else { value }, format))
}

/// The bits of a number.
fn in_format(value: f64, format: cfa::FloatTy) -> i128 {
    match format {
        cfa::FloatTy::F32 => i128::from((value as f32).to_bits()),
        cfa::FloatTy::F64 => i128::from(value.to_bits()),
    }
}

#[cfg(test)]
mod tests {
    use cfa::FloatTy;

    use super::*;

    #[test]
    fn constants() {
        assert_eq!(constant("-2147483648", None), Some(-2_147_483_648));
        assert_eq!(constant("0xffULL", None), Some(255));
        assert_eq!(
            constant("-0x1.8p+1", Some(FloatTy::F64)),
            Some(i128::from((-3.0f64).to_bits()))
        );
        assert_eq!(
            constant("0x1.99999ap-4f", Some(FloatTy::F32)),
            Some(i128::from(0.1f32.to_bits()))
        );
        assert_eq!(constant("0x0.0000000000001p-1022", Some(FloatTy::F64)), Some(1));
        assert_eq!(constant("x", None), None);
    }
}
