// SPDX-License-Identifier: Apache-2.0
//! Targeted changes of a test case, and how they are applied.

use std::cmp::Reverse;
use std::ops::Range;

use algo_concolic::Candidate;
use test_case::{Bytes, Part, TestCase};

/// Some adjacent bytes of a test case.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Field {
    pub(crate) part: Part,
    pub(crate) range: Range<usize>,
}

impl Field {
    /// The bytes of the field in `case`; `None` if it has no such bytes.
    pub(crate) fn text<'c>(&self, case: &'c TestCase) -> Option<&'c [u8]> {
        let is_data = self.range.start >= case.fixed_prefix(&self.part);
        case.part(&self.part)?.get(self.range.clone()).filter(|_| is_data)
    }

    /// Another `range` of the same part.
    pub(crate) fn at(&self, range: Range<usize>) -> Self {
        Self { part: self.part.clone(), range }
    }

    pub(crate) fn removed(&self) -> Splice {
        self.replaced_by(Bytes::default())
    }

    pub(crate) fn replaced_by(&self, bytes: impl Into<Bytes>) -> Splice {
        Splice { field: self.clone(), bytes: bytes.into() }
    }
}

/// Puts `bytes` in the place of a field.
#[derive(Clone)]
pub(crate) struct Splice {
    pub(crate) field: Field,
    pub(crate) bytes: Bytes,
}

impl Splice {
    /// The shortest splice that turns the `old` bytes of a `part` into the `new` ones.
    pub(crate) fn between(part: &Part, old: &[u8], new: &[u8]) -> Self {
        let is_equal = |(old, new): &(&u8, &u8)| old == new;
        let start = old.iter().zip(new).take_while(is_equal).count();
        let ends = old[start..].iter().rev().zip(new[start..].iter().rev());
        let rest = ends.take_while(is_equal).count();
        let field = Field { part: part.clone(), range: start..old.len() - rest };
        field.replaced_by(&new[start..new.len() - rest])
    }
}

/// A targeted change of a test case, which is tried before random mutations.
pub(crate) enum Probe {
    /// Replaces some fields. Of two that overlap, the later one counts.
    Splices(Vec<Splice>),
    /// Overwrites individual bytes with values that concolic execution has suggested.
    Bytes(Candidate),
    Case(Box<TestCase>),
}

impl From<Splice> for Probe {
    fn from(splice: Splice) -> Self {
        Self::Splices(vec![splice])
    }
}

impl Probe {
    /// The change that pads `part` to the `wanted` length that the program tried to read. `None` if
    /// the part is missing, is long enough, or would grow by more than 4096 bytes.
    pub(crate) fn padding(case: &TestCase, part: &Part, wanted: u64) -> Option<Self> {
        const MAX_PADDING: u64 = 1 << 12;
        let missing = wanted.saturating_sub(case.part(part)?.len() as u64);
        if missing <= MAX_PADDING { Self::growth(case, part, wanted) } else { None }
    }

    /// The change that extends `part` to `wanted` bytes, with no upper bound; `None` if the part is
    /// missing or long enough.
    pub(crate) fn growth(case: &TestCase, part: &Part, wanted: u64) -> Option<Self> {
        let end = Some(case.part(part)?.len()).filter(|&length| (length as u64) < wanted)?;
        // Bytes that differ can be told apart in comparisons.
        let bytes = Vec::from_iter((end as u64..wanted).map(|at| (at.pow(2) % 251) as u8));
        Some(Field { part: part.clone(), range: end..end }.replaced_by(bytes).into())
    }

    /// Whether the change is known to affect only standard input or the contents of a file.
    pub(crate) fn changes_contents(&self) -> bool {
        let is_contents = |part: &Part| !matches!(part, Part::Argument(_) | Part::Variable(_));
        match self {
            Self::Splices(splices) => splices.iter().all(|it| is_contents(&it.field.part)),
            Self::Bytes(candidate) => candidate.parts().all(is_contents),
            Self::Case(_) => false,
        }
    }

    /// The changed test case.
    pub(crate) fn apply(self, case: &TestCase) -> TestCase {
        let mut splices = match self {
            Self::Case(changed) => return *changed,
            Self::Bytes(candidate) => return candidate.apply(case),
            Self::Splices(splices) => splices,
        };
        splices.sort_by_key(|splice| Reverse(splice.field.range.start));
        let mut changed = case.clone();
        while let Some(part) = splices.first().map(|splice| splice.field.part.clone()) {
            let mut rest = &case.part(&part).expect("the probe is made for this test case")[..];
            let (own, mut pieces) =
                (Vec::from_iter(splices.extract_if(.., |it| it.field.part == part)), Vec::new());
            for Splice { field: Field { range, .. }, bytes } in &own {
                if let Some(after) = rest.get(range.end..) {
                    pieces.extend([after, &bytes[..]]);
                    rest = &rest[..range.start];
                }
            }
            pieces.push(rest);
            pieces.reverse();
            changed = changed.with_part(&part, &pieces.concat());
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn input(range: Range<usize>) -> Field {
        Field { part: Part::Input, range }
    }

    #[test]
    fn splices_refer_to_the_unchanged_test_case() {
        let case = TestCase::default().with_part(&Part::Input, b"one two three");
        let splices = [(0..3, "1"), (8..13, "drei"), (4..9, "lost")];
        let splices = splices.map(|(range, text)| input(range).replaced_by(text.as_bytes()));
        assert_eq!(*Probe::Splices(splices.into()).apply(&case).input, *b"1 two drei");
    }

    #[test]
    fn the_splice_between_two_texts_is_the_shortest() {
        let splice = Splice::between(&Part::Input, b"a-b-c", b"a-b+b-c");
        assert_eq!((splice.field, &*splice.bytes), (input(3..3), &b"+b"[..]));
    }
}
