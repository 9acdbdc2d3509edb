// expect: TRUE
// run: --replace-all-calls
struct flags { unsigned ready : 1, owner : 3; };
void set(struct flags *f) __CPROVER_assigns(f != 0 : f->ready);
int main(void) {
  struct flags flags = {0, 5};
  set(&flags);
  set(0);
  __CPROVER_assert(flags.owner == 5, "kept");
}
