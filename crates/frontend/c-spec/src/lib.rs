// SPDX-License-Identifier: Apache-2.0
//! Specifies the effects of C functions declaratively.
//!
//! An entry says what a function reads, writes, returns, keeps, frees and calls back, and what it
//! requires of its arguments.
//!
//! [`library`] is the built-in table of the C library, and [`Specifications`] adds a user's entries
//! to it. [`installed`] has the entries of other libraries.
//! `docs/reference/specifications.md` explains the form.
//! This crate knows nothing of C's types: they come from a program's declarations when `c-libc`
//! expands an entry at a call.
//! A [`Fact`] is a further property of some functions, such as that they return twice.
//!
//! ```
//! use c_spec::{Clause, Specifications};
//!
//! let mut specifications = Specifications::default();
//! specifications.add("crc.spec", "checksum(data, size): reads data[size]; returns 0..255")?;
//! let entry = specifications.entry("checksum").unwrap();
//! assert_eq!(entry.parameters, ["data", "size"]);
//! assert!(matches!(entry.clauses[..], [Clause::Reads(_), Clause::Returns(_)]));
//! # Ok::<(), c_spec::Error>(())
//! ```

mod clauses;
mod entry;
mod expressions;
mod facts;
mod implicit;
pub mod installed;
mod items;
mod lexer;
pub mod library;
mod specifications;

pub use entry::{Alias, Arguments, Case, Clause, Entry, Expr, Extent, Keeping, Member, Operator};
pub use entry::{Inspection, Operand, Parts};
pub use entry::{Parameter, Place, Pointer, Resource, State, Storage, Structure, Timing, Value};
pub use facts::Fact;
pub use implicit::{Implicit, StandardStream};
pub use items::{Item, VERSION, parse, stated_version};
pub use lexer::{Error, Position};
pub use specifications::Specifications;
