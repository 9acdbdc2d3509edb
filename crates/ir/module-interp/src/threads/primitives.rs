// SPDX-License-Identifier: Apache-2.0
//! The meaning of the primitives for an execution.

use std::rc::Rc;

use cfa::threads::{AccessKind, MemoryOrder, Primitive};
use cfa::{CmpOp, Fault, NodeId, Role, VarId};
use cpa_core::interleaving::{Action, TextGate, ThreadId};

use super::priorities::Ticks;
use super::races::{Access, Channel};
use super::world::{Atomic, Claim, Held, Status, Thread, WORD, Wait};
use super::{Runner, World};
use crate::machine::Stop;
use crate::objects::{Provenance, Value};
use crate::stack::Stack;

/// The thread identifier that the library models see for the main thread. Later threads are
/// numbered consecutively.
pub(super) const FIRST_NUMBER: i128 = 1;

impl<'p> Runner<'p> {
    /// Makes an enabled thread the current one.
    pub fn resume(&mut self, world: &mut World<'p>, id: ThreadId) {
        world.has_ignored_priorities |= !world.has_precedence(id);
        world.now = world.now.max(world.deadline(id).unwrap_or(world.now));
        world.current = id;
        world.thread_mut().inputs.clear();
        let status = std::mem::replace(&mut world.thread_mut().status, Status::Running);
        if let Status::Waiting(Wait::Join { thread, result }, site) = status
            && let Status::Ended(value) = world.threads[thread.index()].status
        {
            world.detector.join(id, thread);
            Rc::make_mut(&mut world.threads[thread.index()]).claim = Claim::Joined;
            world.record(self.span_of(site), Action::Synchronises, None);
            if let Some(var) = result {
                world.thread_mut().stack.set(&self.machine.slots, var, value);
            }
        }
        if std::mem::take(&mut world.thread_mut().enters_section) {
            world.enter_section();
        }
        if std::mem::take(&mut world.thread_mut().passes_fence) {
            world.pass_sequential_fence();
        }
        if let Some(span) = world.thread_mut().pending_event.take() {
            if world.thread().atomic.is_some() {
                world.leave_gate();
            }
            world.record(span, Action::Synchronises, None);
        }
    }

