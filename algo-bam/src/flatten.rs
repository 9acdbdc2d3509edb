// SPDX-License-Identifier: Apache-2.0
//! Inlines block graphs into one whole-program path for the wrapped refiner (section 2.2).
//!
//! The result is a DAG that includes all paths merged within a large block. Each node records its
//! origin, so that cuts can be mapped back.

use cpa_core::{Arg, ArgId, Cx, State, Step, Stop, Unfolding};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::bam::Bam;
use crate::block_graph::{ExitLink, GraphId};
use crate::explore::Found;
use cfa_analysis::BlockKind;

/// One activation of a block graph on the path.
#[derive(Clone, Debug)]
pub(crate) struct Frame {
    /// The graph; refinement may replace it by a copy.
    pub(crate) graph: GraphId,
    /// The enclosing frame and the block entry in it; `None` for the outermost frame.
    pub(crate) outer: Option<(usize, ArgId)>,
    /// The node of the path at the entry of the block.
    entry: ArgId,
}

/// A path from the program entry to a target with all block graphs inlined, so that an ordinary
/// refiner can check it.
#[derive(Debug)]
pub(crate) struct FlatPath {
    /// The path, including merged branches.
    pub(crate) arg: Arg,
    /// The last node of the path.
    pub(crate) target: ArgId,
    /// The uses of graphs on the path; the first one is the whole program.
    pub(crate) frames: Vec<Frame>,
    /// The frame and the original node of each node of the path.
    pub(crate) origins: Vec<(usize, ArgId)>,
}

/// The result of inlining block graphs into one path through the whole program.
#[derive(Debug)]
pub(crate) enum Flattened {
    /// The complete path through the whole program.
    Path(Box<FlatPath>),
    /// The path crosses a graph that was changed in place: all frames, the frame with the hole, and
    /// the block entry.
    Hole(Vec<Frame>, usize, ArgId),
}

/// Why block graphs could not be inlined into one path.
enum Break {
    Hole(usize, ArgId),
    Stop(Stop),
}

impl From<Stop> for Break {
    fn from(stop: Stop) -> Self {
        Break::Stop(stop)
    }
}

impl Bam {
    /// The path through the whole program to a node of some graph.
    pub(crate) fn flatten(&mut self, cx: &mut Cx, found: Found) -> Result<Flattened, Stop> {
        let chain = self.context(found.0)?;
        let mut flattener =
            Flattener { bam: self, arg: Arg::new(), frames: Vec::new(), origins: Vec::new() };
        match flattener.run(cx, &chain, found.1) {
            Ok(target) => {
                let Flattener { arg, frames, origins, .. } = flattener;
                Ok(Flattened::Path(Box::new(FlatPath { arg, target, frames, origins })))
            }
            Err(Break::Hole(frame, node)) => Ok(Flattened::Hole(flattener.frames, frame, node)),
            Err(Break::Stop(stop)) => Err(stop),
        }
    }

    /// The block entries that lead to a graph, outermost first.
    fn context(&self, of: GraphId) -> Result<Vec<(ArgId, ExitLink)>, Stop> {
        let main = self.main.expect("the exploration has started");
        let mut callers: FxHashMap<GraphId, (GraphId, ArgId, ExitLink)> = FxHashMap::default();
        let mut queue = std::collections::VecDeque::from([main]);
        let mut seen = FxHashSet::from_iter([main]);
        while let Some(id) = queue.pop_front() {
            if id == of {
                break;
            }
            let graph = self.store.get(id);
            for (&node, uses) in &graph.uses {
                if !graph.arg().is_alive(node) {
                    continue;
                }
                for used in uses {
                    if seen.insert(used.inner) {
                        let (entry, precision) = (used.entry.clone(), used.precision.clone());
                        let link = ExitLink { inner: used.inner, exit: node, entry, precision };
                        callers.insert(used.inner, (id, node, link));
                        queue.push_back(used.inner);
                    }
                }
            }
        }
        let mut chain = Vec::new();
        let mut current = of;
        while current != main {
            let Some((outer, node, link)) = callers.remove(&current) else {
                return Err(Stop::Internal(format!(
                    "{current} has a target, but the program does not use it"
                )));
            };
            chain.push((node, link));
            current = outer;
        }
        chain.reverse();
        Ok(chain)
    }
}

struct Flattener<'a> {
    bam: &'a mut Bam,
    arg: Arg,
    frames: Vec<Frame>,
    origins: Vec<(usize, ArgId)>,
}

