// SPDX-License-Identifier: Apache-2.0
//! Bit-blasts word-level circuits lazily into an incremental SAT solver.
//!
//! A [`Circuit`] is a hash-consed graph of words of up to 64 bits, simplified by constant propagation
//! and by an interval and a residue set for each word. A [`Solver`] bit-blasts only the cone of
//! influence of its queries. Unlike the terms of `smt`, words are never normalised: building one takes
//! about constant time.
//!
//! ```
//! use sat_circuit::{Answer, Circuit, Op, Solver};
//!
//! let mut circuit = Circuit::default();
//! let (x, three, one) = (circuit.input(0, 8), circuit.constant(3, 8), circuit.constant(1, 8));
//! let product = circuit.apply(Op::Mul, x, three);
//! let is_inverse = circuit.apply(Op::Eq, product, one);
//! let Answer::Sat(mut model) = Solver::default().check(&circuit, &[is_inverse], None) else { panic!() };
//! assert_eq!(model.value(&circuit, x), 171);
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `circuit`, `facts` | words, their semantics and their abstract values |
//! | `arithmetic`, `structure` | rewriting |
//! | `bit_blasting`, `gates`, `sat` | words to gates, gates to clauses, CaDiCaL |

mod arithmetic;
mod bit_blasting;
mod circuit;
mod facts;
mod gates;
mod sat;
mod structure;

pub use bit_blasting::{Answer, Solver};
pub use circuit::{Circuit, Kind, Model, Op, Word};
pub use facts::Facts;
pub use sat::{Literal, Sat};
