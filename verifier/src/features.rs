// SPDX-License-Identifier: Apache-2.0
//! Syntactic program features for algorithm selection (Beyer, Dangl, 2018).

use std::collections::BTreeSet;

use cfa::ids::{FuncId, NodeId};
use cfa::ir::{BinOp, ExprKind, HavocOrigin, Op};
use cfa::{ExprId, Program};

use crate::config::choice;

choice! {
    /// A syntactic property of the code reachable from the entry function.
    Feature {
        /// Calls an input function such as `__VERIFIER_nondet_int`.
        Inputs = "inputs",
        /// Has an uninitialised variable.
        Uninitialised = "uninitialised",
        /// Has a loop.
        Loops = "loops",
        /// Has direct or mutual recursion.
        Recursion = "recursion",
        /// Has a loop or recursion.
        Cyclic = "cyclic",
        /// Accesses memory other than scalar variables.
        Memory = "memory",
        /// Allocates objects dynamically.
        Allocation = "allocation",
        /// Uses floating-point arithmetic.
        Floats = "floats",
        /// Multiplies variables or divides by one.
        Nonlinear = "nonlinear",
        /// Resembles a reactive system: loops, inputs, no floats, and many simple comparisons.
        Reactive = "reactive",
        /// Has more than 10,000 edges.
        Large = "large",
        /// Is checked for run-time errors.
        Guards = "guards",
        /// Depends on memory that is shared with the environment and has been abstracted.
        Open = "open",
    }
}

/// The minimum number of comparison edges of a reactive system.
const MANY_COMPARISONS: usize = 40;

/// The features of a program.
pub fn features(program: &Program) -> BTreeSet<Feature> {
    let mut found = BTreeSet::new();
    let seen = vec![false; program.exprs.len()];
    let mut scanner = Scanner { program, found: &mut found, seen, branches: 0, comparisons: 0 };
    let (functions, edges) = scanner.reachable();
    let Scanner { branches, comparisons, .. } = scanner;
    if program.checks_run_time_errors() {
        found.insert(Feature::Guards);
    }
    if crate::foreign_memory::is_abstracted(program) {
        found.insert(Feature::Open);
    }
    if edges > 10_000 {
        found.insert(Feature::Large);
    }
    if !functions.is_disjoint(&program.recursive()) {
        found.extend([Feature::Recursion, Feature::Cyclic]);
    }
    let in_reached = |node: &NodeId| functions.contains(&program.node(*node).func);
    if program.loops.heads.iter().any(in_reached) {
        found.extend([Feature::Loops, Feature::Cyclic]);
    }
    let has = |feature| found.contains(&feature);
    // List traversals also have many comparisons, so the threshold is higher.
    let many = if has(Feature::Allocation) { 3 * MANY_COMPARISONS } else { MANY_COMPARISONS };
    let decides = comparisons >= many && comparisons * 4 >= branches * 3;
    if decides && has(Feature::Inputs) && has(Feature::Loops) && !has(Feature::Floats) {
        found.insert(Feature::Reactive);
    }
    found
}

struct Scanner<'a> {
    program: &'a Program,
    found: &'a mut BTreeSet<Feature>,
    /// The expressions already visited.
    seen: Vec<bool>,
    /// The number of assume edges.
    branches: usize,
    /// Those that compare a variable with a number or another variable.
    comparisons: usize,
}

