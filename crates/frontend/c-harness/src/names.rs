// SPDX-License-Identifier: Apache-2.0
//! What the name of a parameter or member suggests, where its type permits several roles.

use crate::words;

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
            let suffix = words::SUFFIXES.iter().find(|suffix| word.ends_with(**suffix));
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
        self.has(words::LENGTHS) && !self.has(&["skip"]) || self.is_capacity()
    }

    pub(crate) fn counts_bytes(&self) -> bool {
        self.has(words::BYTE_COUNTS)
    }

    /// Whether the name suggests a count of things that are larger than a byte, as `element_count` does.
    pub(crate) fn counts_records(&self) -> bool {
        let is_record = |word: &String| words::RECORDS.contains(&word.trim_end_matches('s'));
        self.0.iter().any(is_record) && !self.has(words::ARRAY_SIZES)
    }

    pub(crate) fn is_capacity(&self) -> bool {
        self.has(words::CAPACITIES)
    }

    pub(crate) fn is_position(&self) -> bool {
        self.has(words::POSITIONS) && !self.is_length()
    }

    /// Whether the name suggests that a last enumerator counts the others, and is no valid value.
    pub(crate) fn is_sentinel(&self) -> bool {
        self.has(words::SENTINELS)
    }

    /// Whether the name suggests a callback that delivers data.
    pub(crate) fn is_source(&self) -> bool {
        self.has(words::SOURCES)
    }

    /// Whether the name suggests a [source](Self::is_source), and not a handler or a setter such as `on_receive`.
    pub(crate) fn is_plain_source(&self) -> bool {
        self.is_source() && !self.has(words::CONSUMERS)
    }

    pub(crate) fn is_end(&self) -> bool {
        self.has(words::ARRAY_ENDS)
    }

    /// Whether the name suggests a pointer that moves through an array.
    pub(crate) fn is_cursor(&self) -> bool {
        self.has(words::CURSORS)
    }

    /// Whether the name suggests that a `void *` is an opaque handle, which is passed on rather
    /// than accessed.
    pub(crate) fn is_handle(&self) -> bool {
        self.has(words::HANDLES)
    }

    /// Whether the name suggests that a `const char *` is a null-terminated string, even if a
    /// length follows.
    pub(crate) fn is_text(&self) -> bool {
        self.has(words::TEXTS)
    }

    /// Whether this names the size of the array itself, as `dst_len` does, and not a count of
    /// things that may each have several elements, as `num_pixels` does.
    pub(crate) fn is_size_of(&self, array: &Name) -> bool {
        (self.has(words::ARRAY_SIZES) || self.is_capacity()) && self.refers_to(array)
    }

    /// Whether this names a length of, or a position in, the array: `num_items` or `nitems` for
    /// `items`, `len_a` for `array_a`.
    pub(crate) fn refers_to(&self, array: &Name) -> bool {
        let is_generic = |word: &&str| {
            [words::LENGTHS, words::CAPACITIES, words::POSITIONS]
                .iter()
                .any(|all| all.contains(word))
        };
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
        if has(words::REALLOCATOR_PARTS) {
            Some(Self::Reallocate)
        } else if has(words::DEALLOCATOR_PARTS) {
            Some(Self::Free)
        } else if has(words::ALLOCATOR_PARTS) && !name.ends_with("alloca") {
            Some(Self::Allocate)
        } else {
            None
        }
    }
}
