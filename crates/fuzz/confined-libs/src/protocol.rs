// SPDX-License-Identifier: Apache-2.0
//! The messages between the helper and its parent, which runs the *program*.
//!
//! An address means the same on both sides. The helper's own memory lies from [`HELPER_START`] on, and
//! the program's below. Each side gets a copy of the other's memory when it first needs it, and the
//! changes travel with each transfer of control.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The lowest address of the helper's own memory.
pub const HELPER_START: u64 = 0x5000_0000_0000;
/// The shim calls hook number `n` by a jump to this address plus `n`, where nothing is mapped.
pub(crate) const FIRST_HOOK: u64 = 0x1000_0000;
/// The name under which an executable becomes the helper.
pub(crate) const HELPER_NAME: &str = "cpa-confined-libraries";
/// The size of the longest message, in bytes.
pub(crate) const MAX_MESSAGE: usize = 128 << 20;

/// The function of the shim that returns the size of a block of the helper's heap, [`NO_BLOCK`] or
/// [`FREED_BLOCK`].
pub const MEASURE_BLOCK: &str = "__cpa_measure_block";
/// Like [`MEASURE_BLOCK`], and frees the block.
pub const RELEASE_BLOCK: &str = "__cpa_release_block";
/// No block starts at the address.
pub const NO_BLOCK: u64 = u64::MAX;
/// The block has been freed before.
pub const FREED_BLOCK: u64 = u64::MAX - 1;

/// The first message to the helper, which answers with [`Loaded`].
#[derive(Serialize, Deserialize)]
pub(crate) struct Setup {
    /// The contents of the shared object.
    #[serde(with = "serde_bytes")]
    pub(crate) shim: Vec<u8>,
    pub(crate) folders: Vec<PathBuf>,
    pub(crate) hooks: Vec<String>,
    pub(crate) symbols: Vec<String>,
}

/// The definition of each symbol of the [`Setup`], or why nothing is loaded.
pub(crate) type Loaded = Result<Vec<Option<Export>>, String>;

/// A function or variable of a library.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Export {
    /// Its address, which is the same in each helper.
    pub address: u64,
    /// Whether it belongs to the C library.
    pub is_glibc: bool,
}

/// Bytes at an address.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Patch {
    /// The address of the first byte.
    pub address: u64,
    /// The bytes.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}

impl Patch {
    /// The shortest patch that turns `old` into `new`, which both stand for the bytes at `address`;
    /// `None` if they are equal.
    pub fn between(address: u64, old: &[u8], new: &[u8]) -> Option<Self> {
        /// Equal stretches of this length are skipped at once.
        const STRIDE: usize = 128;
        if old == new {
            return None;
        }
        let strides = || old.chunks(STRIDE).zip(new.chunks(STRIDE));
        let from = STRIDE * strides().position(|(old, new)| old != new)?;
        let to = STRIDE * (strides().rposition(|(old, new)| old != new)? + 1);
        let mut changed = (from..to.min(new.len())).filter(|&at| old[at] != new[at]);
        let first = changed.next()?;
        let last = changed.next_back().unwrap_or(first);
        Some(Self { address: address + first as u64, bytes: new[first..=last].to_vec() })
    }

    /// Changes the part of `copy`, which stands for the bytes at `start`, that the patch covers.
    pub fn apply_to(&self, start: u64, copy: &mut [u8]) {
        let from = self.address.max(start);
        let to =
            self.address.saturating_add(self.bytes.len() as u64).min(start + copy.len() as u64);
        if from < to {
            let bytes = &self.bytes[(from - self.address) as usize..(to - self.address) as usize];
            copy[(from - start) as usize..][..bytes.len()].copy_from_slice(bytes);
        }
    }
}

/// A message to the helper.
#[derive(Debug, Serialize, Deserialize)]
pub enum Request {
    /// Go back to the state after loading. It has no reply.
    Reset,
    /// Send a [`Reply::Piece`] for an access to the helper's memory.
    Fetch {
        /// The address of the access.
        address: u64,
        /// Its size in bytes.
        size: u64,
    },
    /// Go on after [`Reply::Needs`], with this part of the program's memory.
    Lend(Patch),
    /// Take over control.
    Run(Update, Action),
}

/// What the program has done since the libraries last ran.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Update {
    /// The addresses of the lent parts that the libraries must no longer use.
    pub withdrawn: Vec<u64>,
    /// Further parts of the program's memory. No two of them share a page.
    pub lent: Vec<Patch>,
    /// The writes to lent parts and to the helper's memory.
    pub written: Vec<Patch>,
    /// The state of the program's C library.
    pub context: Context,
}

