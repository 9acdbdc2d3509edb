// SPDX-License-Identifier: Apache-2.0
//! Cached ids of the node kinds and fields of tree-sitter-c.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;
use tree_sitter::Language;

/// The grammar of C.
pub(crate) static GRAMMAR: LazyLock<Grammar> = LazyLock::new(Grammar::new);

pub(crate) struct Grammar {
    pub(crate) language: Language,
    kinds: Vec<Box<str>>,
    fields: FxHashMap<&'static str, u8>,
}

/// The fields that the front end queries.
const FIELDS: [&str; 30] = [
    "alternative",
    "argument",
    "arguments",
    "body",
    "condition",
    "consequence",
    "declarator",
    "designator",
    "end",
    "field",
    "function",
    "index",
    "initializer",
    "label",
    "left",
    "member",
    "name",
    "operator",
    "parameters",
    "right",
    "size",
    "start",
    "symbol",
    "type",
    "underlying_type",
    "update",
    "value",
    "assembly_code",
    "output_operands",
    "input_operands",
];

impl Grammar {
    fn new() -> Self {
        let language: Language = tree_sitter_c::LANGUAGE.into();
        let kinds = (0..language.node_kind_count())
            .map(|id| {
                u16::try_from(id)
                    .ok()
                    .and_then(|id| language.node_kind_for_id(id))
                    .unwrap_or("")
                    .into()
            })
            .collect();
        let id = |name: &'static str| {
            (
                name,
                language
                    .field_id_for_name(name)
                    .map_or(0, |id| u8::try_from(id.get()).expect("the grammar has few fields")),
            )
        };
        let fields = FIELDS.into_iter().map(id).collect();
        Self { language, kinds, fields }
    }

    /// The name of a node kind.
    pub(crate) fn kind(&self, id: u16) -> &str {
        // Error nodes have ids outside the table.
        self.kinds.get(usize::from(id)).map_or("ERROR", |kind| kind)
    }

    /// The names of all node kinds, ordered by id.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = &str> {
        self.kinds.iter().map(|kind| &**kind)
    }

    /// The id of a field, which must be in [`FIELDS`].
    pub(crate) fn field(&self, name: &str) -> u8 {
        self.fields[name]
    }
}
