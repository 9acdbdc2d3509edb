// `inner` ends with its block; the return ends `outer`.
// options: use-after-scope
int main(void) {
  int outer[2];
  { int inner[2]; inner[0] = 1; }
  outer[0] = 2;
}
