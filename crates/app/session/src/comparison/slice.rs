// SPDX-License-Identifier: Apache-2.0
//! The operations that the values of changed lines flow into: a forward slice on data dependence.
//!
//! As in thin slicing (Sridharan, Fink and Bodík, 2007), control dependence is left out, since nearly all code depends on
//! nearly all branches. The exceptions are what follows a changed branch in its function, and the variables that are
//! compared with a value of the slice. So the slice is evidence of a cause, and no proof that there is none.
//!
//! It ignores the order of operations, and divides memory by region and member. A value that a function has got as an
//! argument returns only to that call (Horwitz, Reps and Binkley, 1990).

use std::collections::{BTreeSet, HashMap, HashSet};

use cfa::{
    CheckedModule, EdgeId, ExprId, ExprKind, Exprs, FuncId, ObjectId, ObjectOp, Op, PointerExpr,
    RegionId, Scope, Span, VarId,
};
use cfa_analysis::{Access, OpEffect, read_variables};
use itertools::Itertools;
use report::Listing;

use super::own_rows;

/// The words of a line that moves control, although it may have no operation.
const JUMPS: [&str; 7] = ["break", "case", "continue", "default", "else", "goto", "return"];

/// The lines of one version that depend on its changed lines.
pub(super) struct Slice {
    pub(super) rows: BTreeSet<usize>,
    /// Whether an operation in it releases an object. That may concern any pointer.
    pub(super) releases: bool,
}

/// A node of the dependence graph.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Node {
    Operation(EdgeId),
    /// All arguments of a call.
    Arguments(EdgeId),
    Expr(ExprId),
    Var(VarId),
    /// The address and the contents of a declared object.
    Object(ObjectId),
    /// The memory of a region that is accessed at a constant distance from a pointer, or at any.
    Member(RegionId, Option<i128>),
    /// A model of the library has an operation in the slice, whose checks are charged to the calls.
    Model(FuncId),
}

/// How a dependence relates to calls.
#[derive(Clone, Copy)]
enum Step {
    /// It stays within a call.
    Local,
    /// It leads from an argument to a parameter.
    Enters,
    /// It leads from a function to all its calls.
    Returns,
    /// It leads into a global variable or into memory, which any call may read.
    Escapes,
}

impl Slice {
    /// The slice of the `changed` rows of a `listing`. `None` if they have data that no operation shows, such as an
    /// element of a table or of an enumeration.
    pub(super) fn of(
        checked: &CheckedModule,
        listing: &Listing,
        changed: &BTreeSet<usize>,
    ) -> Option<Self> {
        let graph = Graph::of(checked);
        let seeds = graph.seeds(listing, changed)?.into_iter().map(|node| (node, false));
        let successors = |(node, is_passed): (Node, bool)| {
            graph.successors.get(&node).into_iter().flatten().filter_map(move |&(next, step)| {
                match step {
                    Step::Local => Some((next, is_passed)),
                    Step::Enters => Some((next, true)),
                    Step::Returns => (!is_passed).then_some((next, false)),
                    Step::Escapes => Some((next, false)),
                }
            })
        };
        let nodes = HashSet::<Node>::from_iter(
            cfa::reachable(seeds, successors).into_iter().map(|(node, _)| node),
        );
        let is_in_slice = |&edge: &EdgeId| {
            let callee = OpEffect::of(&checked.edge(edge).op).callee;
            nodes.contains(&Node::Operation(edge))
                || callee.is_some_and(|it| nodes.contains(&Node::Model(it)))
        };
        let edges = graph.edges.iter().map(|&(edge, _)| edge).filter(is_in_slice);
        let edges = Vec::from_iter(edges.map(|edge| checked.edge(edge)));
        let spans = edges.iter().map(|edge| edge.span).filter(|&span| graph.has_line(span));
        Some(Self {
            rows: spans.unique().flat_map(|span| own_rows(checked, listing, span)).collect(),
            releases: edges.iter().any(|edge| OpEffect::of(&edge.op).released().is_some()),
        })
    }
}

struct Graph<'a> {
    checked: &'a CheckedModule,
    /// The edges that may be executed, each with its function.
    edges: Vec<(EdgeId, FuncId)>,
    /// The spans of whole functions, which the edges at their ends have.
    definitions: HashSet<Span>,
    successors: HashMap<Node, Vec<(Node, Step)>>,
}

