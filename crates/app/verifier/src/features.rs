// SPDX-License-Identifier: Apache-2.0
//! Syntactic program features for algorithm selection (Beyer, Dangl, 2018).

use std::collections::{BTreeMap, BTreeSet};

use cfa::ir::{BinOp, ExprKind, HavocOrigin, Op};
use cfa::{CheckedModule, ExprId, FuncId, NodeId, Program};
use cfa_analysis::CallGraph;

use crate::config::choice;
use crate::{Until, Verifier};

choice! {
    /// A syntactic property of the code reachable from the entry function, or a property of the run.
    Feature {
        /// Calls an input function such as `__VERIFIER_nondet_int`.
        Inputs = "inputs",
        /// Has a loop.
        Loops = "loops",
        /// Has a loop or recursion.
        Cyclic = "cyclic",
        /// Is recursive, or would be many times larger with its calls inlined.
        Calls = "calls",
        /// Accesses memory other than scalar variables.
        Memory = "memory",
        /// Allocates objects dynamically.
        Allocation = "allocation",
        /// Uses floating-point arithmetic.
        Floats = "floats",
        /// Multiplies two non-constant values, or divides by a non-constant value.
        Nonlinear = "nonlinear",
        /// Is checked for run-time errors.
        Guards = "guards",
        /// Has so many operations that few analyses finish.
        Large = "large",
        /// Is so large that a pass of abstract interpretation may take seconds.
        LargeProgram = "large-program",
        /// Is written for a bounded model checker: it has `--unwind`, or contracts are checked.
        Bounded = "bounded",
        /// Has `--unwind`, a bound for all its loops.
        Unwind = "unwind",
        /// The run stops at the first violation.
        FirstViolation = "first-violation",
        /// Is checked for run-time errors, has threads, or has many edges and each of its checks is to be decided.
        ManyChecks = "many-checks",
        /// May start a thread, or a task of a kernel.
        Threads = "threads",
        /// Has a type with an invariant.
        TypeInvariants = "type-invariants",
        /// Is run on test cases.
        TestCases = "test-cases",
        /// Is run on test cases, and may read their arguments, standard input or files.
        TestInput = "test-input",
        /// Is run on test cases, and chooses nondeterministic values, as a harness does.
        TestChoices = "test-choices",
        /// Is run on test cases that the user has given, or that were kept for an old version.
        Samples = "samples",
        /// Has test cases from the user, is a unit test or is a fuzz target without `--max-len`, and the run has no part in a comparison.
        BugsFirst = "bugs-first",
        /// The run has more than one core.
        SpareCore = "spare-core",
    }
}

/// The growth by inlining from which a program has [`Feature::Calls`].
const INLINING_FACTOR: u64 = 32;
/// The reachable operations from which a program has [`Feature::Large`].
pub(crate) const MANY_OPERATIONS: usize = 2000;
/// The edges from which a run has [`Feature::LargeProgram`]. The models of the C library alone may
/// have a few thousand.
const EDGES_OF_LARGE_PROGRAM: usize = 8000;
/// With more edges, a program has [`Feature::ManyChecks`] even if only assertions are checked.
const MANY_EDGES: usize = 2000;

/// The estimated number of program edges per operation of the module if flattening adds shadow state.
const EDGES_PER_OPERATION: usize = 2;

/// The features that [`run_features`] may find.
pub(crate) const RUN_FEATURES: [Feature; 12] = [
    Feature::LargeProgram,
    Feature::Unwind,
    Feature::FirstViolation,
    Feature::ManyChecks,
    Feature::Threads,
    Feature::TypeInvariants,
    Feature::TestCases,
    Feature::TestInput,
    Feature::TestChoices,
    Feature::Samples,
    Feature::BugsFirst,
    Feature::SpareCore,
];

/// The size of the program of a module, estimated without building it.
pub(crate) fn estimated_edges(checked: &CheckedModule) -> usize {
    let has_shadows = checked.options.faults.contains(&cfa::Fault::UnknownPointer);
    checked.flow.size() * if has_shadows { EDGES_PER_OPERATION } else { 1 }
}

/// The features of a run, which are known without building the program.
pub(crate) fn run_features(checked: &CheckedModule, verifier: &Verifier) -> BTreeSet<Feature> {
    let mut found = BTreeSet::new();
    if estimated_edges(checked) >= EDGES_OF_LARGE_PROGRAM {
        found.insert(Feature::LargeProgram);
    }
    if checked.options.unwinding.default.is_some() {
        found.insert(Feature::Unwind);
    }
    if verifier.until == Until::FirstViolation {
        found.insert(Feature::FirstViolation);
    }
    if cpa_memory::analyses_threads(checked) {
        found.extend([Feature::Threads, Feature::ManyChecks]);
    }
    let is_large = verifier.until == Until::AllDecided && checked.flow.size() > MANY_EDGES;
    if checked.checks_run_time_errors() || is_large {
        found.insert(Feature::ManyChecks);
    }
    // In a program without frames, only the invariants of types are enforced.
    let is_enforcement = |it: &cfa::Function| matches!(it.role, cfa::FunctionRole::Enforcement(_));
    if !checked.options.has_frames && checked.module.funcs.iter().any(is_enforcement) {
        found.insert(Feature::TypeInvariants);
    }
    &found | &features_of_tests(verifier)
}

