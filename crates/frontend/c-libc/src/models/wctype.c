// SPDX-License-Identifier: Apache-2.0
// Models of <wctype.h>. In the locale "C", only the characters of ASCII have a class.

int iswalnum(uint32_t c) { return c < 128 ? isalnum(c) : __locale_effect(c != ~0u); }

int iswalpha(uint32_t c) { return c < 128 ? isalpha(c) : __locale_effect(c != ~0u); }

int iswblank(uint32_t c) { return c < 128 ? isblank(c) : __locale_effect(c != ~0u); }

int iswcntrl(uint32_t c) { return c < 128 ? iscntrl(c) : __locale_effect(c != ~0u); }

int iswdigit(uint32_t c) { return c < 128 ? isdigit(c) : 0; }

int iswgraph(uint32_t c) { return c < 128 ? isgraph(c) : __locale_effect(c != ~0u); }

int iswlower(uint32_t c) { return c < 128 ? islower(c) : __locale_effect(c != ~0u); }

int iswprint(uint32_t c) { return c < 128 ? isprint(c) : __locale_effect(c != ~0u); }

int iswpunct(uint32_t c) { return c < 128 ? ispunct(c) : __locale_effect(c != ~0u); }

int iswspace(uint32_t c) { return c < 128 ? isspace(c) : __locale_effect(c != ~0u); }

int iswupper(uint32_t c) { return c < 128 ? isupper(c) : __locale_effect(c != ~0u); }

int iswxdigit(uint32_t c) { return c < 128 ? isxdigit(c) : 0; }

uint32_t towlower(uint32_t c) {
  if (__locale_effect(c == 'I' || (c > 127 && c != ~0u))) return __locale_effect(1);
  return c >= 'A' && c <= 'Z' ? c + 32 : c;
}

uint32_t towupper(uint32_t c) {
  if (__locale_effect(c == 'i' || (c > 127 && c != ~0u))) return __locale_effect(1);
  return c >= 'a' && c <= 'z' ? c - 32 : c;
}
