// SPDX-License-Identifier: Apache-2.0
//! `<sys/mman.h>`.
//!
//! Each call of `mmap` creates an object, which holds a copy of the mapped bytes. A process can look at
//! a file only through the library, so the copy and the file are [made equal](Call::synchronise_mappings)
//! around each call. Shared anonymous memory is a file without a name.

use std::ops::Range;

use cfa_vm::{Address, Contents, Event, Kind, Protection, Stop};
use libc::{EACCES, EINVAL, ENOMEM, MAP_PRIVATE, MAP_SHARED, PROT_NONE, PROT_READ, PROT_WRITE};

use crate::call::{Call, Error, Outcome, error, returning_errno, unsupported};
use crate::descriptors::{OpenFile, PAGE_SIZE, flags};
use crate::file_system::{Device, Node, NodeId, NodeKind};
use crate::library::{Definition, function};

const MAPPING: Kind = Kind::Library("a mapping");
/// The size of the address space of a process.
const ADDRESS_SPACE: u64 = 1 << 47;
/// The bits of the flags that say whether a mapping is shared.
const TYPE_BITS: i32 = 0xf;
/// The flags that change nothing that a program can observe.
const HINTS: i32 = libc::MAP_NORESERVE
    | libc::MAP_POPULATE
    | libc::MAP_NONBLOCK
    | libc::MAP_STACK
    | libc::MAP_DENYWRITE
    | libc::MAP_EXECUTABLE;
const PAST_END: Protection = Protection::Unknown("an access beyond the end of a mapped file");
const OUTDATED: Protection =
    Protection::Unknown("an access to a private, writable mapping of a file that has changed");

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("mmap", mmap),
    function("munmap", munmap),
    function("mremap", mremap),
    function("mprotect", mprotect),
    function("msync", |call| {
        let options = call.int(2) & !libc::MS_INVALIDATE;
        if ![0, libc::MS_ASYNC, libc::MS_SYNC].contains(&options) {
            return error(EINVAL);
        }
        mapped_pages(call).map(|_| 0)
    }),
    function("madvise", madvise),
    function("posix_madvise", |call| match call.int(2) {
        // glibc ignores this advice.
        libc::POSIX_MADV_DONTNEED => Ok(0),
        _ => returning_errno(madvise(call)),
    }),
];

/// What a process knows about its mappings, beside their objects.
#[derive(Clone, Default)]
pub(crate) struct Mappings {
    areas: Vec<Area>,
    /// Whether the process has had any pages with a protection or with a file.
    pub(crate) is_used: bool,
    /// Whether `madvise` has kept some pages from the children of the process.
    pub(crate) has_uninherited_pages: bool,
}

/// Consecutive pages that show a file, and have one protection.
#[derive(Clone)]
struct Area {
    range: Range<Address>,
    node: NodeId,
    offset: u64,
    /// The `PROT_*` bits.
    rights: i32,
    sharing: Sharing,
    /// The [version](Node::version) of the file that the pages show.
    version: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Sharing {
    /// The pages are private, and have never been writable.
    Unchanged,
    /// They are private, and may differ from the file.
    Changed,
    /// The same, after a change of the file. Linux shows that in the pages which have not been written.
    Outdated,
    /// They are shared, but the file is not open for writing.
    ReadOnly,
    Writable,
    /// They are shared, and have no file that could end.
    Anonymous,
}

impl Area {
    /// The bytes of the file that the pages show.
    fn offsets(&self) -> Range<u64> {
        self.offset..self.offset + (self.range.end - self.range.start)
    }

    fn is_shared(&self) -> bool {
        matches!(self.sharing, Sharing::ReadOnly | Sharing::Writable | Sharing::Anonymous)
    }

    fn is_within(&self, range: &Range<Address>) -> bool {
        range.contains(&self.range.start)
    }

