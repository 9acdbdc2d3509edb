// expect: FALSE
// run: --64 --steplimit 3G
// output: 10 violations
// A sum keeps the bounds of its member array, in whatever order it is written.
#include <stdio.h>
struct point { int x, y; };
struct shape { int kind; char name[8], rows[2][4]; struct point corners[2]; long rest[4]; } shape;
int main(void) {
  int two = 2, eight = 8;
  switch (getchar()) {
  case 'a': (shape.name + 1)[eight - 1] = 1; break;
  case 'b': *(shape.name + eight - 1 + 1) = 1; break;
  case 'c': (&shape.name[1])[eight - 1] = 1; break;
  case 'd': *(eight + shape.name) = 1; break;
  case 'e': *(shape.name - two) = 1; break;
  case 'f': *(shape.rows[1] + two + two) = 1; break;
  case 'g': (shape.corners + two)->y = 1; break;
  case 'h': { char *name = shape.name; eight[name] = 1; break; }
  case 'i': (*&shape.name + 1)[eight - 1] = 1; break;
  case 'j': return (&shape.corners[1] + 1)->y;
  }
  return 0;
}
