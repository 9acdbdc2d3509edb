// expect: TRUE
// output: '#pragma vector' is unknown and is ignored
// output: '#pragma omp' is ignored
// output: the attribute 'banked' is unknown and is ignored
// no-output: 'cold'
// no-output: diagnostic
#pragma GCC diagnostic ignored "-Wattributes"
#pragma vector = 4
__attribute__((cold, __banked__(1))) int one(void) { return 1; }
int main(void) {
#pragma omp parallel
  one();
}
