// SPDX-License-Identifier: Apache-2.0
//! The objects of an execution.
//!
//! The address space is divided into *windows* (see [`Layout`]), and each object has one of its own. So the high
//! bits of a pointer name its object, however the program copies or computes it, and no shadow memory
//! is needed. An access checks one entry of a table. As under AddressSanitizer, the window of a dead
//! object waits in a quarantine before it is used again.
//!
//! An object lies at a pseudo-random offset in its window. A pointer that strays into another window
//! therefore misses the object there, unless that is very large.
//!
//! An object has storage only for the prefix that has been accessed, so a large buffer costs what the
//! program uses of it. An undo log takes memory back to a checkpoint. Parts of an object may have a
//! [`Protection`] of their own.

mod foreign;
mod pages;
mod processes;
mod variants;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::ops::Range;

use cfa::{Fault, ObjectId, Scope};
use cfa_passes::{Executable, Storage, World};

pub(crate) use self::foreign::Foreign;
pub use self::foreign::{ForeignOwner, ForeignPiece};
pub use self::pages::Protection;
pub(crate) use self::processes::MemoryImage;
use crate::code::Code;
use crate::failure::{Resource, Stop};
use crate::instruction::Pc;
use crate::layout::{FIRST_WINDOW, Layout};
use crate::observer::{Alarm, MemoryEvent, SharedObserver};

/// The value of a pointer.
pub type Address = u64;

/// The maximum number of bytes of one object that are backed by host memory. `MAX_TOTAL_BYTES`
/// limits the sum over all objects.
const MAX_STORED_BYTES: u64 = 64 << 20;
const MAX_TOTAL_BYTES: usize = 512 << 20;
/// How many dead stack objects keep their address ranges before a range is reused.
/// `HEAP_QUARANTINE` applies to the heap.
const STACK_QUARANTINE: usize = 512;
const HEAP_QUARANTINE: usize = 1 << 17;
/// A dead object keeps a buffer of up to this many bytes for the next object that reuses its
/// address range.
const MAX_KEPT_BUFFER: usize = 1024;
/// The number of leading bytes of a new object that are backed by host memory at once. The rest is
/// backed on demand.
const INITIAL_BYTES: u64 = 256;

/// The uninitialised bytes of locals, as with gcc's `-ftrivial-auto-var-init=pattern`.
pub(crate) const STACK_PATTERN: u8 = 0xfe;
/// The byte with which the start of an uninitialised heap block is filled, as by AddressSanitizer.
/// The rest of the block is 0 here.
const HEAP_PATTERN: u8 = 0xbe;
const HEAP_PATTERN_BYTES: u64 = 4096;

/// Where an object comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Kind {
    /// No object occupies this window of the address space.
    #[default]
    None,
    /// An object with static storage duration.
    Static(ObjectId),
    /// A variable that no file defines, so that its contents are unknown.
    Undefined(ObjectId),
    /// A local object, with its identifier if the module declares the object.
    Stack(Option<ObjectId>),
    /// A block from `malloc` or a related function.
    Heap,
    /// An object that belongs to the C library. The noun phrase describes the object, such as "a
    /// stream".
    Library(&'static str),
    /// This window of the address space continues the large object that starts in the window with
    /// the given number.
    Continuation(u32),
}

impl Kind {
    /// A `FILE`, which can leak like a block of the heap.
    pub const STREAM: Self = Self::Library("a stream");
    /// Stands for a `va_list` of an installed library. It has no bytes, and an access ends the run.
    pub const FOREIGN_LIST: Self = Self::Library("a list of arguments");
    /// Stands for a library or a symbol that the dynamic linker has found. An access ends the run.
    pub const LINKED: Self = Self::Library("an object of the dynamic linker");
}

/// What a new object holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Contents {
    /// Zeros.
    Zeroed,
    /// A fixed byte pattern that stands for uninitialised memory.
    Uninitialised,
}