impl Scanner<'_> {
    /// Scans the reachable edges; returns the reachable functions and the number of edges.
    fn reachable(&mut self) -> (BTreeSet<FuncId>, usize) {
        let program = self.program;
        let mut functions = BTreeSet::from([program.main]);
        let mut open = vec![program.entry];
        let mut visited = vec![false; program.nodes.len()];
        let mut edges = 0;
        let faults = BTreeSet::from_iter(program.guards.iter().filter_map(|guard| guard.target));
        while let Some(node) = open.pop() {
            if std::mem::replace(&mut visited[node.index()], true) {
                continue;
            }
            let successors =
                Vec::from_iter(program.node(node).leaving.iter().map(|&id| program.edge(id).dst));
            let is_guard = !faults.is_empty()
                && (successors.first() == successors.last()
                    || successors.iter().any(|next| faults.contains(next)));
            for &edge in &program.node(node).leaving {
                let edge = program.edge(edge);
                edges += 1;
                self.operation(&edge.op);
                if let Op::Assume { cond, .. } = edge.op
                    && !is_guard
                {
                    self.branches += 1;
                    self.comparisons += usize::from(self.compares(cond));
                }
                open.push(edge.dst);
                if let Op::Call { callee, .. } = edge.op
                    && functions.insert(callee)
                {
                    open.extend(program.func(callee).body.map(|body| body.entry));
                }
            }
        }
        (functions, edges)
    }

    fn operation(&mut self, op: &Op) {
        let feature = match op {
            Op::Skip
            | Op::Unsupported { .. }
            | Op::Assume { .. }
            | Op::Assign { .. }
            | Op::Call { .. } => None,
            Op::Havoc { origin: HavocOrigin::Nondet { .. }, .. } => Some(Feature::Inputs),
            Op::Havoc { origin: HavocOrigin::Uninitialised, .. } => Some(Feature::Uninitialised),
            Op::Havoc {
                origin:
                    HavocOrigin::Unmodelled { .. }
                    | HavocOrigin::NanBits
                    | HavocOrigin::Placement
                    | HavocOrigin::LeakedObject(_),
                ..
            } => None,
            Op::Alloc { .. } => {
                self.found.insert(Feature::Allocation);
                Some(Feature::Memory)
            }
            Op::Load { .. } | Op::Store { .. } | Op::Zero { .. } | Op::Free { .. } => {
                Some(Feature::Memory)
            }
        };
        self.found.extend(feature);
        op.operands().into_iter().for_each(|expr| self.expression(expr));
    }

    /// Whether a condition compares a variable with a number or another variable.
    fn compares(&self, cond: ExprId) -> bool {
        let exprs = &self.program.exprs;
        let simple = |side| exprs.converted_var(side).is_some() || exprs.as_const(side).is_some();
        match exprs.get(cond).kind {
            ExprKind::Not(arg) => self.compares(arg),
            ExprKind::Cmp(_, a, b) => simple(a) && simple(b),
            _ => exprs.converted_var(cond).is_some(),
        }
    }

    fn expression(&mut self, root: ExprId) {
        let exprs = &self.program.exprs;
        let mut open = vec![root];
        while let Some(id) = open.pop() {
            if std::mem::replace(&mut self.seen[id.index()], true) {
                continue;
            }
            match exprs.get(id).kind {
                ExprKind::Binary(BinOp::Mul | BinOp::MulOverflows, a, b)
                    if exprs.as_const(a).is_none() && exprs.as_const(b).is_none() =>
                {
                    self.found.insert(Feature::Nonlinear);
                }
                ExprKind::Binary(BinOp::Div | BinOp::Rem, _, b) if exprs.as_const(b).is_none() => {
                    self.found.insert(Feature::Nonlinear);
                }
                ref kind if kind.is_float() => {
                    self.found.insert(Feature::Floats);
                }
                _ => {}
            }
            open.extend(exprs.operands(id));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::{Options, Property, Source};

    fn program(text: &str) -> Program {
        let source = Source { name: "t.c".into(), text: text.into() };
        cfa_c::load(&[source], &Options::default()).unwrap()
    }

    fn names(text: &str) -> Vec<String> {
        let program = program(text);
        features(&program).iter().map(crate::config::OptionValue::show).collect()
    }

    #[test]
    fn syntactically_unreachable_targets() {
        let unreachable = |text: &str| {
            let program = program(&format!("void reach_error(void) {{ }} {text}"));
            let targets = program.targets(&Property::default_errors());
            !program.leading_to(&targets).contains(&program.entry)
        };
        assert!(unreachable("int main(void) { int x; while (x) x--; return 0; }"));
        assert!(unreachable("void f(void) { reach_error(); } int main(void) { return 0; }"));
        assert!(unreachable("int main(void) { return 0; reach_error(); }"));
        assert!(!unreachable(
            "void f(int x) { if (x) reach_error(); } int main(void) { int x; while (x) f(x--); return 0; }"
        ));
        assert!(!unreachable(
            "int main(void) { void (*f)(void) = reach_error; int x; if (x) f(); return 0; }"
        ));
        assert!(!unreachable(
            "int main(void) { int x; if (x == 7) { __asm__(\"call reach_error\"); } reach_error(); return 0; }"
        ));
    }

    #[test]
    fn features_of_small_programs() {
        assert!(names("int main(void) { return 0; }").is_empty());
        let objects = "void *malloc(unsigned long); void free(void *); int main(void) { free(malloc(4)); return 0; }";
        assert_eq!(names(objects), ["memory", "allocation"]);
        let text = "int __VERIFIER_nondet_int(void); int f(int n) { return n > 0 ? f(n - 1) : 0; }
            int main(void) { int x = __VERIFIER_nondet_int(); while (x > 0) { x = x - f(x * x); } return 0; }";
        assert_eq!(names(text), ["inputs", "loops", "recursion", "cyclic", "nonlinear"]);
        let step = |n: usize| format!("if (s == {n} && in == {}) s = {};", n % 6, n * 7 % 31);
        let reactive = |steps: usize| {
            let steps: String = (0..steps).map(step).collect();
            let text = "int __VERIFIER_nondet_int(void); int main(void) { int s = 0; while (1) { ";
            format!("{text} int in = __VERIFIER_nondet_int(); {steps} }} return 0; }}")
        };
        assert_eq!(names(&reactive(9)), ["inputs", "loops", "cyclic"]);
        assert_eq!(names(&reactive(12)), ["inputs", "loops", "cyclic", "reactive"]);
        let text = "int g(int n) { while (n) { n = n * n; } return n; } int main(void) { int x; return x; }";
        assert_eq!(names(text), ["uninitialised"], "what main does not reach does not count");
    }
}
