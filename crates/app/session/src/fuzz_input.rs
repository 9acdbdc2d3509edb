// SPDX-License-Identifier: Apache-2.0
//! The input of a fuzz target in a violation.

use cfa::Program;
use cpa_core::Counterexample;
use report::inputs::{Input as RunInput, Origin, inputs};
use test_case::TestCase;

/// The bytes that a counterexample gives to a fuzz target.
pub(crate) struct FuzzInput {
    pub(crate) bytes: Vec<u8>,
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
        let is_byte =
            |input: &&RunInput| input.called(program).is_some_and(|it| it.ends_with("char"));
        let bytes = Vec::from_iter(own.iter().filter(is_byte).map(|input| input.value as u8));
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
        Self::new(bytes, dependence)
    }

    /// The input of a test case.
    pub(crate) fn of_test_case(case: &TestCase) -> Self {
        let dependence =
            case.failure.as_ref().map(|call| format!("a call of '{}' fails", call.function));
        Self::new(case.input.to_vec(), dependence)
    }

    /// An input with the given `bytes`. `dependence` is a clause that names an event which the
    /// failure also needs and which the bytes cannot cause.
    fn new(bytes: Vec<u8>, dependence: Option<String>) -> Self {
        let empty =
            || "AddressSanitizer misses accesses to the first byte of an empty input".into();
        let caveat = dependence
            .map(|event| format!("in the counterexample {event}, which the file cannot cause"))
            .or_else(|| bytes.is_empty().then(empty));
        Self { bytes, caveat }
    }
}
