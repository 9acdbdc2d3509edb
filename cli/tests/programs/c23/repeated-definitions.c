// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-15 gcc-16 clang
struct node { int value; struct node *next; };
struct node first = { 1 };
struct node { int value; struct node *next; };

int main(void) {
  struct node { int value; struct node *next; } copy = first;
  __VERIFIER_assert(copy.value == 1 && _Generic(first, struct node: 1, default: 0));
  {
    struct node { long value; struct node *next; };
    __VERIFIER_assert(_Generic(first, struct node: 0, default: 1));
  }
}