impl<'a> Graph<'a> {
    fn of(checked: &'a CheckedModule) -> Self {
        let CheckedModule { module, flow, .. } = checked;
        let edges = flow.links().iter().map(|link| (link.edge, flow.func(link.src))).unique();
        let (edges, successors) = (Vec::from_iter(edges), HashMap::new());
        let definitions = module.funcs.iter().map(|func| func.span).collect();
        let mut graph = Self { checked, edges: edges.clone(), definitions, successors };
        for id in module.exprs.ids() {
            let leaf = match module.exprs.get(id).kind {
                ExprKind::Var(var) => Some(Node::Var(var)),
                _ => module.exprs.as_address(id).map(|(object, _)| Node::Object(object)),
            };
            for part in module.exprs.operands(id).map(Node::Expr).chain(leaf) {
                graph.link(part, Node::Expr(id), Step::Local);
            }
        }
        let is_pointer = module.pointer_variables();
        edges.into_iter().for_each(|(edge, func)| graph.add(edge, func, &is_pointer));
        graph
    }

    fn has_line(&self, span: Span) -> bool {
        self.checked.is_users(span) && !self.definitions.contains(&span)
    }

    fn link(&mut self, from: Node, to: Node, step: Step) {
        self.successors.entry(from).or_default().push((to, step));
    }

    fn link_to_variable(&mut self, from: Node, var: VarId) {
        let is_global = self.checked.var(var).scope == Scope::Global;
        self.link(from, Node::Var(var), if is_global { Step::Escapes } else { Step::Local });
    }

    /// Adds the dependences of an `edge` of the function `func`.
    fn add(&mut self, edge: EdgeId, func: FuncId, is_pointer: &[bool]) {
        let checked = self.checked;
        let (module, op, node) = (&checked.module, &checked.edge(edge).op, Node::Operation(edge));
        let (exprs, effect) = (&module.exprs, OpEffect::of(op));
        op.operands().into_iter().for_each(|it| self.link(Node::Expr(it), node, Step::Local));
        effect.assigned.into_iter().for_each(|var| self.link_to_variable(node, var));
        if module.is_model(func) {
            self.link(node, Node::Model(func), Step::Returns);
        }
        if let Some(Access { address, region: Some(region), .. }) = effect.load {
            for member in [Some(base(exprs, address).1), None] {
                self.link(Node::Member(region, member), node, Step::Local);
            }
        }
        if let Some(Access { address, region, .. }) = effect.store {
            let (pointer, distance) = base(exprs, address);
            // A plain pointer may point to any member.
            let member = Some(distance).filter(|&it| it != 0 || exprs.is_constant(pointer));
            match region {
                Some(region) => self.link(node, Node::Member(region, member), Step::Escapes),
                None => self.link_to_contents(node, address),
            }
        }
        let numbers = read_variables(exprs, op).into_iter().filter(|it| !is_pointer[it.index()]);
        match *op {
            Op::Assume { .. } => numbers.for_each(|var| self.link_to_variable(node, var)),
            Op::Call { callee, ref args, .. } => {
                let function = checked.func(callee);
                for (&arg, &param) in args.iter().zip(&function.params) {
                    for from in [Node::Expr(arg), Node::Arguments(edge)] {
                        self.link(from, Node::Var(param), Step::Enters);
                    }
                }
                if let Some(ret) = function.ret {
                    self.link(Node::Var(ret), node, Step::Returns);
                    // The result may tell whether the arguments are valid.
                    if !module.is_model(callee) {
                        numbers
                            .for_each(|it| self.link(Node::Var(ret), Node::Var(it), Step::Returns));
                    }
                }
                if module.is_model(callee) && module.is_model(func) {
                    self.link(Node::Model(callee), Node::Model(func), Step::Local);
                }
                let may_write = |it: &str| !c_libc::names::is_side_effect_free(it);
                if module.model_name(callee).is_some_and(may_write) {
                    let pointers = args.iter().filter(|it| module.pointers.contains(it));
                    pointers.take(1).for_each(|&it| self.link_to_contents(node, it));
                }
            }
            _ => {}
        }
    }

    /// Copies have no regions, so the variable or the object in their `address` stands for what they write.
    fn link_to_contents(&mut self, from: Node, address: ExprId) {
        let exprs = &self.checked.module.exprs;
        let pointer = base(exprs, address).0;
        if let Some((object, _)) = exprs.as_address(pointer) {
            self.link(from, Node::Object(object), Step::Escapes);
        }
        exprs.vars(pointer).into_iter().for_each(|var| self.link_to_variable(from, var));
    }

