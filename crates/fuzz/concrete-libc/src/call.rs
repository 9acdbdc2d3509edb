// SPDX-License-Identifier: Apache-2.0
//! What a function of the library gets: its arguments, and checked access to the program's memory.

use cfa::Fault;
use cfa_vm::{Address, Contents, FailureKind, Kind, Machine, Stop};

use crate::library::Libc;
use crate::requirements::Import;

/// The work of finding and accessing a variable of the library, such as `optind`, in instructions.
const VARIABLE_WORK: u64 = 50;

/// A value of `errno`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Errno(pub(crate) i32);

/// Why a function has no ordinary result.
pub(crate) enum Error {
    /// The function sets `errno` and returns its error value.
    Errno(Errno),
    /// The function does not return to its caller, for example because of a failed check, `exit` or
    /// `longjmp`.
    Stop(Stop),
}

impl From<Errno> for Error {
    fn from(errno: Errno) -> Self {
        Self::Errno(errno)
    }
}

impl From<Stop> for Error {
    fn from(stop: Stop) -> Self {
        Self::Stop(stop)
    }
}

/// The result of a simulated library function: by default its return value as 64 bits, or else an
/// `errno` or a stop of the run.
pub(crate) type Outcome<T = u64> = Result<T, Error>;

/// Fails with a value of `errno`.
pub(crate) fn error<T>(errno: i32) -> Outcome<T> {
    Err(Errno(errno).into())
}

/// Ends the run at a feature that the simulated system lacks. `what` names the feature with a noun
/// phrase.
pub(crate) fn unsupported<T>(what: &str) -> Outcome<T> {
    Err(Stop::unsupported(what).into())
}

/// The result of a function that returns its error instead of setting `errno`.
pub(crate) fn returning_errno(outcome: Outcome) -> Outcome {
    match outcome {
        Err(Error::Errno(Errno(number))) => Ok(number as u64),
        outcome => outcome,
    }
}

/// -1 as a result.
pub(crate) const MINUS_ONE: u64 = u64::MAX;

/// The context in which a simulated library function runs: its arguments, the machine and the state
/// of the library.
pub(crate) struct Call<'a> {
    pub(crate) machine: &'a mut Machine,
    pub(crate) libc: &'a mut Libc,
    pub(crate) arguments: &'a [u64],
}

