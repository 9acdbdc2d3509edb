#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tree-sitter-c 0.24.2 makes a sign part of the adjacent number, so white space changes precedence.
# C reads `-1[p]` as `-(1[p])`. Seen, without an error node: "-1[p] subscript_expression -1", but
# "- 1[p] unary_expression 1[p]".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -m pip install --quiet --target packages tree-sitter==0.25.2 tree-sitter-c==0.24.2
PYTHONPATH=packages python3 - <<'PYTHON'
import tree_sitter, tree_sitter_c

def outermost(expression):
    parser = tree_sitter.Parser(tree_sitter.Language(tree_sitter_c.language()))
    root = parser.parse(f"void f(int *p, int i) {{ {expression}; }}".encode()).root_node
    assert not root.has_error
    node = root.children[0].child_by_field_name("body").named_children[0].children[0]
    found = node.type, node.child_by_field_name("argument").text.decode()
    print(expression, *found)
    return found

assert outermost("-1[p]") == ("subscript_expression", "-1")
assert outermost("- 1[p]") == ("unary_expression", "1[p]")
PYTHON
