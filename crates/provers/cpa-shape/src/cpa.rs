// SPDX-License-Identifier: Apache-2.0
//! The shape CPA: merge-sep, with abstraction and widening at loop heads.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{IntTy, NodeId, Program, VarId};
use cpa_core::{Adjusted, At, Cpa, Cx, Step, Stop};

use crate::list_abstraction::Limits;
use crate::memory_graph::{Graph, ObjectId, Value};
use crate::range::{Range, types};
use crate::transfer::Transfer;

/// Precision levels; each applies while a loop head has fewer than the given number of states.
const LEVELS: [(usize, Level); 4] = [
    (
        100,
        Level {
            fold: Limits { max_exact: 5, objects: 12, kinds: 6, order: true },
            numbers: 8,
            max_exact: usize::MAX,
        },
    ),
    (
        300,
        Level {
            fold: Limits { max_exact: 4, objects: 8, kinds: 4, order: true },
            numbers: 4,
            max_exact: 12,
        },
    ),
    (
        1000,
        Level {
            fold: Limits { max_exact: 4, objects: 5, kinds: 4, order: true },
            numbers: 2,
            max_exact: 8,
        },
    ),
    (
        usize::MAX,
        Level {
            fold: Limits { max_exact: 2, objects: 3, kinds: 3, order: false },
            numbers: 1,
            max_exact: 6,
        },
    ),
];
/// The analysis gives up if an abstracted graph has more objects.
const MAX_OBJECTS: usize = 60;

/// The precision of the shape analysis.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ShapeOptions {
    /// Whether symbols track excluded values in addition to their intervals.
    pub holes: bool,
    /// The number of heap objects above which summary nodes are introduced. Coarser levels lower
    /// it.
    pub max_exact: usize,
    /// The initial precision level, from 0 (finest) to 3 (coarsest).
    pub coarse: usize,
}

impl Default for ShapeOptions {
    fn default() -> Self {
        Self { holes: true, max_exact: 24, coarse: 0 }
    }
}

/// A symbolic memory graph.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShapeState {
    graph: Rc<Graph>,
    /// Whether the state is at a join point or loop head.
    at_join: bool,
}

impl ShapeState {
    fn new(graph: Graph, at_join: bool) -> Self {
        Self { graph: Rc::new(graph), at_join }
    }
}

impl fmt::Display for ShapeState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&*self.graph, f)
    }
}

/// The precision at a loop head.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Level {
    fold: Limits,
    /// The number of distinct constants that a variable or field may have at a loop head before its
    /// value is widened.
    numbers: usize,
    /// The number of heap objects above which summary nodes are introduced.
    max_exact: usize,
}

/// A variable or field whose values are counted for widening.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Site {
    Var(VarId),
    Fixed(cfa::ObjectId, u64),
    /// A field of heap objects, identified by the size of the object and the offset of the field.
    Heap(u64, u64),
}

/// Shape analysis as a CPA. Over-approximates; its operations return [`Stop::GaveUp`] on an access
/// that may be invalid or a heap that it cannot abstract.
#[derive(Debug)]
pub struct ShapeCpa {
    semantics: Transfer,
    heads: BTreeSet<NodeId>,
    /// Widening thresholds for intervals.
    thresholds: Vec<i128>,
    /// Widening thresholds for difference constraints.
    distances: Vec<i128>,
    /// The constants that each variable or field has had at each loop head, which determine when
    /// widening starts.
    seen: BTreeMap<(NodeId, Site), BTreeSet<i128>>,
    /// How many states there were at each loop head.
    states: BTreeMap<NodeId, usize>,
}

impl ShapeCpa {
    /// Prepares the analysis. It must be composed with a call-stack CPA that refuses recursion.
    pub fn new(program: Arc<Program>, options: ShapeOptions) -> Self {
        let heads = program.loops.heads.iter().copied().collect();
        let semantics = Transfer::new(program, options);
        let (thresholds, distances) = (semantics.thresholds(), semantics.distances());
        Self {
            semantics,
            heads,
            thresholds,
            distances,
            seen: BTreeMap::new(),
            states: BTreeMap::new(),
        }
    }

    /// Widens `range`, the value of `site` at the loop `head`, to thresholds within the first of
    /// `types` that fits. The first few distinct constants stay exact. `None` if the range is
    /// unchanged.
    fn widened(
        &mut self,
        head: NodeId,
        site: Site,
        range: &Range,
        types: &[IntTy],
    ) -> Option<Range> {
        let numbers = self.level(head).numbers;
        if let Some(value) = range.value() {
            let seen = self.seen.entry((head, site)).or_default();
            if seen.len() < numbers {
                seen.insert(value);
            }
            if seen.len() <= numbers && seen.contains(&value) {
                return None;
            }
        }
        let fitting = types.iter().find(|&&ty| range.fits(ty)).or(types.last())?;
        let widened = range.widened(&self.thresholds, &Range::of(*fitting));
        (widened != *range).then_some(widened)
    }

    /// The precision at a loop head, which drops as its states accumulate.
    fn level(&self, head: NodeId) -> Level {
        let states = self.states.get(&head).copied().unwrap_or(0);
        let level =
            LEVELS.iter().skip(self.semantics.options.coarse).find(|(limit, _)| states < *limit);
        level.unwrap_or(&LEVELS[LEVELS.len() - 1]).1
    }

