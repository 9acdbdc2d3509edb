// SPDX-License-Identifier: Apache-2.0
//! The program's memory in the libraries, and theirs in the program.
//!
//! A part of an object is lent when a library touches it, or is likely to. At each transfer of
//! control, it is compared with what the libraries know. A loan that has long been idle ends, so
//! that a transfer stays cheap.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa_vm::{Address, ForeignOwner, ForeignPiece, Kind, Memory, Stop};
use confined_libs::Dialogue;
use confined_libs::protocol::{
    Action, Context, HELPER_START, Patch, PieceKind, Reply, Report, Request, Update,
};

use crate::call::{Call, Errno, Outcome};
use crate::descriptors::PAGE_SIZE;

const _: () = assert!(HELPER_START == Memory::FOREIGN_START);

/// An object is lent in aligned parts of this size.
const PART_SIZE: u64 = 32 << 10;
/// A loan ends after so many transfers in which it has neither changed nor been an argument.
const MAX_IDLE: u32 = 128;
/// The work of keeping a loan for a transfer, in instructions, and how many bytes add one to it.
const LOAN_WORK: u64 = 50;
const BYTES_PER_INSTRUCTION: u64 = 32;

/// The libraries, as the machine's memory sees them.
#[derive(Clone)]
pub(super) struct Owner(pub(super) Dialogue);

impl ForeignOwner for Owner {
    fn fetch(&mut self, address: Address, size: u64) -> Result<Option<ForeignPiece>, Stop> {
        let failed = |error| Stop::unsupported(format!("the memory of a library that {error}"));
        let reply = self.0.ask(&Request::Fetch { address, size }).map_err(failed)?;
        let Reply::Piece(piece) = &*reply else { return Err(failed(confined_libs::Error::Crash)) };
        Ok(piece.clone().map(|(Patch { address, bytes }, kind)| ForeignPiece {
            address,
            bytes,
            is_block: matches!(kind, PieceKind::Block | PieceKind::Freed),
            is_live: kind != PieceKind::Freed,
            is_constant: kind == PieceKind::Constant,
        }))
    }

    fn duplicate(&self) -> Box<dyn ForeignOwner> {
        Box::new(self.clone())
    }
}

/// A lent part of an object.
#[derive(Clone)]
pub(super) struct Loan {
    /// The extent of the whole object.
    object: (Address, u64, Kind),
    /// The contents as the libraries know them.
    known: Rc<[u8]>,
    idle: u32,
}

/// The loans by their addresses.
pub(super) type Loans = BTreeMap<Address, Loan>;

impl Call<'_> {
    /// Lends the part of an object in whose pages `address` lies; `None` if there is none, or if it
    /// is lent already.
    pub(super) fn lend(&mut self, address: Address) -> Outcome<Option<Patch>> {
        let memory = &mut self.machine.memory;
        let Some(object @ (start, size, kind)) = memory.extent(address) else { return Ok(None) };
        let pages = start / PAGE_SIZE * PAGE_SIZE..(start + size).next_multiple_of(PAGE_SIZE);
        let has_contents = size > 0 && !matches!(kind, Kind::Undefined(_));
        if memory.is_foreign(start) || !has_contents || !pages.contains(&address) {
            return Ok(None);
        }
        let part = address / PART_SIZE * PART_SIZE;
        let (from, to) = (part.max(start), (part + PART_SIZE).min(start + size));
        if let Some(loan) = self.libc.installed.loans.get_mut(&from) {
            loan.idle = 0;
            return Ok(None);
        }
        let bytes = memory.peek(from, to - from)?.to_vec();
        memory.assume_initialised(from, to - from);
        self.libc.installed.loans.insert(from, Loan { object, known: bytes[..].into(), idle: 0 });
        Ok(Some(Patch { address: from, bytes }))
    }

    /// What the libraries must learn before they perform `action`.
    pub(super) fn update_for(&mut self, action: &Action) -> Outcome<Update> {
        let context = Context {
            thread: self.machine.thread().index(),
            errno: self.errno()?.0,
            streams: self.libc.streams.standard,
            environment: self.libc.environment,
        };
        let mut update = Update { context, ..Update::default() };
        let (memory, loans) = (&mut self.machine.memory, &mut self.libc.installed.loans);
        let writes = memory.yield_foreign().into_iter();
        update.written.extend(writes.map(|(address, bytes)| Patch { address, bytes }));
        let has_ended = |&address: &Address, loan: &mut Loan| {
            loan.idle > MAX_IDLE || memory.extent(address) != Some(loan.object)
        };
        update.withdrawn.extend(loans.extract_if(.., has_ended).map(|(address, _)| address));
        let mut work = 0;
        for (&address, loan) in loans {
            let size = loan.known.len() as u64;
            work += LOAN_WORK + size / BYTES_PER_INSTRUCTION;
            loan.idle += 1;
            if let Some(patch) = Patch::between(address, &loan.known, memory.peek(address, size)?) {
                patch.apply_to(address, Rc::make_mut(&mut loan.known));
                update.written.push(patch);
                loan.idle = 0;
            }
            memory.assume_initialised(address, size);
        }
        self.machine.charge(work);
        if let Action::Call { arguments, .. } = action {
            for &word in arguments.iter().flat_map(|argument| &argument.words) {
                update.lent.extend(self.lend(word)?);
            }
        }
        Ok(update)
    }

    /// Applies what the libraries have done. A write beyond an object is a fault of the call.
    pub(super) fn take_over(&mut self, report: &Report) -> Outcome<()> {
        for &block in &report.dropped {
            self.machine.memory.drop_foreign(block);
        }
        for patch in &report.written {
            self.machine.memory.write_for_owner(patch.address, &patch.bytes)?;
            if patch.address < HELPER_START
                && let Some((&start, loan)) =
                    self.libc.installed.loans.range_mut(..=patch.address).next_back()
            {
                patch.apply_to(start, Rc::make_mut(&mut loan.known));
                loan.idle = 0;
            }
        }
        Ok(self.set_errno(Errno(report.errno))?)
    }
}
