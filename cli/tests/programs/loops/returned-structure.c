// expect: FALSE
// run: --preset bmc-la --option loopabs.strategies=o
extern void reach_error(void);
struct box { int value; };
int calls;
struct box next(void) { struct box box = { ++calls }; return box; }
int main(void) {
  int sum = 0;
  for (int i = 0; i < 5; i++) { int first = next().value; sum += next().value - first; }
  if (sum == 5) reach_error();
}
