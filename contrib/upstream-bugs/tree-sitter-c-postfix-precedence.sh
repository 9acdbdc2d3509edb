#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tree-sitter-c 0.24.2 binds unary minus tighter than postfix `++`, and thereby tighter than any
# postfix operator after it. In C the minus is outermost. Seen, without an error node:
# "-i++ update_expression -i" and "-i++[p] subscript_expression -i++".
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

assert outermost("-i++") == ("update_expression", "-i")
assert outermost("-i++[p]") == ("subscript_expression", "-i++")
PYTHON
