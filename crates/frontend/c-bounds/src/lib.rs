// SPDX-License-Identifier: Apache-2.0
//! Which pointers may be derived from a member array, and so may reach only that array (C17 6.5.6p8).
//!
//! ```c
//! struct job { char name[8]; struct job *next; };
//! void clear(char *to, int count) { while (count--) *to++ = 0; }   // `to` is a bounded variable
//! clear(job->name, 9);                                             // the ninth store fails
//! option->text = job->name;                                        // all members `text` form a bounded class
//! option->text[8] = 0;                                             // this store fails too
//! ```
//!
//! A *holder* is something in which a program keeps a pointer. An automatic variable whose address is not taken
//! is a holder of its own. All other holders are grouped into *classes*: static variables, members, elements,
//! the results of functions, and the arguments of functions that are called through pointers. A holder is *bounded* if
//! a pointer into a member array may get there, and may go on from there to an access. The analysis ignores the order of statements.
//!
//! C programs customarily leave a member on purpose. So each expression that selects a member array or a row first gets
//! a [`Reach`], which is read from the lengths and strides that go with it.
//!
//! | Module | Contents |
//! |---|---|
//! | `structures` | layouts, and the place of a member in them |
//! | `references` | the definitions and the readers of variables |
//! | `measures` | what a length, a stride or an end is made from |
//! | `blocks` | what may follow a structure in its block of memory |
//! | `uses` | the uses of the address of an array, with their measures |
//! | `evidence` | whether those measures point beyond the array |
//! | `reaches` | the [`Reach`] of each member array and row |
//! | `derivation` | what the value of one expression is computed from |
//! | `signatures` | the types of pointers and functions by which holders are told apart |
//! | `holders` | the holder that an expression denotes |
//! | `assignments` | the assignments, arguments and results that move pointers between holders |
//! | `library` | the pointers that the library hands back or loads |
//! | `aliases` | the sets of holders that may be the same memory |
//! | `flows` | [`Flows`], the member arrays that reach each holder |

mod aliases;
mod assignments;
mod blocks;
mod derivation;
mod evidence;
mod flows;
mod holders;
mod library;
mod measures;
mod reaches;
mod references;
mod signatures;
mod structures;
mod uses;

pub use aliases::AliasSet;
pub use derivation::{
    Derivation, Derivations, is_named_array, named_member, pointer_operand, without_casts,
};
pub use flows::{Arrays, Candidate, ClassId, Flows, Origin, OriginId, Store};
pub use library::Access;
pub use reaches::Reach;
