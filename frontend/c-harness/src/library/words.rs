// SPDX-License-Identifier: Apache-2.0
//! The words by which names conventionally tell what a function or parameter is for.

/// The function makes an object ready for use.
pub(super) const CREATING: &[&str] =
    &["alloc", "create", "init", "initialise", "initialize", "make", "new", "open", "setup"];
/// The function ends the life of an object.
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
/// The function takes something out of a container.
pub(super) const REMOVING: &[&str] =
    &["dequeue", "detach", "extract", "pop", "remove", "shift", "steal", "take"];
/// The function looks at one end of a container.
pub(super) const PEEKING: &[&str] = &["back", "first", "front", "last", "peek", "top"];
/// The function puts something into a container.
pub(super) const ADDING: &[&str] = &["add", "enqueue", "insert", "push", "put"];
/// The function tells whether a container has no room.
pub(super) const FULL: &[&str] = &["full", "isfull"];
/// The function returns the number of elements of a container.
pub(super) const COUNTING: &[&str] = &["count", "len", "length", "size"];
/// With a word of [`SIZES`], the parameter is the size of one element.
pub(super) const ELEMENTS: &[&str] =
    &["el", "elem", "element", "elt", "entry", "item", "member", "obj", "object", "record", "type"];
/// The parameter is a number of bytes.
pub(super) const SIZES: &[&str] = &["size", "sz", "width"];
/// The last enumerator counts the others, and is no valid value.
pub(super) const SENTINELS: &[&str] = &["count", "last", "max", "num"];

/// What a function without a body does with the heap.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HeapFunction {
    Allocate,
    Reallocate,
    Free,
}

impl HeapFunction {
    /// Judges a function or a function pointer by its name, such as `xmalloc` or `free_fn`.
    pub(super) fn named(name: &str) -> Option<Self> {
        let name = name.to_lowercase();
        let has = |parts: &[&str]| parts.iter().any(|part| name.contains(part));
        if has(&["realloc"]) {
            Some(Self::Reallocate)
        } else if has(&["free", "dealloc", "destroy", "destruct", "dtor", "release", "fclose"]) {
            Some(Self::Free)
        } else if has(&["alloc", "strdup", "strndup"]) && !name.ends_with("alloca") {
            Some(Self::Allocate)
        } else {
            None
        }
    }
}
