// expect: UNKNOWN
// output: excess precision
// output: the target option 'fpmath=387'
// run: --target x86_64-linux-gnu
void reach_error(void);
__attribute__((target("fpmath=387")))
int main(void) {
  double large = 1e16;
  if (large + 1 - large != 0) reach_error();
}
