// expect: TRUE
// run: --replace-all-calls
// The arguments are converted to the types of the parameters, also for the stand-ins.
long declared(long x) __CPROVER_requires(x == -1) __CPROVER_ensures(__CPROVER_return_value == x);
static char defined(char c) __CPROVER_ensures(__CPROVER_return_value == c) { return c; }
long (*pointer)(long) = declared;

int main(void) {
  __CPROVER_assert(declared(-1) == -1 && pointer(-1) == -1 && defined(257) == 1, "converted");
}
