// SPDX-License-Identifier: Apache-2.0
//! Recognises the queries that an earlier run has refuted, by digests of their formulas.
//!
//! An entry says that some formulas contradict each other, which holds whatever program they come
//! from. So nothing tracks what an edit affects: a query that depends on it has another digest.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;
use sat_circuit::{Circuit, Kind, Op, Word};
use sha2::{Digest as _, Sha256};
use steps::Cost;

use super::conditions::CandidateId;
use super::terms::{operands, subterms};

/// Computing the digest of a word from those of its operands.
const DIGEST_COST: Cost = Cost::new(200);

/// Half of the SHA-256 hash of a formula.
type Digest = u128;

/// For the digest of each refuted query, the digests of the formulas that its refutation assumes.
pub type Refutations = BTreeMap<Digest, Vec<Digest>>;

/// The digests of a query, and of the candidates that it may assume.
pub(super) struct Digests {
    query: Digest,
    candidates: BTreeMap<CandidateId, Digest>,
}

fn digest(label: &[u8], parts: &[Digest]) -> Digest {
    let mut hasher = Sha256::new_with_prefix(label);
    parts.iter().for_each(|part| hasher.update(part.to_le_bytes()));
    Digest::from_le_bytes(*hasher.finalize().first_chunk().expect("a hash has 32 bytes"))
}

/// A name for the input with a `number`, which no other input has: how many of the query's sorted
/// `inputs` come up to it, and its distance from the last of those. The names stay the same if
/// another function gets further inputs.
fn input_name(inputs: &[u32], number: u32) -> u64 {
    let rank = inputs.partition_point(|&other| other <= number);
    let distance = number - inputs[..rank].last().unwrap_or(&0);
    (rank as u64) << u32::BITS | u64::from(distance)
}

/// The bytes that describe a word apart from its operands.
fn label(circuit: &Circuit, inputs: &[u32], word: Word) -> Vec<u8> {
    let (tag, detail) = match circuit.kind(word) {
        Kind::Const(value) => (b'c', value),
        Kind::Input(number) => (b'i', input_name(inputs, number)),
        Kind::Address(base, _) => (b'&', base),
        Kind::Not(_) => (b'~', 0),
        Kind::Apply(op, ..) => (b'o', op as u64),
        Kind::Ite(..) => (b'?', 0),
        Kind::Extract(_, from) => (b'x', from.into()),
        Kind::Concat(..) => (b',', 0),
        Kind::Extend(_, signed) => (b'e', signed.into()),
    };
    [tag, circuit.width(word) as u8].into_iter().chain(detail.to_le_bytes()).collect()
}

impl Digests {
    /// The digests for the question whether both bits of `query` can hold under the `assumed` candidates.
    pub(super) fn of(circuit: &Circuit, query: [Word; 2], assumed: &[(CandidateId, Word)]) -> Self {
        let own = subterms(circuit, query, |_| true);
        let further = subterms(circuit, assumed.iter().map(|it| it.1), |it| !own.contains(&it));
        let mut inputs = Vec::new();
        for &word in &own {
            if let Kind::Input(number) = circuit.kind(word) {
                inputs.push(number);
            }
        }
        inputs.sort_unstable();

        let mut known = FxHashMap::<Word, Digest>::default();
        for word in own.into_iter().chain(further) {
            let kind = circuit.kind(word);
            let mut parts = Vec::from_iter(operands(kind).iter().map(|operand| known[operand]));
            // The circuit orders the operands of these by their age.
            if let Kind::Apply(
                Op::And | Op::Or | Op::Xor | Op::Add | Op::Mul | Op::Eq | Op::Umulo,
                ..,
            ) = kind
            {
                parts.sort_unstable();
            }
            known.insert(word, digest(&label(circuit, &inputs, word), &parts));
        }
        steps::charge(DIGEST_COST, known.len());
        Self {
            query: digest(b"query", &query.map(|bit| known[&bit])),
            candidates: assumed.iter().map(|(id, bit)| (*id, known[bit])).collect(),
        }
    }

    /// The candidates under which `cache` has a refutation of the query.
    pub(super) fn look_up(&self, cache: &Refutations) -> Option<Vec<CandidateId>> {
        let find = |wanted| Some(*self.candidates.iter().find(|&(_, own)| own == wanted)?.0);
        cache.get(&self.query)?.iter().map(find).collect()
    }

    /// Notes in `cache` that the query is refuted under the candidates of `core`.
    pub(super) fn store(&self, core: &[CandidateId], cache: &mut Refutations) {
        cache.insert(self.query, core.iter().map(|id| self.candidates[id]).collect());
    }
}
