// SPDX-License-Identifier: Apache-2.0
//! Small domains on the iterator: alone, in products, and with flow-insensitive unknowns.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_absint::{Analyser, PRECISIONS, SelfCheck};
use cfa::{
    BinOp, Category, CmpOp, ExprId, ExprKind, MachineModel, Op, Program, Property, Scope, Step,
    VarId,
};
use cpa_core::domain::{
    Bounds, Cfg, Domain, DomainCpa, Env, Interpretable, Lattice, Passes, Product, Question, Simple,
    Unknown,
};
use cpa_core::evaluator::{Evaluator, Intervals};
use cpa_core::{CallstackCpa, Composite, Cx, Dfs, Exploration, LocationCpa, Remerge, Status};
use cpa_memory::MemoryDomain;
use numeric::{Interval, ValueInterval};

/// The key of a flow-insensitive unknown that covers all values of a global variable.
#[derive(PartialEq, Eq, Hash)]
struct ValuesOf(VarId);

#[derive(Clone, Default, PartialEq)]
struct Values(Option<Interval>);

impl Unknown for ValuesOf {
    type Value = Values;
}

impl Lattice for Values {
    fn join(&self, other: &Self) -> Self {
        Self(self.0.into_iter().chain(other.0).reduce(Interval::join))
    }

    fn widen(&self, _: &Self) -> Self {
        Self(Some(Interval::TOP))
    }
}

type Bounded = BTreeMap<VarId, Interval>;

/// A test domain of intervals over a flattened program. With `SHARED`, global variables are
/// flow-insensitive unknowns, as for threads.
struct Ranges<const SHARED: bool = false>(Cfg);

impl<const SHARED: bool> Ranges<SHARED> {
    fn is_shared(&self, var: VarId) -> bool {
        SHARED && self.0.var(var).scope == Scope::Global
    }

    fn eval(&self, expr: ExprId, mut bounds: impl FnMut(VarId) -> Option<Interval>) -> Interval {
        let value = |var, ty| ValueInterval::Int(bounds(var).unwrap_or(Interval::TOP).wrap(ty));
        Intervals(value).evaluate(self.0.exprs(), expr).integers()
    }

    fn read(&self, env: &mut Env<'_>, state: &Bounded, expr: ExprId) -> Interval {
        let own = self.eval(expr, |var| {
            if self.is_shared(var) {
                env.globals.get(ValuesOf(var))?.0
            } else {
                state.get(&var).copied()
            }
        });
        env.ask(&Bounds(expr)).and_then(|theirs| own.meet(theirs).non_empty()).unwrap_or(own)
    }

    /// Narrows the variables that are direct operands of `cond`, assuming that `cond` has the value
    /// `truth`. Only `<`, `<=`, `>` and `>=` are handled.
    fn assume(&self, env: &mut Env<'_>, state: &mut Bounded, cond: ExprId, truth: bool) {
        let ExprKind::Cmp(op, left, right) = self.0.exprs().get(cond).kind else { return };
        let (op @ (CmpOp::Lt | CmpOp::Le), left, right) = op.holding(left, right, truth) else {
            return;
        };
        let (a, b) = (self.read(env, state, left), self.read(env, state, right));
        let gap = i128::from(op == CmpOp::Lt);
        let below = a.meet(Interval::at_most(b.high - gap));
        for (side, range) in [(left, below), (right, b.meet(Interval::at_least(a.low + gap)))] {
            if let ExprKind::Var(var) = self.0.exprs().get(side).kind {
                state.insert(var, range);
            }
        }
    }
}

impl<const SHARED: bool> Domain for Ranges<SHARED> {
    const NAME: &str = "ranges";
    type State = Bounded;

    fn cfg(&self) -> &Cfg {
        &self.0
    }

    fn top(&mut self) -> Bounded {
        Bounded::new()
    }

    fn post(&mut self, env: &mut Env<'_>, pre: Bounded, step: Step, next: &mut Vec<Bounded>) {
        let (op, mut post) = (&self.0.edge(step.edge()).op, pre.clone());
        post.retain(|&var, _| Some(var) != op.written());
        match *op {
            Op::Assume { cond, truth } => {
                if ValueInterval::Int(self.read(env, &pre, cond)).truth() == Some(!truth) {
                    return;
                }
                self.assume(env, &mut post, cond, truth);
            }
            Op::Assign { var, value } => {
                let range = self.read(env, &pre, value);
                env.globals.extend(ValuesOf(var), &Values(Some(range)));
                post.insert(var, range);
            }
            Op::Call { callee, ref args, result } => {
                post.retain(|&var, _| self.0.var(var).scope != Scope::Local(callee));
                let callee = self.0.func(callee);
                if let Step::Enter(_) = step {
                    let values = args.iter().map(|&arg| self.read(env, &pre, arg));
                    post.extend(callee.params.iter().copied().zip(values));
                } else {
                    post.extend(result.zip(callee.ret.and_then(|ret| pre.get(&ret).copied())));
                }
            }
            _ => {}
        }
        next.push(post);
    }

