// expect: FALSE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
extern void reach_error(void);
int total;
static void add(void) { total++; }
static int get(void) { return total; }
#define total spare
int main(void) {
  int total = 0;
  int i = 0;
  while (i < 20) { add(); i++; }
  if (get() == 20) reach_error();
}