    /// Performs the call of a primitive on the edge `at`. Returns the targets of the races that it completes.
    pub(super) fn perform(
        &mut self,
        world: &mut World<'p>,
        at: usize,
        primitive: Primitive,
        args: &[Value],
        result: Option<VarId>,
    ) -> Result<Vec<NodeId>, Stop> {
        let (site, id) = (self.site(world, at), world.current);
        let number = |index: usize| self.machine.exact(args[index]).map(|value| value.number);
        let address = || number(0).map(|address| address as u64);
        let order = |index| number(index).map(|order| MemoryOrder(order as u8));
        let (span, dependent) = (self.span_of(site), Status::Ready { is_independent: false });
        // What a kernel does between the runs of the user's code.
        let is_hidden = self.module.has_kernel && self.is_outside_user_code();
        let (mut status, mut reached) = (Status::Running, Vec::new());
        match primitive {
            Primitive::NextThread => {
                let number = Value::number(FIRST_NUMBER + world.threads.len() as i128);
                result.into_iter().for_each(|var| self.machine.set(var, number));
            }
            Primitive::Spawn => {
                self.spawn(world, at, args)?;
                status = Status::Ready { is_independent: true };
            }
            Primitive::ThreadBody => unreachable!("only the body of another primitive calls it"),
            Primitive::EndThread => {
                world.leave_gate();
                self.machine.end_local_objects(0);
                self.machine.stack = Stack::default();
                world.thread_mut().sections = 0;
                status = Status::Ended(args[0]);
            }
            Primitive::Join => {
                let thread = joinable_thread(world, args[0])?;
                Rc::make_mut(&mut world.threads[thread.index()]).claim = Claim::Awaited;
                status = Status::Waiting(Wait::Join { thread, result }, site);
            }
            Primitive::Detach => {
                let thread = joinable_thread(world, args[0])?;
                Rc::make_mut(&mut world.threads[thread.index()]).claim = Claim::Detached;
            }
            Primitive::Identifier => {
                let identifier =
                    Value { provenance: Provenance::Thread, ..Value::number(number(0)?) };
                result.into_iter().for_each(|var| self.machine.set(var, identifier));
            }
            Primitive::Yield => status = dependent,
            Primitive::Await | Primitive::AwaitLock | Primitive::AwaitTurn => {
                let mask = number(1)? as u32;
                // The model reads the word again, and has the check of that.
                if let Ok(range) = self.machine.objects.range(args[0], 4, false) {
                    let word = self.machine.load(at, range, WORD)?;
                    if let Provenance::Input(_) = word.provenance {
                        return Err(Stop::Unmodelled(
                            "a lock or semaphore that is not initialised",
                        ));
                    }
                    let (object, offset) = (range.object, range.offset);
                    let is_turn = primitive == Primitive::AwaitTurn;
                    status = Status::Waiting(Wait::Word { object, offset, mask, is_turn }, site);
                }
                if primitive == Primitive::Await {
                    reached = self.access_lock(world, args[0]);
                }
            }
            Primitive::Lock | Primitive::Unlock => {
                let (address, is_shared) = (address()?, number(1)? != 0);
                if primitive == Primitive::Lock {
                    world.lock(Held { address, is_shared, call: (!is_hidden).then_some(span) });
                }
                if !is_hidden {
                    world.record(span, Action::Synchronises, None);
                }
                reached = self.access_lock(world, args[0]);
                if primitive == Primitive::Unlock {
                    if !world.unlock(address, is_shared) {
                        self.locksets.distrust_locks();
                    } else if let Ok(range) = self.machine.objects.range(args[0], 4, false)
                        && self.machine.load(at, range, WORD)? == Value::number(0)
                    {
                        return Err(Stop::Unmodelled(
                            "a lock that has been overwritten while it was held",
                        ));
                    }
                    if self.gated_function(world, site.call) == Some("pthread_cond_wait") {
                        world.pass_gate(false);
                    }
                }
            }
            Primitive::Acquire => world.detector.acquire(id, Channel::Object(address()?)),
            Primitive::Release => world.detector.release(id, Channel::Object(address()?)),
            Primitive::Block => {
                // A number of ticks that is an input stands for any time.
                let ticks = (args[1].provenance == Provenance::None).then_some(args[1].number);
                let wait = Wait::Sleep { queue: address()?, is_timed: ticks != Some(0) };
                world.thread_mut().is_busy = false;
                world.thread_mut().deadline =
                    ticks.filter(|&it| it > 0).map(|it| Ticks(world.now.0 + it));
                status = Status::Waiting(wait, site);
            }
            Primitive::Sleep => {
                let wait = Wait::Sleep { queue: address()?, is_timed: number(1)? != 0 };
                status = Status::Waiting(wait, site);
            }
            Primitive::Prioritise => {
                let (index, ty) = ((number(0)? - FIRST_NUMBER) as usize, self.module.machine.int());
                let range = self.machine.objects.range(args[1], (ty.bits / 8).into(), false);
                world.priorities.resize(world.priorities.len().max(index + 1), None);
                world.priorities[index] = range.ok().map(|range| (range, ty));
            }
            Primitive::Wake => self.wake(world, address()?, args[1])?,
            Primitive::BeginAtomic => {
                let (address, order, failure_order) = (address()?, order(1)?, order(2)?);
                self.has_weak_orders |= [order, failure_order] != [MemoryOrder::SEQUENTIAL; 2];
                let atomic = &mut world.thread_mut().atomic;
                if let Some(outer) = atomic {
                    outer.nested += 1;
                } else {
                    *atomic =
                        Some(Atomic { address, order, failure_order, has_read: false, nested: 0 });
                    status = dependent;
                }
            }
            Primitive::EndAtomic => {
                let atomic = &mut world.thread_mut().atomic;
                *atomic =
                    atomic.and_then(|it| Some(Atomic { nested: it.nested.checked_sub(1)?, ..it }));
                if site.call.is_none() {
                    world.add_text_gate(TextGate::AfterAtomic(span));
                }
            }
            // The order of these fences matters to the test of robustness.
            Primitive::Fence if self.tests_robustness && order(0)? == MemoryOrder::SEQUENTIAL => {
                world.thread_mut().passes_fence = true;
                status = dependent;
            }
            Primitive::Fence => world.detector.fence(id, order(0)?),
            Primitive::BeginSection if world.thread().sections == 0 => {
                world.thread_mut().enters_section = true;
                status = dependent;
            }
            Primitive::BeginSection => world.thread_mut().sections += 1,
            Primitive::EndSection => world.leave_section(),
        }
        let is_shown = !matches!(
            primitive,
            Primitive::AwaitLock
                | Primitive::AwaitTurn
                | Primitive::Spawn
                | Primitive::BeginSection
                | Primitive::Fence
        );
        if is_shown
            && !is_hidden
            && matches!(status, Status::Ready { .. } | Status::Waiting(Wait::Word { .. }, _))
        {
            world.thread_mut().pending_event = Some(span);
        }
        if world.thread().sections > 0 && matches!(status, Status::Waiting(..)) {
            return Err(Stop::Unmodelled("a wait within an atomic section"));
        }
        world.thread_mut().status = status;
        Ok(reached)
    }

