// SPDX-License-Identifier: Apache-2.0
//! Phase extrapolation: exact acceleration of individual paths, followed by the loop itself.
//!
//! For each conjunct of a path condition (`paths`), the summary computes a lower bound on the
//! number of iterations for which it keeps holding, and performs the minimum of these at once. Any
//! lower bound is sound, because the original loop performs the remaining iterations. This
//! strategy is not in the paper.

use cfa::{CmpOp, IntTy};

use crate::builder::{Builder, COUNT, Term};
use crate::closed::{accelerate, solve_congruence};
use crate::context::Site;
use crate::paths::{Cond, Path, paths};
use crate::summary::{Fidelity, Stmt, Summary};
use crate::updates::{LinearForm, Updates, residue};

/// The most paths through the body that are accelerated. Further paths are left to the loop.
const MAX_PATHS: usize = 4;

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    let builder = Builder::new(site);
    let mut reason = "no path through the body only assigns to variables".to_owned();
    let (mut block, mut accelerated) = (Vec::new(), Vec::new());
    for path in paths(site) {
        if accelerated.len() == MAX_PATHS {
            break;
        }
        match phase(&builder, &path) {
            Ok(phase) => {
                block.extend(phase);
                accelerated.push(path);
            }
            Err(problem) => reason = problem,
        }
    }
    if accelerated.is_empty() {
        return Err(reason);
    }
    // The order of the phases is unknown, so each gets a second turn.
    if accelerated.len() > 1 {
        for path in &accelerated {
            block.extend(phase(&builder, path)?);
        }
    }
    block.push(Stmt::Loop);
    Ok(builder.finish(Fidelity::Exact, block))
}

/// The statements that accelerate one `path` through the body: they compute how many of the next
/// iterations certainly take the path, and apply the effect of all those iterations at once.
fn phase(builder: &Builder<'_>, path: &Path) -> Result<Vec<Stmt>, String> {
    let written = path.written(builder.site);
    if written.is_empty() {
        return Err("an iteration changes nothing".to_owned());
    }
    let mut bounds =
        Bounds { builder, updates: Updates::of_path(path.end.clone()), block: Vec::new() };
    let mut count = None;
    for (cond, truth) in &path.guards {
        let bound = bounds.of(cond, *truth)?;
        count = bounds.minimum(count, bound);
    }
    let count = count.ok_or("a path through the body repeats forever")?;
    let assignments = accelerate(builder, &bounds.updates, &written, count)?;
    bounds.block.push(Stmt::If(count.guard(), assignments, Vec::new()));
    Ok(bounds.block)
}

/// A lower bound on the number of consecutive iterations for which a condition holds; `None` if it
/// holds for ever.
type Bound<'b> = Option<Term<'b>>;

/// Generates the statements that compute for how many iterations the conditions of a path keep
/// holding.
struct Bounds<'b, 's> {
    builder: &'b Builder<'s>,
    updates: Updates,
    block: Vec<Stmt>,
}