impl Flattener<'_> {
    fn run(
        &mut self,
        cx: &mut Cx,
        chain: &[(ArgId, ExitLink)],
        target: ArgId,
    ) -> Result<ArgId, Break> {
        let main = self.bam.main.expect("the exploration has started");
        let arg = self.bam.store.get(main).arg();
        let root = arg.root().expect("the exploration has started");
        let (state, precision, location) =
            (arg.state(root).clone(), arg.precision(root).clone(), arg.location(root));
        let entry = self.arg.attach(&self.bam.cpa, (state, precision), location, &[]);
        self.frames.push(Frame { graph: main, outer: None, entry });
        self.origins.push((0, root));
        let mut frame = 0;
        for (node, link) in chain {
            let here = self.segment(cx, frame, *node)?;
            frame = self.enter(frame, *node, here, link);
        }
        self.segment(cx, frame, target)
    }

    /// Opens a frame for the block at `node`, whose copy on the path is `here`.
    fn enter(&mut self, frame: usize, node: ArgId, here: ArgId, link: &ExitLink) -> usize {
        let inner = self.bam.store.get(link.inner);
        let root = inner.arg().root().expect("the exploration has started");
        let block = self.bam.blocks.get(inner.block);
        let (kind, location) = (block.kind, block.entry);
        let number = self.frames.len();
        let entry = match (kind, self.bam.call_of(self.frames[frame].graph, node)) {
            (BlockKind::Function(_), Some(edge)) => {
                let step = Step::Enter(edge);
                let state = self.unfold(frame, &link.entry, here, step);
                let parts = (state, link.precision.clone());
                self.origins.push((number, root));
                self.arg.attach(&self.bam.cpa, parts, location, &[(here, step)])
            }
            // The loop begins at the node itself.
            _ => here,
        };
        self.frames.push(Frame { graph: link.inner, outer: Some((frame, node)), entry });
        number
    }

    /// Converts `state`, a reduced state in the block of `frame`, to a state of the whole-program
    /// path. The state is reached by `step` from the path node `before`.
    fn unfold(&mut self, frame: usize, state: &State, before: ArgId, step: Step) -> State {
        let Frame { graph, outer, entry } = self.frames[frame];
        if outer.is_none() {
            return state.clone();
        }
        let block = self.bam.store.get(graph).block;
        let (entry, before) = (self.arg.state(entry), self.arg.state(before));
        self.bam.reducers.unfold(&Unfolding { block, entry, before, step }, state)
    }

    /// The parents of `id` that belong on the inlined path: only the oldest if the node is
    /// coverable or a target, and otherwise all.
    fn parents(arg: &Arg, id: ArgId) -> &[(ArgId, Step)] {
        let parents = arg.parents(id);
        let one = arg.is_coverable(id) || arg.target(id).is_some();
        if one { &parents[..parents.len().min(1)] } else { parents }
    }

    /// Copies the paths from the entry of `frame` to its node `end` into the inlined path. Returns
    /// the copy of `end`.
    fn segment(&mut self, cx: &mut Cx, frame: usize, end: ArgId) -> Result<ArgId, Break> {
        cx.check()?;
        let number = self.frames[frame].graph;
        let arg = self.bam.store.get(number).arg();
        let root = arg.root().expect("the exploration has started");
        let order = arg.between(root, end, |id| Ok(Self::parents(arg, id)))?;
        let mut here: FxHashMap<ArgId, ArgId> =
            FxHashMap::from_iter([(root, self.frames[frame].entry)]);
        for id in order.into_iter().filter(|&id| id != root) {
            let arg = self.bam.store.get(number).arg();
            let (state, precision, location) =
                (arg.state(id).clone(), arg.precision(id).clone(), arg.location(id));
            let mut arriving: Vec<(ArgId, Step)> = Vec::new();
            let mut same = None;
            for (parent, step) in Self::parents(arg, id).to_vec() {
                let from = here[&parent];
                let link = self.bam.store.get(number).links.get(&(parent, id)).cloned();
                let Some(link) = link else {
                    arriving.push((from, step));
                    continue;
                };
                let exists = self.bam.store.get(link.inner).arg().is_alive(link.exit);
                if !exists {
                    return Err(Break::Hole(frame, parent));
                }
                let inner = self.enter(frame, parent, from, &link);
                let exit = self.segment(cx, inner, link.exit)?;
                match step {
                    Step::Leave(_) => arriving.push((exit, step)),
                    // The end of the loop is this node.
                    Step::Edge(_) | Step::Enter(_) => same = Some((exit, step)),
                }
            }
            let flat = match (same, arriving.first().copied()) {
                (Some((exit, step)), _) => {
                    let before = self.arg.parents(exit).first().map_or(exit, |&(before, _)| before);
                    let state = self.unfold(frame, &state, before, step);
                    self.arg.replace(&self.bam.cpa, exit, state, precision);
                    exit
                }
                (None, Some((before, step))) => {
                    let state = self.unfold(frame, &state, before, step);
                    self.origins.push((frame, id));
                    self.arg.attach(&self.bam.cpa, (state, precision), location, &arriving)
                }
                (None, None) => {
                    return Err(Break::Stop(Stop::Internal(format!(
                        "{id} has no parents, but it is not the root"
                    ))));
                }
            };
            here.insert(id, flat);
        }
        Ok(here[&end])
    }
}
