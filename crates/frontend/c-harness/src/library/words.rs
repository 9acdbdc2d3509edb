// SPDX-License-Identifier: Apache-2.0
//! The words by which names conventionally tell what a function or parameter is for.
//!
//! A word only proposes a candidate, or ranks candidates that behave alike in trials.

/// The function makes an object ready for use.
pub(super) const CREATING: &[&str] =
    &["alloc", "create", "init", "initialise", "initialize", "make", "new", "open", "setup"];
/// The function ends the life of an object, if it also releases something.
pub(super) const DESTROYING: &[&str] = &[
    "cleanup",
    "close",
    "deinit",
    "del",
    "delete",
    "destroy",
    "dispose",
    "done",
    "fini",
    "free",
    "release",
    "shutdown",
    "term",
    "terminate",
    "uninit",
    "unref",
];
/// The function ends a computation, such as that of a digest.
pub(super) const FINISHING: &[&str] = &["final", "finalise", "finalize"];
/// The function adds a reference, which needs a further call of the destructor.
pub(super) const RETAINING: &[&str] = &["incref", "ref", "retain"];
/// With a word of [`SIZES`], the parameter is the size of one element.
pub(super) const ELEMENTS: &[&str] =
    &["el", "elem", "element", "elt", "entry", "item", "member", "obj", "object", "record", "type"];
/// The parameter is a number of bytes.
pub(super) const SIZES: &[&str] = &["size", "sz", "width"];
/// The function concerns one end of a container, as `list_delete_first` does.
pub(super) const ENDS: &[&str] = &["back", "first", "front", "last", "top"];
/// The function may have to be the last operation, which is asked if a later one fails.
pub(super) const CONCLUDING: &[&str] = &["end", "finish", "flush", "stop"];