    fn leq(&mut self, lesser: &Bounded, greater: &Bounded) -> bool {
        greater.iter().all(|(var, range)| lesser.get(var).is_some_and(|own| own.leq(*range)))
    }

    fn join(&mut self, one: Bounded, other: Bounded) -> Bounded {
        one.into_iter()
            .filter_map(|(var, range)| Some((var, range.join(*other.get(&var)?))))
            .collect()
    }

    fn widen(&mut self, old: Bounded, new: Bounded, _: u32) -> Bounded {
        let mut joined = self.join(old.clone(), new);
        for (var, range) in &mut joined {
            *range = old[var].widen(*range, &[0i128], Interval::of_type(self.0.var(*var).ty));
        }
        joined
    }

    fn ask(&self, state: &Bounded, question: &mut Question<'_>) {
        question.answer(|&Bounds(expr)| Some(self.eval(expr, |var| state.get(&var).copied())));
    }
}

impl<const SHARED: bool> Simple for Ranges<SHARED> {}

impl<const SHARED: bool> Passes for Ranges<SHARED> {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        matches!(cfg, Cfg::Program(_)).then(|| Self(cfg.clone()))
    }
}

/// A test domain that tracks which variables of a module or program are even. The domain asks other
/// domains for values, and tells them that `x & 1` is 0.
struct Even(Cfg);

impl Even {
    fn is_even(&self, env: &Env<'_>, even: &BTreeSet<VarId>, expr: ExprId) -> bool {
        let constant = env.ask(&Bounds(expr)).and_then(|range| range.as_constant());
        constant.is_some_and(|value| value % 2 == 0)
            || match self.0.exprs().get(expr).kind {
                ExprKind::Var(var) => even.contains(&var),
                ExprKind::Binary(BinOp::Add, left, right) => {
                    self.is_even(env, even, left) && self.is_even(env, even, right)
                }
                ExprKind::Binary(BinOp::Mul, left, right) => {
                    self.is_even(env, even, left) || self.is_even(env, even, right)
                }
                _ => false,
            }
    }
}

impl Domain for Even {
    const NAME: &str = "even";
    type State = BTreeSet<VarId>;

    fn cfg(&self) -> &Cfg {
        &self.0
    }

    fn top(&mut self) -> Self::State {
        BTreeSet::new()
    }

    fn post(
        &mut self,
        env: &mut Env<'_>,
        mut even: Self::State,
        step: Step,
        next: &mut Vec<Self::State>,
    ) {
        match self.0.edge(step.edge()).op {
            Op::Assign { var, value } if self.is_even(env, &even, value) => _ = even.insert(var),
            Op::Assign { var, .. } | Op::Havoc { var, .. } => _ = even.remove(&var),
            Op::Skip => {}
            Op::Assume { cond, truth } => {
                let value = Question::put(&Bounds(cond), |question| self.ask(&even, question));
                if truth && value == Some(Interval::constant(0)) {
                    return;
                }
            }
            _ => even.clear(),
        }
        next.push(even);
    }

    fn leq(&mut self, lesser: &Self::State, greater: &Self::State) -> bool {
        greater.is_subset(lesser)
    }

    fn join(&mut self, one: Self::State, other: Self::State) -> Self::State {
        &one & &other
    }

    fn ask(&self, even: &Self::State, question: &mut Question<'_>) {
        let exprs = self.0.exprs();
        question.answer(|&Bounds(expr)| match exprs.get(expr).kind {
            ExprKind::Binary(BinOp::BitAnd, value, mask) if exprs.as_const(mask) == Some(1) => {
                even.contains(&exprs.converted_var(value)?).then_some(Interval::constant(0))
            }
            _ => None,
        });
    }
}

impl Simple for Even {}

impl Passes for Even {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        Some(Self(cfg.clone()))
    }
}

/// Compiles `text` with `hole` in place of `@`. Returns the program and its targets for the default
/// errors and for `categories`.
fn load(text: &str, hole: &str, categories: &[Category]) -> (Arc<Program>, BTreeSet<cfa::NodeId>) {
    let text = format!(
        "void reach_error(void); int __VERIFIER_nondet_int(void); {}",
        text.replace('@', hole)
    );
    let program = crate::load(&text, categories, MachineModel::LP64);
    let mut targets = program.targets(&Property::default_errors());
    targets.extend(program.targets(&Property::of(categories)));
    (program.into(), targets)
}

