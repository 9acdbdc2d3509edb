// SPDX-License-Identifier: Apache-2.0
//! The meaning of the [`Primitive`]s, over which mutexes, conditions and the like are written in C.

use cfa::Fault;
use cfa::threads::{MemoryOrder, Primitive};

use super::{ANY_TIME, Channel, MODELLED_QUANTUM, Status, Thread, ThreadEvent, ThreadId};
use crate::failure::{FailureKind, Resource, Stop};
use crate::instruction::{Pc, Register, Width};
use crate::machine::{Library, Machine};
use crate::memory::{Address, Contents, Kind};

/// The most threads that one execution starts.
const MAX_THREADS: usize = 1024;
/// The most threads that one turn starts in the modelled world.
const THREADS_PER_TURN: u64 = 6;
/// The work of starting a thread, in instructions.
const SPAWN_WORK: u64 = 300;
/// The most switch points that [`Machine::synchronisations`] lists.
const MAX_SYNCHRONISATIONS: usize = 256;
/// The size of the words that threads wait for, in bytes.
const WORD_SIZE: u64 = 4;
/// The number that the models see for the main thread.
const FIRST_NUMBER: u64 = 1;
/// The `pthread_t` of the main thread, and the distance to the next. As in glibc, they look like addresses.
const FIRST_IDENTIFIER: u64 = 0x7ffe_b000_0740;
const IDENTIFIER_DISTANCE: u64 = 0x1000;

impl Machine {
    /// Executes the call of a primitive at the current instruction. Returns the next instruction,
    /// which may be that of another thread.
    #[inline(never)]
    pub(crate) fn perform(
        &mut self,
        library: &mut dyn Library,
        primitive: Primitive,
        arguments: &[u64],
        result: Register,
    ) -> Result<Pc, Stop> {
        let [first, second, third] = std::array::from_fn(|at| *arguments.get(at).unwrap_or(&0));
        let order = |bits: u64| MemoryOrder(bits as u8);
        let (object, readers) = (Channel::Object(first), Channel::Readers(first));
        // The status with which the thread comes to a switch point, if the primitive is one.
        let mut status = None;
        match primitive {
            Primitive::NextThread => {
                self.set_register(result, FIRST_NUMBER + self.state.threads.all.len() as u64);
            }
            Primitive::Identifier => {
                self.set_register(result, self.identifier(ThreadId((first - FIRST_NUMBER) as u16)));
            }
            Primitive::Spawn => {
                self.spawn(library, arguments)?;
                if self.code.is_modelled() {
                    // A loop that starts threads lets them run before there are many.
                    let threads = &mut self.state.threads;
                    let end = threads.end_of_turn.min(threads.points + MODELLED_QUANTUM);
                    threads.end_of_turn = end.saturating_sub(MODELLED_QUANTUM / THREADS_PER_TURN);
                    threads.next_decision = 0;
                    status = Some(Status::Ready);
                }
            }
            Primitive::ThreadBody => unreachable!("it is compiled like any other function"),
            Primitive::EndThread => {
                self.end_objects_of_thread();
                status = Some(Status::Ended(first));
            }
            Primitive::Join => {
                status = Some(Status::Joining { thread: self.claim(first)?, result })
            }
            Primitive::Detach => _ = self.claim(first)?,
            Primitive::Yield => status = Some(Status::Ready),
            Primitive::Await | Primitive::AwaitLock | Primitive::AwaitTurn => {
                // An uninitialised word gets its contents when it is first read.
                _ = self.memory.range(first, first, WORD_SIZE);
                status = Some(Status::Awaiting { address: first, mask: second, primitive });
            }
            Primitive::Lock if second == 0 => {
                self.announce(ThreadEvent::Acquire(object));
                self.announce(ThreadEvent::Acquire(readers));
            }
            Primitive::Unlock if second != 0 => self.announce(ThreadEvent::Release(readers)),
            Primitive::Lock | Primitive::Acquire => self.announce(ThreadEvent::Acquire(object)),
            Primitive::Unlock | Primitive::Release => self.announce(ThreadEvent::Release(object)),
            Primitive::Sleep | Primitive::Block => {
                let deadline = match second as i64 {
                    0 => None,
                    ..0 => Some(ANY_TIME),
                    1.. => Some(self.time().saturating_add(second)),
                };
                self.set_register(result, true.into());
                status = Some(Status::Sleeping { queue: first, deadline, is_woken: result });
            }
            Primitive::Wake => self.wake(first, usize::try_from(second as i64).ok()),
            Primitive::Prioritise => {
                let threads = &mut self.state.threads;
                threads.has_priorities = true;
                match threads.all.get_mut((first - FIRST_NUMBER) as usize) {
                    Some(thread) => thread.priority = Some(second),
                    None => threads.next_priority = Some(second),
                }
            }
            Primitive::BeginAtomic => {
                self.begin_indivisible();
                self.announce(ThreadEvent::BeginAtomic([order(second), order(third)]));
            }
            Primitive::EndAtomic => {
                self.announce(ThreadEvent::EndAtomic);
                self.end_indivisible();
            }
            Primitive::Fence => self.announce(ThreadEvent::Fence(order(first))),
            Primitive::BeginSection => {
                self.begin_indivisible();
                self.announce(ThreadEvent::Acquire(Channel::Sections));
            }
            Primitive::EndSection => {
                self.announce(ThreadEvent::Release(Channel::Sections));
                self.end_indivisible();
            }
        }
        self.note_synchronisation();
        if self.state.threads.has_priorities {
            // A more urgent task may have become ready.
            self.state.threads.next_decision = 0;
        }
        let Some(status) = status else { return Ok(Pc::new(self.pc().index() + 1)) };
        self.state.threads.own().status = status;
        self.state.threads.points += 1;
        self.pass_switch_point(library)
    }

