// expect: TRUE
// no-output: without a body
#include <curses.h>
int main(void) {
  initscr();
  noecho();
  attrset(A_BOLD);
  WINDOW *status = newwin(1, COLS, LINES - 1, 0);
  char name[8];
  while (getch() != 'q') {
    if (getnstr(name, sizeof name - 1) == OK) mvwprintw(status, 0, getmaxx(stdscr) / 2, "%s", name);
    wrefresh(status);
  }
  delwin(status);
  return endwin();
}
