// SPDX-License-Identifier: Apache-2.0
//! What an [`Executable`](crate::Executable) takes from installed libraries, whose machine code runs
//! as it is.

use std::collections::BTreeMap;
use std::sync::Arc;

use cfa::FuncId;

/// The symbols that installed libraries define for a program, with their addresses. A function of
/// the C library has none, since it is looked up only when it is called.
pub type InstalledAddresses = BTreeMap<String, Option<u64>>;

/// The interface between a program and its installed libraries.
#[derive(Clone, Default)]
pub struct InstalledSymbols {
    /// What the libraries define.
    pub addresses: InstalledAddresses,
    /// The types in each call of a library.
    pub prototypes: Vec<Prototype>,
    /// The functions of the program that a library can call: they take and return no structures. Each has
    /// its declared parameters; a further one in the module is for its variable arguments.
    pub callbacks: BTreeMap<FuncId, Vec<Passing>>,
}

impl InstalledSymbols {
    /// The symbol that stands for the target of a pointer into a library.
    pub const POINTER: &str = "__cpa_installed_pointer";

    /// Whether the program uses more of installed libraries than functions of the C library.
    pub fn has_addresses(&self) -> bool {
        self.addresses.values().any(Option::is_some)
    }
}

/// The types in one call of a library.
///
/// In the module, the call has further arguments after its own: the address for a result that is no
/// scalar, the pointer of an indirect call, and last the position of the prototype in its list.
#[derive(Clone)]
pub struct Prototype {
    /// The function, or [`InstalledSymbols::POINTER`].
    pub symbol: Arc<str>,
    /// The arguments, with the variable ones.
    pub parameters: Vec<Passing>,
    /// The result; an integer if there is none.
    pub result: Passing,
}

/// How a value is passed on x86-64.
#[derive(Clone)]
pub enum Passing {
    /// An integer or a pointer.
    Integer,
    /// The bits of a `float` or a `double`.
    Real,
    /// A `va_list`.
    List,
    /// A `long double`. The module passes its address.
    LongDouble,
    /// A structure, a union or a complex number. The module passes its address.
    Record {
        /// The size in bytes.
        size: u64,
        /// For each word of 64 bits, whether it goes into a floating-point register.
        are_real: Vec<bool>,
    },
}
