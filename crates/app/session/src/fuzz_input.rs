// SPDX-License-Identifier: Apache-2.0
//! The input of a fuzz target in a violation.

use cfa::Program;
use cpa_core::Counterexample;
use report::inputs::{Input as RunInput, Origin, inputs};
use test_case::{Bytes, TestCase};

/// The bytes that a counterexample gives to a fuzz target.
pub(crate) struct FuzzInput {
    /// The inputs of the earlier calls.
    pub(crate) earlier: Vec<Bytes>,
    /// The input of the call that fails.
    pub(crate) bytes: Bytes,
    /// Why the fuzz target might not fail on these bytes, if there is a reason.
    pub(crate) caveat: Option<String>,
}

impl FuzzInput {
    /// Extracts the bytes that the counterexample `run` passes to the fuzz target. Requires a
    /// program whose caller is [`Caller::Fuzzer`].
    pub(crate) fn of(program: &Program, run: &Counterexample) -> Self {
        let is_own =
            |input: &RunInput| program.node(program.edge(input.edge).src).func == program.main;
        let (own, others): (Vec<_>, Vec<_>) = inputs(program, run).into_iter().partition(is_own);
        let has_type =
            |input: &RunInput, ty| input.called(program).is_some_and(|it| it.ends_with(ty));
        let bytes_of = |call: &[RunInput]| {
            let bytes = call.iter().filter(|input| has_type(input, "char"));
            Bytes::from(Vec::from_iter(bytes.map(|input| input.value as u8)))
        };
        // The harness asks for a truth value only to decide whether it makes another call.
        let mut calls =
            Vec::from_iter(own.split(|it| has_type(it, "bool") && it.value != 0).map(bytes_of));
        let bytes = calls.pop().unwrap_or_default();
        let dependence = others.iter().find_map(|input| match &input.origin {
            Origin::Library(choice) => (input.value != 0).then(|| choice.describe(input.value)),
            Origin::Function(name) | Origin::Output(name) => {
                Some(format!("'{name}' gives particular values"))
            }
            Origin::External(external) => {
                (input.value != 0).then(|| format!("{} matters", external.description()))
            }
            Origin::Uninitialised => None,
        });
        Self::new(calls, bytes, dependence)
    }

    /// The input of a test case.
    pub(crate) fn of_test_case(case: &TestCase) -> Self {
        let dependence =
            case.failure.as_ref().map(|call| format!("a call of '{}' fails", call.function));
        Self::new(case.earlier_inputs.clone(), case.input.clone(), dependence)
    }

    /// An input with the given `bytes`. `dependence` is a clause that names an event which the
    /// failure also needs and which the bytes cannot cause.
    fn new(earlier: Vec<Bytes>, bytes: Bytes, dependence: Option<String>) -> Self {
        let empty =
            || "AddressSanitizer misses accesses to the first byte of an empty input".into();
        let caveat = dependence
            .map(|event| format!("in the counterexample {event}, which the file cannot cause"))
            .or_else(|| (bytes.is_empty() && earlier.is_empty()).then(empty));
        Self { earlier, bytes, caveat }
    }
}