/// Those features of a run that are known without its module for proofs.
pub(crate) fn features_of_tests(verifier: &Verifier) -> BTreeSet<Feature> {
    let mut found = BTreeSet::from_iter(verifier.has_spare_core().then_some(Feature::SpareCore));
    if let Some(testing) = &verifier.testing {
        found.insert(Feature::TestCases);
        found.extend(testing.plan.takes_input().then_some(Feature::TestInput));
        found.extend(testing.plan.has_choices().then_some(Feature::TestChoices));
        let has_kept = testing.plan.change.is_some() && testing.plan.takes_input();
        found.extend(
            (testing.plan.has_samples() || testing.plan.is_unit_test() || has_kept)
                .then_some(Feature::Samples),
        );
        let is_compared = testing.plan.change.is_some() || verifier.is_for_comparisons;
        // A bound on the input of a fuzz target asks for a proof.
        let asks_for_bugs = testing.plan.has_samples()
            || testing.plan.is_unit_test()
            || testing.plan.is_fuzz_target() && testing.max_proved_input.is_none();
        found.extend((asks_for_bugs && !is_compared).then_some(Feature::BugsFirst));
    }
    found
}

/// The syntactic features of a program.
pub(crate) fn features(program: &Program) -> BTreeSet<Feature> {
    let mut found = BTreeSet::new();
    let seen = vec![false; program.exprs.len()];
    let functions = Scanner { program, found: &mut found, seen }.reachable();
    if program.checked.checks_run_time_errors() {
        found.insert(Feature::Guards);
    }
    if program.options.unwinding.default.is_some() || program.options.has_frames {
        found.insert(Feature::Bounded);
    }
    if !functions.is_disjoint(&CallGraph::new(program).recursive()) {
        found.extend([Feature::Cyclic, Feature::Calls]);
    } else if grows_by_inlining(program, &functions) {
        found.insert(Feature::Calls);
    }
    let in_reached = |node: &NodeId| functions.contains(&program.node(*node).func);
    if program.loops.heads.iter().any(in_reached) {
        found.extend([Feature::Loops, Feature::Cyclic]);
    }
    found
}

/// Whether inlining all calls would yield more than `INLINING_FACTOR` times the edges of
/// `functions`. None of the functions may be recursive.
fn grows_by_inlining(program: &Program, functions: &BTreeSet<FuncId>) -> bool {
    let (mut edges, mut callees) = (vec![0u64; program.funcs.len()], BTreeMap::<_, Vec<_>>::new());
    for edge in &program.edges {
        let func = program.node(edge.src).func;
        edges[func.index()] += 1;
        if let Op::Call { callee, .. } = edge.op
            && functions.contains(&callee)
        {
            callees.entry(func).or_default().push(callee);
        }
    }
    // Inlining is simulated only up to the limit.
    let limit = INLINING_FACTOR * functions.iter().map(|func| edges[func.index()]).sum::<u64>();
    let (mut open, mut size) = (vec![program.main], 0);
    while size <= limit
        && let Some(func) = open.pop()
    {
        size += edges[func.index()];
        open.extend(callees.get(&func).into_iter().flatten());
    }
    size > limit
}

struct Scanner<'a> {
    program: &'a Program,
    found: &'a mut BTreeSet<Feature>,
    /// The expressions already visited.
    seen: Vec<bool>,
}

impl Scanner<'_> {
    /// Scans the reachable edges; returns the reachable functions.
    fn reachable(&mut self) -> BTreeSet<FuncId> {
        let program = self.program;
        let mut functions = BTreeSet::from([program.main]);
        let mut open = vec![program.entry];
        let mut visited = vec![false; program.nodes.len()];
        let mut operations = 0;
        while let Some(node) = open.pop() {
            if std::mem::replace(&mut visited[node.index()], true) {
                continue;
            }
            for &edge in &program.node(node).leaving {
                let edge = program.edge(edge);
                self.operation(&edge.op);
                operations += usize::from(edge.op != Op::Skip);
                open.push(edge.dst);
                if let Op::Call { callee, .. } = edge.op
                    && functions.insert(callee)
                {
                    open.extend(program.func(callee).body.map(|body| body.entry));
                }
            }
        }
        if operations >= MANY_OPERATIONS {
            self.found.insert(Feature::Large);
        }
        functions
    }

    fn operation(&mut self, op: &Op) {
        let feature = match op {
            Op::Skip
            | Op::Unsupported { .. }
            | Op::Assume { .. }
            | Op::Assign { .. }
            | Op::Call { .. } => None,
            Op::Havoc {
                origin:
                    HavocOrigin::Nondet { .. } | HavocOrigin::Output { .. } | HavocOrigin::External(_),
                ..
            } => Some(Feature::Inputs),
            Op::Havoc { .. } => None,
            Op::Alloc { .. } => {
                self.found.insert(Feature::Allocation);
                Some(Feature::Memory)
            }
            Op::Load { .. } | Op::Store { .. } | Op::Zero { .. } | Op::Free { .. } => {
                Some(Feature::Memory)
            }
            Op::Object(_) => cfa::removed_by_passes(),
        };
        self.found.extend(feature);
        op.operands().into_iter().for_each(|expr| self.expression(expr));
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
        assert_eq!(names(text), ["inputs", "loops", "cyclic", "calls", "nonlinear"]);
        let text = "int g(int n) { while (n) { n = n * n; } return n; } int main(void) { int x; return x; }";
        assert!(names(text).is_empty(), "what main does not reach does not count");
    }
}
