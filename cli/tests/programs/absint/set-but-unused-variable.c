// expect: FALSE
// run: --stop-on-fail
// The index has bit 2 set; UBSan reports it. The loop only keeps the first search from getting there.
struct link { struct link *previous; int index; };
static int table[4];

int main(void) {
  unsigned mixed = 1;
  for (long i = 0; i < 5000000; i++) mixed = mixed * mixed + 3 * mixed + 7;
  struct link first = {0, 0}, second = {&first, mixed | 4}, *at = &second;
  struct link *previous = at->previous;
  previous = 0;
  int index = at->index;
  table[index] = 1;
}
