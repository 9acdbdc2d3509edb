// SPDX-License-Identifier: Apache-2.0
//! The alarm of the logical clock, with which a scheduler interrupts a thread.
//!
//! A join of two large states may take seconds, and has no budget that it could check. But the join
//! charges its steps, and the charge that passes the alarm calls a handler. Unlike a timer signal, the
//! alarm rings at the same operation in each run.

use std::cell::Cell;

use crate::Steps;
use crate::clock::now;

thread_local! {
    /// The reading of the clock after which the handler is called.
    static TIME: Cell<Steps> = const { Cell::new(Steps::MAX) };
    static HANDLER: Cell<Option<Box<dyn FnOnce()>>> = const { Cell::new(None) };
}

/// Calls `handler` once, as soon as this thread has taken more than `steps` further steps. Replaces
/// the earlier alarm. The handler may suspend the thread, set the next alarm, or unwind.
pub fn set_alarm(steps: Steps, handler: impl FnOnce() + 'static) {
    TIME.set(now() + steps);
    HANDLER.set(Some(Box::new(handler)));
}

/// Removes the alarm of this thread, if it has one.
pub fn clear_alarm() {
    TIME.set(Steps::MAX);
    HANDLER.set(None);
}

/// Rings the alarm if it is due at the clock reading `now`.
#[inline]
pub(crate) fn poll(now: Steps) {
    if now > TIME.get() {
        ring();
    }
}

#[cold]
fn ring() {
    TIME.set(Steps::MAX);
    if let Some(handler) = HANDLER.take() {
        handler();
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::{Cost, advance, charge_in_callback};

    #[test]
    fn an_alarm_rings_once_and_never_in_a_callback() {
        let rings = Rc::new(Cell::new(0));
        let counter = Rc::clone(&rings);
        set_alarm(Steps::new(10), move || counter.update(|count| count + 1));
        advance(Steps::new(10));
        charge_in_callback(Cost::new(5), 1);
        assert_eq!(rings.get(), 0);
        advance(Steps::new(1));
        advance(Steps::new(100));
        assert_eq!(rings.get(), 1);
    }
}
