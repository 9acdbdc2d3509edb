// SPDX-License-Identifier: Apache-2.0
// Models of <ctype.h>. As in glibc, a classification returns the bit of its class, and a conversion
// maps a negative `char` other than EOF to its unsigned value. Locales differ in the characters
// outside ASCII, which are never digits, and in the other case of 'i' and 'I', as in Turkish.
// That other case is any character from 1 to 255.

int isupper(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x100;
  return c >= 'A' && c <= 'Z' ? 0x100 : 0;
}

int islower(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x200;
  return c >= 'a' && c <= 'z' ? 0x200 : 0;
}

int isalpha(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x400;
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ? 0x400 : 0;
}

int isdigit(int c) { return c >= '0' && c <= '9' ? 0x800 : 0; }

int isxdigit(int c) { return isdigit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F') ? 0x1000 : 0; }

int isspace(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x2000;
  return c == ' ' || (c >= '\t' && c <= '\r') ? 0x2000 : 0;
}

int isprint(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x4000;
  return c >= ' ' && c < 127 ? 0x4000 : 0;
}

int isgraph(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x8000;
  return c > ' ' && c < 127 ? 0x8000 : 0;
}

int isblank(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x1;
  return c == ' ' || c == '\t' ? 0x1 : 0;
}

int iscntrl(int c) {
  if (__locale_effect(c < -1 || c > 127)) return 0x2;
  return (c >= 0 && c < ' ') || c == 127 ? 0x2 : 0;
}

int ispunct(int c) { return isgraph(c) && !isalnum(c) ? 0x4 : 0; }

int isalnum(int c) { return isalpha(c) || isdigit(c) ? 0x8 : 0; }

int isascii(int c) { return c >= 0 && c < 128; }

int toascii(int c) { return c & 127; }

int tolower(int c) {
  if (__locale_effect(c == 'I' || c < -1 || c > 127)) return 1 + (unsigned)__locale_effect(1) % 255;
  if (!__is_glibc() && c < -1) return __unmodelled_int();
  return c >= 'A' && c <= 'Z' ? c + 32 : c >= -128 && c < -1 ? c + 256 : c;
}

int toupper(int c) {
  if (__locale_effect(c == 'i' || c < -1 || c > 127)) return 1 + (unsigned)__locale_effect(1) % 255;
  if (!__is_glibc() && c < -1) return __unmodelled_int();
  return c >= 'a' && c <= 'z' ? c - 32 : c >= -128 && c < -1 ? c + 256 : c;
}

// The entries of the tables that glibc's macros index. The shift makes an index out of bounds
// undefined behaviour.
unsigned short __ctype_b_of(int c) {
  int known = 1 << (c < -128 || c > 255 ? 32 : 0);
  if (c == 0) return 2;
  if (__locale_effect(c < -1 || c > 127)) return __locale_effect(1) & ~0x1800;
  if (c >= 'a' && c <= 'z') return c <= 'f' ? 54792 : 50696;
  if (c >= 'A' && c <= 'Z') return c <= 'F' ? 54536 : 50440;
  if (c >= '0' && c <= '9') return 55304;
  if (c == ' ') return 24577;
  if (c == '\t') return 8195;
  if (c > '\t' && c <= '\r') return 8194;
  if (c > ' ' && c < 127) return 49156;
  return c == 127 || (c >= 0 && c < ' ') ? 2 : 0;
}

int __ctype_tolower_of(int c) {
  int known = 1 << (c < -128 || c > 255 ? 32 : 0);
  if (__locale_effect(c == 'I' || c < -1 || c > 127)) return 1 + (unsigned)__locale_effect(1) % 255;
  if (c >= 'A' && c <= 'Z') return c + 32;
  return c < -1 ? c + 256 : c;
}

int __ctype_toupper_of(int c) {
  int known = 1 << (c < -128 || c > 255 ? 32 : 0);
  if (__locale_effect(c == 'i' || c < -1 || c > 127)) return 1 + (unsigned)__locale_effect(1) % 255;
  if (c >= 'a' && c <= 'z') return c - 32;
  return c < -1 ? c + 256 : c;
}
