// expect: TRUE
// run: --checks default,leaks
#include <curses.h>

int main(void) {
  initscr();
  endwin();
}
