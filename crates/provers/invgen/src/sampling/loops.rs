// SPDX-License-Identifier: Apache-2.0
//! Samples variables and memory at cut points.

use std::collections::BTreeSet;

use cfa::ir::IntTy;
use cfa::liveness::Current;
use cfa::{NodeId, Program, VarId};
use cpa_core::{Cx, Stop};
use itertools::Itertools;
use program_interp::Interpreter;
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg64Mcg;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::cutpoints::Cutpoint;
use crate::memory::layout::{Array, Cell, Layout};
use crate::sampling::Sampler;
use crate::system::TransitionSystem;

/// The maximum number of random executions from which states at loop heads are sampled.
const RUNS: u32 = 1500;
/// The maximum number of samples per cut point.
const KEPT: usize = 60;
/// The maximum number of steps of a short execution.
const STEPS: u32 = 400;
/// How often a short execution may backtrack.
const RETRIES: u32 = 8;
/// Sampling stops after this many executions without a new sample.
const STALE: u32 = 100;
/// The numbers of the executions that may run long enough to get past loops over large arrays.
const LONG: std::ops::Range<u32> = 20..30;
/// The total steps of all long executions. Multiplied by `WITH_ARRAYS` for programs with arrays.
const LONG_STEPS: u32 = 1_500_000;
const WITH_ARRAYS: u32 = 3;
/// The number of index expressions around which elements are sampled.
const USES: usize = 6;
/// The maximum number of samples per cut point from one short execution.
const KEPT_PER_RUN: usize = 12;
/// The number of samples kept from one long execution.
const KEPT_PER_LONG: usize = 10;
const SEEN_PER_LONG: usize = 400;
/// The oversampling factor for programs with arrays; one in `RARE` kept samples is chosen for
/// rarity.
const OVERSAMPLING: usize = 4;
const RARE: usize = 3;
/// The maximum number of samples that differ only in dead variables.
const DUPLICATES: usize = 3;
/// The memory limit of an execution, in bytes.
const MAX_BYTES: usize = 64 << 20;

/// A snapshot of the state at a cut point.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Sample {
    /// The values of variables.
    pub(crate) vars: FxHashMap<VarId, i128>,
    /// Values of the layout's cells.
    pub(crate) cells: Vec<Option<i128>>,
    /// Some elements of each array, sorted by index.
    pub(crate) arrays: Vec<Vec<(i128, i128)>>,
}

impl Sample {
    /// An element of an array, if it was sampled.
    pub(crate) fn element(&self, array: usize, index: i128) -> Option<i128> {
        let elements = &self.arrays[array];
        let found = elements.binary_search_by_key(&index, |element| element.0).ok()?;
        Some(elements[found].1)
    }
}

