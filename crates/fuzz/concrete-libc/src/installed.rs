// SPDX-License-Identifier: Apache-2.0
//! Calls of installed libraries, and of the functions of glibc that this crate lacks.
//!
//! Their machine code runs in the confined process of [`confined_libs`]. This side follows such a
//! call until it returns, and meanwhile serves what the library asks for.
//!
//! | Module | Contents |
//! |---|---|
//! | `symbols` | which functions run on which side |
//! | `arguments` | the values that cross over, in calls and callbacks |
//! | `lists` | the variable arguments of callbacks |
//! | `lending` | the program's memory in the library, and the library's in the program |
//! | `system_calls` | those that glibc makes by itself |

mod arguments;
mod lending;
mod lists;
mod symbols;
mod system_calls;

use std::rc::Rc;

use c_spec::Fact;
use cfa::{Fault, plain_name};
use cfa_vm::{Address, Channel, Memory, Resource, Stop, ThreadEvent};
use confined_libs::Dialogue;
use confined_libs::protocol::{
    Action, Event, FREED_BLOCK, Frame, MEASURE_BLOCK, NO_BLOCK, RELEASE_BLOCK, Reply, Request,
    Shape, Target, Update, Value,
};

pub(crate) use self::arguments::CALL;
use self::lending::{Loans, Owner};
pub(crate) use self::lists::NativeList;
pub use self::symbols::{hooks, may_run_installed};
use crate::call::{Call, Errno, Error, MINUS_ONE, Outcome, unsupported};
use crate::library::Definition;
use crate::requirements::Import;

/// The work of a message and its reply on this side, in instructions.
const EXCHANGE_WORK: u64 = 600;
/// The obstacle at which a function of `<stdio.h>` leaves its call to glibc.
pub(crate) const FOREIGN_STREAM: &str =
    "this use of a stream that the installed C library has opened";

const NOT_BY_POINTER: &str = "is not run through a result of 'dlsym'";

/// What a process knows about its installed libraries, apart from their memory.
#[derive(Clone, Default)]
pub(crate) struct Installed {
    /// Their state at the start; `None` if none may run.
    start: Option<Dialogue>,
    loans: Loans,
    /// The variable arguments of the active callbacks, by their handles.
    lists: Vec<(Address, NativeList)>,
    /// The number of their active calls.
    depth: usize,
    /// An event with the depth of its call, while a long jump of a library leaves deeper calls.
    pending: Option<(usize, Event)>,
}

/// Ends the run at a call of `name`, which does what `predicate` says.
fn trouble<T>(name: &str, predicate: impl std::fmt::Display) -> Outcome<T> {
    let callee = if name.is_empty() { "a library's function".into() } else { format!("'{name}'") };
    unsupported(&format!("call of {callee}, which {predicate}"))
}

