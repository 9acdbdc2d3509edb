// SPDX-License-Identifier: Apache-2.0
//! The zero bytes that bound the scan of a string.

use std::sync::Arc;

use numeric::Interval;

use crate::constraints::Infeasible;
use crate::contents::{END, clamped};
use crate::context::Context;
use crate::form::Form;
use crate::state::{State, View};
use crate::value::{Object, Targets, Value};

impl State {
    /// Up to two offsets of zero bytes in the object of `pointer`, preferably at or after the
    /// pointer.
    fn terminators(&self, context: &Context, pointer: &Value) -> [Option<Form>; 2] {
        let last = clamped(self.constraints.interval(&pointer.form).high);
        if let Some(object) = self.only_object(context, pointer) {
            let Some(contents) = self.contents(context, object) else { return [None; 2] };
            if context.constant(object).is_none() {
                context.note_use(object, 0..END, false);
            }
            if contents.ends_with_zero {
                return [
                    contents.terminator,
                    Some(self.referent(context, pointer).size.shifted(-1)),
                ];
            }
            let last = last.min(clamped(self.constraints.bounds(&pointer.form).high));
            let next_zero = || Some(Form::constant(contents.next_zero(last)?.into()));
            return [contents.terminator.or_else(next_zero), None];
        }
        let referent = self.referent(context, pointer);
        let ends_with_zero = |&object: &Object| {
            let Some(size) = context.declared(object).map(|it| it.size as i64) else {
                context.note_use(object, 0..END, false);
                return self
                    .contents(context, object)
                    .is_none_or(|contents| contents.ends_with_zero);
            };
            if size > 0 && context.constant(object).is_none() {
                context.note_use(object, size - 1..size, false);
            }
            let contents = self.contents(context, object);
            size > 0 && contents.is_some_and(|contents| contents.constant(size - 1, 1) == Some(0))
        };
        let targets = &referent.pointee.targets;
        let all_end_with_zero = !targets.is_all && targets.objects().iter().all(ends_with_zero);
        [
            self.common_terminator(context, targets),
            all_end_with_zero.then(|| referent.size.shifted(-1)),
        ]
    }

    /// The offset of the terminator, if `targets` has exactly two objects and both have a
    /// terminator at that offset.
    fn common_terminator(&self, context: &Context, targets: &Targets) -> Option<Form> {
        let &[one, other] = targets.objects() else { return None };
        let terminator = |object| self.memory.get(object).filter(|it| !it.is_many)?.terminator;
        let offset = terminator(one)?;
        if terminator(other) != Some(offset) {
            return None;
        }
        context.note_use(one, 0..END, false);
        context.note_use(other, 0..END, false);
        Some(offset)
    }

    /// Draws conclusions from the characters that have been tested: a zero character is a string
    /// terminator, and a nonzero character lies at a different offset than each known terminator.
    /// This keeps the scan of a string within the string.
    pub(crate) fn locate_terminators(&mut self, context: &Context) -> Result<(), Infeasible> {
        for at in 0..self.views.len() {
            let View { base, offset, value, is_pending: true, .. } = self.views[at] else {
                continue;
            };
            let range = self.constraints.interval(&value.form);
            let is_nonzero =
                range.leq(Interval::new(-255, 255)) && self.constraints.excludes_zero(&value.form);
            if !is_nonzero && range != Interval::constant(0) {
                continue;
            }
            Arc::make_mut(&mut self.views)[at].is_pending = false;
            let pointer = self.resolved(context, Value::pointer(base, offset, context.word));
            let [terminator, end] = self.terminators(context, &pointer);
            if is_nonzero {
                let is_terminator =
                    |view: &&View| view.base == base && view.value.as_constant() == Some(0);
                let found =
                    Vec::from_iter(self.views.iter().filter(is_terminator).map(|view| view.offset));
                for distance in found
                    .iter()
                    .chain(&terminator)
                    .chain(&end)
                    .filter_map(|zero| offset.minus(zero))
                {
                    context.note_comparison(&distance);
                    self.constraints.assume_nonzero(&distance)?;
                }
            } else {
                Arc::make_mut(&mut self.views)[at].value.form = Form::ZERO;
                // The end of a scan replaces a later terminator, if the last byte still bounds other scans.
                let is_nearer = |known| {
                    end.is_some()
                        && offset.as_constant().is_none()
                        && self.constraints.is_at_most(&offset, &known)
                };
                if terminator.or(end).is_none_or(is_nearer)
                    && let Some(object) = self.only_object(context, &pointer)
                    && let Some(contents) = self.memory.get_mut(object)
                {
                    Arc::make_mut(contents).terminator = Some(offset);
                }
            }
        }
        Ok(())
    }
}
