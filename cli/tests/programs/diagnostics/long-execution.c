// expect: FALSE
// output: index 100000 is outside
// output: ends at its first undefined behaviour
int a[100000];
int main(void) {
  for (int i = 0; i <= 100000; i++) a[i] = i;
}
