// expect: TRUE
// run: --checks all
int main(void) {
  char frame[4] = {1, 2, 3, 4};
  __CPROVER_havoc_slice(frame + 1, 2);
  __CPROVER_assert(frame[0] == 1 && frame[3] == 4 && frame[1] < 300, "");
}
