// SPDX-License-Identifier: Apache-2.0
//! A small domain under the abstract interpreter and under the CPA algorithm.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_absint::{Analyser, PRECISIONS, SelfCheck};
use cfa::{
    Category, CmpOp, ExprId, ExprKind, MachineModel, Op, Program, Property, Scope, Step, VarId,
};
use cpa_core::domain::{Cfg, Domain, DomainCpa, Env, Interpretable, Passes, Simple};
use cpa_core::evaluator::{Evaluator, Intervals};
use cpa_core::{CallstackCpa, Composite, Cx, Dfs, Exploration, LocationCpa, Remerge, Status};
use numeric::{Interval, ValueInterval};

type Bounded = BTreeMap<VarId, Interval>;

/// A test domain of intervals over a flattened program.
struct Ranges(Cfg);

impl Ranges {
    fn eval(&self, state: &Bounded, expr: ExprId) -> Interval {
        let value = |var, ty| {
            ValueInterval::Int(state.get(&var).copied().unwrap_or(Interval::TOP).wrap(ty))
        };
        Intervals(value).evaluate(self.0.exprs(), expr).integers()
    }

    /// Narrows the variables that are direct operands of `cond`, assuming that `cond` has the value
    /// `truth`. Only `<`, `<=`, `>` and `>=` are handled.
    fn assume(&self, state: &mut Bounded, cond: ExprId, truth: bool) {
        let ExprKind::Cmp(op, left, right) = self.0.exprs().get(cond).kind else { return };
        let (op @ (CmpOp::Lt | CmpOp::Le), left, right) = op.holding(left, right, truth) else {
            return;
        };
        let (a, b) = (self.eval(state, left), self.eval(state, right));
        let gap = i128::from(op == CmpOp::Lt);
        let below = a.meet(Interval::at_most(b.high - gap));
        for (side, range) in [(left, below), (right, b.meet(Interval::at_least(a.low + gap)))] {
            if let ExprKind::Var(var) = self.0.exprs().get(side).kind {
                state.insert(var, range);
            }
        }
    }
}

impl Domain for Ranges {
    const NAME: &str = "ranges";
    type State = Bounded;

    fn cfg(&self) -> &Cfg {
        &self.0
    }

    fn top(&mut self) -> Bounded {
        Bounded::new()
    }

    fn post(&mut self, _: &mut Env<'_>, pre: Bounded, step: Step, next: &mut Vec<Bounded>) {
        let (op, mut post) = (&self.0.edge(step.edge()).op, pre.clone());
        post.retain(|&var, _| Some(var) != op.written());
        match *op {
            Op::Assume { cond, truth } => {
                if ValueInterval::Int(self.eval(&pre, cond)).truth() == Some(!truth) {
                    return;
                }
                self.assume(&mut post, cond, truth);
            }
            Op::Assign { var, value } => {
                let range = self.eval(&pre, value);
                post.insert(var, range);
            }
            Op::Call { callee, ref args, result } => {
                post.retain(|&var, _| self.0.var(var).scope != Scope::Local(callee));
                let callee = self.0.func(callee);
                if let Step::Enter(_) = step {
                    let values = args.iter().map(|&arg| self.eval(&pre, arg));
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
}

impl Simple for Ranges {}

impl Passes for Ranges {
    fn new(_: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        matches!(cfg, Cfg::Program(_)).then(|| Self(cfg.clone()))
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

/// For each of the `holes` in place of `@` in `text`, whether the passes prove all
/// targets unreachable. Panics if a pass fails the self-check.
fn proves<D: Interpretable>(text: &str, holes: [&str; 2], categories: &[Category]) -> [bool; 2] {
    holes.map(|hole| {
        let ((program, targets), cx) = (load(text, hole, categories), Cx::unlimited());
        let check = Arc::new(SelfCheck::new(&cx, &program, Vec::new()));
        let mut analyser = Analyser::<D>::new(&program).unwrap().checked_by(Some(&check));
        for &precision in &PRECISIONS {
            analyser.refine(&cx, precision).unwrap();
        }
        // These domains have no shapes, so that pass does not run. Nor need the one for short loops.
        assert!(check.tested().passes >= PRECISIONS.len() as u64 - 2);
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
fn a_domain_widens_under_the_cpa_algorithm() {
    let text =
        "int main(void) { int i = 0; while (i < 2000000000) i++; if (i < @) reach_error(); }";
    let is_proved = |hole| {
        let (program, targets) = load(text, hole, &[]);
        let mut composite = Composite::new(program.clone());
        composite.add(LocationCpa::new(program.clone(), targets));
        composite.add(CallstackCpa::new(program.clone()));
        composite.add(DomainCpa::new(Ranges(Cfg::Program(program))).unwrap().widening());
        let mut exploration = Exploration::new(Box::new(Dfs::default()), Remerge::Keep);
        let (cx, abort) = (&mut Cx::unlimited(), &mut cpa_core::cpa_algorithm::at_target);
        cpa_core::run(cx, &mut composite, &mut exploration, abort, None).unwrap()
            == Status::Finished
    };
    assert_eq!(["2000000000", "2000000001"].map(is_proved), [true, false]);
}
