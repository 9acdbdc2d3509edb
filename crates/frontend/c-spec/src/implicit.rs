// SPDX-License-Identifier: Apache-2.0
//! The effects of a function that its parameters do not show, and the families that state them.
//!
//! Such an effect is easily forgotten. So each function of the library belongs to a [`Family`],
//! which must say something about every [`Aspect`], if only that there is nothing to say.

use crate::lexer::Parser;
use crate::{Clause, Error};

/// An effect that no parameter shows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Implicit {
    /// `reads state NAME`: reads hidden library state without a lock, so the call races with
    /// updates of that state.
    ReadsState(String),
    /// `updates state NAME`: writes hidden state without a lock, so the call races with any other
    /// access to the state.
    UpdatesState(String),
    /// `guards state NAME`: accesses hidden state without a race, because the state has a lock or
    /// each thread has a copy.
    GuardsState(String),
    /// `translates messages`: outside the locale "C", the function looks for `LANGUAGE` in the
    /// environment.
    TranslatesMessages,
    /// `uses stdout`: every call uses a standard stream that is not among its arguments.
    UsesStream(StandardStream),
    /// `may use stdout`: only some calls use the stream.
    MayUseStream(StandardStream),
    /// `locks streams`: takes the lock of each stream that it uses, as by `flockfile`.
    LocksStreams,
    /// `synchronises`: threads can use the function to wait for each other.
    Synchronises,
    /// `opens channel`: the program may hold both ends, as with a pipe.
    OpensChannel,
    /// `waits for descriptors`: may wait forever if a descriptor belongs to a channel.
    WaitsForDescriptors,
    /// `waits for streams`: may wait forever if the descriptor of a stream belongs to a channel.
    WaitsForStreams,
    /// `storage constant`: the function's static strings may lie in read-only memory.
    ConstantStorage,
    /// `storage writable`: the function's static results may be written.
    WritableStorage,
    /// `allocates`: memory that the program must release, and that no other clause describes.
    Allocates,
}

/// A stream that a function uses without being given it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StandardStream {
    /// `stdin`
    Input,
    /// `stdout`
    Output,
    /// `stderr`
    Error,
}

impl StandardStream {
    /// The three standard streams.
    pub const ALL: [Self; 3] = [Self::Input, Self::Output, Self::Error];

    /// The variable that points to the stream.
    pub fn variable(self) -> &'static str {
        match self {
            Self::Input => "stdin",
            Self::Output => "stdout",
            Self::Error => "stderr",
        }
    }
}

/// A category of implicit effects. A family must list its effects in each category, or state that
/// it has no others.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Aspect {
    State,
    Streams,
    Locks,
    Blocking,
    Storage,
    Ownership,
}

const ASPECTS: [(&str, Aspect); 6] = [
    ("state", Aspect::State),
    ("streams", Aspect::Streams),
    ("locks", Aspect::Locks),
    ("blocking", Aspect::Blocking),
    ("storage", Aspect::Storage),
    ("ownership", Aspect::Ownership),
];

impl Implicit {
    fn aspect(&self) -> Aspect {
        match self {
            Self::ReadsState(_)
            | Self::UpdatesState(_)
            | Self::GuardsState(_)
            | Self::TranslatesMessages => Aspect::State,
            Self::UsesStream(_) | Self::MayUseStream(_) => Aspect::Streams,
            Self::LocksStreams | Self::Synchronises => Aspect::Locks,
            Self::OpensChannel | Self::WaitsForDescriptors | Self::WaitsForStreams => {
                Aspect::Blocking
            }
            Self::ConstantStorage | Self::WritableStorage => Aspect::Storage,
            Self::Allocates => Aspect::Ownership,
        }
    }
}

/// `family NAME, ..: EFFECT; ..; no other ASPECT, ..`: the implicit effects that a group of
/// functions have in addition to their entries.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Family {
    pub(crate) clauses: Vec<Clause>,
}

impl Parser<'_> {
    /// Parses an implicit effect, if one is next.
    pub(crate) fn implicit(&mut self) -> Option<Implicit> {
        let stream = |word| StandardStream::ALL.into_iter().find(|it| it.variable() == word);
        let is_name = crate::lexer::is_word;
        let (effect, length) = match [0, 1, 2].map(|distance| self.ahead(distance)) {
            ["reads", "state", name] if is_name(name) => (Implicit::ReadsState(name.into()), 3),
            ["updates", "state", name] if is_name(name) => (Implicit::UpdatesState(name.into()), 3),
            ["guards", "state", name] if is_name(name) => (Implicit::GuardsState(name.into()), 3),
            ["translates", "messages", _] => (Implicit::TranslatesMessages, 2),
            ["uses", name, _] => (Implicit::UsesStream(stream(name)?), 2),
            ["may", "use", name] => (Implicit::MayUseStream(stream(name)?), 3),
            ["locks", "streams", _] => (Implicit::LocksStreams, 2),
            ["synchronises", ..] => (Implicit::Synchronises, 1),
            ["opens", "channel", _] => (Implicit::OpensChannel, 2),
            ["waits", "for", "descriptors"] => (Implicit::WaitsForDescriptors, 3),
            ["waits", "for", "streams"] => (Implicit::WaitsForStreams, 3),
            ["storage", "constant", _] => (Implicit::ConstantStorage, 2),
            ["storage", "writable", _] => (Implicit::WritableStorage, 2),
            ["allocates", ..] => (Implicit::Allocates, 1),
            _ => return None,
        };
        self.next += length;
        Some(effect)
    }

    /// Parses a family, and rejects it if it is silent about an aspect.
    pub(crate) fn family(&mut self) -> Result<Family, Error> {
        self.expect("family")?;
        self.names()?;
        self.expect(":")?;
        let (mut clauses, mut stated) = (Vec::new(), Vec::new());
        while let Some(effect) = self.implicit() {
            stated.push(effect.aspect());
            clauses.push(Clause::Implicit(effect));
            self.separator()?;
        }
        if self.eat("no") {
            self.expect("other")?;
            while let Some(&(_, aspect)) = ASPECTS.iter().find(|(name, _)| self.eat(name)) {
                stated.push(aspect);
                self.eat(",");
            }
        }
        if !self.peek().is_empty() {
            return Err(self.expected("the end of the family"));
        }
        if let Some((name, _)) = ASPECTS.iter().find(|(_, aspect)| !stated.contains(aspect)) {
            let advice = "state the effect, or add the word to 'no other'";
            return Err(self.error(format!("the family says nothing about {name}; {advice}")));
        }
        Ok(Family { clauses })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lexer::sources;

    #[test]
    fn a_family_that_omits_an_aspect_is_rejected() {
        let text = "family f, g: uses stdin; no other state, blocking, storage, ownership";
        let error = Parser::new(sources("f.txt", text)[0]).unwrap().family().unwrap_err();
        assert!(error.message.starts_with("the family says nothing about locks"), "{error}");
    }
}
