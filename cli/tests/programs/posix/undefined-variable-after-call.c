// expect: UNKNOWN
// output: value that 'initscr' leaves in a variable that no file defines
// The missing library decides which values the variable can have.
extern int COLS;
void initscr(void);
int main(void) {
  initscr();
  return COLS - 1;
}
