// SPDX-License-Identifier: Apache-2.0
//! Code that runs without a call: `_Defer`, and the attributes `cleanup`, `constructor` and `destructor`.

use c_sema::{Declaration, has_label};

use crate::ast::{ExprRef, Jump, Range, Stmt, StmtRef};

use super::assumptions::Assumption;
use super::{Binding, Lower, Val};
use crate::types::Type;

/// What runs at the exits of a scope.
#[derive(Clone, Copy)]
enum Action {
    /// The call of a cleanup function.
    Call(ExprRef),
    Deferred(StmtRef),
}

/// A variable in scope that has a cleanup function, or a pending `_Defer`.
#[derive(Clone, Copy)]
pub(super) struct Cleanup {
    action: Action,
    /// The source range in which the cleanup is pending: from its declaration to the end of the
    /// block.
    visible: Range,
    /// The number of open blocks at the declaration. The next fields likewise count the enclosing
    /// targets of `break` and `continue`.
    scopes: usize,
    breaks: usize,
    continues: usize,
}

impl<'a> Lower<'a> {
    /// Registers the cleanup function, if any, of a local.
    pub(super) fn register_cleanup(&mut self, &Declaration { at, scope, .. }: &Declaration<'a>) {
        let Some(&call) = self.ast().cleanups.get(&at) else { return };
        self.push_cleanup(Action::Call(call), (at, scope.1));
    }

    /// Registers the `statement` of a `_Defer`, to run at each exit of the current block.
    pub(super) fn defer(&mut self, statement: StmtRef) {
        let start = self.ast().stmt_range(statement).0;
        let end = self.cx.blocks.last().expect("a statement is in a block").range.1;
        self.push_cleanup(Action::Deferred(statement), (start, end));
    }

    fn push_cleanup(&mut self, action: Action, visible: Range) {
        self.cx.cleanups.push(Cleanup {
            action,
            visible,
            scopes: self.cx.blocks.len(),
            breaks: self.cx.breaks.len(),
            continues: self.cx.continues.len(),
        });
    }

    fn run_cleanups(&mut self, leaves: impl Fn(&Cleanup) -> bool) {
        // The blocks and jumps within a deferred statement run only their own cleanups.
        let pending = std::mem::take(&mut self.cx.cleanups);
        let statement = self.checks.statement;
        for cleanup in pending.iter().copied().rev().filter(leaves) {
            // The temporaries of the call outlive the inner blocks.
            let inner = self.cx.blocks.split_off(cleanup.scopes.min(self.cx.blocks.len()));
            match cleanup.action {
                Action::Call(call) => self.discard(call),
                Action::Deferred(deferred) => self.nested_stmt(deferred),
            }
            self.cx.blocks.extend(inner);
            self.checks.statement = statement;
        }
        self.cx.cleanups = pending;
    }

    /// Closes the innermost block, and emits its cleanup calls and deferred statements.
    pub(super) fn leave_block(&mut self) {
        let depth = self.cx.blocks.len();
        self.run_cleanups(|cleanup| cleanup.scopes >= depth);
        self.cx.cleanups.retain(|cleanup| cleanup.scopes < depth);
        self.cx.blocks.pop();
    }

    /// Runs the cleanup functions of the scopes that a `break`, `continue` or `goto` leaves.
    pub(super) fn clean_up_before(&mut self, stmt: &Stmt<'a>) {
        let (breaks, continues) = (self.cx.breaks.len(), self.cx.continues.len());
        match stmt {
            Stmt::Jump { jump: Jump::Break, skipped, .. } => {
                self.run_cleanups(|cleanup| cleanup.breaks + skipped >= breaks)
            }
            Stmt::Jump { jump: Jump::Continue, skipped, .. } => {
                self.run_cleanups(|cleanup| cleanup.continues + skipped >= continues)
            }
            Stmt::Goto(label) => {
                let ast = self.ast();
                self.run_cleanups(|cleanup| !has_label(ast, label, cleanup.visible));
            }
            _ => {}
        }
    }