    fn set_rights(&mut self, rights: i32) {
        self.rights = rights;
        if rights & PROT_WRITE != 0 && self.sharing == Sharing::Unchanged {
            self.sharing = Sharing::Changed;
        }
    }
}

impl Mappings {
    /// Splits the areas that reach across an end of `range`, and removes those within it.
    fn take(&mut self, range: &Range<Address>) -> Vec<Area> {
        for border in [range.start, range.end] {
            let is_cut = |it: &&mut Area| it.range.start < border && border < it.range.end;
            if let Some(area) = self.areas.iter_mut().find(is_cut) {
                let offset = area.offset + (border - area.range.start);
                let rest = Area { range: border..area.range.end, offset, ..*area };
                area.range.end = border;
                self.areas.push(rest);
            }
        }
        self.areas.extract_if(.., |it| it.is_within(range)).collect()
    }
}

/// The protection for the `PROT_*` bits. On x86-64, a page that can be written can be read.
fn protection_of(rights: i32) -> Protection {
    match rights {
        PROT_NONE => Protection::Closed,
        _ if rights & PROT_WRITE != 0 => Protection::Open,
        _ if rights & PROT_READ != 0 => Protection::ReadOnly,
        _ => Protection::Unknown("an access to a page that may only be executed"),
    }
}

impl Call<'_> {
    /// Synchronises the mappings before the library or the program runs. A fault in what runs
    /// `raises_signal` unless that is the kernel.
    pub(crate) fn follow_mappings(&mut self, raises_signal: bool) -> Result<(), Stop> {
        self.machine.memory.are_page_faults_fatal =
            raises_signal && self.libc.signals.ends_process(libc::SIGSEGV);
        self.synchronise_mappings()
    }

    /// Writes the stores to shared pages into their files, and shows the changes of files in their pages.
    pub(crate) fn synchronise_mappings(&mut self) -> Result<(), Stop> {
        self.machine.charge(4 * self.libc.mappings.areas.len() as u64);
        for position in 0..self.libc.mappings.areas.len() {
            if let Err(Error::Stop(stop)) = self.save_area(position) {
                return Err(stop);
            }
        }
        for position in 0..self.libc.mappings.areas.len() {
            let area = &mut self.libc.mappings.areas[position];
            let version = self.libc.files.node(area.node).version;
            if std::mem::replace(&mut area.version, version) != version {
                if area.sharing == Sharing::Changed {
                    area.sharing = Sharing::Outdated;
                }
                let area = area.clone();
                self.load_area(&area)?;
                self.protect_area(&area);
            }
        }
        Ok(())
    }

    fn save_area(&mut self, position: usize) -> Outcome<()> {
        let area = self.libc.mappings.areas[position].clone();
        let is_current = area.version == self.libc.files.node(area.node).version;
        for page in self.machine.memory.take_written(area.range.clone()) {
            let start = (area.offset + (page - area.range.start)) as usize;
            let mut end = start + PAGE_SIZE as usize;
            if area.sharing != Sharing::Anonymous {
                end = end.min(self.libc.contents(area.node).0.len());
            }
            if start < end {
                let bytes = self.machine.memory.unchecked_mut(page, (end - start) as u64)?;
                self.libc.contents_mut(area.node, start..end)?.copy_from_slice(bytes);
                self.machine.charge(PAGE_SIZE / 32);
            }
        }
        if is_current {
            self.libc.mappings.areas[position].version = self.libc.files.node(area.node).version;
        }
        Ok(())
    }

    /// Copies the file of an area into its pages.
    fn load_area(&mut self, area: &Area) -> Result<(), Stop> {
        let (contents, input) = self.libc.contents(area.node);
        let (rest, to) =
            (contents.get(area.offset as usize..).unwrap_or_default(), area.range.start);
        let bytes = &rest[..rest.len().min((area.range.end - to) as usize)];
        self.machine.memory.replace_pages(area.range.clone(), bytes)?;
        if let Some(input) = input {
            self.machine.notify(Event::Read { input, offset: area.offset as usize, bytes, to });
        }
        Ok(())
    }

