// SPDX-License-Identifier: Apache-2.0
//! Random programs with two kinds of threads, three variables and two locks.

use std::fmt::Write;

use rand::prelude::*;
use rand_pcg::Pcg64Mcg;

pub(super) const VARIABLES: usize = 3;
pub(super) const LOCKS: usize = 2;

/// A statement that accesses shared memory at most once. Each thread has one register.
#[derive(Clone, Debug)]
pub(super) enum Statement {
    /// `r = variable;`
    Load(usize),
    /// `variable = (r + constant) % 4;`
    Store(usize, u8),
    /// `variable = r;`
    Copy(usize),
    /// `variable = constant;`
    Set(usize, u8),
    /// `r = flag;`, which is atomic.
    LoadFlag,
    /// `flag = constant;`
    SetFlag(u8),
    Lock(usize),
    Unlock(usize),
    /// `if (r == constant) { ... }` around the given number of statements.
    If(u8, usize),
    /// `assert(r != constant);`
    Assert(u8),
    /// `assert(r <= variable);`
    AssertAtMost(usize),
    /// The main thread starts the thread with this index.
    Create(usize),
    Join(usize),
}

/// How the variables and the mutexes are declared, which makes no difference to the program.
#[derive(Clone, Copy)]
enum Layout {
    Globals,
    HeapStructure,
    /// The variables are in one element of an array, which an input selects.
    Element,
}

pub(super) struct Program {
    /// The statements of `main`, and those of the threads that it starts.
    pub(super) threads: Vec<Vec<Statement>>,
    layout: Layout,
    /// Whether `main` computes with an input, so that no search can be exhaustive.
    has_input: bool,
    /// Whether the locks are built from atomic exchanges.
    spins: bool,
}

struct Generator {
    random: Pcg64Mcg,
    /// The probability that an access ignores the mutex of its variable.
    sloppiness: f64,
    /// The probability that locks are taken in the wrong order.
    disorder: f64,
    /// The probability that the body of a thread is an idiom: a fixed pattern that shares a
    /// variable without its lock, or relates two variables.
    idiomatic: f64,
}

impl Generator {
    fn block(&mut self, held: &[usize], depth: u32) -> Vec<Statement> {
        let mut block = Vec::new();
        for _ in 0..self.random.random_range(1..=3) {
            let (variable, constant) =
                (self.random.random_range(0..VARIABLES), self.random.random_range(0..4));
            let lock = variable % LOCKS;
            let may_access = held.contains(&lock) || self.random.random_bool(self.sloppiness);
            let may_lock = !held.contains(&lock)
                && (held.iter().all(|&other| other < lock)
                    || self.random.random_bool(self.disorder));
            match self.random.random_range(0..12) {
                0 => block.push(Statement::Assert(constant.max(1))),
                1 if depth < 2 => {
                    let body = self.block(held, depth + 1);
                    block.push(Statement::If(constant % 2, body.len()));
                    block.extend(body);
                }
                2 if constant < 2 => block.push(Statement::LoadFlag),
                2 => block.push(Statement::SetFlag(constant % 2)),
                3..=5 if may_access => block.push(Statement::Load(variable)),
                6 | 7 if may_access => {
                    block.extend([Statement::Load(variable), Statement::Store(variable, 1)])
                }
                8 | 9 if may_access => block.push(Statement::Set(variable, constant)),
                10 if may_access => block.push(Statement::Copy(variable)),
                11 if may_access => block.push(Statement::AssertAtMost(variable)),
                _ if may_lock && depth < 3 => {
                    block.push(Statement::Lock(lock));
                    block.extend(self.block(&[held, &[lock]].concat(), depth + 1));
                    block.push(Statement::Unlock(lock));
                }
                _ => {}
            }
        }
        block
    }

    /// Picks a fixed statement pattern that shares a variable without its lock, such as publishing
    /// it through the atomic flag, or that relates two variables. Other threads may break the
    /// pattern.
    fn idiom(&mut self) -> Vec<Statement> {
        use Statement::{
            Assert, AssertAtMost, Copy, If, Load, LoadFlag, Lock, Set, SetFlag, Store, Unlock,
        };
        let constant = self.random.random_range(0..4);
        match self.random.random_range(0..5) {
            0 => vec![Set(1, 2), SetFlag(1)],
            1 => vec![LoadFlag, If(1, 2), Load(1), Assert(constant)],
            2 => vec![
                Lock(0),
                Load(0),
                If(0, 2),
                Set(1, 2),
                Set(0, 1),
                Unlock(0),
                Load(1),
                Assert(constant),
            ],
            3 => vec![Lock(0), Load(2), Store(2, 1), Load(2), Copy(0), Unlock(0)],
            _ => vec![Lock(0), Load(0), AssertAtMost(2), Unlock(0)],
        }
    }

