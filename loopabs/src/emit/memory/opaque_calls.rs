// SPDX-License-Identifier: Apache-2.0
//! Finds the *opaque* calls of a loop, whose effects no frame can describe.
//!
//! No iteration that makes such a call is skipped: in `while (n--) { if (p == end) refill(); p++; }`,
//! only the iterations between two refills are. The emitted code counts the opaque calls, so each must
//! be written in the file of the loop. A function that cannot return without one is opaque itself.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::UnitModel;
use c_syntax::ast::{Expr, Range};
use cfa::{Edge, FuncId, NodeId, Op, Span};

use super::code::Code;
use super::obstacles::Obstacles;

/// The paths through a loop or a function that make no opaque call.
pub(super) struct Paths {
    /// The indices of their edges.
    pub(super) edges: Vec<usize>,
    /// The calls at which the other paths part from them.
    pub(super) opaque_calls: BTreeSet<Range>,
}

/// The paths of the loop, and of the functions of its file that these paths call. Fails with the
/// reason if each complete iteration makes an opaque call, or one that cannot be counted.
pub(super) fn avoid(
    code: &Code<'_>,
    unit: UnitModel<'_>,
) -> Result<(Paths, BTreeMap<FuncId, Paths>), String> {
    let calls = unit.ast().exprs.iter().filter(|(expr, _)| matches!(expr, Expr::Call(..)));
    let mut search = Search {
        code,
        obstacles: Obstacles::new(code.site, code.functions),
        calls: calls.map(|(_, range)| *range).collect(),
        opaque_functions: BTreeMap::new(),
    };
    loop {
        let known = search.opaque_functions.len();
        let is_head = |node| code.is_head(node);
        let own = search.paths(&code.edges, &is_head, &is_head)?;
        let callees = search.callees(&own);
        if search.opaque_functions.len() == known {
            return Ok((own, callees));
        }
    }
}

struct Search<'a> {
    code: &'a Code<'a>,
    obstacles: Obstacles<'a>,
    /// The call expressions of the translation unit.
    calls: BTreeSet<Range>,
    /// The functions whose calls are opaque, with the reasons.
    opaque_functions: BTreeMap<FuncId, String>,
}

impl Search<'_> {
    /// The paths of the functions of the file that `own` calls, directly or not. Adds the functions
    /// that have none to the opaque ones.
    fn callees(&mut self, own: &Paths) -> BTreeMap<FuncId, Paths> {
        let Code { site, functions, .. } = self.code;
        let (mut found, mut worklist) = (BTreeMap::new(), own.edges.clone());
        while let Some(at) = worklist.pop() {
            let Some(callee) = self.local_callee(at) else { continue };
            let Some(body) = &site.program.checked.module.funcs[callee.index()].body else {
                continue;
            };
            if found.contains_key(&callee) || self.opaque_functions.contains_key(&callee) {
                continue;
            }
            let edges = &functions.returning[callee.index()];
            match self.paths(edges, &|node| node == body.entry, &|node| node == body.exit) {
                Ok(paths) => {
                    worklist.extend(&paths.edges);
                    found.insert(callee, paths);
                }
                Err(reason) => {
                    self.opaque_functions.insert(callee, reason);
                }
            }
        }
        found
    }

    /// The function that an edge calls, if it is written in the file of the loop.
    fn local_callee(&self, edge: usize) -> Option<FuncId> {
        let Op::Call { callee, .. } = self.code.functions.edges[edge].op else { return None };
        let function = &self.code.site.program.checked.module.funcs[callee.index()];
        self.is_local(function.span).then_some(callee)
    }

    fn is_local(&self, span: Span) -> bool {
        let (program, statement) = (self.code.site.program, self.code.site.statement.span);
        span.file == statement.file
            && program.location(span).file == program.location(statement).file
    }

    /// The paths along `edges` from a start to an end.
    fn paths(
        &mut self,
        edges: &[usize],
        is_start: &dyn Fn(NodeId) -> bool,
        is_end: &dyn Fn(NodeId) -> bool,
    ) -> Result<Paths, String> {
        let functions = self.code.functions;
        let (mut passable, mut opaque_calls, mut first_reason) =
            (Vec::new(), BTreeSet::new(), None);
        for &at in edges {
            match self.check(at) {
                Ok(()) => passable.push(at),
                Err(reason) => {
                    let Some(call) = self.call_of(&functions.edges[at]) else { return Err(reason) };
                    opaque_calls.insert(call);
                    first_reason.get_or_insert(reason);
                }
            }
        }
        let Some(reason) = first_reason else { return Ok(Paths { edges: passable, opaque_calls }) };
        // A call through a pointer is counted whichever function it reaches.
        passable.retain(|&at| {
            let edge = &functions.edges[at];
            self.call_of(edge).is_none_or(|call| !opaque_calls.contains(&call))
        });
        let edges = functions.leading_to(&functions.reached_from(&passable, is_start), is_end);
        if edges.is_empty() { Err(reason) } else { Ok(Paths { edges, opaque_calls }) }
    }

    fn check(&mut self, edge: usize) -> Result<(), String> {
        let Some(callee) = self.local_callee(edge) else {
            return self.obstacles.check_with_callees(self.code, &[edge]).map(drop);
        };
        match self.opaque_functions.get(&callee) {
            Some(reason) => Err(reason.clone()),
            None => self.obstacles.check(edge),
        }
    }

    /// The call expression that an edge belongs to, if that call returns at most once.
    fn call_of(&self, edge: &Edge) -> Option<Range> {
        let span = match &edge.op {
            Op::Unsupported { construct } if !construct.is_call() => return None,
            Op::Unsupported { .. } | Op::Call { .. } => edge.span,
            _ => self.code.functions.calls.get(&self.code.location(edge.src)?)?.first()?.1,
        };
        let range = (span.start, span.end);
        (self.calls.contains(&range) && self.is_local(span)).then_some(range)
    }
}
