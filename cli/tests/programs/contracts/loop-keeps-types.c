// A Boolean stays 0 or 1, and a pointer in its object, in a variable and in memory.
// expect: TRUE
// run: --apply-loop-contracts --checks default
struct cursor { char *at; _Bool is_odd; };
int main(void) {
  char text[8], *at = text;
  struct cursor own = {text, 0}, *c = &own;
  _Bool is_odd = 0;
  for (int i = 0; i < 8; i++) __CPROVER_loop_invariant(0 <= i && i <= 8 && at == text + i && c->at == at) {
    *at++ = *c->at++ = 0;
    is_odd = !is_odd;
    c->is_odd = !c->is_odd;
  }
  __CPROVER_assert(is_odd + c->is_odd <= 2, "");
}
