// expect: TRUE
// run: --preprocess never
// run: --64 --preprocess always
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
// Latin-1: È
int main(void) {
  const unsigned char s[] = "∞ˇ√©" // continued
    u8"√";
  check(sizeof s == 6 && s[0] == 0xb0 && s[1] == 0xff && s[3] == 0xa9 && s[4] == 0xc3);
  check('∞' == -80 && '∞±' == 0xb0b1 && L'√©' == 0xe9);
  check(sizeof "Ùèæ∞" == 5 && U"Ùèæ∞"[0] == 0x10ffb0);
}