    fn protect_area(&mut self, area: &Area) {
        let protection = match protection_of(area.rights) {
            Protection::Closed => Protection::Closed,
            _ if area.sharing == Sharing::Outdated => OUTDATED,
            Protection::Open if area.is_shared() => Protection::Recorded,
            protection => protection,
        };
        self.machine.memory.set_protection(area.range.clone(), protection);
        if area.sharing != Sharing::Anonymous && protection != Protection::Closed {
            let length = self.libc.contents(area.node).0.len() as u64;
            let end = length.next_multiple_of(PAGE_SIZE).saturating_sub(area.offset);
            self.machine.memory.set_protection(area.range.start + end..area.range.end, PAST_END);
        }
    }

    /// Protects the pages of an area, and records it.
    fn add_area(&mut self, area: Area) -> Outcome<()> {
        // Without a call in between, a store to one copy would not show in the other.
        let is_alias = |other: &Area| {
            let (one, two) = (area.offsets(), other.offsets());
            let is_written = |it: &Area| it.is_shared() && it.rights & PROT_WRITE != 0;
            other.node == area.node
                && one.start < two.end
                && two.start < one.end
                && (is_written(&area) || is_written(other))
        };
        if self.libc.mappings.areas.iter().any(is_alias) {
            return unsupported(
                "two mappings of the same bytes, of which one is shared and writable",
            );
        }
        self.protect_area(&area);
        self.libc.mappings.areas.push(area);
        Ok(())
    }

    fn protect(&mut self, range: Range<Address>, protection: Protection) {
        self.libc.mappings.is_used |= protection != Protection::Open;
        self.machine.memory.set_protection(range, protection);
    }

    /// Ends the mapping of some pages, and that of their object if they were its last.
    fn unmap(&mut self, range: Range<Address>) {
        let (start, size, _) = self.machine.memory.extent(range.start).expect("it is mapped");
        self.libc.mappings.take(&range);
        if range != (start..start + size) {
            self.protect(range, Protection::Unmapped);
            if self.machine.memory.protections(start..start + size) != [Protection::Unmapped] {
                return;
            }
        }
        self.machine.memory.release(start);
    }
}

/// A length in whole pages.
fn rounded(length: u64) -> Outcome<u64> {
    if length > ADDRESS_SPACE { error(ENOMEM) } else { Ok(length.next_multiple_of(PAGE_SIZE)) }
}

/// The pages that the first two arguments name, and the kind of their object. They may be unmapped.
fn pages(call: &Call<'_>) -> Outcome<(Range<Address>, Kind)> {
    let [address, length] = call.arguments();
    if !address.is_multiple_of(PAGE_SIZE) {
        return error(EINVAL);
    }
    let (range, memory) = (address..address.saturating_add(rounded(length)?), &call.machine.memory);
    match memory.origin(address) {
        _ if range.is_empty() => Ok((range, Kind::None)),
        Some((start, size, kind))
            if start <= range.start && range.end <= start + size && !memory.is_foreign(address) =>
        {
            Ok((range, kind))
        }
        _ => unsupported("a change of pages that do not lie within one object"),
    }
}

/// Like [`pages`], but fails unless all of them are mapped.
fn mapped_pages(call: &Call<'_>) -> Outcome<(Range<Address>, Kind)> {
    let ((range, kind), memory) = (pages(call)?, &call.machine.memory);
    if range.is_empty() {
        return Ok((range, kind));
    } else if memory.extent(range.start).is_none() {
        return unsupported("a change of pages whose lifetime has ended");
    }
    match memory.protections(range.clone()).iter().position(|&it| it == Protection::Unmapped) {
        None => Ok((range, kind)),
        Some(0) if call.argument(1) <= PAGE_SIZE => error(ENOMEM),
        Some(_) => unsupported("a change of pages of which some are unmapped"),
    }
}

/// The `PROT_*` bits in the third argument.
fn rights(call: &Call<'_>) -> Outcome<i32> {
    match call.int(2) {
        rights @ 0..8 => Ok(rights),
        _ => unsupported("this protection of pages"),
    }
}

