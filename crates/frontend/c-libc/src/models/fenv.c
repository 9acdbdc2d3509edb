// SPDX-License-Identifier: Apache-2.0
// Models of the rounding control of <fenv.h>.

int fegetround(void) { return __rounding_mode(); }

int fesetround(int mode) {
  if (mode & ~0xc00) return 1;
  __set_rounding_mode(mode);
  return 0;
}
