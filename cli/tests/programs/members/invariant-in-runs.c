// expect: FALSE
// run: --64 --sample=program
// output: `top = argc + 9`
// output: the invariant `top < 10` does not hold
// A program with checks at its stores still runs.
#include <cpa.h>
int top;
cpa_global_invariant(top < 10)
int main(int argc, char **argv) {
  if (argc < 5) top = argc + 9;
}
