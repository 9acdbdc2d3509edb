// SPDX-License-Identifier: Apache-2.0
//! Inline assembly: only effects beyond the operands are unsupported.

use cfa::Op;

fn unsupported(assembly: &str) -> usize {
    let program = crate::load(&format!(
        "int main(void) {{ int x = 1, y = 2; {assembly}; L: return x + y; }}"
    ));
    program.edges.iter().filter(|edge| matches!(edge.op, Op::Unsupported { .. })).count()
}

#[test]
fn no_op_assembly() {
    for text in [
        "__asm__ __volatile__(\"\" : : : \"memory\")",
        "asm(\"nop\")",
        "asm volatile(\"rep; nop\" ::: \"memory\")",
        "asm volatile(\" mfence\\n\\t\" \"pause\")",
    ] {
        assert_eq!(unsupported(text), 0, "{text}");
    }
    for text in ["asm(\"hlt\")", "asm(\"nop; ud2\")"] {
        assert_eq!(unsupported(text), 1, "{text}");
    }
}
