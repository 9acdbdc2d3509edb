// expect: FALSE
// output: out-of-bounds write
static int position;
static char bytes[4];
static void work(void) { position = 9; }
int main(void) {
  void (*callback)(void) = work;
  {
    int work = 0;
    (void)work;
  }
  callback();
  bytes[position] = 1;
}
