// SPDX-License-Identifier: Apache-2.0
//! Records the assumptions on which the lowering relies.

use std::collections::BTreeMap;

pub(super) use c_expand::Assumption;
use cfa::{NodeId, Operands, Span};

use crate::ast::Range;

use super::Lower;

impl Lower<'_> {
    /// Records that the construct being lowered relies on `assumption`, which the report lists if
    /// the construct is reachable: as an open check if it has one that is selected.
    pub(super) fn rely_on(&mut self, assumption: Assumption, range: Range) {
        let node = (!self.at_file_scope() && !self.before_start)
            .then_some(self.unevaluated_at.unwrap_or(self.cur));
        self.sites.assumption(self.span(range), &assumption);
        match assumption.check().filter(|&fault| node.is_some() && self.checks.has(fault)) {
            // A run of the program would take the guard for a violation.
            Some(_) if self.execution.is_some() => {}
            Some(fault) => {
                let always = self.exprs.truth_const(true);
                self.guard(fault, always, Operands::None, range);
            }
            None => self.assumption_uses.add(assumption, node, self.span(range)),
        }
    }

    /// Reports `choice`, a behaviour in which compilers differ, as an assumption, unless the user's
    /// compiler was probed.
    pub(super) fn rely_on_dialect(&mut self, choice: &'static str, range: Range) {
        if self.options.dialect.is_assumed {
            self.rely_on(Assumption::DefaultDialect(choice), range);
        }
    }

    /// The assumptions of the code that is reachable from `start` or a handler, with their first uses.
    pub(super) fn reachable_assumptions(&self, start: NodeId) -> BTreeMap<Assumption, Span> {
        let cfa_firmware::Interrupts { handlers, signals, .. } =
            &self.annotations.firmware.interrupts;
        let handlers = handlers.iter().map(|(func, _)| func).chain(signals);
        let entries = handlers.filter_map(|func| Some(self.funcs[func.index()].body?.entry));
        let roots = entries.chain([start]).collect();
        let mut found = self.assumption_uses.reachable(&self.graph, &self.funcs, roots);
        for &name in c_spec::Fact::Interposable.functions() {
            if let Some(own) = self.symbols.external(name).and_then(|symbol| symbol.definition) {
                found.insert(Assumption::Interposed(name), own.span);
            }
        }
        found
    }
}
