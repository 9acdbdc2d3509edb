// SPDX-License-Identifier: Apache-2.0
//! The flags of all fields, in chunks that vectors share.
//!
//! A program may have tens of thousands of fields, of which one function uses few. So a chunk without
//! flags is not stored, and an operation reuses each chunk that it leaves unchanged.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{FieldId, Flags};

/// The number of fields in a chunk.
const CHUNK: usize = 256;

/// The number of fields whose flags share a word.
const PER_WORD: usize = 4;

type Words = [u64; CHUNK / PER_WORD];

const NO_FLAGS: Words = [0; CHUNK / PER_WORD];

/// The flags of consecutive fields; `None` if no field has any.
type Chunk = Option<Arc<Words>>;

/// The word of a chunk that has the field with the given `index`, and its first bit there.
#[inline]
fn position(index: usize) -> (usize, usize) {
    (index % CHUNK / PER_WORD, index % PER_WORD * u16::BITS as usize)
}

/// The flags of each field of a chunk.
fn unpacked(words: &Words) -> impl Iterator<Item = u16> {
    (0..CHUNK).map(position).map(|(word, shift)| (words[word] >> shift) as u16)
}

/// A map from fields to their flags, which is copied on write. A list of chunks ends with one that
/// is not empty.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
#[serde(from = "Vec<Vec<u16>>", into = "Vec<Vec<u16>>")]
pub struct FlagVector(Option<Arc<Vec<Chunk>>>);

/// Whether a field has a flag in the chunk `ours` that it lacks in `theirs`.
fn exceeds(ours: &Chunk, theirs: &Chunk) -> bool {
    match (ours, theirs) {
        (None, _) => false,
        (Some(_), None) => true,
        (Some(ours), Some(theirs)) => {
            !Arc::ptr_eq(ours, theirs)
                && ours.iter().zip(theirs.iter()).fold(0, |all, (a, b)| all | a & !b) != 0
        }
    }
}

/// Applies a bitwise `operator`, which maps two zeros to zero, to the flags of each field of two chunks.
fn combined(ours: &Chunk, theirs: &Chunk, operator: impl Fn(u64, u64) -> u64) -> Chunk {
    let kept_if = |chunk: &Chunk, bit: u64| if bit == 1 { chunk.clone() } else { None };
    match (ours, theirs) {
        (_, None) => kept_if(ours, operator(1, 0)),
        (None, _) => kept_if(theirs, operator(0, 1)),
        (Some(a), Some(b)) if Arc::ptr_eq(a, b) => kept_if(ours, operator(1, 1)),
        (Some(a), Some(b)) => {
            let mut words = **a;
            words.iter_mut().zip(b.iter()).for_each(|(own, &other)| *own = operator(*own, other));
            let known = [a, b].into_iter().find(|known| ***known == words).cloned();
            known.or_else(|| (words != NO_FLAGS).then(|| Arc::new(words)))
        }
    }
}

/// Removes the empty chunks at the end of `chunks`.
fn trim(chunks: &mut Vec<Chunk>) {
    while chunks.last() == Some(&None) {
        chunks.pop();
    }
}

impl FlagVector {
    /// An operation on whole vectors takes about one unit of work for so many fields.
    pub const FIELDS_PER_CHUNK: usize = CHUNK;

    #[inline]
    fn chunks(&self) -> &[Chunk] {
        self.0.as_ref().map_or(&[], |chunks| chunks)
    }

    #[inline]
    fn chunk(&self, index: usize) -> &Chunk {
        self.chunks().get(index).unwrap_or(&None)
    }

    /// Applies a bitwise `operator` to the flags of each field in this vector and in `other`.
    fn combined(&self, other: &Self, operator: impl Fn(u64, u64) -> u64) -> Self {
        let indices = 0..self.chunks().len().max(other.chunks().len());
        let mut chunks =
            Vec::from_iter(indices.map(|at| combined(self.chunk(at), other.chunk(at), &operator)));
        trim(&mut chunks);
        Self((!chunks.is_empty()).then(|| chunks.into()))
    }

    /// Whether no field has a flag.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// The flags of one field.
    #[inline]
    pub fn get(&self, field: FieldId) -> Flags {
        let chunk = self.chunk(field.index() / CHUNK).as_ref();
        let (word, shift) = position(field.index());
        Flags::from_bits_retain(chunk.map_or(0, |words| (words[word] >> shift) as u16))
    }

    /// The fields that have a flag, in ascending order, each with its flags.
    pub fn iter(&self) -> impl Iterator<Item = (FieldId, Flags)> {
        let chunks = self
            .chunks()
            .iter()
            .enumerate()
            .filter_map(|(at, chunk)| Some((at * CHUNK, chunk.as_deref()?)));
        let words = chunks.flat_map(|(first, words)| (first as u32..).zip(unpacked(words)));
        words
            .filter(|&(_, word)| word != 0)
            .map(|(index, word)| (FieldId(index), Flags::from_bits_retain(word)))
    }

    /// Replaces the flags of a field.
    #[inline]
    pub fn set(&mut self, field: FieldId, flags: Flags) {
        if self.get(field) != flags {
            self.change(field, flags);
        }
    }