impl Call<'_> {
    /// Prepares the libraries at the start of a process. None is loaded until it is needed.
    pub(crate) fn initialise_installed(&mut self) {
        self.libc.installed.start = self.libc.options.libraries.take().map(Dialogue::new);
        if self.machine.code().executable().symbols.installed.has_addresses() {
            self.dialogue();
        }
    }

    /// The state of the libraries. The machine's memory keeps it, as it fetches from them.
    fn dialogue(&mut self) -> Option<&mut Dialogue> {
        let memory = &mut self.machine.memory;
        if memory.foreign_owner::<Owner>().is_none() {
            memory.set_foreign_owner(Box::new(Owner(self.libc.installed.start.clone()?)));
        }
        let Owner(dialogue) = memory.foreign_owner()?;
        dialogue.is_thorough = self.libc.observations.is_detailed;
        Some(dialogue)
    }

    /// Calls the installed glibc. The arguments and the result are integers or pointers.
    pub(crate) fn call_glibc(&mut self, name: &str, arguments: &[u64]) -> Outcome {
        self.call_with_integers(name, Target::Glibc(name.into()), arguments)
    }

    /// Like [`Self::call_back`], for a function that is not the program's and not this crate's.
    pub(crate) fn call_back_installed(&mut self, pointer: Address, arguments: &[u64]) -> Outcome {
        if self.machine.memory.is_foreign(pointer) {
            return self.call_with_integers("", Target::Address(pointer), arguments);
        }
        if let Some(name) = self.libc.linker.symbol_at(pointer) {
            return self.call_symbol(&name, arguments);
        }
        let addresses = &self.machine.code().executable().symbols.installed.addresses;
        match self.machine.function_name(pointer).map(String::from) {
            Some(name) if addresses.contains_key(&name) => self.call_glibc(&name, arguments),
            _ => unsupported("a call by the library of a function without a body"),
        }
    }

    /// Calls a function of this crate that `dlsym` has found.
    fn call_symbol(&mut self, name: &str, arguments: &[u64]) -> Outcome {
        let Some(import) = Import::of(name) else { return trouble(name, NOT_BY_POINTER) };
        match import.call(&mut Call { machine: self.machine, libc: self.libc, arguments }) {
            Err(Error::Errno(errno)) => {
                Ok(self.set_errno(errno).map(|()| import.definition.result_on_error as u64)?)
            }
            outcome => outcome,
        }
    }

    /// Leaves a call to glibc if its `definition` has `failed` at a stream such as one of `fopencookie`.
    #[cold]
    pub(crate) fn retry_in_glibc(&mut self, definition: &Definition, failed: Error) -> Outcome {
        let is_foreign =
            matches!(&failed, Error::Stop(Stop::Unsupported(it)) if &**it == FOREIGN_STREAM);
        let has_stream = self.arguments.iter().any(|&it| self.machine.memory.is_foreign(it));
        if !is_foreign || !has_stream || !symbols::works_on_any_stream(definition) {
            return Err(failed);
        }
        self.call_glibc(definition.names.split(' ').next().unwrap_or_default(), self.arguments)
    }

    /// Writes the `text` of `fprintf` to such a stream, and returns the result of that call.
    pub(crate) fn print_to_foreign_stream(&mut self, stream: Address, text: &[u8]) -> Outcome {
        let (buffer, length) = (self.create_string("a formatted text", text)?, text.len() as u64);
        let written = self.call_glibc("fwrite", &[buffer, 1, length, stream])?;
        self.machine.memory.release(buffer);
        Ok(if written == length { length } else { MINUS_ONE })
    }

    /// The size of a block that a library has allocated. The call fails a check if there is none.
    pub(crate) fn measure_foreign_block(&mut self, block: Address) -> Outcome {
        self.ask_foreign_heap(MEASURE_BLOCK, block)
    }

    /// Frees a block that a library has allocated.
    pub(crate) fn release_foreign_block(&mut self, block: Address) -> Outcome<()> {
        self.ask_foreign_heap(RELEASE_BLOCK, block).map(drop)
    }

    fn ask_foreign_heap(&mut self, function: &str, block: Address) -> Outcome {
        match self.call_with_integers("free", Target::Linked(function.into()), &[block])? {
            NO_BLOCK => {
                self.violate(Fault::InvalidFree, "the pointer is not the start of a heap object")
            }
            FREED_BLOCK => self.violate(Fault::DoubleFree, "a heap object is freed again"),
            size => Ok(size),
        }
    }

    fn call_with_integers(&mut self, name: &str, target: Target, arguments: &[u64]) -> Outcome {
        let arguments = arguments.iter().copied().map(Value::integer).collect();
        let words =
            self.call_confined(name, Action::Call { target, arguments, result: Shape::Integer })?;
        Ok(words.first().copied().unwrap_or(0))
    }

    /// Performs a call, and returns the words of its result. `name` is empty for a pointer.
    fn call_confined(&mut self, name: &str, call: Action) -> Outcome<Vec<u64>> {
        if self.machine.code().executable().symbols.definitions.contains_key("malloc") {
            return trouble(name, "is not run in a program that defines 'malloc'");
        } else if self.dialogue().is_none() {
            return trouble(name, "needs an installed library");
        }
        self.libc.lasting_changes += 1;
        self.libc.installed.depth += 1;
        let result = self.follow(name, call);
        self.libc.installed.depth -= 1;
        result
    }

    /// Starts a call, and answers its events until it has returned.
    fn follow(&mut self, name: &str, call: Action) -> Outcome<Vec<u64>> {
        let (own_depth, caller) = (self.libc.installed.depth, self.machine.position());
        let mut next = self.transfer(name, call)?;
        loop {
            if (1..own_depth).contains(&next.0) {
                self.libc.installed.pending = Some(next);
                return Err(Stop::Jump.into());
            }
            let answer = match next.1 {
                Event::Returned(words) => return Ok(words),
                Event::Callback(pointer, frame) => self.serve_callback(name, pointer, &frame),
                Event::Hook(hook, frame) => self.serve_hook(name, &hook, &frame),
                Event::SystemCall(number, arguments) => {
                    self.serve_system_call(name, number, arguments)
                }
                Event::Undefined => {
                    trouble(name, "needs a function that no linked library defines")
                }
                Event::Crashed => trouble(name, "crashes"),
                Event::Exhausted => Err(Stop::Exhausted(Resource::Memory).into()),
            };
            next = match (answer, self.libc.installed.pending.take()) {
                (Ok(action), _) => self.transfer(name, action)?,
                (Err(Error::Stop(Stop::Jump)), Some(pending)) => {
                    self.machine.unwind_to(caller);
                    pending
                }
                (Err(Error::Stop(Stop::Jump)), None) => {
                    self.transfer(name, Action::Abandon)?;
                    return Err(Stop::Jump.into());
                }
                (Err(Error::Stop(Stop::Access(_))), _) => {
                    return trouble(name, "passes invalid memory to the C library");
                }
                (Err(error), _) => return Err(error),
            };
        }
    }

    /// Lets the libraries run until their next event. Returns it with the depth of its call.
    fn transfer(&mut self, name: &str, action: Action) -> Outcome<(usize, Event)> {
        // Their locks are not seen, so each call is taken to synchronise with all earlier ones.
        let channel = Channel::Object(Memory::FOREIGN_START);
        self.machine.announce(ThreadEvent::Acquire(channel));
        self.machine.announce(ThreadEvent::Release(channel));
        let mut request = Request::Run(self.update_for(&action)?, action);
        let mut crash = None;
        loop {
            request = match (&*self.ask(name, &request)?, crash) {
                (&Reply::Needs(address), None) => match self.lend(address)? {
                    Some(part) => Request::Lend(part),
                    None => {
                        // Its writes up to here may show that it has overrun an object.
                        crash = Some(self.describe_crash(address));
                        Request::Run(Update::default(), Action::Abandon)
                    }
                },
                (Reply::Stopped(report), _) => {
                    self.take_over(report)?;
                    return match crash {
                        Some(predicate) => trouble(name, predicate),
                        None => Ok((report.depth, report.event.clone())),
                    };
                }
                (Reply::Needs(_) | Reply::Piece(_), _) => return trouble(name, "crashes"),
            };
        }
    }

    fn ask(&mut self, name: &str, request: &Request) -> Outcome<Rc<Reply>> {
        self.machine.charge_and_poll(EXCHANGE_WORK)?;
        let dialogue = self.dialogue().expect("`call_confined` has tested it");
        dialogue.ask(request).or_else(|error| trouble(name, error))
    }

    fn describe_crash(&self, address: Address) -> &'static str {
        let memory = &self.machine.memory;
        match (memory.origin(address), memory.extent(address)) {
            (None, _) => "crashes",
            (Some(_), None) => "accesses an object after its lifetime",
            (Some(_), Some(_)) => "accesses memory outside an object",
        }
    }

    fn serve_callback(&mut self, name: &str, pointer: Address, frame: &Frame) -> Outcome<Action> {
        if let Some(function) = self.machine.function_at(pointer) {
            let outer_lists = self.libc.installed.lists.len();
            let Some(arguments) = arguments::of_callback(self, function, frame)? else {
                return trouble(name, "calls back with a structure or with many arguments");
            };
            let result = self.machine.call(self.libc, function, &arguments);
            self.libc.installed.lists.truncate(outer_lists);
            return Ok(Action::Return(result?));
        }
        match self.machine.function_name(pointer).map(plain_name) {
            // The program has filled the buffer.
            Some(callee) if Fact::LongJump.holds_for(callee) => {
                self.call_back(pointer, &frame.integers).map(Action::Return)
            }
            Some(callee) => Ok(Action::Redirect(Target::Linked(callee.into()))),
            None => trouble(name, "crashes"),
        }
    }

    /// Performs a library's call of a function of this crate.
    fn serve_hook(&mut self, name: &str, hook: &str, frame: &Frame) -> Outcome<Action> {
        let Some(definition) = symbols::hooked(hook) else { return trouble(name, "crashes") };
        if hook == "abort" || hook.starts_with("__assert") {
            return trouble(name, "aborts");
        }
        // Libraries probe for optional settings of the kernel, such as that of FIPS. This one has none.
        let is_probe = matches!(definition.names, "open" | "fopen")
            && self.string(frame.integers[0])?.starts_with(b"/proc/sys/");
        let result = if is_probe {
            Err(Errno(libc::ENOENT).into())
        } else {
            self.run_for_library(definition, &[&frame.integers[..], &frame.stack].concat())
        };
        match result {
            Ok(value) => Ok(Action::Return(value)),
            Err(Error::Errno(errno)) => {
                self.set_errno(errno)?;
                Ok(Action::Return(definition.result_on_error as u64))
            }
            // The properties that this system does not fix are constants of glibc.
            Err(Error::Stop(Stop::Unsupported(_))) if hook == "sysconf" => {
                Ok(Action::Redirect(Target::Glibc(hook.into())))
            }
            Err(error) => Err(error),
        }
    }

    /// Runs a function without the checks of its arguments, which concern only the program.
    fn run_for_library(&mut self, definition: &Definition, arguments: &[u64]) -> Outcome {
        self.libc.calls_by_libraries += 1;
        let mut call = Call { machine: self.machine, libc: self.libc, arguments };
        let was_pinned = std::mem::replace(&mut call.libc.task.is_pinned, true);
        let result = call.synchronise_mappings().map_err(Error::from).and_then(|()| {
            (definition.run)(&mut call).or_else(|error| call.retry_in_glibc(definition, error))
        });
        call.libc.task.is_pinned = was_pinned;
        call.synchronise_mappings()?;
        result
    }
}