/// What a call of `mmap` is to show: a node and how it is shared, or else private zeros.
fn source(call: &mut Call<'_>, rights: i32) -> Outcome<Option<(NodeId, Sharing)>> {
    let (options, is_anonymous) = (call.int(3), call.int(3) & libc::MAP_ANONYMOUS != 0);
    let file = (!is_anonymous).then(|| call.libc.descriptors.file(call.int(4)).cloned());
    let file = file.transpose()?;
    let is_shared = match options & TYPE_BITS {
        _ if call.argument(1) == 0 => return error(EINVAL),
        MAP_PRIVATE => false,
        MAP_SHARED => true,
        libc::MAP_SHARED_VALIDATE if !is_anonymous => true,
        _ => return error(EINVAL),
    };
    if let Some(OpenFile { node, flags: mode, .. }) = file {
        let is_refused = is_shared && rights & PROT_WRITE != 0 && !flags::may_write(mode);
        let sharing = match call.libc.files.kind(node) {
            _ if is_refused || !flags::may_read(mode) => return error(EACCES),
            NodeKind::File if call.libc.files.node(node).is_report() => return error(libc::ENODEV),
            NodeKind::File if !is_shared => Some(Sharing::Unchanged),
            NodeKind::File if flags::may_write(mode) => Some(Sharing::Writable),
            NodeKind::File => Some(Sharing::ReadOnly),
            NodeKind::Device(Device::Zero) if !is_shared || flags::may_write(mode) => None,
            NodeKind::Device(Device::Zero) => return unsupported("this mapping of a device"),
            _ => return error(libc::ENODEV),
        };
        if let Some(sharing) = sharing {
            return Ok(Some((node, sharing)));
        }
    }
    let unnamed = || call.libc.files.add(Node::new(NodeKind::File, &[], 0));
    Ok(is_shared.then(unnamed).map(|node| (node, Sharing::Anonymous)))
}

fn mmap(call: &mut Call<'_>) -> Outcome {
    let ([_, length, .., offset], options) = (call.arguments::<6>(), call.int(3));
    if options & !(TYPE_BITS | HINTS | libc::MAP_ANONYMOUS | libc::MAP_FIXED) != 0 {
        return unsupported("this flag of 'mmap'");
    } else if !offset.is_multiple_of(PAGE_SIZE) {
        return error(EINVAL);
    }
    let rights = rights(call)?;
    let (source, size) = (source(call, rights)?, rounded(length)?);
    if source.is_some() && offset > i64::MAX as u64 - size {
        return error(libc::EOVERFLOW);
    }
    // An address without `MAP_FIXED` is only a hint.
    let range = if options & libc::MAP_FIXED == 0 {
        let start = call.machine.memory.allocate(size, PAGE_SIZE, MAPPING, Contents::Zeroed)?;
        start..start + size
    } else {
        let (range, kind) = pages(call)?;
        if kind != MAPPING || call.machine.memory.extent(range.start).is_none() {
            return unsupported("a mapping at a fixed address outside an earlier one");
        }
        call.libc.mappings.take(&range);
        call.machine.memory.replace_pages(range.clone(), &[])?;
        range
    };
    let start = range.start;
    let Some((node, sharing)) = source else {
        call.protect(range, protection_of(rights));
        return Ok(start);
    };
    let offset = if sharing == Sharing::Anonymous { 0 } else { offset };
    let version = call.libc.files.node(node).version;
    let mut area = Area { range, node, offset, rights, sharing, version };
    area.set_rights(rights);
    call.libc.mappings.is_used = true;
    call.load_area(&area)?;
    call.add_area(area).map(|()| start)
}

fn munmap(call: &mut Call<'_>) -> Outcome {
    if !(1..=ADDRESS_SPACE).contains(&call.argument(1)) {
        return error(EINVAL);
    }
    match pages(call)? {
        (range, MAPPING) if call.machine.memory.extent(range.start).is_some() => call.unmap(range),
        _ => return unsupported("'munmap' of memory that is no mapping"),
    }
    Ok(0)
}

