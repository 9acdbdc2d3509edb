// SPDX-License-Identifier: Apache-2.0
//! What a driver keeps to in its calls, in a form in which two versions of a library can be compared.

use std::collections::BTreeMap;

use c_syntax::tokenize;
use itertools::Itertools;

use super::calls::Call;
use super::effects::Origin;
use super::knowledge::Basis;
use super::protocol::Protocol;

/// A precondition of a function.
struct Demand {
    /// The array whose size it is about, or else the condition. Parameters are spelled by their positions.
    subject: String,
    /// The number of elements, spelled likewise; empty for a condition.
    elements: String,
    basis: Basis,
    /// The words for the user.
    text: String,
}

impl Demand {
    /// Whether a call that meets `self` seems to meet the `later` demand too.
    fn implies(&self, later: &Self) -> bool {
        let sizes = self.elements.parse::<u64>().ok().zip(later.elements.parse().ok());
        self.subject == later.subject
            && sizes.map_or(self.elements == later.elements, |(old, new)| old >= new)
    }
}

/// The preconditions of the called functions, by their names and their numbers of parameters.
pub struct Demands(BTreeMap<(String, usize), Vec<Demand>>);

impl Demands {
    pub(super) fn of(protocol: &Protocol<'_>) -> Self {
        let entry = |call: &Call<'_>| {
            ((call.function.name.to_owned(), call.function.params.len()), demands(call))
        };
        Self(protocol.calls().map(entry).collect())
    }

    /// A sentence for each precondition that the `old` version of a function did not have, and that no contract states.
    pub fn grown_since(&self, old: &Self) -> Vec<String> {
        let mut grown = Vec::new();
        for (key, demands) in &self.0 {
            let Some(earlier) = old.0.get(key) else { continue };
            let is_new = |new: &&Demand| {
                new.basis != Basis::Answer && !earlier.iter().any(|old| old.implies(new))
            };
            let sentence = |it: &Demand| {
                format!("'{}' now requires {}, {}", key.0, it.text, it.basis.phrase())
            };
            grown.extend(demands.iter().filter(is_new).map(sentence));
        }
        grown
    }
}

fn demands(call: &Call<'_>) -> Vec<Demand> {
    let by_position = |text: &str| {
        let spelling = |name: &str| match call.function.params.iter().position(|it| it.name == name)
        {
            Some(position) => format!("${position}"),
            None => name.to_owned(),
        };
        tokenize(text).iter().map(|token| spelling(token.text)).join(" ")
    };
    let sizes = call.facts.sizes.iter().map(|(array, size)| Demand {
        subject: by_position(array),
        elements: by_position(&size.elements),
        basis: size.basis,
        text: format!("{} elements at '{array}'", size.elements),
    });
    let assumed = call.conditions.iter().filter(|it| !it.basis.has_exceptions());
    let conditions = assumed.map(|condition| Demand {
        subject: by_position(&condition.text),
        elements: String::new(),
        basis: condition.basis,
        text: format!("'{}'", condition.text),
    });
    let params = call.function.params.iter().enumerate();
    let required = params.filter(|(at, it)| it.ty.is_pointer() && !call.optional.contains(at));
    let pointers = required.map(|(at, param)| {
        // A pointer that the function ignores may as well be null.
        let is_used = param.ty.signature().is_some()
            || call.function.effects.uses(Origin::Parameter(at)).next().is_some();
        let is_stated = call.facts.speaks_of(param.name);
        Demand {
            subject: format!("${at} is not null"),
            elements: String::new(),
            basis: if is_stated || !is_used { Basis::Answer } else { Basis::Guess },
            text: format!("'{} != 0'", param.name),
        }
    });
    sizes.chain(conditions).chain(pointers).collect()
}