    /// The nodes that the `changed` rows determine.
    fn seeds(&self, listing: &Listing, changed: &BTreeSet<usize>) -> Option<Vec<Node>> {
        let checked = self.checked;
        let (module, flow) = (&checked.module, &checked.flow);
        let links = flow.links().iter().into_group_map_by(|link| checked.edge(link.edge).span);
        let (mut seeds, mut branches, mut without_operation) =
            (Vec::new(), Vec::new(), changed.clone());
        for (&span, links) in links.iter().filter(|(span, _)| self.has_line(**span)) {
            let rows = Vec::from_iter(changed.range(own_rows(checked, listing, span)));
            rows.iter().for_each(|row| _ = without_operation.remove(row));
            let jumps = |&&row: &&usize| listing.lines[row].tokens().any(|it| JUMPS.contains(&it));
            for link in links.iter().filter(|_| !rows.is_empty()) {
                let op = &checked.edge(link.edge).op;
                let is_branch = matches!(op, Op::Assume { .. });
                branches.extend((is_branch || rows.iter().any(jumps)).then_some(link.src));
                if is_branch {
                    seeds.extend(read_variables(&module.exprs, op).into_iter().map(Node::Var));
                }
                if let Some(&ObjectOp::StorageLive(object)) = op.as_object() {
                    seeds.push(Node::Object(object));
                }
                seeds.extend([Node::Operation(link.edge), Node::Arguments(link.edge)]);
            }
        }
        // A head, a label or a jump without an operation may change all of its function.
        without_operation.retain(|&row| listing.lines[row].tokens().any(|it| !"{};".contains(it)));
        for func in (0..module.funcs.len()).map(FuncId::new) {
            let (span, Some(entry)) = (checked.func(func).span, checked.entry(func)) else {
                continue;
            };
            let rows = checked.is_users(span).then(|| listing.rows_of_function(checked, span));
            let before = without_operation.len();
            rows.iter().flatten().for_each(|row| _ = without_operation.remove(row));
            if without_operation.len() < before {
                seeds.extend(checked.func(func).params.iter().copied().map(Node::Var));
                branches.push(entry);
            }
        }
        let is_element = |&row: &usize| {
            let line = &listing.lines[row];
            !line.text.starts_with('#')
                && !line.tokens().any(|it| ["(", ")", ";"].contains(&it))
                && line.tokens().last().is_some_and(|it| it != "{" && it != "\\")
        };
        let following = cfa::reachable(branches, |point| flow.leaving(point).map(|link| link.dst));
        let following = following.into_iter().flat_map(|point| flow.leaving(point));
        for edge in following.map(|link| link.edge) {
            // Whether an object is released matters even if the pointer is the same.
            let callee = OpEffect::of(&checked.edge(edge).op).callee;
            seeds.extend(callee.filter(|&it| module.is_model(it)).map(|_| Node::Arguments(edge)));
            seeds.push(Node::Operation(edge));
        }
        (!without_operation.iter().any(is_element)).then_some(seeds)
    }
}

/// The pointer from which an `address` is computed, and the sum of the constants that are added to it.
fn base(exprs: &Exprs, address: ExprId) -> (ExprId, i128) {
    match exprs.get(address).kind {
        ExprKind::Pointer(PointerExpr::Offset { base: inner, index, scale }) => {
            let (pointer, distance) = base(exprs, inner);
            (pointer, distance + exprs.as_const(index).unwrap_or(0) * i128::from(scale))
        }
        ExprKind::Pointer(PointerExpr::Address(_, offset)) => (address, offset.into()),
        _ => (address, 0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROGRAM: &str = r#"void free(void *), *malloc(unsigned long);
        struct list { int *items; int flags; int count; } *list;
        int input(void), table[4];
        static int same(int value) { return value; }
        static void put(int at) { list->items[at] = 1; }
        static void mark(void) {
          list->flags |= 2;
        }
        static void grow(int more) {
          if (more > 3)
            return;
          list->count = more;
        }
        static void clear(void) {
          free(list->items);
        }
        int unused;
        int main(void) {
          list = malloc(sizeof *list);
          list->items = malloc(16);
          mark();
          grow(input());
          int index = input() & 3;
          table[same(index)] = 1;
          table[same(2)] = 1;
          table[list->flags] = 1;
          put(list->count);
          clear();
        }"#;

    fn slice(changed_line: usize) -> (Vec<usize>, bool) {
        let source = cfa::Source { name: "a.c".into(), text: PROGRAM.into() };
        let loaded = cfa_c::load_module(&[source], &Default::default()).unwrap();
        let mut listing = Listing::default();
        listing.add_file("a.c", "a.c", PROGRAM);
        let slice = Slice::of(loaded.checked(), &listing, &[changed_line - 1].into()).unwrap();
        (slice.rows.iter().map(|row| row + 1).collect(), slice.releases)
    }

    #[test]
    fn a_member_does_not_affect_its_neighbours() {
        assert_eq!(slice(7), (vec![7, 26], false));
    }

    #[test]
    fn an_argument_returns_only_to_its_call() {
        let (lines, _) = slice(23);
        assert!(lines.contains(&24) && !lines.contains(&25), "{lines:?}");
    }

    #[test]
    fn a_branch_affects_what_the_rest_of_its_function_writes() {
        let (lines, _) = slice(10);
        assert!(
            [12, 27, 5].iter().all(|it| lines.contains(it)) && !lines.contains(&26),
            "{lines:?}"
        );
    }

    #[test]
    fn a_release_is_noticed() {
        assert!(slice(15).1);
    }
}