#[derive(Clone, Default)]
pub(crate) struct Object {
    /// The leading bytes of the object, extended on demand; all later bytes equal `padding`. Empty
    /// if the object is dead.
    bytes: Vec<u8>,
    pub(crate) address: Address,
    /// The same as `address`, or 0 if loads must take the slow path.
    start_for_loads: Address,
    pages: Option<Box<pages::Pages>>,
    /// Whether the object is writable and need not be saved to the undo log first.
    is_ready_for_writes: bool,
    pub(crate) is_constant: bool,
    pub(crate) is_live: bool,
    /// The value of all bytes of the object beyond the stored prefix `bytes`.
    padding: u8,
    variants: variants::Variants,
    pub(crate) size: u64,
    pub(crate) kind: Kind,
    /// The instruction that started the lifetime of the object. `ended_at` is the instruction that
    /// ended the lifetime.
    pub(crate) created_at: Option<Pc>,
    pub(crate) ended_at: Option<Pc>,
}

/// An access or a deallocation that fails a check.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct InvalidAccess {
    pub(crate) fault: Fault,
    pub(crate) address: Address,
    /// The number of bytes; 0 for a deallocation.
    pub(crate) size: u64,
    /// The window of the object that the pointer is derived from, if that is known.
    pub(crate) window: Option<usize>,
    layout: Layout,
}

impl InvalidAccess {
    /// Counts a read beyond the object of `pointer` as a write, for a function that reads the
    /// object in order to update it.
    pub fn count_as_update_of(&mut self, pointer: Address) {
        let is_same_object = self.layout.window_of(self.address) == self.layout.window_of(pointer);
        if self.fault == Fault::OutOfBoundsRead && is_same_object {
            self.fault = Fault::OutOfBoundsWrite;
        }
    }
}

/// A state to which memory can go back.
#[derive(Clone, Copy, Default)]
pub(crate) struct MemoryCheckpoint {
    windows: usize,
    log_length: usize,
    stored_bytes: usize,
}

/// The memory of the interpreted program: its static, stack and heap objects, with checked accesses
/// and rollback to checkpoints.
pub struct Memory {
    pub(crate) layout: Layout,
    /// Whether uninitialised bytes have a pattern. Otherwise they are 0, as in a replay.
    has_patterns: bool,
    /// The objects, indexed by their window of the address space. The entries from `windows` on are
    /// unused, and only keep their buffers.
    objects: Vec<Object>,
    windows: usize,
    dead_locals: VecDeque<u32>,
    dead_blocks: VecDeque<u32>,
    /// The earlier states of the objects that have changed since a checkpoint.
    undo_log: Vec<(usize, Object)>,
    /// The number of windows at the latest checkpoint.
    old_windows: usize,
    /// The length of the undo log at the latest checkpoint.
    old_log_length: usize,
    stored_bytes: usize,
    /// The instruction on whose behalf objects are created and ended.
    pub(crate) site: Option<Pc>,
    /// The bytes that have been filled or copied in bulk since this was last reset.
    pub(crate) moved_bytes: u64,
    /// The address ranges of the array members of structures that the current library call has as
    /// arguments, as in `strcpy(s.name, t)`.
    pub(crate) members: Vec<Range<Address>>,
    /// The first access of the current library call that has overrun a watched member array but
    /// stayed within the object.
    pub(crate) overrun: Option<Overrun>,
    /// The observers of the machine. They are kept here to see the accesses of the library.
    pub(crate) observers: Vec<SharedObserver>,
    /// The alarms of the observers that the machine has not recorded yet.
    pub(crate) alarms: RefCell<Vec<Alarm>>,
    /// The memory of the installed libraries, once the program uses any.
    pub(crate) foreign: Option<Box<Foreign>>,
    /// Whether an access that a [`Protection`] forbids would kill the process now. If not, it ends the run.
    pub are_page_faults_fatal: bool,
}

/// An access that starts in a member array, and ends behind it.
#[derive(Clone, Copy)]
pub(crate) struct Overrun {
    pub(crate) fault: Fault,
    /// The number of bytes from the pointer argument to the end of the member array. The access
    /// would take `needed` bytes.
    pub(crate) room: u64,
    pub(crate) needed: u64,
}

impl Memory {
    /// The size in bytes of the largest object. Only the start of so large an object can be accessed.
    pub const MAX_OBJECT_SIZE: u64 = 16 << 30;

