// SPDX-License-Identifier: Apache-2.0
//! Polynomial invariants.

use crate::proves;

#[test]
fn products_of_halves_are_kept() {
    let text = |test: &str| {
        format!(
            "int main(void) {{ int x = __VERIFIER_nondet_int(), y = __VERIFIER_nondet_int(); assume(y >= 1);
            long long a = x, b = y, q = 0; while (b != 0) {{ check(q + a * b == (long long)x * y);
            if ({test}) {{ q = q + a; b = b - 1; }} a = 2 * a; b = b / 2; }} check(q == (long long)x * y);
            return 0; }}"
        )
    };
    assert!(proves(&text("b % 2 != 0")));
    assert!(!proves(&text("b % 4 != 0")));
    assert!(!proves(&text("b % 2 == 0")));
}

#[test]
fn a_geometric_sum() {
    let text = |least: &str| {
        format!(
            "int main(void) {{ int z = __VERIFIER_nondet_int(), k = __VERIFIER_nondet_int(); assume(z >= {least});
            long long x = 1, y = z, c = 1; while (c < k) {{ check(x * z - x - y + 1 == 0); c++; x = x * z + 1; y = y * z; }}
            x = x * (z - 1); check(1 + x - y == 0); return 0; }}"
        )
    };
    assert!(proves(&text("1")));
    // z - 1 may wrap around before it is extended.
    assert!(!proves(&text("(-2147483647 - 1)")));
}
