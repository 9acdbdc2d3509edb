// SPDX-License-Identifier: Apache-2.0
//! Verification conditions of function bodies, from an arbitrary entry state.
//!
//! Non-recursive callees are inlined. A loop is replaced by a havoc of the variables it writes,
//! followed by its last iteration. A recursive call havocs its outputs and adds a fresh literal
//! `returned` to the path condition. That literal guards the postcondition, so nothing is assumed
//! about calls that are off the path or do not return.

use std::collections::{BTreeMap, BTreeSet};

use cfa::Program;
use cfa::ids::{EdgeId, ExprId, FuncId, NodeId, VarId};
use cfa::ir::Op;
use cfa_analysis::Blocks;
use cpa_core::{Cx, Step, Stop};
use cpa_predicate::Manager;
use invgen::Signature;
use rustc_hash::FxHashMap;
use smt::{PathFormula, Sort, Stmt, SymId, TermId, Terms};

/// The maximum number of edges in a body after inlining.
const MAX_EDGES: u32 = 20_000;
/// The number of edges between budget checks.
const CHECK: u32 = 64;

/// The actual values of a contract's formals, by symbol.
pub(crate) type Values = FxHashMap<SymId, TermId>;

/// A call of a recursive function.
pub(crate) struct Call {
    pub(crate) callee: FuncId,
    /// The path condition of the call.
    pub(crate) condition: TermId,
    /// The path condition after its return.
    pub(crate) returned: TermId,
    /// The actual inputs and outputs.
    pub(crate) values: Values,
}

/// An event that must be unreachable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Failure {
    /// A target is reached.
    Error,
    /// An unsupported construct is reached.
    Unsupported(EdgeId, cfa::Construct),
}

/// The verification conditions of a body.
#[derive(Default)]
pub(crate) struct Body {
    pub(crate) calls: Vec<Call>,
    /// The failures with their path conditions.
    pub(crate) failures: Vec<(Failure, TermId)>,
    /// The path condition and the values of the formals for each edge into the exit.
    pub(crate) exits: Vec<(TermId, Values)>,
}

/// Encodes a recursive function, or the program from its entry if `func` is `None`. `loops`
/// provides the write sets of loops.
pub(crate) fn encode_body(
    cx: &Cx,
    manager: &mut Manager,
    (program, loops): (&Program, &Blocks),
    targets: &BTreeSet<NodeId>,
    signatures: &BTreeMap<FuncId, Signature>,
    func: Option<FuncId>,
) -> Result<Body, Stop> {
    let mut generator = VcGenerator {
        cx,
        manager,
        program,
        loops,
        targets,
        signatures,
        edges: 0,
        body: Body::default(),
    };
    let entry = match func {
        Some(func) => program.func(func).body.expect("recursive functions have bodies").entry,
        None => program.entry,
    };
    let ends = generator.traverse(entry, PathFormula::empty())?;
    if let Some(signature) = func.map(|func| &signatures[&func]) {
        for end in ends {
            let mut values = Values::default();
            for formal in &signature.before {
                values.insert(formal.symbol, generator.manager.terms.var(formal.symbol, 0));
            }
            for formal in &signature.after {
                let value = generator.value(&end, formal.var);
                values.insert(formal.symbol, value);
            }
            generator.body.exits.push((end.pc, values));
        }
    }
    Ok(generator.body)
}

struct VcGenerator<'a> {
    cx: &'a Cx,
    manager: &'a mut Manager,
    program: &'a Program,
    loops: &'a Blocks,
    targets: &'a BTreeSet<NodeId>,
    signatures: &'a BTreeMap<FuncId, Signature>,
    edges: u32,
    body: Body,
}