impl Call<'_> {
    /// The raw 64 bits of the argument at `position`, counted from 0. A missing argument is 0.
    pub(crate) fn argument(&self, position: usize) -> u64 {
        self.arguments.get(position).copied().unwrap_or(0)
    }

    /// The first arguments.
    pub(crate) fn arguments<const N: usize>(&self) -> [u64; N] {
        std::array::from_fn(|position| self.argument(position))
    }

    pub(crate) fn int(&self, position: usize) -> i32 {
        self.argument(position) as i32
    }

    pub(crate) fn double(&self, position: usize) -> f64 {
        f64::from_bits(self.argument(position))
    }

    /// A copy of the string that an argument points to, without its terminator.
    pub(crate) fn string_argument(&mut self, position: usize) -> Result<Vec<u8>, Stop> {
        Ok(self.string(self.argument(position))?.to_vec())
    }

    /// The string at an address, without its terminator.
    pub(crate) fn string(&mut self, address: Address) -> Result<&[u8], Stop> {
        self.bounded_string(address, u64::MAX)
    }

    /// The string at `address` without its terminator, cut off after `limit` bytes.
    pub(crate) fn bounded_string(&mut self, address: Address, limit: u64) -> Result<&[u8], Stop> {
        self.machine.memory.scan(address, limit, |byte| byte == 0)
    }

    /// Stores a string and its terminator.
    pub(crate) fn write_string(&mut self, address: Address, text: &[u8]) -> Result<(), Stop> {
        let bytes = self.machine.memory.bytes_mut(address, text.len() as u64 + 1)?;
        bytes[..text.len()].copy_from_slice(text);
        bytes[text.len()] = 0;
        Ok(())
    }

    /// Loads an unsigned number of `size` bytes.
    pub(crate) fn load(&mut self, address: Address, size: usize) -> Result<u64, Stop> {
        let mut bytes = [0; 8];
        bytes[..size].copy_from_slice(self.machine.memory.read(address, size as u64)?);
        Ok(u64::from_le_bytes(bytes))
    }

    /// Stores the low `size` bytes of a number.
    pub(crate) fn store(&mut self, address: Address, size: usize, value: u64) -> Result<(), Stop> {
        self.machine.memory.write(address, &value.to_le_bytes()[..size])
    }

    /// Stores the low `size` bytes of `value` at `address`, unless the address is null.
    pub(crate) fn store_if_wanted(
        &mut self,
        address: Address,
        size: usize,
        value: u64,
    ) -> Result<(), Stop> {
        if address == 0 { Ok(()) } else { self.store(address, size, value) }
    }

    /// Stores consecutive numbers of 64 bits.
    pub(crate) fn store_words(&mut self, address: Address, words: &[u64]) -> Result<(), Stop> {
        self.machine
            .memory
            .write(address, &Vec::from_iter(words.iter().flat_map(|word| word.to_le_bytes())))
    }

    /// Stores consecutive numbers of 32 bits.
    pub(crate) fn store_ints(&mut self, address: Address, ints: &[i32]) -> Result<(), Stop> {
        self.machine
            .memory
            .write(address, &Vec::from_iter(ints.iter().flat_map(|int| int.to_le_bytes())))
    }

    pub(crate) fn errno(&mut self) -> Result<Errno, Stop> {
        Ok(Errno(self.load(self.libc.errno, 4)? as i32))
    }

    pub(crate) fn set_errno(&mut self, Errno(value): Errno) -> Result<(), Stop> {
        self.store(self.libc.errno, 4, value as u64)
    }

    /// Creates a zeroed object of the library. `what` describes it to the user.
    pub(crate) fn create(&mut self, what: &'static str, size: u64) -> Result<Address, Stop> {
        self.machine.memory.allocate(size, 16, Kind::Library(what), Contents::Zeroed)
    }

    /// Creates an object of the library that holds the string `text`. `what` describes the object
    /// to the user.
    pub(crate) fn create_string(
        &mut self,
        what: &'static str,
        text: &[u8],
    ) -> Result<Address, Stop> {
        let address = self.create(what, text.len() as u64 + 1)?;
        self.machine.memory.write(address, text)?;
        Ok(address)
    }

    /// Creates an object of the library that holds the string `text`, which the program must not
    /// change.
    pub(crate) fn constant_string(&mut self, text: &[u8]) -> Result<Address, Stop> {
        let address = self.create_string("a string of the library", text)?;
        self.machine.memory.protect(address);
        Ok(address)
    }

    /// The address of the library's static buffer that the description `what` identifies, such as
    /// the result of `asctime`. The buffer is created with `size` zero bytes at its first use.
    pub(crate) fn static_object(&mut self, what: &'static str, size: u64) -> Result<Address, Stop> {
        if let Some(&(_, address)) = self.libc.statics.iter().find(|(own, _)| *own == what) {
            return Ok(address);
        }
        let address = self.create(what, size)?;
        self.libc.statics.push((what, address));
        Ok(address)
    }

    /// The value of a variable of the library with `size` bytes, if the program declares it.
    pub(crate) fn variable(&mut self, name: &str, size: u64) -> Result<Option<u64>, Stop> {
        self.machine.charge(VARIABLE_WORK);
        let storage = self.machine.code().executable().symbols.library_variables.get(name).copied();
        storage.map(|storage| self.machine.read_variable(storage, size)).transpose()
    }

    /// Stores `value` in the library variable `name` of `size` bytes, if the program declares that
    /// variable.
    pub(crate) fn set_variable(&mut self, name: &str, size: u64, value: u64) -> Result<(), Stop> {
        self.machine.charge(VARIABLE_WORK);
        let storage = self.machine.code().executable().symbols.library_variables.get(name).copied();
        storage.map_or(Ok(()), |storage| self.machine.write_variable(storage, size, value))
    }

    /// Calls the function that a pointer points to.
    pub(crate) fn call_back(&mut self, pointer: Address, arguments: &[u64]) -> Outcome {
        if let Some(function) = self.machine.function_at(pointer) {
            return Ok(self.machine.call(self.libc, function, arguments)?);
        }
        match self.machine.function_name(pointer).and_then(Import::of) {
            Some(import) => {
                import.call(&mut Call { machine: self.machine, libc: self.libc, arguments })
            }
            None if pointer == 0 => {
                self.violate(Fault::NullDereference, "the pointer to the function is null")
            }
            None => self.call_back_installed(pointer, arguments),
        }
    }

    /// Ends the run at a fault of this call.
    pub(crate) fn violate<T>(&mut self, fault: Fault, detail: &str) -> Outcome<T> {
        Err(self.machine.fail(FailureKind::Fault(fault), detail).into())
    }
}
