// SPDX-License-Identifier: Apache-2.0
//! The words by which names conventionally tell what a function, parameter or member is for.
//!
//! A word only guides a guess: it selects among the roles that a type permits, proposes a candidate,
//! or ranks candidates that behave alike in trials.

// Parameters, members and enumerators

/// The number is a length or a count.
pub(crate) const LENGTHS: &[&str] = &[
    "argc",
    "avail",
    "bytes",
    "cb",
    "cnt",
    "count",
    "left",
    "len",
    "length",
    "max",
    "n",
    "nbytes",
    "nmemb",
    "num",
    "number",
    "remaining",
    "size",
    "sz",
];
/// The number is the size of an array itself, and no count of things that may each have several elements.
pub(crate) const ARRAY_SIZES: &[&str] = &["bytes", "len", "length", "size", "sz"];
/// The number counts bytes, whatever the type of the elements is.
pub(crate) const BYTE_COUNTS: &[&str] = &["byte", "bytes", "cb", "nbyte", "nbytes", "octets"];
/// The number counts things that are larger than a byte. Each word also stands for its plural.
pub(crate) const RECORDS: &[&str] =
    &["elem", "element", "frame", "item", "nelem", "nitem", "nmemb", "record", "sample"];
/// The number tells for how many elements an array has room.
pub(crate) const CAPACITIES: &[&str] = &["alloc", "allocated", "cap", "capacity"];
/// The number is a position in an array.
pub(crate) const POSITIONS: &[&str] =
    &["i", "idx", "index", "off", "offset", "pos", "position", "skip", "start", "used"];
/// The pointer marks the end of an array.
pub(crate) const ARRAY_ENDS: &[&str] = &["end", "limit", "stop"];
/// The pointer moves through an array.
pub(crate) const CURSORS: &[&str] = &["cur", "current", "cursor", "next", "pos", "position", "ptr"];
/// The `void *` is passed on, and not accessed.
pub(crate) const HANDLES: &[&str] = &[
    "arg", "closure", "context", "cookie", "ctx", "handle", "opaque", "priv", "private", "self",
    "state", "stream", "ud", "user", "userdata",
];
/// The `const char *` is a null-terminated string, even if a length follows.
pub(crate) const TEXTS: &[&str] = &["filename", "fmt", "format", "mode", "name", "path"];
/// The string is chosen by the programmer, and is no data.
pub(crate) const NAMES: &[&str] =
    &["dir", "directory", "filename", "filepath", "fmt", "fname", "format", "mode", "pathname"];
/// The value is the kind of an object, or the status of an operation.
pub(crate) const KINDS: &[&str] = &[
    "empty", "err", "errno", "error", "has", "is", "isa", "kind", "status", "tag", "type",
    "typeof", "valid",
];
/// The callback delivers data.
pub(crate) const SOURCES: &[&str] =
    &["fetch", "fill", "get", "in", "input", "load", "read", "reader", "receive", "recv", "rx"];
/// Despite a word of [`SOURCES`], the callback is a handler or a setter, as `on_receive` is.
pub(crate) const CONSUMERS: &[&str] =
    &["complete", "done", "handle", "handler", "notify", "on", "process", "set"];
/// The last enumerator counts the others.
pub(crate) const SENTINELS: &[&str] = &["count", "last", "max", "num"];
/// The words that are often appended without a separator, as in `buflen`.
pub(crate) const SUFFIXES: [&str; 5] = ["length", "len", "size", "count", "end"];

// The functions of a library, and their parameters

/// The function makes an object ready for use.
pub(crate) const CREATING: &[&str] =
    &["alloc", "create", "init", "initialise", "initialize", "make", "new", "open", "setup"];
/// The function prepares global state, and is called only once.
pub(crate) const INITIALISING: &[&str] = &["init", "initialise", "initialize", "setup"];
/// The function ends the life of an object, if it also releases something.
pub(crate) const DESTROYING: &[&str] = &[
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
/// Like a word of [`DESTROYING`], but the object may live on.
pub(crate) const RELEASING: &[&str] = &["clear", "decref"];
/// The function ends a computation, such as that of a digest.
pub(crate) const FINISHING: &[&str] = &["final", "finalise", "finalize"];
/// The function adds a reference, which needs a further call of the destructor.
pub(crate) const RETAINING: &[&str] = &["incref", "ref", "retain"];
/// With a word of [`ELEMENT_SIZES`], the parameter is the size of one element.
pub(crate) const ELEMENTS: &[&str] =
    &["el", "elem", "element", "elt", "entry", "item", "member", "obj", "object", "record", "type"];
/// With a word of [`ELEMENTS`], the parameter is a number of bytes.
pub(crate) const ELEMENT_SIZES: &[&str] = &["size", "sz", "width"];
/// The function concerns one end of a container, as `list_delete_first` does.
pub(crate) const CONTAINER_ENDS: &[&str] = &["back", "first", "front", "last", "top"];
/// The function gets or removes one element of a container.
pub(crate) const ELEMENT_ACCESSES: &[&str] = &[
    "at", "dequeue", "get", "head", "min", "next", "nth", "peek", "pop", "remove", "shift", "tail",
];
/// The function may have to be the last operation, which is asked if a later one fails.
pub(crate) const CONCLUDING: &[&str] = &["end", "finish", "flush", "stop"];

// Functions without a body. These may occur anywhere in a name, as in `xmalloc`.

/// The function resizes a block of the heap.
pub(crate) const REALLOCATOR_PARTS: &[&str] = &["realloc"];
/// The function releases a block of the heap.
pub(crate) const DEALLOCATOR_PARTS: &[&str] =
    &["free", "dealloc", "destroy", "destruct", "dtor", "release", "fclose"];
/// The function returns a new block of the heap.
pub(crate) const ALLOCATOR_PARTS: &[&str] = &["alloc", "strdup", "strndup"];
