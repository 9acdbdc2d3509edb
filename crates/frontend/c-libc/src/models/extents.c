// SPDX-License-Identifier: Apache-2.0
// The number of bytes from the start of its destination to the last one that a function writes, given
// its arguments. Functions whose preconditions state that number are not listed.

size_t __extent_bzero(void *dst, size_t count) { return count; }

size_t __extent_bcopy(const void *src, void *dst, size_t count) { return count; }

size_t __extent_swab(const void *src, void *dst, ssize_t count) { return count > 0 ? count & ~1 : 0; }

size_t __extent_mempcpy(void *dst, const void *src, size_t count) { return count; }

size_t __extent_memccpy(void *dst, const char *src, int last, size_t count) {
  size_t i = 0;
  while (i < count && src[i++] != (char)last) {}
  return i;
}

size_t __extent_strcat(char *dst, const char *src) { return strlen(dst) + strlen(src) + 1; }

size_t __extent_strncat(char *dst, const char *src, size_t count) { return strlen(dst) + strnlen(src, count) + 1; }

size_t __extent_strlcpy(char *dst, const char *src, size_t size) { return size ? strnlen(src, size - 1) + 1 : 0; }

size_t __extent_strlcat(char *dst, const char *src, size_t size) {
  size_t before = strnlen(dst, size);
  return before + __extent_strlcpy(dst, src, size - before);
}

// Later calls go on to the end of the string.
size_t __extent_strtok(char *text) { return strlen(text) + 1; }

size_t __extent_strtok_r(char *text) { return strlen(text) + 1; }

size_t __extent_wmemset(wchar_t *dst, int value, size_t count) { return count * sizeof *dst; }

size_t __extent_wmemcpy(wchar_t *dst, const wchar_t *src, size_t count) { return count * sizeof *dst; }

size_t __extent_wcsncpy(wchar_t *dst, const wchar_t *src, size_t count) { return count * sizeof *dst; }

size_t __extent_wcscpy(wchar_t *dst, const wchar_t *src) { return (wcslen(src) + 1) * sizeof *dst; }

size_t __extent_wcscat(wchar_t *dst, const wchar_t *src) { return (wcslen(dst) + wcslen(src) + 1) * sizeof *dst; }

size_t __extent_wcsncat(wchar_t *dst, const wchar_t *src, size_t count) {
  size_t length = 0;
  while (length < count && src[length]) length++;
  return (wcslen(dst) + length + 1) * sizeof *dst;
}

size_t __extent_wmemmove(wchar_t *dst, const wchar_t *src, size_t count) { return count * sizeof *dst; }

size_t __extent_mbstowcs(wchar_t *dst, const char *src, size_t count) {
  return (count ? strnlen(src, count - 1) + 1 : 0) * sizeof *dst;
}

size_t __extent_wcstombs(char *dst, const wchar_t *src, size_t count) { return count ? wcsnlen(src, count - 1) + 1 : 0; }
