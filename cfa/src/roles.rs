// SPDX-License-Identifier: Apache-2.0
//! What variables, objects and functions are for. Their names are only for display.

use std::sync::Arc;

/// What a variable or an object holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Hash)]
pub enum Role {
    /// A variable or object without a special role.
    #[default]
    Ordinary,
    /// An object with static storage that is declared in a function.
    StaticLocal,
    /// The characters of a string literal.
    StringLiteral,
    /// `errno`.
    Errno,
    /// State of the C library other than `errno`, such as `optind` or the rounding mode.
    Library,
    /// The processor's interrupt mask.
    InterruptMask,
    /// Generated state of which each thread has its own.
    PerThread,
    /// A pointer that is kept only so that its object does not count as leaked.
    LeakRoot,
    /// A static variable of the code that is generated for contracts.
    ContractState,
    /// The address of the new object whose arbitrary contents a havoc copies.
    HavocSource,
    /// The address of a new object of the library, which the program reaches only through unmodelled
    /// pointers. Its contents are no inputs.
    UnmodelledObject,
    /// A number on its way to a member of a union. A pointer in another member is invalid afterwards.
    VariantNumber,
    /// The size in bytes of the member array that bounds a pointer, or 0 if only its object does.
    MemberSize,
    /// What a proof knows about the member arrays into which stored pointers may lead.
    StoredBounds,
}

/// What a function is for.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum FunctionRole {
    /// A function without a special role.
    #[default]
    Ordinary,
    /// The function runs handlers. A call of it is a point at which the program may be interrupted.
    Dispatcher,
    /// A wrapper that calls a function and checks it against a contract.
    Enforcement(Contract),
    /// A stand-in for a function, which does whatever the contract permits.
    Replacement(Contract),
    /// The function is an operation on threads, of which the models of the library are made.
    Primitive(crate::threads::Primitive),
}

impl FunctionRole {
    /// The contract that is enforced, or that replaces calls.
    pub fn contract(&self) -> Option<&Contract> {
        match self {
            Self::Ordinary | Self::Dispatcher | Self::Primitive(_) => None,
            Self::Enforcement(contract) | Self::Replacement(contract) => Some(contract),
        }
    }
}

/// The claim that a function satisfies a contract.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Contract {
    /// The name of the function.
    pub function: Arc<str>,
    /// The name of the function that has the contract; usually the same.
    pub owner: Arc<str>,
    /// A digest of the preprocessed text of the contract.
    pub digest: Arc<str>,
}

/// `FUNCTION`, or `FUNCTION/CONTRACT`.
impl std::fmt::Display for Contract {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.function == self.owner {
            f.write_str(&self.function)
        } else {
            write!(f, "{}/{}", self.function, self.owner)
        }
    }
}
