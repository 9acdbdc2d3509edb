// SPDX-License-Identifier: Apache-2.0
// Model of <errno.h>, and the effects of library functions that have no model.

// The libraries agree only on ERANGE, which is 34.
void __errno_set(int value) {
  if (__is_glibc() || value == 34) __set_global("errno", value);
  else __clobber_global("errno");
}

void __errno_any(void) { __clobber_global("errno"); }

// The global variables that some function of the library writes.
void __globals_any(void) {
  __clobber_global("daylight");
  __clobber_global("timezone");
  __clobber_global("tzname");
  __clobber_global("signgam");
  __clobber_global("environ");
  __clobber_global("getdate_err");
}
