// SPDX-License-Identifier: Apache-2.0
// Models of <time.h>. The time of day and the time zone are inputs.

time_t time(time_t *result) {
  time_t now = sizeof(time_t) > sizeof(long) ? __VERIFIER_nondet_longlong() : __VERIFIER_nondet_long();
  if ((time_t)-1 < 0) now &= (time_t)(~0ull >> (65 - 8 * sizeof(time_t)));
  // Linux counts nanoseconds in 63 bits.
  if (__is_glibc() && sizeof(time_t) > 4 && now > 9223372035) now = (time_t)9223372035;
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