    fn change(&mut self, field: FieldId, flags: Flags) {
        let (chunks, at) = (Arc::make_mut(self.0.get_or_insert_default()), field.index() / CHUNK);
        chunks.resize(chunks.len().max(at + 1), None);
        let words = Arc::make_mut(chunks[at].get_or_insert_with(|| Arc::new(NO_FLAGS)));
        let (word, shift) = position(field.index());
        words[word] =
            words[word] & !(u64::from(u16::MAX) << shift) | u64::from(flags.bits()) << shift;
        if flags.is_empty() && *words == NO_FLAGS {
            chunks[at] = None;
            trim(chunks);
            self.0.take_if(|chunks| chunks.is_empty());
        }
    }

    /// Adds to the flags of a field.
    #[inline]
    pub fn add(&mut self, field: FieldId, flags: Flags) {
        self.set(field, self.get(field) | flags);
    }

    /// Whether each flag of each field in `self` is also set in `other`.
    pub fn is_subset(&self, other: &Self) -> bool {
        std::ptr::eq(self.chunks(), other.chunks())
            || !self.chunks().iter().enumerate().any(|(at, own)| exceeds(own, other.chunk(at)))
    }

    /// Whether each flag of `self` is set in `one` or in `other`.
    pub(super) fn is_within_either(&self, one: &Self, other: &Self) -> bool {
        self.chunks().iter().enumerate().all(|(at, own)| {
            if !exceeds(own, one.chunk(at)) {
                return true;
            }
            let [own, one, other] =
                [own, one.chunk(at), other.chunk(at)].map(|it| it.as_deref().unwrap_or(&NO_FLAGS));
            (0..own.len()).fold(0, |all, word| all | own[word] & !(one[word] | other[word])) == 0
        })
    }

    /// The flags that either vector has.
    pub fn union(&self, other: &Self) -> Self {
        if other.is_subset(self) {
            self.clone()
        } else if self.is_subset(other) {
            other.clone()
        } else {
            self.combined(other, |ours, theirs| ours | theirs)
        }
    }

    /// The flags that both vectors have.
    pub fn intersection(&self, other: &Self) -> Self {
        if self.is_subset(other) {
            return self.clone();
        }
        self.combined(other, |ours, theirs| ours & theirs)
    }

    /// The flags of `self` that `other` lacks.
    pub fn difference(&self, other: &Self) -> Self {
        if other.is_empty() {
            return self.clone();
        }
        self.combined(other, |ours, theirs| ours & !theirs)
    }

    /// Whether `self` has a flag within `mask` that `other` lacks.
    pub fn exceeds_within(&self, other: &Self, mask: &Self) -> bool {
        self.chunks().iter().zip(mask.chunks().iter()).enumerate().any(|(at, chunks)| {
            let (Some(ours), Some(mask)) = chunks else { return false };
            let theirs = other.chunk(at).as_deref().unwrap_or(&NO_FLAGS);
            (0..ours.len()).fold(0, |all, index| all | ours[index] & mask[index] & !theirs[index])
                != 0
        })
    }
}

impl FromIterator<(FieldId, Flags)> for FlagVector {
    fn from_iter<I: IntoIterator<Item = (FieldId, Flags)>>(all: I) -> Self {
        let mut vector = Self::default();
        all.into_iter().for_each(|(field, flags)| vector.add(field, flags));
        vector
    }
}

/// Lists the words of each chunk, without the zeros at its end.
impl From<FlagVector> for Vec<Vec<u16>> {
    fn from(vector: FlagVector) -> Self {
        let significant = |chunk: &Chunk| {
            let words = Vec::from_iter(unpacked(chunk.as_deref()?));
            Some(words[..=words.iter().rposition(|&word| word != 0)?].to_vec())
        };
        vector.chunks().iter().map(|chunk| significant(chunk).unwrap_or_default()).collect()
    }
}

impl From<Vec<Vec<u16>>> for FlagVector {
    fn from(chunks: Vec<Vec<u16>>) -> Self {
        let words =
            (0..).step_by(CHUNK).zip(chunks).flat_map(|(first, words)| (first..).zip(words));
        words.map(|(index, word)| (FieldId(index), Flags::from_bits_retain(word))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two fields of the first chunk, and one after an empty chunk.
    const FIELDS: [FieldId; 3] = [FieldId(0), FieldId(255), FieldId(1024)];

    /// The vector in which each of the `FIELDS` has two of the low `bits`.
    fn vector(bits: u16) -> FlagVector {
        FIELDS
            .into_iter()
            .zip([0, 2, 4].map(|shift| Flags::from_bits_retain(bits >> shift & 3)))
            .collect()
    }

    #[test]
    fn vectors_behave_like_words() {
        for (a, b) in (0..64).flat_map(|a| (0..64).map(move |b| (a, b))) {
            let (mut one, other) = (vector(a), vector(b));
            assert_eq!(one.union(&other), vector(a | b));
            assert_eq!(one.intersection(&other), vector(a & b));
            assert_eq!(one.difference(&other), vector(a & !b));
            assert_eq!(one.is_subset(&other), a & !b == 0);
            assert_eq!(one.exceeds_within(&other, &vector(0b01_00_11)), a & !b & 0b01_00_11 != 0);
            assert_eq!(FlagVector::from(Vec::from(one.clone())), one.iter().collect());
            FIELDS.into_iter().for_each(|field| one.set(field, other.get(field)));
            assert_eq!(one, other);
        }
    }
}
