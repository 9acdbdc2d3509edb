// SPDX-License-Identifier: Apache-2.0
//! Shows that the emitted code accounts for every write of a loop.
//!
//! The writes are those that [`Writes`] finds in the module, as for a loop with a contract. Each must be
//! made by an expression that the emitted code havocs or checks. The models of the C library omit some
//! of its state, so only a few of its functions may be called.

use std::collections::BTreeSet;

use c_syntax::ast::Range;
use cfa::{Module, NodeId, Op, Program};
use cfa_passes::iteration::{Hints, Write, Writes};

use crate::context::Site;

/// Functions that write as many bytes as their third argument says, at their first one.
const COPIES: [&str; 3] = ["memcpy", "memmove", "memset"];

/// Functions of the library and of verifiers that write nothing, without any `__builtin_`.
const HARMLESS: &str = "abort abs bswap16 bswap32 bswap64 clz clzl clzll ctz ctzl ctzll expect \
    memchr memcmp popcount reach_error strchr strcmp strlen strncmp trap unreachable __assert_fail \
    __CPROVER_assert __CPROVER_assume __VERIFIER_assume __VERIFIER_error";

fn without_builtin(name: &str) -> &str {
    name.strip_prefix("__builtin_").unwrap_or(name)
}

/// Whether a function without a body is one like `memcpy`.
pub(super) fn is_copy(name: &str) -> bool {
    COPIES.contains(&without_builtin(name))
}

/// Whether a function without a body writes nothing.
pub(super) fn is_harmless(name: &str) -> bool {
    name.starts_with("__VERIFIER_nondet_")
        || HARMLESS.split_whitespace().any(|known| known == without_builtin(name))
}

/// The module of a program with the stores that no load observes. `None` if the program has been
/// rewritten, so that its module does not describe it exactly.
pub(super) fn with_all_stores(program: &Program) -> Option<Module> {
    if !program.is_exact {
        return None;
    }
    let cfa::Derivation { module, replay_graph, .. } = &*program.derivation;
    Some(Module { graph: replay_graph.clone(), ..module.clone() })
}

/// The writes of the loops of a program.
pub(super) struct Coverage<'p> {
    module: &'p Module,
    /// The location in the program of each node of the module.
    nodes: &'p [Option<NodeId>],
    writes: Writes<'p>,
    /// The names of the functions that the user's files define.
    pub(super) defined: BTreeSet<&'p str>,
}

impl<'p> Coverage<'p> {
    /// `module` is the [`with_all_stores`] of the program.
    pub(super) fn new(program: &'p Program, module: &'p Module, hints: &'p Hints) -> Self {
        let nodes = &program.derivation.nodes;
        let own =
            program.funcs.iter().filter(|func| func.body.is_some() && program.is_users(func.span));
        let defined = own.map(|func| &*func.name).collect();
        Self { module, nodes, writes: Writes::new(module, hints), defined }
    }

    /// Fails with the reason unless the expressions at `listed` make all writes of a loop.
    pub(super) fn check(&mut self, site: &Site<'_>, listed: &[Range]) -> Result<(), String> {
        self.check_calls(site)?;
        let (program, edges) = (site.program, &self.module.graph.edges);
        let is_in_loop = |at: &usize| {
            self.nodes[edges[*at].src.index()].is_some_and(|node| site.graph.nodes.contains(&node))
        };
        let own = Vec::from_iter((0..edges.len()).filter(is_in_loop));
        for Write { edge, callee, .. } in
            self.writes.of_loop(&own, site.statement.inner_vars.clone())
        {
            let span = edges[edge].span;
            match callee {
                // `check_calls` and the text of the loop have answered for the library.
                Some(callee) if self.module.is_model(callee) => {}
                Some(callee) => return Err(may_write(&program.func(callee).name)),
                None if listed.contains(&(span.start, span.end)) => {}
                None => {
                    return Err(format!(
                        "the write at {} cannot be checked",
                        program.location(span)
                    ));
                }
            }
        }
        Ok(())
    }

    /// Fails if a callee of the loop may do what the module does not show.
    fn check_calls(&self, site: &Site<'_>) -> Result<(), String> {
        let program = site.program;
        let is_in_callee = |node: NodeId| {
            let func = program.node(node).func;
            site.effects.callees.contains(&func) && !self.module.is_model(func)
        };
        // The calls that are unknown to the other strategies, although they write nothing or are copies.
        let mut known = BTreeSet::new();
        for (name, node, _) in &program.calls {
            let is_known = self.defined.contains(&**name) || is_harmless(name) || is_copy(name);
            let is_weak = program.loop_sites.weak.contains(&**name);
            if is_in_callee(*node) && (is_weak || !is_known)
                || is_weak && site.graph.nodes.contains(node)
            {
                return Err(may_write(name));
            }
            let mut ops = program.node(*node).leaving.iter().map(|&edge| &program.edge(edge).op);
            if !ops.any(|op| matches!(op, Op::Unsupported { .. })) {
                known.insert(*node);
            }
        }
        match site
            .facts
            .unknown
            .iter()
            .find(|(node, _)| is_in_callee(**node) && !known.contains(node))
        {
            Some((_, what)) => Err(format!("a function that the loop calls contains {what}")),
            None => Ok(()),
        }
    }
}

fn may_write(callee: &str) -> String {
    format!("the loop calls '{callee}', which may write to memory")
}
