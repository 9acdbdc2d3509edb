// expect: TRUE
// run: --32
// run: --64
// Lengths and flexible array members follow designators and elided braces.
void reach_error(void);
#define CHECK(cond) if (!(cond)) reach_error()
struct { int a[2]; } continued[] = {[1].a[0] = 5, 6, 7};
int rows[][3] = {1, 2, 3, 4, [3] = {9}, [0][1] = 8};
char texts[][4] = {"ab", 'x', 'y', 0, 0, "abc"};
struct { char tag; struct { short low : 3, : 2, high : 9; }; int last; } fields[] = {[1].high = 200, 4, 5};
struct { int length; short data[]; } elided = {3, 10, 20, 30}, designated = {.data[2] = 7};
struct { char kind; char text[]; } named = {1, "name"};
int main(void) {
  int local[] = {[2 ... 4] = 1, 2, [0] = 3};
  CHECK(sizeof continued / sizeof *continued == 3 && continued[1].a[1] == 6 && continued[2].a[0] == 7);
  CHECK(sizeof rows / sizeof *rows == 4 && rows[0][1] == 8 && rows[1][0] == 4 && rows[3][0] == 9);
  CHECK(sizeof texts == 12 && texts[1][1] == 'y' && texts[2][2] == 'c');
  CHECK(sizeof fields / sizeof *fields == 3 && fields[1].high == 200 && !fields[1].low);
  CHECK(fields[1].last == 4 && fields[2].tag == 5);
  CHECK(elided.data[2] == 30 && !designated.data[1] && designated.data[2] == 7 && !named.text[4]);
  CHECK(sizeof local / sizeof *local == 6 && local[0] == 3 && !local[1] && local[5] == 2);
}
