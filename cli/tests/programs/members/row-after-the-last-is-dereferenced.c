// expect: FALSE
// run: --64
// output: index 2 is outside an array of 2 elements
struct { char names[2][8]; long secret; } table;
int main(void) {
  *table.names[2] = 1;
  return 0;
}
