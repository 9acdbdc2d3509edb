// expect: FALSE
// run: --64 --sample=program
// output: `top = argc + 9`
// A program with checks at its stores still runs.
#include <cpa.h>
int top;
cpa_global_invariant(top < 10)
int main(int argc, char **argv) {
  if (argc < 5) top = argc + 9;
}
