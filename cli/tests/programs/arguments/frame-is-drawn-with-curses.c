// expect: TRUE
// run: --steplimit 1G
#include <curses.h>

int main(void) {
  int lines, columns;
  initscr();
  getmaxyx(stdscr, lines, columns);
  mvhline(100 / lines, 100 / columns, ACS_HLINE, columns);
  endwin();
}
