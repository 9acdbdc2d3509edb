// expect: UNKNOWN
// run: --checks termination --verbose --steplimit 400M
// output: a loop or recursion is not shown to end
// no-output: ends, as
// No loop ends for all inputs, and each of them changes memory, so no hang is found.
unsigned nondet_unsigned(void);
unsigned *any_word(void);

int main(void) {
  unsigned n = nondet_unsigned(), *word = any_word(), *other = any_word();
  char *p = (char *)word;
  switch (nondet_unsigned()) {
  case 0: for (unsigned i = 0; i != n; i += 2) ++*word; break;
  case 1: for (unsigned char i = 0; i != n; i++) ++*word; break;
  case 2: for (unsigned i = 0; i != n; i++) n = ++*word; break;
  case 3: while (n > 1) n -= 3, ++*word; break;
  case 4: while (*word < 9) ++*word, *other = 0; break;
  case 5: for (;; p++) ++*word;
  case 6: for (unsigned i = 0;; i++) if (++*word & 1 ? i == 4 : i == 5) break;
  }
}
