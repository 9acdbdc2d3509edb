// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <stdio.h>
extern void reach_error(void);
int main(void) {
  char *line = 0; size_t room = 0;
  if (getline(&line, &room, stdin) < 0 && line != 0) reach_error();
}
