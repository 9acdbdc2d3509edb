// expect: UNKNOWN
// output: [unbounded-stack]
int main(void) {
  int sum = 0;
  { char one[5 << 20]; sum += one[0] = 0; }
  { char other[5 << 20]; sum += other[0] = 0; }
  return sum;
}