    /// Creates a memory that holds the program's objects with static storage duration. All are
    /// writable until they are [sealed](Self::seal).
    pub(crate) fn new(code: &Code) -> Self {
        let Executable { module, symbols, world, .. } = &*code.executable;
        let layout = code.layout;
        let mut objects = vec![Object::default(); FIRST_WINDOW];
        for (index, declared) in module.objects.iter().enumerate() {
            let (id, storage) = (ObjectId::new(index), Storage::Object(ObjectId::new(index)));
            let is_undefined = symbols.undefined.contains(&storage)
                && !symbols.library_variables.values().any(|&own| own == storage);
            objects.push(Object {
                bytes: declared.table.as_ref().map_or(Vec::new(), |table| table.bytes.clone()),
                address: code.addresses[index],
                start_for_loads: code.addresses[index],
                is_ready_for_writes: true,
                is_live: true,
                size: declared.size,
                kind: match declared.scope {
                    Scope::Local(_) => Kind::None,
                    Scope::Global if is_undefined => Kind::Undefined(id),
                    Scope::Global => Kind::Static(id),
                },
                ..Object::default()
            });
            let kind = Kind::Continuation(objects.len() as u32 - 1);
            objects.resize(
                objects.len() + layout.windows_for(declared.size) - 1,
                Object { kind, ..Object::default() },
            );
        }
        Self {
            layout,
            has_patterns: *world == World::Concrete,
            windows: objects.len(),
            stored_bytes: objects.iter().map(|object| object.bytes.len()).sum(),
            objects,
            dead_locals: VecDeque::new(),
            dead_blocks: VecDeque::new(),
            undo_log: Vec::new(),
            old_windows: 0,
            old_log_length: 0,
            site: None,
            moved_bytes: 0,
            members: Vec::new(),
            overrun: None,
            observers: Vec::new(),
            alarms: RefCell::default(),
            foreign: None,
            are_page_faults_fatal: false,
        }
    }

    /// Makes the constants among the declared objects read-only.
    pub(crate) fn seal(&mut self, code: &Code) {
        for (object, &address) in code.executable.module.objects.iter().zip(&code.addresses) {
            if object.constant {
                self.protect(address);
            }
        }
    }

    /// Makes the object that starts at an address read-only.
    pub fn protect(&mut self, address: Address) {
        let object = self.object_mut(self.layout.window_of(address));
        (object.is_constant, object.is_ready_for_writes) = (true, false);
    }

    /// Whether a pointer is derived from an object that is read-only as a whole.
    pub fn is_constant(&self, pointer: Address) -> bool {
        self.window_of_object(pointer).is_some_and(|window| self.objects[window].is_constant)
    }

    /// The fast path of a load: the `N` bytes at `address` in the object of `pointer`. `None` if
    /// they are not within the object's stored bytes, so that the slow path must decide.
    #[inline(always)]
    pub(crate) fn load_quickly<const N: usize>(
        &self,
        pointer: Address,
        address: Address,
    ) -> Option<[u8; N]> {
        let object = self.objects.get(self.layout.window_of(pointer))?;
        let offset = address.wrapping_sub(object.start_for_loads) as usize;
        object.bytes.get(offset..)?.first_chunk().copied()
    }

    /// The `N` writable bytes at `address` in the object of `pointer`; `None` if the write needs
    /// more than a bounds check.
    #[inline(always)]
    pub(crate) fn store_quickly<const N: usize>(
        &mut self,
        pointer: Address,
        address: Address,
    ) -> Option<&mut [u8; N]> {
        let object = self
            .objects
            .get_mut(self.layout.window_of(pointer))
            .filter(|it| it.is_ready_for_writes && it.pages.is_none())?;
        let offset = address.wrapping_sub(object.address) as usize;
        object.bytes.get_mut(offset..)?.first_chunk_mut()
    }

    #[inline]
    pub(crate) fn object(&self, window: usize) -> &Object {
        &self.objects[window]
    }

    /// The live objects with their windows.
    pub(crate) fn live_objects(&self) -> impl Iterator<Item = (usize, &Object)> {
        let objects = self.objects[..self.windows].iter().enumerate();
        objects
            .filter(|(_, it)| it.is_live && !matches!(it.kind, Kind::None | Kind::Continuation(_)))
    }

