// SPDX-License-Identifier: Apache-2.0
//! The null pointers that a driver passes for [optional](Call::optional) parameters.

use itertools::Itertools;

use super::Writer;
use crate::call::statement_of_call;
use crate::library::calls::Call;
use crate::listing::LineKind;

impl<'a> Writer<'_, 'a> {
    /// Chooses for each optional parameter but the object whether it is null.
    pub(super) fn choose_nulls(&mut self, call: &Call<'a>) {
        for &at in call.optional.iter().filter(|&&at| call.object() != Some(at)) {
            let name = call.function.params[at].name;
            let flag = self.builder.omission(name, name);
            self.context().omissions.insert(name.into(), flag);
        }
    }

    /// Writes a call without the object, if that is optional. The execution ends there, so that no
    /// analysis confuses it with one in which the object has been created or destroyed.
    pub(super) fn call_without_object(&mut self, call: &Call<'a>) {
        let object = call.object().filter(|at| call.optional.contains(at) && !self.is_trial);
        let Some(object) = object else { return };
        let (function, name) = (call.function, call.function.params[object].name);
        let flag = self.builder.omission(name, name);
        let context = self.context();
        let passed = |it: &str| if it == name { "0".into() } else { context.passed(it) };
        let arguments = function.params.iter().map(|it| passed(it.name)).join(", ");
        let text = statement_of_call(&format!("{}({arguments})", function.name), &function.result);
        self.builder.open_exception(&flag);
        self.code().line(text);
        self.code().mark(LineKind::Call);
        self.code().close();
        self.code().assume(format!("!{flag}"));
    }
}
