// SPDX-License-Identifier: Apache-2.0
// Model of <errno.h>.

// The libraries agree only on ERANGE, which is 34.
void __errno_set(int value) {
  if (__is_glibc() || value == 34) __set_global("errno", value);
  else __clobber_global("errno");
}

void __errno_any(void) { __clobber_global("errno"); }
