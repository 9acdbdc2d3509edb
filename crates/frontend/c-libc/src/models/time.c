// SPDX-License-Identifier: Apache-2.0
// Models of <time.h>. The time of day and the time zone are inputs.

// In nanoseconds, the least time that a clock may show in a counterexample: the latest reading before a
// sleep, plus the sleep. Proofs do not rely on it, since a signal may end a sleep, and a clock may be set.
uint64_t *__earliest_time(void) {
  static uint64_t earliest;
  return &earliest;
}

// The greatest time that any clock is known to have reached.
uint64_t *__latest_time(void) {
  static uint64_t latest;
  return &latest;
}

// Whether the program has read a clock. Earlier sleeps cannot be measured.
_Bool *__has_read_clock(void) {
  static _Thread_local _Bool has_read;
  return &has_read;
}

void __note_sleep(uint64_t nanoseconds) {
  if (!*__has_read_clock()) return;
  uint64_t end = *__latest_time() + nanoseconds;
  if (end < nanoseconds) end = -1;
  *__latest_time() = end;
  *__earliest_time() = end;
}

// Rejects a counterexample in which a clock misses a sleep. The reading is rounded down to a `resolution`.
void __expect_time(uint64_t seconds, uint32_t nanoseconds, uint32_t resolution) {
  uint64_t now = seconds * 1000000000 + nanoseconds;
  if (now + resolution <= *__earliest_time()) __over_approximate("whether a clock misses the time of a sleep");
  if (now > *__latest_time()) *__latest_time() = now;
  *__has_read_clock() = 1;
}

time_t __any_time(void) {
  time_t now = sizeof(time_t) > sizeof(long) ? __VERIFIER_nondet_longlong() : __VERIFIER_nondet_long();
  if ((time_t)-1 < 0) now &= (time_t)(~0ull >> (65 - 8 * sizeof(time_t)));
  // Linux counts nanoseconds in 63 bits.
  if (__is_glibc() && sizeof(time_t) > 4 && now > 9223372035) now = (time_t)9223372035;
  return now;
}

time_t time(time_t *result) {
  time_t now = __any_time();
  IF_USED(ANY_SLEEP poll select) __expect_time(now, 0, 1000000000);
  if (result) *result = now;
  return now;
}

// The variable TZ can specify any offset of less than 25 hours.
void tzset(void) {
  __set_global("daylight", __choose_time_zone() != 0);
  __set_global("timezone", __choose_time_zone() % (25 * 3600));
  __clobber_global("tzname");
  __clobber_errno();
}
