// expect: UNKNOWN
// run: --replace-call-with-contract use --steplimit 600M
// output: __CPROVER_is_fresh
// The other file has the definition that counts, and it needs more bytes than the caller has.
__attribute__((weak)) _Bool is_word(int *p) { return __CPROVER_is_fresh(p, 4); }
void use(int *p) __CPROVER_requires(is_word(p));
int main(void) { int word = 0; use(&word); }
