// SPDX-License-Identifier: Apache-2.0
// Model of <errno.h>, and the effects of library functions that have no model.

void __errno_set(int value) { __set_global("errno", value); }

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
