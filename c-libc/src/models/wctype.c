// SPDX-License-Identifier: Apache-2.0
// Models of <wctype.h> in the locale "C", where only the characters of ASCII have a class.

int iswalnum(uint32_t c) { return c < 128 ? isalnum(c) : 0; }

int iswalpha(uint32_t c) { return c < 128 ? isalpha(c) : 0; }

int iswblank(uint32_t c) { return c < 128 ? isblank(c) : 0; }

int iswcntrl(uint32_t c) { return c < 128 ? iscntrl(c) : 0; }

int iswdigit(uint32_t c) { return c < 128 ? isdigit(c) : 0; }

int iswgraph(uint32_t c) { return c < 128 ? isgraph(c) : 0; }

int iswlower(uint32_t c) { return c < 128 ? islower(c) : 0; }

int iswprint(uint32_t c) { return c < 128 ? isprint(c) : 0; }

int iswpunct(uint32_t c) { return c < 128 ? ispunct(c) : 0; }

int iswspace(uint32_t c) { return c < 128 ? isspace(c) : 0; }

int iswupper(uint32_t c) { return c < 128 ? isupper(c) : 0; }

int iswxdigit(uint32_t c) { return c < 128 ? isxdigit(c) : 0; }

uint32_t towlower(uint32_t c) { return c >= 'A' && c <= 'Z' ? c + 32 : c; }

uint32_t towupper(uint32_t c) { return c >= 'a' && c <= 'z' ? c - 32 : c; }