    /// Bytes that are equal at two points of a run only if all writable objects are.
    pub(crate) fn image(&self) -> Vec<u8> {
        let mut image = Vec::new();
        for (_, object) in self.live_objects().filter(|(_, object)| !object.is_constant) {
            for number in [object.address, object.size, object.bytes.len() as u64] {
                image.extend(number.to_le_bytes());
            }
            // The members of a stream after its flags only mirror the state of the library.
            let length = if object.kind == Kind::STREAM { 4 } else { usize::MAX };
            image.extend(&object.bytes[..length.min(object.bytes.len())]);
            image.push(object.padding);
        }
        image
    }

    /// The window of the object that a pointer is derived from.
    #[inline(always)]
    pub(crate) fn window_of_object(&self, pointer: Address) -> Option<usize> {
        let window = self.layout.window_of(pointer);
        let Some(object) = self.objects[..self.windows].get(window) else {
            return if self.is_foreign(pointer) { self.piece_at(pointer) } else { None };
        };
        match object.kind {
            Kind::None => None,
            Kind::Continuation(first) => Some(first as usize),
            _ => Some(window),
        }
    }

    /// The address, the size in bytes and the kind of the live object that a pointer is derived from.
    pub fn extent(&self, pointer: Address) -> Option<(Address, u64, Kind)> {
        let object = &self.objects[self.window_of_object(pointer)?];
        object.is_live.then_some((object.address, object.size, object.kind))
    }

    /// Like [`Self::extent`], but also for an object whose lifetime has ended.
    pub fn origin(&self, pointer: Address) -> Option<(Address, u64, Kind)> {
        let object = &self.objects[self.window_of_object(pointer)?];
        Some((object.address, object.size, object.kind))
    }

    /// Whether `pointer` is at most `margin` bytes outside its object. True for a pointer without
    /// an object.
    #[inline(always)]
    pub(crate) fn is_near(&self, pointer: Address, margin: u64) -> bool {
        let Some(object) = self.objects.get(self.layout.window_of(pointer)) else { return true };
        pointer.wrapping_sub(object.address).wrapping_add(margin) <= object.size + 2 * margin
            || !matches!(object.kind, Kind::Static(_) | Kind::Stack(_) | Kind::Heap)
    }

    /// Whether two pointers are not known to have different objects.
    #[inline(always)]
    pub(crate) fn may_have_same_object(&self, left: Address, right: Address) -> bool {
        self.layout.window_of(left) == self.layout.window_of(right)
            || !self.are_unrelated(left, right)
    }

    #[cold]
    fn are_unrelated(&self, left: Address, right: Address) -> bool {
        // A pointer that is outside the object of its window may have strayed there from the other object.
        // The linker may place a symbol that no file defines within another object.
        let has_strayed = |pointer: Address| match self.window_of_object(pointer) {
            Some(window) => {
                let object = &self.objects[window];
                pointer.wrapping_sub(object.address) > object.size
                    || matches!(object.kind, Kind::Undefined(_))
                    || self.is_foreign(pointer)
            }
            None => pointer != 0,
        };
        self.window_of_object(left) != self.window_of_object(right)
            && !has_strayed(left)
            && !has_strayed(right)
    }

    /// Whether two addresses lie in different objects on the stack. They are much further apart than real ones.
    pub(crate) fn are_different_locals(&self, left: Address, right: Address) -> bool {
        let is_local = |address| {
            self.objects
                .get(self.layout.window_of(address))
                .is_some_and(|it| matches!(it.kind, Kind::Stack(_)))
        };
        self.layout.window_of(left) != self.layout.window_of(right)
            && is_local(left)
            && is_local(right)
    }