    fn note_synchronisation(&mut self) {
        let threads = &mut self.state.threads;
        let (list, next) = (&mut threads.synchronisations, threads.points + 1);
        if threads.all.len() > 1 && list.len() < MAX_SYNCHRONISATIONS && list.last() != Some(&next)
        {
            list.push(next);
        }
    }

    fn identifier(&self, id: ThreadId) -> u64 {
        let width = Width::of(self.code.executable.module.machine.size_type());
        width.wrap(FIRST_IDENTIFIER + IDENTIFIER_DISTANCE * u64::from(id.0))
    }

    /// The thread whose `pthread_t` is `identifier`.
    pub fn thread_with(&self, identifier: u64) -> Option<ThreadId> {
        self.state.threads.round().find(|&id| self.identifier(id) == identifier)
    }

    /// The thread with an `identifier`, which nobody else may join or detach from now on.
    fn claim(&mut self, identifier: u64) -> Result<ThreadId, Stop> {
        let Some(id) = self.thread_with(identifier) else {
            return Err(Stop::unsupported("the identifier of a thread that has not been created"));
        };
        if std::mem::replace(&mut self.state.threads.all[id.index()].is_claimed, true) {
            let detail = format!("{id} has already been joined or detached");
            return Err(self.fail(FailureKind::Fault(Fault::Precondition), detail));
        }
        Ok(id)
    }

    fn spawn(&mut self, library: &mut dyn Library, arguments: &[u64]) -> Result<(), Stop> {
        let (code, count) = (std::sync::Arc::clone(&self.code), self.state.threads.all.len());
        if count == MAX_THREADS {
            return Err(Stop::Exhausted(Resource::Memory));
        }
        self.charge(SPAWN_WORK);
        let mut instances = Vec::new();
        for (&object, bytes) in code.thread_locals.iter().zip(&self.thread_local_values) {
            let cfa::Object { size, align, .. } = code.executable.module.objects[object.index()];
            let address =
                self.memory.allocate(size, align, Kind::Static(object), Contents::Zeroed)?;
            self.memory.write(address, bytes)?;
            instances.push(address);
        }
        let priority = self.state.threads.next_priority.take();
        let stack_size = self.requested_stack_size()?;
        let mut thread = Thread { instances, priority, stack_size, ..Thread::default() };
        if code.is_modelled() {
            // The state of the processor is inherited.
            thread
                .stack
                .globals
                .extend(code.thread_globals.iter().map(|it| self.state.globals[it.index()]));
        }
        self.state.threads.all.push(thread);

        // The call that creates the thread counts as the caller of its first function.
        let (parent, child, call) =
            (self.thread(), ThreadId(count as u16), self.call_stack().next());
        let body = code.thread_body.expect("the body is linked with the primitive that starts it");
        self.announce(ThreadEvent::Spawn(child));
        self.exchange_stacks(child);
        let first = self.push_frame(&code, body, call)? + Register::of_parameter(0).index();
        self.registers[first..][..arguments.len()].copy_from_slice(arguments);
        self.state.pc = Some(code.function(body).entry);
        self.exchange_stacks(parent);
        library.thread_event(self, ThreadEvent::Spawn(child))
    }

    /// Ends the activations and the thread-local objects of the current thread.
    fn end_objects_of_thread(&mut self) {
        self.state.threads.own().stopped_at = self.span().unwrap_or_default();
        self.state.threads.own().indivisible = 0;
        while !self.state.frames.is_empty() {
            self.pop_frame();
        }
        for address in std::mem::take(&mut self.state.threads.own().instances) {
            self.memory.release(address);
        }
    }

    /// Wakes the thread at a `position` among those that sleep in a queue, or else all of them.
    fn wake(&mut self, address: Address, position: Option<usize>) {
        let statuses = self.state.threads.all.iter_mut().map(|thread| &mut thread.status);
        let sleeping = statuses
            .filter(|it| matches!(**it, Status::Sleeping { queue, .. } if queue == address));
        let wake = |status: &mut Status| *status = Status::Ready;
        match position {
            Some(position) => sleeping.take(position + 1).last().into_iter().for_each(wake),
            None => sleeping.for_each(wake),
        }
    }

    /// Saves the contents of the thread-local objects, with which each new thread starts.
    pub(crate) fn keep_thread_local_values(&mut self) {
        let value =
            |object: &cfa::ObjectId| self.memory.stored(self.code.addresses[object.index()]);
        self.thread_local_values =
            self.code.thread_locals.iter().map(value).map(Vec::from).collect();
    }

    /// The address that the thread-local object at a `position` has in the current thread.
    pub(crate) fn thread_local(&mut self, position: usize) -> Address {
        let declared = self.code.addresses[self.code.thread_locals[position].index()];
        self.state.threads.own().instances.get(position).copied().unwrap_or(declared)
    }
}