impl VcGenerator<'_> {
    /// Encodes all paths from `start` in reverse postorder, merging at joins. Returns the path
    /// formulas at the function's exit.
    fn traverse(&mut self, start: NodeId, path: PathFormula) -> Result<Vec<PathFormula>, Stop> {
        let program = self.program;
        // An exit that is a target is treated as a target.
        let exit = program.func(program.node(start).func).body.map(|body| body.exit);
        let exit = exit.filter(|exit| !self.targets.contains(exit));
        if Some(start) == exit {
            return Ok(vec![path]);
        }
        let mut worklist = BTreeMap::from([(program.node(start).rpo, (start, path))]);
        let mut ends = Vec::new();
        while let Some((rpo, (node, mut path))) = worklist.pop_first() {
            if let Some(head) = self.loops.of_head(node) {
                self.havoc(&mut path, &self.loops.get(head).writes);
            }
            if self.targets.contains(&node) {
                self.body.failures.push((Failure::Error, path.pc));
                continue;
            }
            for &edge in &program.node(node).leaving {
                let Some(next) = self.follow(edge, &path)? else { continue };
                if next.pc == Terms::fls() {
                    continue;
                }
                let to = program.edge(edge).dst;
                if Some(to) == exit {
                    ends.push(next);
                    continue;
                }
                let position = program.node(to).rpo;
                if position <= rpo {
                    if self.loops.of_head(to).is_some() {
                        continue;
                    }
                    let place = program.place(to);
                    return Err(Stop::GaveUp(format!(
                        "{place}: contracts do not support a loop with several entries"
                    )));
                }
                // Branching is deterministic, so merged paths are mutually exclusive.
                let met = worklist
                    .remove(&position)
                    .map(|(_, other)| other.merge(&mut self.manager.terms, &next, true));
                worklist.insert(position, (to, met.unwrap_or(next)));
            }
        }
        Ok(ends)
    }

    /// Assigns arbitrary values.
    fn havoc(&mut self, path: &mut PathFormula, vars: &BTreeSet<VarId>) {
        let terms = &mut self.manager.terms;
        for &var in vars {
            let symbol = self.manager.encoder.symbol(terms, var);
            path.apply(terms, &Stmt::Havoc(symbol));
        }
    }

    /// The path formula after an edge; `None` if the path ends there.
    fn follow(&mut self, edge: EdgeId, path: &PathFormula) -> Result<Option<PathFormula>, Stop> {
        self.edges += 1;
        if self.edges.is_multiple_of(CHECK) {
            self.cx.check()?;
        }
        if self.edges > MAX_EDGES {
            return Err(Stop::GaveUp("the formulas of the functions are too large".to_string()));
        }
        let program = self.program;
        let op = &program.edge(edge).op;
        match op {
            Op::Unsupported { construct } => {
                self.body.failures.push((Failure::Unsupported(edge, construct.clone()), path.pc));
                Ok(None)
            }
            // Memory is not modelled.
            Op::Load { var, .. } | Op::Alloc { var, .. } => {
                let terms = &mut self.manager.terms;
                let symbol = self.manager.encoder.symbol(terms, *var);
                Ok(Some(path.post(terms, &Stmt::Havoc(symbol))))
            }
            Op::Store { .. } | Op::Free { .. } | Op::Zero { .. } => Ok(Some(path.clone())),
            Op::Call { callee, args, result } => match self.signatures.get(callee) {
                Some(signature) => {
                    self.call(edge, (*callee, signature), args, *result, path).map(Some)
                }
                None => {
                    let entered = self.manager.follow(path, Step::Enter(edge), 0)?;
                    let entry =
                        program.func(*callee).body.expect("called functions have bodies").entry;
                    let ends = self.traverse(entry, entered)?.into_iter();
                    let end =
                        ends.reduce(|one, other| one.merge(&mut self.manager.terms, &other, true));
                    end.map(|end| self.manager.follow(&end, Step::Leave(edge), 0)).transpose()
                }
            },
            Op::Skip | Op::Assume { .. } | Op::Assign { .. } | Op::Havoc { .. } => {
                self.manager.follow(path, Step::Edge(edge), 0).map(Some)
            }
            Op::Object(_) => cfa::removed_by_passes(),
        }
    }

    /// A call of a function with a contract.
    fn call(
        &mut self,
        edge: EdgeId,
        (callee, signature): (FuncId, &Signature),
        args: &[ExprId],
        result: Option<VarId>,
        path: &PathFormula,
    ) -> Result<PathFormula, Stop> {
        let mut values = Values::default();
        let (params, globals) = signature.before.split_at(signature.params);
        for (formal, &arg) in params.iter().zip(args) {
            let value = self
                .manager
                .encoder
                .value(&mut self.manager.terms, arg)
                .map_err(|inexact| Stop::GaveUp(inexact.to_string()))?;
            values.insert(formal.symbol, path.instantiate(&mut self.manager.terms, value));
        }
        for formal in globals {
            let value = self.value(path, formal.var);
            values.insert(formal.symbol, value);
        }
        let condition = path.pc;
        let mut path = path.clone();
        let mut assigned = None;
        for (at, formal) in signature.after.iter().enumerate() {
            // The result needs a fresh symbol: the caller may use the same return variable.
            let own = at == 0 && signature.returns;
            let terms = &mut self.manager.terms;
            let symbol = match own {
                true => terms.symbol(&format!("result!{edge}"), Sort::Bv(formal.ty.bits)),
                false => self.manager.encoder.symbol(terms, formal.var),
            };
            path.apply(terms, &Stmt::Havoc(symbol));
            values.insert(formal.symbol, path.value(terms, symbol));
            if own {
                assigned = result.map(|result| (result, terms.var(symbol, 0)));
            }
        }
        // Assign the result last, since the callee may also write its destination.
        let terms = &mut self.manager.terms;
        if let Some((result, value)) = assigned {
            let symbol = self.manager.encoder.symbol(terms, result);
            path.apply(terms, &Stmt::Assign(symbol, value));
        }
        let returned = terms.symbol(&format!("returned!{edge}"), Sort::Bool);
        path.apply(terms, &Stmt::Havoc(returned));
        let now = terms.var(returned, 0);
        path.apply(terms, &Stmt::Assume(now));
        self.body.calls.push(Call { callee, condition, returned: path.pc, values });
        Ok(path)
    }

    fn value(&mut self, path: &PathFormula, var: VarId) -> TermId {
        let symbol = self.manager.encoder.symbol(&mut self.manager.terms, var);
        path.value(&mut self.manager.terms, symbol)
    }
}
