// SPDX-License-Identifier: Apache-2.0
//! Reproducible random inputs, biased towards small values and the program's constants. The
//! distribution changes with each execution (swarm testing; Groce et al., 2012).

use cfa::ir::IntTy;
use cfa::{EdgeId, Program};
use program_interp::{InputRequest, Inputs};
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg64Mcg;

/// The magnitude of inputs doubles with each execution, with this period.
const MAGNITUDES: u32 = 12;
/// Probabilities of a zero, as ratios.
const ZERO_ODDS: [(u32, u32); 5] = [(1, 2), (1, 8), (7, 8), (1, 32), (1, 3)];
/// The mean length of a command-line argument.
const ARGUMENT_LENGTH: u32 = 6;
/// Differences between consecutive inputs in monotone executions.
const SLOPES: [i128; 5] = [-1, 1, 1, 0, -1];
/// The maximum number of inputs recorded for backtracking.
const MAX_RECORDED: usize = 1 << 16;

/// The input source of a sampler.
pub(super) struct RandomInputs {
    random: Pcg64Mcg,
    /// The program's constants and their successors.
    dictionary: Vec<i128>,
    run: u32,
    /// The bound on most inputs of this execution.
    magnitude: i128,
    /// The next input and the slope, in a monotone execution.
    progression: Option<(i128, i128)>,
    recorded: Vec<i128>,
    /// The number of inputs that this execution has read.
    pub(super) consumed: usize,
    /// Whether every fourth execution has monotone inputs, which yields sorted arrays.
    pub(super) monotone: bool,
}

impl RandomInputs {
    pub(super) fn new(program: &Program) -> Self {
        let constants = program.exprs.ids().filter_map(|id| program.exprs.as_const(id));
        Self {
            random: Pcg64Mcg::seed_from_u64(0),
            dictionary: [0, 1, -1, 2]
                .into_iter()
                .chain(constants.flat_map(|c| [c, c + 1]))
                .collect(),
            run: 0,
            magnitude: 1,
            progression: None,
            recorded: Vec::new(),
            consumed: 0,
            monotone: false,
        }
    }

    /// Starts an execution.
    pub(super) fn next_run(&mut self) {
        self.magnitude = 1 << (self.run % MAGNITUDES);
        let progression = (self.magnitude / 2, SLOPES[self.run as usize / 4 % SLOPES.len()]);
        self.progression = (self.monotone && self.run.is_multiple_of(4)).then_some(progression);
        self.run += 1;
        self.rewind(0);
    }

    /// Prepares to replay the first `prefix` inputs of this execution, followed by fresh ones.
    /// Returns false, and changes nothing, unless they are a recorded proper prefix.
    pub(super) fn rewind(&mut self, prefix: usize) -> bool {
        let possible = prefix < self.consumed && prefix <= self.recorded.len();
        if possible {
            self.recorded.truncate(prefix);
            self.consumed = 0;
        }
        possible
    }

    fn replay_or(&mut self, draw: impl FnOnce(&mut Self) -> i128) -> i128 {
        let input = self.recorded.get(self.consumed).copied().unwrap_or_else(|| draw(self));
        if self.consumed == self.recorded.len() && self.consumed < MAX_RECORDED {
            self.recorded.push(input);
        }
        self.consumed += 1;
        input
    }

    fn constant(&mut self) -> i128 {
        self.dictionary[self.random.random_range(0..self.dictionary.len())]
    }

    fn draw(&mut self, edge: EdgeId, ty: IntTy) -> i128 {
        if let Some((next, slope)) = &mut self.progression {
            return std::mem::replace(next, *next + *slope);
        }
        // Fixed per execution and edge, so that a branch is rare in one execution and common in
        // another.
        let site = || Pcg64Mcg::seed_from_u64(u64::from(self.run) << 32 | edge.index() as u64);
        if ty.max() == 1 {
            let (zeros, total) = ZERO_ODDS[site().random_range(0..ZERO_ODDS.len())];
            return i128::from(!self.random.random_ratio(zeros, total));
        }
        let magnitude = if self.run % 3 == 2 {
            1 << site().random_range(0..MAGNITUDES / 2)
        } else {
            self.magnitude
        };
        match self.random.random_range(0..8) {
            0 => self.constant(),
            1 => -self.random.random_range(0..magnitude),
            _ => self.random.random_range(0..=magnitude),
        }
    }

    fn draw_character(&mut self) -> u8 {
        if self.random.random_ratio(1, ARGUMENT_LENGTH) {
            return 0;
        }
        let visible = u8::try_from(self.constant()).ok().filter(u8::is_ascii_graphic);
        visible.unwrap_or_else(|| self.random.random_range(b'!'..b'~'))
    }
}

impl Inputs for RandomInputs {
    fn value(&mut self, asked: InputRequest, ty: IntTy) -> Option<i128> {
        Some(self.replay_or(|inputs| ty.wrap(inputs.draw(asked.edge, ty))))
    }

    fn byte(&mut self, _: InputRequest, _: u64) -> Option<u8> {
        Some(self.replay_or(|inputs| inputs.random.random::<u8>().into()) as u8)
    }

    fn character(&mut self, _: InputRequest) -> Option<u8> {
        Some(self.replay_or(|inputs| inputs.draw_character().into()) as u8)
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn rewinding_replays_a_prefix() {
        let source =
            cfa::Source { name: "t.c".into(), text: "int main(void) { return 0; }".into() };
        let program = cfa_c::load(&[source], &cfa::Options::default()).expect("it is a program");
        let mut run = RandomInputs::new(&program);
        run.magnitude = 1 << 40;
        let asked = InputRequest { edge: EdgeId::new(0), step: 0 };
        let next = |run: &mut RandomInputs| run.value(asked, IntTy { bits: 64, signed: true });
        let first: Vec<_> = (0..9).map(|_| next(&mut run)).collect();
        assert_eq!(run.consumed, 9);
        assert!(run.rewind(4));
        let second: Vec<_> = (0..9).map(|_| next(&mut run)).collect();
        assert_eq!(first[..4], second[..4]);
        assert_ne!(first[4..], second[4..]);
        (0..2 * MAX_RECORDED).for_each(|_| _ = next(&mut run));
        assert!(!run.rewind(MAX_RECORDED + 1));
        assert!(run.rewind(MAX_RECORDED));
    }
}
