// SPDX-License-Identifier: Apache-2.0
//! The constructs that the IR cannot express.

use std::fmt;
use std::sync::Arc;

use crate::{Behaviour, Behaviours};

/// What the [trap](Construct::Trap) at a call of `mprotect` says.
pub const PROTECTION: &str = "a change of the protection of other pages than those of one mapping";

/// The construct of an [`Unsupported`](crate::Op::Unsupported) edge. It displays as a noun phrase.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Construct {
    /// A call of the named function, which has no body and is not part of the C library.
    UndefinedCall(Arc<str>),
    /// A call of a function without a body that is given the address of a function.
    Callback {
        /// The called function.
        function: Arc<str>,
        /// The function that the called function may call.
        callback: Arc<str>,
    },
    /// A call of the named function of the C library, which has no model. It executes code of the
    /// program only through function pointers.
    UnmodelledCall(Arc<str>, Behaviours),
    /// The last case of a call through a pointer, in which it equals no function of a suitable
    /// type. Only undefined behaviour or a pointer from the environment leads there.
    InvalidCallee,
    /// The start of a thread by the models of the library. The analyses of [threads](crate::threads) pass
    /// over it; for all others it is an interfering call.
    Spawn,
    /// An operation after which code that is not analysed may run at any time, as an unknown interrupt handler does. That
    /// code may call every function and change all static storage, but the code that follows in the graph keeps its meaning. So a
    /// model of a library, which would go on as if nothing had happened, does not use it.
    Asynchronous(Arc<str>),
    /// Any other construct that may start a thread or let a handler run.
    Interfering(Box<Construct>),
    /// A call with the reason why it has no model, as a noun phrase: "a switch of contexts".
    Explained(Box<Construct>, Arc<str>),
    /// An access that may read or write any memory, but changes no variable and calls nothing.
    Access(Arc<str>),
    /// An operation with its ordinary effects that may end the execution instead, as an access to a protected page does.
    Trap(Arc<str>),
    /// Any other construct. The text is only ever shown.
    Other(Arc<str>),
}

impl Construct {
    /// Creates an [asynchronous](Self::Asynchronous) construct that the noun phrase `what`
    /// describes.
    pub fn asynchronous(what: impl Into<Arc<str>>) -> Self {
        Self::Asynchronous(what.into())
    }

    /// Whether functions of the program may run because of the construct, then or at any later
    /// time.
    pub fn may_interfere(&self) -> bool {
        matches!(
            self,
            Self::Callback { .. } | Self::Spawn | Self::Asynchronous(_) | Self::Interfering(_)
        )
    }

    /// Whether the construct [interferes](Self::may_interfere) only by writing memory that the call was given, as
    /// `fmemopen` does.
    pub fn only_writes_later(&self) -> bool {
        self.has_behaviour(Behaviour::WritesLater)
    }

    /// Whether functions of the program may run because of the construct, after its call has returned.
    pub fn calls_later(&self) -> bool {
        self.may_interfere() && !self.only_writes_later()
    }

    /// Whether the construct is a call that runs the functions which it is given only before it returns.
    pub fn calls_meanwhile(&self) -> bool {
        self.has_behaviour(Behaviour::CallsMeanwhile)
    }

    /// Whether the construct is a call that only removes memory which is shared with other processes.
    pub fn only_detaches(&self) -> bool {
        self.has_behaviour(Behaviour::OnlyDetaches)
    }

    /// Whether the construct is a call that is known to release no block of the heap.
    pub fn releases_no_block(&self) -> bool {
        self.has_behaviour(Behaviour::ReleasesNoBlock)
    }

    /// Whether the construct is a call of the C library that is taken to change only the variables of that
    /// library, and what its pointer arguments reach.
    pub fn keeps_to_arguments(&self) -> bool {
        matches!(self.innermost(), Self::UnmodelledCall(..))
            && !self.has_behaviour(Behaviour::MakesAnySystemCall)
            && self.is_call()
            && !self.may_jump()
            && !self.may_close_streams()
            && !self.calls_later()
    }

