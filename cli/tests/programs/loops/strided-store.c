// expect: FALSE
// run: --preset bmc-la --option loopabs.strategies=h
extern void reach_error(void);
struct { int key, value; } table[3];
int main(void) {
  for (int i = 0; i < 3; i++) table[i].value = i;
  if (table[2].key == 0 && table[2].value == 2) reach_error();
}
