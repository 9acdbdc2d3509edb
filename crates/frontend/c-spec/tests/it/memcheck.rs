// SPDX-License-Identifier: Apache-2.0
//! The real functions inspect and keep what their entries say, as Valgrind's Memcheck sees it.
//!
//! Each sample is called with only those bytes defined that its entry requires, and then once
//! without each member that it certainly inspects. `memcheck.c` has the helpers. These tests need
//! Valgrind and take a minute: run `cargo test-crate c-spec --test it memcheck -- --ignored`.

use c_spec::{Clause, Extent, Inspection, Operand, Parts, library};

use crate::calls::{Sample, Samples, contradictions, samples};
use crate::generator::{Generator, Monitor};
use crate::table::{access_of, is_exception};
use crate::{assert_none, entry_in};

/// The command that runs the samples. They ask Memcheck for its findings themselves.
pub(crate) const COMMAND: &str = "valgrind --quiet --log-file=/dev/null --error-limit=no --vgdb=no \
    --run-libc-freeres=no --leak-check=no --read-inline-info=no ./calls";

impl Generator<'_> {
    /// The statements that define what `clauses` require to be initialised, if the C condition
    /// `applies` holds, and that note whether they keep a pointer.
    pub(crate) fn define_inputs(&mut self, clauses: &[Clause], applies: &str) -> Vec<String> {
        let mut lines = Vec::new();
        for clause in clauses {
            match clause {
                Clause::When { cases, otherwise } => {
                    let mut remains = applies.to_owned();
                    for case in cases {
                        let condition = self.expression(&case.condition);
                        lines.extend(
                            self.define_inputs(&case.clauses, &format!("{remains} && {condition}")),
                        );
                        remains = format!("{remains} && !{condition}");
                    }
                    lines.extend(self.define_inputs(otherwise, &remains));
                }
                _ => {
                    let statements = self.define_input(clause);
                    lines.extend(statements.map(|it| format!("if ({applies}) {{ {it} }}")));
                }
            }
        }
        lines
    }

    fn define_input(&mut self, clause: &Clause) -> Option<String> {
        let place = match clause {
            Clause::Keeps(_) => return Some("may_keep = true;".to_owned()),
            Clause::Inspects(Inspection { parts, operand, condition, is_certain }) => {
                let holds = condition.as_ref().map_or("1".to_owned(), |it| self.expression(it));
                let statements = self.define_parts(operand, parts, *is_certain);
                return Some(format!("if ({holds}) {{ {statements} }}"));
            }
            Clause::Writes(..) | Clause::MayWrite(_) | Clause::Stores { .. } => return None,
            _ => access_of(clause)?.place,
        };
        let operand = &place.pointer.operand;
        let is_about_place =
            |clause: &Clause| matches!(clause, Clause::Inspects(it) if it.operand == *operand);
        let is_inspected = self.entry.all_clauses().into_iter().any(is_about_place);
        if is_inspected || matches!(place.extent, Extent::Each { .. }) {
            return None;
        }
        Some(self.define_parts(operand, &Parts::All, !matches!(clause, Clause::MayRead(_))))
    }

    fn define_parts(&mut self, operand: &Operand, parts: &Parts, is_certain: bool) -> String {
        let (place, pointer) = (self.place(operand), self.lvalue(operand));
        match parts {
            Parts::Nothing => String::new(),
            Parts::All => match self.inspected_parts(operand) {
                Some(parts) => self.define_parts(operand, parts, is_certain),
                None => format!("define_prefix(&{place}, ROOM);"),
            },
            Parts::Members(names) => {
                let define =
                    |name| format!("DEFINE_MEMBER({place}, {pointer}, {name}, {is_certain});");
                names.iter().map(define).collect()
            }
            Parts::Prefix(size) => format!("define_prefix(&{place}, {});", self.expression(size)),
            Parts::SocketAddress => format!("define_socket_address(&{place});"),
            Parts::Conversions(_) => format!("define_prefix(&{place}, ROOM);"),
        }
    }

    /// What the entry of the structure that `operand` points to says is inspected.
    fn inspected_parts(&self, operand: &Operand) -> Option<&'static Parts> {
        let Operand::Argument(parameter) = operand else { return None };
        let pointee = self.prototype.parameters.get(parameter.0)?.text.strip_suffix(" *")?;
        let name = pointee.rsplit(' ').next()?;
        let structure =
            library::structure(name).or_else(|| library::structure(&format!("__{name}")));
        structure?.inspected.as_ref()
    }
}

#[test]
#[ignore = "needs Valgrind"]
fn functions_inspect_and_keep_what_their_entries_say() {
    let Samples { defaults, mut calls } = samples();
    calls.retain(|call| call.entry.all_clauses().into_iter().any(|it| access_of(it).is_some()));
    let mut found = contradictions(&calls, &defaults, Monitor::Memcheck);
    found.retain(|difference| !is_exception(difference));
    assert_none(&found);
}

#[test]
#[ignore = "needs Valgrind"]
fn wrong_entries_are_noticed() {
    let wrong = [
        (
            "nanosleep(time, rest): reads *time; inspects tv_sec of time; writes *rest",
            "inspects:nanosleep",
        ),
        (
            "timegm(date): updates *date; inspects tm_sec, tm_min, tm_hour, tm_mday, tm_mon, \
            tm_year, tm_yday of date",
            "ignores:timegm.tm_yday",
        ),
        ("openlog(text, options, facility): reads string text", "keeps:openlog"),
    ];
    let entries = wrong.map(|(text, _)| entry_in(text));
    let calls = entries.each_ref().map(|entry| Sample {
        name: &entry.names[0],
        entry,
        setup: String::new(),
    });
    let found = contradictions(&calls, &samples().defaults, Monitor::Memcheck);
    assert_eq!(found, wrong.map(|(_, difference)| difference));
}
