// SPDX-License-Identifier: Apache-2.0
//! What the second pass tries: invariants of locks, latches and spin locks.

use cpa_memory::Layers;

use super::{assert_open_with, assert_proved_only_without, open_checks};

#[test]
fn a_lock_keeps_a_size_below_a_capacity() {
    let text = "
        int size, capacity, *items;
        void *work(void *unused) {
          pthread_mutex_lock(&lock);
          if (nondet_int()) { if (size < capacity) items[size++] = 1; }
          else if (size > 0) items[--size] = 0;
          pthread_mutex_unlock(&lock);
          return 0;
        }
        int main(void) {
          capacity = nondet_int();
          if (capacity < 1 || !(items = calloc(capacity, sizeof *items))) return 1;
          for (pthread_t id;;) pthread_create(&id, 0, work, 0);
        }";
    let faults = [
        ("items[size++] = 1;", "size += 2 - (size > 99);"),
        ("for (pthread_t", "size = 2; for (pthread_t"),
        ("items[--size]", "items[size--]"),
        ("size++] = 1;", "size++] = 1; if (capacity < 99) capacity++;"),
        ("items[size++]", "pthread_mutex_unlock(&lock), pthread_mutex_lock(&lock), items[size++]"),
    ];
    assert_proved_only_without(text, &faults);
}

#[test]
fn a_flag_publishes_a_message() {
    let text = "
        int divisor, is_ready;
        void *receive(void *unused) {
          while (!__atomic_load_n(&is_ready, ACQUIRE)) {}
          return (void *)(long)(6 / divisor);
        }
        int main(void) {
          pthread_t id;
          for (int i = nondet_int(); i > 0; i--) pthread_create(&id, 0, receive, 0);
          divisor = 3;
          __atomic_store_n(&is_ready, 1, RELEASE);
        }";
    let faults = [
        ("1, RELEASE", "1, RELAXED"),
        ("is_ready, ACQUIRE", "is_ready, RELAXED"),
        ("1, RELEASE);", "1, RELEASE); divisor = 2;"),
        ("1, RELEASE);", "1, RELEASE); __atomic_store_n(&is_ready, 0, RELEASE); divisor = 2;"),
        ("divisor = 3;", "if (nondet_int()) divisor = 3;"),
        ("pthread_t id;", "pthread_t id; is_ready = nondet_int();"),
        ("while (!__atomic", "if (!__atomic"),
        ("while (", "if (nondet_int()) __atomic_store_n(&is_ready, 1, RELEASE); while ("),
    ];
    assert_proved_only_without(text, &faults);
}

#[test]
fn a_flag_that_may_be_set_before_any_thread_publishes_nothing() {
    let text = "
        int divisor, is_ready;
        void *send(void *unused) { divisor = 3; __atomic_store_n(&is_ready, 1, RELEASE); return 0; }
        void *receive(void *unused) {
          return __atomic_load_n(&is_ready, ACQUIRE) ? (void *)(long)(6 / divisor) : 0;
        }
        int main(void) {
          pthread_t id;
          if (nondet_int()) { pthread_create(&id, 0, send, 0); pthread_join(id, 0); }
          else is_ready = 1;
          pthread_create(&id, 0, receive, 0);
        }";
    assert_eq!(open_checks(text, Layers::all()), ["division-by-zero: 6 / divisor"]);
}

#[test]
fn rows_of_a_table_are_built_on_demand() {
    let text = "
        char table[4][8], is_built[4];
        void *work(void *unused) {
          unsigned row = (unsigned)nondet_int() % 4;
          pthread_mutex_lock(&lock);
          if (!is_built[row]) {
            for (int i = 0; i < 8; i++) table[row][i] = i;
            is_built[row] = 1;
          }
          pthread_mutex_unlock(&lock);
          return (void *)(long)table[row][5];
        }
        int main(void) { for (pthread_t id;;) pthread_create(&id, 0, work, 0); }";
    let faults = [
        ("is_built[row] = 1;", ""),
        ("is_built[row] = 1;", "is_built[row] = 1; is_built[row ^ 1] = 0;"),
        ("is_built[row] = 1;", "is_built[row ^ 1] = 1;"),
        ("table[row][5]", "table[row ^ 1][5]"),
        ("for (int i", "pthread_mutex_unlock(&lock); pthread_mutex_lock(&lock); for (int i"),
    ];
    // The correct program is not proved, since an element of an array is no latch.
    assert_open_with(text, &faults);
}

#[test]
fn an_exchange_takes_a_spin_lock() {
    let text = "
        int word, used, slots[4];
        void *work(void *unused) {
          while (__atomic_exchange_n(&word, 1, ACQUIRE)) {}
          if (used < 4) slots[used++] = 1;
          __atomic_store_n(&word, 0, RELEASE);
          return 0;
        }
        int main(void) { for (pthread_t id;;) pthread_create(&id, 0, work, 0); }";
    let faults = [
        ("1, ACQUIRE", "1, RELAXED"),
        ("0, RELEASE", "0, RELAXED"),
        ("while (", "if ("),
        ("return 0;", "__atomic_store_n(&word, 0, RELEASE); return 0;"),
        (
            "__atomic_exchange_n(&word, 1, ACQUIRE)) {}",
            "__atomic_load_n(&word, ACQUIRE)) {} __atomic_store_n(&word, 1, 5);",
        ),
    ];
    assert_proved_only_without(text, &faults);
}

#[test]
fn a_comparison_and_exchange_takes_a_spin_lock() {
    let text = "
        int word, last;
        void *work(void *unused) {
          while (!__sync_bool_compare_and_swap(&word, 0, 1)) {}
          last = nondet_int();
          __sync_lock_release(&word);
          return 0;
        }
        int main(void) { for (pthread_t id;;) pthread_create(&id, 0, work, 0); }";
    assert_proved_only_without(text, &[("&word, 0, 1", "&word, nondet_int(), 1")]);
}
