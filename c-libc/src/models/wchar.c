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

size_t wcslen(const int *text) {
  size_t length = 0;
  while (text[length]) length++;
  return length;
}

int *wmemset(int *dst, int value, size_t count) {
  for (size_t i = 0; i < count; i++) dst[i] = value;
  return dst;
}

int *wmemcpy(int *dst, const int *src, size_t count) {
  for (size_t i = 0; i < count; i++) dst[i] = src[i];
  return dst;
}

int *wcscpy(int *dst, const int *src) {
  for (size_t i = 0; (dst[i] = src[i]); i++) {}
  return dst;
}

int *wcsncpy(int *dst, const int *src, size_t count) {
  size_t i = 0;
  for (; i < count && src[i]; i++) dst[i] = src[i];
  for (; i < count; i++) dst[i] = 0;
  return dst;
}

int *wcscat(int *dst, const int *src) {
  wcscpy(dst + wcslen(dst), src);
  return dst;
}

int *wcsncat(int *dst, const int *src, size_t count) {
  int *end = dst + wcslen(dst);
  size_t i = 0;
  for (; i < count && src[i]; i++) end[i] = src[i];
  end[i] = 0;
  return dst;
}
