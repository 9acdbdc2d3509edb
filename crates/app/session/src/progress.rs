// SPDX-License-Identifier: Apache-2.0
//! Formats the progress reports of a stage.

use cfa::{Location, NodeId, Program};
use cpa_core::Progress;

/// The maximum number of loops in the status line.
const MAX_NAMED_LOOPS: usize = 3;

/// The accumulated progress of a stage.
#[derive(Clone, Default, Debug)]
pub(crate) struct StageProgress {
    /// The latest activity of the stage.
    last: String,
    refinements: u64,
    unrolled: u32,
    pub(crate) loops: ActiveLoops,
}

/// The heads of long-running loops, outermost first, with counts.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct ActiveLoops {
    loops: Vec<(NodeId, u64)>,
    /// Whether the counts are interpreter jumps instead of iterations.
    jumps: bool,
}

impl StageProgress {
    pub(crate) fn update(&mut self, progress: &Progress) {
        match progress {
            Progress::Explored { nodes, waiting, .. } => {
                let done = match (self.refinements, self.unrolled) {
                    (0, 0) => String::new(),
                    (0, bound) => format!(", loops are unrolled {bound} times"),
                    (number, _) => format!(", {number} refinements"),
                };
                self.last = format!("{nodes} abstract states, {waiting} waiting{done}");
            }
            Progress::Unrolled { bound } => {
                self.unrolled = *bound;
                self.last = format!("loops are unrolled {bound} times");
            }
            Progress::Interpreting { pass } => self.last = format!("precision level '{pass}'"),
            Progress::Interpreted { .. } | Progress::Convergence(_) => {}
            Progress::FinalQuery => {
                self.last = format!("loops are unrolled {} times, completely", self.unrolled);
            }
            Progress::Refined { number, .. } => {
                self.refinements = *number;
                self.last = format!("{number} refinements");
            }
            Progress::ActiveLoops { loops } => {
                self.loops = ActiveLoops { loops: loops.clone(), jumps: false }
            }
            Progress::Executed { runs, jumps, loops } => {
                self.last = match (runs, jumps) {
                    (runs, 0) => format!("{runs} executions"),
                    (0, jumps) => format!("an execution of {jumps} jumps"),
                    (runs, jumps) => format!("{runs} executions and one of {jumps} jumps"),
                };
                self.loops = ActiveLoops { loops: loops.clone(), jumps: true };
            }
        }
    }

    /// The status line.
    pub(crate) fn line(&self, program: &Program) -> String {
        // Full paths would not fit.
        let place = |at: Location| {
            format!("{}:{}", at.file.rsplit('/').next().unwrap_or(&at.file), at.line)
        };
        let mut loops = self.loops.show(program, place);
        let further = loops.len().saturating_sub(MAX_NAMED_LOOPS);
        loops.truncate(MAX_NAMED_LOOPS);
        if further > 0 {
            loops.push(format!("and {further} more"));
        }
        match &loops[..] {
            [] => self.last.clone(),
            // The loops come first, in case the line is truncated.
            loops => format!("iterating at {}; {}", loops.join(", "), self.last),
        }
    }
}

impl ActiveLoops {
    /// Each loop with its count.
    pub(crate) fn show(
        &self,
        program: &Program,
        place: impl Fn(Location) -> String,
    ) -> Vec<String> {
        let unit = if self.jumps { "jumps" } else { "times" };
        let one = |&(head, count): &(NodeId, u64)| {
            let name = loop_location(program, head).map_or(head.to_string(), &place);
            format!("{name} ({count} {unit})")
        };
        self.loops.iter().map(one).collect()
    }
}

/// The source location of a loop.
pub(crate) fn loop_location(program: &Program, head: NodeId) -> Option<Location> {
    let statement = program.loop_statements.iter().find(|statement| statement.head == head);
    let leaving = || program.node(head).leaving.first().map(|&edge| program.edge(edge).span);
    statement.map(|statement| statement.span).or_else(leaving).map(|span| program.location(span))
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::{Options, Source};

    #[test]
    fn the_status_line_names_active_loops() {
        let loops = "while (n())\n;\n".repeat(5);
        let source = Source {
            name: "some/where/p.c".into(),
            text: format!("int n(void);\nint main(void) {{\n{loops}}}"),
        };
        let program = cfa_c::load(&[source], &Options::default()).unwrap();
        let heads: Vec<NodeId> = program.loops.heads.iter().copied().collect();
        let mut reported = StageProgress::default();
        reported.update(&Progress::Unrolled { bound: 9 });
        assert_eq!(reported.line(&program), "loops are unrolled 9 times");
        reported.update(&Progress::ActiveLoops {
            loops: heads[..2].iter().map(|&head| (head, 9)).collect(),
        });
        reported.update(&Progress::Explored { iterations: 5, nodes: 6, waiting: 7 });
        assert_eq!(
            reported.line(&program),
            "iterating at p.c:3 (9 times), p.c:5 (9 times); 6 abstract states, 7 waiting, loops are unrolled 9 times"
        );
        reported.update(&Progress::Executed {
            runs: 0,
            jumps: 50,
            loops: heads.iter().map(|&head| (head, 40)).collect(),
        });
        assert_eq!(
            reported.line(&program),
            "iterating at p.c:3 (40 jumps), p.c:5 (40 jumps), p.c:7 (40 jumps), and 2 more; an execution of 50 jumps"
        );
        // When all loops have ended, none is named any more.
        reported.update(&Progress::Executed { runs: 256, jumps: 0, loops: Vec::new() });
        assert_eq!(reported.line(&program), "256 executions");
        let all = ActiveLoops { loops: vec![(heads[4], 3)], jumps: false };
        reported.update(&Progress::FinalQuery);
        assert_eq!(reported.line(&program), "loops are unrolled 9 times, completely");
        assert_eq!(
            all.show(&program, |place| place.to_string()),
            ["some/where/p.c:11:1 (3 times)"]
        );
    }
}
