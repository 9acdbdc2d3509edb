// SPDX-License-Identifier: Apache-2.0
//! The choices by which a driver does what a library may forbid without saying so.
//!
//! An *exception* is a Boolean choice that is false in an ordinary call. A proof covers both values, and
//! a failure that needs an exception is a question.

use cfa::types::{Kind, Type};

use super::Builder;
use crate::Unsupported;
use crate::listing::{Input, LineKind, Purpose, Scalar};
use crate::place::Place;

impl Builder<'_, '_> {
    /// Emits the choice of an exception that concerns `path`, and returns its variable. `usual` is the
    /// precondition that would rule it out, if there is one.
    pub(crate) fn exception(
        &mut self,
        name: &str,
        path: &str,
        purpose: Purpose,
        usual: &str,
    ) -> String {
        let (flag, call) = (self.code.fresh(name), self.code.nondet("bool", "_Bool"));
        self.code.line(format!("_Bool {flag} = {call};"));
        self.code.mark(LineKind::Input(Input {
            call,
            path: path.into(),
            variable: Some(flag.clone()),
            ty: Scalar::Truth,
            purpose,
            usual: usual.into(),
        }));
        flag
    }

    /// Starts the block that only runs with an exception; `Code::close` ends it.
    pub(crate) fn open_exception(&mut self, flag: &str) {
        self.code.open(&format!("if ({flag})"));
        self.code.mark(LineKind::When(flag.into()));
    }

    /// Lets a driver break a guessed precondition only by an exception, and a trial not at all. `code` is
    /// the `condition` in terms of the driver's variables.
    pub(crate) fn usually(&mut self, path: &str, condition: &str, code: &str) {
        if self.is_trial() {
            return self.code.assume(format!("!!({code})"));
        }
        let flag = self.exception("is_unusual", path, Purpose::Unusual, condition);
        self.code.assume(format!("{flag} || ({code})"));
    }

    /// Emits the choice whether the pointer `path` is null, and returns its variable.
    pub(crate) fn omission(&mut self, stem: &str, path: &str) -> String {
        let (name, usual) = (format!("omits_{stem}"), format!("{path} != 0"));
        self.exception(&name, &format!("!{path}"), Purpose::Unusual, &usual)
    }

    /// Lets a filled member be null if the library tests it for that, or documents it.
    pub(super) fn omit_if_optional(&mut self, member: &Place) -> Result<(), Unsupported> {
        let is_optional = self.context.as_ref().is_some_and(|context| {
            context.optional_members.contains(member.last_name())
                && !context.answered.names.contains(member.last_name())
                && !context.sizes.contains_key(&member.path)
        });
        // A loop releases the members of its elements through them, and a stream is closed through its place.
        let is_stream = matches!(member.ty.target(), Some(Type { kind: Kind::Stream, .. }));
        if !is_optional
            || !member.ty.is_pointer()
            || member.is_new
            || is_stream
            || !self.code.loop_heads().is_empty()
        {
            return Ok(());
        }
        let flag = self.omission(member.last_name(), &member.path);
        self.open_exception(&flag);
        self.store(member, "0")?;
        self.code.close();
        self.state(member, "may also be null");
        Ok(())
    }
}
