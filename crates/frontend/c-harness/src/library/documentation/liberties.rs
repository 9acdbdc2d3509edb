// SPDX-License-Identifier: Apache-2.0
//! The English phrases that permit a caller what no driver does.

use std::collections::BTreeSet;

use super::prose::{NEGATIONS, clauses, has};

/// These words grant something.
const PERMISSIONS: &[&str] = &[
    "allow",
    "allowed",
    "allows",
    "can",
    "even",
    "fine",
    "including",
    "legal",
    "may",
    "might",
    "ok",
    "permitted",
    "safe",
    "safely",
    "supported",
    "supports",
    "works",
];

/// Something that a comment permits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(in crate::library) enum Liberty {
    /// The memory of an argument overlaps with another, or belongs to the library.
    Overlap,
    /// A callback calls the library.
    Reentry,
    /// The caller frees or changes an argument after the call.
    Release,
    /// The caller assigns to a member.
    Assignment,
    /// The caller moves a structure to another address.
    Move,
    /// Several threads call the library.
    Threads,
}

/// For each liberty, the phrases that state it together with one of [`PERMISSIONS`], and those that state it alone.
const PHRASES: [(Liberty, &str, &str); 6] = [
    (
        Liberty::Overlap,
        "overlap,overlapping,overlaps,alias,aliased,aliases,in place,the same,equal,coincide,point into,points into,\
         point inside,points inside,point within,lie in,lie inside,lie within,part of,one from,come from,returned by,\
         obtained from,result of,its own,itself,an element of,one of the",
        "like memmove,as memmove",
    ),
    (
        Liberty::Reentry,
        "call,calls,re enter,reenter,from within,from inside,from a callback,from the callback,add,cancel,clear,close,delete,\
         destroy,emit,free,insert,modify,post,push,register,remove,reset,schedule,subscribe,unregister,unsubscribe",
        "",
    ),
    (
        Liberty::Release,
        "freed,released,reused,discarded,overwritten,modified,temporary,free,release,reuse",
        "copies,is copied,are copied,a copy,own copy,need not outlive,need not stay,need not remain,not kept,not retained,\
         during the call,during this call",
    ),
    (
        Liberty::Assignment,
        "adjust,adjusted,assign,assigned,change,changed,edit,edited,lower,lowered,modified,modify,overwrite,raise,raised,\
         reset,set,update,updated,write,written",
        "",
    ),
    (Liberty::Move, "copied,moved,relocated,copy,move,memcpy,by value,swapped", ""),
    (
        Liberty::Threads,
        "concurrently,any thread,several threads,multiple threads,different threads",
        "thread safe,threadsafe",
    ),
];

impl Liberty {
    /// The liberties that a `comment` may grant. Whether they apply depends on what it describes.
    pub(super) fn all_in(comment: &str) -> BTreeSet<Self> {
        let mut found = BTreeSet::new();
        for clause in clauses(comment) {
            let words = Vec::from_iter(clause.iter().map(String::as_str));
            // A negation holds up to the next comma.
            let is_asserted = |at: usize| {
                !has(words[..at].rsplit(|it| *it == ",").next().unwrap_or_default(), NEGATIONS)
            };
            let states = |phrases: &str| {
                phrases.split_terminator(',').any(|phrase| {
                    let phrase = Vec::from_iter(phrase.split(' '));
                    (0..words.len()).any(|at| words[at..].starts_with(&phrase) && is_asserted(at))
                })
            };
            let stated = PHRASES.iter().filter(|(_, permitted, alone)| {
                has(&words, PERMISSIONS) && states(permitted) || states(alone)
            });
            found.extend(stated.map(|(liberty, ..)| *liberty));
        }
        found
    }
}
