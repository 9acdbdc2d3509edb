// SPDX-License-Identifier: Apache-2.0
// The classifications of <ctype.h> in the locale "C". glibc returns the bit of the class, and a
// compiler or another library may return any other number than 0.

extern int __VERIFIER_nondet_int(void);

/* Reads outside an array unless c is a character or EOF, as the library does. */
static int la_classified(int c, int is_member, int bit) {
  const char entry[1] = {0};
  int any = __VERIFIER_nondet_int();
  return entry[c < -128 || c > 255] + (!is_member ? 0 : any ? any : bit);
}

static int la_lower(int c) { return c >= 'A' && c <= 'Z' ? c + 32 : c; }

static int la_is_letter(int c) { return la_lower(c) >= 'a' && la_lower(c) <= 'z'; }

static int isupper(int c) { return la_classified(c, c >= 'A' && c <= 'Z', 0x100); }

static int islower(int c) { return la_classified(c, c >= 'a' && c <= 'z', 0x200); }

static int isalpha(int c) { return la_classified(c, la_is_letter(c), 0x400); }

static int isdigit(int c) { return la_classified(c, c >= '0' && c <= '9', 0x800); }

static int isxdigit(int c) {
  return la_classified(c, (c >= '0' && c <= '9') || (la_lower(c) >= 'a' && la_lower(c) <= 'f'), 0x1000);
}

static int isspace(int c) { return la_classified(c, c == ' ' || (c >= '\t' && c <= '\r'), 0x2000); }

static int isprint(int c) { return la_classified(c, c >= ' ' && c < 127, 0x4000); }

static int isgraph(int c) { return la_classified(c, c > ' ' && c < 127, 0x8000); }

static int isblank(int c) { return la_classified(c, c == ' ' || c == '\t', 0x1); }

static int iscntrl(int c) { return la_classified(c, (c >= 0 && c < ' ') || c == 127, 0x2); }

static int ispunct(int c) {
  return la_classified(c, c > ' ' && c < 127 && !la_is_letter(c) && !(c >= '0' && c <= '9'), 0x4);
}

static int isalnum(int c) {
  return la_classified(c, la_is_letter(c) || (c >= '0' && c <= '9'), 0x8);
}