    /// Marks the construct as one after which functions of the program may run at any time.
    pub fn interfering(self) -> Self {
        if self.may_interfere() { self } else { Self::Interfering(self.into()) }
    }

    /// The construct without its `Interfering` and `Explained` wrappers.
    pub fn innermost(&self) -> &Self {
        match self {
            Self::Interfering(construct) | Self::Explained(construct, _) => construct.innermost(),
            _ => self,
        }
    }

    /// Whether the construct is a call of code outside the program that returns at most once.
    /// Unless it is [foreign](Self::is_foreign), such code changes the program's own storage only
    /// through addresses, and by calling functions whose addresses are taken. Any other construct
    /// may change everything.
    pub fn is_call(&self) -> bool {
        match self {
            Self::UnmodelledCall(..) => !self.has_behaviour(Behaviour::ReturnsTwice),
            Self::UndefinedCall(_) | Self::Callback { .. } | Self::InvalidCallee | Self::Spawn => {
                true
            }
            Self::Interfering(construct) | Self::Explained(construct, _) => construct.is_call(),
            Self::Asynchronous(_) | Self::Access(_) | Self::Trap(_) | Self::Other(_) => false,
        }
    }

    /// Whether the construct may run code that belongs neither to the program nor to the C library,
    /// as `dlopen` does. Such code can also name the program's variables and functions with
    /// external linkage.
    pub fn is_foreign(&self) -> bool {
        match self.innermost() {
            Self::UndefinedCall(name) => !name.starts_with("__builtin_"),
            Self::InvalidCallee => true,
            Self::UnmodelledCall(..) => self.has_behaviour(Behaviour::LinksCode),
            // Apart from its callback, that function is assumed to keep to its arguments.
            Self::Callback { .. } => false,
            Self::Spawn
            | Self::Interfering(_)
            | Self::Explained(..)
            | Self::Asynchronous(_)
            | Self::Access(_)
            | Self::Trap(_)
            | Self::Other(_) => false,
        }
    }

    /// Whether the construct is a call that may close a standard stream.
    pub fn may_close_streams(&self) -> bool {
        match self.innermost() {
            Self::UnmodelledCall(..) if self.has_behaviour(Behaviour::ClosesAllStreams) => true,
            // Like any function without a body, the code behind such a pointer frees nothing.
            Self::InvalidCallee => false,
            _ => self.is_foreign(),
        }
    }

    /// Whether the construct is a call that may go on at an earlier call of `setjmp` instead of
    /// returning.
    pub fn may_jump(&self) -> bool {
        self.is_foreign() || self.has_behaviour(Behaviour::Jumps)
    }

    /// Whether the construct is a call of a library function with `behaviour`.
    fn has_behaviour(&self, behaviour: Behaviour) -> bool {
        matches!(self.innermost(), Self::UnmodelledCall(_, known) if known.contains(behaviour))
    }
}

impl fmt::Display for Construct {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UndefinedCall(name) => write!(f, "call of '{name}', which has no body"),
            Self::Callback { function, callback } => {
                write!(f, "call of '{function}', which has no body and may call '{callback}'")
            }
            Self::UnmodelledCall(name, _) => {
                write!(f, "call of '{name}' of the C library, which is not modelled")
            }
            Self::InvalidCallee => {
                f.write_str("call through an invalid or incompatible function pointer")
            }
            Self::Spawn => f.write_str("the start of a thread whose code no analysis has covered"),
            Self::Interfering(construct) => construct.fmt(f),
            Self::Explained(construct, reason) => write!(f, "{construct} ({reason})"),
            Self::Asynchronous(text)
            | Self::Access(text)
            | Self::Trap(text)
            | Self::Other(text) => f.write_str(text),
        }
    }
}

impl<T: Into<Arc<str>>> From<T> for Construct {
    fn from(text: T) -> Self {
        Self::Other(text.into())
    }
}
