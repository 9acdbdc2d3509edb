// SPDX-License-Identifier: Apache-2.0
//! All interleavings of a generated program, statement by statement and without any reduction.
//!
//! Two accesses race if they conflict and can be the next steps of two threads (Boehm and Adve, *Foundations of
//! the C++ Concurrency Memory Model*, 2008, section 7), so no clocks are needed.

use std::collections::{BTreeSet, HashSet};

use super::program::{LOCKS, Program, Statement, VARIABLES};

/// A category of checks, with the thread and the index of a statement that violates one.
pub(super) type Violation = (&'static str, usize, usize);

#[derive(Clone, PartialEq, Eq, Hash, Default)]
struct State {
    variables: [u8; VARIABLES],
    flag: u8,
    is_locked: [bool; LOCKS],
    /// The index of the next statement of each thread that has started, and its register.
    threads: [Option<(usize, u8)>; 3],
}

/// The variable that a statement accesses, and whether it writes the variable.
fn access(statement: &Statement) -> Option<(usize, bool)> {
    match *statement {
        Statement::Load(variable) | Statement::AssertAtMost(variable) => Some((variable, false)),
        Statement::Store(variable, _) | Statement::Copy(variable) | Statement::Set(variable, _) => {
            Some((variable, true))
        }
        _ => None,
    }
}

impl State {
    fn next<'p>(&self, program: &'p Program, thread: usize) -> Option<(usize, &'p Statement)> {
        let (index, _) = self.threads[thread]?;
        Some((index, program.threads[thread].get(index)?))
    }

    fn is_blocked(&self, program: &Program, statement: &Statement) -> bool {
        match *statement {
            Statement::Lock(lock) => self.is_locked[lock],
            Statement::Join(thread) => self.next(program, thread).is_some(),
            _ => false,
        }
    }

    /// The state after the next statement of a thread; `None` if that is an assertion which fails.
    fn after(&self, thread: usize, statement: &Statement) -> Option<Self> {
        let (mut state, (mut index, mut register)) = (self.clone(), self.threads[thread]?);
        match *statement {
            Statement::Load(variable) => register = self.variables[variable],
            Statement::Store(variable, constant) => {
                state.variables[variable] = (register + constant) % 4
            }
            Statement::Set(variable, constant) => state.variables[variable] = constant,
            Statement::Copy(variable) => state.variables[variable] = register,
            Statement::LoadFlag => register = self.flag,
            Statement::SetFlag(constant) => state.flag = constant,
            Statement::Lock(lock) => state.is_locked[lock] = true,
            Statement::Unlock(lock) => state.is_locked[lock] = false,
            Statement::If(constant, length) if register != constant => index += length,
            Statement::Assert(constant) if register == constant => return None,
            Statement::AssertAtMost(variable) if register > self.variables[variable] => {
                return None;
            }
            Statement::Create(other) => state.threads[other] = Some((0, 0)),
            Statement::If(..)
            | Statement::Assert(_)
            | Statement::AssertAtMost(_)
            | Statement::Join(_) => {}
        }
        state.threads[thread] = Some((index + 1, register));
        Some(state)
    }
}

/// The statements that fail in some interleaving. A deadlock counts only if no thread can go on.
pub(super) fn violations(program: &Program) -> BTreeSet<Violation> {
    let start = State { threads: [Some((0, 0)), None, None], ..State::default() };
    let (mut found, mut seen, mut open) = (BTreeSet::new(), HashSet::new(), vec![start]);
    while let Some(state) = open.pop() {
        if !seen.insert(state.clone()) {
            continue;
        }
        let ready = Vec::from_iter(
            (0..3).filter_map(|thread| Some((thread, state.next(program, thread)?))),
        );
        let is_stuck = state.next(program, 0).is_some()
            && ready.iter().all(|(_, (_, statement))| state.is_blocked(program, statement));
        for &(thread, (index, statement)) in &ready {
            let conflicts = |&(other, (_, its)): &(usize, (usize, &Statement))| {
                let both = access(statement).zip(access(its));
                other != thread && both.is_some_and(|(own, its)| own.0 == its.0 && (own.1 || its.1))
            };
            found.extend(ready.iter().any(conflicts).then_some(("data-race", thread, index)));
            found.extend(is_stuck.then_some(("deadlock", thread, index)));
            if !state.is_blocked(program, statement) {
                match state.after(thread, statement) {
                    Some(next) => open.push(next),
                    None => _ = found.insert(("assertions", thread, index)),
                }
            }
        }
    }
    found
}