/// Collects distinct samples for each cut point, including the memory that `layout` describes.
pub(crate) fn sample_loops(
    cx: &Cx,
    system: &TransitionSystem,
    current: &Current,
    layout: &Layout,
) -> Result<Vec<Vec<Sample>>, Stop> {
    let TransitionSystem { program, targets, cutpoints, .. } = system;
    let mut samples = vec![Vec::new(); system.steps.len()];
    let of_point = |point: &Cutpoint| {
        let named = program.vars.iter().positions(|var| !var.temporary).map(VarId::new);
        named.partition(|&var| point.sees(program, var, |node| current.contains(node, var)))
    };
    // The live and the dead variables of each cut point.
    let vars: Vec<(Vec<VarId>, Vec<VarId>)> = cutpoints.iter().map(of_point).collect();
    // The valuations of dead variables seen for each live state.
    let mut duplicates: Vec<FxHashMap<Vec<i128>, FxHashSet<Vec<i128>>>> =
        vec![FxHashMap::default(); vars.len()];
    let loops = &program.loops;
    let mut sampler = Sampler::new(program, targets, &loops.heads, MAX_BYTES);
    // The heads of the loops nested in each loop.
    let within = |head: NodeId| -> Vec<NodeId> {
        let is_within =
            |inner: &NodeId| *inner != head && loops.around(*inner).any(|outer| outer.head == head);
        loops.heads.iter().copied().filter(is_within).collect()
    };
    let within: FxHashMap<NodeId, Vec<NodeId>> =
        loops.heads.iter().map(|&head| (head, within(head))).collect();
    sampler.inputs.monotone = !layout.arrays.is_empty();
    let mut long = LONG_STEPS * if layout.arrays.is_empty() { 1 } else { WITH_ARRAYS };
    let mut stale = 0;
    let capacity = if layout.arrays.is_empty() { KEPT } else { OVERSAMPLING * KEPT };
    for number in 0..RUNS {
        let all_have = |some| samples.iter().all(|seen: &Vec<Sample>| seen.len() >= some);
        if all_have(capacity) || stale >= STALE && number >= LONG.end {
            break;
        }

        let is_long = LONG.contains(&number);
        if is_long && all_have(KEPT) {
            sampler.inputs.next_run();
            continue;
        }
        // A non-terminating execution must not use up the whole budget.
        let limit = if is_long { (long / (LONG.end - number) * 2).min(long) } else { STEPS };
        let mut visits: FxHashMap<NodeId, u32> = FxHashMap::default();
        let mut seen: FxHashMap<usize, Vec<Sample>> = FxHashMap::default();
        let steps = sampler.run(
            cx,
            program,
            limit,
            if is_long { 0 } else { RETRIES },
            |machine, head| {
                let visit = visits.entry(head).or_default();
                *visit += 1;
                // Sample the first visits, then increasingly sparse ones.
                let is_seen = if is_long {
                    // Restart the counts of inner loops.
                    for &inner in &within[&head] {
                        visits.insert(inner, 0);
                    }
                    // The head of an irreducible loop may not have been visited.
                    let is_rare =
                        |head| visits.get(head).is_none_or(|&visit| is_rare(visit, number));
                    loops.around(head).all(|one| is_rare(&one.head))
                } else {
                    *visit < 6
                        || visit.is_multiple_of(7) && *visit <= 400
                        || visit.is_power_of_two()
                };
                if is_seen
                    && let Some(number) = cutpoints.number(machine.active_calls().to_vec(), head)
                    && samples[number].len() < capacity
                {
                    let of_run = seen.entry(number).or_default();
                    if of_run.len() < if is_long { SEEN_PER_LONG } else { KEPT_PER_RUN } {
                        let sample = snapshot(program, machine, layout);
                        let (current, others) = &vars[number];
                        let duplicates =
                            duplicates[number].entry(key(current, &sample)).or_default();
                        if duplicates.len() < DUPLICATES
                            && duplicates.insert(values(others, &sample).collect())
                        {
                            of_run.push(sample);
                        }
                    }
                }
            },
        )?;
        long -= if is_long { steps } else { 0 };
        stale = if seen.values().all(Vec::is_empty) { stale + 1 } else { 0 };
        for (number, of_run) in seen {
            let kept = of_run.len().min(if is_long { KEPT_PER_LONG } else { KEPT_PER_RUN });
            let kept = kept.min(capacity - samples[number].len());
            samples[number].extend(spread(of_run, kept));
        }
    }
    let points = samples.into_iter().zip(&vars);
    Ok(points.map(|(seen, (current, _))| subsample(seen, current, KEPT)).collect())
}

/// A variable with the sign and the binary magnitude of its value.
type Class = (VarId, bool, Option<u32>);

/// Keeps `kept` samples in order: some with rare values, the rest evenly spaced.
fn subsample(samples: Vec<Sample>, vars: &[VarId], kept: usize) -> Vec<Sample> {
    if samples.len() <= kept {
        return samples;
    }
    // Values are classified by sign and magnitude.
    let classes = |sample: &Sample| -> Vec<Class> {
        let values = vars.iter().filter_map(|var| Some((*var, *sample.vars.get(var)?)));
        values.map(|(var, value)| (var, value < 0, value.unsigned_abs().checked_ilog2())).collect()
    };
    let counts = samples.iter().flat_map(classes).counts();
    let frequency = |&at: &usize| classes(&samples[at]).iter().map(|class| counts[class]).min();
    let mut order = (0..samples.len()).sorted_by_cached_key(frequency).collect_vec();
    let others = order.drain(kept / RARE..).sorted().collect();
    order.extend(spread(others, kept - kept / RARE));
    order.into_iter().sorted().map(|at| samples[at].clone()).collect()
}

