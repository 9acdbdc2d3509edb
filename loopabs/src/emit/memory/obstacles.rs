// SPDX-License-Identifier: Apache-2.0
//! Whether the edges of the module show all that an operation does.
//!
//! The models of the C library omit some of its state, so only functions without state qualify.

use std::collections::{BTreeSet, VecDeque};

use c_libc::Fact;
use cfa::{Construct, FuncId, NodeId, Op, Role, UndefinedFunctions, plain_name};

use super::code::Code;
use super::functions::Functions;
use crate::context::Site;

const STREAMS_ASSUMPTION: &str =
    "the other verifier lets each operation on a stream have any result, whatever came before";
const CALLEES_ASSUMPTION: &str =
    "each call through a pointer reaches a function of the given files that has a compatible type";

const SKIPPED_CALLEES_ASSUMPTION: &str = "a call through a pointer has no effect, unless it reaches \
    a function whose address the given files take";

/// The search for effects that no frame can describe, and what it has seen on the way.
pub(super) struct Obstacles<'a> {
    site: &'a Site<'a>,
    functions: &'a Functions<'a>,

    pub(super) sets_errno: bool,
    /// What must hold for the edges to show all effects.
    pub(super) assumptions: BTreeSet<&'static str>,
}

impl<'a> Obstacles<'a> {
    pub(super) fn new(site: &'a Site<'a>, functions: &'a Functions<'a>) -> Self {
        Self { site, functions, sets_errno: false, assumptions: BTreeSet::new() }
    }

    /// Checks `edges`, and all that `code` may run of the functions that they call. Returns these functions.
    pub(super) fn check_with_callees(
        &mut self,
        code: &Code<'_>,
        edges: &[usize],
    ) -> Result<BTreeSet<FuncId>, String> {
        let (mut callees, mut worklist) = (BTreeSet::new(), VecDeque::from(edges.to_vec()));
        while let Some(at) = worklist.pop_front() {
            self.check(at)?;
            if let Op::Call { callee, .. } = self.functions.edges[at].op
                && callees.insert(callee)
            {
                worklist.extend(code.edges_of(callee));
            }
        }
        Ok(callees)
    }

    /// Checks an edge, but not the body of a function that it calls.
    pub(super) fn check(&mut self, edge: usize) -> Result<(), String> {
        let edge = &self.functions.edges[edge];
        if let Some(node) = self.site.program.derivation.nodes[edge.src.index()] {
            self.check_location(node)?;
        }
        self.check_operation(&edge.op)
    }

    fn check_location(&mut self, node: NodeId) -> Result<(), String> {
        let program = self.site.program;
        for &(name, span) in self.functions.calls.get(&node).into_iter().flatten() {
            // The front end composes calls such as `sprintf` from parts that the program never names.
            let file = self.site.facts.files.get(span.file as usize);
            let is_part =
                name.starts_with("__") && file.is_some_and(|file| !file.text.contains(name));
            if !is_part {
                self.check_call(name)?;
            }
        }
        match program.loop_sites.opaque_accesses.get(&node) {
            Some(name) if !program.checked.module.is_model(program.node(node).func) => Err(
                format!("the loop accesses '{name}', whose type is incomplete or not supported"),
            ),
            _ => Ok(()),
        }
    }

    fn check_operation(&mut self, op: &Op) -> Result<(), String> {
        let program = self.site.program;
        let vars = &program.checked.module.vars;
        self.sets_errno |= op.written().is_some_and(|var| vars[var.index()].role == Role::Errno);
        let Op::Unsupported { construct } = op else { return Ok(()) };
        if *construct != Construct::InvalidCallee {
            return Err(format!("the loop contains an unsupported construct: {construct}"));
        }
        if self.site.facts.knows_callees {
            self.assumptions.insert(CALLEES_ASSUMPTION);
        } else if program.options.undefined_functions == UndefinedFunctions::Skip {
            self.assumptions.insert(SKIPPED_CALLEES_ASSUMPTION);
        } else {
            return Err(
                "the loop calls a pointer that missing code may have set; add the callers, \
                 or see --undefined-functions"
                    .to_owned(),
            );
        }
        Ok(())
    }

    /// Fails if a function may have effects that no edge shows.
    pub(super) fn check_call(&mut self, name: &str) -> Result<(), String> {
        let (program, defined) = (self.site.program, &self.functions.defined);
        let holds = |fact: Fact| fact.holds_for(plain_name(name));
        let skips_undefined = program.options.undefined_functions == UndefinedFunctions::Skip;
        let is_undefined = program.checked.undefined.iter().any(|undefined| &**undefined == name);
        let is_skipped = is_undefined && skips_undefined;
        let is_input = name.starts_with("__VERIFIER_nondet_");
        if let Some(kind) = self.site.facts.overridable.get(name) {
            return Err(format!(
                "the loop calls the {kind} '{name}', which another file may override"
            ));
        }
        if defined.contains(name) || is_skipped || is_input {
            return Ok(());
        }
        // Such a function is the user's, even if the library or the compiler has one of its name.
        if is_undefined {
            return Err(format!(
                "the loop calls '{name}', which has no body; add its file, or see --undefined-functions"
            ));
        }
        if holds(Fact::WritesOnlyArguments) {
            return Ok(());
        }
        if [Fact::Allocates, Fact::ReleasesBlock, Fact::DuplicatesString].into_iter().any(holds) {
            return Err(format!("the loop allocates or frees memory with '{name}'"));
        }
        // The library may call the program's own allocator.
        if !(holds(Fact::WritesAlsoErrno) || holds(Fact::WritesAlsoStream))
            || defined.contains("malloc")
        {
            return Err(format!("the loop calls '{name}', which may have a state of its own"));
        }
        // Firmware commonly has its own `putchar`.
        if holds(Fact::WritesAlsoStream) && !self.site.facts.knows_callees && !skips_undefined {
            return Err(format!(
                "the loop calls '{name}', whose stream missing code may implement; see --undefined-functions"
            ));
        }
        self.sets_errno = true;
        self.assumptions.extend(holds(Fact::WritesAlsoStream).then_some(STREAMS_ASSUMPTION));
        Ok(())
    }
}
