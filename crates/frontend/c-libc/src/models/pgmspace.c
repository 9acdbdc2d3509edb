// SPDX-License-Identifier: Apache-2.0
// <avr/pgmspace.h>: the last pointer of each function is to program memory.

unsigned char __program_byte(const void *address) {
  unsigned char byte;
  __asm__("lpm %0, Z" : "=r"(byte) : "z"(address));
  return byte;
}

void *memcpy_P(void *to, const void *from, size_t count) {
  for (size_t i = 0; i < count; i++) ((unsigned char *)to)[i] = __program_byte((const char *)from + i);
  return to;
}

int memcmp_P(const void *left, const void *right, size_t count) {
  for (size_t i = 0; i < count; i++) {
    int difference = ((const unsigned char *)left)[i] - __program_byte((const char *)right + i);
    if (difference) return difference;
  }
  return 0;
}

size_t __strlen_P(const char *text) {
  size_t length = 0;
  while (__program_byte(text + length)) length++;
  return length;
}

size_t strnlen_P(const char *text, size_t limit) {
  size_t length = 0;
  while (length < limit && __program_byte(text + length)) length++;
  return length;
}

char *strcpy_P(char *to, const char *from) {
  for (size_t i = 0;; i++) {
    unsigned char byte = __program_byte(from + i);
    to[i] = byte;
    if (!byte) return to;
  }
}

char *strncpy_P(char *to, const char *from, size_t count) {
  unsigned char byte = 1;
  for (size_t i = 0; i < count; i++) {
    if (byte) byte = __program_byte(from + i);
    to[i] = byte;
  }
  return to;
}

char *strcat_P(char *to, const char *from) {
  char *end = to;
  while (*end) end++;
  strcpy_P(end, from);
  return to;
}

int strcmp_P(const char *left, const char *right) {
  for (size_t i = 0;; i++) {
    unsigned char byte = __program_byte(right + i);
    int difference = (unsigned char)left[i] - byte;
    if (difference || !byte) return difference;
  }
}

int strncmp_P(const char *left, const char *right, size_t count) {
  for (size_t i = 0; i < count; i++) {
    unsigned char byte = __program_byte(right + i);
    int difference = (unsigned char)left[i] - byte;
    if (difference || !byte) return difference;
  }
  return 0;
}