/// Picks `count` evenly spaced items, including the last.
fn spread<T>(items: Vec<T>, count: usize) -> impl Iterator<Item = T> {
    let total = items.len();
    let pick = move |(at, item)| ((at + 1) * count / total > at * count / total).then_some(item);
    items.into_iter().enumerate().filter_map(pick)
}

/// The values of variables, with a sentinel for missing ones.
fn values<'a>(vars: &'a [VarId], sample: &'a Sample) -> impl Iterator<Item = i128> + 'a {
    vars.iter().map(|var| sample.vars.get(var).copied().unwrap_or(i128::MIN))
}

/// A key for detecting duplicate samples: the values of `vars`, and the sampled cells and array
/// elements.
fn key(vars: &[VarId], sample: &Sample) -> Vec<i128> {
    let mut key: Vec<i128> = values(vars, sample).collect();
    key.extend(sample.cells.iter().map(|cell| cell.unwrap_or(i128::MIN)));
    for (index, value) in sample.arrays.iter().flatten() {
        key.extend([index, value]);
    }
    key
}

/// Whether visit number `visit` of a loop head is in an exponentially sparse sequence, such as 1,
/// 2, 4, 8. The sequence varies with the execution number `run`.
fn is_rare(visit: u32, run: u32) -> bool {
    let mut next = 1;
    while next < visit {
        next = 2 * next + run % 3;
    }
    next == visit
}

/// Samples the interpreter's current state.
fn snapshot(program: &Program, machine: &Interpreter, layout: &Layout) -> Sample {
    let vars: FxHashMap<VarId, i128> = (0..program.vars.len())
        .map(VarId::new)
        .filter_map(|var| Some((var, machine.variable(var)?)))
        .collect();
    let peek = |cell: &Cell| machine.peek(cell.address(program, &vars)?, cell.ty);
    let cells = layout.cells.iter().map(peek).collect();
    let arrays =
        layout.arrays.iter().map(|array| elements(program, machine, array, &vars)).collect();
    Sample { vars, cells, arrays }
}

/// Samples the first, middle and last elements, and those around current indices.
fn elements(
    program: &Program,
    machine: &Interpreter,
    array: &Array,
    vars: &FxHashMap<VarId, i128>,
) -> Vec<(i128, i128)> {
    let Some(start) = array.start(program, vars) else { return Vec::new() };
    let uses = array.uses.iter().take(USES).flat_map(|index| index.rows().chain([index.clone()]));
    let centres = array.indices.iter().map(|var| vars.get(var).copied());
    let centres = centres.chain(uses.map(|index| index.value(program, vars))).flatten();
    let mut indices: BTreeSet<i128> = centres.flat_map(|at| at - 2..=at + 1).chain(0..8).collect();
    indices.extend(array.lengths.iter().flat_map(|length| [length / 2, length - 1]));
    let element = |index: i128| {
        let addr = index.checked_mul(array.stride)?.checked_add(start)?;
        let addr = u64::try_from(addr).ok()?;
        let value = match machine.peek(addr, array.ty) {
            None if machine.is_unwritten(addr, array.ty) => any_value(addr, array.ty),
            known => known?,
        };
        Some((index, value))
    };
    indices.into_iter().filter_map(element).collect()
}

/// A pseudo-random value for uninitialised memory, determined by the address.
fn any_value(addr: u64, ty: IntTy) -> i128 {
    let mut random = Pcg64Mcg::seed_from_u64(addr);
    let bound: i64 = if random.random_ratio(1, 4) { 3 } else { 1 << 55 };
    ty.wrap(random.random_range(-bound..=bound).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rare_values_are_chosen() {
        let mode = VarId::new(0);
        let sample = |number: i128| {
            let value = if number == 77 { -1 } else { 1 };
            Sample {
                vars: FxHashMap::from_iter([(mode, value)]),
                cells: vec![Some(number)],
                ..Sample::default()
            }
        };
        let all: Vec<Sample> = (0..100).map(sample).collect();
        let some = subsample(all.clone(), &[mode], 10);
        assert_eq!(some.len(), 10);
        assert!(some.contains(&sample(77)));
        assert!(some.contains(&sample(99)), "the others are spread");
        assert!(some.is_sorted_by_key(|sample| sample.cells[0]));
        assert_eq!(subsample(all.clone(), &[mode], 100), all);
    }
}