    fn spawn(&mut self, world: &mut World<'p>, at: usize, args: &[Value]) -> Result<(), Stop> {
        let (site, machine) = (self.site(world, at), &mut self.machine);
        let mut stack = Stack { globals: machine.stack.globals.clone(), ..Stack::default() };
        for (id, initial) in self.thread_locals.iter().flatten() {
            let address = machine.place(initial.size, self.module.objects[id.index()].align)?;
            let instance = machine.objects.create_copy(initial, address);
            stack.instances.insert(*id, instance);
            stack.objects.push(instance);
        }
        std::mem::swap(&mut machine.stack, &mut stack);
        let body =
            self.module.function_of(Primitive::ThreadBody).expect("all primitives are linked");
        let entry = machine.enter(None, body, args);
        let errno = self.module.vars.iter().position(|var| var.role == Role::Errno);
        errno.into_iter().for_each(|var| machine.set(VarId::new(var), Value::default()));
        std::mem::swap(&mut machine.stack, &mut stack);

        let status = Status::Ready { is_independent: true };
        let child = ThreadId(world.threads.len() as u32);
        world.threads.push(Rc::new(Thread { status, ..Thread::new(stack, entry, site.call) }));
        world.detector.spawn(world.current);
        if self.gated_function(world, site.call).is_some() {
            world.pass_gate(true);
            world.add_gate(child);
        }
        if !self.module.has_kernel {
            world.record(self.span_of(site), Action::Creates(child), None);
        }
        Ok(())
    }

    /// Records an operation on a lock or the like, and returns the targets of its races. The
    /// operation is an atomic access to the lock's first word, so it races with the lock's
    /// initialisation.
    fn access_lock(&mut self, world: &mut World<'p>, lock: Value) -> Vec<NodeId> {
        let Some((object, offset)) = self.machine.objects.locate(lock) else { return Vec::new() };
        let (bytes, kind) = (offset..offset + 4, AccessKind::Write);
        self.compare(world, object, Access { bytes, kind, is_atomic: true, site: None, node: None })
    }

    fn wake(&mut self, world: &mut World<'p>, address: u64, which: Value) -> Result<(), Stop> {
        let sleeps = |id: &ThreadId| {
            matches!(
                world.threads[id.index()].status,
                Status::Waiting(Wait::Sleep { queue, .. }, _) if queue == address
            )
        };
        let mut sleeping = Vec::from_iter(world.ids().filter(sleeps));
        if !self.machine.compare(which, CmpOp::Lt, 0)? {
            let mut index = 0;
            while index + 1 < sleeping.len()
                && !self.machine.compare(which, CmpOp::Le, index as i128)?
            {
                index += 1;
            }
            sleeping = Vec::from_iter(sleeping.get(index).copied());
        }
        for id in sleeping {
            let thread = Rc::make_mut(&mut world.threads[id.index()]);
            thread.status = Status::Ready { is_independent: true };
        }
        Ok(())
    }
}

/// The thread that has an identifier, if it may be joined or detached.
fn joinable_thread(world: &World<'_>, identifier: Value) -> Result<ThreadId, Stop> {
    let id = ThreadId((identifier.number - FIRST_NUMBER) as u32);
    let claim = world.threads.get(id.index()).map(|thread| thread.claim);
    match claim.filter(|_| identifier.provenance == Provenance::Thread) {
        Some(Claim::Joinable) => Ok(id),
        Some(_) => Err(Stop::Fault(Fault::Precondition)),
        None => Err(Stop::Unmodelled("the identifier of a thread that has not been created")),
    }
}

impl World<'_> {
    fn lock(&mut self, lock: Held) {
        self.detector.acquire(self.current, Channel::Object(lock.address));
        if !lock.is_shared {
            self.detector.acquire(self.current, Channel::Readers(lock.address));
        }
        self.thread_mut().held.push(lock);
    }

    /// Releases the lock at `address`. Returns whether the current thread has held the lock.
    fn unlock(&mut self, address: u64, is_shared: bool) -> bool {
        let channel = if is_shared { Channel::Readers(address) } else { Channel::Object(address) };
        self.detector.release(self.current, channel);
        // glibc lets any thread unlock a normal mutex.
        for id in [self.current].into_iter().chain(self.ids()) {
            let thread = &mut self.threads[id.index()];
            if let Some(at) = thread.held.iter().rposition(|lock| lock.address == address) {
                Rc::make_mut(thread).held.remove(at);
                return id == self.current;
            }
        }
        false
    }

    fn enter_section(&mut self) {
        self.thread_mut().sections = 1;
        self.detector.acquire(self.current, Channel::Sections);
    }

    fn leave_section(&mut self) {
        let sections = &mut self.thread_mut().sections;
        *sections = sections.saturating_sub(1);
        if *sections == 0 {
            self.detector.release(self.current, Channel::Sections);
        }
    }
}
