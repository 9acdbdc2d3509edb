// SPDX-License-Identifier: Apache-2.0
//! The values that a test case passes to a function in place of those of a real call.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{Bytes, TestCase};

/// A value that a real call has passed, and those that may take its place.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Input {
    /// The name of the parameter.
    pub name: String,
    /// The value of the real call. A number has eight bytes, the lowest first.
    pub original: Bytes,
    /// The values that the function admits.
    pub form: Form,
}

/// The values that a parameter admits.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Form {
    /// The bytes of a buffer.
    Bytes {
        /// Their least number.
        least: usize,
        /// Their greatest number.
        most: usize,
        /// The number of zeros that follow them, such as a terminator.
        surplus: usize,
        /// How the function learns where they end.
        bound: Bound,
    },
    /// A number from the first to the second.
    Range(i64, i64),
    /// One of these numbers.
    OneOf(Vec<i64>),
}

/// How a function learns where a buffer ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Bound {
    /// By a length or by a pointer to the end.
    Length,
    /// By a null byte.
    Terminator,
    /// It does not, so an access beyond the end may be the caller's fault.
    Unknown,
}

/// A function, by a name that lasts from one version of a program to the next.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Symbol {
    /// Its name.
    pub name: Arc<str>,
    /// The position of its translation unit, which tells apart the functions with one name.
    pub unit: u32,
}

/// A call in the middle of a run, whose arguments the test case replaces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InnerCall {
    /// The call.
    pub state: Arc<CallState>,
    /// Whether the run goes on after the call.
    pub goes_on: bool,
}

/// A call that a run makes, with what may be varied there.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CallState {
    /// The callee.
    pub function: Symbol,
    /// The number of its earlier calls in the run.
    pub earlier_calls: u32,
    /// The number of its parameters.
    pub parameters: usize,
    /// Whether no caller is a part of the change.
    pub is_outermost: bool,
    /// What may be varied.
    pub inputs: Vec<InnerInput>,
}

/// A value that an [`InnerCall`] replaces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InnerInput {
    /// The value.
    pub input: Input,
    /// The position of the parameter that is the number, or that leads to the bytes.
    pub parameter: usize,
    /// If the pointer to the bytes is in memory, its offset from that parameter.
    pub member: Option<u64>,
    /// The position of the parameter with the length of the bytes.
    pub length: Option<usize>,
}

impl Form {
    /// The greatest number of bytes that a function is given.
    pub const MAX_BYTES: usize = 1 << 20;

    /// The admitted value that stands for any `bytes`.
    pub fn admit(&self, bytes: &[u8]) -> Bytes {
        let number = number(bytes);
        let number = match *self {
            Self::Bytes { least, most, bound, .. } => {
                let is_kept = |&byte: &u8| byte != 0 || bound != Bound::Terminator;
                let mut bytes =
                    Vec::from_iter(bytes.iter().copied().take(most).take_while(is_kept));
                bytes.resize(bytes.len().max(least), b'a');
                return bytes.into();
            }
            Self::Range(low, high) => {
                let [number, low, high] = [number, low, high].map(i128::from);
                (low + (number - low).rem_euclid(high - low + 1)) as i64
            }
            Self::OneOf(ref all) if all.contains(&number) => number,
            Self::OneOf(ref all) => all[number as usize % all.len()],
        };
        number.to_le_bytes()[..].into()
    }

    /// The size of the object for so many bytes. Without any it has a terminator, since a length of 0 may stand for
    /// that of the string. `None` for a number.
    pub fn size_for(&self, length: usize) -> Option<usize> {
        let Self::Bytes { surplus, .. } = self else { return None };
        Some((length + surplus).max(1))
    }
}

/// The number in the first eight `bytes`, of which the lowest comes first.
pub fn number(bytes: &[u8]) -> i64 {
    bytes.iter().take(8).rev().fold(0, |value, &byte| value << 8 | i64::from(byte))
}

impl TestCase {
    /// Whether the test case replaces the arguments of any call.
    pub fn is_varied(&self) -> bool {
        self.scenario.is_some() || self.inner.is_some()
    }

    /// What the [passed](Self::passed) values stand for.
    pub fn inputs(&self) -> impl Iterator<Item = &Input> {
        let inner = self.inner.iter().flat_map(|it| &it.state.inputs).map(|it| &it.input);
        self.scenario.iter().flat_map(|it| &it.inputs).chain(inner)
    }

    /// The position of the first passed value of the [inner call](Self::inner).
    pub fn first_inner_input(&self) -> usize {
        self.scenario.as_ref().map_or(0, |it| it.inputs.len())
    }

    /// The same run, in which the arguments of a call may be replaced.
    #[must_use]
    pub fn with_inner_call(&self, call: InnerCall) -> Self {
        let originals = call.state.inputs.iter().map(|it| it.input.original.clone());
        let passed = self.passed.iter().take(self.first_inner_input()).cloned().chain(originals);
        Self { passed: passed.collect(), inner: Some(call), ..self.clone() }
    }

    /// The run in which the [inner call](Self::inner) keeps its arguments.
    #[must_use]
    pub fn without_inner_call(&self) -> Self {
        let passed = self.passed[..self.first_inner_input()].to_vec();
        Self { passed, inner: None, hurried: None, ..self.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_bytes_stand_for_an_admitted_value() {
        let string = Form::Bytes { least: 2, most: 4, surplus: 1, bound: Bound::Terminator };
        assert_eq!(*string.admit(b"x\0yz"), *b"xa");
        assert_eq!(*string.admit(b"abcdef"), *b"abcd");
        let admitted = |form: Form, value: i64| number(&form.admit(&value.to_le_bytes()));
        assert_eq!(admitted(Form::Range(-1, 8), 8), 8);
        assert_eq!(admitted(Form::Range(-1, 8), 9), -1);
        assert_eq!(admitted(Form::Range(i64::MIN, i64::MAX), -5), -5);
        assert_eq!(admitted(Form::OneOf(vec![4, 7]), 7), 7);
        assert_eq!(admitted(Form::OneOf(vec![4, 7]), 100), 4);
    }
}
