// expect: TRUE
// run: --replace-call-with-contract length --apply-loop-contracts
// Clauses are parsed in the scope of their parameters and local declarations.
typedef struct list { int size; } list;
typedef int count;

int length(list *list) __CPROVER_ensures(__CPROVER_return_value == (list->size) - 1);

int main(void) {
  typedef unsigned char byte;
  list one = { 4 };
  int count = length(&one), i = 0;
  while (i < count)
    __CPROVER_assigns(i;)
    __CPROVER_loop_invariant(0 <= i && i <= (count) - 0 && (byte)i == i)
    __CPROVER_decreases((count) - i)
    i++;
  __CPROVER_assert(i == 3, "the loop ends at its bound");
}
