// SPDX-License-Identifier: Apache-2.0
//! What the clauses of an entry say about pointers, in one form for all kinds of clauses.

use c_spec::{Clause, Entry, Expr, Extent, Keeping, Place, Pointer, Value, installed, library};

use crate::headers::INSTALLED;

/// The built-in entry of a function of any library.
pub(crate) fn entry_of(name: &str) -> Option<&'static Entry> {
    let mut headers = INSTALLED.split(' ').map(|header| format!("{header}.h"));
    library::entry(name).or_else(|| headers.find_map(|header| installed::entry(&header, name)))
}

/// Whether `exceptions.txt` lists a difference between an entry and its function.
pub(crate) fn is_exception(key: &str) -> bool {
    let lines = include_str!("exceptions.txt").lines().filter(|line| !line.starts_with('#'));
    lines.flat_map(str::split_whitespace).any(|listed| listed == key)
}

/// An access to a place, during the call or later.
pub(crate) struct Access {
    pub(crate) place: Place,
    pub(crate) reads: bool,
    pub(crate) writes: bool,
}

impl Access {
    /// The `SIZE` in the place.
    pub(crate) fn size(&self) -> Option<&Expr> {
        match &self.place.extent {
            Extent::Elements(size) | Extent::Bytes(size) => Some(size),
            Extent::Each { count, .. } => Some(count),
            Extent::String(size) => size.as_ref(),
            Extent::Object | Extent::Strings => None,
        }
    }
}

/// The access that a clause describes.
pub(crate) fn access_of(clause: &Clause) -> Option<Access> {
    let at = |pointer: &Pointer, extent| Place {
        pointer: pointer.clone(),
        extent,
        may_be_absent: false,
    };
    let (place, reads, writes) = match clause {
        Clause::Reads(place) | Clause::MayRead(place) | Clause::Keeps(Keeping::Readable(place)) => {
            (place.clone(), true, false)
        }
        Clause::Writes(place, _) => (place.clone(), false, true),
        Clause::Updates(place, _)
        | Clause::MayWrite(place)
        | Clause::Keeps(Keeping::Writable(place)) => (place.clone(), true, true),
        Clause::Stores { target, member, .. } => {
            (at(target, Extent::Object), member.is_some(), true)
        }
        Clause::Prints(format) | Clause::Scans(format) => {
            (at(format, Extent::String(None)), true, false)
        }
        _ => return None,
    };
    Some(Access { place, reads, writes })
}

/// The pointer that a clause follows.
pub(crate) fn pointer_of(clause: &Clause) -> Option<Pointer> {
    match clause {
        Clause::Uses(_, pointer)
        | Clause::Frees(_, pointer, _)
        | Clause::Calls { function: pointer, .. } => Some(pointer.clone()),
        _ => access_of(clause).map(|access| access.place.pointer),
    }
}

/// The alternatives of all `returns` clauses of an entry, including those inside a `when`.
pub(crate) fn results(entry: &Entry) -> Vec<&Value> {
    let lists = entry.all_clauses().into_iter().filter_map(|clause| match clause {
        Clause::Returns(values) => Some(values),
        _ => None,
    });
    lists.flatten().collect()
}
