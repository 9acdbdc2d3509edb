// SPDX-License-Identifier: Apache-2.0
//! Adapts the models of `<signal.h>` to what a program does with signals.

use std::collections::BTreeMap;

use c_spec::Fact;
use c_syntax::ast::Ast;
use cfa::MachineModel;

use crate::names;
use crate::selection::{closure, mentions};

/// Adapts the `definitions` of the models, and the list of `needed` models, to what the program
/// does with signals.
pub(crate) fn adapt<'t>(
    asts: &[Ast<'_>],
    machine: MachineModel,
    definitions: &mut BTreeMap<&'t str, Vec<&'t str>>,
    needed: &mut Vec<&'t str>,
) {
    let linked = closure(definitions, needed.clone());
    let (has_mask, sends) =
        (linked.contains_key("__blocked_signals"), linked.contains_key("raise"));
    let has_timer = linked.contains_key("__start_timer");
    if has_mask && machine.has_glibc() && mentions(asts, Fact::SavesSignalMask.functions()) {
        needed.extend([names::SAVE_SIGNAL_MASK, names::RESTORE_SIGNAL_MASK]);
    }
    if linked.contains_key("__run_handler") && mentions(asts, Fact::SetsSignalStack.functions()) {
        needed.push(names::NOTE_SIGNAL_STACK);
    }
    // Only a signal that the program sends can be pending. Without one, a handler that changes the
    // mask need not look recursive.
    if !sends {
        let nothing = "static void __take_pending_signals(void) { return; }";
        definitions.insert("__take_pending_signals", vec![nothing]);
    }
    if has_timer && !mentions(asts, Fact::ObservesTime.functions()) {
        definitions.insert("__start_timer", vec!["static void __start_timer(void) { return; }"]);
    }
}