    /// Runs all cleanup functions; returns the result of the function as it was before them.
    pub(super) fn clean_up_function(&mut self, result: Val, range: Range) -> Val {
        let result = self.saved_from_cleanups(result, range);
        self.run_cleanups(|_| true);
        result
    }

    /// Copies a value that a cleanup function may overwrite.
    pub(super) fn saved_from_cleanups(&mut self, value: Val, range: Range) -> Val {
        match value {
            _ if self.cx.cleanups.is_empty() => value,
            Val::Int(expr, ty) => Val::Int(self.saved_as(expr, &ty, range), ty),
            Val::Aggregate(from, ty) => {
                let place = self.value_place(&ty, range);
                self.copy(&place, &from, &ty, range);
                Val::Aggregate(place, ty)
            }
            _ => value,
        }
    }

    pub(super) fn has_destructors(&self) -> bool {
        self.asts.iter().flat_map(|ast| &ast.hooks).any(|(_, hook)| hook.at_exit)
    }

    /// Takes the addresses of the destructors, so that code which may run at any time can call them.
    pub(super) fn expose_destructors(&mut self) {
        for (func, ..) in self.hooks(true) {
            self.function_address(func);
        }
    }

    /// The destructors if `at_exit`, and otherwise the constructors, as (function, priority, file,
    /// source offset), sorted by the last three.
    pub(super) fn hooks(&mut self, at_exit: bool) -> Vec<(cfa::FuncId, u64, usize, u32)> {
        let mut hooks = Vec::new();
        for (file, ast) in self.asts.iter().enumerate() {
            for &(name, hook) in ast.hooks.iter().filter(|(_, hook)| hook.at_exit == at_exit) {
                if let Some(&Binding::Func(func)) =
                    self.symbol_binding(self.symbols.key(file, name))
                    && let cfa::Function { body: Some(_), span, .. } = self.funcs[func.index()]
                    && span.file as usize == file
                    && (!hook.is_named_by_startup
                        || self.symbols.key(file, name) == self.symbols.external_key(name))
                    && !(hook.is_in_section && name == self.options.entry)
                {
                    if hook.is_in_section
                        && !(self.machine.architecture == cfa::Architecture::Avr
                            && ast.naked.contains(&name))
                    {
                        self.refuse_at_start(format!("'{name}', which is in a section of the start-up code and is no naked function of AVR"), span);
                    }
                    self.annotations.linker.early.extend(hook.is_early().then_some(func));
                    let startup = &mut self.annotations.firmware.interrupts.startup;
                    if hook.is_named_by_startup {
                        startup.calls.push((func, name.into()));
                    } else if at_exit {
                        startup.destructors.insert(func);
                    } else if !hook.is_in_section {
                        startup.constructors.insert(func);
                    }
                    hooks.push((func, hook.priority, file, span.start));
                }
            }
        }
        hooks.sort_unstable();
        hooks.dedup_by_key(|(func, ..)| *func);
        hooks.sort_unstable_by_key(|&(_, priority, file, start)| (priority, file, start));
        hooks
    }

    /// Calls the constructors by priority and then in link order, or the destructors in reverse.
    pub(super) fn run_hooks(&mut self, at_exit: bool, range: Range) {
        let mut hooks = self.hooks(at_exit);
        if hooks.windows(2).any(|pair| pair[0].1 == pair[1].1) {
            let order =
                "constructors of equal priority run in link order, and destructors in reverse";
            self.rely_on(Assumption::Library(order), range);
        }
        if at_exit {
            hooks.reverse();
        } else if !hooks.is_empty() && self.preanalysis.repeats(&self.cx.name, self.file, range.0) {
            self.unsupported("a constructor in a program that calls its entry function", range);
        }
        for (func, ..) in hooks {
            let what = "an argument that the start-up code passes".into();
            let origin = cfa::HavocOrigin::Unmodelled { what };
            let params = self.signatures[func.index()].params.clone();
            let integers = params.iter().take_while(|ty| matches!(ty, Type::Int(_)));
            let values = integers.map(|ty| self.havoc(origin.clone(), ty, range)).collect();
            self.call_values(func, values, range);
        }
    }
}