    /// Widens all integers of the graph, which ensures termination.
    fn widen(&mut self, head: NodeId, graph: &mut Graph) {
        let program = Arc::clone(&self.semantics.program);
        for (var, value) in graph.vars.clone() {
            let types = [program.var(var).ty];
            if let Some(widened) = self.widened_value(graph, (head, Site::Var(var)), value, &types)
            {
                graph.vars.insert(var, widened);
            }
        }
        for (id, object) in graph.objects.clone() {
            let site = |offset: u64| match id {
                ObjectId::Fixed(declared) => Site::Fixed(declared, offset),
                ObjectId::Heap(_) => Site::Heap(object.size, offset),
            };
            if let Some(language) = &object.language {
                let language = language.map(|letter| {
                    let mut letter = letter.clone();
                    for (&offset, (bytes, range)) in &mut letter {
                        if let Some(widened) =
                            self.widened(head, site(offset), range, &types(*bytes))
                        {
                            *range = widened;
                        }
                    }
                    letter
                });
                graph.set_language(id, language);
            }
            let object = Rc::clone(&graph.objects[&id]);
            let of_language =
                object.language.as_ref().map(|language| language.offsets()).unwrap_or_default();
            for (&offset, cell) in
                object.cells.iter().filter(|(offset, _)| !of_language.contains_key(offset))
            {
                let types = types(cell.bytes);
                if let Some(widened) =
                    self.widened_value(graph, (head, site(offset)), cell.value, &types)
                {
                    let is_each = object.is_segment() || object.owner.is_some();
                    let new = graph.object_mut(id).cells.get_mut(&offset);
                    if let Some(new) = new {
                        new.value = widened;
                        new.each = cell.each || is_each;
                    }
                }
            }
            for (&offset, value_set) in &object.value_sets {
                let Some(numbers) = &value_set.numbers else { continue };
                if let Some(widened) =
                    self.widened(head, site(offset), numbers, &types(value_set.bytes))
                {
                    let new = graph.object_mut(id).value_sets.get_mut(&offset);
                    if let Some(new) = new {
                        new.numbers = Some(widened);
                    }
                }
            }
        }
    }

    fn widened_value(
        &mut self,
        graph: &mut Graph,
        (head, site): (NodeId, Site),
        value: Value,
        types: &[IntTy],
    ) -> Option<Value> {
        match value {
            Value::Pointer(_) | Value::Address(_) => None,
            Value::Int(value) => {
                let range = self.widened(head, site, &Range::point(value), types)?;
                Some(graph.unknown(range))
            }
            Value::Unknown(symbol) => {
                // Keep the symbol, to preserve equalities.
                let range = self.widened(head, site, graph.range(symbol), types)?;
                graph.restrict(symbol, range);
                None
            }
        }
    }
}

impl Cpa for ShapeCpa {
    type State = ShapeState;
    type Precision = ();

    fn name(&self) -> &'static str {
        "shape"
    }

    fn initial(&mut self, _cx: &mut Cx) -> Result<(ShapeState, ()), Stop> {
        let edges = &self.semantics.program.edges;
        let complete = edges.iter().any(|edge| {
            matches!(edge.op, cfa::Op::Havoc { origin: cfa::HavocOrigin::LeakedObject(_), .. })
        });
        Ok((ShapeState::new(Graph { complete, ..Graph::default() }, false), ()))
    }

    fn transfer(
        &mut self,
        _cx: &mut Cx,
        state: &ShapeState,
        step: Step,
        (): &(),
    ) -> Result<Vec<ShapeState>, Stop> {
        let graphs = self.semantics.post(&state.graph, step)?;
        Ok(graphs.into_iter().map(|graph| ShapeState::new(graph, false)).collect())
    }

    fn leq(
        &mut self,
        _cx: &mut Cx,
        lesser: &ShapeState,
        greater: &ShapeState,
    ) -> Result<bool, Stop> {
        Ok(greater.graph.covers(&lesser.graph))
    }

    fn merges(&self) -> bool {
        false
    }

    fn coverable(&self, state: &ShapeState) -> bool {
        state.at_join
    }

    fn adjust(
        &mut self,
        _cx: &mut Cx,
        state: &ShapeState,
        (): &(),
        at: &At,
    ) -> Result<Adjusted<ShapeState, ()>, Stop> {
        // Coverage checks in straight-line code do not pay off.
        if self.semantics.program.node(at.node).entering.len() == 1
            && !self.heads.contains(&at.node)
        {
            return Ok(Adjusted::Unchanged);
        }
        let mut graph = (*state.graph).clone();
        self.semantics.collect(&mut graph);
        if self.heads.contains(&at.node) {
            let level = self.level(at.node);
            graph.widen_constraints(&self.distances, level.fold.order);
            graph.fold(level.fold);
            graph.summarise(level.max_exact.min(self.semantics.options.max_exact));
            *self.states.entry(at.node).or_default() += 1;
            self.widen(at.node, &mut graph);
            self.semantics.collect(&mut graph);
            if graph.objects.len() > MAX_OBJECTS {
                return Err(Stop::GaveUp("the shapes in memory grow without bound".to_owned()));
            }
        }
        Ok(Adjusted::Keep(ShapeState::new(graph, true), ()))
    }
}