    /// Generates the statements of one thread: a fixed idiom, or else a random block that is often
    /// followed by an assertion on a value read under its mutex.
    fn body(&mut self) -> Vec<Statement> {
        if self.random.random_bool(self.idiomatic) {
            return self.idiom();
        }
        let (mut body, variable) = (self.block(&[], 0), self.random.random_range(0..VARIABLES));
        if self.random.random_bool(0.5) {
            let (lock, assertion) =
                (variable % LOCKS, Statement::Assert(self.random.random_range(1..4)));
            body.extend([
                Statement::Lock(lock),
                Statement::Load(variable),
                Statement::Unlock(lock),
                assertion,
            ]);
        }
        body
    }
}

impl Program {
    pub(super) fn new(seed: u64) -> Self {
        let mut random = Pcg64Mcg::seed_from_u64(seed);
        let layout =
            [Layout::Globals, Layout::HeapStructure, Layout::Element][random.random_range(0..3)];
        let (has_input, sloppiness) =
            (random.random_bool(0.6), [0.0, 0.0, 0.1][random.random_range(0..3)]);
        let (spins, idiomatic) =
            (random.random_bool(0.25), [0.0, 0.5, 0.9][random.random_range(0..3)]);
        // A thread that spins for ever is in no deadlock.
        let disorder = if spins { 0.0 } else { 0.3 };
        let mut generator = Generator { random, sloppiness, disorder, idiomatic };
        let mut main = vec![Statement::Create(1), Statement::Create(2)];
        main.extend(generator.body());
        main.push(Statement::Join(1));
        if generator.random.random_bool(0.7) {
            main.push(Statement::Join(2));
        }
        let (first, is_twin) = (generator.body(), generator.random.random_bool(0.3));
        let second = if is_twin { first.clone() } else { generator.body() };
        generator.sloppiness = 0.5;
        main.extend(generator.body());
        Self { threads: vec![main, first, second], layout, has_input, spins }
    }

    /// The program in C. Each statement is on a line that ends with its thread and its index.
    pub(super) fn text(&self) -> String {
        let (declaration, set_up, prefix) = match self.layout {
            Layout::Globals => {
                ("static pthread_mutex_t m0, m1; static int w0, w1, v0, v1, v2;", "", "")
            }
            Layout::HeapStructure => ("", "if (!(s = calloc(1, sizeof *s))) return 0;", "s->"),
            Layout::Element => {
                ("static struct state all[4];", "s = &all[nondet_unsigned() % 4];", "s->")
            }
        };
        let mut text = format!(
            "#include <assert.h>\n#include <pthread.h>\n#include <stdlib.h>\n\
             unsigned nondet_unsigned(void);\n\
             struct state {{ pthread_mutex_t m0, m1; int w0, w1, v0, v1, v2; }};\n\
             static _Atomic int flag;\n{declaration}\n"
        );
        for thread in (0..self.threads.len()).rev() {
            if thread == 0 {
                let _ = writeln!(
                    text,
                    "int main(void) {{\n  pthread_t t1, t2; struct state *s = 0; {set_up}"
                );
                text.extend(
                    self.has_input.then_some("  if (nondet_unsigned() * 7 == 3) return 0;\n"),
                );
            } else {
                let _ = writeln!(
                    text,
                    "static void *thread{thread}(void *argument) {{\n  struct state *s = argument;"
                );
            }
            text += "  int r = 0;\n";
            let mut ends = Vec::new();
            for (index, statement) in self.threads[thread].iter().enumerate() {
                let _ =
                    writeln!(text, "  {} // {thread} {index}", statement.text(prefix, self.spins));
                if let Statement::If(_, length) = statement {
                    ends.push(index + length);
                }
                text += &"  }\n".repeat(ends.iter().filter(|&&end| end == index).count());
            }
            text += "  return 0;\n}\n";
        }
        text
    }
}

impl Statement {
    fn text(&self, prefix: &str, spins: bool) -> String {
        match self {
            Self::Load(variable) => format!("r = {prefix}v{variable};"),
            Self::Store(variable, constant) => {
                format!("{prefix}v{variable} = (r + {constant}) % 4;")
            }
            Self::Copy(variable) => format!("{prefix}v{variable} = r;"),
            Self::Set(variable, constant) => format!("{prefix}v{variable} = {constant};"),
            Self::LoadFlag => "r = flag;".into(),
            Self::SetFlag(constant) => format!("flag = {constant};"),
            Self::Lock(lock) if spins => {
                format!("while (__atomic_exchange_n(&{prefix}w{lock}, 1, __ATOMIC_ACQUIRE)) {{}}")
            }
            Self::Unlock(lock) if spins => {
                format!("__atomic_store_n(&{prefix}w{lock}, 0, __ATOMIC_RELEASE);")
            }
            Self::Lock(lock) => format!("pthread_mutex_lock(&{prefix}m{lock});"),
            Self::Unlock(lock) => format!("pthread_mutex_unlock(&{prefix}m{lock});"),
            Self::If(constant, _) => format!("if (r == {constant}) {{"),
            Self::Assert(constant) => format!("assert(r != {constant});"),
            Self::AssertAtMost(variable) => format!("assert(r <= {prefix}v{variable});"),
            Self::Create(thread) => format!("pthread_create(&t{thread}, 0, thread{thread}, s);"),
            Self::Join(thread) => format!("pthread_join(t{thread}, 0);"),
        }
    }
}
