// SPDX-License-Identifier: Apache-2.0
//! Runs programs with threads under many schedules, with the observer of races.

use std::cell::RefCell;
use std::path::Path;
use std::rc::Rc;

use cfa::Fault;
use cfa_vm::{FailureKind, Initialisation, Races, Uses};
use concrete_libc::{Ending, Process};
use test_case::Switch;

use crate::{case, compile, load, run_natively};

const MAX_WORK: u64 = 10_000_000;

fn observed(text: &str) -> Process {
    let mut process = load(text);
    process.observe(true);
    process.attach(Rc::new(RefCell::new(Races::new(process.machine().code().clone()))));
    process
}

#[test]
fn a_correct_program_behaves_as_with_glibc_under_each_schedule() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/programs/threads.c");
    let folder = tempfile::tempdir().unwrap();
    let (native, preprocessed) =
        (run_natively(&source, &[], folder.path()), folder.path().join("program.i"));
    compile(&["-E"], &source, &preprocessed);
    let mut process = observed(&std::fs::read_to_string(preprocessed).unwrap());
    for distance in (1..100).rev() {
        let mut case = case();
        let switch = |number: u64| Switch { point: number * distance, choice: (number / 3) as u8 };
        case.schedule.switches = (1..500).map(switch).collect();
        let initialisation = Initialisation::new(process.machine().code(), Uses::Decisive);
        let ending =
            process.run_with(Rc::new(RefCell::new(initialisation)), &case.into(), MAX_WORK);
        assert_eq!(process.machine().failures(), []);
        let output = String::from_utf8_lossy(&process.observations().output).into_owned();
        assert_eq!((ending, output), native, "with a switch at every {distance} points");
    }
}

/// Runs `main` beside a thread that executes `thread`, and joins that. Returns the ending and the first failure.
fn run_pair(main: &str, thread: &str) -> (Ending, Option<FailureKind>) {
    let text = format!(
        "int pthread_create(unsigned long *, void *, void *(*)(void *), void *), pause(void),
          pthread_join(unsigned long, void **), pthread_mutex_lock(void *), pthread_rwlock_rdlock(void *),
          pthread_rwlock_unlock(void *), pthread_cond_timedwait(void *, void *, void *),
          pthread_cond_signal(void *), pthread_mutex_unlock(void *), strcmp(const char *, const char *);
        void *calloc(unsigned long, unsigned long), free(void *), _exit(int); unsigned sleep(unsigned);
        char *strcpy(char *, const char *); long time(void *), lock[8], condition[8], limit[2]; int x, flag;
        void *work(void *argument) {{ char *p = argument; {thread}; return 0; }}
        int main(void) {{
          unsigned long id; char *p = calloc(1, 16);
          pthread_create(&id, 0, work, p); {main}; return pthread_join(id, 0);
        }}"
    );
    let mut process = observed(&text);
    let ending = process.run(&case().into(), MAX_WORK);
    (ending, process.machine().failures().first().map(|failure| failure.kind))
}

#[test]
fn races_and_deadlocks() {
    let race = Some(Fault::DataRace);
    let as_reader = "pthread_rwlock_rdlock(lock); x++; pthread_rwlock_unlock(lock)";
    let receive = "if (__atomic_load_n(&flag, 2)) x++";
    for (main, thread, fault) in [
        ("x = 1", "flag = x", race),
        ("p[0] = x", "p[1] = x", None),
        (r#"strcpy(p, "ab")"#, "x = p[2]", race),
        (r#"strcpy(p, "ab")"#, "x = p[3]", None),
        ("p[1] = 1", r#"x = strcmp(p, "abc")"#, None),
        ("x = *p", "free(p)", race),
        (as_reader, as_reader, race),
        ("x = 1; __atomic_store_n(&flag, 1, 3)", receive, None),
        ("x = 1; __atomic_store_n(&flag, 1, 0)", receive, race),
        ("while (!flag) continue", "flag = 1", race),
        ("pthread_mutex_lock(lock)", "pthread_mutex_lock(lock)", Some(Fault::Deadlock)),
        ("", "pause()", None),
        ("pthread_join(id, 0)", "", Some(Fault::Precondition)),
    ] {
        assert_eq!(
            run_pair(main, thread).1,
            fault.map(FailureKind::Fault),
            "{main} beside {thread}"
        );
    }
}

#[test]
fn the_earlier_deadline_comes_first() {
    let wait = "*limit = time(0) + 5; pthread_mutex_lock(lock);
        _exit(pthread_cond_timedwait(condition, lock, limit))";
    assert_eq!(run_pair(wait, "sleep(3); pthread_cond_signal(condition)").0, Ending::Exit(0));
    assert_eq!(run_pair(wait, "sleep(7); pthread_cond_signal(condition)").0, Ending::Exit(110));
}
