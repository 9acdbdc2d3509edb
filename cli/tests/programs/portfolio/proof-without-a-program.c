// expect: TRUE
// run: --stats
// output: Number of module operations
// no-output: Number of CFA edges
// Abstract interpretation proves all checks on the module, and the report needs no program either.
unsigned char input(void);

int main(void) {
  char line[8];
  int length = input() % 8;
  for (int i = 0; i <= length; i++) line[i] = 'x';
}