fn mprotect(call: &mut Call<'_>) -> Outcome {
    let (rights, (range, kind)) = (rights(call)?, mapped_pages(call)?);
    if range.is_empty() {
        return Ok(0);
    }
    let is_constant = kind != MAPPING && call.machine.memory.is_constant(range.start);
    if is_constant || !matches!(kind, MAPPING | Kind::Heap | Kind::Static(_)) {
        return unsupported("'mprotect' of a constant, or of the stack");
    }
    let areas = call.libc.mappings.take(&range);
    if rights & PROT_WRITE != 0 && areas.iter().any(|it| it.sharing == Sharing::ReadOnly) {
        if areas.iter().any(|it| it.range != range) {
            return unsupported("an 'mprotect' that may fail half-way");
        }
        call.libc.mappings.areas.extend(areas);
        return error(EACCES);
    }
    call.protect(range, protection_of(rights));
    for mut area in areas {
        area.set_rights(rights);
        call.add_area(area)?;
    }
    Ok(0)
}

fn mremap(call: &mut Call<'_>) -> Outcome {
    let options = call.int(3);
    if options & !libc::MREMAP_MAYMOVE != 0 || call.argument(1) == 0 {
        return unsupported("this use of 'mremap'");
    } else if !(1..=ADDRESS_SPACE).contains(&call.argument(2)) {
        return error(EINVAL);
    }
    let ((old, kind), size) = (pages(call)?, rounded(call.argument(2))?);
    let (memory, old_size) = (&mut call.machine.memory, old.end - old.start);
    if kind != MAPPING
        || memory.extent(old.start).is_none()
        || memory.protections(old.clone()).contains(&Protection::Unmapped)
    {
        return unsupported("'mremap' of memory that is no mapping");
    } else if size <= old_size {
        if size < old_size {
            call.unmap(old.start + size..old.end);
        }
        return Ok(old.start);
    } else if options == 0 {
        return unsupported("a mapping that grows in place, which depends on its neighbours");
    }
    let (protections, areas) = (memory.protections(old.clone()), call.libc.mappings.take(&old));
    let start = memory.allocate(size, PAGE_SIZE, MAPPING, Contents::Zeroed)?;
    match (&areas[..], &protections[..]) {
        ([], &[protection]) => {
            memory.set_protection(old.clone(), Protection::Open);
            memory.copy(start, old.start, old_size)?;
            call.protect(start..start + size, protection);
        }
        ([area], _) if area.range == old && area.sharing != Sharing::Anonymous => {
            let moved = Area { range: start..start + size, ..*area };
            call.load_area(&moved)?;
            if area.sharing == Sharing::Changed {
                let length = call.libc.contents(area.node).0.len() as u64;
                let used = length.next_multiple_of(PAGE_SIZE).saturating_sub(area.offset);
                call.machine.memory.set_protection(old.clone(), Protection::Open);
                call.machine.memory.copy(start, old.start, used.min(old_size))?;
            }
            call.add_area(moved)?;
        }
        _ => return unsupported("'mremap' of pages of several kinds, or of shared memory"),
    }
    call.unmap(old);
    Ok(start)
}

fn madvise(call: &mut Call<'_>) -> Outcome {
    if !call.argument(0).is_multiple_of(PAGE_SIZE) {
        return error(EINVAL);
    }
    match call.int(2) {
        libc::MADV_DONTNEED => discard(call)?,
        libc::MADV_DONTFORK | libc::MADV_WIPEONFORK => {
            call.libc.mappings.has_uninherited_pages = true;
        }
        libc::MADV_NORMAL..=libc::MADV_WILLNEED | libc::MADV_DOFORK..=libc::MADV_KEEPONFORK => {}
        _ => return unsupported("this advice of 'madvise'"),
    }
    Ok(0)
}

/// Gives private pages their first contents again.
fn discard(call: &mut Call<'_>) -> Outcome<()> {
    let (range, kind) = mapped_pages(call)?;
    if range.is_empty() {
        return Ok(());
    } else if kind != MAPPING && kind != Kind::Heap {
        return unsupported("advice that discards a variable");
    }
    call.machine.memory.replace_pages(range.clone(), &[])?;
    for area in call.libc.mappings.take(&range) {
        call.load_area(&area)?;
        call.libc.mappings.areas.push(area);
    }
    Ok(())
}