/// For each of the `holes` in place of `@` in `text`, whether the first six passes prove all
/// targets unreachable. Panics if a pass fails the self-check.
fn proves<D: Interpretable>(text: &str, holes: [&str; 2], categories: &[Category]) -> [bool; 2] {
    holes.map(|hole| {
        let ((program, targets), cx) = (load(text, hole, categories), Cx::unlimited());
        let check = Arc::new(SelfCheck::new(&cx, &program, Vec::new()));
        let mut analyser = Analyser::<D>::new(&program).unwrap().checked_by(Some(&check));
        for &precision in &PRECISIONS[..6] {
            analyser.refine(&cx, precision).unwrap();
        }
        assert!(check.tested().passes >= 6);
        let feasible = analyser.feasible(&program);
        !targets.iter().any(|&target| feasible.reaches(&program, target))
    })
}

#[test]
fn a_simple_domain_gets_widening_and_narrowing() {
    let text = "int main(void) { int i = 0; while (i < 1000) i++; if (i > @) reach_error(); }";
    assert_eq!(proves::<Ranges>(text, ["1000", "999"], &[]), [true, false]);
}

#[test]
fn a_simple_domain_gets_summaries_of_recursive_functions() {
    let text = "int g; int f(int n) { if (n <= 0) return 3; g = f(n - 1); return g + @; }
        int main(void) { int x = 7; if (f(__VERIFIER_nondet_int()) > 3 || x > 7) reach_error(); }";
    assert_eq!(proves::<Ranges>(text, ["0", "1"], &[]), [true, false]);
}

#[test]
fn a_product_proves_what_neither_domain_does() {
    let text = "int main(void) { int step = 1, x = 0; step = step + @;
        while (__VERIFIER_nondet_int()) x = x + step;
        int odd = x & 1; if (odd > 0) reach_error(); }";
    assert_eq!(proves::<Ranges>(text, ["1", "2"], &[]), [false, false]);
    assert_eq!(proves::<Even>(text, ["1", "2"], &[]), [false, false]);
    assert_eq!(proves::<Product<Ranges, Even>>(text, ["1", "2"], &[]), [true, false]);
}

#[test]
fn the_memory_domain_answers_in_a_product() {
    let text = "int main(void) { int x = 1; x = x + @;
        while (__VERIFIER_nondet_int()) x = x * __VERIFIER_nondet_int();
        if (x & 1) reach_error(); }";
    assert_eq!(proves::<MemoryDomain>(text, ["1", "2"], &[]), [false, false]);
    assert_eq!(proves::<Product<Even, MemoryDomain>>(text, ["1", "2"], &[]), [true, false]);
    assert_eq!(proves::<Even>(text, ["1", "2"], &[]), [false, false]);
}

#[test]
fn the_memory_domain_decides_checks_in_a_product() {
    let text = "void fill(int *a, int n) { if (n > 0) { fill(a, n - 1); a[n @] = 0; } }
        int main(void) { int n = __VERIFIER_nondet_int(); __VERIFIER_assume(0 < n && n < 1000);
            fill(malloc(n * sizeof(int)), n); }";
    let (holes, checks) = (["- 1", ""], &Category::DEFAULT);
    assert_eq!(proves::<Product<MemoryDomain, Even>>(text, holes, checks), [true, false]);
    assert_eq!(proves::<Even>(text, holes, checks), [false, false], "silence proves nothing");
}

#[test]
fn unknowns_are_iterated_to_a_fixpoint() {
    // Each value is read before it is written, so it takes a round to get from `c` to `b` to `a`.
    let text = "int a, b, c; int main(void) {
        while (__VERIFIER_nondet_int()) { if (a > @) reach_error(); a = b; b = c; c = 5; } }";
    assert_eq!(proves::<Ranges<true>>(text, ["5", "4"], &[]), [true, false]);
    let text = "int a; int main(void) {
        while (__VERIFIER_nondet_int()) { if (a > 1000 @) reach_error(); a = a + 1; } }";
    assert_eq!(proves::<Ranges<true>>(text, ["&& 0", ""], &[]), [true, false], "widening");
}

#[test]
fn a_domain_widens_under_the_cpa_algorithm() {
    let text =
        "int main(void) { int i = 0; while (i < 2000000000) i++; if (i < @) reach_error(); }";
    let is_proved = |hole| {
        let (program, targets) = load(text, hole, &[]);
        let mut composite = Composite::new(program.clone());
        composite.add(LocationCpa::new(program.clone(), targets));
        composite.add(CallstackCpa::new(program.clone()));
        composite.add(DomainCpa::new(Ranges::<false>(Cfg::Program(program))).unwrap().widening());
        let mut exploration = Exploration::new(Box::new(Dfs::default()), Remerge::Keep);
        let (cx, abort) = (&mut Cx::unlimited(), &mut cpa_core::cpa_algorithm::at_target);
        cpa_core::run(cx, &mut composite, &mut exploration, abort, None).unwrap()
            == Status::Finished
    };
    assert_eq!(["2000000000", "2000000001"].map(is_proved), [true, false]);
}