    /// Checks that `size` bytes at `address` lie in the live object of `pointer`, and that the
    /// object is writable if `is_write`. Returns the object's window and the offset within the
    /// object.
    pub fn check(
        &self,
        pointer: Address,
        address: Address,
        size: u64,
        is_write: bool,
    ) -> Result<(usize, u64), Stop> {
        let invalid = |fault, window| {
            Stop::Access(InvalidAccess { fault, address, size, window, layout: self.layout })
        };
        if self.is_foreign(pointer) && !self.is_fetched(address, size) {
            return Err(Stop::unsupported("this access to the memory of a library"));
        }
        let outside = if is_write { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
        let Some(window) = self.window_of_object(pointer) else {
            let is_null = (pointer as i64).unsigned_abs() < self.layout.window_size() / 8;
            return Err(invalid(
                if is_null { Fault::NullDereference } else { Fault::InvalidPointer },
                None,
            ));
        };
        let object = &self.objects[window];
        let offset = address.wrapping_sub(object.address);
        let fault = match object.kind {
            Kind::FOREIGN_LIST => {
                return Err(Stop::unsupported("'va_arg' on the arguments from a library"));
            }
            Kind::LINKED => {
                return Err(Stop::unsupported("the memory behind a result of 'dlopen' or 'dlsym'"));
            }
            Kind::Undefined(_) => return Err(Stop::unsupported("a variable that no file defines")),
            _ if !self.is_near(pointer, self.layout.window_size() / 16) => {
                return Err(invalid(outside, None));
            }
            Kind::Stack(_) if !object.is_live => Fault::UseAfterScope,
            _ if !object.is_live => Fault::UseAfterFree,
            _ if offset > object.size || size > object.size - offset => outside,
            _ if is_write && object.is_constant => Fault::WriteToConstant,
            _ if let Some(pages) = &object.pages
                && let Some(fault) =
                    self.page_fault(pages, address..address + size, is_write)? =>
            {
                fault
            }
            _ => return Ok((window, offset)),
        };
        Err(invalid(fault, Some(window)))
    }

    /// Checks an access without making it. Returns what would be wrong, or `None` if the access is
    /// valid.
    #[inline]
    pub fn probe(&self, address: Address, size: u64, is_write: bool) -> Option<InvalidAccess> {
        let is_stored = self.stored(address).len() as u64 >= size && !self.is_foreign(address);
        if size == 0
            || is_stored && !(is_write && self.objects[self.layout.window_of(address)].is_constant)
        {
            return None;
        }
        match self.check(address, address, size, is_write) {
            Err(Stop::Access(access)) => Some(access),
            Ok(_) | Err(_) => None,
        }
    }

    /// Returns the object in `window` for modification, after saving it to the undo log if a
    /// checkpoint needs that.
    fn object_mut(&mut self, window: usize) -> &mut Object {
        let object = &mut self.objects[window];
        if window < self.old_windows && !object.is_ready_for_writes {
            self.moved_bytes += object.bytes.len() as u64;
            self.undo_log.push((window, object.clone()));
            object.is_ready_for_writes = !object.is_constant;
        }
        object
    }

    /// Ensures that at least the first `length` bytes of the object in `window` are backed by host
    /// memory. Fails if a memory limit is exceeded.
    fn store_prefix(&mut self, window: usize, length: u64) -> Result<(), Stop> {
        let object = &mut self.objects[window];
        let old_length = object.bytes.len();
        if length <= old_length as u64 {
            return Ok(());
        }
        if length > MAX_STORED_BYTES || self.stored_bytes > MAX_TOTAL_BYTES {
            return Err(Stop::Exhausted(Resource::Memory));
        }
        let wanted = length.max(2 * old_length as u64).max(INITIAL_BYTES);
        // The contents stay the same, so the undo log has no need of the object.
        object.bytes.resize(wanted.min(object.size).min(MAX_STORED_BYTES) as usize, object.padding);
        self.stored_bytes += object.bytes.len() - old_length;
        self.moved_bytes += (object.bytes.len() - old_length) as u64;
        Ok(())
    }

    /// The bytes of a range in the object of `pointer`.
    pub(crate) fn range(
        &mut self,
        pointer: Address,
        address: Address,
        size: u64,
    ) -> Result<&[u8], Stop> {
        let (window, offset) = self.access(pointer, address, size, false)?;
        self.store_prefix(window, offset + size)?;
        Ok(&self.objects[window].bytes[offset as usize..][..size as usize])
    }

    /// The `size` bytes at `address` in the object of `pointer`, for writing.
    pub(crate) fn range_mut(
        &mut self,
        pointer: Address,
        address: Address,
        size: u64,
    ) -> Result<&mut [u8], Stop> {
        let (window, offset) = self.access(pointer, address, size, true)?;
        self.object_mut(window).record_write(offset, size);
        self.store_prefix(window, offset + size)?;
        Ok(&mut self.objects[window].bytes[offset as usize..][..size as usize])
    }

    /// Starts watching for overruns of `members`, the address ranges of the structure member arrays
    /// that are passed to the current library call, and empties that vector. The library must then
    /// call [`Machine::check_members`](crate::Machine::check_members).
    pub fn watch_members(&mut self, members: &mut Vec<Range<Address>>) {
        self.members.append(members);
    }

    /// Records an access that leaves the watched member in which it starts. Only a read from the argument itself
    /// counts, since the proofs check no others.
    #[inline]
    fn note_overrun(&mut self, address: Address, size: u64, fault: Fault) {
        let starts_in = |member: &&Range<Address>| {
            member.start == address || fault == Fault::OutOfBoundsWrite && member.contains(&address)
        };
        let end = address.saturating_add(size);
        if let Some(member) = self.members.iter().filter(starts_in).max_by_key(|member| member.end)
            && end > member.end
        {
            let (room, needed) = (member.end - member.start, end - member.start);
            self.overrun.get_or_insert(Overrun { fault, room, needed });
        }
    }

    /// Reads `size` bytes at `address`, or fails if the access is invalid. An empty range is valid
    /// anywhere.
    ///
    /// # Errors
    /// If the access is invalid, or memory is exhausted. So it is with all accesses below.
    pub fn read(&mut self, address: Address, size: u64) -> Result<&[u8], Stop> {
        if size == 0 {
            return Ok(&[]);
        }
        self.moved_bytes += size.min(MAX_STORED_BYTES);
        self.note_overrun(address, size, Fault::OutOfBoundsRead);
        if !self.observers.is_empty() {
            self.range(address, address, size)?;
            self.notify(MemoryEvent::Read { address, size });
        }
        self.range(address, address, size)
    }

    /// Like [`Self::read`], for bytes of which none may be needed. Observers are not told.
    pub fn peek(&mut self, address: Address, size: u64) -> Result<&[u8], Stop> {
        self.range(address, address, size)
    }

    /// The bytes at an address, for writing.
    pub fn bytes_mut(&mut self, address: Address, size: u64) -> Result<&mut [u8], Stop> {
        if size == 0 {
            return Ok(&mut []);
        }
        self.moved_bytes += size.min(MAX_STORED_BYTES);
        self.note_overrun(address, size, Fault::OutOfBoundsWrite);
        if !self.observers.is_empty() {
            self.range_mut(address, address, size)?;
            self.notify(MemoryEvent::Write { address, size });
        }
        self.range_mut(address, address, size)
    }

    /// Writes `bytes` at `address`, or fails if the access is invalid.
    pub fn write(&mut self, address: Address, bytes: &[u8]) -> Result<(), Stop> {
        self.bytes_mut(address, bytes.len() as u64)?.copy_from_slice(bytes);
        Ok(())
    }

    /// The bytes from an address on, as far as they are valid and have storage.
    #[inline]
    pub fn stored(&self, address: Address) -> &[u8] {
        let object = self.objects.get(self.layout.window_of(address));
        let Some(object) = object.or_else(|| self.objects.get(self.piece_at(address)?)) else {
            return &[];
        };
        object.bytes.get(address.wrapping_sub(object.address) as usize..).unwrap_or_default()
    }

    /// The bytes from an address up to the first that `is_end` accepts, but at most `limit`. The access
    /// includes that byte, and the result does not.
    pub fn scan(
        &mut self,
        address: Address,
        limit: u64,
        is_end: impl Fn(u8) -> bool,
    ) -> Result<&[u8], Stop> {
        if limit == 0 {
            return Ok(&[]);
        }
        let (mut window, mut start, mut length) = (0, 0, 0);
        while length < limit {
            let located = self.access(address, address, length + 1, false);
            // A string may leave its object because nothing has initialised it.
            if located.is_err() && length > 0 {
                self.notify(MemoryEvent::Scan { address, size: length });
            }
            (window, start) = located?;
            self.store_prefix(window, start + length + 1)?;
            let stored = &self.objects[window].bytes[(start + length) as usize..];
            let part = &stored[..stored.len().min((limit - length) as usize)];
            if let Some(position) = part.iter().position(|&byte| is_end(byte)) {
                length += position as u64;
                break;
            }
            length += part.len() as u64;
        }
        if self.objects[window].pages.is_some() {
            self.check(address, address, limit.min(length + 1), false)?;
        }
        self.notify(MemoryEvent::Scan { address, size: limit.min(length + 1) });
        if limit == u64::MAX {
            self.note_overrun(address, length + 1, Fault::OutOfBoundsRead);
        }
        // A scan is slower than a copy.
        self.moved_bytes += 8 * length;
        Ok(&self.objects[window].bytes[start as usize..][..length as usize])
    }

    /// Copies bytes, as `memmove` does.
    pub fn copy(&mut self, to: Address, from: Address, size: u64) -> Result<(), Stop> {
        if size == 0 {
            return Ok(());
        }
        if self.foreign.is_some() {
            // The second piece may absorb the first, so both are fetched before they are located.
            self.access(from, from, size, false)?;
            self.access(to, to, size, true)?;
        }
        let (source, from_offset) = self.check(from, from, size, false)?;
        let (target, to_offset) = self.check(to, to, size, true)?;
        self.note_overrun(to, size, Fault::OutOfBoundsWrite);
        self.note_overrun(from, size, Fault::OutOfBoundsRead);
        self.object_mut(target).record_write(to_offset, size);
        self.store_prefix(source, from_offset + size)?;
        self.store_prefix(target, to_offset + size)?;
        self.moved_bytes += size;
        self.notify(MemoryEvent::Copy { to, from, size });
        let (to, from, size) = (to_offset as usize, from_offset as usize, size as usize);
        match self.objects.get_disjoint_mut([target, source]) {
            Ok([target, source]) => {
                target.bytes[to..][..size].copy_from_slice(&source.bytes[from..][..size])
            }
            Err(_) => self.objects[target].bytes.copy_within(from..from + size, to),
        }
        Ok(())
    }

    /// Stores a byte `size` times.
    pub fn fill(&mut self, to: Address, byte: u8, size: u64) -> Result<(), Stop> {
        if size == 0 {
            return Ok(());
        }
        let (window, offset) = self.access(to, to, size, true)?;
        self.note_overrun(to, size, Fault::OutOfBoundsWrite);
        let object = self.object_mut(window);
        object.record_write(offset, size);
        let stored = object.bytes.len() as u64;
        if offset <= stored && offset + size == object.size {
            object.padding = byte;
        }
        let end = if object.padding == byte { stored.min(offset + size) } else { offset + size };
        if end > offset {
            self.range_mut(to, to, end - offset)?.fill(byte);
            self.moved_bytes += end - offset;
        }
        self.notify(MemoryEvent::Write { address: to, size });
        Ok(())
    }

    /// Creates an object of at most [`Self::MAX_OBJECT_SIZE`] bytes.
    ///
    /// # Errors
    /// If memory is exhausted.
    pub fn allocate(
        &mut self,
        size: u64,
        align: u64,
        kind: Kind,
        contents: Contents,
    ) -> Result<Address, Stop> {
        if size > Self::MAX_OBJECT_SIZE || self.stored_bytes > MAX_TOTAL_BYTES {
            return Err(Stop::Exhausted(Resource::Memory));
        }
        let is_local = matches!(kind, Kind::Stack(_));
        let window = self.free_window(size, is_local)?;
        let (pattern, padding, stored) = match contents {
            Contents::Zeroed => (0, 0, INITIAL_BYTES),
            Contents::Uninitialised if !self.has_patterns => (0, 0, INITIAL_BYTES),
            Contents::Uninitialised if is_local => (STACK_PATTERN, STACK_PATTERN, INITIAL_BYTES),
            Contents::Uninitialised => (HEAP_PATTERN, 0, HEAP_PATTERN_BYTES),
        };
        let object = &mut self.objects[window];
        let mut bytes = std::mem::take(&mut object.bytes);
        bytes.resize(size.min(stored) as usize, pattern);
        self.stored_bytes += bytes.len();
        self.moved_bytes += bytes.len() as u64;
        let address = self.layout.start_in(window, align);
        *object = Object {
            bytes,
            address,
            start_for_loads: address,
            pages: None,
            is_ready_for_writes: true,
            is_constant: false,
            is_live: true,
            padding,
            size,
            kind,
            variants: Default::default(),
            created_at: self.site,
            ended_at: None,
        };
        self.notify(MemoryEvent::Create { address, size, contents });
        Ok(address)
    }

    /// Reserves windows for a new object of `size` bytes, and returns the first. The window of a
    /// dead object is reused once it leaves the quarantine of the stack (if `is_local`) or of the
    /// heap.
    fn free_window(&mut self, size: u64, is_local: bool) -> Result<usize, Stop> {
        let (quarantine, length) = match is_local {
            true => (&mut self.dead_locals, STACK_QUARANTINE),
            false => (&mut self.dead_blocks, HEAP_QUARANTINE),
        };
        let count = self.layout.windows_for(size);
        let released = quarantine.len().saturating_sub(length.min(self.layout.window_count() / 8));
        let fits =
            |&window: &u32| self.layout.windows_for(self.objects[window as usize].size) == count;
        if let Some(position) = quarantine.iter().take(released).position(fits) {
            return Ok(quarantine.remove(position).expect("it has been found") as usize);
        }
        let first = self.windows;
        let meets_foreign =
            self.foreign.is_some() && first + count > self.layout.window_of(Self::FOREIGN_START);
        if first + count > self.layout.window_count() || meets_foreign {
            return Err(Stop::Exhausted(Resource::Memory));
        }
        self.windows += count;
        self.moved_bytes += ((count - 1) * size_of::<Object>()) as u64;
        if self.objects.len() < self.windows {
            self.objects.resize(self.windows, Object::default());
        }
        for object in &mut self.objects[first + 1..self.windows] {
            object.kind = Kind::Continuation(first as u32);
        }
        Ok(first)
    }

    /// Checks that a pointer is the start of a live object of some kind. Returns its size in bytes.
    ///
    /// # Errors
    /// If releasing the object would be an invalid or a double free.
    pub fn check_release(&self, pointer: Address, kind: Kind) -> Result<u64, Stop> {
        let window = self.window_of_object(pointer);
        let fault = match window.map(|window| &self.objects[window]) {
            Some(object) if object.kind == kind && !object.is_live => Fault::DoubleFree,
            Some(object) if object.kind == kind && object.address == pointer => {
                return Ok(object.size);
            }
            _ => Fault::InvalidFree,
        };
        Err(Stop::Access(InvalidAccess {
            fault,
            address: pointer,
            size: 0,
            window,
            layout: self.layout,
        }))
    }

    /// Ends the lifetime of the live object that starts at an address.
    pub fn release(&mut self, address: Address) {
        let (window, site) = (self.window_of_object(address).expect("it is live"), self.site);
        self.notify(MemoryEvent::Release { address, size: self.objects[window].size });
        let object = self.object_mut(window);
        let (length, is_local) = (object.bytes.len(), matches!(object.kind, Kind::Stack(_)));
        (object.is_live, object.ended_at) = (false, site);
        object.drop_storage();
        self.stored_bytes = self.stored_bytes.saturating_sub(length);
        if window >= self.old_windows {
            let quarantine = if is_local { &mut self.dead_locals } else { &mut self.dead_blocks };
            quarantine.push_back(window as u32);
        }
    }

    /// Returns a checkpoint of the current state, and logs later changes so that `roll_back` can
    /// undo them.
    pub(crate) fn checkpoint(&mut self) -> MemoryCheckpoint {
        for object in &mut self.objects[..self.windows] {
            object.is_ready_for_writes = false;
        }
        self.dead_locals.clear();
        self.dead_blocks.clear();
        self.old_windows = self.windows;
        self.old_log_length = self.undo_log.len();
        self.moved_bytes += 16 * self.windows as u64;
        MemoryCheckpoint {
            windows: self.windows,
            log_length: self.undo_log.len(),
            stored_bytes: self.stored_bytes,
        }
    }

    /// Goes back to a checkpoint, which makes all later ones invalid.
    pub(crate) fn roll_back(&mut self, checkpoint: MemoryCheckpoint) {
        for (window, object) in self.undo_log.drain(checkpoint.log_length..).rev() {
            self.objects[window] = object;
        }
        for object in &mut self.objects[checkpoint.windows..self.windows] {
            object.drop_storage();
            object.kind = Kind::None;
        }
        self.dead_locals.clear();
        self.dead_blocks.clear();
        (self.windows, self.old_windows) = (checkpoint.windows, checkpoint.windows);
        self.stored_bytes = checkpoint.stored_bytes;
        self.old_log_length = checkpoint.log_length;
    }
}

impl Object {
    fn drop_storage(&mut self) {
        if self.bytes.capacity() > MAX_KEPT_BUFFER {
            self.bytes = Vec::new();
        }
        self.bytes.clear();
    }
}
