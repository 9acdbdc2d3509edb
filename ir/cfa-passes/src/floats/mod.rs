// SPDX-License-Identifier: Apache-2.0
//! The floating-point results that a program does not determine. Each pass replaces them by havocked variables.
//!
//! ```
//! let text = "float input(void); int main(void) { return input() * 2 > 1; }".into();
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text }], &Default::default())?;
//! let mut module = program.derivation.module.clone();
//! let edges = module.graph.edges.len();
//! cfa_passes::floats::fast_math::havoc_results(&mut module);
//! assert!(module.graph.edges.len() > edges);
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Module | Results |
//! |---|---|
//! | [`nans`] | the sign and the payload of a NaN |
//! | [`fast_math`] | all of them, if the compiler need not follow IEEE 754 |

pub mod fast_math;
pub mod nans;
