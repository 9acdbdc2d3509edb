// expect: TRUE
#include <assert.h>
static int cleaned;
static void clean(int *amount) { cleaned += *amount; }
int main(void) {
  int steps = 0;
rows: all:
  for (int row = 0; row < 5; row++) {
    int outer __attribute__((cleanup(clean))) = 1;
  choice:
    switch (int copy = row) {
    default:
      for (int column = 0; column < 3; column++) {
        if (copy == 0) break choice;
        if (column == 1) continue rows;
        if (row == 2) break all;
        steps++;
      }
    }
    steps += 10;
  }
  assert(steps == 11 && cleaned == 3);
}
