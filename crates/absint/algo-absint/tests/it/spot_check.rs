// SPDX-License-Identifier: Apache-2.0
//! The runs that precede a TRUE refute wrong proofs, and no right ones.

use cfa::{Category, MachineModel, Property};
use cpa_core::Check;

/// For each of the `holes` in place of `@` in `body`, whether `spot_check` refutes the claim that
/// all checks of `main` hold.
fn refutes(body: &str, holes: [&str; 2]) -> [bool; 2] {
    holes.map(|hole| {
        let text = format!(
            "void reach_error(void); int main(int argc, char **argv) {{ {} }}",
            body.replace('@', hole)
        );
        let program = crate::load(&text, &Category::DEFAULT, MachineModel::LP64);
        let checks = Check::all(&program.checked, &Property::of(&Category::DEFAULT));
        let proved = checks.into_iter().flat_map(|check| check.targets).collect();
        algo_absint::spot_check(&program.checked, &proved).is_some()
    })
}

#[test]
fn an_assertion_on_an_input() {
    assert_eq!(refutes("if ((nondet_int() & 3) > @) reach_error();", ["3", "1"]), [false, true]);
}

#[test]
fn a_subscript_by_the_number_of_arguments() {
    assert_eq!(refutes("int a[@] = {0}; return a[argc & 1];", ["2", "1"]), [false, true]);
}

#[test]
fn an_access_after_free() {
    assert_eq!(refutes("char *p = calloc(1, 1); @; return *p;", ["", "free(p)"]), [false, true]);
}

#[test]
fn an_endless_loop() {
    assert_eq!(refutes("for (int i = 1;; i ^= @) argc /= i;", ["2", "1"]), [false, true]);
}