/// The part of the state of the program's C library that the helper's must share.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Context {
    /// The number of the running thread; 0 for the main thread.
    pub thread: usize,
    /// The value of `errno`.
    pub errno: i32,
    /// The values of `stdin`, `stdout` and `stderr`.
    pub streams: [u64; 3],
    /// The value of `environ`.
    pub environment: u64,
}

/// What the libraries are to do.
#[derive(Debug, Serialize, Deserialize)]
pub enum Action {
    /// Start a call, perhaps within a callback of an earlier one.
    Call {
        /// The function.
        target: Target,
        /// The arguments, with the variable ones.
        arguments: Vec<Value>,
        /// How the function returns its result.
        result: Shape,
    },
    /// Go on with this result of the callback, hook or system call.
    Return(u64),
    /// Call this function in place of the callback or hook.
    Redirect(Target),
    /// Leave the innermost call, as a long jump does.
    Abandon,
}

/// A function in the helper.
#[derive(Debug, Serialize, Deserialize)]
pub enum Target {
    /// The one that the libraries know by this name.
    Linked(String),
    /// The one of glibc, even if the shim replaces it.
    Glibc(String),
    /// The one at this address.
    Address(u64),
}

/// What the calling convention must know of a type.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Shape {
    /// An integer or a pointer.
    Integer,
    /// A `double`, or a `float` in the low half of its word.
    Real,
    /// A `long double`, in two words.
    LongDouble,
    /// A structure. For each of its words, whether that holds only floating-point numbers.
    Record(Vec<bool>),
}

/// An argument.
#[derive(Debug, Serialize, Deserialize)]
pub struct Value {
    /// How it is passed.
    pub shape: Shape,
    /// Its bytes, in words of 64 bits.
    pub words: Vec<u64>,
}

impl Value {
    /// An integer or a pointer.
    pub fn integer(bits: u64) -> Self {
        Self { shape: Shape::Integer, words: vec![bits] }
    }
}

/// A message from the helper.
#[derive(Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The memory around a fetched address; `None` if nothing is there.
    Piece(Option<(Patch, PieceKind)>),
    /// A library accesses this address, which has not been lent.
    Needs(u64),
    /// The libraries hand over control.
    Stopped(Report),
}

/// What a piece of the helper's memory is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PieceKind {
    /// A whole block of the heap. Reports tell its changes until it is [dropped](Report::dropped).
    Block,
    /// A block that has been freed.
    Freed,
    /// Read-only memory.
    Constant,
    /// Other memory. The copy is valid until the libraries run again.
    Transient,
}

/// What the libraries have done since they got control.
#[derive(Debug, Serialize, Deserialize)]
pub struct Report {
    /// The writes to the pages of lent parts, and to fetched blocks.
    pub written: Vec<Patch>,
    /// The fetched blocks that are freed or no longer watched.
    pub dropped: Vec<u64>,
    /// The number of allocations and of their pages, which hints at the work.
    pub allocations: u32,
    /// The value of `errno`.
    pub errno: i32,
    /// Which of the nested calls has stopped, counted from 1. After a long jump within the
    /// libraries, it is not the innermost.
    pub depth: usize,
    /// Why it has stopped.
    pub event: Event,
}

/// Why the libraries hand over control.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Event {
    /// The call has returned these words, or has been abandoned.
    Returned(Vec<u64>),
    /// A library calls this address of the program.
    Callback(u64, Box<Frame>),
    /// A library calls the [hook](crate::Linking::hooks) with this name.
    Hook(String, Box<Frame>),
    /// A library makes the system call with this number and these arguments.
    SystemCall(i64, [u64; 6]),
    /// No library defines the target.
    Undefined,
    /// The processor has raised a fault.
    Crashed,
    /// The heap or the stacks of the helper are used up.
    Exhausted,
}

/// The places in which a function may have been given arguments.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Frame {
    /// The registers for integers and pointers.
    pub integers: [u64; 6],
    /// The registers for floating-point numbers.
    pub reals: [u64; 8],
    /// The first words on the stack.
    pub stack: [u64; 12],
}

/// The bytes of a message, after their number.
pub(crate) fn encode(message: &impl Serialize) -> Vec<u8> {
    const HEADER: usize = size_of::<u32>();
    let mut bytes = Vec::with_capacity(256);
    bytes.resize(HEADER, 0);
    postcard::to_extend(message, &mut bytes).expect("a vector has room");
    let length = (bytes.len() - HEADER) as u32;
    bytes[..HEADER].copy_from_slice(&length.to_le_bytes());
    bytes
}
