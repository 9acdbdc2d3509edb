// expect: TRUE
// run: --checks termination
// output: ends, as `days` decreases, or else `hours` decreases, or else `minutes` decreases
// No guess is the second of these ranking functions.
unsigned char input(void);
struct range { int start, end; };

static void shrink(struct range *range) {
  while (range->start < range->end) __CPROVER_decreases(range->end - range->start) {
    if (input()) range->start++;
    else range->end--;
  }
}

int main(void) {
  struct range range = {input(), input()};
  shrink(&range);
  for (int days = input(), hours = 0, minutes = 0;;) __CPROVER_decreases(days, hours, minutes) {
    if (minutes > 0) minutes--;
    else if (hours > 0) hours--, minutes = input();
    else if (days > 0) days--, hours = input(), minutes = input();
    else break;
  }
}
