// SPDX-License-Identifier: Apache-2.0
//! A compact pre-order copy of a tree-sitter tree, which is smaller and faster to traverse.

use std::num::NonZeroU16;

use crate::grammar::GRAMMAR;

/// The kind of error nodes.
const ERROR: u16 = u16::MAX;

/// The stored data of a node.
struct NodeData {
    kind: u16,
    /// The field id within the parent; 0 if none.
    field: u8,
    named: bool,
    start: u32,
    end: u32,
    /// The index after this node's subtree.
    next: u32,
}

/// The first syntax error that tree-sitter reports.
pub(crate) struct ErrorSite {
    pub(crate) start: usize,
    pub(crate) end: usize,
    /// The missing token, if that is the error.
    pub(crate) missing: Option<String>,
}

pub(crate) struct Tree {
    nodes: Vec<NodeData>,
    pub(crate) site: Option<ErrorSite>,
}

/// A node of a [`Tree`].
#[derive(Clone, Copy)]
pub(crate) struct Node<'t> {
    tree: &'t Tree,
    at: u32,
}

impl PartialEq for Node<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.at == other.at
    }
}

impl Tree {
    pub(crate) fn new(tree: &tree_sitter::Tree) -> Self {
        let root = tree.root_node();
        let mut nodes: Vec<NodeData> = Vec::with_capacity(root.descendant_count());
        let mut open: Vec<usize> = Vec::new();
        let mut cursor = root.walk();
        'all: loop {
            let at = nodes.len();
            // tree-sitter takes long to find the field of an element of a long list, which has none.
            let is_element =
                open.last().is_some_and(|&parent| is_list(GRAMMAR.kind(nodes[parent].kind)));
            let field = if is_element { None } else { cursor.field_id() };
            nodes.push(raw(cursor.node(), field));
            if cursor.goto_first_child() {
                open.push(at);
                continue;
            }
            while !cursor.goto_next_sibling() {
                if !cursor.goto_parent() {
                    break 'all;
                }
                let parent = open.pop().expect("there is a parent");
                nodes[parent].next = position(nodes.len());
            }
        }
        // The subtree of a leaf ends at the next index.
        for (at, node) in nodes.iter_mut().enumerate() {
            node.next = node.next.max(position(at + 1));
        }
        let site = root.has_error().then(|| first_error(root));
        Tree { nodes, site }
    }

    pub(crate) fn root(&self) -> Node<'_> {
        Node { tree: self, at: 0 }
    }

    /// All nodes in pre-order.
    pub(crate) fn all(&self) -> impl Iterator<Item = Node<'_>> {
        (0..position(self.nodes.len())).map(|at| Node { tree: self, at })
    }
}

fn position(at: usize) -> u32 {
    u32::try_from(at).expect("fewer nodes than bytes, but for a few")
}

fn is_list(kind: &str) -> bool {
    matches!(kind, "initializer_list" | "translation_unit")
}

fn raw(node: tree_sitter::Node<'_>, field: Option<NonZeroU16>) -> NodeData {
    let field =
        field.map_or(0, |field| u8::try_from(field.get()).expect("the grammar has few fields"));
    let (start, end) = (position(node.start_byte()), position(node.end_byte()));
    NodeData { kind: node.kind_id(), field, named: node.is_named(), start, end, next: 0 }
}

/// Locates the first error in a tree that has one.
fn first_error(root: tree_sitter::Node<'_>) -> ErrorSite {
    let mut node = root;
    loop {
        let mut cursor = node.walk();
        let next = node.children(&mut cursor).find(|child| child.has_error() || child.is_missing());
        match next {
            Some(child)
                if !node.is_missing()
                    && (!(node.is_error() && child.is_error())
                        || child.end_byte() < node.end_byte()) =>
            {
                node = child;
            }
            _ => {
                let missing = node.is_missing().then(|| node.kind().to_owned());
                return ErrorSite { start: node.start_byte(), end: node.end_byte(), missing };
            }
        }
    }
}

impl<'t> Node<'t> {
    fn raw(self) -> &'t NodeData {
        &self.tree.nodes[self.at as usize]
    }

    pub(crate) fn kind_id(self) -> u16 {
        self.raw().kind
    }

    /// The name of the node's kind.
    pub(crate) fn kind(self) -> &'t str {
        GRAMMAR.kind(self.raw().kind)
    }

    pub(crate) fn is_named(self) -> bool {
        self.raw().named
    }

    pub(crate) fn is_error(self) -> bool {
        self.raw().kind == ERROR
    }

    pub(crate) fn start_byte(self) -> usize {
        self.raw().start as usize
    }

    pub(crate) fn end_byte(self) -> usize {
        self.raw().end as usize
    }

    /// Whether the node is the child of its parent in this field.
    pub(crate) fn is_in_field(self, field: &str) -> bool {
        self.raw().field == GRAMMAR.field(field)
    }

    /// Whether `other` is a descendant of this node.
    pub(crate) fn contains(self, other: Node<'_>) -> bool {
        self.at < other.at && other.at < self.raw().next
    }

    pub(crate) fn children(self) -> impl Iterator<Item = Node<'t>> {
        let end = self.raw().next;
        let first = (self.at + 1 < end).then_some(Node { at: self.at + 1, ..self });
        std::iter::successors(first, move |node| {
            let at = node.raw().next;
            (at < end).then_some(Node { at, ..*node })
        })
    }

    pub(crate) fn named_children(self) -> impl Iterator<Item = Node<'t>> {
        self.children().filter(|child| child.is_named())
    }

    pub(crate) fn first_named_child(self) -> Option<Node<'t>> {
        self.named_children().next()
    }

    /// The children in a field, which must be known to [`GRAMMAR`].
    pub(crate) fn children_by_field(self, field: &str) -> impl Iterator<Item = Node<'t>> {
        let field = GRAMMAR.field(field);
        self.children().filter(move |child| child.raw().field == field)
    }

    pub(crate) fn child_by_field(self, field: &str) -> Option<Node<'t>> {
        self.children_by_field(field).next()
    }
}
