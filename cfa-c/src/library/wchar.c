// SPDX-License-Identifier: Apache-2.0
// Models of <wchar.h>.

// Over-approximates the output, which glibc does not always terminate if it is truncated.
int swprintf(int *text, size_t size, const int *format, ...) {
  __clobber_errno();
  if (size) {
    size_t i = 0;
    for (; i < size - 1 && __unmodelled_int(); i++) text[i] = __unmodelled_int();
    if (i < size - 1 || __unmodelled_bool()) text[i] = 0;
  }
  return __unmodelled_int();
}

// The variant of Windows, which has no size parameter and 16-bit characters.
int swprintf(unsigned short *text, const unsigned short *format, ...) {
  __clobber_errno();
  int i = 0;
  for (; __unmodelled_int(); i++) text[i] = __unmodelled_int();
  text[i] = 0;
  return i;
}
