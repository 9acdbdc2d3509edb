// SPDX-License-Identifier: Apache-2.0
//! What the name of a parameter or member suggests, where its type permits several roles.

const LENGTHS: &[&str] = &[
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
const SIZES: &[&str] = &["bytes", "len", "length", "size", "sz"];
const CAPACITIES: &[&str] = &["alloc", "allocated", "cap", "capacity"];
const POSITIONS: &[&str] =
    &["i", "idx", "index", "off", "offset", "pos", "position", "skip", "start", "used"];
const ENDS: &[&str] = &["end", "limit", "stop"];
const CURSORS: &[&str] = &["cur", "current", "cursor", "next", "pos", "position", "ptr"];
const HANDLES: &[&str] = &[
    "arg", "closure", "context", "cookie", "ctx", "handle", "opaque", "priv", "private", "self",
    "state", "stream", "ud", "user", "userdata",
];
const TEXTS: &[&str] = &["filename", "fmt", "format", "mode", "name", "path"];
const SOURCES: &[&str] =
    &["fetch", "fill", "get", "in", "input", "load", "read", "reader", "receive", "recv", "rx"];
const SINKS: &[&str] = &["emit", "log", "out", "output", "print", "put", "tx", "write", "writer"];
const CONSUMERS: &[&str] =
    &["complete", "done", "handle", "handler", "notify", "on", "process", "set"];
const SENTINELS: &[&str] = &["count", "last", "max", "num"];
/// The words that are often appended without a separator, as in `buflen`.
const SUFFIXES: [&str; 5] = ["length", "len", "size", "count", "end"];

/// An identifier as words in lower case: `dstLen2` is `dst`, `len`, `2`.
pub(crate) struct Name(Vec<String>);

impl Name {
    pub(crate) fn new(identifier: &str) -> Self {
        let continues = |a: &u8, b: &u8| {
            !(a.is_ascii_lowercase() && b.is_ascii_uppercase())
                && a.is_ascii_digit() == b.is_ascii_digit()
        };
        let mut words = Vec::new();
        for word in identifier.split('_').flat_map(|part| part.as_bytes().chunk_by(continues)) {
            let word = String::from_utf8_lossy(word).to_lowercase();
            let suffix = SUFFIXES.iter().find(|suffix| word.ends_with(**suffix));
            let (head, tail) = word.split_at(word.len() - suffix.map_or(0, |suffix| suffix.len()));
            words
                .extend([head, tail].into_iter().filter(|part| !part.is_empty()).map(String::from));
        }
        Self(words)
    }

    /// Whether the last word is in the list.
    pub(crate) fn ends_with(&self, list: &[&str]) -> bool {
        self.0.last().is_some_and(|word| list.contains(&word.as_str()))
    }

    /// Whether some word is in the list.
    pub(crate) fn has(&self, list: &[&str]) -> bool {
        self.0.iter().any(|word| list.contains(&word.as_str()))
    }

    pub(crate) fn is_length(&self) -> bool {
        // A `skip_count` is a position.
        self.has(LENGTHS) && !self.has(&["skip"]) || self.is_capacity()
    }

    pub(crate) fn is_capacity(&self) -> bool {
        self.has(CAPACITIES)
    }

    pub(crate) fn is_position(&self) -> bool {
        self.has(POSITIONS) && !self.is_length()
    }

    /// Whether the name suggests that a last enumerator counts the others, and is no valid value.
    pub(crate) fn is_sentinel(&self) -> bool {
        self.has(SENTINELS)
    }

    /// Whether the name suggests a callback that delivers data.
    pub(crate) fn is_source(&self) -> bool {
        self.has(SOURCES)
    }

    /// Whether the name suggests a [source](Self::is_source), and not a handler or a setter such as `on_receive`.
    pub(crate) fn is_plain_source(&self) -> bool {
        self.is_source() && !self.has(CONSUMERS)
    }

    /// Whether the name suggests a callback that only takes data.
    pub(crate) fn is_sink(&self) -> bool {
        // The word `send` is split like `s_end`.
        let sends = self.0.windows(2).any(|pair| pair == ["s", "end"]);
        (sends || self.has(SINKS)) && !self.is_source()
    }

    pub(crate) fn is_end(&self) -> bool {
        self.has(ENDS)
    }

    /// Whether the name suggests a pointer that moves through an array.
    pub(crate) fn is_cursor(&self) -> bool {
        self.has(CURSORS)
    }

    /// Whether the name suggests that a `void *` is an opaque handle, which is passed on rather
    /// than accessed.
    pub(crate) fn is_handle(&self) -> bool {
        self.has(HANDLES)
    }

    /// Whether the name suggests that a `const char *` is a null-terminated string, even if a
    /// length follows.
    pub(crate) fn is_text(&self) -> bool {
        self.has(TEXTS)
    }

    /// Whether this names the size of the array itself, as `dst_len` does, and not a count of
    /// things that may each have several elements, as `num_pixels` does.
    pub(crate) fn is_size_of(&self, array: &Name) -> bool {
        (self.has(SIZES) || self.is_capacity()) && self.refers_to(array)
    }

    /// Whether this names a length of, or a position in, the array: `num_items` or `nitems` for
    /// `items`, `len_a` for `array_a`.
    pub(crate) fn refers_to(&self, array: &Name) -> bool {
        let is_generic =
            |word: &&str| [LENGTHS, CAPACITIES, POSITIONS].iter().any(|all| all.contains(word));
        let stem: String =
            self.0.iter().map(String::as_str).filter(|word| !is_generic(word)).collect();
        let whole = array.0.concat();
        let matches = |word: &String| word.trim_end_matches('s') == stem.trim_end_matches('s');
        let is_quantity = self.is_length() || self.is_position();
        stem.strip_prefix('n') == Some(&whole)
            || (is_quantity && !stem.is_empty() && array.0.iter().chain([&whole]).any(matches))
    }
}

/// What a function without a body does with the heap.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum HeapFunction {
    Allocate,
    Reallocate,
    Free,
}

impl HeapFunction {
    /// Judges a function or a function pointer by its name, such as `xmalloc` or `free_fn`.
    pub(crate) fn named(name: &str) -> Option<Self> {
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
