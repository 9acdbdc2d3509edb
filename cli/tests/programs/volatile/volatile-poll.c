// expect: TRUE
// run: --32 --preset value
// output: Assumed: volatile
extern void reach_error(void);
extern volatile int busy;
int main(void) {
  busy = 1;
  while (busy) ;
  reach_error();
}
