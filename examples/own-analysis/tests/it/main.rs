// SPDX-License-Identifier: Apache-2.0
//! Runs the example.

#[test]
fn the_refined_analysis_proves_and_refutes() {
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_own-analysis"))
        .arg("lock.c")
        .output()
        .unwrap();
    let expected =
        "CEGAR: line 8: TRUE\nCEGAR: line 19: FALSE\nBAM: line 8: TRUE\nBAM: line 19: FALSE\n";
    assert_eq!(String::from_utf8_lossy(&[output.stdout, output.stderr].concat()), expected);
}
