// expect: TRUE
// run: --replace-call-with-contract use --apply-loop-contracts
// Clauses are parsed in the scope of their parameters and local declarations.
typedef struct list { int size; } list;
typedef int count;

void use(list *list) __CPROVER_requires((list->size) - 1 == 3);

int main(void) {
  typedef unsigned char byte;
  list one = { 4 };
  int count = 3, i = 0;
  use(&one);
  while (i < count)
    __CPROVER_assigns(i;)
    __CPROVER_loop_invariant(0 <= i && i <= (count) - 0 && (byte)i == i)
    i++;
  __CPROVER_assert(i == 3, "the loop ends at its bound");
}