impl<'b> Bounds<'b, '_> {
    fn bind(&mut self, value: Term<'b>) -> Bound<'b> {
        Some(self.builder.bind(&mut self.block, "count", value))
    }

    fn count(&self, value: i128) -> Term<'b> {
        self.builder.constant(COUNT, value)
    }

    fn step(&self, side: &LinearForm, ty: IntTy) -> Result<i128, String> {
        self.updates.step(self.builder.site.program, side, ty)
    }

    /// `to - from` modulo 2^bits, as a count.
    fn distance(&self, from: &LinearForm, to: &LinearForm, ty: IntTy) -> Result<Term<'b>, String> {
        Ok(self.builder.residue(&to.minus(from), ty)?.cast(COUNT))
    }

    fn minimum(&mut self, a: Bound<'b>, b: Bound<'b>) -> Bound<'b> {
        match (a, b) {
            (None, other) | (other, None) => other,
            (Some(a), Some(b)) => self.bind(a.compare(CmpOp::Lt, b).select(a, b)),
        }
    }

    /// A lower bound on the number of iterations for which `cond` keeps the value `truth`. Fails if
    /// no bound is known.
    fn of(&mut self, cond: &Cond, truth: bool) -> Result<Bound<'b>, String> {
        match (cond, truth) {
            (Cond::Unknown, _) => Err("a branch condition is not linear".to_owned()),
            (Cond::Not(cond), _) => self.of(cond, !truth),
            (Cond::And(a, b), true) | (Cond::Or(a, b), false) => {
                let (a, b) = (self.of(a, truth)?, self.of(b, truth)?);
                Ok(self.minimum(a, b))
            }
            (Cond::And(a, b), false) | (Cond::Or(a, b), true) => {
                match (self.of(a, truth), self.of(b, truth)) {
                    (Ok(None), _) | (_, Ok(None)) => Ok(None),
                    (Ok(Some(a)), Ok(Some(b))) => {
                        Ok(self.bind(b.compare(CmpOp::Lt, a).select(a, b)))
                    }
                    (Ok(one), Err(_)) | (Err(_), Ok(one)) => Ok(one),
                    (Err(reason), Err(_)) => Err(reason),
                }
            }
            (Cond::Cmp(op, a, b, ty), _) => match (op, truth) {
                (CmpOp::Ne, true) | (CmpOp::Eq, false) => self.different(a, b, *ty),
                (CmpOp::Ne, false) | (CmpOp::Eq, true) => self.equal(a, b, *ty),
                (CmpOp::Lt | CmpOp::Le, true) => self.less(a, b, *ty, *op == CmpOp::Lt),
                (CmpOp::Lt | CmpOp::Le, false) => self.less(b, a, *ty, *op == CmpOp::Le),
            },
        }
    }

    fn equal(&mut self, a: &LinearForm, b: &LinearForm, ty: IntTy) -> Result<Bound<'b>, String> {
        if let Some(gap) = a.minus(b).as_constant() {
            return constant(gap == 0);
        }
        let parallel = matches!((self.step(a, ty), self.step(b, ty)), (Ok(a), Ok(b)) if a == b);
        let count = self.count(if parallel { COUNT.max() } else { 1 });
        Ok(self.bind(self.distance(b, a, ty)?.select(self.count(0), count)))
    }

    fn different(
        &mut self,
        a: &LinearForm,
        b: &LinearForm,
        ty: IntTy,
    ) -> Result<Bound<'b>, String> {
        if let Some(gap) = a.minus(b).as_constant() {
            return constant(gap != 0);
        }
        let step = residue(self.step(a, ty)? - self.step(b, ty)?, ty.bits);
        let (distance, forever) = (self.distance(a, b, ty)?, self.count(COUNT.max()));
        if step == 0 {
            return Ok(self.bind(distance.select(forever, self.count(0))));
        }
        let (count, diverges) =
            solve_congruence(step, self.builder.bind(&mut self.block, "distance", distance), ty);
        Ok(self.bind(diverges.map_or(count, |diverges| diverges.select(forever, count))))
    }

    fn less(
        &mut self,
        a: &LinearForm,
        b: &LinearForm,
        ty: IntTy,
        strict: bool,
    ) -> Result<Bound<'b>, String> {
        if let (Some(a), Some(b)) = (a.as_constant(), b.as_constant()) {
            return constant(ty.wrap(a) + i128::from(strict) <= ty.wrap(b));
        }
        let limit = |value| LinearForm::constant(value, ty.bits);
        let count = match (self.step(a, ty)?, self.step(b, ty)?) {
            (0, 0) => self.count(COUNT.max()),
            // The sides converge: until they meet.
            (step @ 1.., 0) | (0, step @ ..0) => {
                (self.distance(a, b, ty)? - i128::from(strict)) / step.abs() + 1
            }
            // The sides diverge: until one wraps around.
            (step, 0) => self.distance(&limit(ty.min()), a, ty)? / step.abs() + 1,
            (0, step) => self.distance(b, &limit(ty.max()), ty)? / step + 1,
            _ => return Err("both sides of a condition change".to_owned()),
        };
        let (a, b) = (self.builder.linear(a, ty)?.cast(ty), self.builder.linear(b, ty)?.cast(ty));
        let holds = a.compare(if strict { CmpOp::Lt } else { CmpOp::Le }, b);
        Ok(self.bind(holds.select(count, self.count(0))))
    }
}

/// The iteration bound of a constant condition: unlimited (`None`) if it `holds`, and otherwise an
/// error.
fn constant<'b>(holds: bool) -> Result<Bound<'b>, String> {
    if holds { Ok(None) } else { Err("a condition never holds".to_owned()) }
}
