// expect: UNKNOWN
// run: --steplimit 100M
// output: [out-of-bounds-write]
// output: [use-after-free]
// output: [division-by-zero]
#include <curses.h>
int main(int argc, char **argv) {
  initscr();
  WINDOW *window = newwin(9, 9, 0, 0);
  if (!window) return 1;
  char text[8];
  if (argc == 1) return winnstr(window, text, sizeof text);
  delwin(window);
  if (argc == 2) return wrefresh(window);
  int column = getcurx(stdscr);
  printw("moves the cursor");
  return 1 / (column == getcurx(stdscr));
}
