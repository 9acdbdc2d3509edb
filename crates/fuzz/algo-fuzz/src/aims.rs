// SPDX-License-Identifier: Apache-2.0
//! For each function that reads a small part of a seed, the bytes that it reads.

use std::ops::Range;
use std::rc::Rc;

use cfa::FuncId;
use cfa_vm::InputId;
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;
use steps::Steps;
use test_case::Part;

use crate::corpus::{Seed, SeedId};
use crate::uses::Uses;

/// A function is aimed at if it reads at most one in so many bytes of the contents of a seed.
const SELECTIVITY: usize = 4;
/// Random changes of smaller contents hit each byte often enough.
const LEAST_SIZE: usize = 64;
/// A later seed takes the place of an earlier one unless it is more than so many times slower.
const MAX_SLOWDOWN: u64 = 2;

/// The bytes of one part of a seed that a function reads.
#[derive(Clone)]
pub(crate) struct Aim {
    pub(crate) id: SeedId,
    /// The instructions of the seed's run.
    pub(crate) work: u64,
    pub(crate) part: Part,
    pub(crate) input: InputId,
    /// In ascending order, and without overlaps.
    pub(crate) ranges: Rc<[Range<usize>]>,
}

/// The latest aim of each function, and the steps that the function has had.
#[derive(Default)]
pub(crate) struct Aims(IndexMap<FuncId, (Aim, Steps), FxBuildHasher>);

impl Aims {
    /// Takes over the reads of the `seed` with an `id`, whose run has made these `uses` of these `parts`.
    pub(crate) fn note(&mut self, id: SeedId, seed: &Seed, parts: &[Part], uses: &mut Uses) {
        let length = |part: &Part| seed.case.part(part).map_or(0, |bytes| bytes.len());
        let size: usize = seed.requests.contents.iter().map(length).sum();
        let least = self.0.values().map(|&(_, spent)| spent).min().unwrap_or_default();
        for (function, input, ranges) in uses.reads().filter(|_| size >= LEAST_SIZE) {
            if let Some(part) = parts.get(input.index())
                && seed.requests.contents.contains(part)
                && ranges.iter().all(|range| range.end <= length(part))
                && SELECTIVITY * ranges.iter().map(Range::len).sum::<usize>() <= size
            {
                let aim =
                    Aim { id, work: seed.work, part: part.clone(), input, ranges: ranges.into() };
                let (known, _) = self.0.entry(function).or_insert((aim.clone(), least));
                if aim.work <= MAX_SLOWDOWN * known.work {
                    *known = aim;
                }
            }
        }
    }

    /// Of the functions that are `wanted`, the one that has had the fewest steps. Of several, the one that has
    /// become known last.
    pub(crate) fn next(&self, wanted: impl Fn(FuncId) -> bool) -> Option<(FuncId, Aim)> {
        let all = self.0.iter().rev().filter(|&(&function, _)| wanted(function));
        all.min_by_key(|(_, (_, spent))| spent).map(|(&function, (aim, _))| (function, aim.clone()))
    }

    pub(crate) fn charge(&mut self, function: FuncId, steps: Steps) {
        self.0[&function].1 += steps;
    }
}
