// SPDX-License-Identifier: Apache-2.0
//! What the arguments of a driver need beyond those of a harness, which makes only one call.

use std::collections::{BTreeMap, BTreeSet};

use cfa::IntTy;
use cfa::types::Type;

use super::{Builder, ITEMS};
use crate::Unsupported;
use crate::code::substitute;
use crate::library::Answered;
use crate::listing::{LineKind, Purpose, Scalar};
use crate::place::{Place, root};
use crate::roles::{Array, Extent, Role};

/// The number of elements that a trial allocates for an array, to see how many the library uses.
pub(crate) const TRIAL_ROOM: u64 = 1 << 14;

/// The surroundings of one call. The maps are keyed by [paths](Place::path).
#[derive(Clone, Default)]
pub(crate) struct CallContext {
    pub(crate) is_trial: bool,
    /// Whether a callback that is named like `free` frees its argument.
    pub(crate) callbacks_free: bool,
    /// Whether the allocator takes its context last, so that the deallocator does too.
    pub(crate) is_context_last: bool,
    pub(crate) answered: Answered,
    /// The expression that is passed for each parameter.
    pub(crate) arguments: BTreeMap<String, String>,
    /// The numbers of elements that a contract gives to members.
    pub(crate) sizes: BTreeMap<String, String>,
    /// The values that a contract gives to pointers.
    pub(crate) values: BTreeMap<String, String>,
    /// The variable for each expression such as `strlen(name)`.
    pub(crate) string_lengths: BTreeMap<String, String>,
    /// The value of each length in the size of an array, where that is not its variable.
    pub(crate) lengths: BTreeMap<String, String>,
    /// The variable that says whether null is passed, for each optional parameter.
    pub(crate) omissions: BTreeMap<String, String>,
    /// The names of the members that the library tests for null, or documents as optional.
    pub(crate) optional_members: BTreeSet<String>,
    /// The parameters that the function compares with a bound, and so expects to exceed it.
    pub(crate) bounded: BTreeSet<String>,
    /// How to release what has been built, in the order of creation.
    pub(crate) releases: Vec<Release>,
}

#[derive(Clone)]
pub(crate) struct Release {
    /// The parameter that leads to the resource.
    pub(crate) parameter: String,
    pub(crate) statement: String,
}

impl CallContext {
    /// What is passed for a `parameter`, which may be null in place of its argument.
    pub(crate) fn passed(&self, parameter: &str) -> String {
        let argument = &self.arguments[parameter];
        match self.omissions.get(parameter) {
            Some(flag) => format!("{flag} ? 0 : {argument}"),
            None => argument.clone(),
        }
    }

    /// Translates an expression over the parameters into one over the variables of the driver. No pointer
    /// in it is null.
    pub(crate) fn translate(&self, expression: &str) -> String {
        self.translate_with(expression, |name| self.arguments.get(name).cloned())
    }

    /// Like [`Self::translate`], with the pointers that are [passed](Self::passed).
    pub(crate) fn translate_as_passed(&self, expression: &str) -> String {
        let passed = |name: &str| self.arguments.contains_key(name).then(|| self.passed(name));
        self.translate_with(expression, passed)
    }

    /// Like [`Self::translate`], for a number of elements. No length in it is negative or overflows.
    pub(super) fn translate_size(&self, expression: &str) -> String {
        let mut text = expression.to_owned();
        for (path, value) in self.lengths.iter().filter(|(path, _)| path.starts_with('*')) {
            text = text.replace(path, value);
        }
        let value = |name: &str| self.lengths.get(name).or(self.arguments.get(name)).cloned();
        self.translate_with(&text, value)
    }

    fn translate_with(&self, expression: &str, value: impl Fn(&str) -> Option<String>) -> String {
        let mut text = expression.to_owned();
        for (length, variable) in &self.string_lengths {
            text = text.replace(length, variable);
        }
        substitute(&text, |name| {
            value(name).map(|it| if root(&it) == it { it } else { format!("({it})") })
        })
    }
}

impl<'a> Builder<'_, 'a> {
    pub(super) fn is_trial(&self) -> bool {
        self.context.as_ref().is_some_and(|context| context.is_trial)
    }

    /// Whether a driver fills the `place`, and no answer speaks of it.
    pub(super) fn is_guessed(&self, place: &Place) -> bool {
        self.context.as_ref().is_some_and(|context| !context.answered.covers(&place.path))
    }

    /// The role of a member, whose size a contract may state.
    pub(super) fn stated(&self, place: &Place, guessed: &Role) -> Role {
        match self.context.as_ref().and_then(|context| context.sizes.get(&place.path)) {
            Some(size) if !place.is_new => {
                Role::Array(Array { extent: Extent::Declared(size.clone()), is_terminated: false })
            }
            _ => guessed.clone(),
        }
    }

    /// Gives a pointer the value that a contract states. Returns whether there is one.
    pub(super) fn fill_as_stated(&mut self, place: &Place) -> Result<bool, Unsupported> {
        let stated = self.context.as_ref().and_then(|it| it.values.get(&place.path));
        let Some(value) = stated.filter(|_| place.ty.target().is_some()).cloned() else {
            return Ok(false);
        };
        self.store(place, &value)?;
        Ok(true)
    }

    /// Notes that the driver has to pass `pointer`, of which `variable` is a copy, to `function`.
    pub(super) fn release_later(&mut self, function: &str, pointer: &Place, variable: &str) {
        let statement = match &self.code.loop_heads()[..] {
            [] => format!("{function}({variable});"),
            heads => format!("{} {function}((void *){});", heads.join(" "), pointer.text),
        };
        if let Some(context) = &mut self.context {
            context.releases.push(Release { parameter: root(&pointer.path).into(), statement });
        }
    }

    /// Fills a pointer that the library seems only to store, compare or pass on.
    pub(super) fn item(&mut self, place: &Place) -> Result<(), Unsupported> {
        if self.is_trial() && place.is_new {
            return self.allocate(place, &Type::byte(), None).map(drop);
        }
        let items = self.items.clone().unwrap_or_else(|| {
            let name = self.code.fresh_global("driver_items");
            self.code.define_at_file_scope(&name, &format!("static int {name}[{ITEMS}];"));
            self.items.insert(name).clone()
        });
        let byte = IntTy { bits: 8, signed: false };
        let choice = self.code.nondet_integer(byte);
        self.store(place, &format!("&{items}[{choice}]"))?;
        let index = Place { is_new: false, purpose: Purpose::Item, ..place.clone() };
        self.mark_input(&index, choice, Scalar::Integer(byte));
        self.state(place, &format!("is one of {ITEMS} fixed addresses"));
        Ok(())
    }

    /// Emits a read of all of the string at `pointer`, if the `condition` holds.
    pub(crate) fn read_string(&mut self, condition: &str, pointer: &str, kind: LineKind) {
        self.code.import("strlen", "size_t strlen(const char *)");
        let length = self.code.fresh("characters");
        self.code.line(format!(
            "if ({condition}) {{ size_t {length} = strlen({pointer}); (void){length}; }}"
        ));
        self.code.mark(kind);
    }

    /// Emits a read of the byte at `offset` from `pointer`, if the `condition` holds. The pointer is a
    /// result of the library, or an argument of the callback `path`.
    pub(crate) fn read(
        &mut self,
        condition: &str,
        pointer: &str,
        offset: &str,
        path: Option<&str>,
    ) {
        let byte = format!("((const char *){pointer})[{offset}]");
        self.code.line(format!("if ({condition}) {{ char byte = {byte}; (void)byte; }}"));
        self.code.mark(LineKind::Read { path: path.map(String::from) });
    }
}
