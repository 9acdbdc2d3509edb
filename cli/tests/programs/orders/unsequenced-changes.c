// expect: FALSE
// run: --64 --steplimit 3G
// output: error[unsequenced-change]
// output: 9 violations
#include <stdio.h>
struct buffer { int length; char data[4]; } buffer;
struct node { struct node *next; } first, second;
static int pair(int one, int other) { return one == other; }
static int both(int *one, int *other) { return (*one)++ == *other; }
int main(void) {
  int i = 0, j = 0, cells[4] = {0}, *p = cells;
  struct node *last = &first;
  switch (getchar()) {
  case 'a': return pair(*p++, *p++);
  case 'b': cells[i] = i++; break;
  case 'c': i = i++; break;
  case 'd': i ^= j ^= i ^= j; break;
  case 'e': buffer.data[buffer.length++] = buffer.length; break;
  case 'f': last->next = last = &second; break;
  case 'g': return (getchar() == '+' ? i++ : 0) == i;
  case 'h': return cells[i]++ == cells[j];
  case 'i': return both(cells, cells);
  }
  return 0;
}
